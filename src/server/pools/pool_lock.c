/*
 * Locks of pools: one operation a pool at a time. In memory, on the leader. A lock can also reserve
 * a label, because the database shows a new label only after the engine has taken it.
 */
#include <assert.h>
#include <stdio.h>

#include "common/names.h"
#include "server/pools/pool_private.h"
#include "system/defect.h"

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
	for (struct srv_pool_watch *w = s->watches; w != NULL; w = w->next)
		w->was_locked |= str_eq(w->pool.s, pool->s);
	uuid_new(&lock.id);
	return vec_push(&s->locks, lock);
}

void
srv_pool_unlock(struct srv_pools *s, const struct uuid *pool)
{
	const struct srv_pool_lock *held = find(s, pool);

	if (held == NULL)
		return;
	if (!str_empty(held->label) && s->on_label_released != NULL)
		s->on_label_released(pool, held->label, s->on_label_released_arg);
	vec_remove(&s->locks, (size_t)(held - s->locks.v));
}

void
srv_pool_expect_ranks(struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks, size_t n)
{
	struct srv_pool_lock *own = find(s, pool);

	assert(own != NULL);
	own->added   = ranks;
	own->n_added = n;
}

int
srv_pools_expected_ranks(const struct srv_pools *s, struct rank_set *out)
{
	vec_foreach (&s->locks, lock)
		if (lock->n_added > 0 && rank_set_add_array(out, lock->added, lock->n_added) < 0)
			return -ENOMEM;
	return 0;
}

void
srv_pools_on_label_released(struct srv_pools *s, srv_label_released_fn fn, void *arg)
{
	s->on_label_released     = fn;
	s->on_label_released_arg = arg;
}

static int
refuse_label(const char *label, struct fault *f)
{
	return fault_set(f, FAULT_SERVER_POOL_DUPLICATE_LABEL,
			 "pool label \"%s\" already exists in the system", label);
}

static int
refuse_spelling(const char *label, const struct uuid *pool, struct fault *f)
{
	int r = fault_set(f, FAULT_SERVER_POOL_DUPLICATE_LABEL,
			  "pool label \"%s\" spells the UUID of another pool, %s", label, pool->s);

	fault_resolve(f, "choose another label or UUID");
	return r;
}

/* A pool keeps such a label if an earlier release has accepted it. */
static int
check_spelling(const struct srv_pools *s, const struct uuid *pool, const char *label,
	       struct fault *f)
{
	const struct sys_db   *db = srv_db_get(s->database);
	const struct sys_pool *own;
	struct uuid            spelled;

	if (uuid_read(label, &spelled) < 0 || str_eq(spelled.s, pool->s))
		return 0;
	own = sys_db_pool(db, pool);
	if (own != NULL && str_eq(own->label, label))
		return 0;
	if (sys_db_pool(db, &spelled) != NULL || srv_pool_is_locked(s, &spelled))
		return refuse_spelling(label, &spelled, f);
	return 0;
}

int
srv_pool_check_new_uuid(const struct srv_pools *s, const struct uuid *pool, struct fault *f)
{
	struct sys_pools all = sys_db_pools(srv_db_get(s->database));

	for (size_t i = 0; i < all.n; i++)
		if (label_spells_uuid(all.v[i]->label, pool))
			return refuse_spelling(all.v[i]->label, pool, f);
	vec_foreach (&s->locks, other)
		if (!str_eq(other->pool.s, pool->s) && label_spells_uuid(other->label, pool))
			return refuse_spelling(other->label, pool, f);
	return 0;
}

static int
check_unreserved(const struct srv_pools *s, const struct uuid *pool, const char *label,
		 struct fault *f)
{
	int r = check_spelling(s, pool, label, f);

	if (r < 0)
		return r;
	vec_foreach (&s->locks, other)
		if (!str_eq(other->pool.s, pool->s) && !str_empty(label) &&
		    str_eq(other->label, label))
			return refuse_label(label, f);
	return 0;
}

int
srv_pool_reserve_label(struct srv_pools *s, const struct uuid *pool, const char *label,
		       struct fault *f)
{
	struct srv_pool_lock *own = find(s, pool);
	int                   r   = check_unreserved(s, pool, label, f);

	assert(own != NULL);
	if (r < 0)
		return r;
	if (SYS_HAS_DEFECT(LABEL_UNRESERVED))
		return 0;
	/* Engines and the database refuse a longer one. */
	(void)snprintf(own->label, sizeof(own->label), "%s", label);
	return 0;
}

int
srv_pool_check_free_label(const struct srv_pools *s, const struct uuid *pool, const char *label,
			  struct fault *f)
{
	const struct sys_pool *holder = sys_db_pool_by_label(srv_db_get(s->database), label);

	if (holder != NULL && !str_eq(holder->uuid.s, pool->s))
		return refuse_label(label, f);
	return check_unreserved(s, pool, label, f);
}

int
srv_pool_reserve_free_label(struct srv_pools *s, const struct uuid *pool, const char *label,
			    struct fault *f)
{
	return srv_pool_check_free_label(s, pool, label, f)
		   ?: srv_pool_reserve_label(s, pool, label, f);
}

void
srv_pool_watch(struct srv_pools *s, const struct uuid *pool, struct srv_pool_watch *w)
{
	*w         = (struct srv_pool_watch){*pool, srv_pool_is_locked(s, pool), s->watches};
	s->watches = w;
}

void
srv_pool_watch_end(struct srv_pools *s, struct srv_pool_watch *w)
{
	for (struct srv_pool_watch **at = &s->watches; *at != NULL; at = &(*at)->next)
		if (*at == w) {
			*at = w->next;
			return;
		}
}

int
srv_pool_lock_watched(struct srv_pools *s, struct srv_pool_watch *w, struct fault *f)
{
	srv_pool_watch_end(s, w);
	if (w->was_locked)
		return fault_set(f, FAULT_SYSTEM_POOL_LOCKED,
				 "pool %s was locked by another request", w->pool.s);
	return srv_pool_lock(s, &w->pool, f);
}

/* ---- whether a creation or a destruction runs, or was abandoned ---- */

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
