/* Names of requests: asked for once, known for a while. */
#include "server/request/names.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "server/request/long_lists.h"

struct fixture {
	struct loop      *loop;
	struct srv_names *names;
	unsigned          done;
};

static void
learned(void *arg)
{
	struct fixture *fx = arg;

	fx->done++;
	loop_stop(fx->loop);
}

static void
test_names_are_learned_and_kept(void **state)
{
	struct fixture fx = {0};

	assert_int_equal(loop_new(&fx.loop), 0);
	assert_int_equal(srv_names_new(fx.loop, &fx.names), 0);
	assert_null(srv_names_find(NULL, "localhost"));
	assert_int_equal(srv_names_learn(fx.names, "", learned, &fx), 1);
	assert_int_equal(srv_names_learn(fx.names, "10.0.0.[1-5]:7", learned, &fx), 1);
	assert_int_equal(srv_names_learn(fx.names, "no[list", learned, &fx), 1);
	assert_null(srv_names_find(fx.names, "localhost"));
	assert_int_equal(
	    srv_names_learn(fx.names, "localhost:10001,bad..name,127.0.0.1", learned, &fx), 0);
	loop_run(fx.loop);
	assert_int_equal(fx.done, 1);
	assert_string_equal(srv_names_find(fx.names, "localhost"), "127.0.0.1");
	assert_null(srv_names_find(fx.names, "bad..name"));
	assert_int_equal(srv_names_learn(fx.names, "bad..name,localhost", learned, &fx), 1);
	assert_null(srv_names_free(fx.names));
	loop_free(fx.loop);
}

static void
test_who_still_waits_is_called_at_the_end(void **state)
{
	struct fixture fx = {0};

	assert_int_equal(loop_new(&fx.loop), 0);
	assert_int_equal(srv_names_new(fx.loop, &fx.names), 0);
	assert_int_equal(srv_names_learn(fx.names, "localhost", learned, &fx), 0);
	assert_int_equal(srv_names_learn(fx.names, "bad..name", learned, &fx), 0);
	assert_null(srv_names_free(fx.names));
	assert_int_equal(fx.done, 2);
	loop_free(fx.loop);
}

static void
test_a_long_list_is_compared_beside_the_loop(void **state)
{
	static const char            text[] = "127.0.0.9:7,localhost,127.1.0.[1-250]";
	struct sys_member            m[]    = {{.addr = "127.1.0.5:10001"},
					       {.addr = "127.0.0.1:10001"},
					       {.addr = "127.1.0.5:10001"},
					       {.addr = "127.2.0.1:10001"}};
	const struct sys_member     *v[]    = {&m[0], &m[1], &m[2], &m[3]};
	const struct sys_members     all    = {.v = v, .n = ARRAY_SIZE(v)};
	struct fixture               fx     = {0};
	const struct srv_host_match *match;
	struct srv_long_lists       *lists;

	assert_true(srv_host_list_is_long("h[1-2000]"));
	assert_false(srv_host_list_is_long("h[1-1000]"));
	assert_false(srv_host_list_is_long("g[1-2],h[1-2]"));
	assert_true(srv_host_list_is_long("g[1-2]h[1-2]"));
	assert_int_equal(loop_new(&fx.loop) ?: srv_long_lists_new(fx.loop, &lists), 0);
	assert_int_equal(srv_long_lists_prepare(lists, text, &all, learned, &fx), 0);
	assert_int_equal(srv_long_lists_find(lists, text, &match, NULL), 1);
	loop_run(fx.loop);
	assert_int_equal(srv_long_lists_prepare(lists, text, &all, learned, &fx), 1);
	assert_int_equal(srv_long_lists_find(lists, text, &match, NULL), 0);
	assert_int_equal(match->n, 2);
	assert_string_equal(match->addrs[0], "127.0.0.1:10001");
	assert_string_equal(match->addrs[1], "127.1.0.5:10001");
	assert_string_equal(match->absent, "127.0.0.9:7,127.1.0.[1-4,6-250]");

	assert_int_equal(srv_long_lists_prepare(lists, "no[list", &all, learned, &fx), 0);
	loop_run(fx.loop);
	assert_int_equal(srv_long_lists_find(lists, "no[list", &match, NULL), -EINVAL);
	assert_int_equal(srv_long_lists_prepare(lists, "127.0.0.1", &all, learned, &fx), 0);
	assert_null(srv_long_lists_free(lists));
	assert_int_equal(fx.done, 3);
	loop_free(fx.loop);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_names_are_learned_and_kept),
	    cmocka_unit_test(test_who_still_waits_is_called_at_the_end),
	    cmocka_unit_test(test_a_long_list_is_compared_beside_the_loop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
