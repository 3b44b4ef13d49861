/* Removal of trees stops at mounts. Needs root, for a mount namespace of its own. */

#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "common/fs.h"

static bool can_mount, old_kernel;

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's names
int __real_statx(int dir, const char *path, int flags, unsigned mask, struct statx *ret);
int __wrap_statx(int dir, const char *path, int flags, unsigned mask, struct statx *ret);

/* Old kernels report no attributes. */
int
__wrap_statx(int dir, const char *path, int flags, unsigned mask, struct statx *ret)
{
	if (__real_statx(dir, path, flags, mask, ret) != 0)
		return -1;
	if (old_kernel)
		ret->stx_attributes = ret->stx_attributes_mask = 0;
	return 0;
}
// NOLINTEND(bugprone-reserved-identifier)

static void
touch(const char *path)
{
	assert_int_equal(fs_write_atomic(path, "x", 1, 0600), 0);
}

static void
check_mount(const char *source, const char *type, unsigned long flags)
{
	assert_int_equal(fs_mkdir_all("top/a/mnt", 0700), 0);
	assert_int_equal(mount(source, "top/a/mnt", type, flags, NULL), 0);
	touch("top/a/mnt/theirs");
	touch("top/ours");

	assert_int_equal(fs_remove_tree("top"), -EBUSY);
	assert_int_equal(fs_remove_tree("top/a/mnt"), -EBUSY);
	assert_int_equal(fs_remove_tree("top/a/mnt/"), -EBUSY);
	assert_true(fs_exists("top/ours"));
	assert_true(fs_exists("top/a/mnt/theirs"));

	assert_int_equal(umount("top/a/mnt"), 0);
	assert_int_equal(fs_remove_tree("top"), 0);
	assert_false(fs_exists("top"));
}

static void
no_mount_is_crossed_or_emptied(void **state)
{
	if (!can_mount) {
		print_message("skipped: cannot make a mount namespace\n");
		skip();
	}
	assert_int_equal(fs_mkdir_all("elsewhere", 0700), 0);
	for (int i = 0; i < 2; i++) {
		old_kernel = i == 1;
		check_mount("tmpfs", "tmpfs", 0);
		check_mount("elsewhere", NULL, MS_BIND);
	}
}

static void
a_link_is_removed_and_not_followed(void **state)
{
	assert_int_equal(fs_mkdir_all("target", 0700), 0);
	touch("target/file");
	assert_int_equal(symlink("target", "link"), 0);
	assert_int_equal(fs_remove_tree("link/"), 0);
	assert_false(fs_exists("link"));
	assert_true(fs_exists("target/file"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(no_mount_is_crossed_or_emptied),
	    cmocka_unit_test(a_link_is_removed_and_not_followed),
	};
	char dir[] = "/tmp/fs_tree_test.XXXXXX";
	int  failed;

	can_mount =
	    unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
	if (mkdtemp(dir) == NULL || chdir(dir) != 0)
		return 1;
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	return fs_remove_tree(dir) == 0 ? failed : 1;
}
