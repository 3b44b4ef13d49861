/* Storms of events become summaries. */
#include "server/eventlog/limiter.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static bool
offer(struct srv_limiter *l, const char *id, const char *message, unsigned n, uint64_t now_ms)
{
	Admin__Event e = ADMIN__EVENT__INIT;
	char         rank[16];
	char         host[32];

	(void)snprintf(rank, sizeof(rank), "%u", n);
	(void)snprintf(host, sizeof(host), "node%u", n % 100);
	e.id           = srv_record_text(id);
	e.message      = srv_record_text(message);
	e.is_protected = message != NULL;
	e.ranks        = rank;
	e.host         = host;
	e.count        = 1;
	e.severity     = n == 500 ? SRV_SEV_ERROR : SRV_SEV_NOTICE;
	return srv_limiter_admit(l, &e, now_ms);
}

static void
test_the_death_of_all_ranks_is_one_summary(void **state)
{
	struct srv_limiter l      = {.burst = 4, .interval_ms = 1000};
	unsigned           passed = 0;
	Admin__Event      *e;

	for (unsigned rank = 0; rank < 65536; rank++)
		passed += offer(&l, "engine_died", NULL, rank, 0);
	assert_int_equal(passed, 4);
	assert_true(offer(&l, "another", NULL, 0, 0));
	assert_null(srv_limiter_take(&l, SRV_SUMMARY_MS - 1));
	e = srv_limiter_take(&l, SRV_SUMMARY_MS);
	assert_non_null(e);
	assert_int_equal(e->count, 65532);
	assert_int_equal(e->severity, SRV_SEV_ERROR);
	assert_string_equal(e->ranks, "4-65535");
	assert_string_equal(e->host, "node[0-99]");
	assert_false(srv_limiter_has_summary(&l));
	(void)srv_record_free(e);
	srv_limiter_fini(&l);
}

static void
test_a_loop_passes_at_the_rate(void **state)
{
	struct srv_limiter l      = {.burst = 4, .interval_ms = 1000};
	unsigned           passed = 0;

	for (uint64_t now_ms = 0; now_ms <= 10000; now_ms += 10)
		passed += offer(&l, "engine_died", NULL, 1, now_ms);
	assert_int_equal(passed, 14);
	srv_limiter_fini(&l);
}

static void
test_only_equal_changes_are_folded(void **state)
{
	struct srv_limiter l = {.burst = 1, .interval_ms = 1000};
	char               message[16];

	assert_true(offer(&l, "storage_format", "reformat", 1, 0));
	assert_false(offer(&l, "storage_format", "reformat", 2, 0));
	for (unsigned i = 0; i < 1000; i++) {
		(void)snprintf(message, sizeof(message), "set=%u", i);
		assert_true(offer(&l, "system_set_attr", message, 0, 0));
	}
	assert_true(offer(&l, "engine_died", NULL, 1, 0));
	assert_false(offer(&l, "engine_died", NULL, 1, 0));
	srv_limiter_fini(&l);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_the_death_of_all_ranks_is_one_summary),
	    cmocka_unit_test(test_a_loop_passes_at_the_rate),
	    cmocka_unit_test(test_only_equal_changes_are_folded),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
