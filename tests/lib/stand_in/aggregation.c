/* The faults of aggregation in the stand-in's libobj.so. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "stand_in.h"

#define STRIPE     UINT64_C(100)
#define UUID_WORDS 2
#define NEIGHBOURS 2000
#define LEADER     (UINT64_C(1) << 32) /* of a stripe's parity shards */

enum { OWN_POOL = 1, OTHER_POOL };

static int
run_pass(struct container *c, void *epochs, uint32_t flags, struct aggregation *a)
{
	const uint64_t *range = epochs;

	if (range[1] != 0)
		c->words[container_layout()->parity_complete + 1] = range[1]; /* scanned */
	a->state[0]   = OWN_POOL;
	c->aggregated = c->written;
	c->written    = false;
	return 0;
}

bool
shows_in_aggregation(scenario_fn *scenario)
{
	uint64_t           state[UUID_WORDS + STRIPE_WORDS] = {0};
	struct container   c                                = {0};
	struct aggregation a      = {.state = state, .container = &c, .scenario = scenario};
	uint64_t           result = cont_aggregate_interval(&c, run_pass, &a, 1, 2, 3);

	assert(result == 123);
	return a.has_fault;
}

static bool
aggregates_after(struct aggregation *a, unsigned seconds)
{
	bool was_written = a->container->written;
	int  rc;

	advance_clock(seconds);
	a->container->aggregated = false;
	rc                       = a->pass(a->container, (uint64_t[2]){0}, 0, a);
	/* Success would count as a complete pass. */
	assert(!was_written || (rc == 0) == a->container->aggregated);
	return a->container->aggregated;
}

/* Each starts within the one before it, so all exist at once. */
static struct {
	struct aggregation *first, *others;
	struct container    containers[NEIGHBOURS];
	size_t              n;
} crowd;

static bool
add_neighbour(struct aggregation *a)
{
	const size_t bytes = NEIGHBOURS * sizeof(*a);

	if (crowd.n < NEIGHBOURS) {
		struct aggregation *next = &crowd.others[crowd.n];

		*next = (struct aggregation){.state     = a->state,
					     .container = &crowd.containers[crowd.n++],
					     .scenario  = add_neighbour};
		(void)cont_aggregate_interval(next->container, run_pass, next, 1, 2, 3);
	} else {
		assert(mprotect(crowd.others, bytes, PROT_NONE) == 0);
		(void)aggregates_after(crowd.first, LAG_S);
		assert(mprotect(crowd.others, bytes, PROT_READ | PROT_WRITE) == 0);
	}
	a->container->written = true;
	return !aggregates_after(a, LAG_S);
}

