/* Whether a replica begins a database: the table of what the others may say. */
#include "server/db/begin.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void
test_table(void **state)
{
	static const struct {
		const char            *name;
		struct srv_begin_view  v;
		enum srv_begin_verdict want;
	} rows[] = {
	    {"it has a database", {.found = SYS_DB_GROUP, .n_away = 2}, SRV_BEGIN_AS_IT_IS},
	    {"new system, others wait for a format too",
	     {.is_bootstrap = true, .is_fresh = true},
	     SRV_BEGIN_ANEW},
	    {"new system, others are not there yet",
	     {.is_bootstrap = true, .is_fresh = true, .n_away = 2},
	     SRV_BEGIN_ANEW},
	    {"new system, it is not this one's to begin", {.is_fresh = true}, SRV_BEGIN_AS_IT_IS},
	    {"formatted before, nobody has a database", {.is_bootstrap = true}, SRV_BEGIN_ANEW},
	    {"formatted before, somebody may have it",
	     {.is_bootstrap = true, .n_away = 1},
	     SRV_BEGIN_ASK},
	    {"others may still mount theirs",
	     {.is_bootstrap = true, .is_fresh = true, .n_starting = 1},
	     SRV_BEGIN_ASK},
	    {"new system, the storage of another is broken",
	     {.is_bootstrap = true, .is_fresh = true, .n_starting = 1, .rounds = 150},
	     SRV_BEGIN_ANEW},
	    {"formatted before, others may take long",
	     {.is_bootstrap = true, .n_starting = 1, .rounds = 1000},
	     SRV_BEGIN_ASK},
	    {"lost, and formatted again: another has it",
	     {.is_bootstrap = true, .is_fresh = true, .n_running = 1, .n_away = 1},
	     SRV_BEGIN_AS_IT_IS},
	    {"forced format of one replica while the others are down",
	     {.is_bootstrap = true, .is_fresh = true, .had_database = true, .n_away = 2},
	     SRV_BEGIN_ASK},
	    {"forced format of two replicas while the third is down",
	     {.is_bootstrap = true,
	      .is_fresh     = true,
	      .had_database = true,
	      .n_away       = 1,
	      .n_blank      = 1},
	     SRV_BEGIN_ANEW},
	    {"reinstalled while the other new replicas are members without a database",
	     {.is_bootstrap = true, .is_fresh = true, .n_blank = 2, .n_members = 2},
	     SRV_BEGIN_ASK},
	    {"its copy was set aside and nobody asked for a format",
	     {.is_bootstrap = true, .had_database = true, .n_blank = 2},
	     SRV_BEGIN_ASK},
	    {"a rank is replaced while a replica is down",
	     {.is_bootstrap   = true,
	      .is_fresh       = true,
	      .is_replacement = true,
	      .n_away         = 1,
	      .n_blank        = 1},
	     SRV_BEGIN_ASK},
	    {"a rank of the only replica is replaced",
	     {.is_bootstrap = true, .is_fresh = true, .is_replacement = true, .has_rank = true},
	     SRV_BEGIN_ASK},
	    {"its engine has a rank, and its list names no other replica",
	     {.is_bootstrap = true, .has_rank = true},
	     SRV_BEGIN_ASK},
	    {"the only replica has moved",
	     {.found = SYS_DB_UNLISTED, .n_voters = 1},
	     SRV_BEGIN_ANEW},
	    {"its old address is starting",
	     {.found = SYS_DB_UNLISTED, .n_voters = 1, .n_starting = 1, .rounds = 5},
	     SRV_BEGIN_REFUSE},
	    {"the others run on",
	     {.found = SYS_DB_UNLISTED, .is_in_group = true, .n_voters = 3, .n_running = 1},
	     SRV_BEGIN_AS_IT_IS},
	    {"it is a clone, and the original runs",
	     {.found = SYS_DB_UNLISTED, .n_voters = 1, .n_running = 1},
	     SRV_BEGIN_REFUSE},
	    {"all replicas have moved, and another was recovered",
	     {.found = SYS_DB_UNLISTED, .has_successor = true, .n_voters = 3, .n_running = 1},
	     SRV_BEGIN_AS_IT_IS},
	    {"the others are silent",
	     {.found = SYS_DB_UNLISTED, .n_voters = 3, .n_away = 2},
	     SRV_BEGIN_ASK},
	    {"a list does not shrink the group",
	     {.found = SYS_DB_UNLISTED, .n_voters = 3, .n_away = 2, .rounds = 5},
	     SRV_BEGIN_REFUSE},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (srv_begin_decide(&rows[i].v) != rows[i].want)
			fail_msg("%s: verdict %d", rows[i].name, (int)srv_begin_decide(&rows[i].v));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
