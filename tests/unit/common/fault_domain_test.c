/* Fault domains; forms are covered by the case tables. */
#include "common/fault_domain.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/str.h"

static struct fault_domain *
parse(const char *text)
{
	struct fault_domain *d = NULL;

	assert_int_equal(fault_domain_parse(text, &d, NULL), 0);
	return d;
}

static void
test_no_domain_is_not_the_root(void **state)
{
	struct fault_domain *root = parse("/"), *none = parse("(nil)");

	assert_null(none);
	assert_non_null(root);
	assert_int_equal(fault_domain_n_levels(root), 0);
	assert_null(fault_domain_level_text(none, 0));
	root = fault_domain_free(root);
}

static void
test_too_deep_is_refused(void **state)
{
	struct strbuf        text = STRBUF_INIT;
	struct fault_domain *d    = NULL;

	for (int i = 0; i <= FAULT_DOMAIN_MAX_LEVELS; i++)
		strbuf_add(&text, "/a");
	assert_int_equal(fault_domain_parse(strbuf_str(&text), &d, NULL), -EINVAL);
	text.s[text.len - 2] = '\0';
	assert_int_equal(fault_domain_parse(strbuf_str(&text), &d, NULL), 0);
	assert_int_equal(fault_domain_n_levels(d), FAULT_DOMAIN_MAX_LEVELS);
	d = fault_domain_free(d);
	strbuf_fini(&text);
}

static void
test_levels_are_normalised(void **state)
{
	struct fault_domain *d = parse("/rack=R1/node=\"N 2\"");

	assert_true(fault_domain_has_labels(d));
	assert_string_equal(fault_domain_level_text(d, 0), "rack=r1");
	assert_string_equal(fault_domain_level_text(d, 1), "node=n 2");
	assert_null(fault_domain_level_text(d, 2));
	d = fault_domain_free(d);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_no_domain_is_not_the_root),
	    cmocka_unit_test(test_too_deep_is_refused),
	    cmocka_unit_test(test_levels_are_normalised),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
