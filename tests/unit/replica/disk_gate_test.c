/* The flushes that the gate adds to those of libraft. */
#include "replica/disk_gate.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>

#include <cmocka.h>

#include "rep_cluster.h"

static atomic_uint flushes;

// NOLINTBEGIN(bugprone-reserved-identifier): the linker's name
int __wrap_fs_probe_flush(const char *dir);

int
__wrap_fs_probe_flush(const char *dir)
{
	flushes++;
	return 0;
}
// NOLINTEND(bugprone-reserved-identifier)

static unsigned
flushes_of_an_election(struct cluster *c, bool is_in_doubt)
{
	flushes = 0;
	add_others(c);
	for (size_t i = 0; i < N_NODES; i++)
		rep_node_doubt_disk(c->nodes[i].n, is_in_doubt);
	cut_off(c, 0);
	run_until(c->l, leader_but(c, 0) != NULL);
	return flushes;
}

static void
an_election_on_sound_disks_gets_none(void **state)
{
	assert_int_equal(flushes_of_an_election(*state, false), 0);
}

static void
a_disk_in_doubt_is_tried_before_a_vote(void **state)
{
	assert_int_not_equal(flushes_of_an_election(*state, true), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(an_election_on_sound_disks_gets_none, setup, teardown),
	    cmocka_unit_test_setup_teardown(a_disk_in_doubt_is_tried_before_a_vote, setup,
					    teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
