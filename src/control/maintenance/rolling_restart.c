/* Submits the plan of a rolling restart, and follows the leader through its steps. */
#include <stdio.h>

#include "control/dry_run.h"
#include "control/maintenance/planned_work.h"
#include "control/maintenance/restart_checks.h"
#include "control/maintenance/restart_skips.h"
#include "health/default_class.h"
#include "health/engine_notes.h"
#include "health/rank_sets.h"
#include "maintenance/steps.h"

#define TRIES    8 /* while other reservations change */
#define CONTINUE CMD_HARM(ROLLING_RESTART, "dmg system rolling-restart%s")

struct restart {
	struct ctl_work                           w; /* w.ranks: those of the plan */
	const struct daosctl_rolling_restart_req *req;
	struct daosctl_system_query_resp          members;
	uint64_t                                  incarnation;
	struct rank_set                           restarted; /* as the plan records them */
	struct rank_set                           outdated;  /* restarted with older settings */
	Admin__Reservation                        like;      /* the options */
	size_t                                    n_announced, n_noted; /* steps */
	struct daosctl_restart_step              *steps;                /* in w.memory */
	size_t                                    n_steps;
	size_t   n_expected; /* the number of steps that the output names */
	size_t   n_timed;    /* the steps that have begun since timed_ms */
	uint64_t timed_ms;

	struct rank_set skipped;        /* at the latest look */
	size_t          n_reservations; /* likewise */

	/* With max_hosts. The steps that were not announced yet are a forecast. */
	struct rank_set begun;     /* the ranks of the others */
	size_t          mean_size; /* in ranks, of the first forecast */
	bool            deviates;  /* a step has differed from it */
};

static void
restart_fini(struct restart *x)
{
	daosctl_system_query_resp_fini(&x->members);
	rank_set_fini(&x->restarted);
	rank_set_fini(&x->outdated);
	rank_set_fini(&x->skipped);
	rank_set_fini(&x->begun);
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

static bool
has_options(const struct restart *x)
{
	return x->like.drain || x->like.max_hosts != 0;
}

/* It keeps the options that the leader keeps. */
static int
adopt_plan(struct restart *x, const Admin__Reservation *plan, bool named)
{
	char hosts[48] = "";

	if (named && !str_eq(ctl_work_ranks_text(&x->w, &x->w.ranks), plan->ranks))
		return ctl_error_set(
		    x->w.e, -EEXIST,
		    "the rolling restart of ranks %s by %s has not finished: continue "
		    "it without naming ranks, or cancel it with --abort",
		    plan->ranks, plan->owner);
	x->like.drain |= plan->drain && !x->like.degrade;
	x->like.max_hosts = x->like.max_hosts ?: plan->max_hosts;
	if (x->like.max_hosts != 0)
		(void)snprintf(hosts, sizeof(hosts), " --max-hosts %u", x->like.max_hosts);
	ctl_work_say(&x->w, "Continuing the rolling restart by %s%s%s%s", plan->owner,
		     has_options(x) ? ", with" : "", x->like.drain ? " --drain" : "", hosts);
	x->incarnation = plan->incarnation;
	return ctl_work_errno(&x->w, rank_set_parse(&x->w.ranks, plan->ranks, NULL)
					 ?: rank_set_parse(&x->restarted, plan->restarted, NULL));
}

static bool
has_step(const struct restart *x, const struct daosctl_member *m)
{
	return rank_set_has(&x->w.ranks, m->rank) && !rank_set_has(&x->skipped, m->rank);
}

static bool
lacks_restart(const struct restart *x, const struct daosctl_member *m)
{
	return !rank_set_has(&x->restarted, m->rank) &&
	       (m->incarnation <= x->incarnation || rank_set_has(&x->outdated, m->rank));
}

static bool
is_pending(const struct restart *x, const struct daosctl_member *m)
{
	return lacks_restart(x, m) ||
	       ctl_rank_is_in_step(x->w.facts->reservations, x->w.facts->n_reservations, m->rank);
}

/* The ranks of the plan in a fault domain: all, or those that still have to restart. */
static int
domain_ranks(const struct restart *x, const char *domain, bool pending, struct rank_set *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < x->members.n_members; i++) {
		const struct daosctl_member *m = &x->members.members[i];

		if (has_step(x, m) && str_eq(m->fault_domain, domain) &&
		    (!pending || is_pending(x, m)))
			r = rank_set_add(ret, m->rank);
	}
	return r;
}

