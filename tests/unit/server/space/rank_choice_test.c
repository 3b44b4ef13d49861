/* The choice of a new pool's ranks, in small examples and in seeded systems. */
#include "server/space/rank_choice.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define DOMAINS_MAX  12
#define DOMAIN_RANKS 4 /* ranks in a domain */
#define RANKS_MAX    (DOMAINS_MAX * DOMAIN_RANKS)
#define SYSTEMS      1000

/* Rank numbers have gaps, and say nothing about the domain. */
struct system {
	struct sys_member        members[RANKS_MAX];
	const struct sys_member *table[RANKS_MAX];
	size_t                   domain[RANKS_MAX]; /* these two by the index of the member */
	uint64_t                 taken[RANKS_MAX][SYS_POOL_TIERS];
	char                     names[DOMAINS_MAX][8];
	size_t                   n_ranks;
	struct rank_set          usable;
	struct srv_refusals      refusals;
	uint64_t                 capacity;  /* of each rank, if the choice knows it */
	size_t                   n_domains; /* that a pool needs */
};

static uint64_t seed;

static size_t
draw(size_t n)
{
	seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (size_t)(seed >> 33) % n;
}

static void
add_rank(struct system *s, uint32_t rank, size_t domain, bool is_usable)
{
	size_t i = s->n_ranks++;

	(void)snprintf(s->names[domain], sizeof(s->names[0]), "/h%u", (unsigned)(domain % 100));
	s->members[i] = (struct sys_member){.rank = rank, .fault_domain = s->names[domain]};
	s->table[i]   = &s->members[i];
	s->domain[i]  = domain;
	if (is_usable)
		assert_int_equal(rank_set_add(&s->usable, rank), 0);
}

/* One digit for each rank: its domain. */
static void
make_system(struct system *s, const char *domains)
{
	*s = (struct system){0};
	for (uint32_t rank = 0; domains[rank] != '\0'; rank++)
		add_rank(s, rank, (size_t)(domains[rank] - '0'), true);
}

/* Domains of one size have all their ranks. Of the others, a tenth is not usable. */
static void
make_seeded_system(struct system *s, bool is_uniform)
{
	size_t   n_domains = 2 + draw(DOMAINS_MAX - 1), size = 1 + draw(DOMAIN_RANKS);
	size_t   slots[RANKS_MAX], n                         = 0;
	uint32_t rank = 0;

	*s = (struct system){0};
	for (size_t d = 0; d < n_domains; d++)
		for (size_t i = is_uniform ? size : 1 + draw(DOMAIN_RANKS); i > 0; i--)
			slots[n++] = d;
	for (; n > 0; n--) {
		size_t pick = draw(n);

		rank += 1 + (draw(4) == 0 ? (uint32_t)draw(50) : 0);
		add_rank(s, rank, slots[pick], is_uniform || s->n_ranks < 2 || draw(10) > 0);
		slots[pick] = slots[n - 1];
	}
}

static bool
is_usable(const struct system *s, size_t i)
{
	return rank_set_has(&s->usable, s->members[i].rank);
}

/* What each rank holds is passed as one pool. */
static void
count_pools(const struct system *s, const struct rank_set *ranks, struct srv_rank_choice *c)
{
	assert_int_equal(
	    srv_rank_choice_init(c, &(struct sys_members){s->table, s->n_ranks}, ranks), 0);
	for (size_t i = 0; i < s->n_ranks; i++) {
		struct rank_range range = {s->members[i].rank, s->members[i].rank};
		struct sys_pool   pool  = {.tier_bytes = {s->taken[i][0], s->taken[i][1]},
					   .n_tiers    = SYS_POOL_TIERS};

		srv_rank_choice_add_pool(c, &pool, &(struct rank_set){&range, 1, 1});
	}
}

/* The pool is not added to `taken`. */
static void
answer(struct system *s, const struct rank_set *ranks, uint64_t shard, bool is_refused)
{
	struct srv_rank_choice c;

	count_pools(s, ranks, &c);
	srv_rank_choice_add_pool(&c, &(struct sys_pool){.tier_bytes = {shard}, .n_tiers = 2},
				 ranks);
	assert_int_equal(srv_rank_choice_note_answer(&c, is_refused, &s->refusals), 0);
	srv_rank_choice_fini(&c);
}

