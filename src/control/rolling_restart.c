/*
 * Restarts engines one fault domain at a time. The plan in the system database is a set of ranks and
 * an incarnation: a rank with a higher one has been restarted. So any client can continue it.
 */
#include "control/planned_work.h"

#define TRIES 8 /* while other reservations change */

struct restart {
	struct ctl_work                           w; /* w.ranks: those of the plan */
	const struct daosctl_rolling_restart_req *req;
	struct daosctl_system_query_resp          members;
	uint64_t                                  incarnation;
	struct health_report                      before;
	struct daosctl_restart_step              *steps; /* in w.memory */
	size_t                                    n_steps;
};

static void
restart_fini(struct restart *x)
{
	daosctl_system_query_resp_fini(&x->members);
	health_report_fini(&x->before);
	ctl_work_fini(&x->w);
}

static const Admin__Reservation *
find_kind(const Health__SystemFacts *facts, Admin__Reservation__Kind kind)
{
	for (size_t i = 0; i < facts->n_reservations; i++)
		if (facts->reservations[i]->kind == kind)
			return facts->reservations[i];
	return NULL;
}

static int
query_members(struct restart *x, struct daosctl_rank_filter filter)
{
	daosctl_system_query_resp_fini(&x->members);
	return daosctl_system_query(x->w.c, &(struct daosctl_system_query_req){.filter = filter},
				    &x->members, x->w.e);
}

/* ---- the plan ---- */

/* Without a filter, ranks that are out of service are left out. */
static int
select_ranks(struct restart *x, bool named, struct rank_set *ret)
{
	const struct daosctl_system_query_resp *all = &x->members;
	int                                     r   = query_members(x, x->req->filter);

	if (r != 0)
		return r;
	if (!str_empty(all->absent_ranks) || !str_empty(all->absent_hosts))
		return ctl_error_set(x->w.e, -ENOENT, "the system has no %s %s%s",
				     str_empty(all->absent_ranks) ? "hosts" : "ranks",
				     all->absent_ranks, all->absent_hosts);
	for (size_t i = 0; r == 0 && i < all->n_members; i++)
		if (named || all->members[i].state == DAOSCTL_STATE_JOINED)
			r = rank_set_add(ret, all->members[i].rank);
	if (r == 0 && rank_set_empty(ret))
		return ctl_error_set(x->w.e, -ENOENT, "no rank runs; see dmg system start");
	return ctl_work_errno(&x->w, r);
}

static int
adopt_plan(struct restart *x, const Admin__Reservation *plan, bool named)
{
	_cleanup_(rank_set_fini) struct rank_set asked = RANK_SET_INIT;
	int                                      r     = named ? select_ranks(x, true, &asked) : 0;

	if (r == 0 && named && !str_eq(ctl_work_ranks_text(&x->w, &asked), plan->ranks))
		return ctl_error_set(
		    x->w.e, -EEXIST,
		    "the rolling restart of ranks %s by %s has not finished: continue "
		    "it without naming ranks, or forget it with --abort",
		    plan->ranks, plan->owner);
	if (r != 0)
		return r;
	ctl_work_say(&x->w, "Continuing the rolling restart by %s", plan->owner);
	x->incarnation = plan->incarnation;
	return ctl_work_errno(&x->w, rank_set_parse(&x->w.ranks, plan->ranks, NULL));
}

/* The ranks of the plan in a fault domain: all, or those that still have to restart. */
static int
domain_ranks(const struct restart *x, const char *domain, bool pending, struct rank_set *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < x->members.n_members; i++) {
		const struct daosctl_member *m = &x->members.members[i];

		if (rank_set_has(&x->w.ranks, m->rank) && str_eq(m->fault_domain, domain) &&
		    (!pending || (m->incarnation <= x->incarnation &&
				  m->state != DAOSCTL_STATE_ADMIN_EXCLUDED)))
			r = rank_set_add(ret, m->rank);
	}
	return r;
}

