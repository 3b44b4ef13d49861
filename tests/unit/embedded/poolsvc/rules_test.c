#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "pool_fixture.h"

#define RW PS_ACCESS_READ_WRITE
#define RO PS_ACCESS_READ

static void
a_new_pool_is_checked(void **state)
{
	static const uint32_t tree[] = {0, 2, 1, 1, 1, 2, 1, 0};
	char                 *junk[] = {(char *)"junk"};
	struct ps_prop_value  rd3    = {.number = PS_PROP_RD_FAC, .value = 3};
	struct ps_prop_value  none   = {.number = PS_PROP_LABEL, .text = "pool_label_not_set"};
	struct ps_new_pool    n      = {.uuid = POOL_UUID};
	struct ps_places      places;
	struct ps_pool        p;

	assert_int_equal(ps_places_parse(tree, ARRAY_SIZE(tree), &places), 0);
	assert_int_equal(ps_new_pool_check(&n, &places, &p), 0);
	assert_int_equal(p.props.number[PS_PROP_RD_FAC], 0);
	assert_int_equal(p.props.number[PS_PROP_SVC_RF], 2);
	assert_string_equal(p.access.owner, "NOBODY@");
	ps_pool_fini(&p);
	n.n_replicas = 3;
	assert_int_equal(ps_new_pool_check(&n, &places, &p), 0);
	assert_int_equal(p.props.number[PS_PROP_SVC_RF], 1);
	ps_pool_fini(&p);
	n.props   = &rd3;
	n.n_props = 1;
	assert_int_equal(ps_new_pool_check(&n, &places, &p), -DER_INVAL);
	n.props = &none;
	assert_int_equal(ps_new_pool_check(&n, &places, &p), -DER_INVAL);
	n.n_props = 0;
	n.acl     = junk;
	n.n_acl   = 1;
	assert_int_equal(ps_new_pool_check(&n, &places, &p), -DER_INVAL);
	n.n_acl = 0;
	n.uuid  = "tank";
	assert_int_equal(ps_new_pool_check(&n, &places, &p), -DER_INVAL);
	ps_places_fini(&places);
}

static void
connections_follow_the_acl(void **state)
{
	struct ps_state s;
	uint32_t        n = 0;

	assert_int_equal(pool_found(&s), 0);
	assert_int_equal(pool_connect(&s, UUID(1), "h1", "eve@", RO), -DER_NO_PERM);
	assert_int_equal(pool_connect(&s, UUID(1), "h1", "bob@", 0), -DER_INVAL);
	assert_int_equal(pool_connect(&s, UUID(1), "h1", "bob@", RO | RW), -DER_INVAL);
	assert_int_equal(pool_connect(&s, UUID(1), "h1", "bob@", RW), 0);
	assert_int_equal(pool_connect(&s, UUID(1), "h1", "bob@", RW), 0);
	assert_int_equal(s.handles.n, 1);
	assert_int_equal(pool_connect(&s, UUID(2), "h2", "bob@", RW | PS_ACCESS_EXCLUSIVE),
			 -DER_BUSY);
	assert_int_equal(
	    RULE(&s, ps_rule_change_acl(&s, &e, PS_ACL_UPDATE, (char *[]){(char *)"A::eve@:r"}, 1)),
	    0);
	assert_int_equal(pool_connect(&s, UUID(2), "h2", "eve@", RW), -DER_NO_PERM);
	assert_int_equal(pool_connect(&s, UUID(2), "h2", "eve@", RO), 0);
	assert_int_equal(pool_add_cont(&s, UUID(2), UUID(5), "c"), -DER_NO_PERM);

	/* Eviction: by machine, by handle, before destruction. */
	assert_int_equal(
	    RULE(&s, ps_rule_evict(&s, &e, &(struct ps_eviction){.destroy = true}, &n)), -DER_BUSY);
	assert_int_equal(
	    RULE(&s, ps_rule_evict(&s, &e, &(struct ps_eviction){.machine = "h2"}, &n)), 0);
	assert_int_equal(n, 1);
	assert_int_equal(s.handles.n, 1);
	assert_int_equal(
	    RULE(&s, ps_rule_evict(&s, &e,
				   &(struct ps_eviction){.handles   = (char *[]){(char *)UUID(2)},
							 .n_handles = 1},
				   &n)),
	    0);
	assert_int_equal(n, 0);
	assert_int_equal(
	    RULE(&s,
		 ps_rule_evict(&s, &e, &(struct ps_eviction){.destroy = true, .force = true}, &n)),
	    0);
	assert_int_equal(n, 1);
	assert_true(s.pool.closed);
	assert_int_equal(pool_connect(&s, UUID(3), "h1", "bob@", RW), -DER_BUSY);
	assert_int_equal(RULE(&s, ps_rule_reopen(&s, &e)), 0);
	assert_int_equal(pool_connect(&s, UUID(3), "h1", "bob@", RW), 0);
	ps_state_fini(&s);
}

