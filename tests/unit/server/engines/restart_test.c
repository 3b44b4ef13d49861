/* When an engine that ended itself is started again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "server/engines/engines_private.h"
#include "storage/storage.h"

static void
test_decisions(void **state)
{
	static const struct {
		const char              *name;
		bool                     restarted;
		uint64_t                 since_ms;
		bool                     waiting;
		enum srv_restart_verdict verdict;
		uint64_t                 wait_ms;
	} rows[] = {
	    {"first time", false, 5, false, SRV_RESTART_NOW, 0},
	    {"again at once", true, 0, false, SRV_RESTART_LATER, 300000},
	    {"again within the window", true, 299999, false, SRV_RESTART_LATER, 1},
	    {"one waits already", true, 1000, true, SRV_RESTART_DROP, 0},
	    {"after the window", true, 300000, false, SRV_RESTART_NOW, 0},
	};

	for (size_t k = 0; k < ARRAY_SIZE(rows); k++) {
		uint64_t wait_ms = 0;

		if (srv_restart_decide(rows[k].restarted, rows[k].since_ms, 300000, rows[k].waiting,
				       &wait_ms) != rows[k].verdict ||
		    wait_ms != rows[k].wait_ms)
			fail_msg("%s", rows[k].name);
	}
}

static void
on_stopped(void *arg)
{
	loop_stop(arg);
}

/* Restarts begin when all engines have been ready once: one that ended itself before is not forgotten. */
static void
test_an_early_end_waits_for_the_other_engines(void **state)
{
	static const char text[] =
	    "provider: ofi+tcp\ndisable_hugepages: true\nengines:\n"
	    "- targets: 1\n  fabric_iface: lo\n  fabric_iface_port: 31416\n  storage:\n"
	    "  - class: dir\n    scm_mount: /nonexistent/0\n"
	    "- targets: 1\n  fabric_iface: lo\n  fabric_iface_port: 31516\n  storage:\n"
	    "  - class: dir\n    scm_mount: /nonexistent/1\n";
	struct cfg_problems   problems = CFG_PROBLEMS_INIT;
	struct stor_host_opts stor     = {.hostname = "host1"};
	struct har_opts       har      = {.fault_domain = "/host1"};
	struct srv_engines    s        = {0};
	struct cfg_server    *cfg;
	struct stor_host     *storage;
	struct har_instance  *first;

	assert_int_equal(cfg_server_load_text("test", text, strlen(text), &cfg, &problems), 0);
	assert_int_equal(loop_new(&s.loop), 0);
	stor.cfg = har.cfg = s.cfg = cfg;
	assert_int_equal(stor_host_new(&stor, &storage, NULL), 0);
	har.storage = storage;
	assert_int_equal(har_harness_new(s.loop, &har, &s.harness, NULL), 0);
	assert_int_equal(srv_restart_init(&s), 0);
	first = har_harness_get(s.harness, 0);

	srv_restart_engine_ready(&s, 0);
	srv_restart_engine_ended(&s, 0);
	assert_int_equal(har_instance_state(first), HAR_STATE_STOPPED);
	srv_restart_engine_ready(&s, 1);
	assert_int_equal(har_instance_state(first), HAR_STATE_CHECKING); /* it is being started */

	har_harness_stop(s.harness, on_stopped, s.loop);
	loop_run(s.loop);
	srv_restart_fini(&s);
	s.harness = har_harness_free(s.harness);
	storage   = stor_host_free(storage);
	s.loop    = loop_free(s.loop);
	cfg       = cfg_server_free(cfg);
	cfg_problems_fini(&problems);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_decisions),
	    cmocka_unit_test(test_an_early_end_waits_for_the_other_engines),
	};

	return cmocka_run_group_tests_name("restart", tests, NULL, NULL);
}
