/* Words the refusals. The rules are those of system/reservation.h. */
#include "server/pools/pool_guard.h"

#include "common/error_cause.h"
#include "common/timestamp.h"

/* ---- the end of a drain by dmg 0.3.0 ---- */

int
srv_returns_note(struct srv_returns *returns, const struct sys_db *db, uint64_t connection,
		 const char *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set named = RANK_SET_INIT, drained = RANK_SET_INIT;
	struct rank_set                          both = RANK_SET_INIT;
	int r = rank_set_parse(&named, ranks, NULL) ?: sys_db_drained_ranks(db, false, &drained);

	for (uint64_t rank = 0; r == 0 && rank_set_next(&drained, &rank); rank++)
		if (rank_set_has(&named, (uint32_t)rank))
			r = rank_set_add(&both, (uint32_t)rank);
	if (r < 0 || rank_set_empty(&both)) {
		rank_set_fini(&both);
		return r;
	}
	rank_set_fini(&returns->v[returns->next].ranks);
	returns->v[returns->next].ranks      = both;
	returns->v[returns->next].connection = connection;
	returns->next                        = (returns->next + 1) % SRV_RETURNS_MAX;
	return 0;
}

bool
srv_returns_has(const struct srv_returns *returns, uint64_t connection, uint32_t rank)
{
	for (size_t i = 0; i < SRV_RETURNS_MAX; i++)
		if (returns->v[i].connection == connection &&
		    rank_set_has(&returns->v[i].ranks, rank))
			return true;
	return false;
}

void
srv_returns_fini(struct srv_returns *returns)
{
	for (size_t i = 0; i < SRV_RETURNS_MAX; i++)
		rank_set_fini(&returns->v[i].ranks);
}

/* ---- pools of a reserved host ---- */

static int
refuse(const Admin__Reservation *msg, uint32_t rank, struct fault *f)
{
	char end[TIMESTAMP_SIZE] = "";

	if (reservation_is_step(msg))
		return fault_plain(
		    f, -EINVAL,
		    "rank %u is being restarted" CAUSE_TEXT_HELD ": " MARK_FIX
		    "try again when " CMD_NAME("dmg system rolling-restart") " has finished",
		    rank);
	if (msg->end_ms != 0)
		timestamp_utc(msg->end_ms / 1000 * 1000000000, end);
	return fault_plain(f, -EINVAL,
			   "rank %u is in maintenance" CAUSE_TEXT_HELD ": " MARK_FIX
			   "try again when the maintenance of %s has ended%s%s. " MARK_OR
			   "If the work on that host is done, end it now: " CMD(
			       "dmg system maintenance exit " HOST_ARG),
			   rank, msg->name, end[0] != '\0' ? "; it is planned until " : "", end,
			   msg->name);
}

int
srv_guard_destruction(const struct sys_db *db, const struct sys_pool *p, struct fault *f)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	uint32_t                                                 rank  = 0;
	int r = sys_reservations_read(db, &table);

	vec_foreach (&table.list, reserved) {
		r = r ?: sys_reservation_stalls_pool(db, reserved, p, &rank);
		if (r > 0)
			return refuse(reserved->msg, rank, f);
	}
	return r;
}

int
srv_guard_self_heal(const struct sys_db *db, const struct uuid *pool, struct fault *f)
{
	if (!sys_db_policy_is_overridden(db, pool))
		return 0;
	return fault_plain(
	    f, -EINVAL,
	    "the pool's self_heal is overridden while ranks are absent, and gets "
	    "its earlier value back afterwards: " MARK_FIX
	    "change it when they have returned; " CMD_NAME("dmg system health") " names the ranks");
}
