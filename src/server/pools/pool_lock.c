/*
 * Locks of pools: one operation a pool at a time. In memory, on the leader.
 */
#include "server/pools/pool_private.h"

static struct srv_pool_lock *
find(const struct srv_pools *s, const struct uuid *pool)
{
	for (size_t i = 0; i < s->locks.n; i++) {
		if (str_eq(s->locks.v[i].pool.s, pool->s))
			return &s->locks.v[i];
	}
	return NULL;
}

bool
srv_pool_is_locked(const struct srv_pools *s, const struct uuid *pool)
{
	return find(s, pool) != NULL;
}

int
srv_pool_lock(struct srv_pools *s, const struct uuid *pool, struct fault *f)
{
	const struct srv_pool_lock *held = find(s, pool);
	struct srv_pool_lock        lock = {.pool = *pool, .taken_ms = loop_wall_ms(s->loop)};
	char                        time[64];

	if (held != NULL)
		return fault_set(f, FAULT_SYSTEM_POOL_LOCKED,
				 "pool %s is locked (id: %s, time: %s)", pool->s, held->id.s,
				 srv_event_timestamp(held->taken_ms, time, sizeof(time)));
	uuid_new(&lock.id);
	return vec_push(&s->locks, lock);
}

void
srv_pool_unlock(struct srv_pools *s, const struct uuid *pool)
{
	const struct srv_pool_lock *held = find(s, pool);

	if (held != NULL)
		vec_remove(&s->locks, (size_t)(held - s->locks.v));
}
