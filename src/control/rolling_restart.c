/* Submits the plan of a rolling restart, and follows the leader through its steps. */
#include "control/planned_work.h"
#include "health/engine_notes.h"

#define TRIES    8 /* while other reservations change */
#define CONTINUE CMD_HARM(ROLLING_RESTART, "dmg system rolling-restart")

struct restart {
	struct ctl_work                           w; /* w.ranks: those of the plan */
	const struct daosctl_rolling_restart_req *req;
	struct daosctl_system_query_resp          members;
	uint64_t                                  incarnation;
	struct rank_set                           restarted; /* as the plan records them */
	Admin__Reservation                        like;      /* the options */
	size_t                                    n_announced, n_noted; /* steps */
	struct daosctl_restart_step              *steps;                /* in w.memory */
	size_t                                    n_steps;
};

static void
restart_fini(struct restart *x)
{
	daosctl_system_query_resp_fini(&x->members);
	rank_set_fini(&x->restarted);
	ctl_work_fini(&x->w);
}

static const Admin__Reservation *
find(const Health__SystemFacts *facts, bool (*matches)(const Admin__Reservation *r))
{
	for (size_t i = 0; i < facts->n_reservations; i++)
		if (matches(facts->reservations[i]))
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
		return ctl_error_set(x->w.e, -ENOENT,
				     "no rank runs; " MARK_FIX
				     "start the ranks: " CMD("dmg system start"));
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
	return ctl_work_errno(&x->w, rank_set_parse(&x->w.ranks, plan->ranks, NULL)
					 ?: rank_set_parse(&x->restarted, plan->restarted, NULL));
}

static bool
is_in_step(Admin__Reservation *const *list, size_t n, uint32_t rank)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	for (size_t i = 0; i < n; i++)
		if (reservation_is_step(list[i]) &&
		    rank_set_parse(&ranks, list[i]->ranks, NULL) == 0 && rank_set_has(&ranks, rank))
			return true;
	return false;
}

static bool
is_pending(const struct restart *x, const struct daosctl_member *m)
{
	return m->state != DAOSCTL_STATE_ADMIN_EXCLUDED &&
	       ((m->incarnation <= x->incarnation && !rank_set_has(&x->restarted, m->rank)) ||
		is_in_step(x->w.facts->reservations, x->w.facts->n_reservations, m->rank));
}

/* The ranks of the plan in a fault domain: all, or those that still have to restart. */
static int
domain_ranks(const struct restart *x, const char *domain, bool pending, struct rank_set *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < x->members.n_members; i++) {
		const struct daosctl_member *m = &x->members.members[i];

		if (rank_set_has(&x->w.ranks, m->rank) && str_eq(m->fault_domain, domain) &&
		    (!pending || is_pending(x, m)))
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

/* ---- the dry run, which also precedes a new plan. The leader judges each step. ---- */

static int
check_hosts(struct ctl_work *w, const Admin__Reservation *like)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	_cleanup_(strbuf_fini) struct strbuf               text   = STRBUF_INIT;
	int r = health_may_stop(w->facts, w->chosen, health_purpose_of(like), &report);

	vec_foreach (&report.problems, p)
		if (!health_reason_passes(like, p)) {
			health_describe_reason(&text, p);
			r = ctl_error_set(w->e, -EBUSY, "%s; " MARK_FIX "%s", strbuf_str(&text),
					  p->fix);
			ctl_error_advise_all(w->e, p->advice);
			return r;
		}
	return ctl_work_errno(w, r);
}

