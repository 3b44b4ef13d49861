/* The engine's address is the interface's, and the port is really held. */
#include "engine/endpoint.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void
test_port_is_held(void **state)
{
	struct eng_environment env = {.provider = "ofi+tcp", .interface = "lo"};
	struct fab_node       *a, *b;
	struct loop           *l;
	struct fault           f = FAULT_INIT;
	char                   uri[64];

	assert_int_equal(loop_new(&l), 0);
	assert_int_equal(eng_endpoint_open(l, &env, "g", &a, &f), 0);
	env.port = fab_node_port(a);
	(void)snprintf(uri, sizeof(uri), "ofi+tcp://127.0.0.1:%u", env.port);
	assert_string_equal(fab_node_uri(a), uri);
	assert_int_equal(eng_endpoint_open(l, &env, "g", &b, &f), -EADDRINUSE);
	assert_non_null(strstr(f.description, "D_PORT"));
	env.port_auto = true;
	assert_int_equal(eng_endpoint_open(l, &env, "g", &b, &f), 0);
	assert_true(fab_node_port(b) > fab_node_port(a));
	fab_node_close(a);
	fab_node_close(b);
	loop_free(l);
}

static void
test_refusals(void **state)
{
	static const struct {
		const char *provider, *interface;
		int         want;
		const char *says;
	} cases[] = {
	    {NULL, "lo", -EINVAL, "D_PROVIDER"},
	    {"ofi+verbs;ofi_rxm", "lo", -ENODEV, "ofi+verbs"},
	    {"ucx+tcp", "lo", -ENOTSUP, "ucx+tcp"},
	    {"ofi+tcp", NULL, -EINVAL, "D_INTERFACE"},
	    {"ofi+tcp", "nosuch0", -ENODEV, "nosuch0"},
	};
	struct fab_node *n;
	struct loop     *l;

	assert_int_equal(loop_new(&l), 0);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct eng_environment env = {.provider  = cases[i].provider,
					      .interface = cases[i].interface};
		struct fault           f   = FAULT_INIT;

		assert_int_equal(eng_endpoint_open(l, &env, "g", &n, &f), cases[i].want);
		assert_non_null(strstr(f.description, cases[i].says));
	}
	loop_free(l);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_port_is_held),
	    cmocka_unit_test(test_refusals),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