static void
containers_live_and_go(void **state)
{
	struct ps_state s;
	struct uuid     gone;

	assert_int_equal(pool_found(&s), 0);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(5), "c"), -DER_NO_HDL);
	assert_int_equal(pool_connect(&s, UUID(1), "h1", "bob@", RW), 0);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(5), "a b"), -DER_INVAL);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(5), "c"), 0);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(5), "c"), 0);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(5), "d"), -DER_EXIST);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(6), "c"), -DER_EXIST);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(6), ""), 0);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(7), ""), 0);
	assert_int_equal(s.conts.n, 3);
	assert_string_equal(s.conts.v[0].access.owner, "bob@");
	assert_int_equal(s.conts.v[0].targets.n, 6);
	assert_string_equal(s.conts.v[0].props.v[0].text, "text");

	assert_int_equal(pool_open_cont(&s, UUID(1), UUID(8), "x", RW), -DER_NONEXIST);
	assert_int_equal(pool_open_cont(&s, UUID(1), UUID(8), "c", RW), 0);
	assert_int_equal(pool_open_cont(&s, UUID(1), UUID(8), "c", RW), 0);
	assert_int_equal(pool_open_cont(&s, UUID(1), UUID(8), "c", RO), -DER_EXIST);
	assert_int_equal(pool_open_cont(&s, UUID(1), UUID(9), UUID(5), RO | PS_ACCESS_EXCLUSIVE),
			 -DER_BUSY);
	assert_int_equal(RULE(&s, ps_rule_cont_destroy_begin(&s, &e, UUID(1), "c", false, &gone)),
			 -DER_BUSY);
	assert_int_equal(RULE(&s, ps_rule_cont_destroy_begin(&s, &e, UUID(1), "c", true, &gone)),
			 0);
	assert_int_equal(s.openings.n, 0);
	assert_int_equal(pool_open_cont(&s, UUID(1), UUID(8), "c", RW), -DER_NONEXIST);
	assert_int_equal(RULE(&s, ps_rule_cont_destroy_finish(&s, &e, gone.s)), 0);
	assert_int_equal(s.conts.n, 2);
	assert_int_equal(RULE(&s, ps_rule_cont_set_owner(&s, &e, UUID(6), "al@", "")), 0);
	assert_int_equal(RULE(&s, ps_rule_cont_set_owner(&s, &e, UUID(6), "", "")), -DER_INVAL);
	assert_int_equal(RULE(&s, ps_rule_cont_set_owner(&s, &e, UUID(5), "al@", "")),
			 -DER_NONEXIST);
	assert_string_equal(ps_state_cont(&s, UUID(6), false)->access.owner, "al@");
	assert_string_equal(ps_state_cont(&s, UUID(6), false)->access.owner_group, "NOBODY@");
	/* A connection that ends closes what was opened under it. */
	assert_int_equal(pool_open_cont(&s, UUID(1), UUID(8), UUID(7), RW), 0);
	assert_int_equal(RULE(&s, ps_rule_disconnect(&s, &e, UUID(1))), 0);
	assert_int_equal(s.openings.n, 0);
	ps_state_fini(&s);
}

static void
exclusion_respects_redundancy(void **state)
{
	struct ps_selection rank[] = {{.rank = 0}, {.rank = 1}, {.rank = 2}};
	struct ps_state     s;

	assert_int_equal(pool_found(&s), 0);
	/* Nothing is on it: out at once, and nothing is lost. */
	assert_int_equal(RULE(&s, ps_rule_change_map(&s, &e, PS_MAP_EXCLUDE, &rank[0], 0, false)),
			 0);
	assert_int_equal(ps_map_count(&s.pool.map, 1U << PS_TARGET_DOWN_OUT), 2);
	assert_int_equal(
	    RULE(&s, ps_rule_change_map(&s, &e, PS_MAP_REINTEGRATE, &rank[0], 0, false)), 0);
	assert_int_equal(pool_connect(&s, UUID(1), "h1", "bob@", RW), 0);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(5), "c"), 0);
	assert_int_equal(RULE(&s, ps_rule_change_map(&s, &e, PS_MAP_EXCLUDE, &rank[0], 1, false)),
			 0);
	assert_int_equal(ps_map_count(&s.pool.map, 1U << PS_TARGET_DOWN), 2);
	assert_int_equal(RULE(&s, ps_rule_change_map(&s, &e, PS_MAP_EXCLUDE, &rank[1], 1, false)),
			 -DER_RF);
	assert_int_equal(RULE(&s, ps_rule_change_map(&s, &e, PS_MAP_EXCLUDE, &rank[1], 9, true)),
			 0);
	assert_true(ps_map_rank(&s.pool.map, 1)->dead);
	assert_int_equal(RULE(&s, ps_rule_change_map(&s, &e, PS_MAP_DRAIN, &rank[2], 0, false)), 0);
	assert_int_equal(ps_map_count(&s.pool.map, 1U << PS_TARGET_DRAIN), 2);
	/* Targets that waited for the last container go with it. */
	s.conts.v[0].destroying = true;
	assert_int_equal(RULE(&s, ps_rule_cont_destroy_finish(&s, &e, UUID(5))), 0);
	assert_int_equal(ps_map_count(&s.pool.map, 1U << PS_TARGET_DOWN_OUT), 6);
	ps_state_fini(&s);
}

