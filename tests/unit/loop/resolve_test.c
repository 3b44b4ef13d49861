/* Host names beside the loop. No name server is asked: the names are local or cannot exist. */
#include "loop/loop.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static size_t threads_started;

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's names
int __real_pthread_create(pthread_t *t, const pthread_attr_t *attr, void *(*fn)(void *), void *arg);
int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *attr, void *(*fn)(void *), void *arg);

int
__wrap_pthread_create(pthread_t *t, const pthread_attr_t *attr, void *(*fn)(void *), void *arg)
{
	int r = __real_pthread_create(t, attr, fn, arg);

	threads_started += r == 0;
	return r;
}
// NOLINTEND(bugprone-reserved-identifier)

struct answer {
	struct loop   *loop;
	struct loop_ip ips[20];
	size_t	       n;
};

static void
answered(const struct loop_ip *ips, size_t n, void *arg)
{
	struct answer *a = arg;

	assert_true(n <= ARRAY_SIZE(a->ips));
	memcpy(a->ips, ips, n * sizeof(*ips));
	a->n = n;
	loop_stop(a->loop);
}

static void
test_each_name_gets_its_address(void **state)
{
	static const char *const names[] = {"127.0.0.3", "bad..name", "localhost"};
	struct answer		 a	 = {0};
	struct loop_resolve	*r;

	assert_int_equal(loop_new(&a.loop), 0);
	assert_int_equal(loop_resolve_start(a.loop, names, 0, answered, &a, &r), -EINVAL);
	assert_int_equal(loop_resolve_start(a.loop, names, 3, answered, &a, &r), 0);
	assert_int_equal(a.n, 0);
	loop_run(a.loop);
	assert_int_equal(a.n, 3);
	assert_string_equal(a.ips[0].s, "127.0.0.3");
	assert_string_equal(a.ips[1].s, "");
	assert_string_equal(a.ips[2].s, "127.0.0.1");
	loop_free(a.loop);
}

static void
test_more_names_than_lookups_at_a_time_keep_their_order(void **state)
{
	struct answer	     a = {0};
	char		     texts[ARRAY_SIZE(a.ips)][16];
	const char	    *names[ARRAY_SIZE(a.ips)];
	struct loop_resolve *r;

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		(void)snprintf(texts[i], sizeof(texts[i]), "127.0.0.%zu", i + 1);
		names[i] = texts[i];
	}
	assert_int_equal(loop_new(&a.loop), 0);
	threads_started = 0;
	assert_int_equal(loop_resolve_start(a.loop, names, ARRAY_SIZE(names), answered, &a, &r), 0);
	loop_run(a.loop);
	assert_in_range(threads_started, 1, 8); /* not one for each name */
	assert_int_equal(a.n, ARRAY_SIZE(names));
	for (size_t i = 0; i < a.n; i++)
		assert_string_equal(a.ips[i].s, names[i]);
	loop_free(a.loop);
}

static void
test_a_job_may_be_given_up(void **state)
{
	static const char *const names[] = {"localhost"};
	struct answer		 a	 = {0};
	struct loop_resolve	*r;

	assert_int_equal(loop_new(&a.loop), 0);
	for (int i = 0; i < 20; i++) {
		assert_int_equal(loop_resolve_start(a.loop, names, 1, answered, &a, &r), 0);
		assert_null(loop_resolve_free(r));
	}
	loop_free(a.loop);
	assert_int_equal(a.n, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_each_name_gets_its_address),
	    cmocka_unit_test(test_more_names_than_lookups_at_a_time_keep_their_order),
	    cmocka_unit_test(test_a_job_may_be_given_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
