/* Which copy of the system database counts: tables of what three replicas may report. */
#include "server/db/history.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define N 3

/* A copy of the generation that started at that time. Lineage 0 is that of generation 0. */
static struct srv_copy
copy(enum sys_origin origin, uint64_t started, uint64_t lineage, size_t voters, uint64_t changed)
{
	return (struct srv_copy){.generation = {.id         = started,
						.lineage    = lineage,
						.started_ns = started,
						.origin     = origin},
				 .admin_ns   = changed,
				 .n_voters   = voters,
				 .n_replicas = N,
				 .names_us   = true};
}

static struct srv_copy
provisional(struct srv_copy c)
{
	c.generation.provisional = true;
	return c;
}

static void
the_right_copies_are_set_aside(void **state)
{
	const struct srv_copy old       = copy(SYS_ORIGIN_FORMAT, 0, 0, 3, 10);
	const struct srv_copy written   = copy(SYS_ORIGIN_FORMAT, 0, 0, 3, 50);
	const struct srv_copy recovered = copy(SYS_ORIGIN_RECOVER, 20, 0, 1, 0);
	const struct srv_copy again     = copy(SYS_ORIGIN_RESTORE, 30, 0, 1, 0);
	const struct srv_copy alone     = copy(SYS_ORIGIN_FORMAT, 40, 40, 1, 0);
	const struct srv_copy pair      = copy(SYS_ORIGIN_FORMAT, 40, 40, 2, 0);
	const struct {
		const char     *name;
		const char     *yields; /* for each replica that answers: x or - */
		struct srv_copy copies[N];
	} rows[] = {
	    {"one generation", "---", {old, old, written}},
	    {"recovery", "x-x", {old, recovered, old}},
	    {"restore on a blank host", "xx-", {old, old, copy(SYS_ORIGIN_RESTORE, 20, 20, 1, 0)}},
	    {"write after the recovery, one replica lags", "-x-", {written, recovered, old}},
	    {"two recoveries", "x-x", {recovered, again, old}},
	    {"two recoveries, the first is used",
	     "-xx",
	     {copy(SYS_ORIGIN_RECOVER, 20, 0, 1, 35), again, old}},
	    {"format of one replica", "x--", {alone, old, old}},
	    {"format while the others were down", "x-", {provisional(alone), old}},
	    {"format while a majority was blank", "-x", {alone, old}},
	    {"a replica missed the format", "--x", {provisional(pair), provisional(pair), old}},
	    {"it missed the format and had a fast clock", "--x", {pair, pair, written}},
	    {"a directory from a younger system",
	     "--x",
	     {old, old, copy(SYS_ORIGIN_FORMAT, 40, 40, 3, 0)}},
	    {"two minorities", "--", {old, copy(SYS_ORIGIN_FORMAT, 40, 40, 3, 0)}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		size_t n = strlen(rows[i].yields);

		for (size_t k = 0; k < n; k++)
			if ((srv_history_winner(rows[i].copies, n, k) != NULL) !=
			    (rows[i].yields[k] == 'x'))
				fail_msg("%s: replica %zu", rows[i].name, k);
	}
}

static void
a_host_of_another_system_has_no_say(void **state)
{
	struct srv_copy copies[] = {copy(SYS_ORIGIN_FORMAT, 10, 10, 3, 0),
				    copy(SYS_ORIGIN_RECOVER, 40, 30, 1, 0)};

	assert_non_null(srv_history_winner(copies, 2, 0));
	copies[1].names_us = false;
	assert_null(srv_history_winner(copies, 2, 0));
}

static void
a_majority_decides_between_checksums(void **state)
{
	struct srv_copy copies[N];

	for (size_t i = 0; i < N; i++) {
		copies[i]               = copy(SYS_ORIGIN_FORMAT, 0, 0, 3, 0);
		copies[i].checksum_kind = 1;
	}
	copies[1].checksum = 7;
	assert_int_equal(srv_history_content(copies, N), SRV_CONTENT_GOOD);
	assert_int_equal(srv_history_content(copies, 2), SRV_CONTENT_DISPUTED);
	copies[2].checksum = 7;
	assert_int_equal(srv_history_content(copies, N), SRV_CONTENT_OUTVOTED);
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
	    cmocka_unit_test(a_host_of_another_system_has_no_say),
	    cmocka_unit_test(a_majority_decides_between_checksums),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
