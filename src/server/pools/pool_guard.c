/* Words the refusals. The rules are those of system/reservation.h. */
#include "server/pools/pool_guard.h"

#include "common/error_cause.h"
#include "common/timestamp.h"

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
