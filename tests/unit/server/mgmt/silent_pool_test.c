/* Only a pool without a majority of its service ranks may be given up. */
#include "server/mgmt/silent_pool.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define UUID "11111111-2222-4333-8444-555555555555"

static struct fault fault;

/* Rank 0 is replaced. */
static const char *
advice_with(size_t n_running)
{
	struct sys_engine_view engines[] = {{.rank = 0}, {.rank = 1}, {.rank = 2}};
	struct sys_host_view   host      = {.engines = {.v = engines, .n = n_running}};
	struct sys_pool        pool      = {.uuid       = {UUID},
					    .label      = TEXT("tank"),
					    .replicas   = (uint32_t[]){0, 1, 2},
					    .n_replicas = 3};

	(void)fault_plain(&fault, -EIO, "no answer");
	srv_advise_on_silent_pool(&fault, &pool, &host, 1, 0);
	return fault.resolution;
}

static void
a_pool_with_a_majority_is_waited_for(void **state)
{
	const char *text = advice_with(3);

	assert_non_null(strstr(text, "2 of the 3 service ranks of pool tank run"));
	assert_null(strstr(text, "destroy"));
}

static void
a_pool_without_one_is_destroyed_by_its_uuid(void **state)
{
	assert_non_null(
	    strstr(advice_with(2),
		   "pool tank and its data with dmg pool destroy --force --recursive " UUID));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_pool_with_a_majority_is_waited_for),
	    cmocka_unit_test(a_pool_without_one_is_destroyed_by_its_uuid),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