/* The leader waits for a rebuild. Anything else that is wrong ends the command at once. */
static int
check_ready(struct restart *x)
{
	_cleanup_(strbuf_fini) struct strbuf why  = STRBUF_INIT;
	Admin__Reservation                   hold = x->like;
	int                                  r;

	for (size_t i = 0; i < x->w.facts->n_ranks; i++)
		x->w.chosen[x->w.facts->ranks[i]->host] |=
		    rank_set_has(&x->w.ranks, x->w.facts->ranks[i]->rank);
	hold.degrade = false;
	hold.ranks   = ctl_readonly(ctl_work_ranks_text(&x->w, &x->w.ranks));
	r            = check_hosts(&x->w, &hold);
	if (r == 0)
		r = ctl_work_errno(
		    &x->w, health_progress(x->w.facts, &x->w.ranks, HEALTH_GOAL_WHOLE, &why));
	if (r >= HEALTH_STALLED)
		return ctl_error_set(x->w.e, -EBUSY,
				     "%s; " MARK_FIX "find the cause: " CMD("dmg system health"),
				     strbuf_str(&why));
	if (r == HEALTH_IN_PROGRESS)
		ctl_work_say(&x->w, "The restart has to wait: %s", strbuf_str(&why));
	return r;
}

/* So that a pool that cannot be degraded does not stop the restart halfway. */
static int
check_all_steps(struct restart *x)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	const Health__SystemFacts               *facts = x->w.facts;
	int                                      r     = 0;

	for (size_t i = 0; r == 0 && i < x->n_steps; i++) {
		r = ctl_work_errno(&x->w, rank_set_parse(&ranks, x->steps[i].ranks, NULL));
		memset(x->w.chosen, 0, facts->n_hosts * sizeof(*x->w.chosen));
		for (size_t k = 0; k < facts->n_ranks; k++)
			x->w.chosen[facts->ranks[k]->host] |=
			    rank_set_has(&ranks, facts->ranks[k]->rank);
		if (r == 0)
			r = check_hosts(&x->w, &x->like);
	}
	return r;
}

static void
announce(struct restart *x)
{
	_cleanup_(strbuf_fini) struct strbuf pools = STRBUF_INIT;

	if (x->like.degrade && health_name_pools(x->w.facts, &x->w.ranks, &pools) > 0)
		ctl_work_say(&x->w,
			     "Degrade: a container of %s that has less redundancy than its pool "
			     "loses its data",
			     strbuf_str(&pools));
}

static void
warn_of_engines(struct restart *x)
{
	_cleanup_(strbuf_fini) struct strbuf next = STRBUF_INIT, unseen = STRBUF_INIT;

	ctl_work_warn_of_edits(&x->w);
	health_note_next_engines(x->w.facts, &x->w.ranks, &next);
	if (next.len > 0)
		ctl_work_say(&x->w, "%s", strbuf_str(&next));
	health_note_unseen_faults(x->w.facts, &x->like, &x->w.ranks, &unseen);
	if (unseen.len > 0)
		ctl_work_say(&x->w, "%s", strbuf_str(&unseen));
}

/* ---- submitting ---- */

/* The errors that health reports now do not stop the restart. */
static int
send_plan(struct restart *x)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	Admin__ReserveReq                                  req    = ADMIN__RESERVE_REQ__INIT;
	int                                                r = health_evaluate(x->w.facts, &report);

	req.known_errors =
	    ctl_arena_alloc(x->w.facts_memory, report.problems.n + 1, sizeof(*req.known_errors));
	if (r != 0 || req.known_errors == NULL)
		return ctl_work_errno(&x->w, r ?: -ENOMEM);
	vec_foreach (&report.problems, p)
		if (p->severity == HEALTH_ERROR)
			req.known_errors[req.n_known_errors++] = health_problem_key(p);
	req.kind            = x->like.kind;
	req.degrade         = x->like.degrade;
	req.force           = x->like.force;
	req.ranks           = ctl_readonly(ctl_work_ranks_text(&x->w, &x->w.ranks));
	req.rolling_restart = true;
	req.drive           = true;
	return ctl_work_reserve(&x->w, req);
}

