/* Tells a running creation or destruction from an abandoned one. Both hold the pool's lock. */
#include "server/pools/pool_private.h"

#define UNSEEN_MS 60000 /* for an operation that this server cannot see */

uint64_t
srv_pool_record_age_ms(const struct srv_pools *s, const struct sys_pool *p)
{
	uint64_t now_ms = loop_wall_ms(s->loop), changed_ms = p->last_update_ns / 1000000;

	/* A clock that was set back must not keep a record young. */
	return MAX(now_ms, changed_ms) - MIN(now_ms, changed_ms);
}

static bool
is_unfinished(const struct sys_pool *p)
{
	return p->state != SYS_POOL_READY && !sys_pool_is_held(p);
}

bool
srv_pool_may_be_in_progress(const struct srv_pools *s, const struct sys_pool *p)
{
	return is_unfinished(p) && srv_pool_record_age_ms(s, p) < UNSEEN_MS;
}

bool
srv_pool_is_in_progress(const struct srv_pools *s, const struct sys_pool *p)
{
	uint64_t limit_ms = p->state == SYS_POOL_CREATING ? SRV_CREATE_TIME_MS : SRV_POOL_TIME_MS;

	if (srv_db_if_leading(s->database) == NULL)
		return srv_pool_may_be_in_progress(s, p);
	return is_unfinished(p) && srv_pool_is_locked(s, &p->uuid) &&
	       srv_pool_record_age_ms(s, p) < limit_ms;
}

int
srv_pools_each_creation(const struct srv_pools *s, srv_creation_fn fn, void *arg)
{
	struct sys_pools all = sys_db_pools(srv_db_get(s->database));
	int              r   = 0;

	for (size_t i = 0; r == 0 && i < all.n; i++)
		if (all.v[i]->state == SYS_POOL_CREATING && is_unfinished(all.v[i]))
			r = fn(&all.v[i]->uuid, all.v[i], arg);
	vec_foreach (&s->locks, lock)
		if (r == 0 && sys_pools_by_uuid(&all, &lock->pool) == NULL)
			r = fn(&lock->pool, NULL, arg);
	return r;
}
