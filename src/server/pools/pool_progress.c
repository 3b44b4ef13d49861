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