static struct rank_set
choose(struct system *s, size_t n, double scm, double nvme)
{
	struct rank_set        chosen = RANK_SET_INIT;
	struct srv_rank_choice c;
	uint32_t               ranks[RANKS_MAX];

	count_pools(s, &s->usable, &c);
	for (size_t i = 0, index = 0; s->capacity > 0 && i < s->n_ranks; i++) {
		double shards = (double)(s->capacity - s->taken[i][0]) * (double)n / scm;

		if (is_usable(s, i))
			srv_rank_choice_set_space(&c, index++,
						  shards < 1 ? SRV_FIT_NO : SRV_FIT_YES, shards);
	}
	srv_rank_choice_make(&c, &(struct srv_rank_demand){n, {scm, nvme}, s->n_domains},
			     &s->refusals, ranks);
	srv_rank_choice_fini(&c);
	assert_int_equal(rank_set_add_array(&chosen, ranks, n), 0);
	assert_int_equal(rank_set_count(&chosen), n);
	return chosen;
}

static void
assert_ranks(struct rank_set ranks, const char *expected)
{
	_cleanup_(freep) char *text = rank_set_text(&ranks);

	rank_set_fini(&ranks);
	assert_string_equal(text, expected);
}

/* ---- examples ---- */

static void
test_fault_domains_come_before_space(void **state)
{
	struct system s;

	make_system(&s, "00112233");
	assert_ranks(choose(&s, 4, 1, 0), "0,2,4,6");
	s.taken[0][0] = 5;
	s.taken[6][0] = 9;
	s.taken[7][0] = 8;
	assert_ranks(choose(&s, 4, 1, 0), "1-2,4,7");
	assert_ranks(choose(&s, 3, 1, 0), "1-2,4");
	assert_ranks(choose(&s, 6, 1, 0), "1-5,7");
	rank_set_fini(&s.usable);
}

static void
test_the_fuller_of_the_pools_tiers_counts(void **state)
{
	struct system s;

	make_system(&s, "012");
	s.taken[0][0] = 50;
	s.taken[1][0] = 6;
	s.taken[1][1] = 94;
	s.taken[2][0] = 1;
	s.taken[2][1] = 500;
	assert_ranks(choose(&s, 1, 6, 94), "1");
	assert_ranks(choose(&s, 1, 6, 0), "2");
	rank_set_fini(&s.usable);
}

static uint32_t
emptiest(const struct sys_pool *pools, size_t n)
{
	struct system          s;
	struct srv_rank_choice c;
	uint32_t               rank;

	make_system(&s, "0123");
	assert_int_equal(srv_rank_choice_init(&c, &(struct sys_members){s.table, 4}, &s.usable), 0);
	for (size_t i = 0; i < n; i++) {
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

		assert_int_equal(rank_set_parse(&ranks, pools[i].ranks, NULL), 0);
		srv_rank_choice_add_pool(&c, &pools[i], &ranks);
	}
	srv_rank_choice_make(&c, &(struct srv_rank_demand){1, {1, 0}}, &s.refusals, &rank);
	srv_rank_choice_fini(&c);
	rank_set_fini(&s.usable);
	return rank;
}

static void
test_a_pool_counts_if_its_size_is_known(void **state)
{
	struct sys_pool pool = {.ranks = TEXT("0-1,3-9"), .tier_bytes = {10}, .n_tiers = 2};

	assert_int_equal(emptiest(&pool, 1), 2);
	pool.n_tiers = 0;
	assert_int_equal(emptiest(&pool, 1), 0);
}

static void
test_metadata_counts_as_far_as_it_is_in_memory(void **state)
{
	const struct sys_pool pools[] = {
	    {.ranks = TEXT("0-2"), .tier_bytes = {60}, .n_tiers = 2, .mem_ratio = 1},
	    {.ranks = TEXT("3"), .tier_bytes = {100}, .n_tiers = 2, .mem_ratio = 0.5F}};

	assert_int_equal(emptiest(pools, 2), 3);
}