static int
list_domains(struct restart *x)
{
	_cleanup_(rank_set_fini) struct rank_set listed = RANK_SET_INIT;
	int                                      r      = 0;

	for (size_t i = 0; r == 0 && i < x->members.n_members; i++) {
		_cleanup_(rank_set_fini) struct rank_set all     = RANK_SET_INIT,
							 pending = RANK_SET_INIT;
		const struct daosctl_member *m                   = &x->members.members[i];

		if (!has_step(x, m) || rank_set_has(&listed, m->rank))
			continue;
		r = domain_ranks(x, m->fault_domain, false, &all)
			?: domain_ranks(x, m->fault_domain, true, &pending)
			?: rank_set_merge(&listed, &all);
		x->steps[x->n_steps++] = (struct daosctl_restart_step){
		    ctl_arena_text(x->w.memory, m->fault_domain), ctl_work_ranks_text(&x->w, &all),
		    rank_set_empty(&pending)};
	}
	return ctl_work_errno(&x->w, r);
}

static struct daosctl_restart_step
describe_step(struct restart *x, const struct rank_set *ranks, bool done)
{
	const char *domain = NULL;
	size_t      len    = 0;

	for (size_t i = 0; i < x->members.n_members; i++) {
		const struct daosctl_member *m = &x->members.members[i];

		if (!rank_set_has(ranks, m->rank))
			continue;
		len    = domain != NULL ? health_common_domain(domain, len, m->fault_domain)
					: strlen(m->fault_domain);
		domain = m->fault_domain;
	}
	return (struct daosctl_restart_step){
	    len > 0 ? ctl_arena_take(x->w.memory, strndup(domain, len)) : "/",
	    ctl_work_ranks_text(&x->w, ranks), done};
}

/* The ranks that have restarted count as one step. The present step follows, and then the forecast. */
static int
list_forecast(struct restart *x)
{
	_cleanup_(rank_set_fini) struct rank_set running = RANK_SET_INIT, later = RANK_SET_INIT;
	const Health__SystemFacts               *facts = x->w.facts;
	const Admin__PlanStepsResp              *resp;
	unsigned flags = x->like.drain ? DAOSCTL_DRAIN : x->like.degrade ? DAOSCTL_DEGRADE : 0;
	int      r     = 0;

	for (size_t i = 0; r == 0 && i < x->members.n_members; i++) {
		const struct daosctl_member *m = &x->members.members[i];

		if (!has_step(x, m))
			continue;
		if (ctl_rank_is_in_step(facts->reservations, facts->n_reservations, m->rank))
			r = rank_set_add(&running, m->rank);
		else
			r = rank_set_add(is_pending(x, m) ? &later : &x->begun, m->rank);
	}
	if (!rank_set_empty(&x->begun))
		x->steps[x->n_steps++] = describe_step(x, &x->begun, true);
	if (!rank_set_empty(&running))
		x->steps[x->n_steps++] = describe_step(x, &running, false);
	if (r != 0 || rank_set_empty(&later))
		return ctl_work_errno(&x->w, r);
	r = ctl_work_plan_steps(&x->w, &later, flags, x->like.max_hosts, &resp);
	if (r != 0)
		return r;
	if (resp->n_steps > rank_set_count(&later))
		return ctl_work_errno(&x->w, -EBADMSG);
	for (size_t i = 0; i < resp->n_steps; i++)
		x->steps[x->n_steps++] = (struct daosctl_restart_step){resp->steps[i]->fault_domain,
								       resp->steps[i]->ranks};
	x->mean_size = rank_set_count(&later) / MAX(resp->n_steps, (size_t)1);
	return 0;
}