static int
submit(struct restart *x, bool continues)
{
	int r = send_plan(x);

	for (unsigned i = 0; r == -ESTALE && i < TRIES; i++) {
		r = ctl_work_poll(&x->w, false);
		if (r == 0 && continues != (find(x->w.facts, reservation_is_plan) != NULL))
			return continues || x->w.was_repeated /* an earlier copy has stored it */
				   ? 0
				   : ctl_error_set(x->w.e, -EEXIST,
						   "another rolling restart has come between");
		if (r == 0)
			r = send_plan(x);
	}
	return r;
}

/* ---- following the leader ---- */

static void
announce_steps(struct restart *x, size_t n)
{
	for (; x->n_announced < n; x->n_announced++) {
		const struct daosctl_restart_step *step = &x->steps[x->n_announced];

		ctl_work_say(&x->w, "[%zu/%zu] %s ranks %s in %s", x->n_announced + 1, x->n_steps,
			     step->done ? "Already restarted:" : "Restarting", step->ranks,
			     step->fault_domain);
	}
}

static void
follow_steps(struct restart *x, const Admin__ReservationsResp *list)
{
	for (size_t i = 0; i < x->n_steps; i++) {
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
		bool                                     runs = false, stopped = false;

		if (x->steps[i].done || rank_set_parse(&ranks, x->steps[i].ranks, NULL) < 0)
			continue;
		for (uint64_t rank = 0; rank_set_next(&ranks, &rank); rank++) {
			runs |=
			    is_in_step(list->reservations, list->n_reservations, (uint32_t)rank);
			stopped |= rank_set_has(&x->restarted, (uint32_t)rank);
		}
		if (!runs && !stopped)
			break;
		announce_steps(x, i + 1);
		x->steps[i].done = !runs;
	}
}

/* A stored error has no marks, so the step that stands out is the one that leads to marked advice. */
static int
report_pause(struct restart *x, const char *error)
{
	(void)ctl_error_set(x->w.e, -EREMOTEIO, "%s", error);
	ctl_error_advise(x->w.e, ADVICE(INSPECT));
	ctl_error_advise(x->w.e, ADVICE(ROLLING_RESTART));
	ctl_work_explain(&x->w, "the restart has stopped",
			 "see what needs repair: " CMD(
			     "dmg system health") ". " MARK_FIX
						  "To continue after the repair, run " CONTINUE);
	return -EREMOTEIO;
}

static int
watch_plan(const Admin__ReservationsResp *list, void *arg)
{
	struct restart           *x    = arg;
	const Admin__Reservation *plan = ctl_find_reservation(list, "rolling_restart");

	if (plan == NULL)
		return 0;
	if (rank_set_parse(&x->restarted, plan->restarted, NULL) < 0)
		return ctl_work_errno(&x->w, -ENOMEM);
	follow_steps(x, list);
	ctl_progress_set(x->w.c, "waiting until the ranks run and the pools are whole");
	for (size_t i = 0; i < list->n_reservations; i++) {
		const Admin__Reservation *step = list->reservations[i];

		if (!reservation_is_step(step))
			continue;
		ctl_progress_set(x->w.c, ctl_reservation_activity(step));
		if (!str_empty(step->note) && x->n_noted < x->n_announced) {
			ctl_work_say(&x->w, "Note: %s", step->note);
			x->n_noted = x->n_announced;
		}
	}
	if (plan->drive)
		return 1;
	if (str_empty(plan->error))
		return ctl_error_set(x->w.e, -ECANCELED,
				     "a dmg of release 0.3.0 has taken the restart over");
	return report_pause(x, plan->error);
}