static int
list_steps(struct restart *x)
{
	_cleanup_(rank_set_fini) struct rank_set listed = RANK_SET_INIT;
	int r = query_members(x, (struct daosctl_rank_filter){0});

	if (r != 0)
		return r;
	x->steps = ctl_arena_alloc(x->w.memory, x->members.n_members + 1, sizeof(*x->steps));
	for (size_t i = 0; r == 0 && x->steps != NULL && i < x->members.n_members; i++) {
		_cleanup_(rank_set_fini) struct rank_set all     = RANK_SET_INIT,
							 pending = RANK_SET_INIT;
		const struct daosctl_member *m                   = &x->members.members[i];

		if (!rank_set_has(&x->w.ranks, m->rank) || rank_set_has(&listed, m->rank))
			continue;
		r = domain_ranks(x, m->fault_domain, false, &all)
			?: domain_ranks(x, m->fault_domain, true, &pending)
			?: rank_set_merge(&listed, &all);
		x->steps[x->n_steps++] = (struct daosctl_restart_step){
		    ctl_arena_text(x->w.memory, m->fault_domain), ctl_work_ranks_text(&x->w, &all),
		    rank_set_empty(&pending)};
	}
	return ctl_work_errno(&x->w, r ?: ctl_arena_error(x->w.memory));
}

/* Creates the plan, or renews its end. */
static int
store_plan(struct restart *x)
{
	Admin__ReserveReq         req = ADMIN__RESERVE_REQ__INIT;
	const Admin__Reservation *plan;
	int                       r = -ESTALE;

	req.kind            = ADMIN__RESERVATION__KIND__ROLLING_RESTART;
	req.ranks           = ctl_readonly(ctl_work_ranks_text(&x->w, &x->w.ranks));
	req.rolling_restart = true;
	for (unsigned i = 0; r == -ESTALE && i < TRIES; i++) {
		r = ctl_work_reserve(&x->w, req);
		if (r == 0 || r == -ESTALE)
			r = ctl_work_look(&x->w, false) ?: r;
	}
	plan = r == 0 ? find_kind(x->w.facts, req.kind) : NULL;
	if (r == 0 && (plan == NULL || !str_eq(plan->ranks, req.ranks)))
		return ctl_error_set(x->w.e, -EEXIST, "another rolling restart has come between");
	if (r == 0)
		x->incarnation = plan->incarnation;
	return r;
}

/* ---- checks ---- */

static int
check_no_maintenance(struct restart *x)
{
	const Health__SystemFacts *facts = x->w.facts;

	for (size_t i = 0; i < facts->n_reservations; i++) {
		const Admin__Reservation *r = facts->reservations[i];

		if (r->kind < ADMIN__RESERVATION__KIND__RESTART &&
		    r->phase <= ADMIN__RESERVATION__PHASE__DRAINING)
			return ctl_error_set(
			    x->w.e, -EBUSY,
			    "%s is in maintenance by %s; see dmg system maintenance list", r->name,
			    r->owner);
	}
	return 0;
}

/* A rebuild is waited for; anything else that is wrong ends the command at once. */
static int
check_ready(struct restart *x, const struct rank_set *ranks)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	int                                  r   = check_no_maintenance(x);

	if (r == 0)
		r = ctl_work_errno(&x->w,
				   health_progress(x->w.facts, ranks, HEALTH_GOAL_WHOLE, &why));
	if (r >= HEALTH_STALLED)
		return ctl_error_set(x->w.e, -EBUSY, "%s; see dmg system health", strbuf_str(&why));
	if (r != HEALTH_UNDER_WAY)
		return r;
	ctl_work_say(&x->w, "The restart has to wait: %s", strbuf_str(&why));
	return x->req->dry_run ? 0 : ctl_work_await(&x->w, ranks, HEALTH_GOAL_WHOLE);
}

