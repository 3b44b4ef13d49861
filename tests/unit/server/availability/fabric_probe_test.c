#include "server/availability/fabric_probe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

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
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	socklen_t          size    = sizeof(address);
	int                fd      = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char               uri[64];

	assert_true(fd >= 0);
	/* The socket keeps the port, and does not listen. */
	assert_int_equal(bind(fd, (struct sockaddr *)&address, size), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
	(void)snprintf(uri, sizeof(uri), "ofi+verbs;ofi_rxm://127.0.0.1:%u",
		       ntohs(address.sin_port));
	assert_int_equal(reach(uri), SRV_FABRIC_ANSWERS);
	assert_int_equal(close(fd), 0);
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