/* Rank 0 refuses every pool, so it stays the emptiest. */
static void
test_a_repetition_gets_past_a_rank_that_refuses(void **state)
{
	struct system s;
	bool          is_refused = true;

	make_system(&s, "00112233");
	for (int attempt = 0; is_refused; attempt++) {
		struct rank_set chosen = choose(&s, 4, 4, 0);

		assert_true(attempt < 20);
		for (uint32_t rank = 0; rank < 8; rank += 2)
			assert_true(rank_set_has(&chosen, rank) != rank_set_has(&chosen, rank + 1));
		is_refused = rank_set_has(&chosen, 0);
		assert_true(is_refused || attempt > 0);
		answer(&s, &chosen, 1, is_refused);
		rank_set_fini(&chosen);
	}
	vec_fini(&s.refusals.ranks);
	rank_set_fini(&s.usable);
}

static void
test_a_refusal_is_forgotten_for_a_smaller_size_and_when_space_was_freed(void **state)
{
	struct rank_range first = {0, 2};
	struct system     s;

	make_system(&s, "0123456789");
	for (size_t i = 0; i < s.n_ranks; i++)
		s.taken[i][0] = 10 + i;
	assert_ranks(choose(&s, 3, 99, 0), "0-2");
	answer(&s, &(struct rank_set){&first, 1, 1}, 33, true);
	assert_ranks(choose(&s, 3, 50, 0), "0-2");
	for (size_t i = 0; i <= first.hi; i++)
		s.taken[i][0]--;
	assert_ranks(choose(&s, 3, 99, 0), "0-2");
	vec_fini(&s.refusals.ranks);
	rank_set_fini(&s.usable);
}

/* Nobody repeats a request. A random draw would give rank 0 a tenth of the pools. */
static void
test_a_rank_that_refuses_fails_few_pools_of_changing_sizes(void **state)
{
	uint64_t      least = UINT64_MAX, most = 0;
	size_t        n_refused = 0;
	struct system s         = {0};

	seed = 1;
	for (uint32_t rank = 0; rank < 20; rank++)
		add_rank(&s, rank, rank / 2, true);
	for (size_t pool = 0; pool < 1000; pool++) {
		uint64_t        shard      = 10 + draw(90);
		struct rank_set chosen     = choose(&s, 2, 2 * (double)shard, 0);
		bool            is_refused = rank_set_has(&chosen, 0);

		answer(&s, &chosen, shard, is_refused);
		n_refused += is_refused;
		for (uint32_t rank = 0; rank < s.n_ranks && !is_refused; rank++)
			s.taken[rank][0] += rank_set_has(&chosen, rank) ? shard : 0;
		rank_set_fini(&chosen);
	}
	assert_in_range(n_refused, 1, 130);
	for (size_t i = 1; i < s.n_ranks; i++) {
		least = MIN(least, s.taken[i][0]);
		most  = MAX(most, s.taken[i][0]);
	}
	assert_true(least * 10 >= most * 8);
	vec_fini(&s.refusals.ranks);
	rank_set_fini(&s.usable);
}

/* ---- seeded systems ---- */

static void
count_by_domain(const struct system *s, const struct rank_set *ranks, size_t ret[DOMAINS_MAX])
{
	memset(ret, 0, DOMAINS_MAX * sizeof(*ret));
	for (size_t i = 0; i < s->n_ranks; i++)
		ret[s->domain[i]] += rank_set_has(ranks, s->members[i].rank);
}

