/* Each option of the atomic writer, and what a failure leaves behind. */
#include "common/file_replace.h"

#include <dirent.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/str.h"

static char *dir_path;
static int   dir;

static int
setup(void **state)
{
	const char *tmp = getenv("TMPDIR");

	dir_path = str_format("%s/replace.XXXXXX", tmp != NULL ? tmp : "/tmp");
	if (dir_path == NULL || mkdtemp(dir_path) == NULL)
		return -1;
	dir = open(dir_path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return dir < 0 ? -1 : 0;
}

static int
teardown(void **state)
{
	int r = fs_remove_tree(dir_path);

	closep(&dir);
	free(dir_path);
	return r;
}

static int
put(const char *text, struct file_replace_opts opts)
{
	return file_replace(dir, "f", text, strlen(text), &opts);
}

static void
assert_only_file(const char *text, mode_t mode)
{
	_cleanup_(freep) char *path = fs_join(dir_path, "f");
	_cleanup_(freep) char *got  = NULL;
	DIR                   *list = opendir(dir_path);
	struct stat            st;

	assert_int_equal(fs_read_file(path, KIB, &got, NULL), 0);
	assert_string_equal(got, text);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 07777, mode);
	assert_non_null(list);
	for (const struct dirent *e; list != NULL && (e = readdir(list)) != NULL;)
		if (e->d_name[0] != '.')
			assert_string_equal(e->d_name, "f");
	if (list != NULL)
		(void)closedir(list);
}

static void
test_the_mode_does_not_depend_on_the_umask_or_the_old_file(void **state)
{
	mode_t old = umask(077);

	assert_int_equal(put("one", (struct file_replace_opts){.mode = 0664}), 0);
	assert_only_file("one", 0664);
	assert_int_equal(put("2", (struct file_replace_opts){.shared_dir = true, .no_sync = true}),
			 0);
	assert_only_file("2", 0600);
	umask(old);
}

static void
test_an_existing_file_is_kept_on_request(void **state)
{
	struct file_replace_opts key = {.mode = 0400, .shared_dir = true, .keep_existing = true};

	assert_int_equal(put("one", key), 0);
	assert_int_equal(put("two", key), -EEXIST);
	assert_only_file("one", 0400);
}

static int
refuse(int fd, void *arg)
{
	return fstat(fd, arg) == 0 ? -EPERM : -errno;
}

static void
test_a_failure_keeps_the_old_file_and_leaves_nothing_else(void **state)
{
	assert_int_equal(put("old", (struct file_replace_opts){0}), 0);
	for (int shared = 0; shared <= 1; shared++) {
		struct stat              seen = {0};
		struct file_replace_opts o    = {
		       .shared_dir = shared, .prepare = refuse, .arg = &seen};

		assert_int_equal(put("newer", o), -EPERM);
		assert_int_equal(seen.st_size, 5);
		assert_only_file("old", 0600);
	}
}

static void
test_a_link_in_place_of_the_staging_file_is_not_followed(void **state)
{
	assert_int_equal(symlinkat("elsewhere", dir, "f.staging"), 0);
	assert_int_equal(put("one", (struct file_replace_opts){0}), -ELOOP);
	assert_int_equal(put("two", (struct file_replace_opts){0}), 0);
	assert_only_file("two", 0600);
}

static void
test_a_directory_that_cannot_be_listed_takes_a_file(void **state)
{
	uid_t uid = geteuid();
	int   written, synced;

	assert_int_equal(fchmod(dir, 01333), 0);
	assert_int_equal(seteuid(uid == 0 ? 65534 : uid), 0);
	written = put("one", (struct file_replace_opts){.shared_dir = true});
	synced  = fs_fsync_dir(dir_path);
	assert_int_equal(seteuid(uid), 0);
	assert_int_equal(fchmod(dir, 0700), 0);
	assert_int_equal(written, 0);
	assert_int_equal(synced, 0);
	assert_only_file("one", 0600);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    TEST(test_the_mode_does_not_depend_on_the_umask_or_the_old_file),
	    TEST(test_a_directory_that_cannot_be_listed_takes_a_file),
	    TEST(test_an_existing_file_is_kept_on_request),
	    TEST(test_a_failure_keeps_the_old_file_and_leaves_nothing_else),
	    TEST(test_a_link_in_place_of_the_staging_file_is_not_followed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
