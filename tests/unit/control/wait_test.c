/*
 * Progress is told once a second while something is waited for, and once when that is over.
 */
#include "common/der.h"
#include "control/control_private.h"
#include "control/monitor.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

struct told {
	unsigned n, ends;
	uint64_t elapsed_ms;
	char     trouble[64];
	bool     enough; /* what is waited for: that progress was told */
};

static void
tell(uint64_t elapsed_ms, const char *trouble, void *arg)
{
	struct told *t = arg;

	if (elapsed_ms == 0) {
		t->ends++;
		return;
	}
	t->n++;
	t->elapsed_ms = elapsed_ms;
	(void)snprintf(t->trouble, sizeof(t->trouble), "%s", trouble != NULL ? trouble : "-");
	t->enough = true;
}

static void
test_progress(void **state)
{
	struct daosctl    c      = {0};
	struct told       t      = {0};
	const bool        done   = true;

	assert_int_equal(loop_new(&c.loop), 0);
	ctl_progress_set(&c, "no leader"); /* nobody listens */
	ctl_wait(&c, &done);
	assert_int_equal(daosctl_set_progress(&c, tell, &t), 0);
	ctl_wait(&c, &done);
	assert_int_equal(t.n, 0);
	assert_int_equal(t.ends, 1);

	ctl_progress_set(&c, "no leader");
	ctl_wait(&c, &t.enough);
	assert_int_equal(t.n, 1);
	assert_int_equal(t.ends, 2);
	assert_true(t.elapsed_ms >= 1000);
	assert_non_null(strstr(t.trouble, "no leader"));

	/* The trouble is over with the request it was about. */
	t.enough = false;
	ctl_wait(&c, &t.enough);
	assert_int_equal(t.n, 2);
	assert_string_equal(t.trouble, "-");
	(void)ctl_progress_free(c.progress);
	(void)loop_free(c.loop);
}

/* Retries that a missing rank causes would each be a new notice. */
static void
test_a_busy_pool_is_not_told_beside_its_cause(void **state)
{
	struct daosctl     c      = {0};
	struct told        t      = {0};
	struct ctl_monitor m      = {.context = &c, .method = "PoolCreate"};
	struct rpc_status  status = RPC_STATUS_INIT;

	assert_int_equal(loop_new(&c.loop), 0);
	assert_int_equal(daosctl_set_progress(&c, tell, &t), 0);
	rpc_status_from_daos(&status, -DER_AGAIN);
	ctl_monitor_retry(&m, &status, "host1");
	ctl_wait(&c, &t.enough);
	assert_non_null(strstr(t.trouble, "DER_AGAIN"));

	t.enough = false;
	(void)snprintf(m.absence.text, sizeof(m.absence.text), "rank 1 does not answer");
	ctl_monitor_retry(&m, &status, "host1");
	ctl_wait(&c, &t.enough);
	assert_string_equal(t.trouble, "rank 1 does not answer");
	rpc_status_fini(&status);
	(void)ctl_progress_free(c.progress);
	(void)loop_free(c.loop);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_progress),
	    cmocka_unit_test(test_a_busy_pool_is_not_told_beside_its_cause),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