/* `is_for_all`: the command asks for all ranks, of which a new plan has only the joined ones. */
static int
list_steps(struct restart *x, bool is_for_all)
{
	_cleanup_(rank_set_fini) struct rank_set asked = RANK_SET_INIT;
	int r = query_members(x, (struct daosctl_rank_filter){0});

	if (r != 0)
		return r;
	r = rank_set_copy(&asked, &x->w.ranks);
	for (size_t i = 0; r == 0 && is_for_all && i < x->members.n_members; i++)
		r = rank_set_add(&asked, x->members.members[i].rank);
	r = r
		?: ctl_work_find_skips(&x->w, &asked, &x->members, x->w.facts->reservations,
				       x->w.facts->n_reservations, &x->skipped);
	if (r != 0)
		return ctl_work_errno(&x->w, r);
	/* Each rank is in at most one step that has begun, and in one of the forecast. */
	x->steps = ctl_arena_alloc(
	    x->w.memory, x->members.n_members + rank_set_count(&x->w.ranks) + 1, sizeof(*x->steps));
	if (x->steps != NULL)
		r = x->like.max_hosts != 0 ? list_forecast(x) : list_domains(x);
	x->n_expected = x->n_steps;
	return r ?: ctl_work_errno(&x->w, ctl_arena_error(x->w.memory));
}

/* ---- checks and warnings. The leader judges each step again. ---- */

/* The ranks that are not in a step have yet to pass the leader's verdict. */
static int
check_remainder(struct restart *x)
{
	_cleanup_(rank_set_fini) struct rank_set pending        = RANK_SET_INIT;
	const Health__SystemFacts               *facts          = x->w.facts;
	bool                                     has_later_step = false;

	for (size_t i = 0; i < x->members.n_members; i++) {
		const struct daosctl_member *m = &x->members.members[i];

		if (!has_step(x, m) || !is_pending(x, m))
			continue;
		if (rank_set_add(&pending, m->rank) < 0)
			return ctl_work_errno(&x->w, -ENOMEM);
		has_later_step |=
		    !ctl_rank_is_in_step(facts->reservations, facts->n_reservations, m->rank);
	}
	return ctl_restart_check_remainder(&x->w, &x->like, &pending, has_later_step);
}

static void
announce(struct restart *x)
{
	_cleanup_(strbuf_fini) struct strbuf pools = STRBUF_INIT;

	if (x->like.degrade && health_name_pools(x->w.facts, &x->w.ranks, &pools) > 0)
		ctl_work_warn(&x->w,
			      "Degrade: a container of %s that has less redundancy than its pool "
			      "loses its data; on a client, " CMD_NAME(
				  "daos_inspect containers") " finds those",
			      strbuf_str(&pools));
}

static void
warn_of_engines(struct restart *x)
{
	_cleanup_(strbuf_fini) struct strbuf next = STRBUF_INIT, unseen = STRBUF_INIT;
	Admin__Reservation                   step = x->like;

	if (x->like.drain)
		step.phase = ADMIN__RESERVATION__PHASE__DRAINING;
	ctl_work_warn_of_edits(&x->w);
	health_note_next_engines(x->w.facts, &x->w.ranks, &next);
	if (next.len > 0)
		ctl_work_warn(&x->w, "%s", strbuf_str(&next));
	health_note_unseen_faults(x->w.facts, &step, &x->w.ranks, &unseen);
	if (unseen.len > 0)
		ctl_work_warn(&x->w, "%s", strbuf_str(&unseen));
}

static void
warn_of_classes(struct restart *x)
{
	_cleanup_(strbuf_fini) struct strbuf note = STRBUF_INIT;
	struct rank_set *steps = ctl_arena_alloc(x->w.memory, x->n_steps + 1, sizeof(*steps));
	size_t           n     = 0;

	for (size_t i = 0; x->like.drain && steps != NULL && i < x->n_steps; i++)
		if (!x->steps[i].done) /* a step that cannot be read stays empty */
			(void)rank_set_parse(&steps[n++], x->steps[i].ranks, NULL);
	(void)(x->like.degrade ? health_note_degraded_classes(x->w.facts, &x->w.ranks, &note)
			       : health_note_drained_classes(x->w.facts, NULL, steps, n, &note));
	if (note.len > 0)
		ctl_work_warn(&x->w, "Warning: during a step, %s", strbuf_str(&note));
	while (n > 0)
		rank_set_fini(&steps[--n]);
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
	req.drain           = x->like.drain;
	req.max_hosts       = x->like.max_hosts;
	req.force           = x->like.force;
	req.ranks           = ctl_readonly(ctl_work_ranks_text(&x->w, &x->w.ranks));
	req.outdated_ranks  = ctl_readonly(ctl_work_ranks_text(&x->w, &x->outdated));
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
						   "another rolling restart has started meanwhile");
		if (r == 0)
			r = send_plan(x);
	}
	return r;
}

