/* Which files and directories get flushed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/fs_probe.h"

static struct stat flushed;
static int         flush_error;

int __wrap_fsync(int fd);

int
__wrap_fsync(int fd)
{
	assert_int_equal(fstat(fd, &flushed), 0);
	errno = flush_error;
	return flush_error != 0 ? -1 : 0;
}

static void
the_parent_of_a_new_directory_is_flushed(void **state)
{
	char                   dir[] = "/tmp/fs_flush_test.XXXXXX";
	_cleanup_(freep) char *child = NULL;
	struct stat            parent;

	assert_non_null(mkdtemp(dir));
	child = fs_join(dir, "child");
	assert_int_equal(fs_mkdir_all(child, 0700), 0);
	assert_int_equal(stat(dir, &parent), 0);
	assert_int_equal(flushed.st_ino, parent.st_ino);
	assert_int_equal(fs_remove_tree(dir), 0);
}

static void
a_probe_fails_with_its_flush_and_leaves_no_file(void **state)
{
	char dir[] = "/tmp/fs_flush_test.XXXXXX";

	assert_non_null(mkdtemp(dir));
	assert_int_equal(fs_probe_flush(dir), 0);
	flush_error = ENOSPC;
	assert_int_equal(fs_probe_flush(dir), 0);
	flush_error = EIO;
	assert_int_equal(fs_probe_flush(dir), -EIO);
	assert_int_equal(rmdir(dir), 0);
	assert_int_equal(fs_probe_flush(dir), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_parent_of_a_new_directory_is_flushed),
	    cmocka_unit_test(a_probe_fails_with_its_flush_and_leaves_no_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
