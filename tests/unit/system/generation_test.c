/* Generation files that releases have stored. */
#include <setjmp.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/str.h"
#include "system/admin_changes.h"
#include "system/generation.h"

#define SYSTEM_ID 0x358f6d4cb3885b9dULL
#define SECOND_ID 0x6b7717f2049bc6ceULL
#define THIRD_ID  0x541eff242d7996c8ULL

static char *
stored(const char *name)
{
	return str_format("%s/../stored/%s", getenv("TEST_DATA_DIR"), name);
}

static int
make_dir(void **state)
{
	*state = strdup("/tmp/generation_test.XXXXXX");
	return *state != NULL && mkdtemp(*state) != NULL ? 0 : -1;
}

static int
remove_dir(void **state)
{
	_cleanup_(freep) char *dir = *state;

	return fs_remove_tree(dir);
}

static void
extract(const char *fixture, char *dir)
{
	_cleanup_(freep) char *archive = stored(fixture);
	char                   tar[] = "tar", flags[] = "-xozf", into[] = "-C";
	char                   member[] = "1/scm0/control_raft/generation";
	char                  *argv[]   = {tar, flags, archive, into, dir, member, NULL};
	pid_t                  pid;
	int                    status;

	assert_int_equal(posix_spawnp(&pid, tar, NULL, NULL, argv, environ), 0);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

static void
number_and_replaces_are_read_from_both_copies(void **state)
{
	_cleanup_(freep) char *dir = stored("generation-replaces/control_raft");
	struct sys_generation  copies[2];

	assert_int_equal(sys_generation_read(dir, &copies[0], NULL), 0);
	assert_true(sys_generation_recall(dir, &copies[1]));
	for (const struct sys_generation *g = copies; g < copies + ARRAY_SIZE(copies); g++) {
		assert_int_equal(g->id, THIRD_ID);
		assert_int_equal(g->system_id, SYSTEM_ID);
		assert_int_equal(g->origin, SYS_ORIGIN_RECOVER);
		assert_int_equal(g->number, 3);
		assert_int_equal(g->n_replaces, 2);
		assert_true(sys_generation_replaces(g, SYSTEM_ID));
		assert_true(sys_generation_covers(g, SECOND_ID, g->started_ns));
		assert_false(sys_generation_covers(g, SECOND_ID, g->started_ns + 1));
	}
}

static void
a_format_by_release_0_2_is_number_1(void **state)
{
	_cleanup_(freep) char *dir = fs_join(*state, "1/scm0/control_raft");
	struct sys_generation  g;

	extract("labels.tar.gz", *state);
	assert_int_equal(sys_generation_read(dir, &g, NULL), 0);
	assert_int_equal(g.id, 0x9ab45042887ca0c7ULL);
	assert_int_equal(g.system_id, g.id);
	assert_int_equal(g.origin, SYS_ORIGIN_FORMAT);
	assert_int_equal(g.number, 1);
	assert_int_equal(g.n_replaces, 0);
}

static void
a_recovery_by_release_0_2_replaces_the_first_generation(void **state)
{
	_cleanup_(freep) char *dir = stored("generation-replaces/control_raft.backup");
	struct sys_generation  g;

	assert_int_equal(sys_generation_read(dir, &g, NULL), 0);
	assert_int_equal(g.id, SECOND_ID);
	assert_int_equal(g.system_id, SYSTEM_ID);
	assert_int_equal(g.origin, SYS_ORIGIN_RECOVER);
	assert_int_equal(g.number, 2);
	assert_int_equal(g.n_replaces, 1);
	assert_true(sys_generation_replaces(&g, SYSTEM_ID));
}

static void
what_a_recovery_saw_is_read(void **state)
{
	_cleanup_(freep) char *dir = stored("generation-seen");
	struct sys_generation  g;

	assert_int_equal(sys_generation_read(dir, &g, NULL), 0);
	assert_true(sys_generation_covers(&g, g.system_id, 0x18f51639ffec3bc0ULL));
	assert_false(sys_generation_covers(&g, g.system_id, 0x18f51639ffec3bc1ULL));
}

static void
the_history_that_a_recovery_saw_is_read(void **state)
{
	_cleanup_(freep) char *dir = stored("generation-runs");
	struct sys_generation  g;

	assert_int_equal(sys_generation_read(dir, &g, NULL), 0);
	assert_int_equal(g.n_runs, 3);
	assert_true(sys_generation_covers(&g, g.system_id, 0x18f520ca6185abc1ULL));
	assert_true(sys_generation_covers(&g, g.system_id, 0x18f520c93d8586ebULL));
	assert_false(sys_generation_covers(&g, g.system_id, 0x18f520c93d8686dcULL));
}

static void
a_successor_covers_only_what_its_command_saw(void **state)
{
	struct sys_generation first  = {.id = 1, .system_id = 1, .number = 1};
	struct sys_generation second = {.id = 2, .origin = SYS_ORIGIN_RECOVER};
	struct sys_generation third  = {.id = 3, .origin = SYS_ORIGIN_RESTORE}, stored;

	sys_generation_descend(&second, &(struct sys_descent){.parent = &first, .parent_ns = 20});
	sys_generation_descend(&third, &(struct sys_descent){.parent       = &second,
							     .parent_ns    = 40,
							     .source       = &first,
							     .source_ns    = 10,
							     .number_floor = 7});
	assert_int_equal(sys_generation_write(*state, &third, NULL), 0);
	assert_int_equal(sys_generation_read(*state, &stored, NULL), 0);
	assert_int_equal(stored.number, 8);
	assert_true(sys_generation_covers(&stored, first.id, 20));
	assert_false(sys_generation_covers(&stored, first.id, 30));
	assert_true(sys_generation_covers(&stored, second.id, 40));
	assert_false(sys_generation_covers(&stored, second.id, 41));
	assert_false(sys_generation_covers(&stored, 9, 20));
}

static void
a_successor_does_not_cover_another_history(void **state)
{
	const uint64_t        second = 1000000000;
	struct sys_generation first  = {.id = 1, .system_id = 1, .number = 1};
	struct sys_generation next   = {.id = 2, .origin = SYS_ORIGIN_RECOVER};
	struct sys_generation last   = {.id = 3, .origin = SYS_ORIGIN_RECOVER};
	struct sys_admin_gaps gaps   = {0};
	/* Both histories have `shared`. The command reads the one with `early` and `late`. */
	uint64_t shared = sys_stamp_next(0, second, true);
	uint64_t before = sys_stamp_next(shared, 2 * second, false);
	uint64_t early  = sys_stamp_next(shared, 3 * second, true);
	uint64_t among  = sys_stamp_next(before, 4 * second, false);
	uint64_t middle = sys_stamp_next(early, 5 * second, false);
	uint64_t late   = sys_stamp_next(middle, 6 * second, false);

	sys_admin_gaps_add(&gaps, 0, shared);
	sys_admin_gaps_add(&gaps, shared, early);
	sys_generation_descend(
	    &next,
	    &(struct sys_descent){.parent = &first, .parent_ns = late, .parent_gaps = &gaps});
	sys_generation_descend(&last, &(struct sys_descent){.parent = &next, .parent_ns = late});
	for (const struct sys_generation *g = &next; g != NULL; g = g == &next ? &last : NULL) {
		assert_true(sys_generation_covers(g, first.id, shared));
		assert_true(sys_generation_covers(g, first.id, middle));
		assert_true(sys_generation_covers(g, first.id, late));
		assert_false(sys_generation_covers(g, first.id, before));
		assert_false(sys_generation_covers(g, first.id, among));
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(number_and_replaces_are_read_from_both_copies),
	    cmocka_unit_test_setup_teardown(a_format_by_release_0_2_is_number_1, make_dir,
					    remove_dir),
	    cmocka_unit_test(a_recovery_by_release_0_2_replaces_the_first_generation),
	    cmocka_unit_test(what_a_recovery_saw_is_read),
	    cmocka_unit_test(the_history_that_a_recovery_saw_is_read),
	    cmocka_unit_test_setup_teardown(a_successor_covers_only_what_its_command_saw, make_dir,
					    remove_dir),
	    cmocka_unit_test(a_successor_does_not_cover_another_history),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
