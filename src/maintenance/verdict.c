/* Applies health_may_stop() to a stored reservation, and judges the steps of a rolling restart. */
#include "maintenance/verdict.h"

#include <assert.h>
#include <stdio.h>

#include "common/crc.h"
#include "health/fix_commands.h"
#include "maintenance/removal_steps.h"
#include "maintenance/steps.h"

enum health_purpose
health_purpose_of(const Admin__Reservation *r)
{
	if (reservation_is_removal(r))
		return HEALTH_FOR_REMOVAL;
	if (reservation_is_drain(r) || r->drain)
		return HEALTH_FOR_DRAIN;
	if (r->degrade)
		return HEALTH_FOR_DEGRADE;
	return reservation_takes_host(r) ? HEALTH_FOR_HOLD : HEALTH_FOR_RESTART;
}

/* The reason names one rank. Texts that cannot be read count as a yes. */
static bool
concerns_ranks(const Admin__Reservation *r, const struct health_problem *reason)
{
	_cleanup_(rank_set_fini) struct rank_set own = RANK_SET_INIT, named = RANK_SET_INIT;

	return rank_set_parse(&own, r->ranks, NULL) < 0 ||
	       rank_set_parse(&named, reason->ranks, NULL) < 0 || health_ranks_within(&named, &own);
}

bool
health_prevents_start(const struct health_problem *reason)
{
	return str_eq(reason->id, HEALTH_STOP_STORAGE) || str_eq(reason->id, HEALTH_STOP_START);
}

bool
health_reason_passes(const Admin__Reservation *r, const struct health_problem *reason)
{
	enum health_override override = health_reason_override(health_purpose_of(r), reason);

	if (health_purpose_of(r) == HEALTH_FOR_RESTART && health_prevents_start(reason) &&
	    !concerns_ranks(r, reason))
		return true; /* the other engines of a host keep running */
	if (override == HEALTH_OVERRIDE_NEVER)
		return false;
	if (r->force)
		return true;
	if (override == HEALTH_OVERRIDE_UNAVAILABLE)
		return r->allow_unavailable;
	assert(override == HEALTH_OVERRIDE_FORCE);
	if (str_eq(reason->id, "STOP_POOL_SERVICE"))
		return false;
	/* The other reasons concern the servers, which a rolling restart leaves running. */
	return reservation_is_plan(r) || reservation_is_step(r);
}

uint32_t
health_problem_key(const struct health_problem *p)
{
	const char *parts[] = {p->id, p->pool, p->hosts, p->ranks};
	uint32_t    key     = 0;

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		key = crc32c(key, parts[i], strlen(parts[i]) + 1);
	return key;
}

void
health_describe_reason(struct strbuf *why, const struct health_problem *p)
{
	strbuf_addf(why, "%s%s%s: %s", p->id, str_empty(p->pool) ? "" : " of pool ", p->pool,
		    p->summary);
}

static int
apply_rule(const Health__SystemFacts *facts, const Admin__Reservation *r, const bool *hosts,
	   struct health_report *ret)
{
	_cleanup_(health_removal_fini) struct health_removal unused = {0};

	if (reservation_removes_in_steps(r))
		return health_may_remove_now(facts, hosts, &unused, ret);
	if (reservation_is_plan(r))
		return health_may_stop(facts, hosts, health_purpose_of(r), ret);
	return health_may_stop_now(facts, hosts, health_purpose_of(r), ret);
}

