/* What a restore or recovery changes in a state that may be out of date. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "system/stale_state_private.h"

/* A state whose ranks have these digits in their UUIDs. */
static void
make_state(struct sys_state *s, const char *digits, uint32_t map_version)
{
	struct sys_txn t;

	assert_int_equal(sys_state_init(s), 0);
	assert_int_equal(sys_txn_begin(&t, s, 1, "test"), 0);
	for (uint32_t rank = 0; digits[rank] != '\0'; rank++) {
		struct sys_member m = {.rank         = rank,
				       .addr         = "127.0.0.1:10001",
				       .state        = SYS_MEMBER_JOINED,
				       .uri          = TEXT("ofi+tcp://127.0.0.1:1"),
				       .fault_domain = TEXT("/host")};

		(void)snprintf(m.uuid.s, sizeof(m.uuid.s), "%c0000000-0000-4000-8000-000000000000",
			       digits[rank]);
		assert_int_equal(sys_txn_put_member(&t, &m), 0);
	}
	assert_int_equal(sys_state_apply(s, t.cmd, NULL, NULL), 0);
	sys_txn_end(&t);
	s->map_version = map_version;
	s->next_rank   = (uint32_t)s->members.n;
}

static void
counters_skip_unless_the_replaced_database_is_current(void **state)
{
	static const struct {
		const char *name;
		const char *engines; /* of the replaced database; the backup has "ab" */
		uint32_t    map_version;
		bool        only_copy;
		bool        skips;
		char        second_engine;
	} cases[] = {
	    {"the only replica, later", "acd", 20, true, false, 'c'},
	    {"one of several replicas", "acd", 20, false, true, 'c'},
	    {"older than the backup", "ac", 5, true, true, 'b'},
	    {"another system", "cde", 20, true, true, 'b'},
	    {"formatted again", "", 20, true, true, 'b'},
	    {"lost", NULL, 0, false, true, 'b'},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct sys_state     backup, old = {0};
		struct sys_stale_env env = {.was_only_copy = cases[i].only_copy, .random = 7};
		struct sys_txn       t;

		print_message("%s\n", cases[i].name);
		make_state(&backup, "ab", 10);
		if (cases[i].engines != NULL) {
			make_state(&old, cases[i].engines, cases[i].map_version);
			env.replaced = &old;
		}
		assert_int_equal(sys_txn_begin(&t, &backup, 0, "seed"), 0);
		assert_int_equal(sys_stale_state_secure(&t, &backup, &env), 0);
		assert_int_equal(t.scratch.next_rank, MAX(old.next_rank, 2U));
		assert_int_equal(sys_state_first_new_rank(&t.scratch),
				 MAX(old.next_rank, 2U) +
				     (cases[i].skips ? SYS_RANK_GAP_MIN + 7 : 0));
		assert_int_equal(t.scratch.map_version,
				 MAX(old.map_version, 10U) + 1 +
				     (cases[i].skips ? SYS_MAP_VERSION_GAP : 0));
		assert_int_equal(t.scratch.members.n, 2);
		assert_int_equal(t.scratch.members.v[1]->uuid.s[0], cases[i].second_engine);
		sys_txn_end(&t);
		sys_state_fini(&backup);
		sys_state_fini(&old);
	}
}

static void
an_earlier_gap_is_kept(void **state)
{
	/* Bit 0: the backup has the gap, not the replaced database. Bit 1: another one is added. */
	for (unsigned i = 0; i < 4; i++) {
		struct sys_state     backup, old;
		struct sys_state    *holder = i & 1 ? &backup : &old;
		struct sys_stale_env env    = {.replaced = &old, .was_only_copy = !(i & 2)};
		struct sys_txn       t;

		make_state(&backup, "ab", 10);
		make_state(&old, "ab", 20);
		assert_int_equal(sys_txn_begin(&t, holder, 2, "test"), 0);
		assert_int_equal(sys_txn_set_attr(&t, SYS_ATTR_FIRST_RANK, "500"), 0);
		assert_int_equal(sys_state_apply(holder, t.cmd, NULL, NULL), 0);
		sys_txn_end(&t);

		assert_int_equal(sys_txn_begin(&t, &backup, 0, "seed"), 0);
		assert_int_equal(sys_stale_state_secure(&t, &backup, &env), 0);
		assert_int_equal(t.scratch.next_rank, 2);
		assert_int_equal(sys_state_first_new_rank(&t.scratch),
				 500 + (i & 2 ? SYS_RANK_GAP_MIN : 0));
		sys_txn_end(&t);
		sys_state_fini(&backup);
		sys_state_fini(&old);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(counters_skip_unless_the_replaced_database_is_current),
	    cmocka_unit_test(an_earlier_gap_is_kept),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