static int
submit_dry(struct restart *x, bool continues)
{
	ctl_dry_run_begin(x->w.c);
	return ctl_dry_run_end(x->w.c, submit(x, continues));
}

/* The settings may have changed since the plan has restarted a rank, which is then not done. */
static int
reopen_outdated(struct restart *x)
{
	_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT, done = RANK_SET_INIT;
	int r = query_members(x, (struct daosctl_rank_filter){0})
		    ?: ctl_work_errno(&x->w, health_outdated_ranks(x->w.facts, &x->w.ranks, &all));

	for (size_t i = 0; r == 0 && i < x->members.n_members; i++) {
		const struct daosctl_member *m = &x->members.members[i];

		if (rank_set_has(&all, m->rank) && !lacks_restart(x, m))
			r = ctl_work_errno(&x->w, rank_set_add(&done, m->rank));
	}
	if (r != 0 || rank_set_empty(&done))
		return r;
	ctl_work_say(&x->w, "Ranks %s restart again, because their settings have changed since",
		     ctl_work_ranks_text(&x->w, &done) ?: "?");
	return ctl_work_errno(&x->w, rank_set_copy(&x->outdated, &done)
					 ?: health_ranks_remove(&x->restarted, &done));
}

/* ---- following the leader ---- */

/* Call it when a step begins. The steps that this command has seen predict the others. */
static void
announce_time_left(struct restart *x)
{
	uint64_t now_ms = loop_now_ms(x->w.c->loop), minutes;

	if (x->n_timed++ == 0) {
		x->timed_ms = now_ms;
		return;
	}
	minutes = (now_ms - x->timed_ms) / (x->n_timed - 1) * (x->n_expected - x->n_announced);
	minutes = minutes / 60000 + 1;
	if (minutes < 60)
		ctl_work_say(&x->w, "Time left: about %u min", (unsigned)minutes);
	else
		ctl_work_say(&x->w, "Time left: about %u h %u min", (unsigned)(minutes / 60),
			     (unsigned)(minutes % 60));
}

/* Whether the ranks of a step have been skipped since it was listed. */
static bool
is_skipped(const struct restart *x, const struct daosctl_restart_step *step)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	return rank_set_parse(&ranks, step->ranks, NULL) == 0 &&
	       health_ranks_within(&ranks, &x->skipped);
}

static void
announce_steps(struct restart *x, size_t n)
{
	for (; x->n_announced < n; x->n_announced++) {
		const struct daosctl_restart_step *step = &x->steps[x->n_announced];

		if (is_skipped(x, step))
			continue;
		ctl_work_say(&x->w, "[%zu/%zu] %s ranks %s in %s", x->n_announced + 1,
			     x->n_expected, step->done ? "Already restarted:" : "Restarting",
			     step->ranks, step->fault_domain);
		if (!step->done && has_options(x))
			announce_time_left(x);
	}
}

/* Puts the step that the leader has chosen before the forecast, which loses its ranks. */
static int
revise_forecast(struct restart *x, size_t at, const struct rank_set *chosen)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	size_t n = at + 1, left = 0, size = MAX(x->mean_size, rank_set_count(chosen));
	int    r = 0;

	memmove(&x->steps[at + 1], &x->steps[at], (x->n_steps++ - at) * sizeof(*x->steps));
	x->steps[at] = describe_step(x, chosen, false);
	x->deviates |= n == x->n_steps || !str_eq(x->steps[at].ranks, x->steps[n].ranks);
	for (size_t i = n; r == 0 && i < x->n_steps; i++) {
		r = rank_set_parse(&ranks, x->steps[i].ranks, NULL);
		left += rank_set_count(&ranks);
		if (r != 0 || !health_ranks_meet(&ranks, chosen)) {
			x->steps[n++] = x->steps[i];
			continue;
		}
		left -= rank_set_count(&ranks);
		r = health_ranks_remove(&ranks, chosen);
		left += rank_set_count(&ranks);
		if (!rank_set_empty(&ranks))
			x->steps[n++] = describe_step(x, &ranks, false);
	}
	x->n_steps    = n;
	x->n_expected = x->deviates ? at + 1 + (left + size - 1) / size : n;
	return r;
}

