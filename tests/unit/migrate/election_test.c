/* Which replica converts upstream's database. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "migrate/election.h"

#define LOG(term, index) {.state = MIG_REPLICA_UPSTREAM, .position = {term, index, 100}}
#define VOTE(term, index)                                                                          \
	{.state = MIG_REPLICA_UPSTREAM, .position = {term, index, 100}, .votes_for_us = true}
#define DOWN  {.state = MIG_REPLICA_UNKNOWN}
#define BLANK {.state = MIG_REPLICA_BLANK}
#define OWN(from, version, voters, leads)                                                          \
	{.state        = MIG_REPLICA_NATIVE,                                                       \
	 .generation   = &(struct sys_generation){.origin = SYS_ORIGIN_##from},                    \
	 .data_version = (version),                                                                \
	 .n_voters     = (voters),                                                                 \
	 .is_leader    = (leads)}
#define RESTORED(over)                                                                             \
	{.state      = MIG_REPLICA_NATIVE,                                                         \
	 .generation = &(struct sys_generation){.origin     = SYS_ORIGIN_RESTORE,                  \
						.n_replaces = 1,                                   \
						.replaces   = {over}},                               \
	 .n_voters   = 1,                                                                          \
	 .is_leader  = true}

static void
decides_by_the_logs_of_a_majority(void **state)
{
	static const char *const addresses[] = {"b", "c", "a", "d", "e"};
	struct {
		const char        *name;
		enum mig_step      step;
		size_t             n;
		struct mig_replica replicas[5];
	} cases[] = {
	    {"alone", MIG_CONVERT, 1, {VOTE(2, 9)}},
	    {"one of three", MIG_WAIT_MAJORITY, 3, {VOTE(2, 9), DOWN, DOWN}},
	    {"two of five", MIG_WAIT_MAJORITY, 5, {VOTE(2, 9), VOTE(2, 9), DOWN, DOWN, DOWN}},
	    {"three of five", MIG_CONVERT, 5, {VOTE(2, 9), VOTE(2, 9), VOTE(2, 8), DOWN, DOWN}},
	    {"a vote is missing", MIG_CAMPAIGN, 3, {VOTE(2, 9), LOG(2, 8), DOWN}},
	    {"voted for another", MIG_CAMPAIGN, 3, {LOG(2, 9), VOTE(2, 8), DOWN}},
	    {"term before index", MIG_WAIT_PEER, 3, {LOG(2, 9), LOG(3, 5), DOWN}},
	    {"equal logs", MIG_WAIT_PEER, 3, {LOG(2, 9), DOWN, LOG(2, 9)}},
	    {"blank is no witness", MIG_WAIT_MAJORITY, 3, {VOTE(2, 9), BLANK, DOWN}},
	    {"nor is an empty log", MIG_WAIT_MAJORITY, 3, {VOTE(2, 9), VOTE(0, 0), DOWN}},
	    {"the only copy", MIG_CONVERT, 3, {VOTE(2, 9), BLANK, BLANK}},
	    {"converted", MIG_FOLLOW, 3, {LOG(2, 9), OWN(TAKEOVER, 101, 1, true), DOWN}},
	    {"no leader yet",
	     MIG_WAIT_PEER,
	     3,
	     {VOTE(2, 9), VOTE(2, 9), OWN(TAKEOVER, 101, 1, false)}},
	    {"missed the export",
	     MIG_CONVERT,
	     3,
	     {VOTE(2, 9), VOTE(2, 9), OWN(TAKEOVER, 50, 3, false)}},
	    {"an abandoned conversion",
	     MIG_CONVERT,
	     3,
	     {VOTE(2, 9), VOTE(2, 9), OWN(TAKEOVER, 0, 1, true)}},
	    {"a majority elects",
	     MIG_WAIT_MAJORITY,
	     3,
	     {VOTE(2, 9), OWN(TAKEOVER, 5, 2, false), OWN(TAKEOVER, 5, 2, false)}},
	    {"restored over it",
	     MIG_FOLLOW,
	     3,
	     {LOG(2, 9), RESTORED(SYS_GENERATION_UPSTREAM), DOWN}},
	    {"restored before the export", MIG_CONVERT, 3, {VOTE(2, 9), VOTE(2, 9), RESTORED(7)}},
	    {"formatted alone", MIG_WAIT_MAJORITY, 3, {LOG(2, 9), OWN(FORMAT, 101, 1, true), DOWN}},
	    {"exported alone", MIG_FOLLOW, 3, {LOG(1, 9), OWN(FORMAT, 50, 3, true), DOWN}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		for (size_t k = 0; k < ARRAY_SIZE(addresses); k++)
			cases[i].replicas[k].address = addresses[k];
		if (mig_decide(cases[i].replicas, cases[i].n).step != cases[i].step)
			fail_msg("%s", cases[i].name);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(decides_by_the_logs_of_a_majority)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
