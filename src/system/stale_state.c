/* A restore or a recovery takes the database back in time, but not the engines. */
#include <stdio.h>
#include <sys/random.h>

#include "common/str.h"
#include "health/facts.pb-c.h"
#include "system/attr_message.h"
#include "system/db_private.h"
#include "system/reservation.h"
#include "system/stale_state_private.h"
#include "system/system.h"

uint32_t
sys_first_new_rank(uint32_t next_rank, const char *first_rank)
{
	uint32_t first;

	if (first_rank == NULL || str_to_u32(first_rank, 10, &first) < 0)
		return next_rank;
	return MAX(next_rank, first);
}

uint32_t
sys_state_first_new_rank(const struct sys_state *s)
{
	return sys_first_new_rank(s->next_rank, sys_state_attr(s, SYS_ATTR_FIRST_RANK));
}

static int
set_first_rank(struct sys_txn *t, uint32_t rank)
{
	char text[sizeof("4294967295")] = "";

	if (rank > t->scratch.next_rank)
		(void)snprintf(text, sizeof(text), "%u", rank);
	return sys_txn_set_attr(t, SYS_ATTR_FIRST_RANK, text);
}

int
sys_db_skip_ranks(struct sys_db *db, uint32_t rank, sys_done_cb cb, void *arg)
{
	char     text[sizeof("4294967295")];
	uint32_t random = 0; /* separates two returns to one snapshot */

	if (rank < sys_state_first_new_rank(&db->state) || rank > INT32_MAX)
		return -EALREADY;
	if (getrandom(&random, sizeof(random), 0) < 0)
		return -errno;
	(void)snprintf(text, sizeof(text), "%u",
		       rank + 1 + SYS_RANK_GAP_MIN + (random % SYS_RANK_GAP_SPREAD));
	return sys_db_set_attrs(db, &(struct sys_attr){SYS_ATTR_FIRST_RANK, text}, 1, cb, arg);
}

/* A creation may have succeeded since, and a repeated one may have used a destroyed pool's UUID. */
static int
cancel_deletions(struct sys_txn *t, const struct sys_state *state)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < state->pools.n; i++) {
		struct sys_pool pool = *state->pools.v[i]; /* borrows */

		pool.creator = SYS_POOL_HELD;
		if (pool.state != SYS_POOL_READY)
			r = sys_txn_put_pool(t, &pool);
	}
	for (size_t i = 0; r == 0 && i < state->attrs.n; i++)
		if (str_starts(state->attrs.v[i].key, SYS_ATTR_POOL_LEFT))
			r = sys_txn_set_attr(t, state->attrs.v[i].key, "");
	return r;
}

/* A pool may have been renamed since, and that rename must stand. */
static int
forget_renames(struct sys_txn *t)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < t->scratch.pools.n; i++) {
		struct sys_pool pool = *t->scratch.pools.v[i]; /* borrows */

		if (!pool.is_renamed)
			continue;
		pool.is_renamed       = false;
		pool.pending_label[0] = '\0';
		r                     = sys_txn_put_pool(t, &pool);
	}
	return r;
}

/* Whether `later` is a database of the same engines that is at least as recent. */
static bool
continues(const struct sys_state *later, const struct sys_state *state)
{
	struct sys_members members = sys_state_members(state);

	if (later == NULL || later->map_version < state->map_version)
		return false;
	vec_foreach (&later->members, m)
		if (sys_members_by_uuid(&members, &(*m)->uuid) != NULL)
			return true;
	return members.n == 0 && later->members.n == 0;
}

/* With its last start, the leader can refuse a rank's outdated storage. */
static int
keep_later_storage(struct sys_txn *t, const struct sys_state *state, const struct sys_state *later)
{
	struct sys_members saved = sys_state_members(state);
	struct sys_members known = sys_state_members(later);
	int                r     = 0;

	for (size_t i = 0; r == 0 && i < saved.n; i++) {
		struct sys_member        member  = *saved.v[i]; /* borrows */
		const struct sys_member *current = sys_members_by_rank(&known, member.rank);

		if (current == NULL || !str_eq(current->addr, member.addr) ||
		    current->incarnation < member.incarnation ||
		    (str_eq(current->uuid.s, member.uuid.s)
			 ? current->incarnation == member.incarnation
			 : sys_members_by_uuid(&saved, &current->uuid) != NULL))
			continue;
		member.uuid        = current->uuid;
		member.incarnation = current->incarnation;
		r                  = sys_txn_put_member(t, &member);
	}
	return r;
}