/* The plan is also gone after an abort, so each rank is compared with its own earlier incarnation. */
static int
check_finished(struct restart *x)
{
	_cleanup_(daosctl_system_query_resp_fini) struct daosctl_system_query_resp before =
	    x->members;
	size_t k = 0;
	int    r;

	x->members = (struct daosctl_system_query_resp){0};
	r          = query_members(x, (struct daosctl_rank_filter){0});
	for (size_t i = 0; r == 0 && i < x->members.n_members; i++) {
		const struct daosctl_member *m = &x->members.members[i];

		while (k < before.n_members && before.members[k].rank < m->rank)
			k++;
		if (k < before.n_members && rank_set_has(&x->w.ranks, m->rank) &&
		    m->state != DAOSCTL_STATE_ADMIN_EXCLUDED && m->incarnation <= x->incarnation &&
		    m->incarnation == before.members[k].incarnation &&
		    !rank_set_has(&x->restarted, m->rank))
			r = ctl_error_set(x->w.e, -ECANCELED,
					  "another command has aborted the restart");
	}
	if (r == 0)
		announce_steps(x, x->n_steps);
	for (size_t i = 0; r == 0 && i < x->n_steps; i++)
		x->steps[i].done = true;
	return r;
}

static int
abort_plan(struct restart *x, const Admin__Reservation *plan)
{
	char             *name = ctl_readonly("rolling_restart");
	Admin__ReleaseReq req  = ADMIN__RELEASE_REQ__INIT;

	if (plan == NULL)
		return ctl_error_set(x->w.e, -ENOENT, "no rolling restart is unfinished");
	if (find(x->w.facts, reservation_is_step) != NULL)
		ctl_work_say(&x->w, "The hosts of the last step stay reserved until their ranks "
				    "are back; see " CMD_NAME("dmg system maintenance exit"));
	req.names   = &name;
	req.n_names = 1;
	return ctl_maintenance_call(x->w.c, "Release", &req.base, NULL, NULL, x->w.e);
}

static int
run(struct restart *x)
{
	bool named = !str_empty(x->req->filter.ranks) || !str_empty(x->req->filter.hosts);
	const Admin__Reservation *plan = find(x->w.facts, reservation_is_plan);
	bool                      checks_steps;
	int                       r;

	if (x->req->abort)
		return abort_plan(x, plan);
	x->incarnation = UINT64_MAX;
	r              = ctl_work_require_driver(&x->w);
	if (r == 0)
		r = plan != NULL ? adopt_plan(x, plan, named) : select_ranks(x, named, &x->w.ranks) ?: check_ready(x);
	checks_steps = r == HEALTH_REACHED && plan == NULL && x->like.degrade;
	if (r >= 0)
		r = list_steps(x);
	if (r == 0 && checks_steps)
		r = check_all_steps(x);
	if (r != 0)
		return r;
	announce(x);
	warn_of_engines(x);
	if (x->req->dry_run)
		return 0;
	return submit(x, plan != NULL) ?: ctl_work_watch(&x->w, watch_plan, x) ?: check_finished(x);
}

int
daosctl_rolling_restart_with(struct daosctl *c, const struct daosctl_rolling_restart_req *req,
			     unsigned flags, struct daosctl_restart_plan *ret,
			     struct daosctl_error *e)
{
	_cleanup_(restart_fini) struct restart x = {
	    .w    = {.c = c, .e = e, .on_step = req->on_step, .arg = req->arg},
	    .req  = req,
	    .like = ADMIN__RESERVATION__INIT};
	int r = ctl_work_begin(&x.w, NULL, true);

	x.like.kind    = ADMIN__RESERVATION__KIND__ROLLING_RESTART;
	x.like.degrade = (flags & DAOSCTL_DEGRADE) != 0;
	x.like.force   = (flags & DAOSCTL_FORCE) != 0;
	if (r == 0)
		r = run(&x);
	*ret = (struct daosctl_restart_plan){x.steps, x.n_steps, TAKE_PTR(x.w.memory)};
	return r;
}

int
daosctl_rolling_restart(struct daosctl *c, const struct daosctl_rolling_restart_req *req,
			struct daosctl_restart_plan *ret, struct daosctl_error *e)
{
	return daosctl_rolling_restart_with(c, req, 0, ret, e);
}

void
daosctl_restart_plan_fini(struct daosctl_restart_plan *plan)
{
	ctl_arena_free(plan->memory);
	*plan = (struct daosctl_restart_plan){0};
}
