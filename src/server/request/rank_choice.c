/*
 * Deals the ranks in rounds. Each round takes the emptiest remaining rank of every fault domain, so
 * only the last round has to choose among the domains.
 */
#include "server/request/rank_choice.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#define SHARE_MAX 0x1p62 /* a record has the size that was asked for, which can be absurd */

struct srv_candidate {
	uint32_t    rank;
	const char *domain;
	/* Until the choice is made, the difference to the previous rank: a range is two updates. */
	uint64_t bytes[SYS_POOL_TIERS];
	double   load;
	size_t   round;
	double
	    room; /* the shards that its domain can take before any rank is fuller than this one will be */
};

int
srv_rank_choice_init(struct srv_rank_choice *c, const struct sys_members *members,
		     const struct rank_set *usable)
{
	*c = (struct srv_rank_choice){.v = calloc(members->n + 1, sizeof(*c->v))};
	if (c->v == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < members->n; i++) {
		const struct sys_member *m = members->v[i];

		if (rank_set_has(usable, m->rank))
			c->v[c->n++] = (struct srv_candidate){m->rank, m->fault_domain ?: ""};
	}
	return 0;
}

void
srv_rank_choice_fini(struct srv_rank_choice *c)
{
	free(c->v);
	*c = (struct srv_rank_choice){0};
}

/* ---- what the pools have taken ---- */

/* The index of the first candidate with at least this rank. None before `lo` has it. */
static size_t
position(const struct srv_rank_choice *c, size_t lo, uint64_t rank)
{
	size_t hi;

	if (lo == c->n || c->v[lo].rank >= rank)
		return lo;
	/* Ranks are distinct, and most systems have no gaps between them. */
	hi = MIN(c->n, lo + (size_t)(rank - c->v[lo].rank));
	if (c->v[hi - 1].rank < rank)
		return hi;
	while (lo < hi) {
		size_t mid = lo + (hi - lo) / 2;

		if (c->v[mid].rank < rank)
			lo = mid + 1;
		else
			hi = mid;
	}
	return lo;
}

void
srv_rank_choice_add_pool(struct srv_rank_choice *c, const struct sys_pool *pool,
			 const struct rank_set *ranks)
{
	uint64_t bytes[SYS_POOL_TIERS] = {0};
	size_t   end                   = 0;

	for (size_t t = 0; t < MIN(pool->n_tiers, (size_t)SYS_POOL_TIERS); t++)
		bytes[t] = (uint64_t)MIN(
		    srv_tier_share(t, (double)pool->tier_bytes[t], pool->mem_ratio), SHARE_MAX);
	for (size_t i = 0; i < ranks->n; i++) {
		size_t first = position(c, end, ranks->v[i].lo);

		end = position(c, first, (uint64_t)ranks->v[i].hi + 1);
		for (size_t t = 0; t < SYS_POOL_TIERS; t++) {
			c->v[first].bytes[t] += bytes[t];
			c->v[end].bytes[t] -= bytes[t];
		}
	}
}

/* A rank's load is the number of pools like the new one that it holds, in the fuller tier. */
static void
compute_loads(struct srv_rank_choice *c, const struct srv_rank_demand *demand)
{
	for (size_t i = 0; i < c->n; i++) {
		struct srv_candidate *x = &c->v[i];

		for (size_t t = 0; t < SYS_POOL_TIERS; t++) {
			x->bytes[t] += i > 0 ? x[-1].bytes[t] : 0;
			if (demand->bytes[t] >= 1)
				x->load = MAX(x->load, (double)x->bytes[t] / demand->bytes[t]);
		}
	}
}

/* ---- the order ---- */

#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

static int
compare_in_domain(const void *a, const void *b)
{
	const struct srv_candidate *x = a, *y = b;

	return strcmp(x->domain, y->domain) ?: COMPARE(x->load, y->load) ?: COMPARE(x->rank, y->rank);
}

/* Without `room`, the last empty ranks could all be in one domain, where no pool can use them. */
static int
compare_turns(const void *a, const void *b)
{
	const struct srv_candidate *x = a, *y = b;
	int order = COMPARE(x->round, y->round) ?: COMPARE(x->load, y->load);

	return order ?: COMPARE(y->room, x->room) ?: COMPARE(x->rank, y->rank);
}

/* v has the ranks of one domain, the emptiest first. A shard adds 1 / n_shards to a load. */
static void
number_rounds(struct srv_candidate *v, size_t n, size_t n_shards)
{
	double below = 0; /* by how much the earlier ranks are emptier */
	size_t end   = 0; /* of the ranks that are as empty */

	for (size_t i = 0; i < n; i++) {
		if (i > 0)
			below += (double)i * (v[i].load - v[i - 1].load);
		while (end < n && v[end].load <= v[i].load)
			end++;
		v[i].round = i;
		v[i].room  = below * (double)n_shards + (double)end;
	}
}

static void
deal(struct srv_rank_choice *c, size_t n_shards)
{
	qsort(c->v, c->n, sizeof(*c->v), compare_in_domain);
	for (size_t first = 0, end = 0; first < c->n; first = end) {
		while (end < c->n && strcmp(c->v[end].domain, c->v[first].domain) == 0)
			end++;
		number_rounds(&c->v[first], end - first, n_shards);
	}
	qsort(c->v, c->n, sizeof(*c->v), compare_turns);
}

/* The finalizer of SplitMix64. */
static uint64_t
mix(uint64_t state, uint64_t value)
{
	uint64_t x = state + value + 0x9e3779b97f4a7c15ULL;

	x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
	x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
	return x ^ (x >> 31);
}

/* Of the chosen ranks, what they hold, and the pool's size. */
static uint64_t
key_of(const struct srv_rank_choice *c, const struct srv_rank_demand *demand)
{
	uint64_t key = 0, bits;

	for (size_t t = 0; t < SYS_POOL_TIERS; t++) {
		memcpy(&bits, &demand->bytes[t], sizeof(bits));
		key = mix(key, bits);
		for (size_t i = 0; i < demand->n_ranks; i++)
			key = mix(mix(key, c->v[i].rank), c->v[i].bytes[t]);
	}
	return key;
}

uint64_t
srv_rank_choice_make(struct srv_rank_choice *c, const struct srv_rank_demand *demand,
		     const struct srv_refused_choice *refused, uint32_t *ret)
{
	uint64_t key;

	assert(demand->n_ranks <= c->n);

	compute_loads(c, demand);
	deal(c, demand->n_ranks);
	key = key_of(c, demand);
	if (refused->count > 0 && refused->key == key) {
		for (size_t i = 0; i < c->n; i++)
			c->v[i].load = (double)mix(mix(key, refused->count), c->v[i].rank);
		deal(c, demand->n_ranks);
	}
	for (size_t i = 0; i < demand->n_ranks; i++)
		ret[i] = c->v[i].rank;
	return key;
}
