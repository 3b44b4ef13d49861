/* superblock.starts: which storage lacks the rank's last start, and which only seems to. */
#include "harness/starts.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/fs.h"
#include "common/str.h"

struct storage {
	char     dir[256];
	char     superblock[300];
	uint64_t incarnation; /* in the superblock */
};

static int
set_up(void **state)
{
	static struct storage s;

	s = (struct storage){0};
	(void)snprintf(s.dir, sizeof(s.dir), "%s/starts-XXXXXX", getenv("TMPDIR") ?: "/tmp");
	assert_non_null(mkdtemp(s.dir));
	(void)snprintf(s.superblock, sizeof(s.superblock), "%s/superblock", s.dir);
	*state = &s;
	return 0;
}

static int
tear_down(void **state)
{
	return fs_remove_tree(((struct storage *)*state)->dir);
}

static void
start(struct storage *s, uint64_t incarnation)
{
	assert_int_equal(har_starts_add(s->superblock, s->incarnation, incarnation), 0);
	s->incarnation = incarnation;
}

static bool
is_refused(const struct storage *s, uint64_t recorded)
{
	struct start_history h = har_starts_read(s->superblock, s->incarnation);

	return start_history_lacks(&h, recorded);
}

static void
a_missed_start_stays_missed(void **state)
{
	start(*state, 10);
	for (uint64_t i = 30; i < 40; i++) {
		start(*state, i);
		assert_true(is_refused(*state, 20));
	}
}

/* The database names any of them after a crash before the join, or after a restore. */
static void
no_start_of_the_storage_is_refused(void **state)
{
	for (uint64_t i = 1; i <= START_HISTORY_MAX + 5; i++)
		start(*state, 10 * i);
	for (uint64_t i = 0; i <= START_HISTORY_MAX + 5; i++)
		assert_false(is_refused(*state, 10 * i));
	assert_true(is_refused(*state, 10 * START_HISTORY_MAX + 5));
}

static void
starts_under_another_server_leave_no_gap(void **state)
{
	struct storage *s = *state;

	start(s, 10);
	s->incarnation = 30; /* after 20 */
	start(s, 40);
	assert_false(is_refused(s, 20));
	assert_false(is_refused(s, 30));
	assert_true(is_refused(s, 35));
}

static void
an_old_or_new_superblock_is_no_rollback(void **state)
{
	struct storage *s = *state;

	start(s, 10);
	start(s, 20);
	s->incarnation = 10;
	start(s, 30);
	assert_false(is_refused(s, 20));
	s->incarnation = 0;
	start(s, 50);
	assert_false(is_refused(s, 40));
}

static void
a_damaged_file_refuses_nothing(void **state)
{
	static const char *const texts[] = {"", "10\n3", "10\nx\n30\n", "10\n-1\n30\n"};
	struct storage          *s       = *state;
	_cleanup_(freep) char   *path    = str_format("%s.starts", s->superblock);

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		assert_int_equal(fs_write_atomic(path, texts[i], strlen(texts[i]), 0600), 0);
		s->incarnation = 30;
		start(s, 40);
		assert_false(is_refused(s, 20));
	}
}

static void
the_stored_file_is_read(void **state)
{
	_cleanup_(freep) char *path = fs_join(getenv("TEST_DATA_DIR"), "../stored/superblock");
	struct start_history   h    = har_starts_read(path, 2973968546272280576);

	assert_int_equal(h.n, 2);
	assert_int_equal(h.v[0], 2973966946272280576);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(a_missed_start_stays_missed, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(no_start_of_the_storage_is_refused, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(starts_under_another_server_leave_no_gap, set_up,
					    tear_down),
	    cmocka_unit_test_setup_teardown(an_old_or_new_superblock_is_no_rollback, set_up,
					    tear_down),
	    cmocka_unit_test_setup_teardown(a_damaged_file_refuses_nothing, set_up, tear_down),
	    cmocka_unit_test(the_stored_file_is_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
