#include "server/availability/fabric_probe.h"

#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static enum srv_fabric_reach
reach(const char *uri)
{
	struct pollfd probe = {.fd = srv_fabric_probe_start(uri), .events = POLLOUT};

	if (probe.fd >= 0)
		assert_int_equal(poll(&probe, 1, -1), 1);
	return srv_fabric_probe_finish(probe.fd);
}

static void
a_refused_connection_is_an_answer(void **state)
{
	assert_int_equal(reach("ofi+verbs;ofi_rxm://127.0.0.1:0"), SRV_FABRIC_ANSWERS);
}

static void
an_address_without_a_route_is_silent(void **state)
{
	assert_int_equal(srv_fabric_probe_finish(-ENETUNREACH), SRV_FABRIC_SILENT);
}

static void
other_addresses_say_nothing(void **state)
{
	assert_int_equal(reach(""), SRV_FABRIC_UNKNOWN);
	assert_int_equal(reach("ofi+cxi://0x00001e00"), SRV_FABRIC_UNKNOWN);
	assert_int_equal(reach("ofi+tcp://[::1]:31416"), SRV_FABRIC_UNKNOWN);
	assert_int_equal(reach("ofi+tcp://127.0.0.1:65536"), SRV_FABRIC_UNKNOWN);
	assert_int_equal(reach("ofi+tcp://127.0.0.1.2.3.4.5.6.7.8:1"), SRV_FABRIC_UNKNOWN);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_refused_connection_is_an_answer),
	    cmocka_unit_test(an_address_without_a_route_is_silent),
	    cmocka_unit_test(other_addresses_say_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
