/* Names of requests: asked for once, known for a while. */
#include "server/request/names.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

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

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_names_are_learned_and_kept),
	    cmocka_unit_test(test_who_still_waits_is_called_at_the_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
