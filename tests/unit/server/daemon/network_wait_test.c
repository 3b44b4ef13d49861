/* What the service manager is told while a link is down. The clock and the link are mocked. */
#include "server/daemon/network_wait.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/str.h"

static long now_s, link_up_s, ready_s, extended_s;
static int  n_ready;
static char status[128];

int  __wrap_hw_netifs_read(const char *root, struct hw_netifs *ret);
int  __wrap_srv_check_fabric(const struct cfg_server *cfg, const struct hw_netifs *ifs,
			     struct fault *f);
int  __wrap_sigtimedwait(const sigset_t *set, siginfo_t *info, const struct timespec *timeout);
void __wrap_service_notify(const char *state);

int
__wrap_hw_netifs_read(const char *root, struct hw_netifs *ret)
{
	*ret = (struct hw_netifs){0};
	return 0;
}

int
__wrap_srv_check_fabric(const struct cfg_server *cfg, const struct hw_netifs *ifs, struct fault *f)
{
	return now_s < link_up_s ? fault_plain(f, -ENETDOWN, "ib0 is down") : 0;
}

int
__wrap_sigtimedwait(const sigset_t *set, siginfo_t *info, const struct timespec *timeout)
{
	assert_true(str_starts(status, "STATUS=ib0 is down"));
	now_s += timeout->tv_sec;
	return -1;
}

void
__wrap_service_notify(const char *state)
{
	if (str_starts(state, "STATUS="))
		(void)snprintf(status, sizeof(status), "%s", state);
	if (strstr(state, "EXTEND_TIMEOUT_USEC=") != NULL)
		extended_s = now_s;
	if (strstr(state, "READY=1") != NULL) {
		ready_s = now_s;
		n_ready++;
	}
}

static void
wait_for_link(long seconds)
{
	struct cfg_server cfg  = {0};
	struct srv_host   host = {.cfg = &cfg};

	now_s     = 0;
	n_ready   = 0;
	link_up_s = seconds;
	assert_int_equal(srv_network_wait(&host, NULL), 0);
	assert_int_equal(now_s, seconds);
	assert_string_equal(status, "STATUS=");
}

static void
a_late_link_extends_the_start(void **state)
{
	wait_for_link(45);
	assert_int_equal(extended_s, 44);
	assert_int_equal(n_ready, 0);
}

static void
a_dead_link_lets_the_boot_end_and_is_still_awaited(void **state)
{
	wait_for_link(3600);
	assert_int_equal(n_ready, 1);
	assert_int_equal(ready_s, 60);
	assert_int_equal(extended_s, 59);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_late_link_extends_the_start),
	    cmocka_unit_test(a_dead_link_lets_the_boot_end_and_is_still_awaited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
