#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../poolsvc/pool_fixture.h"
#include "embedded/pool_ext.h"
#include "engine/pool_values.h"

static void
expect(const struct ps_state *s, const struct eng_answer *answers, size_t n,
       const char *unavailable, const char *lost, const char *draining)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext  = NULL;
	Mgmt__PoolQueryResp                                resp = MGMT__POOL_QUERY_RESP__INIT;

	assert_int_equal(eng_values_attach(s, answers, n, &resp),
			 *unavailable != '\0' || *lost != '\0');
	assert_int_equal(pool_ext_read(&resp.base, &ext), 0);
	assert_string_equal(ext->values->unavailable->ranks, unavailable);
	assert_int_equal(ext->values->unavailable->container_count, *unavailable != '\0');
	assert_string_equal(ext->values->lost->ranks, lost);
	assert_string_equal(ext->values->draining_ranks, draining);
	pool_ext_clear(&resp.base);
}

static void
answers_and_the_map_decide(void **state)
{
	Eng__TargetSpace good = ENG__TARGET_SPACE__INIT, target = ENG__TARGET_SPACE__INIT;
	Eng__ShardResp healthy = {.n_targets = 2, .targets = (Eng__TargetSpace *[]){&good, &good}};
	Eng__ShardResp varied = {.n_targets = 2, .targets = (Eng__TargetSpace *[]){&good, &target}};
	struct eng_answer answers[] = {{0, 0, &healthy}, {1, 0, &varied}, {2, 0, &healthy}};
	struct ps_state   s;

	assert_int_equal(pool_found(&s), 0);
	expect(&s, answers, 2, "", "", ""); /* no container, no values */
	assert_int_equal(pool_connect(&s, UUID(1), "h1", "bob@", PS_ACCESS_READ_WRITE), 0);
	assert_int_equal(pool_add_cont(&s, UUID(1), UUID(5), "box"), 0);
	expect(&s, answers, 3, "", "", "");
	expect(&s, answers, 2, "2", "", "");
	target.device_unavailable = true;
	expect(&s, answers, 3, "1", "", "");
	answers[0].status = -DER_NONEXIST;
	answers[2].status = -DER_TIMEDOUT;
	expect(&s, answers, 3, "1-2", "0", "");
	ps_map_rank(&s.pool.map, 0)->targets.v[0].state = PS_TARGET_DOWN;
	ps_map_rank(&s.pool.map, 2)->targets.v[0].state = PS_TARGET_DRAIN;
	expect(&s, NULL, 0, "0", "", "2");
	ps_state_fini(&s);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(answers_and_the_map_decide),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
