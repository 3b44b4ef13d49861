/* Links each finding to the finding that causes it. */
#include "health/health_private.h"

#define CAUSES(cause, ...)                                                                         \
	{                                                                                          \
		cause, (const enum health_check[])                                                 \
		{                                                                                  \
			__VA_ARGS__, _HEALTH_CHECK_MAX                                             \
		}                                                                                  \
	}

/*
 * A check, and the checks that it causes on the same host, ranks or pool. The order of the rows does
 * not matter. docs/health.md lists them.
 */
static const struct relation {
	enum health_check        cause;
	const enum health_check *effects;
} relations[] = {
    CAUSES(HEALTH_HOST_MAINTENANCE, HEALTH_SERVER_UNREACHABLE, HEALTH_REPLICA_DOWN,
	   HEALTH_RANK_UNRESPONSIVE, HEALTH_RANK_NOT_JOINED),
    CAUSES(HEALTH_POWER_ON_WAIT, HEALTH_RANK_NOT_JOINED),
    CAUSES(HEALTH_SERVER_UNREACHABLE, HEALTH_REPLICA_DOWN, HEALTH_RANK_UNRESPONSIVE,
	   HEALTH_RANK_NOT_JOINED),
    CAUSES(HEALTH_HOST_OTHER_SYSTEM, HEALTH_RANK_NOT_JOINED),
    CAUSES(HEALTH_STORAGE_FAILED, HEALTH_RANK_UNRESPONSIVE),
    CAUSES(HEALTH_REPLICA_DOWN, HEALTH_MS_NO_QUORUM),
    CAUSES(HEALTH_REPLICA_DISK_FULL, HEALTH_MS_NO_SPACE),
    CAUSES(HEALTH_RANK_UNRESPONSIVE, HEALTH_POOL_DEGRADED, HEALTH_POOL_UNAVAILABLE),
    CAUSES(HEALTH_RANK_NOT_JOINED, HEALTH_POOL_DEGRADED, HEALTH_POOL_UNAVAILABLE),
    CAUSES(HEALTH_RANK_ADMIN_EXCLUDED, HEALTH_POOL_DEGRADED, HEALTH_POOL_UNAVAILABLE),
    CAUSES(HEALTH_SYSTEM_STOPPED, HEALTH_POOL_UNCHECKED),
};

/* The findings that may cause those of one check. */
struct candidates {
	VEC(const struct health_item *) items;
	struct rank_set ranks;       /* covered by any of them */
	struct rank_set muted_ranks; /* covered by a muted one */
};

static bool
can_cause(unsigned cause, unsigned effect)
{
	for (size_t i = 0; i < ARRAY_SIZE(relations); i++)
		for (const enum health_check *e = relations[i].effects;
		     relations[i].cause == cause && *e != _HEALTH_CHECK_MAX; e++)
			if (*e == effect)
				return true;
	return false;
}

/* A finding about a host covers all its ranks, and one without a subject the whole system. */
static bool
covers_rank(const struct health_run *run, const struct health_item *cause, uint32_t number)
{
	const Health__Rank *rank;

	if (!rank_set_empty(&cause->ranks))
		return rank_set_has(&cause->ranks, number);
	if (cause->host == NULL)
		return true;
	rank = health_find_rank(run, number);
	return rank != NULL && health_rank_host(run, rank) == cause->host;
}

static void
add_ranks(struct health_run *run, const struct health_item *cause, struct rank_set *set)
{
	const Health__SystemFacts *facts = run->facts;

	health_note_error(run, rank_set_merge(set, &cause->ranks));
	for (size_t i = 0; rank_set_empty(&cause->ranks) && i < facts->n_ranks; i++)
		if (cause->host == NULL || health_rank_host(run, facts->ranks[i]) == cause->host)
			health_note_error(run, rank_set_add(set, facts->ranks[i]->rank));
}

/* Whether the cause accounts for the effect, or for its first rank. */
static bool
covers(const struct health_run *run, const struct health_item *cause,
       const struct health_item *effect)
{
	if (cause->pool[0] != '\0')
		return str_eq(cause->pool, effect->pool);
	if (!rank_set_empty(&effect->ranks))
		return covers_rank(run, cause, effect->ranks.v[0].lo);
	return rank_set_empty(&cause->ranks) &&
	       (cause->host == NULL || cause->host == effect->host);
}

static const struct health_item *
find_cause(const struct health_run *run, const struct candidates *c,
	   const struct health_item *effect, bool muted)
{
	const struct rank_set *ranks = muted ? &c->muted_ranks : &c->ranks;

	vec_foreach (&c->items, entry) {
		const struct health_item *cause = *entry;

		if ((!muted || cause->muted_until_ms != 0) && covers(run, cause, effect) &&
		    (cause->pool[0] != '\0' || health_ranks_within(&effect->ranks, ranks)))
			return cause;
	}
	return NULL;
}

/* A warning is muted together with its causes. An error never is. */
static void
explain(const struct health_run *run, const struct candidates *c, struct health_item *effect)
{
	const struct health_item *muted = find_cause(run, c, effect, true);

	if (muted != NULL && effect->severity == HEALTH_WARN)
		effect->muted_until_ms = MAX(effect->muted_until_ms, muted->muted_until_ms);
	effect->cause = effect->muted_until_ms != 0 ? muted : find_cause(run, c, effect, false);
}

static void
explain_check(struct health_run *run, unsigned check)
{
	struct candidates c = {0};
	bool              is_cause[_HEALTH_CHECK_MAX + 1];

	for (unsigned i = 0; i <= _HEALTH_CHECK_MAX; i++)
		is_cause[i] = can_cause(i, check);
	/* Findings that are not muted come first, so that an effect is shown with one of them. */
	for (int muted = 0; muted <= 1; muted++) {
		vec_foreach (&run->items, item) {
			if (!is_cause[item->check] || (item->muted_until_ms != 0) != muted)
				continue;
			health_note_error(run, vec_push(&c.items, item));
			if (item->pool[0] == '\0')
				add_ranks(run, item, &c.ranks);
			if (item->pool[0] == '\0' && muted)
				add_ranks(run, item, &c.muted_ranks);
		}
	}
	vec_foreach (&run->items, item)
		if (item->check == check)
			explain(run, &c, item);
	vec_fini(&c.items);
	rank_set_fini(&c.ranks);
	rank_set_fini(&c.muted_ranks);
}

static bool
has_pending_cause(const bool *pending, unsigned check)
{
	for (size_t i = 0; i < ARRAY_SIZE(relations); i++)
		if (pending[relations[i].cause] && can_cause(relations[i].cause, check))
			return true;
	return false;
}

/* Causes are settled before their effects. Checks that cause each other would stay unlinked. */
void
health_find_causes(struct health_run *run)
{
	bool pending[_HEALTH_CHECK_MAX + 1] = {0};

	vec_foreach (&run->items, item)
		pending[item->check] = true;
	for (bool progress = true; progress;) {
		progress = false;
		for (unsigned check = 0; check < _HEALTH_CHECK_MAX; check++) {
			if (!pending[check] || has_pending_cause(pending, check))
				continue;
			explain_check(run, check);
			pending[check] = false;
			progress       = true;
		}
	}
}