/* With only_start, the only reasons are ranks that could not start again. */
static int
check_reasons(const Health__SystemFacts *facts, const Admin__Reservation *r, const bool *hosts,
	      bool only_start, struct strbuf *why)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	const struct health_problem                       *found  = NULL;
	int err = apply_rule(facts, r, hosts, &report);

	vec_foreach (&report.problems, p)
		if ((!only_start || health_prevents_start(p)) && !health_reason_passes(r, p) &&
		    (found == NULL || str_eq(p->id, "STOP_UNKNOWN")))
			found = p;
	if (found == NULL)
		return err < 0 ? err : HEALTH_REACHED;
	health_describe_reason(why, found);
	strbuf_addf(why, "; " MARK_FIX "%s", found->fix);
	/* A service needs time to replace the replicas of the previous step. */
	if (str_eq(found->id, "STOP_POOL_SERVICE") && reservation_removes_in_steps(r) &&
	    reservation_is_drained(r))
		return HEALTH_STALLED;
	/* A replica lags, and a pool does not answer, for a moment after a change of leader. */
	return str_eq(found->id, "STOP_UNKNOWN") || str_eq(found->id, "STOP_MS_QUORUM")
		   ? HEALTH_STALLED
		   : HEALTH_BLOCKED;
}

static int
check_no_new_error(const Health__SystemFacts *facts, const Admin__Reservation *plan,
		   struct strbuf *why)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	int                                                err    = health_evaluate(facts, &report);

	vec_foreach (&report.problems, p) {
		uint32_t key   = health_problem_key(p);
		bool     known = p->severity != HEALTH_ERROR;

		for (size_t i = 0; i < plan->n_known_errors; i++)
			known |= plan->known_errors[i] == key;
		if (known)
			continue;
		strbuf_add(why, "health has a new error: ");
		health_describe_reason(why, p);
		return HEALTH_BLOCKED;
	}
	return err < 0 ? err : HEALTH_REACHED;
}

static bool
is_drained_for_maintenance(const Admin__Reservation *r)
{
	return r != NULL && reservation_takes_host(r) && reservation_is_drained(r);
}

/*
 * Whether the ranks that the plan has restarted, and the next ones, run in whole pools. It goes on
 * without ranks that are drained, and without excluded ones whose data the pools have rebuilt.
 */
static int
check_plan_ranks(const Health__SystemFacts *facts, const Admin__Reservation *plan,
		 const Admin__Reservation *const *reserved, const struct rank_set *next,
		 struct strbuf *why)
{
	_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT, needed = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set gone = RANK_SET_INIT;
	int                                      r    = rank_set_parse(&all, plan->ranks, NULL)
							    ?: rank_set_parse(&needed, plan->restarted, NULL);

	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++) {
		const Health__Rank *rank = facts->ranks[i];
		/* The restart may be the cause, so an administrator must look before others follow. */
		bool has_failed =
		    rank_set_has(&needed, rank->rank) &&
		    facts->hosts[rank->host]->contact == HEALTH__HOST__CONTACT__ANSWERED;

		if (rank_set_has(next, rank->rank) && !str_eq(rank->state, "adminexcluded"))
			r = rank_set_add(&needed, rank->rank);
		else if (str_eq(rank->state, "adminexcluded") ||
			 is_drained_for_maintenance(reserved[rank->host]))
			r = rank_set_del(&needed, rank->rank);
		else if (str_eq(rank->state, "excluded") && rank_set_has(&all, rank->rank) &&
			 !has_failed)
			r = rank_set_del(&needed, rank->rank) ?: rank_set_add(&gone, rank->rank);
	}
	if (r == 0)
		r = health_progress(facts, &needed, HEALTH_GOAL_WHOLE, why);
	if (r == 0 && !rank_set_empty(&gone))
		r = health_progress(facts, &gone, HEALTH_GOAL_DRAINED, why);
	return r;
}

static int
judge_step(const Health__SystemFacts *facts, const Admin__Reservation *plan,
	   const Admin__Reservation *const *reserved, const struct rank_set *next, bool *hosts,
	   struct strbuf *why)
{
	Admin__Reservation hold = *plan;
	int                r    = check_plan_ranks(facts, plan, reserved, next, why);

