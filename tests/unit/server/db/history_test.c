/* Which copy of the system database counts when replicas disagree. tests/sim runs the rule in sequences. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "server/db/history.h"

#define N 3

enum { OLD = 1, NEW, SIBLING, FOREIGN };
enum { LEADS = 1, CHANGED = 2, CHOSEN = 4, STRANGER = 8, UNUSED = 16, SUPERSEDED = 32 };

#define SEEN_NS 50 /* the last change that the recoveries saw */

struct row {
	uint64_t    generation;
	const char *voters;
	unsigned    flags;
};

/* NEW and SIBLING are recoveries of OLD. Their clocks are behind. */
static struct srv_copy
copy(uint64_t host, struct row r)
{
	struct srv_copy c = {.host   = host,
			     .leader = (r.flags & LEADS) != 0 ? (uint64_t)(r.voters[0] - '0') : 0,
			     .admin_ns =
				 (r.flags & UNUSED) != 0 ? 0 : SEEN_NS + ((r.flags & CHANGED) != 0),
			     .is_superseded = (r.flags & SUPERSEDED) != 0,
			     .chosen        = (r.flags & CHOSEN) != 0,
			     .names_us      = (r.flags & STRANGER) == 0};

	c.generation = (struct sys_generation){.id        = r.generation,
					       .system_id = r.generation == FOREIGN ? FOREIGN : OLD,
					       .started_ns = 100 - r.generation};
	if (r.generation == NEW || r.generation == SIBLING)
		sys_generation_add_replaced(&c.generation, OLD, SEEN_NS);
	for (const char *v = r.voters; *v != '\0'; v++)
		c.voters[c.n_voters++] = (uint64_t)(*v - '0');
	return c;
}

/* For each replica: x, it discards its copy; s, it serves; c, it serves in a conflict; f, it is fenced. */
static char
outcome(const struct row *rows, size_t n, size_t self)
{
	struct srv_copy copies[N];
	bool            conflict = false;

	for (size_t i = 0; i < n; i++)
		copies[i] = copy(((self + i) % n) + 1, rows[(self + i) % n]);
	if (srv_history_must_discard(copies, n, 0).winner != NULL)
		return 'x';
	if (!srv_history_may_serve(copies, n, N))
		return 'f';
	for (size_t i = 1; i < n; i++)
		conflict = conflict || srv_history_conflict(copies, n, i);
	return conflict ? 'c' : 's';
}

static void
the_right_copies_are_set_aside(void **state)
{
	const struct row old = {OLD, "123", 0}, led = {OLD, "123", LEADS};
	const struct row used = {OLD, "123", LEADS | CHANGED}, restarted = {OLD, "123", CHANGED};
	const struct {
		const char *name;
		const char *want;
		struct row  rows[N];
	} cases[] = {
	    {"all agree", "sss", {led, led, led}},
	    {"a recovery", "xxs", {old, old, {NEW, "3", LEADS}}},
	    {"the old replicas have elected a leader", "xxs", {led, led, {NEW, "3", LEADS}}},
	    {"they have been changed since", "ccf", {used, used, {NEW, "3", LEADS}}},
	    {"and restarted", "ccf", {restarted, restarted, {NEW, "3", LEADS}}},
	    {"only one of them has the change", "ccf", {old, restarted, {NEW, "3", LEADS}}},
	    {"the recovery is chosen", "xxf", {used, used, {NEW, "3", LEADS | CHOSEN}}},
	    {"a replaced replica is listed again",
	     "fc",
	     {{OLD, "1", LEADS | CHANGED | SUPERSEDED}, {NEW, "2", LEADS}}},
	    {"two recoveries", "ff", {{NEW, "1", LEADS}, {SIBLING, "2", LEADS}}},
	    {"both are chosen", "ff", {{NEW, "1", LEADS | CHOSEN}, {SIBLING, "2", LEADS | CHOSEN}}},
	    {"a majority is rolled back", "xxs", {led, led, {NEW, "123", 0}}},
	    {"a former test host", "cc", {{OLD, "1", LEADS}, {FOREIGN, "2", LEADS}}},
	    {"a format while the others were down", "ccf", {led, led, {FOREIGN, "3", LEADS}}},
	    {"nothing was done with that format",
	     "ccf",
	     {led, led, {FOREIGN, "3", LEADS | UNUSED}}},
	    {"a replica missed the format",
	     "ccf",
	     {{FOREIGN, "12", LEADS}, {FOREIGN, "12", LEADS}, old}},
	    {"the new majority has no leader",
	     "ccf",
	     {{FOREIGN, "12", 0}, {FOREIGN, "12", 0}, old}},
	    {"a directory from before the growth",
	     "fcc",
	     {{OLD, "1", LEADS}, {OLD, "231", LEADS}, {OLD, "231", LEADS}}},
	    {"a reused host",
	     "ss",
	     {{OLD, "1", LEADS | STRANGER}, {FOREIGN, "2", LEADS | STRANGER | CHOSEN}}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		size_t n          = strlen(cases[i].want);
		char   got[N + 1] = "";

		for (size_t k = 0; k < n; k++)
			got[k] = outcome(cases[i].rows, n, k);
		if (strcmp(got, cases[i].want) != 0)
			fail_msg("%s: %s instead of %s", cases[i].name, got, cases[i].want);
	}
}

static void
a_copy_that_is_kept_says_why(void **state)
{
	const struct {
		const char *reason; /* NULL: there is nothing to explain */
		struct row  own, other;
	} cases[] = {
	    {NULL, {OLD, "12", 0}, {OLD, "12", 0}},
	    {"did not see", {OLD, "12", CHANGED}, {NEW, "2", LEADS}},
	    {"chose it", {OLD, "12", CHOSEN}, {NEW, "2", LEADS}},
	    {"none was chosen", {NEW, "1", LEADS}, {SIBLING, "2", LEADS}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct srv_copy    copies[] = {copy(1, cases[i].own), copy(2, cases[i].other)};
		struct srv_discard d        = srv_history_must_discard(copies, 2, 0);

		assert_null(d.winner);
		assert_int_equal(d.keep_reason == NULL, cases[i].reason == NULL);
		if (cases[i].reason != NULL)
			assert_non_null(strstr(d.keep_reason, cases[i].reason));
	}
}

static void
a_majority_decides_between_checksums(void **state)
{
	struct srv_copy copies[N];

	for (size_t i = 0; i < N; i++) {
		copies[i]               = copy(i + 1, (struct row){OLD, "123", 0});
		copies[i].generation    = (struct sys_generation){0};
		copies[i].checksum_kind = 1;
	}
	copies[1].checksum = 7;
	assert_int_equal(srv_history_content(copies, N), SRV_CONTENT_GOOD);
	assert_int_equal(srv_history_content(copies, 2), SRV_CONTENT_DISPUTED);
	copies[2].checksum = 7;
	assert_int_equal(srv_history_content(copies, N), SRV_CONTENT_OUTVOTED);
	copies[2].host = 9; /* a clone has no vote */
	assert_int_equal(srv_history_content(copies, N), SRV_CONTENT_DISPUTED);
	copies[2].host         = 3;
	copies[0].data_version = 1000; /* restored by a release without generations */
	assert_int_equal(srv_history_content(copies, N), SRV_CONTENT_DISPUTED);
	copies[1].applied_index = 5;
	copies[2].checksum_kind = 2;
	assert_int_equal(srv_history_content(copies, N), SRV_CONTENT_GOOD);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_right_copies_are_set_aside),
	    cmocka_unit_test(a_copy_that_is_kept_says_why),
	    cmocka_unit_test(a_majority_decides_between_checksums),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