static bool
was_there(const struct health_report *before, const struct health_problem *p)
{
	vec_foreach (&before->problems, old)
		if (str_eq(old->id, p->id) && str_eq(old->pool, p->pool) &&
		    str_eq(old->hosts, p->hosts) && str_eq(old->ranks, p->ranks))
			return true;
	return false;
}

static int
check_no_new_error(struct restart *x)
{
	_cleanup_(health_report_fini) struct health_report now = {0};
	int r = ctl_work_errno(&x->w, health_evaluate(x->w.facts, &now));

	vec_foreach (&now.problems, p)
		if (r == 0 && p->severity == HEALTH_ERROR && !was_there(&x->before, p))
			r = ctl_error_set(x->w.e, -EREMOTEIO, "health has a new error: %s%s%s: %s",
					  p->id, str_empty(p->pool) ? "" : " of pool ", p->pool,
					  p->summary);
	return r;
}

/* ---- steps ---- */

/* Restarts the ranks of all reservations of kind RESTART in the view, and waits for their pools. */
static int
finish_reserved(struct restart *x)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT, own = RANK_SET_INIT;
	struct ctl_work                         *w = &x->w;
	char **names = ctl_arena_alloc(w->memory, w->facts->n_reservations + 1, sizeof(*names));
	size_t n     = 0;
	int    r     = names != NULL ? 0 : -ENOMEM;

	for (size_t i = 0; r == 0 && i < w->facts->n_reservations; i++) {
		const Admin__Reservation *reserved = w->facts->reservations[i];

		if (reserved->kind != ADMIN__RESERVATION__KIND__RESTART)
			continue;
		names[n++] = ctl_readonly(ctl_arena_text(w->memory, reserved->name));
		r = rank_set_parse(&own, reserved->ranks, NULL) ?: rank_set_merge(&ranks, &own);
	}
	if (r != 0 || n == 0)
		return ctl_work_errno(w, r);
	return ctl_work_stop(w, names, n, true)
		   ?: ctl_work_start(w, &ranks)
		   ?: ctl_work_await_release(w, names, n)
		   ?: ctl_work_await(w, &ranks, HEALTH_GOAL_WHOLE);
}

static int
reserve_ranks(struct restart *x, const struct rank_set *ranks)
{
	const Health__SystemFacts *facts = x->w.facts;
	Admin__ReserveReq          req   = ADMIN__RESERVE_REQ__INIT;

	req.kind            = ADMIN__RESERVATION__KIND__RESTART;
	req.ranks           = ctl_readonly(ctl_work_ranks_text(&x->w, ranks));
	req.reason          = ctl_readonly("rolling restart");
	req.rolling_restart = true;
	req.addresses = ctl_arena_alloc(x->w.facts_memory, facts->n_hosts + 1, sizeof(char *));
	if (req.addresses == NULL)
		return ctl_work_errno(&x->w, -ENOMEM);
	for (size_t i = 0; i < facts->n_ranks; i++) {
		uint32_t host = facts->ranks[i]->host;

		if (rank_set_has(ranks, facts->ranks[i]->rank) && !x->w.chosen[host]) {
			x->w.chosen[host]                = true;
			req.addresses[req.n_addresses++] = facts->hosts[host]->address;
		}
	}
	return ctl_work_reserve(&x->w, req);
}

/*
 * 0 when the domain has nothing left to restart; -ESTALE: look again. The members are read after the
 * view, whose digest proves that no other step has begun since.
 */
static int
try_step(struct restart *x, const char *domain)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	int                                      r     = ctl_work_look(&x->w, true);

	if (r == 0 && find_kind(x->w.facts, ADMIN__RESERVATION__KIND__ROLLING_RESTART) == NULL)
		return ctl_error_set(x->w.e, -ECANCELED,
				     "another command has finished or aborted the restart");
	if (r == 0 && find_kind(x->w.facts, ADMIN__RESERVATION__KIND__RESTART) != NULL)
		return finish_reserved(x) ?: -ESTALE;
	if (r == 0)
		r = query_members(x, (struct daosctl_rank_filter){0});
	if (r == 0)
		r = ctl_work_errno(&x->w, domain_ranks(x, domain, true, &ranks));
	if (r != 0 || rank_set_empty(&ranks))
		return r;
	return check_no_new_error(x)
		   ?: check_ready(x, &ranks)
		   ?: reserve_ranks(x, &ranks)
		   ?: ctl_work_look(&x->w, false)
		   ?: finish_reserved(x)
		   ?: -ESTALE;
}

