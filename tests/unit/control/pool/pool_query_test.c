/* A pool keeps its whole answer, whoever owns its memory. */
#include "control/pool/pool_answer.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "alloc_fault.h"
#include "control/pool/pool_wire.h"
#include "embedded/pool_ext.h"

/* It has no status of a rebuild. No member of the public struct has its `leader`. */
static Mgmt__PoolQueryResp answer = MGMT__POOL_QUERY_RESP__INIT;

static int
setup(void **state)
{
	Embedded__PoolExtension ext    = EMBEDDED__POOL_EXTENSION__INIT;
	Embedded__PoolValues    values = EMBEDDED__POOL_VALUES__INIT;

	values.copies = 1;
	ext.values    = &values;
	answer.leader = 7;
	return pool_ext_add(&answer.base, &ext);
}

static int
teardown(void **state)
{
	pool_ext_clear(&answer.base);
	return 0;
}

static void
assert_kept(const struct daosctl_pool *p)
{
	assert_null(p->rebuild);
	assert_ptr_not_equal(ctl_pool_answer(p), &answer);
	assert_int_equal(ctl_pool_answer(p)->leader, 7);
	assert_non_null(daosctl_pool_get_values(p));
	assert_int_equal(daosctl_pool_get_values(p)->copies, 1);
}

static void
a_pool_has_its_answer_until_it_is_released(void **state)
{
	struct daosctl_pool p;

	assert_int_equal(ctl_pool_init(&p, &answer), 0);
	assert_kept(&p);
	daosctl_pool_fini(&p);
	assert_int_equal(ctl_pool_answer(&p)->leader, 0);
	assert_null(daosctl_pool_get_values(&p));
	daosctl_pool_fini(&p);
}

static void
the_copy_of_a_listed_pool_does_not_release_the_list(void **state)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *list   = NULL;
	struct daosctl_pool                          listed = {0}, copy;

	assert_int_equal(ctl_arena_new(&list), 0);
	assert_int_equal(ctl_pool_take(list, &answer, &listed), 0);
	copy = listed;
	assert_kept(&copy);
	daosctl_pool_fini(&copy);
	assert_kept(&listed);
}

static void
a_lack_of_memory_leaks_nothing(void **state)
{
	long n = 0;

	if (!alloc_fault_works())
		skip();
	do {
		struct daosctl_pool p = {0};
		int                 r;

		alloc_fault_begin(++n);
		r = ctl_pool_init(&p, &answer);
		daosctl_pool_fini(&p);
		assert_int_equal(alloc_fault_end(), 0);
		assert_int_equal(r != 0, alloc_fault_happened());
	} while (alloc_fault_happened());
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_pool_has_its_answer_until_it_is_released),
	    cmocka_unit_test(the_copy_of_a_listed_pool_does_not_release_the_list),
	    cmocka_unit_test(a_lack_of_memory_leaks_nothing),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
