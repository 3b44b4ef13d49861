/* When a periodic backup counts as old. The loop never runs, as if each write hung. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "server/backup/backup_private.h"

static uint64_t now_ms;

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's name
uint64_t __wrap_loop_now_ms(const struct loop *l);

uint64_t
__wrap_loop_now_ms(const struct loop *l)
{
	return now_ms;
}
// NOLINTEND(bugprone-reserved-identifier)

static bool
is_old_after(struct cfg_server cfg, uint64_t minutes)
{
	struct srv_host    host = {.cfg = &cfg, .net.is_replica = true};
	struct srv_backup *s;
	bool               is_old;

	assert_int_equal(loop_new(&host.loop), 0);
	assert_int_equal(srv_backup_new(&host, NULL, NULL, &s), 0);
	now_ms += minutes * 60000;
	is_old = strstr(srv_backup_error(s), "older than") != NULL;
	srv_backup_detach(s);
	assert_null(loop_free(host.loop));
	assert_null(srv_backup_free(s));
	return is_old;
}

static void
a_backup_is_old_after_two_intervals(void **state)
{
	assert_int_equal(setenv("STATE_DIRECTORY", "/nonexistent", 1), 0);
	assert_false(is_old_after((struct cfg_server){0}, 120));
	assert_true(is_old_after((struct cfg_server){0}, 121));
	assert_true(is_old_after((struct cfg_server){.ms_backup_interval = 60}, 3));
}

static void
none_is_missed_while_they_are_off(void **state)
{
	assert_int_equal(setenv("STATE_DIRECTORY", "/nonexistent", 1), 0);
	assert_false(is_old_after((struct cfg_server){.disable_ms_backup = true}, 1000));
	assert_int_equal(unsetenv("STATE_DIRECTORY"), 0);
	assert_false(is_old_after((struct cfg_server){0}, 1000));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_backup_is_old_after_two_intervals),
	    cmocka_unit_test(none_is_missed_while_they_are_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