/* A pool with the most domains that its size allows fits every rd_fac that any choice would. */
static void
check_spread(const struct system *s, const struct rank_set *chosen)
{
	size_t has[DOMAINS_MAX], got[DOMAINS_MAX], n_has = 0, n_got = 0, most = 0, sum = 0;

	count_by_domain(s, &s->usable, has);
	count_by_domain(s, chosen, got);
	for (size_t d = 0; d < DOMAINS_MAX; d++) {
		n_has += has[d] > 0;
		n_got += got[d] > 0;
		most = MAX(most, got[d]);
		sum += got[d];
	}
	assert_int_equal(sum, rank_set_count(chosen));
	assert_int_equal(n_got, MIN(n_has, sum));
	for (size_t d = 0; d < DOMAINS_MAX; d++)
		assert_true(got[d] == has[d] || got[d] + 1 >= most);
	for (size_t i = 0; i < s->n_ranks; i++) {
		if (!rank_set_has(chosen, s->members[i].rank))
			continue;
		assert_true(is_usable(s, i));
		for (size_t k = 0; k < s->n_ranks; k++)
			if (s->domain[k] == s->domain[i] && is_usable(s, k) &&
			    !rank_set_has(chosen, s->members[k].rank))
				assert_true(s->taken[i][0] <= s->taken[k][0]);
	}
}

static void
test_no_pool_lacks_a_fault_domain_that_it_could_have(void **state)
{
	for (uint64_t number = 0; number < SYSTEMS; number++) {
		struct system s;

		seed = number;
		make_seeded_system(&s, false);
		for (size_t i = 0; i < s.n_ranks; i++)
			s.taken[i][0] = draw(4) * draw(1000);
		for (size_t n = 1; n <= rank_set_count(&s.usable); n++) {
			struct rank_set chosen = choose(&s, n, 1, 0);

			check_spread(&s, &chosen);
			rank_set_fini(&chosen);
		}
		rank_set_fini(&s.usable);
	}
}

/* Each pool takes one byte of n ranks. Returns how many are created before a rank is full. */
static size_t
fill(struct system *s, size_t n, uint64_t capacity)
{
	for (size_t n_pools = 0;; n_pools++) {
		struct rank_set chosen  = choose(s, n, (double)n, 0);
		bool            is_full = false;

		for (size_t i = 0; i < s->n_ranks; i++)
			if (rank_set_has(&chosen, s->members[i].rank))
				is_full |= ++s->taken[i][0] > capacity;
		rank_set_fini(&chosen);
		if (is_full)
			return n_pools;
	}
}

/* An upper limit: whether the free space allows so many pools that are spread evenly over the domains. */
static bool
could_fit(const struct system *s, size_t n, uint64_t capacity, size_t n_pools)
{
	size_t has[DOMAINS_MAX], shards[DOMAINS_MAX] = {0}, each = 0, dealt = 0, total = 0;

	count_by_domain(s, &s->usable, has);
	for (; dealt < n; each++)
		for (size_t d = 0; d < DOMAINS_MAX; d++)
			dealt += has[d] > each;
	for (size_t i = 0; i < s->n_ranks; i++)
		if (is_usable(s, i))
			shards[s->domain[i]] += MIN(n_pools, (size_t)(capacity - s->taken[i][0]));
	for (size_t d = 0; d < DOMAINS_MAX; d++) {
		if (shards[d] < MIN(has[d], each - 1) * n_pools)
			return false;
		total += MIN(shards[d], MIN(has[d], each) * n_pools);
	}
	return total >= n * n_pools;
}

struct fill_result {
	size_t made, possible;
	double worst;
};

/*
 * With `is_used`, other pools have taken up to half of each rank. With n_domains, the choice knows the
 * space, and may spread a pool less evenly than the perfect one. What it gains by that does not count.
 */
static struct fill_result
fill_systems(bool is_uniform, bool is_used, size_t n_domains)
{
	struct fill_result result = {.worst = 1};

	for (uint64_t number = 0; number < SYSTEMS; number++) {
		struct system s;
		uint64_t      capacity;
		size_t        n, made, possible = 0;

		seed = number;
		make_seeded_system(&s, is_uniform);
		capacity = 5 + draw(26);
		n        = 1 + draw(rank_set_count(&s.usable) - 1);
		for (size_t i = 0; is_used && i < s.n_ranks; i++)
			s.taken[i][0] = draw(capacity / 2);
		while (could_fit(&s, n, capacity, possible + 1))
			possible++;
		s.capacity  = n_domains > 0 ? capacity : 0;
		s.n_domains = n_domains;
		made        = fill(&s, n, capacity);
		assert_true(made <= possible || n_domains > 0);
		made = MIN(made, possible);
		result.made += made * n;
		result.possible += possible * n;
		result.worst = MIN(result.worst, (double)made / (double)possible);
		rank_set_fini(&s.usable);
	}
	print_message("%s domains, %s ranks: %.1f %% of a perfect choice, at worst %.1f %%\n",
		      is_uniform ? "equal" : "unequal", is_used ? "used" : "empty",
		      100 * (double)result.made / (double)result.possible, 100 * result.worst);
	return result;
}

