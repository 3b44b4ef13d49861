/* The Prometheus text of a program's own metrics. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "telemetry/page.h"

static void
families_have_one_header_and_need_a_sample(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct tm_page                       p   = {.out = &out};

	tm_page_family(&p, "empty", "gauge", "Nothing.");
	tm_page_family(&p, "a", "gauge", "A.");
	tm_page_sample(&p, TM_LABELS("x", "1", "y", ""), 0.5);
	tm_page_sample(&p, TM_LABELS("x", "2", "y", "z"), 9007199254740992.0);
	tm_page_counter(&p, "b_total", "B.", 3);
	assert_string_equal(strbuf_str(&out), "# HELP a A.\n# TYPE a gauge\n"
					      "a{x=\"1\",y=\"\"} 0.5\n"
					      "a{x=\"2\",y=\"z\"} 9007199254740992\n"
					      "# HELP b_total B.\n# TYPE b_total counter\n"
					      "b_total 3\n");
}

static void
label_values_cannot_break_the_page(void **state)
{
	static const char *const rows[][2] = {
	    {"a\"} 1", "a{x=\"a\\\"} 1\"} 1\n"},
	    {"a\\", "a{x=\"a\\\\\"} 1\n"},
	    {"a\nb 2", "a{x=\"a\\\\nb 2\"} 1\n"},
	    {"\xff\x1b", "a{x=\"\\\\xff\\\\x1b\"} 1\n"},
	    {"caf\xc3\xa9", "a{x=\"caf\xc3\xa9\"} 1\n"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
		struct tm_page p = {.out = &out, .name = "a", .header_written = true};

		tm_page_sample(&p, TM_LABELS("x", rows[i][0]), 1);
		assert_string_equal(strbuf_str(&out), rows[i][1]);
	}
}

static void
histogram_buckets_are_cumulative_and_inclusive(void **state)
{
	static const char *const lines[] = {
	    "h_bucket{m=\"x\",le=\"0.00025\"} 1\n",
	    "h_bucket{m=\"x\",le=\"0.0005\"} 2\n",
	    "h_bucket{m=\"x\",le=\"60\"} 2\n",
	    "h_bucket{m=\"x\",le=\"+Inf\"} 3\n",
	    "h_sum{m=\"x\"} 64\n",
	    "h_count{m=\"x\"} 3\n",
	    "h_bucket{le=\"+Inf\"} 3\nh_sum 64\nh_count 3\n",
	};
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct tm_page                       p   = {.out = &out};
	struct histogram                     h   = {0};

	histogram_add(&h, 250000);
	histogram_add(&h, 250001);
	histogram_add(&h, 64000000000 - 500001);
	tm_page_family(&p, "h", "histogram", "H.");
	tm_page_histogram(&p, TM_LABELS("m", "x"), &h);
	tm_page_histogram(&p, NULL, &h);
	for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
		if (strstr(strbuf_str(&out), lines[i]) == NULL)
			fail_msg("no `%s` in:\n%s", lines[i], strbuf_str(&out));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(families_have_one_header_and_need_a_sample),
	    cmocka_unit_test(label_values_cannot_break_the_page),
	    cmocka_unit_test(histogram_buckets_are_cumulative_and_inclusive),
	};

	return cmocka_run_group_tests_name("page", tests, NULL, NULL);
}
