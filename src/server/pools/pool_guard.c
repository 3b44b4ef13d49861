/* Reads the reservations, and words the refusals. See the header. */
#include "server/pools/pool_guard.h"

#include <stdio.h>

#include "common/str.h"
#include "system/reservation.h"

/* ---- holds ---- */

static bool
is_of_host(const Admin__Reservation *msg)
{
	return msg->kind <= ADMIN__RESERVATION__KIND__RESTART;
}

static bool
is_hold(const Admin__Reservation *msg)
{
	return is_of_host(msg) && !msg->degrade && msg->phase == ADMIN__RESERVATION__PHASE__DOWN;
}

static int
refuse(const Admin__Reservation *msg, uint32_t rank, const char *effect, struct fault *f)
{
	if (msg->kind == ADMIN__RESERVATION__KIND__RESTART)
		return fault_plain(
		    f, -EINVAL,
		    "rank %u is being restarted, so %s: let dmg system rolling-restart "
		    "finish first",
		    rank, effect);
	return fault_plain(
	    f, -EINVAL,
	    "rank %u is in maintenance, so %s: run dmg system maintenance exit %s first", rank,
	    effect, msg->name);
}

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

bool
srv_guard_is_overridden(const struct sys_db *db, const struct uuid *pool)
{
	char key[sizeof(SYS_ATTR_POOL_POLICY) + sizeof(pool->s)];

	(void)snprintf(key, sizeof(key), SYS_ATTR_POOL_POLICY "%s", pool->s);
	return sys_db_attr(db, key) != NULL;
}

static bool
is_awaited(const struct sys_member *m)
{
	return m != NULL && (m->state & (SYS_MEMBERS_AVAILABLE | SYS_MEMBERS_EXCLUDED)) == 0;
}

int
srv_guard_absent_ranks(const struct sys_db *db, struct rank_set *ret)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int r = sys_reservations_read(db, &table);

	vec_foreach (&table.list, reserved)
		for (uint64_t rank = 0;
		     r == 0 && is_hold(reserved->msg) && rank_set_next(&reserved->ranks, &rank);
		     rank++)
			if (is_awaited(sys_db_member(db, (uint32_t)rank)))
				r = rank_set_add(ret, (uint32_t)rank);
	/* After a power failure the late ranks are still recorded as joined. */
	vec_foreach (&table.list, reserved)
		if (r == 0 && reserved->msg->kind == ADMIN__RESERVATION__KIND__POWER_ON &&
		    reserved->msg->phase == ADMIN__RESERVATION__PHASE__DOWN &&
		    reserved->msg->end_ms != 0)
			r = rank_set_merge(ret, &reserved->ranks);
	return r;
}

int
srv_guard_destruction(const struct sys_db *db, const struct sys_pool *p, struct fault *f)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	_cleanup_(rank_set_fini) struct rank_set                 own   = RANK_SET_INIT;
	/* The record lacks the ranks of extensions, but the leader overrides only the pools of reserved ranks. */
	bool overridden = srv_guard_is_overridden(db, &p->uuid);
	int  r          = sys_reservations_read(db, &table);

	if (r == 0 && table.list.n > 0)
		r = rank_set_parse(&own, p->ranks, NULL)
			?: rank_set_add_array(&own, p->replicas, p->n_replicas);
	vec_foreach (&table.list, reserved)
		for (uint64_t rank = 0;
		     r == 0 && is_hold(reserved->msg) && rank_set_next(&reserved->ranks, &rank);
		     rank++)
			if (is_awaited(sys_db_member(db, (uint32_t)rank)) &&
			    (overridden || rank_set_has(&own, (uint32_t)rank)))
				r = refuse(reserved->msg, (uint32_t)rank,
					   "the pool cannot be destroyed", f);
	return r;
}

int
srv_guard_self_heal(const struct sys_db *db, const struct uuid *pool, struct fault *f)
{
	if (!srv_guard_is_overridden(db, pool))
		return 0;
	return fault_plain(
	    f, -EINVAL,
	    "the pool's self_heal is overridden for a reservation, whose end restores "
	    "the earlier value: set it after that; see dmg system maintenance list");
}