static void
test_equal_pools_fill_the_ranks_nearly_as_a_perfect_choice_does(void **state)
{
	for (unsigned kind = 0; kind < 4; kind++) {
		struct fill_result result = fill_systems(kind < 2, kind % 2 != 0, 0);

		/* With both kinds of inequality, the emptiest ranks are not always the best. */
		assert_true(kind == 3 || result.made == result.possible);
		assert_true(100 * result.made >= 95 * result.possible);
	}
}

static void
test_known_space_fills_even_the_worst_system(void **state)
{
	static const size_t needs[] = {1, 2, 3, 4, DOMAINS_MAX};

	for (size_t i = 0; i < ARRAY_SIZE(needs); i++) {
		print_message("with known space, %zu domains needed: ", needs[i]);
		assert_true(fill_systems(false, true, needs[i]).worst >= 0.95);
	}
}

/* Of two ranks, after a pool of the same size has taken `taken`. */
static struct srv_choice_merit
merit_of(const char *domains, const char *taken)
{
	struct sys_pool         pool   = {.n_tiers = 1, .tier_bytes = {50}};
	struct srv_rank_demand  demand = {.n_ranks = 2, .bytes = {100}};
	struct rank_set         ranks  = RANK_SET_INIT;
	struct srv_rank_choice  choice;
	struct srv_choice_merit merit;
	struct system           s;
	uint32_t                chosen[2];

	make_system(&s, domains);
	assert_int_equal(rank_set_parse(&ranks, taken, NULL), 0);
	assert_int_equal(
	    srv_rank_choice_init(&choice, &(struct sys_members){s.table, s.n_ranks}, &s.usable), 0);
	srv_rank_choice_add_pool(&choice, &pool, &ranks);
	merit = srv_rank_choice_make(&choice, &demand, &s.refusals, chosen);
	srv_rank_choice_fini(&choice);
	rank_set_fini(&ranks);
	rank_set_fini(&s.usable);
	return merit;
}

static void
test_choices_compare_by_fault_domains_and_then_by_space(void **state)
{
	assert_true(srv_choice_is_better(merit_of("01", "0-1"), merit_of("00", "")));
	assert_false(srv_choice_is_better(merit_of("00", ""), merit_of("01", "0-1")));
	assert_true(srv_choice_is_better(merit_of("012", "0"), merit_of("01", "0")));
	assert_false(srv_choice_is_better(merit_of("012", ""), merit_of("01", "")));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_fault_domains_come_before_space),
	    cmocka_unit_test(test_the_fuller_of_the_pools_tiers_counts),
	    cmocka_unit_test(test_a_pool_counts_if_its_size_is_known),
	    cmocka_unit_test(test_metadata_counts_as_far_as_it_is_in_memory),
	    cmocka_unit_test(test_a_repetition_gets_past_a_rank_that_refuses),
	    cmocka_unit_test(
		test_a_refusal_is_forgotten_for_a_smaller_size_and_when_space_was_freed),
	    cmocka_unit_test(test_a_rank_that_refuses_fails_few_pools_of_changing_sizes),
	    cmocka_unit_test(test_choices_compare_by_fault_domains_and_then_by_space),
	    cmocka_unit_test(test_no_pool_lacks_a_fault_domain_that_it_could_have),
	    cmocka_unit_test(test_equal_pools_fill_the_ranks_nearly_as_a_perfect_choice_does),
	    cmocka_unit_test(test_known_space_fills_even_the_worst_system),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
