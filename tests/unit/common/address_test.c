/* The grammar of addresses. */
#include "common/address.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void
test_host_and_port(void **state)
{
	static const struct {
		const char *address, *written, *bare, *suffix;
		int         port; /* -1: not valid; 0: none */
	} rows[] = {
	    {"node1", "node1", "node1", "", 0},
	    {"node1:10001", "node1", "node1", ":10001", 10001},
	    {"10.0.0.1:65535", "10.0.0.1", "10.0.0.1", ":65535", 65535},
	    {"10.0.0.1:007", "10.0.0.1", "10.0.0.1", ":007", 7},
	    {"[::1]", "[::1]", "::1", "", 0},
	    {"[fe80::1]:1", "[fe80::1]", "fe80::1", ":1", 1},
	    {"", "", "", "", 0},
	    {":1", "", "", ":1", 1},
	    {"[", "[", "[", "", 0},
	    {"a:", "a", "a", ":", -1},
	    {"a:0", "a", "a", ":0", -1},
	    {"a:65536", "a", "a", ":65536", -1},
	    {"a:-1", "a", "a", ":-1", -1},
	    {"a: 1", "a", "a", ": 1", -1},
	    {"a:1]", "a", "a", ":1]", -1},
	    {"a:http", "a", "a", ":http", -1},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		const char            *address = rows[i].address;
		_cleanup_(freep) char *written = address_host_dup(address);
		char                   bare[16];
		uint16_t               port = 0;

		assert_string_equal(written, rows[i].written);
		assert_true(address_has_host(address, rows[i].written));
		assert_int_equal(address_host_copy(address, bare, sizeof(bare)), 0);
		assert_string_equal(bare, rows[i].bare);
		assert_string_equal(address_port_suffix(address), rows[i].suffix);
		assert_int_equal(address_has_port(address), rows[i].port != 0);
		assert_int_equal(address_port(address), MAX(rows[i].port, 0));
		assert_int_equal(address_port_or(address, 9, &port),
				 rows[i].port < 0 ? -EINVAL : 0);
		assert_int_equal(port, rows[i].port < 0 ? 0 : rows[i].port ?: 9);
	}
}

static void
test_part_of_a_host_is_another_host(void **state)
{
	char buf[9];

	assert_false(address_has_host("10.0.0.10:1", "10.0.0.1"));
	assert_false(address_has_host("10.0.0.1:1", "10.0.0.10"));
	assert_int_equal(address_host_copy("10.0.0.1:1", buf, sizeof(buf)), 0);
	assert_int_equal(address_host_copy("10.0.0.10:1", buf, sizeof(buf)), -ENAMETOOLONG);
	assert_string_equal(buf, "");
}

static void
test_numeric_address(void **state)
{
	static const char *const refused[] = {"10.0.0.1",    "10.0.0.1:0",   "node1:1",
					      "[::1]:1",     "[10.0.0.1]:1", "10.0.0:1",
					      "10.0.0.1:1:2"};
	struct sockaddr_in       parsed;

	assert_int_equal(address_parse_ipv4("10.0.0.1:10001", &parsed), 0);
	assert_int_equal(parsed.sin_family, AF_INET);
	assert_int_equal(ntohl(parsed.sin_addr.s_addr), 0x0a000001);
	assert_int_equal(ntohs(parsed.sin_port), 10001);
	for (size_t i = 0; i < ARRAY_SIZE(refused); i++)
		assert_int_equal(address_parse_ipv4(refused[i], &parsed), -EINVAL);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_host_and_port),
	    cmocka_unit_test(test_part_of_a_host_is_another_host),
	    cmocka_unit_test(test_numeric_address),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