	for (size_t i = 0; i < facts->n_ranks; i++)
		hosts[facts->ranks[i]->host] |= rank_set_has(next, facts->ranks[i]->rank);
	if (r > 0)
		strbuf_add(why, "; " MARK_FIX "see " NAME_HEALTH);
	if (r == 0)
		r = check_no_new_error(facts, plan, why);
	if (r != 0 || rank_set_empty(next))
		return r;
	/* The other treatments have the rules of maintenance, whose ranks need not start again. */
	hold.degrade = hold.drain = false;
	if (plan->degrade || plan->drain)
		r = check_reasons(facts, &hold, hosts, true, why);
	return r ?: check_reasons(facts, plan, hosts, false, why);
}

static const Admin__Reservation *
find_reservation(const Health__SystemFacts *facts, const char *name)
{
	for (size_t i = 0; i < facts->n_reservations; i++)
		if (str_eq(facts->reservations[i]->name, name))
			return facts->reservations[i];
	return NULL;
}

/* The hosts that are about to stop for the same purpose as those of r. */
static void
flag_requested(const Health__SystemFacts *facts, const Admin__Reservation *const *reserved,
	       const Admin__Reservation *r, bool *hosts)
{
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Admin__Reservation *other = reserved[i];

		hosts[i] = other != NULL && health_purpose_of(other) == health_purpose_of(r) &&
			   reservation_is_requested(other);
	}
}

static int
choose_removal_step(const Health__SystemFacts *facts, const Admin__Reservation *removal,
		    struct rank_set *ranks)
{
	_cleanup_(freep) bool *hosts = calloc(facts->n_hosts + 1, sizeof(*hosts));
	_cleanup_(freep) const Admin__Reservation **reserved = health_reservations_by_host(facts);
	_cleanup_(health_report_fini) struct health_report   report = {0};
	_cleanup_(health_removal_fini) struct health_removal plan   = {0};
	int                                                  r;

	if (hosts == NULL || reserved == NULL)
		return -ENOMEM;
	flag_requested(facts, reserved, removal, hosts);
	r = health_may_remove_now(facts, hosts, &plan, &report);
	rank_set_fini(ranks);
	if (r == 0 && plan.steps.n > 0)
		r = rank_set_copy(ranks, &plan.steps.v[0]);
	return r ?: plan.is_early;
}

int
health_choose_step(const Health__SystemFacts *facts, const char *name, struct rank_set *ranks)
{
	_cleanup_(health_steps_fini) struct health_steps steps = {0};
	const Admin__Reservation                        *plan  = find_reservation(facts, name);
	struct health_step_rules                         rules = {.max_steps = 1};
	int                                              r;

	if (plan != NULL && reservation_removes_in_steps(plan))
		return choose_removal_step(facts, plan, ranks);
	if (plan == NULL || plan->max_hosts == 0)
		return 0;
	rules.max_hosts = plan->max_hosts;
	rules.purpose   = plan->drain || plan->degrade ? health_purpose_of(plan) : HEALTH_FOR_HOLD;
	r               = health_plan_steps(facts, ranks, rules, &steps);
	if (r == 0)
		rank_set_fini(ranks);
	return r == 0 && steps.list.n > 0 ? rank_set_copy(ranks, &steps.list.v[0].ranks) : r;
}

int
health_judge_stop(const Health__SystemFacts *facts, const char *name, const struct rank_set *next,
		  struct strbuf *why)
{
	_cleanup_(freep) bool *hosts = calloc(facts->n_hosts + 1, sizeof(*hosts));
	_cleanup_(freep) const Admin__Reservation **reserved = health_reservations_by_host(facts);
	const Admin__Reservation                   *r        = find_reservation(facts, name);

	if (hosts == NULL || reserved == NULL)
		return -ENOMEM;
	if (r == NULL)
		return -ENOENT;
	if (reservation_is_plan(r))
		return judge_step(facts, r, reserved, next, hosts, why);
	flag_requested(facts, reserved, r, hosts);
	return check_reasons(facts, r, hosts, false, why);
}