/*
 * A drain may have been undone since the backup. Continuing it would take ranks with data out of the group,
 * or remove their host. Without it they are awaited like all others.
 */
static int
drop_drains(struct sys_txn *t, const struct sys_state *state)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < state->attrs.n; i++) {
		const struct sys_kv *attr = &state->attrs.v[i];
		Admin__Reservation  *msg  = NULL;

		if (str_starts(attr->key, SYS_ATTR_RESERVATION))
			msg = (Admin__Reservation *)sys_attr_to_message(
			    &admin__reservation__descriptor, attr->value);
		if (msg == NULL)
			continue;
		if (reservation_is_removal(msg) || reservation_is_drain(msg))
			r = sys_txn_set_attr(t, attr->key, "");
		admin__reservation__free_unpacked(msg, NULL);
	}
	return r;
}

/*
 * The leader knows outdated storage by a start that it lacks, and a backup lacks the later starts too.
 * The replaced database is no proof, since it may be on the very host that was set back.
 */
int
sys_stale_state_mark_pool(struct sys_txn *t, const struct sys_state *state,
			  const struct sys_pool *pool)
{
	_cleanup_(freep) char *text = NULL;
	Health__PoolHistory   *history;
	char                   key[sizeof(SYS_ATTR_POOL_HISTORY) + sizeof(pool->uuid.s)];

	(void)snprintf(key, sizeof(key), SYS_ATTR_POOL_HISTORY "%s", pool->uuid.s);
	history = (Health__PoolHistory *)sys_attr_to_message(&health__pool_history__descriptor,
							     sys_state_attr(state, key) ?: "");
	if (history == NULL)
		return -ENOMEM;
	history->restored = true;
	text              = sys_attr_from_message(&history->base);
	health__pool_history__free_unpacked(history, NULL);
	return text != NULL ? sys_txn_set_attr(t, key, text) : -ENOMEM;
}

/* Half of the range is left for ordinary use. */
static uint32_t
skip(uint32_t counter, uint64_t gap)
{
	return counter + gap <= INT32_MAX ? (uint32_t)(counter + gap) : counter;
}

int
sys_stale_state_secure(struct sys_txn *t, const struct sys_state *state,
		       const struct sys_stale_env *env)
{
	const struct sys_state *old       = env->replaced != NULL ? env->replaced : state;
	bool                    continued = continues(env->replaced, state);
	uint32_t                map       = MAX(state->map_version, old->map_version) + 1;
	uint32_t rank = MAX(sys_state_first_new_rank(state), sys_state_first_new_rank(old));
	int      r    = cancel_deletions(t, state);

	if (r == 0)
		r = forget_renames(t);
	if (r == 0 && env->is_backup)
		r = drop_drains(t, state);
	for (size_t i = 0; r == 0 && env->is_backup && i < state->pools.n; i++)
		r = sys_stale_state_mark_pool(t, state, state->pools.v[i]);
	if (r == 0 && continued)
		r = keep_later_storage(t, state, old);
	if (!env->is_current && !(continued && env->was_only_copy)) {
		map = skip(map, SYS_MAP_VERSION_GAP);
		/* The random part separates two restores of one backup. Engines need memory for the gap. */
		rank = skip(rank, MAX(state->members.n, (size_t)SYS_RANK_GAP_MIN) +
				      env->random % SYS_RANK_GAP_SPREAD);
	}
	t->scratch.map_version = map;
	t->scratch.next_rank   = MAX(state->next_rank, old->next_rank);
	return r < 0 ? r : set_first_rank(t, rank);
}
