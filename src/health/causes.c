/* Links each finding to the finding that causes it. */
#include "common/sorted.h"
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
 * not matter.
 */
static const struct relation {
	enum health_check        cause;
	const enum health_check *effects;
} relations[] = {
    CAUSES(HEALTH_HOST_MAINTENANCE, HEALTH_SERVER_UNREACHABLE, HEALTH_REPLICA_DOWN,
	   HEALTH_RANK_UNRESPONSIVE, HEALTH_RANK_NOT_JOINED, HEALTH_RANK_ADMIN_EXCLUDED,
	   HEALTH_POOL_HELD, HEALTH_POOL_DEGRADED, HEALTH_POOL_REBUILDING),
    CAUSES(HEALTH_RANK_AWAITED, HEALTH_RANK_NOT_JOINED, HEALTH_RANK_UNRESPONSIVE),
    CAUSES(HEALTH_POWER_ON_WAIT, HEALTH_RANK_UNRESPONSIVE, HEALTH_RANK_NOT_JOINED),
    CAUSES(HEALTH_SERVER_UNREACHABLE, HEALTH_REPLICA_DOWN, HEALTH_RANK_UNRESPONSIVE,
	   HEALTH_RANK_NOT_JOINED),
    CAUSES(HEALTH_HOST_OTHER_SYSTEM, HEALTH_RANK_NOT_JOINED),
    CAUSES(HEALTH_HOST_OTHER_DATABASE, HEALTH_RANK_NOT_JOINED, HEALTH_ENGINE_REFUSED),
    CAUSES(HEALTH_STORAGE_FAILED, HEALTH_REPLICA_DOWN, HEALTH_RANK_UNRESPONSIVE),
    CAUSES(HEALTH_REPLICA_DOWN, HEALTH_MS_NO_QUORUM),
    CAUSES(HEALTH_REPLICA_DISK_FULL, HEALTH_MS_NO_SPACE),
    CAUSES(HEALTH_RANK_UNRESPONSIVE, HEALTH_POOL_HELD, HEALTH_POOL_DEGRADED,
	   HEALTH_POOL_UNAVAILABLE),
    CAUSES(HEALTH_RANK_NOT_JOINED, HEALTH_POOL_HELD, HEALTH_POOL_DEGRADED, HEALTH_POOL_UNAVAILABLE),
    CAUSES(HEALTH_RANK_ADMIN_EXCLUDED, HEALTH_POOL_DEGRADED, HEALTH_POOL_UNAVAILABLE),
    CAUSES(HEALTH_SYSTEM_STOPPED, HEALTH_RANK_NOT_JOINED, HEALTH_POOL_UNCHECKED),
};

/*
 * The findings that may cause those of one check, by what they cover. A finding about a host covers
 * all its ranks, and one without a subject the whole system. No cause is about a pool.
 */
struct candidates {
	const struct health_item *general;
	VEC(const struct health_item *) of_hosts; /* by host, then the preferred one first */
	const struct health_item **of_ranks;      /* indexed like the ranks of the facts */
	struct rank_set            ranks;         /* covered by any of them */
};

/* Findings with HEALTH_EFFECT_OF_DRIVE, of any check. */
#define DRIVE_EFFECT (_HEALTH_CHECK_MAX + 1)
#define NO_EFFECT    (_HEALTH_CHECK_MAX + 2)

static unsigned
effect_of(const struct health_item *item)
{
	return item->effect == HEALTH_EFFECT_USUAL      ? item->check
	       : item->effect == HEALTH_EFFECT_OF_DRIVE ? DRIVE_EFFECT
							: NO_EFFECT;
}

static bool
can_cause(unsigned cause, unsigned effect)
{
	if (effect == DRIVE_EFFECT)
		return cause == HEALTH_DEVICE_FAULTY;
	for (size_t i = 0; i < ARRAY_SIZE(relations); i++)
		for (const enum health_check *e = relations[i].effects;
		     relations[i].cause == cause && *e != _HEALTH_CHECK_MAX; e++)
			if (*e == effect)
				return true;
	return false;
}

/* An effect is shown with a cause that is not muted, and else with the earliest. Accepts NULL. */
static const struct health_item *
preferred(const struct health_item *a, const struct health_item *b)
{
	if (a == NULL || b == NULL)
		return a != NULL ? a : b;
	if ((a->muted_until_ms != 0) != (b->muted_until_ms != 0))
		return a->muted_until_ms == 0 ? a : b;
	return a < b ? a : b;
}

static int
compare_hosts(const void *left, const void *right)
{
	const struct health_item *a = *(const struct health_item *const *)left;
	const struct health_item *b = *(const struct health_item *const *)right;

	if (a->host != b->host)
		return (uintptr_t)a->host < (uintptr_t)b->host ? -1 : 1;
	return (preferred(a, b) == b) - (preferred(a, b) == a);
}

static const struct health_item *
cause_of_host(const struct candidates *c, const Health__Host *host)
{
	size_t low =
	    sorted_position(i, c->of_hosts.n, (uintptr_t)c->of_hosts.v[i]->host < (uintptr_t)host);

	if (low < c->of_hosts.n && c->of_hosts.v[low]->host == host)
		return preferred(c->general, c->of_hosts.v[low]);
	return c->general;
}