static int
follow_chosen_steps(struct restart *x, const Admin__ReservationsResp *list)
{
	_cleanup_(rank_set_fini) struct rank_set running = RANK_SET_INIT, ranks = RANK_SET_INIT,
						 chosen = RANK_SET_INIT;
	size_t at                                       = x->n_announced;
	int    r                                        = 0;

	for (size_t i = 0; r == 0 && i < list->n_reservations; i++)
		if (reservation_is_step(list->reservations[i]))
			r = rank_set_parse(&ranks, list->reservations[i]->ranks, NULL)
				?: rank_set_merge(&running, &ranks);
	r = r ?: rank_set_intersect(&running, &x->w.ranks, &chosen)
	      ?: rank_set_intersect(&x->restarted, &x->w.ranks, &chosen)
	      ?: health_ranks_remove(&chosen, &x->begun);
	if (r != 0)
		return r;
	if (at > 0 && (rank_set_empty(&running) || !rank_set_empty(&chosen)))
		x->steps[at - 1].done = true;
	if (rank_set_empty(&chosen))
		return 0;
	if (at < x->n_steps && x->steps[at].done)
		at++; /* the ranks that had restarted before this command */
	r = revise_forecast(x, at, &chosen) ?: rank_set_merge(&x->begun, &chosen);
	announce_steps(x, at + 1);
	return r;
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
			runs |= ctl_rank_is_in_step(list->reservations, list->n_reservations,
						    (uint32_t)rank);
			stopped |= rank_set_has(&x->restarted, (uint32_t)rank);
		}
		if (!runs && !stopped)
			continue;
		announce_steps(x, i + 1);
		x->steps[i].done = !runs;
	}
}

/* A stored error has no marks, so the step that stands out is the one that leads to marked advice. */
static int
report_pause(struct restart *x, const Admin__Reservation *plan)
{
	_cleanup_(freep) char *advice = NULL;
	char                   options[HEALTH_PLAN_OPTIONS_SIZE];

	health_plan_options(plan, options);
	advice = str_format("see what needs repair: " CMD(
				"dmg system health") ". " MARK_FIX
						     "To continue after the repair, run " CONTINUE,
			    options);
	(void)ctl_error_set(x->w.e, -EREMOTEIO, "%s", plan->error);
	ctl_error_advise(x->w.e, ADVICE(INSPECT));
	ctl_error_advise(x->w.e, ADVICE(ROLLING_RESTART));
	ctl_work_explain(&x->w, "the restart has stopped", advice);
	return -EREMOTEIO;
}

/* A step has begun or ended, and the leader may have skipped ranks on the way. */
static int
follow_skips(struct restart *x, const Admin__ReservationsResp *list)
{
	_cleanup_(daosctl_system_query_resp_fini) struct daosctl_system_query_resp now = {0};

	x->n_reservations = list->n_reservations;
	return daosctl_system_query(x->w.c, &(struct daosctl_system_query_req){0}, &now, x->w.e)
		   ?: ctl_work_errno(&x->w, ctl_work_find_skips(&x->w, &x->w.ranks, &now,
								list->reservations,
								list->n_reservations, &x->skipped));
}

static int
watch_plan(const Admin__ReservationsResp *list, void *arg)
{
	struct restart           *x    = arg;
	const Admin__Reservation *plan = ctl_find_reservation(list, "rolling_restart");
	int                       r    = 0;

	if (plan == NULL || list->n_reservations != x->n_reservations)
		r = follow_skips(x, list);
	if (r != 0 || plan == NULL)
		return r;
	if (rank_set_parse(&x->restarted, plan->restarted, NULL) < 0)
		return ctl_work_errno(&x->w, -ENOMEM);
	if (x->like.max_hosts == 0)
		follow_steps(x, list);
	else if (follow_chosen_steps(x, list) < 0)
		return ctl_work_errno(&x->w, -ENOMEM);
	ctl_progress_step(x->w.c, "waiting until the ranks run and the pools have recovered");
	for (size_t i = 0; i < list->n_reservations; i++) {
		const Admin__Reservation *step = list->reservations[i];

		if (!reservation_is_step(step))
			continue;
		ctl_show_reservation(x->w.c, step);
		if (!str_empty(step->note) && x->n_noted < x->n_announced) {
			ctl_work_warn(&x->w, "Note: %s", step->note);
			x->n_noted = x->n_announced;
		}
	}
	return plan->drive ? 1 : report_pause(x, plan);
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
		if (k < before.n_members && has_step(x, m) && lacks_restart(x, m) &&
		    m->incarnation == before.members[k].incarnation)
			r = ctl_error_set(x->w.e, -ECANCELED,
					  "another command has aborted the restart");
	}
	x->n_expected = x->n_steps;
	if (r == 0)
		announce_steps(x, x->n_steps);
	for (size_t i = 0; r == 0 && i < x->n_steps; i++)
		x->steps[i].done = !is_skipped(x, &x->steps[i]);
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
		ctl_work_warn(&x->w,
			      "The hosts of the last step stay in maintenance until their "
			      "ranks are back; see " CMD_NAME("dmg system maintenance exit"));
	req.names   = &name;
	req.n_names = 1;
	return ctl_maintenance_call(x->w.c, "Release", &req.base, NULL, NULL, x->w.e);
}

