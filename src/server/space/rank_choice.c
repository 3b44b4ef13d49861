/*
 * Deals the ranks in rounds. Each round takes the emptiest remaining rank of every fault domain, so
 * only the last round has to choose among the domains. Ranks where the pool does not fit are dealt
 * after all others, except in the domains that the pool cannot do without.
 */
#include "server/space/rank_choice.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#define SHARE_MAX  0x1p62 /* a record has the size that was asked for, which can be absurd */
#define SHARDS_MAX 1e9    /* keeps the sums small */
#define ROUNDING   1.0001 /* a record's sizes are rounded, and those of a demand are not */

struct srv_candidate {
	uint32_t    rank;
	const char *domain;
	/* Until the choice is made, the difference to the previous rank: a range is two updates. */
	uint64_t bytes[SYS_POOL_TIERS];
	double   load;
	size_t   round;
	double
	    room; /* the shards that its domain can take before any rank is fuller than this one will be */
	bool         has_space; /* the next two are known */
	enum srv_fit fit;
	double       shards;
	bool is_ample; /* its domain could give this turn to every further pool of this kind */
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

void
srv_rank_choice_set_space(struct srv_rank_choice *c, size_t index, enum srv_fit fit, double shards)
{
	assert(index < c->n && shards >= 0);

	c->v[index].has_space = true;
	c->v[index].fit       = fit;
	c->v[index].shards    = shards;
}

static void
sum_bytes(struct srv_rank_choice *c)
{
	for (size_t i = 1; i < c->n; i++)
		for (size_t t = 0; t < SYS_POOL_TIERS; t++)
			c->v[i].bytes[t] += c->v[i - 1].bytes[t];
}

/*
 * A rank's load is the number of pools like the new one that it holds, in the fuller tier. With known
 * space it is negative: the number that it could still take.
 */
static void
compute_loads(struct srv_rank_choice *c, const struct srv_rank_demand *demand)
{
	for (size_t i = 0; i < c->n; i++) {
		struct srv_candidate *x = &c->v[i];

		if (x->has_space) {
			x->load = -x->shards / (double)demand->n_ranks;
			continue;
		}
		for (size_t t = 0; t < SYS_POOL_TIERS; t++)
			if (demand->bytes[t] >= 1)
				x->load = MAX(x->load, (double)x->bytes[t] / demand->bytes[t]);
	}
}

/* ---- the order ---- */

#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

static int
compare_in_domain(const void *a, const void *b)
{
	const struct srv_candidate *x = a, *y = b;
	int                         order = strcmp(x->domain, y->domain) ?: COMPARE(x->fit, y->fit);

	return order ?: COMPARE(x->load, y->load) ?: COMPARE(x->rank, y->rank);
}

/* Without `room`, the last empty ranks could all be in one domain, where no pool can use them. */
static int
compare_turns(const void *a, const void *b)
{
	const struct srv_candidate *x = a, *y = b;
	int                         order = COMPARE(x->fit, y->fit) ?: COMPARE(x->round, y->round);

	order = order ?: COMPARE(y->is_ample, x->is_ample) ?: COMPARE(x->load, y->load);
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

/* The round that completes a pool. */
struct last_round {
	size_t number;
	size_t n_turns; /* that the pool takes of it */
};

/* False if ranks with enough known space cannot complete the pool. */
static bool
find_last_round(const struct srv_rank_choice *c, size_t n_shards, struct last_round *ret)
{
	for (struct last_round last = {0, n_shards};; last.number++) {
		size_t n = 0;

		for (size_t i = 0; i < c->n; i++)
			n += c->v[i].round == last.number && c->v[i].fit == SRV_FIT_YES &&
			     c->v[i].has_space;
		if (n == 0)
			return false;
		if (n >= last.n_turns) {
			*ret = last;
			return true;
		}
		last.n_turns -= n;
	}
}

/*
 * The turns of the last round that the domains could give to n_pools pools. It marks the domains that
 * have a turn for each pool. c is sorted by domain.
 */
static uint64_t
count_turns(struct srv_rank_choice *c, size_t last_round, uint64_t n_pools)
{
	uint64_t earlier = last_round * n_pools, sum = 0;

	for (size_t first = 0, end = 0; first < c->n; first = end) {
		uint64_t shards = 0, turns;

		do {
			const struct srv_candidate *x = &c->v[end++];

			if (x->fit == SRV_FIT_YES)
				shards += MIN((uint64_t)MIN(x->shards, SHARDS_MAX), n_pools);
		} while (end < c->n && c->v[end].round > 0);
		turns = MIN(shards - MIN(shards, earlier), n_pools);
		if (first + last_round < end)
			c->v[first + last_round].is_ample = turns == n_pools;
		sum += turns;
	}
	return sum;
}

/*
 * A pool has at most one turn of the last round in a domain. So a domain with more space than all
 * further pools could use loses a shard with each pool that passes it over.
 */
static void
mark_ample_domains(struct srv_rank_choice *c, size_t n_shards)
{
	uint64_t          possible = 1, impossible = ((uint64_t)SHARDS_MAX * c->n) + 1;
	struct last_round last;

	if (!find_last_round(c, n_shards, &last))
		return;
	while (possible + 1 < impossible) {
		uint64_t n_pools = possible + ((impossible - possible) / 2);

		if (count_turns(c, last.number, n_pools) >= last.n_turns * n_pools)
			possible = n_pools;
		else
			impossible = n_pools;
	}
	(void)count_turns(c, last.number, possible); /* for its marks */
}

/* Moves the first rank of the n best domains to the front. The others keep their order. */
static void
put_domains_first(struct srv_rank_choice *c, size_t n)
{
	for (size_t i = 0, placed = 0; i < c->n && placed < n; i++) {
		struct srv_candidate x = c->v[i];

		if (x.round > 0)
			continue;
		memmove(&c->v[placed + 1], &c->v[placed], (i - placed) * sizeof(x));
		c->v[placed++] = x;
	}
}

/* Returns the number of domains. */
static size_t
deal(struct srv_rank_choice *c, size_t n_shards)
{
	size_t n_domains = 0;

	qsort(c->v, c->n, sizeof(*c->v), compare_in_domain);
	for (size_t first = 0, end = 0; first < c->n; first = end) {
		while (end < c->n && strcmp(c->v[end].domain, c->v[first].domain) == 0)
			end++;
		number_rounds(&c->v[first], end - first, n_shards);
		n_domains++;
	}
	mark_ample_domains(c, n_shards);
	qsort(c->v, c->n, sizeof(*c->v), compare_turns);
	return n_domains;
}

/* ---- refusals ---- */

/* The finalizer of SplitMix64. */
static uint64_t
mix(uint64_t state, uint64_t value)
{
	uint64_t x = state + value + 0x9e3779b97f4a7c15ULL;

	x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
	x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
	return x ^ (x >> 31);
}

static double
all_bytes(const struct srv_candidate *x)
{
	double sum = 0;

	for (size_t t = 0; t < SYS_POOL_TIERS; t++)
		sum += (double)x->bytes[t];
	return sum;
}

/* A suspect counts as fuller than all others, unless it is drawn. */
static void
defer_suspects(struct srv_rank_choice *c, const struct srv_rank_demand *demand,
	       const struct srv_refusals *refusals)
{
	double shard = 0, fullest = 0, emptiest = 0;
	size_t at = 0;

	for (size_t t = 0; t < SYS_POOL_TIERS; t++)
		shard += demand->bytes[t] / (double)demand->n_ranks;
	for (size_t i = 0; i < c->n; i++) {
		fullest  = MAX(fullest, c->v[i].load);
		emptiest = MIN(emptiest, c->v[i].load);
	}
	vec_foreach (&refusals->ranks, suspect) {
		at = position(c, at, suspect->rank);
		if (at < c->n && c->v[at].rank == suspect->rank &&
		    all_bytes(&c->v[at]) + shard * ROUNDING >= suspect->bytes &&
		    mix(mix(0, refusals->seed), suspect->rank) % c->n >= demand->n_ranks)
			c->v[at].load += fullest - emptiest + 1;
	}
}

static int
compare_refused(const void *a, const void *b)
{
	const struct srv_refused_rank *x = a, *y = b;

	return COMPARE(x->rank, y->rank);
}

int
srv_rank_choice_note_answer(struct srv_rank_choice *c, bool is_refused,
			    struct srv_refusals *refusals)
{
	size_t n_known = refusals->ranks.n;

	if (is_refused && vec_reserve(&refusals->ranks, n_known + c->n) < 0)
		return -ENOMEM;
	sum_bytes(c);
	refusals->seed++;
	for (size_t i = 0, at = 0; i < c->n; i++) {
		struct srv_refused_rank *v   = refusals->ranks.v;
		struct srv_refused_rank  now = {c->v[i].rank, all_bytes(&c->v[i])};

		while (at < n_known && v[at].rank < now.rank)
			at++;
		if (at == n_known || v[at].rank != now.rank) {
			if (is_refused)
				v[refusals->ranks.n++] = now;
		} else if (is_refused) {
			v[at].bytes = MIN(v[at].bytes, now.bytes);
		} else if (now.bytes >= v[at].bytes) {
			vec_remove(&refusals->ranks, at);
			n_known--;
		}
	}
	if (refusals->ranks.n > n_known)
		qsort(refusals->ranks.v, refusals->ranks.n, sizeof(*refusals->ranks.v),
		      compare_refused);
	return 0;
}

/* ---- the choice ---- */

struct srv_choice_merit
srv_rank_choice_make(struct srv_rank_choice *c, const struct srv_rank_demand *demand,
		     const struct srv_refusals *refusals, uint32_t *ret)
{
	struct srv_choice_merit merit = {0};
	size_t                  n_domains;

	assert(demand->n_ranks <= c->n);

	sum_bytes(c);
	compute_loads(c, demand);
	defer_suspects(c, demand, refusals);
	n_domains = deal(c, demand->n_ranks);
	put_domains_first(c, MIN(demand->n_domains, demand->n_ranks));
	for (size_t i = 0; i < demand->n_ranks; i++) {
		ret[i] = c->v[i].rank;
		merit.n_domains += c->v[i].round == 0;
		merit.load += c->v[i].load;
		merit.fit = MAX(merit.fit, c->v[i].fit);
	}
	merit.n_needed_domains = MIN(merit.n_domains, demand->n_domains);
	merit.is_narrowed      = merit.n_domains < MIN(n_domains, demand->n_ranks);
	return merit;
}
