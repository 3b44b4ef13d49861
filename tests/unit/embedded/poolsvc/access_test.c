#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "poolsvc/access.h"

static void
check(const struct ps_access *a, const char *want)
{
	struct strbuf got = STRBUF_INIT;

	vec_foreach (&a->entries, e) {
		char *text = ace_format(e);

		strbuf_addf(&got, "%s%s", e == a->entries.v ? "" : " ", text);
		free(text);
	}
	assert_string_equal(strbuf_str(&got), want);
	strbuf_fini(&got);
}

#define LIST(...)                                                                                  \
	(char *const *)(const char *const[]){__VA_ARGS__},                                         \
	    sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *)

static void
lists_are_kept_in_order(void **state)
{
	struct ps_access a;

	assert_int_equal(ps_access_default(false, &a), 0);
	assert_string_equal(a.owner, "NOBODY@");
	check(&a, "A::OWNER@:rw A:G:GROUP@:rw");
	assert_int_equal(ps_access_merge(&a, LIST("A::bob@:wr"), NULL), 0);
	check(&a, "A::OWNER@:rw A::bob@:rw A:G:GROUP@:rw");
	assert_int_equal(
	    ps_access_merge(&a, LIST("A::EVERYONE@:r", "A::bob@:r", "A:G:dev@:r", "A::al@:r"), NULL), 0);
	check(&a, "A::OWNER@:rw A::bob@:r A::al@:r A:G:GROUP@:rw A:G:dev@:r A::EVERYONE@:r");
	assert_int_equal(ps_access_replace(&a, LIST("A:G:GROUP@:r", "A::OWNER@:r"), NULL), 0);
	check(&a, "A::OWNER@:r A:G:GROUP@:r");
	ps_access_fini(&a);
}

static void
bad_lists_change_nothing(void **state)
{
	char            *many[2100];
	struct ps_access a;

	assert_int_equal(ps_access_default(false, &a), 0);
	assert_int_equal(ps_access_replace(&a, NULL, 0, NULL), -DER_INVAL);
	assert_int_equal(ps_access_merge(&a, LIST("A::bob@:rw", "A::bob@:r"), NULL), -DER_INVAL);
	assert_int_equal(ps_access_merge(&a, LIST("A::bob@:rw", "nonsense"), NULL), -DER_INVAL);
	for (size_t i = 0; i < ARRAY_SIZE(many); i++)
		many[i] = str_format("A::user%zu@:r", i);
	assert_int_equal(ps_access_merge(&a, many, ARRAY_SIZE(many), NULL), -DER_INVAL);
	for (size_t i = 0; i < ARRAY_SIZE(many); i++)
		free(many[i]);
	check(&a, "A::OWNER@:rw A:G:GROUP@:rw");
	ps_access_fini(&a);
}

static void
entries_are_removed_by_principal(void **state)
{
	struct ps_access a;

	assert_int_equal(ps_access_default(false, &a), 0);
	assert_int_equal(ps_access_merge(&a, LIST("A::x@:rw", "A:G:x@:r"), NULL), 0);
	assert_int_equal(ps_access_remove(&a, "x@"), -DER_INVAL);
	assert_int_equal(ps_access_remove(&a, "u:x"), -DER_INVAL);
	assert_int_equal(ps_access_remove(&a, "U:x@"), -DER_INVAL);
	assert_int_equal(ps_access_remove(&a, "u:y@"), -DER_NONEXIST);
	assert_int_equal(ps_access_remove(&a, "EVERYONE@"), -DER_NONEXIST);
	assert_int_equal(ps_access_remove(&a, "g:x@"), 0);
	check(&a, "A::OWNER@:rw A::x@:rw A:G:GROUP@:rw");
	assert_int_equal(ps_access_remove(&a, "OWNER@"), 0);
	assert_int_equal(ps_access_remove(&a, "GROUP@"), 0);
	check(&a, "A::x@:rw");
	ps_access_fini(&a);
}

static void
the_nearest_entry_counts(void **state)
{
	static char *groups[] = {(char *)"dev@", (char *)"ops@"};
	static const struct {
		const char *acl[4];
		const char *user, *group;
		size_t      n_groups;
		unsigned    want;
	} rows[] = {
	    {{"A::OWNER@:r", "A::me@:rw"}, "me@", "me@", 0, ACE_READ},
	    {{"A::me@:", "A::EVERYONE@:rw"}, "me@", "me@", 0, 0},
	    {{"A::EVERYONE@:r"}, "you@", "you@", 2, ACE_READ},
	    {{"A:G:dev@:r", "A:G:ops@:w", "A::EVERYONE@:rwcd"},
	     "you@",
	     "you@",
	     2,
	     ACE_READ | ACE_WRITE},
	    {{"A:G:GROUP@:r", "A:G:dev@:w"}, "you@", "mine@", 1, ACE_READ | ACE_WRITE},
	    {{"A:G:other@:r"}, "you@", "you@", 2, 0},
	    {{"L:F:you@:rw"}, "you@", "you@", 0, 0},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct ps_access   a   = {.owner = "me@", .owner_group = "mine@"};
		struct ps_identity who = {.user     = rows[i].user,
					  .group    = rows[i].group,
					  .groups   = groups,
					  .n_groups = rows[i].n_groups};
		size_t             n   = 0;

		while (n < 4 && rows[i].acl[n] != NULL)
			n++;
		assert_int_equal(ps_access_replace(&a, (char *const *)rows[i].acl, n, NULL), 0);
		if (ps_access_permissions(&a, &who) != rows[i].want)
			fail_msg("row %zu: %x", i, ps_access_permissions(&a, &who));
		ps_access_fini(&a);
	}
}

static void
an_owner_with_a_domain_matches_in_both_forms(void **state)
{
	static const struct {
		const char *stored, *sent;
		bool        same;
	} rows[] = {
	    {"me@lab@", "me@lab", true},  {"me@lab", "me@lab@", true},   {"me@lab@", "me@lab@", true},
	    {"me@lab@", "me@", false},    {"me@lab@", "me@la", false},   {"me@lab@", "me@lab2", false},
	    {"me@", "me@@", false},       {"me@lab@", "me@lab@@", false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct ps_identity user   = {.user = rows[i].sent};
		struct ps_identity member = {.user = "you@", .group = rows[i].sent};
		struct ps_access   a;

		assert_int_equal(ps_access_default(false, &a), 0);
		(void)snprintf(a.owner, sizeof(a.owner), "%s", rows[i].stored);
		(void)snprintf(a.owner_group, sizeof(a.owner_group), "%s", rows[i].stored);
		assert_int_equal(ps_access_permissions(&a, &user) != 0, rows[i].same);
		assert_int_equal(ps_access_permissions(&a, &member) != 0, rows[i].same);
		ps_access_fini(&a);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(lists_are_kept_in_order),
	    cmocka_unit_test(bad_lists_change_nothing),
	    cmocka_unit_test(entries_are_removed_by_principal),
	    cmocka_unit_test(the_nearest_entry_counts),
	    cmocka_unit_test(an_owner_with_a_domain_matches_in_both_forms),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