/* NULL: the rank is no member. */
static const struct health_item **
cause_of_rank(const struct health_run *run, const struct candidates *c, uint32_t rank)
{
	size_t index = health_rank_index(run, rank);

	return index < run->facts->n_ranks ? &c->of_ranks[index] : NULL;
}

static void
add_candidate(struct health_run *run, struct candidates *c, const struct health_item *item)
{
	if (rank_set_empty(&item->ranks) && item->host == NULL)
		c->general = preferred(c->general, item);
	else if (rank_set_empty(&item->ranks))
		health_note_error(run, vec_push(&c->of_hosts, item));
	for (uint64_t rank = 0; rank_set_next(&item->ranks, &rank); rank++) {
		const struct health_item **slot = cause_of_rank(run, c, (uint32_t)rank);

		if (slot != NULL)
			*slot = preferred(*slot, item);
	}
}

static void
candidates_fini(struct candidates *c)
{
	vec_fini(&c->of_hosts);
	free((void *)c->of_ranks);
	rank_set_fini(&c->ranks);
}

static int
candidates_init(struct candidates *c, struct health_run *run, unsigned check, bool only_muted)
{
	const Health__SystemFacts *facts = run->facts;
	bool                       is_cause[_HEALTH_CHECK_MAX + 1];
	bool                       any = false;

	for (unsigned i = 0; i <= _HEALTH_CHECK_MAX; i++)
		is_cause[i] = can_cause(i, check);
	c->of_ranks = calloc(facts->n_ranks + 1, sizeof(const struct health_item *));
	if (c->of_ranks == NULL)
		return -ENOMEM;
	vec_foreach (&run->items, item) {
		if (item->causes_only_rebuilds && check != HEALTH_POOL_REBUILDING)
			continue;
		if (is_cause[item->check] && (!only_muted || item->muted_until_ms != 0)) {
			add_candidate(run, c, item);
			any = true;
		}
	}
	if (c->of_hosts.n > 1)
		qsort((void *)c->of_hosts.v, c->of_hosts.n, sizeof(const struct health_item *),
		      compare_hosts);
	for (size_t i = 0; any && i < facts->n_ranks; i++) {
		c->of_ranks[i] = preferred(
		    c->of_ranks[i], cause_of_host(c, health_rank_host(run, facts->ranks[i])));
		if (c->of_ranks[i] != NULL && rank_set_add(&c->ranks, facts->ranks[i]->rank) < 0)
			return -ENOMEM;
	}
	return 0;
}

/* A replica shares the storage of its host's ranks, so a finding about them can account for it. */
static const struct health_item *
cause_of_replica(const struct health_run *run, const struct candidates *c, const Health__Host *host)
{
	const struct health_item *cause = NULL;

	if (host == NULL || host->role == HEALTH__HOST__ROLE__MEMBER)
		return NULL;
	for (size_t i = 0; i < run->facts->n_ranks; i++)
		if (c->of_ranks[i] != NULL && c->of_ranks[i]->host == host)
			cause = preferred(cause, c->of_ranks[i]);
	return cause;
}

/* A stop of the system must not hide a rank that needs more than a start. */
static bool
accounts_for(const struct health_item *cause, const struct health_item *effect)
{
	if (cause->check != HEALTH_SYSTEM_STOPPED || effect->check != HEALTH_RANK_NOT_JOINED)
		return true;
	return str_eq(effect->steps[0].text, RUN_START_RANKS);
}

/* The cause of the effect's first rank, provided that all its ranks have one. */
static const struct health_item *
find_cause(const struct health_run *run, const struct candidates *c,
	   const struct health_item *effect)
{
	const struct health_item **slot;

	if (rank_set_empty(&effect->ranks))
		return cause_of_host(c, effect->host) ?: cause_of_replica(run, c, effect->host);
	slot = cause_of_rank(run, c, effect->ranks.v[0].lo);
	if (slot == NULL || !health_ranks_within(&effect->ranks, &c->ranks))
		return NULL;
	return accounts_for(*slot, effect) ? *slot : NULL;
}

/* A warning is muted together with its causes. An error never is. */
static void
explain_check(struct health_run *run, unsigned check)
{
	_cleanup_(candidates_fini) struct candidates all = {0}, muted = {0};
	int                                          r =
            candidates_init(&all, run, check, false) ?: candidates_init(&muted, run, check, true);

	health_note_error(run, r);
	vec_foreach (&run->items, effect) {
		const struct health_item *cause;

		if (r != 0 || effect_of(effect) != check)
			continue;
		cause = find_cause(run, &muted, effect);
		if (cause != NULL && effect->severity == HEALTH_WARN)
			effect->muted_until_ms = MAX(effect->muted_until_ms, cause->muted_until_ms);
		effect->cause = effect->muted_until_ms != 0 ? cause : find_cause(run, &all, effect);
	}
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
	if (pending[HEALTH_DEVICE_FAULTY])
		explain_check(run, DRIVE_EFFECT);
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
