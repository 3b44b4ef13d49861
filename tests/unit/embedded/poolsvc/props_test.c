#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "poolsvc/props.h"

struct fixture {
	struct ps_props  props;
	struct ps_access access;
};

static void
begin(struct fixture *x)
{
	memset(x, 0, sizeof(*x));
	ps_props_default(&x->props);
	assert_int_equal(ps_access_default(false, &x->access), 0);
}

/* Each number by itself: what is stored, or the status. */
static void
each_has_its_range(void **state)
{
	static const struct {
		uint32_t number;
		uint64_t value;
		int64_t  want;
	} rows[] = {
	    {3, 100, 100},
	    {3, 101, -DER_INVAL},
	    {4, 5, 5},
	    {5, 4, 4},
	    {5, 5, -DER_INVAL},
	    {9, 4096, 4096},
	    {9, 4095, -DER_INVAL},
	    {9, 4100, -DER_INVAL},
	    {9, 4128, 4128},
	    {9, MIB + 32, -DER_INVAL},
	    {10, 0, 0},
	    {11, 4, 4},
	    {11, 5, -DER_INVAL},
	    {12, 0, -DER_INVAL},
	    {13, 7, 7},
	    {14, 5, -DER_INVAL},
	    {15, 2, 2},
	    {15, 3, -DER_INVAL},
	    {16, 3, -DER_INVAL},
	    {17, 1, 1},
	    {19, 5, -DER_INVAL},
	    {21, 200, 200},
	    {21, 201, -DER_INVAL},
	    {22, 3, -DER_INVAL},
	    {23, 0, 1},
	    {23, 1 << 21, 1 << 20},
	    {24, 1, 10},
	    {24, 99, 75},
	    {25, 3, -DER_INVAL},
	    {26, 2, -DER_INVAL},
	    {27, 59, -DER_INVAL},
	    {27, 600, 600},
	    {0, 0, -DER_INVAL},
	    {2, 0, -DER_INVAL},
	    {8, 0, -DER_INVAL},
	    {28, 0, -DER_INVAL},
	    {1, 5, -DER_INVAL},
	    {UINT32_MAX, 0, -DER_INVAL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct ps_prop_value v = {.number = rows[i].number, .value = rows[i].value};
		struct fixture       x;
		int64_t              r;

		begin(&x);
		r = ps_props_set(&x.props, &x.access, &v, 1, false, NULL);
		if (r == 0)
			r = (int64_t)x.props.number[v.number];
		if (r != rows[i].want)
			fail_msg("property %u = %lu: %ld", v.number, v.value, r);
		ps_access_fini(&x.access);
	}
}

static void
all_or_none(void **state)
{
	struct ps_prop_value good[] = {
	    {1, "tank", 0}, {6, "bob@", 0}, {7, "dev@", 0}, {5, NULL, 2}};
	struct ps_prop_value bad[]   = {{1, "other", 0}, {6, "al@", 0}, {5, NULL, 9}};
	struct ps_prop_value twice[] = {{5, NULL, 1}, {5, NULL, 1}};
	struct ps_prop_value texts[] = {{5, "lazy", 0}};
	struct ps_prop_value label[] = {{1, "no blanks", 0}};
	struct fixture       x;

	begin(&x);
	assert_int_equal(ps_props_set(&x.props, &x.access, good, 4, true, NULL), 0);
	assert_int_equal(ps_props_set(&x.props, &x.access, bad, 3, false, NULL), -DER_INVAL);
	assert_int_equal(ps_props_set(&x.props, &x.access, twice, 2, false, NULL), -DER_INVAL);
	assert_int_equal(ps_props_set(&x.props, &x.access, texts, 1, false, NULL), -DER_INVAL);
	assert_int_equal(ps_props_set(&x.props, &x.access, label, 1, false, NULL), -DER_INVAL);
	assert_string_equal(x.props.label, "tank");
	assert_string_equal(x.access.owner, "bob@");
	assert_string_equal(x.access.owner_group, "dev@");
	assert_int_equal(x.props.number[5], 2);
	ps_access_fini(&x.access);
}

static void
versions_are_not_given_at_create(void **state)
{
	static const uint32_t versions[] = {14, 15, 20};
	struct fixture        x;

	begin(&x);
	for (size_t i = 0; i < ARRAY_SIZE(versions); i++) {
		struct ps_prop_value v = {.number = versions[i], .value = 1};

		assert_int_equal(ps_props_set(&x.props, &x.access, &v, 1, true, NULL), -DER_INVAL);
		assert_int_equal(ps_props_set(&x.props, &x.access, &v, 1, false, NULL), 0);
	}
	ps_access_fini(&x.access);
}

static void
properties_without_effect_are_known(void **state)
{
	struct ps_props p;

	ps_props_default(&p);
	assert_int_equal(p.number[PS_PROP_RD_FAC], 0);
	for (uint32_t i = 0; i <= PS_PROP_MAX; i++)
		assert_int_equal(ps_prop_without_effect(i, 2) != NULL,
				 ps_prop_is_number(i) && i != PS_PROP_SVC_RF);
	assert_null(ps_prop_without_effect(PS_PROP_RD_FAC, 0));
	assert_null(ps_prop_without_effect(PS_PROP_SCRUB, 0));
	assert_null(ps_prop_without_effect(PS_PROP_SELF_HEAL, PS_HEAL_EXCLUDE));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(each_has_its_range),
	    cmocka_unit_test(all_or_none),
	    cmocka_unit_test(versions_are_not_given_at_create),
	    cmocka_unit_test(properties_without_effect_are_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
