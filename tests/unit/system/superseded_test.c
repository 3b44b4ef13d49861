/* The record that the members of a database follow another one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/str.h"
#include "system/superseded.h"

#define SYSTEM_ID 0x358f6d4cb3885b9dULL
#define OTHER_ID  0x6b7717f2049bc6ceULL

static const struct sys_generation own = {.id = SYSTEM_ID, .system_id = SYSTEM_ID, .number = 1};
static const struct sys_superseded expected = {
    .other_running_id = OTHER_ID,
    .n                = 2,
    .hosts = {{"127.0.0.2:10001", SYSTEM_ID, {OTHER_ID, 2}}, {.address = "127.0.0.3:10001"}}};

static void
version_1_is_read_only_for_its_generation(void **state)
{
	_cleanup_(freep) char *dir =
	    str_format("%s/../stored/deserted-1/control_raft", getenv("TEST_DATA_DIR"));
	struct sys_superseded d;

	sys_superseded_read(dir, &own, &d);
	assert_true(sys_superseded_is_equal(&d, &expected));
	sys_superseded_read(dir, &(struct sys_generation){.id = 7, .system_id = SYSTEM_ID}, &d);
	assert_int_equal(d.n, 0);
}

static void
a_record_is_written_and_removed(void **state)
{
	char                   top[] = "/tmp/superseded_test.XXXXXX";
	_cleanup_(freep) char *dir   = str_format("%s/control_raft", mkdtemp(top));
	struct sys_superseded  d;

	assert_int_equal(sys_superseded_write(dir, &own, &expected), 0);
	sys_superseded_read(dir, &own, &d);
	assert_true(sys_superseded_is_equal(&d, &expected));
	assert_int_equal(sys_superseded_write(dir, &own, &(struct sys_superseded){0}), 0);
	sys_superseded_read(dir, &own, &d);
	assert_int_equal(d.n, 0);
	assert_int_equal(fs_remove_tree(top), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(version_1_is_read_only_for_its_generation),
	    cmocka_unit_test(a_record_is_written_and_removed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
