/* Metrics as text: labels, samples of one metric, what is refused, and memory that runs out. */
#include "control/host/metrics_text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "alloc_fault.h"

static const char page[] = "# a comment\n"
			   "# HELP b Of \\\\ b\n"
			   "# TYPE b gauge\n"
			   "b { y=\"1\" , x=\"a\\\"}b\" } -2.5 1700000000\n"
			   "b 7\n"
			   "# TYPE a histogram\n"
			   "a_bucket{rank=\"1\",le=\"1\"} 2\n"
			   "a_bucket{rank=\"2\",le=\"1\"} 5\n"
			   "a_count{rank=\"1\"} 3\n"
			   "a_sum{rank=\"1\"} 4\n"
			   "c_sum 9\n"
			   "# TYPE d counter\n";

static int
read_text(const char *text, struct ctl_arena *a, struct daosctl_metrics *ret, struct fault *f)
{
	char *copy = strdup(text);
	int   r    = copy != NULL ? metrics_read(a, copy, ret, f) : -ENOMEM;

	free(copy);
	return r;
}

static void
test_samples_find_their_metric(void **state)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
	struct daosctl_metrics                       m;

	assert_int_equal(ctl_arena_new(&a), 0);
	assert_int_equal(read_text(page, a, &m, NULL), 0);
	assert_int_equal(m.n, 3);
	assert_string_equal(m.v[0].name, "a");
	assert_int_equal(m.v[0].n_metrics, 2);
	assert_int_equal(m.v[0].metrics[0].count, 3);
	assert_true(m.v[0].metrics[0].sum == 4);
	assert_int_equal(m.v[0].metrics[0].n_parts, 1);
	assert_true(m.v[0].metrics[1].parts[0].value == 5);
	assert_string_equal(m.v[1].description, "Of \\ b");
	assert_int_equal(m.v[1].n_metrics, 2);
	assert_string_equal(m.v[1].metrics[0].labels[0].name, "x");
	assert_string_equal(m.v[1].metrics[0].labels[0].value, "a\"}b");
	assert_true(m.v[1].metrics[0].value == -2.5);
	assert_string_equal(m.v[2].name, "c_sum"); /* nothing is called c */
}

static void
test_lines_that_are_none(void **state)
{
	static const char *const texts[] = {"a",        "a b",          "{x=\"1\"} 2",
					    "a{x=1} 2", "a{x=\"1} 2",   "a{x=\"1\" 2",
					    "# TYPE",   "a{le=\"x\"} 2"};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
		struct daosctl_metrics                       m;
		struct fault                                 f = FAULT_INIT;

		assert_int_equal(ctl_arena_new(&a), 0);
		assert_int_equal(read_text(texts[i], a, &m, &f), -EBADMSG);
		assert_non_null(strstr(f.description, "line 1"));
	}
}

static void
test_no_memory(void **state)
{
	long n = 0;

	if (!alloc_fault_works())
		skip();
	do {
		struct ctl_arena      *a = NULL;
		struct daosctl_metrics m;
		int                    r;

		alloc_fault_begin(++n);
		r = ctl_arena_new(&a);
		if (r == 0)
			r = read_text(page, a, &m, NULL);
		(void)ctl_arena_free(a);
		assert_int_equal(alloc_fault_end(), 0);
		assert_int_equal(r, alloc_fault_happened() ? -ENOMEM : 0);
	} while (alloc_fault_happened());
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_samples_find_their_metric),
	    cmocka_unit_test(test_lines_that_are_none),
	    cmocka_unit_test(test_no_memory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
