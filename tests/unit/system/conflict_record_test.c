/* The record of the conflicts that a replica has seen. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/str.h"
#include "system/conflict_record.h"

#define SYSTEM_ID 0x358f6d4cb3885b9dULL
#define HEAD      "1 358f6d4cb3885b9d\n"
#define LINE      "127.0.0.2:10001 a copy\n"
#define OTHER     "generation 6b7717f2 of system 358f6d4c"

static const struct sys_generation own = {.id = SYSTEM_ID, .system_id = SYSTEM_ID, .number = 1};
static const struct sys_conflicts  expected = {
     .n = 2,
     .v = {{"127.0.0.2:10001", OTHER " (version 12, 3 ranks, 1 pool: tank)"},
	   {"127.0.0.3:10001", OTHER}}};

static void
version_1_is_read_only_for_its_generation(void **state)
{
	_cleanup_(freep) char *dir =
	    str_format("%s/../stored/conflicts-1/control_raft", getenv("TEST_DATA_DIR"));
	struct sys_conflicts c;

	assert_int_equal(sys_conflicts_read(dir, &own, &c), 0);
	assert_true(sys_conflicts_equal(&c, &expected));
	assert_int_equal(
	    sys_conflicts_read(dir, &(struct sys_generation){.id = 7, .system_id = SYSTEM_ID}, &c),
	    0);
	assert_int_equal(c.n, 0);
}

static void
a_record_is_written_and_removed(void **state)
{
	char                   top[] = "/tmp/conflict_record_test.XXXXXX";
	_cleanup_(freep) char *dir   = str_format("%s/control_raft", mkdtemp(top));
	struct sys_conflicts   c     = {.n = 1, .v = {{"127.0.0.2:10001", "two\nlines"}}};

	assert_int_equal(sys_conflicts_write(dir, &own, &c), 0);
	assert_int_equal(sys_conflicts_read(dir, &own, &c), 0);
	assert_string_equal(c.v[0].copy, "two?lines");
	assert_int_equal(sys_conflicts_write(dir, &own, &expected), 0);
	assert_int_equal(sys_conflicts_read(dir, &own, &c), 0);
	assert_true(sys_conflicts_equal(&c, &expected));
	assert_int_equal(sys_conflicts_write(dir, &own, &(struct sys_conflicts){0}), 0);
	assert_int_equal(sys_conflicts_read(dir, &own, &c), 0);
	assert_int_equal(c.n, 0);
	assert_int_equal(fs_remove_tree(top), 0);
}

static void
a_damaged_record_is_ignored_as_a_whole(void **state)
{
	char                                 top[]    = "/tmp/conflict_record_test.XXXXXX";
	_cleanup_(freep) char               *dir      = str_format("%s/control_raft", mkdtemp(top));
	_cleanup_(freep) char               *path     = str_format("%s.conflicts", dir);
	_cleanup_(strbuf_fini) struct strbuf too_many = STRBUF_INIT;

	for (size_t i = 0; i <= SYS_CONFLICTS_MAX; i++)
		strbuf_add(&too_many, i == 0 ? HEAD LINE : LINE);
	const char *const texts[] = {"",
				     "2 358f6d4cb3885b9d\n" LINE,
				     "1 none\n" LINE,
				     HEAD LINE "127.0.0.3:10001 cut",
				     HEAD LINE "127.0.0.3:10001\n",
				     HEAD LINE "no address\n",
				     HEAD "127.0.0.3:10001 \xff\n",
				     strbuf_str(&too_many)};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		struct sys_conflicts c = expected;

		assert_int_equal(fs_write_atomic(path, texts[i], strlen(texts[i]), 0600), 0);
		assert_int_equal(sys_conflicts_read(dir, &own, &c), -EPROTO);
		assert_int_equal(c.n, 0);
	}
	assert_int_equal(fs_remove_tree(top), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(version_1_is_read_only_for_its_generation),
	    cmocka_unit_test(a_record_is_written_and_removed),
	    cmocka_unit_test(a_damaged_record_is_ignored_as_a_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