static int
run_steps(struct restart *x)
{
	char *plan = ctl_readonly("rolling_restart");
	int   r    = 0;

	for (size_t i = 0; r == 0 && i < x->n_steps; i++) {
		struct daosctl_restart_step *step = &x->steps[i];

		ctl_work_say(&x->w, "[%zu/%zu] %s ranks %s in %s", i + 1, x->n_steps,
			     step->done ? "Already restarted:" : "Restarting", step->ranks,
			     step->fault_domain);
		if (step->done)
			continue;
		r = -ESTALE;
		for (unsigned k = 0; r == -ESTALE && k < TRIES; k++)
			r = try_step(x, step->fault_domain);
		if (r == -ESTALE)
			r = ctl_error_set(x->w.e, r, "ranks %s have not restarted", step->ranks);
		step->done = r == 0;
		if (r == 0)
			r = check_no_new_error(x);
	}
	if (r == 0)
		return ctl_work_release(&x->w, &plan, 1);
	if (r != -ECANCELED)
		ctl_error_append(x->w.e, "after the repair, dmg system rolling-restart continues");
	return r;
}

static int
abort_plan(struct restart *x, const Admin__Reservation *plan)
{
	char *name = ctl_readonly("rolling_restart");

	if (plan == NULL)
		return ctl_error_set(x->w.e, -ENOENT, "no rolling restart is unfinished");
	if (find_kind(x->w.facts, ADMIN__RESERVATION__KIND__RESTART) != NULL)
		ctl_work_say(&x->w,
			     "The hosts of the last step stay reserved until their ranks are "
			     "back; see dmg system maintenance exit");
	return ctl_work_release(&x->w, &name, 1);
}

static int
run(struct restart *x)
{
	bool named = !str_empty(x->req->filter.ranks) || !str_empty(x->req->filter.hosts);
	const Admin__Reservation *plan =
	    find_kind(x->w.facts, ADMIN__RESERVATION__KIND__ROLLING_RESTART);
	int r;

	if (x->req->abort)
		return abort_plan(x, plan);
	x->incarnation = UINT64_MAX;
	r = plan != NULL ? adopt_plan(x, plan, named)
			 : select_ranks(x, named, &x->w.ranks) ?: check_ready(x, &x->w.ranks);
	if (r == 0)
		ctl_work_warn_of_stale_reads(&x->w);
	if (r == 0 && !x->req->dry_run)
		r = finish_reserved(x)
			?: ctl_work_errno(&x->w, health_evaluate(x->w.facts, &x->before))
			?: store_plan(x);
	if (r == 0)
		r = list_steps(x);
	return r != 0 || x->req->dry_run ? r : run_steps(x);
}

int
daosctl_rolling_restart(struct daosctl *c, const struct daosctl_rolling_restart_req *req,
			struct daosctl_restart_plan *ret, struct daosctl_error *e)
{
	_cleanup_(restart_fini) struct restart x = {
	    .w = {.c = c, .e = e, .on_step = req->on_step, .arg = req->arg}, .req = req};
	int r = ctl_work_begin(&x.w, NULL, true);

	if (r == 0)
		r = run(&x);
	*ret = (struct daosctl_restart_plan){x.steps, x.n_steps, TAKE_PTR(x.w.memory)};
	return r;
}

void
daosctl_restart_plan_fini(struct daosctl_restart_plan *plan)
{
	ctl_arena_free(plan->memory);
	*plan = (struct daosctl_restart_plan){0};
}
