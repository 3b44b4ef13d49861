#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "pool_fixture.h"
#include "poolsvc/placement.h"

static const struct ps_selection ranks[] = {{.rank = 0}, {.rank = 1}, {.rank = 2}};

static void
add_container(struct ps_state *s)
{
	assert_int_equal(pool_connect(s, UUID(1), "h1", "bob@", PS_ACCESS_READ_WRITE), 0);
	assert_int_equal(pool_add_cont(s, UUID(1), UUID(5), "box"), 0);
}

static void
only_targets_without_values_drain(void **state)
{
	const struct ps_selection one = {.rank = 1, .targets = (uint32_t[]){1}, .n = 1};
	struct ps_state           s;

	assert_int_equal(pool_found(&s), 0);
	assert_int_equal(RULE(&s, ps_rule_drain(&s, &e, &one)), 0);
	add_container(&s);
	assert_int_equal(RULE(&s, ps_rule_drain(&s, &e, &one)), 0);
	assert_int_equal(RULE(&s, ps_rule_drain(&s, &e, &ranks[1])), -DER_NOTSUPPORTED);
	assert_int_equal(RULE(&s, ps_rule_exclude(&s, &e, &ranks[1], 2, false)), 0);
	assert_int_equal(RULE(&s, ps_rule_drain(&s, &e, &ranks[1])), -DER_NOTSUPPORTED);
	ps_state_fini(&s);
}

static void
the_last_targets_need_force(void **state)
{
	struct ps_state s;

	assert_int_equal(pool_found(&s), 0);
	assert_int_equal(RULE(&s, ps_rule_drain(&s, &e, &ranks[0])), 0);
	assert_int_equal(RULE(&s, ps_rule_exclude(&s, &e, &ranks[1], 2, false)), 0);
	assert_int_equal(RULE(&s, ps_rule_drain(&s, &e, &ranks[2])), -DER_RF);
	assert_int_equal(RULE(&s, ps_rule_exclude(&s, &e, &ranks[2], 2, false)), -DER_RF);
	assert_int_equal(RULE(&s, ps_rule_exclude(&s, &e, &ranks[2], 2, true)), 0);
	ps_state_fini(&s);
}

static void
the_death_of_a_drained_rank_is_recorded(void **state)
{
	struct ps_state s;

	assert_int_equal(pool_found(&s), 0);
	assert_int_equal(RULE(&s, ps_rule_drain(&s, &e, &ranks[0])), 0);
	assert_int_equal(RULE(&s, ps_rule_change_map(&s, &e, PS_MAP_EXCLUDE, &ranks[0], 2, true)),
			 0);
	assert_true(ps_map_rank(&s.pool.map, 0)->dead);
	ps_state_fini(&s);
}

static void
a_loss_needs_consent_and_survives_a_snapshot(void **state)
{
	struct ps_state s, copy;
	void           *buf;
	size_t          len;

	assert_int_equal(pool_found(&s), 0);
	assert_int_equal(RULE(&s, ps_rule_record_loss(&s, &e, 1, false)), 0);
	add_container(&s);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(RULE(&s, ps_rule_record_loss(&s, &e, 1, false)), -DER_DATA_LOSS);
		assert_int_equal(RULE(&s, ps_rule_record_loss(&s, &e, 1, true)), 0);
	}
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(6), "later"), 0);
	assert_int_equal(ps_snapshot_pack(&s, &buf, &len), 0);
	assert_int_equal(ps_snapshot_unpack(buf, len, &copy, NULL), 0);
	assert_int_equal(copy.conts.v[0].lost_ranks.n, 1);
	assert_int_equal(copy.conts.v[0].lost_ranks.v[0], 1);
	assert_int_equal(copy.conts.v[1].lost_ranks.n, 0);
	free(buf);
	ps_state_fini(&copy);
	ps_state_fini(&s);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_targets_without_values_drain),
	    cmocka_unit_test(the_last_targets_need_force),
	    cmocka_unit_test(the_death_of_a_drained_rank_is_recorded),
	    cmocka_unit_test(a_loss_needs_consent_and_survives_a_snapshot),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
