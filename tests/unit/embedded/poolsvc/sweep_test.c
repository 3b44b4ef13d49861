#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "alloc_fault.h"
#include "pool_fixture.h"

/* Everything a pool goes through. Without memory each step leaves the state as it was, or the state is given up. */
static int32_t
life(void)
{
	struct ps_selection rank = {.rank = 1};
	struct ps_state     s, copy;
	uint32_t            n;
	void               *buf;
	size_t              len;
	int32_t             r = pool_found(&s);

	if (r == 0)
		r = pool_connect(&s, UUID(1), "h1", "bob@", PS_ACCESS_READ_WRITE);
	if (r == 0)
		r = pool_add_cont(&s, UUID(1), UUID(5), "c");
	if (r == 0)
		r = pool_open_cont(&s, UUID(1), UUID(8), "c", PS_ACCESS_READ);
	if (r == 0)
		r = RULE(&s, ps_rule_change_map(&s, &e, PS_MAP_EXCLUDE, &rank, 2, false));
	if (r == 0)
		r = RULE(&s, ps_rule_change_acl(&s, &e, PS_ACL_UPDATE,
						(char *[]){(char *)"A::al@:r"}, 1));
	if (r == 0 && ps_snapshot_pack(&s, &buf, &len) == 0) {
		if (ps_snapshot_unpack(buf, len, &copy, NULL) == 0)
			ps_state_fini(&copy);
		free(buf);
	}
	if (r == 0)
		r = RULE(&s,
			 ps_rule_evict(&s, &e,
				       &(struct ps_eviction){.destroy = true, .force = true}, &n));
	ps_state_fini(&s);
	return r;
}

static void
memory_may_end_anywhere(void **state)
{
	long n = 0;

	assert_int_equal(life(), 0);
	if (!alloc_fault_works())
		skip();
	do {
		int32_t r;
		long    lost;

		alloc_fault_begin(++n);
		r    = life();
		lost = alloc_fault_end();
		if (lost != 0 || (r != 0 && r != -DER_NOMEM))
			fail_msg("allocation %ld: status %d, %ld lost", n, r, lost);
	} while (alloc_fault_happened());
	assert_true(n > 100);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(memory_may_end_anywhere)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