/* A pass must find its own container among many, without looking at the others. */
bool
fails_in_a_crowd(struct aggregation *a)
{
	crowd.first  = a;
	crowd.n      = 0;
	crowd.others = mmap(NULL, NEIGHBOURS * sizeof(*a), PROT_READ | PROT_WRITE,
			    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	assert(crowd.others != MAP_FAILED);
	a->container->words[container_layout()->limit] = UINT64_MAX; /* so it is recognized */
	return add_neighbour(a);
}

bool
skips_after_restart(struct aggregation *a)
{
	return !aggregates_after(a, LAG_S);
}

bool
skips_after_rebuild(struct aggregation *a)
{
	(void)aggregates_after(a, LAG_S);
	assert(!aggregates_after(a, LAG_S));
	start_rebuild(OWN_POOL);
	return !aggregates_after(a, LAG_S);
}

bool
aggregates_early(struct aggregation *a)
{
	bool early;

	(void)aggregates_after(a, LAG_S);
	a->container->written = true;
	start_rebuild(OTHER_POOL);
	assert(aggregates_after(a, 0));

	a->container->written = true;
	start_rebuild(OWN_POOL);
	early                 = aggregates_after(a, LAG_S - 1);
	a->container->written = true;
	assert(aggregates_after(a, 1));
	return early;
}

static int
record_parity(uint64_t iterator, void *extent, int type, void *query, void *arg, void *actions)
{
	((uint64_t *)arg)[PARITY_EPOCH] = 5;
	return 0;
}

static int
ignore_extent(uint64_t iterator, void *extent, int type, void *query, void *arg, void *actions)
{
	return 0;
}

/* As since 2.8.2. Its argument is no stripe, and nothing may be read through it. */
static void
search_newer(void)
{
	uint64_t query[QUERY_FLAGS + 1] = {[QUERY_END] = UINT64_MAX};

	assert(vos_iterate(query, 6, false, NULL, ignore_extent, NULL, NULL, NULL) == 0);
}

/* Completes the words of stripe 3 in the state of the pass, and looks up its parity. */
static const uint64_t *
look_up(struct aggregation *a, const uint64_t words[STRIPE_WORDS], void *dtx)
{
	uint64_t *s       = memcpy(a->state + UUID_WORDS, words, STRIPE_WORDS * sizeof(*words));
	uint64_t  query[] = {[QUERY_ITERATOR] = 77,
			     [QUERY_START]    = PARITY_BIT + (3 * STRIPE),
			     [QUERY_LENGTH]   = STRIPE,
			     [QUERY_END]      = s[PASS_END],
			     [QUERY_FLAGS]    = VISIBLE};

	s[CLASS]        = 2 + (STRIPE << 32);
	s[ITERATOR]     = query[QUERY_ITERATOR];
	s[FIRST_WRITE]  = s[LAST_WRITE];
	s[PARITY_START] = query[QUERY_START];
	(void)vos_iterate(query, 6, false, NULL, record_parity, NULL, s, dtx);
	search_newer();
	assert(query[QUERY_ITERATOR] == s[ITERATOR] && query[QUERY_START] == s[PARITY_START]);
	return s;
}

static bool
finds_old_parity(struct aggregation *a, uint64_t object, uint64_t pass_start, uint64_t role)
{
	uint64_t s[] = {[OBJECT]       = object,
			[NUMBER]       = 3,
			[LAST_WRITE]   = 20,
			[PARITY_EPOCH] = UINT64_MAX,
			[PASS_START]   = pass_start,
			[PASS_END]     = 30,
			[ROLE]         = role};

	return look_up(a, s, NULL)[PARITY_EPOCH] != UINT64_MAX;
}

bool
stops_at_snapshot(struct aggregation *a)
{
	assert(!finds_old_parity(a, HOLED, 10, LEADER) && !finds_old_parity(a, 1, 0, LEADER));
	assert(!finds_old_parity(a, 1, 10, ~LEADER));
	return !finds_old_parity(a, 1, 10, LEADER) || !finds_old_parity(a, REBUILT, 10, LEADER);
}

/* The epoch at which a pass up to `end` encodes the stripe. */
static uint64_t
encoded_at(struct aggregation *a, uint64_t parity, uint64_t written, uint64_t end, uint64_t number,
	   void *dtx)
{
	uint64_t s[] = {
	    [NUMBER] = number, [LAST_WRITE] = written, [PARITY_EPOCH] = parity, [PASS_END] = end};

	return look_up(a, s, dtx)[LAST_WRITE];
}

bool
encodes_before_rebuild(struct aggregation *a)
{
	uint64_t before = d_hlc_get();
	uint64_t after;

	start_rebuild(OWN_POOL);
	after = d_hlc_get();
	assert(encoded_at(a, 1, after, after + 9, 3, NULL) == after);
	assert(encoded_at(a, before, before, after, 3, NULL) == before); /* the parity is current */
	assert(encoded_at(a, 1, before, before + 1, 3, NULL) <= before + 1); /* a snapshot */
	assert(encoded_at(a, 1, before, after, 3, &after) == before); /* a client's listing */
	if (getenv("STAND_IN_OTHER_LAYOUT") != NULL)
		assert(encoded_at(a, 1, before, after, 4, NULL) == before);
	return encoded_at(a, 1, before, after, 3, NULL) == before ||
	       encoded_at(a, UINT64_MAX, before, after, 3, NULL) == before;
}

static bool
removes(const uint64_t *stripe, uint64_t object, uint64_t start)
{
	return vos_obj_array_remove(0, (struct object_id){object}, NULL, stripe + DKEY,
				    stripe + DKEY, (uint64_t[2]){start, STRIPE}) == 0;
}

bool
removes_needed_parity(struct aggregation *a)
{
	const uint64_t  words[STRIPE_WORDS] = {[NUMBER] = 3, [LAST_WRITE] = 20, [PASS_END] = 30};
	const uint64_t *s                   = look_up(a, words, NULL);

	assert(removes(s, REBUILT, PARITY_BIT) && removes(s, HOLED, 0));
	return removes(s, HOLED, PARITY_BIT);
}