static void
a_pool_grows(void **state)
{
	static const uint32_t tree[] = {0, 2, 1, 1, 1, 8, 2, 2, 7};
	struct ps_places      places;
	struct ps_state       s;
	uint32_t              rank, index;

	assert_int_equal(pool_found(&s), 0);
	assert_int_equal(ps_places_parse(tree, ARRAY_SIZE(tree), &places), 0);
	assert_int_equal(RULE(&s, ps_rule_extend(&s, &e, &places, (uint32_t[]){9, 3})), 0);
	assert_int_equal(ps_map_n_targets(&s.pool.map), 9); /* rank 2 is there and stays as it is */
	assert_int_equal(ps_map_target(&s.pool.map, 6, &rank, &index)->state, PS_TARGET_UP_IN);
	assert_int_equal(rank, 7);
	assert_int_equal(s.pool.map.version, 4);
	assert_int_equal(RULE(&s, ps_rule_extend(&s, &e, &places, (uint32_t[]){9, 3})), 0);
	assert_int_equal(s.pool.map.version, 4);
	ps_places_fini(&places);
	ps_state_fini(&s);
}

static void
growth_ends_or_is_undone(void **state)
{
	static const uint32_t one[] = {7}, other[] = {8, 9};
	struct ps_state       s, copy;
	void                 *buf;
	size_t                len;

	assert_int_equal(pool_found(&s), 0);
	assert_int_equal(RULE(&s, ps_rule_growth_begin(&s, &e, 100, one, 1)), 0);
	assert_int_equal(RULE(&s, ps_rule_growth_begin(&s, &e, 101, one, 1)), -DER_AGAIN);
	assert_int_equal(RULE(&s, ps_rule_growth_begin(&s, &e, 102, other, 2)), 0);
	assert_int_equal(s.growing.n, 3);
	assert_int_equal(RULE(&s, ps_rule_growth_end(&s, &e, 100)), 0);
	assert_int_equal(RULE(&s, ps_rule_growth_end(&s, &e, 100)), -DER_AGAIN);
	/* What is given up never ends, and blocks its ranks until their shards are gone. */
	assert_int_equal(RULE(&s, ps_rule_growth_forget(&s, &e, other, 2)), 0);
	assert_int_equal(s.growing.n, 2);
	assert_int_equal(RULE(&s, ps_rule_growth_give_up(&s, &e, 102)), 0);
	assert_int_equal(RULE(&s, ps_rule_growth_end(&s, &e, 102)), -DER_AGAIN);
	assert_int_equal(RULE(&s, ps_rule_growth_begin(&s, &e, 103, other, 1)), -DER_AGAIN);
	assert_int_equal(ps_snapshot_pack(&s, &buf, &len), 0);
	assert_int_equal(ps_snapshot_unpack(buf, len, &copy, NULL), 0);
	free(buf);
	assert_int_equal(copy.growing.n, 2);
	assert_int_equal(copy.growing.v[1].rank, 9);
	assert_true(copy.growing.v[1].given_up);
	ps_state_fini(&copy);
	assert_int_equal(RULE(&s, ps_rule_growth_forget(&s, &e, other, 1)), 0);
	assert_int_equal(RULE(&s, ps_rule_growth_begin(&s, &e, 104, other, 1)), 0);
	assert_int_equal(s.growing.n, 2);
	ps_state_fini(&s);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_new_pool_is_checked),
	    cmocka_unit_test(connections_follow_the_acl),
	    cmocka_unit_test(containers_live_and_go),
	    cmocka_unit_test(exclusion_respects_redundancy),
	    cmocka_unit_test(a_pool_grows),
	    cmocka_unit_test(growth_ends_or_is_undone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
