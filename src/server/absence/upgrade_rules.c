/*
 * Upstream's packages restart the server on each host in turn. So the stop for an upgrade is stored,
 * and the start fixes one release for every rank that it finds down, however late its host comes.
 */
#include "server/absence/upgrade_rules.h"

#include "admin/reservation.h"
#include "common/advice.h"
#include "common/str.h"
#include "health/releases.h"
#include "system/reservation.h"

bool
avail_upgrade_is_untouched(const Admin__EngineUpgrade *u, const struct sys_members *ms)
{
	return u != NULL && (!u->started || sys_members_last_incarnation(ms) <= u->incarnation);
}

bool
avail_upgrade_awaits(const Admin__EngineUpgrade *u, const struct sys_member *m)
{
	return u != NULL && (!u->started || (m != NULL && m->incarnation <= u->incarnation));
}

/* ---- the stop ---- */

#define OVERRIDE                                                                                   \
	"Only if that is impossible, and no pool has an unfinished reintegration or extension, "   \
	"which could lose data: repeat the command with --ignore-pools"

static int
refuse_pool(const Health__Pool *pool, const char *state, const char *remedy, struct fault *f)
{
	const char *name = str_empty(pool->label) ? pool->uuid : pool->label;

	(void)fault_plain(f, -EPERM, "nothing was stopped: pool %s %s", name, state);
	fault_advise(f, ADVICE(WAIT),
		     "%s, and repeat the command; for the pool's state: " CMD("dmg system health"),
		     remedy);
	fault_advise(f, ADVICE(INSPECT), OVERRIDE);
	return -EPERM;
}

/* A delayed rebuild shows as running, as throughout a degrade, but has copied nothing. */
static bool
is_at_rest(const Health__Pool *pool)
{
	const Health__PoolStatus *status = pool->status;

	if (status->rebuild == HEALTH__POOL_STATUS__REBUILD__BUSY && status->delays_rebuild)
		return !health_pool_has_move(status, pool->history != NULL &&
							 !str_empty(pool->history->moving_ranks));
	return status->rebuild == HEALTH__POOL_STATUS__REBUILD__IDLE;
}

static int
check_pool(const Health__Pool *pool, bool must_answer, struct fault *f)
{
	if (!str_eq(pool->state, "Ready") || pool->missing)
		return 0;
	if (pool->status == NULL)
		return must_answer ? refuse_pool(pool, "does not answer, so it may be moving data",
						 "start its ranks", f)
				   : 0;
	if (!is_at_rest(pool) || pool->is_locked)
		return refuse_pool(pool, "is moving data, which another release must not finish",
				   "let the rebuild end", f);
	return 0;
}

/*
 * A leader of 2.8.0 gives a joining target no containers (row skipped-objects), and a later release
 * omits those that a target lacks. A pool's answer does not tell which kind of rebuild it runs.
 */
int
avail_upgrade_check_pools(const Health__SystemFacts *facts, bool must_answer, struct fault *f)
{
	int r = 0;

	for (size_t i = 0; i < facts->n_reservations; i++) {
		const Admin__Reservation *work = facts->reservations[i];

		if (!work->drive && !reservation_moves_data(work))
			continue;
		if (!must_answer)
			break; /* it cannot go on before the start */
		(void)fault_plain(f, -EPERM,
				  "nothing was stopped: the leader is still working on %s",
				  reservation_is_plan(work) ? "a rolling restart" : work->name);
		fault_advise(f, ADVICE(WAIT),
			     "let that end, and repeat the command; to follow it: " CMD(
				 "dmg system maintenance list"));
		fault_advise(f, ADVICE(INSPECT), OVERRIDE);
		return -EPERM;
	}
	for (size_t i = 0; r == 0 && i < facts->n_pools; i++)
		r = check_pool(facts->pools[i], must_answer, f);
	return r;
}

/* ---- joins ---- */

enum avail_upgrade_verdict
avail_upgrade_judge_join(const Admin__EngineUpgrade *u, const struct sys_member *m,
			 const char *release, struct fault *f)
{
	if (!avail_upgrade_awaits(u, m))
		return AVAIL_UPGRADE_ADMIT;
	if (!u->started) {
		(void)fault_plain(f, -EPERM, "the system is stopped for an upgrade of the engines");
		fault_advise(
		    f, ADVICE(START_RANKS),
		    "when all hosts have the same release: " CMD("dmg system start --wait") "%s",
		    m != NULL ? "" : "; then restart this engine's server");
		return AVAIL_UPGRADE_DEFER;
	}
	if (str_empty(release) || str_eq(release, u->release))
		return AVAIL_UPGRADE_ADMIT;
	if (str_empty(u->release))
		return AVAIL_UPGRADE_ADOPT;
	(void)fault_plain(f, -EPERM,
			  "rank %u has engine %s, but the system was started with %s after its "
			  "upgrade",
			  m->rank, release, u->release);
	fault_advise(f, ADVICE(START_RANKS),
		     "install %s on this host, unless you have given all hosts %s; "
		     "then: " CMD("dmg system start --ranks %u"),
		     u->release, release, m->rank);
	return AVAIL_UPGRADE_REFUSE;
}
