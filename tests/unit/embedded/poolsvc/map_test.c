#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "poolsvc/map.h"

/* Three hosts (ids 2, 4, 6); the first has two ranks. */
static const uint32_t three_hosts[] = {0, 2, 1, 3, 1, 2, 2, 1, 4, 1, 1, 6, 1, 0, 3, 1, 2};

static struct ps_places
places(const uint32_t *v, size_t n)
{
	struct ps_places p;

	assert_int_equal(ps_places_parse(v, n, &p), 0);
	return p;
}

static struct ps_map
sample(uint32_t n_targets)
{
	struct ps_places p = places(three_hosts, ARRAY_SIZE(three_hosts));
	struct ps_map    m = {0};

	vec_foreach (&p.list, at)
		assert_int_equal(ps_map_add_rank(&m, at, n_targets), 0);
	m.version = 1;
	ps_places_fini(&p);
	return m;
}

static void
places_follow_the_tree(void **state)
{
	static const uint32_t racks[] = {2, 3, 1, 2, 2, 2, 1, 2, 5, 1, 1, 3, 1, 1, 6, 1, 0, 1};
	struct ps_places      p       = places(three_hosts, ARRAY_SIZE(three_hosts));

	assert_int_equal(p.n_domains, 3);
	assert_int_equal(p.list.n, 4);
	assert_int_equal(p.list.v[1].rank, 3);
	assert_int_equal(p.list.v[1].domain, 2);
	assert_int_equal(p.list.v[3].domain, 6);
	ps_places_fini(&p);
	p = places(racks, ARRAY_SIZE(racks));
	assert_int_equal(p.n_domains, 4); /* two racks, two hosts */
	assert_int_equal(p.list.v[1].domain, 6);
	ps_places_fini(&p);
}

static void
trees_that_are_none_are_refused(void **state)
{
#define TREE(...)                                                                                  \
	{                                                                                          \
		.n = sizeof((uint32_t[]){__VA_ARGS__}) / 4, .v = { __VA_ARGS__ }                   \
	}
	static const struct {
		size_t   n;
		uint32_t v[16];
	} bad[] = {
	    {0},
	    TREE(0),
	    TREE(0, 2, 1, 1),
	    TREE(0, 0, 1, 1, 5),                   /* no level above the ranks */
	    TREE(0, 2, 1, 1, 1, 2, 1),             /* no rank */
	    TREE(0, 2, 1, 1, 1, 2, 1, 5, 6),       /* one rank too many */
	    TREE(0, 2, 1, 1, 1, 2, 2, 5, 5),       /* twice the same */
	    TREE(0, 2, 1, 1, 1, 2, 1, UINT32_MAX), /* the nil rank */
	    TREE(0, 2, 1, 1, 2, 2, 1, 5),          /* a level twice */
	    TREE(0, 2, 1, 0, 1, 2, 1, 5),
	    TREE(0, UINT32_MAX, 1, 1, 1, 2, 1, 5),
	    TREE(0, 2, 1, UINT32_MAX, 1, 2, 1, 5),
	};
	struct ps_places p;

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		if (ps_places_parse(bad[i].v, bad[i].n, &p) != -DER_INVAL)
			fail_msg("tree %zu was taken", i);
	}
}

/* What each change does to a target in each state: the new state, or a DAOS status. */
static void
changes_follow_the_table(void **state)
{
	static const struct {
		enum ps_map_op       op;
		enum ps_target_state from;
		int                  want;
		uint32_t             versions;
	} rows[] = {
	    {PS_MAP_EXCLUDE, PS_TARGET_UP_IN, PS_TARGET_DOWN, 1},
	    {PS_MAP_EXCLUDE, PS_TARGET_UP, PS_TARGET_DOWN, 1},
	    {PS_MAP_EXCLUDE, PS_TARGET_DOWN, PS_TARGET_DOWN, 0},
	    {PS_MAP_EXCLUDE, PS_TARGET_DRAIN, PS_TARGET_DOWN, 1},
	    {PS_MAP_EXCLUDE, PS_TARGET_DOWN_OUT, PS_TARGET_DOWN_OUT, 0},
	    {PS_MAP_DRAIN, PS_TARGET_UP_IN, PS_TARGET_DRAIN, 1},
	    {PS_MAP_DRAIN, PS_TARGET_UP, -DER_BUSY, 0},
	    {PS_MAP_DRAIN, PS_TARGET_NEW, -DER_BUSY, 0},
	    {PS_MAP_DRAIN, PS_TARGET_DOWN, PS_TARGET_DOWN, 0},
	    {PS_MAP_REINTEGRATE, PS_TARGET_DOWN, PS_TARGET_UP_IN, 2},
	    {PS_MAP_REINTEGRATE, PS_TARGET_DOWN_OUT, PS_TARGET_UP_IN, 2},
	    {PS_MAP_REINTEGRATE, PS_TARGET_UP_IN, PS_TARGET_UP_IN, 0},
	    {PS_MAP_REINTEGRATE, PS_TARGET_DRAIN, PS_TARGET_UP_IN, 2},
	    {PS_MAP_REINTEGRATE, PS_TARGET_NEW, -DER_BUSY, 0},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct ps_map       m   = sample(1);
		struct ps_selection sel = {.rank = 3};
		struct ps_target   *t   = &ps_map_rank(&m, 3)->targets.v[0];
		int32_t             r;

		t->state = rows[i].from;
		r        = ps_map_change(&m, rows[i].op, &sel);
		if ((r < 0 ? r : (int)t->state) != rows[i].want)
			fail_msg("row %zu: status %d, state %d", i, r, (int)t->state);
		assert_int_equal(m.version, 1 + rows[i].versions);
		ps_map_fini(&m);
	}
}

