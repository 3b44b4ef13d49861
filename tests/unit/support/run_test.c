/*
 * Programs whose output is kept, and steps that are refused.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/fs.h"
#include "support/support_private.h"

static void
test_file_names(void **state)
{
	static const char *const cases[][2] = {
	    {"df -h", "df_h"},
	    {"top -bcn1 -w512", "top_bcn1_w512"},
	    {"dmg storage scan", "dmg_storage_scan"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *name = sup_file_name(cases[i][0]);

		assert_string_equal(name, cases[i][1]);
	}
}

static void
test_run(void **state)
{
	char  file[] = "/tmp/support-XXXXXX";
	char *good[] = {(char *)"echo", (char *)"a;b", NULL};
	char *bad[]  = {(char *)"/bin/sh", (char *)"-c", (char *)"echo why; exit 3", NULL};
	char *none[] = {(char *)"/no/such/program", NULL};
	_cleanup_(freep) char *got = NULL;
	struct fault           f   = FAULT_INIT;

	(void)state;
	assert_true(mkstemp(file) >= 0);
	assert_int_equal(sup_run(good, file, &f), 0);
	assert_int_equal(fs_read_file(file, 100, &got, NULL), 0);
	assert_string_equal(got, "a;b\n");
	assert_int_equal(sup_run(bad, file, &f), -EREMOTEIO);
	assert_string_equal(f.description, "sh failed: why");
	assert_int_equal(sup_run(none, file, &f), -ENOENT);
	(void)unlink(file);
}

/* As upstream's dmg asks for it: a quoted format with a line break in it. */
static void
test_list_of_packages(void **state)
{
	char               dir[] = "/tmp/support-XXXXXX";
	struct fault       f     = FAULT_INIT;
	struct sup_request req   = {
	      .step    = SUP_SYSTEM_COMMAND,
	      .command = "rpm -qa --qf '(%{INSTALLTIME:date}): %{NAME}-%{VERSION}\n'",
        };

	(void)state;
	assert_non_null(mkdtemp(dir));
	req.folder = dir;
	if (sup_collect(&req, &f) < 0)
		fail_msg("%s", f.description);
	assert_int_equal(fs_remove_tree(dir), 0);
}

static void
test_list_of_packages_is_not_empty(void **state)
{
	char                   dir[] = "/tmp/support-XXXXXX";
	_cleanup_(freep) char *got = NULL, *file = NULL;

	assert_non_null(mkdtemp(dir));
	assert_int_equal(sup_run_command("rpm -qa", dir, NULL), 0);
	file = str_format("%s/rpm_qa", dir);
	assert_int_equal(fs_read_file(file, 16 * MIB, &got, NULL), 0);
	assert_non_null(strstr(got, "bash"));
	assert_int_equal(fs_remove_tree(dir), 0);
}

static void
test_quoted_words(void **state)
{
	char                   dir[] = "/tmp/support-XXXXXX";
	_cleanup_(freep) char *got = NULL, *file = NULL;

	(void)state;
	assert_non_null(mkdtemp(dir));
	assert_int_equal(sup_run_command("printf  %s| 'a  b' c", dir, NULL), 0);
	file = str_format("%s/printf__%%s|_'a__b'_c", dir);
	assert_int_equal(fs_read_file(file, 100, &got, NULL), 0);
	assert_string_equal(got, "a  b|c|");
	assert_int_equal(fs_remove_tree(dir), 0);
}

/* Nothing but the known commands is run, whoever asks. */
static void
test_refused(void **state)
{
	static const struct sup_request cases[] = {
	    {.step = SUP_SYSTEM_COMMAND, .command = "touch /tmp/x", .folder = "/tmp"},
	    {.step = SUP_SYSTEM_COMMAND, .command = "dmesg; id", .folder = "/tmp"},
	    {.step = SUP_SERVER_COMMAND, .command = "id", .folder = "/tmp"},
	    {.step = SUP_SERVER_LOG, .command = "/etc/shadow", .folder = "/tmp"},
	    {.step = SUP_SERVER_COMMAND, .command = "dump-topology", .folder = "relative"},
	    {.step = SUP_ARCHIVE, .folder = "/no/such/folder"},
	    {.step = 99, .folder = "/tmp"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct fault f = FAULT_INIT;

		assert_true(sup_collect(&cases[i], &f) < 0);
		assert_true(f.set);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_file_names),
	    cmocka_unit_test(test_run),
	    cmocka_unit_test(test_list_of_packages),
	    cmocka_unit_test(test_quoted_words),
	    cmocka_unit_test(test_list_of_packages_is_not_empty),
	    cmocka_unit_test(test_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
