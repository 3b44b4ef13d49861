/* Only a pool without a majority of its service ranks may be given up. */
#include "server/mgmt/silent_pool.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define UUID "11111111-2222-4333-8444-555555555555"

static struct fault fault;

/* Rank 0 is replaced, but is not known to be dead yet. */
static const char *
advice_with(enum sys_member_state third)
{
	struct sys_member        ranks[] = {{.rank = 0, .state = SYS_MEMBER_JOINED},
					    {.rank = 1, .state = SYS_MEMBER_JOINED},
					    {.rank = 2, .state = third}};
	const struct sys_member *list[]  = {&ranks[0], &ranks[1], &ranks[2]};
	struct sys_pool          pool    = {.uuid       = {UUID},
					    .label      = TEXT("tank"),
					    .replicas   = (uint32_t[]){0, 1, 2},
					    .n_replicas = 3};

	(void)fault_plain(&fault, -EIO, "no answer");
	srv_advise_on_silent_pool(&fault, &pool, &(struct sys_members){.v = list, .n = 3}, 0);
	return fault.resolution;
}

static void
a_pool_with_a_majority_is_waited_for(void **state)
{
	const char *text = advice_with(SYS_MEMBER_JOINED);

	assert_non_null(strstr(text, "2 of the 3 service ranks of pool tank run"));
	assert_null(strstr(text, "destroy"));
}

static void
a_pool_without_one_is_destroyed_by_its_uuid(void **state)
{
	assert_non_null(
	    strstr(advice_with(SYS_MEMBER_EXCLUDED),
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