static void
single_targets_change(void **state)
{
	struct ps_map       m    = sample(4);
	struct ps_selection some = {.rank = 1, .targets = (uint32_t[]){1, 3}, .n = 2};
	struct ps_selection bad  = {.rank = 1, .targets = (uint32_t[]){0, 4}, .n = 2};
	struct ps_selection none = {.rank = 9};
	struct rank_set     set;
	char               *text;

	assert_int_equal(ps_map_change(&m, PS_MAP_EXCLUDE, &bad), -DER_NONEXIST);
	assert_int_equal(ps_map_change(&m, PS_MAP_EXCLUDE, &none), -DER_NONEXIST);
	assert_int_equal(m.version, 1);
	assert_int_equal(ps_map_change(&m, PS_MAP_EXCLUDE, &some), 0);
	assert_int_equal(m.version, 3);
	assert_int_equal(ps_map_count(&m, 1U << PS_TARGET_DOWN), 2);
	assert_int_equal(ps_map_failed_domains(&m), 1);
	/* A rank is disabled when any of its targets is. */
	assert_int_equal(ps_map_ranks(&m, false, &set), 0);
	text = rank_set_text(&set);
	assert_string_equal(text, "1");
	free(text);
	rank_set_fini(&set);
	ps_map_fini(&m);
}

static void
targets_leave_when_nothing_is_on_them(void **state)
{
	struct ps_map m         = sample(2);
	bool          in_use[8] = {[0] = true, [3] = true};
	uint32_t      rank, index;

	assert_int_equal(ps_map_change(&m, PS_MAP_DRAIN, &(struct ps_selection){.rank = 3}), 0);
	ps_map_settle(&m, in_use);
	assert_int_equal(ps_map_target(&m, 2, &rank, &index)->state, PS_TARGET_DOWN_OUT);
	assert_int_equal(ps_map_target(&m, 3, &rank, &index)->state, PS_TARGET_DRAIN);
	assert_int_equal(rank, 3);
	assert_int_equal(index, 1);
	assert_int_equal(m.version, 4);
	assert_null(ps_map_target(&m, 8, &rank, &index));
	ps_map_fini(&m);
}

static uint32_t
next_number(void *arg)
{
	uint32_t *n = arg;

	return *n = *n * 1103515245U + 12345U;
}

static void
replicas_spread_over_hosts(void **state)
{
	struct ps_map m = sample(1);
	uint32_t      got[PS_REPLICAS_MAX], seen = 0;

	for (uint32_t seed = 0; seed < 64; seed++) {
		uint32_t n             = seed;
		unsigned on_first_host = 0;

		assert_int_equal(ps_choose_replicas(&m, NULL, 0, 3, next_number, &n, got), 3);
		for (int i = 0; i < 3; i++) {
			on_first_host += got[i] == 0 || got[i] == 3;
			seen |= 1U << got[i];
		}
		assert_int_equal(on_first_host, 1);
	}
	assert_int_equal(seen, 0xF); /* either rank of the first host is chosen at times */
	assert_int_equal(ps_choose_replicas(&m, NULL, 0, 5, next_number, &seen, got), 4);
	ps_map_rank(&m, 1)->dead = true;
	got[0]                   = 0;
	assert_int_equal(ps_choose_replicas(&m, (uint32_t[]){0}, 1, 2, next_number, &seen, got), 1);
	assert_int_equal(got[0], 2); /* not the dead one, not the host that has one */
	ps_map_fini(&m);
}

static void
factors_and_replicas(void **state)
{
	static const uint32_t factor_of[] = {0, 0, 0, 1, 1, 2, 2, 3, 3, 4, 4, 4};

	for (uint32_t n = 1; n < ARRAY_SIZE(factor_of); n++)
		assert_int_equal(ps_factor_of_replicas(n), factor_of[n]);
	assert_int_equal(ps_replicas_of_factor(0), 1);
	assert_int_equal(ps_replicas_of_factor(2), 5);
	assert_int_equal(ps_replicas_of_factor(4), 9);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(places_follow_the_tree),
	    cmocka_unit_test(trees_that_are_none_are_refused),
	    cmocka_unit_test(changes_follow_the_table),
	    cmocka_unit_test(single_targets_change),
	    cmocka_unit_test(targets_leave_when_nothing_is_on_them),
	    cmocka_unit_test(replicas_spread_over_hosts),
	    cmocka_unit_test(factors_and_replicas),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
