/* The store under a low limit of open files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/resource.h>

#include <cmocka.h>

#include "store_fixture.h"

#define LIMIT 48

static void
set_limit(rlim_t files)
{
	struct rlimit limit;

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	limit.rlim_cur = files;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
}

static void
the_cache_fits_the_limit_and_exhaustion_is_named(void **state)
{
	struct store_fixture x;
	struct store_at      at = store_fixture_at("key");
	int                  r;

	set_limit(LIMIT);
	store_fixture_init(&x);
	for (unsigned i = 0; i < LIMIT / 2; i++) {
		uuid_new(&at.pool);
		assert_int_equal(
		    STORE_CALL(&x, store_shard_create(x.store, &at.pool, 0, STORE_SHARD_MIN, 0, 0,
						      store_fixture_done, &x)),
		    0);
		assert_int_equal(
		    STORE_CALL(&x, store_put(x.store, &at, "v", 1, store_fixture_done, &x)), 0);
	}
	set_limit(3);
	r = store_fixture_create(&x, STORE_SHARD_MIN, 0);
	set_limit(LIMIT);
	assert_int_equal(r, -EMFILE);
	assert_non_null(strstr(x.report, "(EMFILE): the limit is 3"));
	store_fixture_fini(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_cache_fits_the_limit_and_exhaustion_is_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
