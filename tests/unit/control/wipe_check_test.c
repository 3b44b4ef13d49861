/* Which replicas count for the quorum that a forced format must leave. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "control/wipe_check.h"

enum twist { NONE, DOWN, WIPING, RESERVED, CATCHING_UP, OTHER_GENERATION, OLD_SERVER, TWISTS };

/* Wipes a of a, b and c. The twist is about c. */
static int
decide(enum twist twist)
{
	static char                 names[][2] = {"a", "b", "c"};
	Replicas__Replica           group[3], *list[] = {&group[0], &group[1], &group[2]};
	Replicas__History           history = {.id = 1};
	Replicas__ReplicaStatusResp m       = {.state   = REPLICAS__STATE__RUNNING,
					       .address = twist == OLD_SERVER ? NULL : names[0],
					       .history = &history,
					       .group   = list,
					       .n_group = 3};
	struct ctl_wipe             w;

	for (size_t i = 0; i < 3; i++)
		group[i] = (Replicas__Replica){.address = names[i], .voter = true};
	group[2].reserved = twist == RESERVED;
	ctl_wipe_init(&w, &m);
	for (size_t i = 0; i < w.n_others; i++) {
		if (strcmp(w.others[i], "c") == 0) {
			m.state = twist == DOWN ? REPLICAS__STATE__EMPTY : REPLICAS__STATE__RUNNING;
			m.is_being_wiped = twist == WIPING;
			group[2].voter   = twist != CATCHING_UP;
			history.id += twist == OTHER_GENERATION;
		}
		ctl_wipe_count(&w, i, &m);
	}
	return ctl_wipe_decide(&w, "a", NULL);
}

static void
only_replicas_that_stay_count(void **state)
{
	for (enum twist twist = NONE; twist < TWISTS; twist++)
		assert_int_equal(decide(twist) == 0, twist == NONE);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_replicas_that_stay_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
