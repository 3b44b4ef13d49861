/* What the machine hears of a request whose result is not stored. Hosts and database are mocked. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "server/availability/availability_private.h"
#include "server/mgmt/rank_results.h"

#define REQUEST_ID 7

static struct fixture {
	int      commit_error;
	unsigned n_repeated, n_failed, n_succeeded;
} f;

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's names
#define MOCK(type, name, ...)                                                                      \
	type __wrap_##name(__VA_ARGS__);                                                           \
	type __wrap_##name(__VA_ARGS__)
// NOLINTEND(bugprone-reserved-identifier)

MOCK(struct sys_db *, srv_availability_db, const struct srv_availability *s)
{
	return (struct sys_db *)&f;
}

MOCK(struct avail *, srv_availability_wake, struct srv_availability *s, uint64_t term)
{
	return (struct avail *)&f;
}

MOCK(int, srv_rank_results_store, const struct srv_rank_results *r, struct sys_db *db,
     bool failed_too, sys_done_cb cb, void *arg)
{
	cb(f.commit_error, NULL, arg);
	return 0;
}

MOCK(void, avail_repeat_request, struct avail *a, uint64_t id)
{
	assert_int_equal(id, REQUEST_ID);
	f.n_repeated++;
}

MOCK(void, avail_ranks_changed, struct avail *a, uint64_t id, const char *error,
     const struct rank_set *silent)
{
	assert_int_equal(id, REQUEST_ID);
	f.n_failed += error != NULL;
	f.n_succeeded += error == NULL;
}

static void
only_a_write_that_lacked_the_leadership_is_repeated(void **state)
{
	static const struct fixture outcomes[] = {
	    {0, .n_succeeded = 1},
	    {-EAGAIN, .n_repeated = 1},
	    {-ECANCELED, .n_repeated = 1},
	    {-EIO, .n_failed = 1},
	};
	struct srv_availability s       = {0};
	struct avail_request    request = {.kind = AVAIL_RANKS_STOP, .id = REQUEST_ID};

	for (size_t i = 0; i < ARRAY_SIZE(outcomes); i++) {
		f = (struct fixture){.commit_error = outcomes[i].commit_error};
		srv_request_ranks(&s, &request);
		assert_memory_equal(&f, &outcomes[i], sizeof(f));
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_a_write_that_lacked_the_leadership_is_repeated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