static int
run(struct restart *x)
{
	bool named = !str_empty(x->req->filter.ranks) || !str_empty(x->req->filter.hosts);
	const Admin__Reservation *plan;
	bool                      continues, checks_steps;
	int                       r;

	if (x->req->abort)
		return abort_plan(x, find(x->w.facts, reservation_is_plan));
	/* Only the pools of the named ranks must answer anew. */
	r = (named ? select_ranks(x, true, &x->w.ranks) : 0) ?: ctl_work_poll(&x->w, true);
	if (r != 0)
		return r;
	x->incarnation = UINT64_MAX;
	plan           = find(x->w.facts, reservation_is_plan);
	continues      = plan != NULL; /* a poll frees the plan */
	if (continues)
		r = adopt_plan(x, plan, named) ?: reopen_outdated(x);
	else
		r = (named ? 0 : select_ranks(x, false, &x->w.ranks))
			?: ctl_restart_check_ready(&x->w, &x->like);
	checks_steps = r == HEALTH_REACHED && !continues && (x->like.degrade || x->like.drain);
	if (r >= 0)
		r = list_steps(x, !continues && !named);
	if (r == 0 && checks_steps)
		r = ctl_restart_check_steps(&x->w, &x->like, x->steps, x->n_steps);
	/* The restart itself goes on as far as it can. */
	if (r == 0 && continues && x->req->dry_run)
		r = check_remainder(x);
	if (r != 0)
		return r;
	announce(x);
	warn_of_classes(x);
	warn_of_engines(x);
	if (x->req->dry_run)
		return submit_dry(x, continues);
	return submit(x, continues) ?: ctl_work_watch(&x->w, watch_plan, x) ?: check_finished(x);
}

int
daosctl_rolling_restart_in_steps(struct daosctl *c, const struct daosctl_rolling_restart_req *req,
				 unsigned flags, uint32_t max_hosts,
				 struct daosctl_restart_plan *ret, struct daosctl_error *e)
{
	_cleanup_(restart_fini) struct restart x = {
	    .w    = {.c = c, .e = e, .on_step = req->on_step, .arg = req->arg},
	    .req  = req,
	    .like = ADMIN__RESERVATION__INIT};
	int r = ctl_work_begin(&x.w, NULL, false);

	x.like.kind      = ADMIN__RESERVATION__KIND__ROLLING_RESTART;
	x.like.degrade   = (flags & DAOSCTL_DEGRADE) != 0;
	x.like.force     = (flags & DAOSCTL_FORCE) != 0;
	x.like.drain     = (flags & DAOSCTL_DRAIN) != 0;
	x.like.max_hosts = max_hosts;
	if (r == 0 && x.like.drain && x.like.degrade)
		r = ctl_error_set(e, -EINVAL, "--degrade does not apply to a drain");
	if (r == 0)
		r = run(&x);
	*ret = (struct daosctl_restart_plan){x.steps, x.n_steps, TAKE_PTR(x.w.memory)};
	return r;
}

int
daosctl_rolling_restart_with(struct daosctl *c, const struct daosctl_rolling_restart_req *req,
			     unsigned flags, struct daosctl_restart_plan *ret,
			     struct daosctl_error *e)
{
	return daosctl_rolling_restart_in_steps(c, req, flags, 0, ret, e);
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
