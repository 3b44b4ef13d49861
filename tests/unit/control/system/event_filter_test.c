/* Conditions on events. */
#include "control/system/event_filter.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void
test_conditions(void **state)
{
	static const struct {
		struct daosctl_events_req req;
		bool                      matches;
	} rows[] = {
	    {{0}, true},
	    {{.since_ms = 1000, .until_ms = 1000}, true},
	    {{.since_ms = 1001}, false},
	    {{.until_ms = 999}, false},
	    {{.severity = "WARNING"}, true},
	    {{.severity = "error"}, false},
	    {{.kinds = "admin, ras"}, true},
	    {{.kinds = "system"}, false},
	    {{.ids = "x,engine_*"}, true},
	    {{.ids = "engine"}, false},
	    {{.ranks = "0-2,20000"}, true},
	    {{.ranks = "0-2,30001"}, false},
	    {{.ranks = "50000"}, true}, /* in the part that was cut off */
	    {{.pool = "tank"}, true},
	    {{.pool = "Tank"}, false},
	    {{.pool = "ABCD"}, true},
	    {{.hosts = "node[3-4]"}, true},
	    {{.hosts = "node1"}, false},
	    {{.hosts = "10.0.0.11"}, true},
	    {{.hosts = "10.0.0.1"}, false},
	    {{.hosts = "10.0.0.11:10002"}, false},
	};
	char         texts[][32] = {"ras",  "engine_died",     "3-30000,40000,...", "tank",
				    "abcd", "10.0.0.11:10001", "node[3,10].example"};
	Admin__Event e           = ADMIN__EVENT__INIT;

	e.time_ms    = 1000;
	e.severity   = 2;
	e.kind       = texts[0];
	e.id         = texts[1];
	e.ranks      = texts[2];
	e.pool_label = texts[3];
	e.pool_uuid  = texts[4];
	e.address    = texts[5];
	e.host       = texts[6];
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct ctl_event_filter f;

		assert_int_equal(ctl_event_filter_init(&f, &rows[i].req, NULL), 0);
		if (ctl_event_filter_match(&f, &e) != rows[i].matches)
			fail_msg("row %zu", i);
		ctl_event_filter_fini(&f);
	}
}

static void
test_deleted_attributes_have_both_ids(void **state)
{
	static struct {
		char        id[16], message[24];
		const char *wanted;
		bool        matches;
	} rows[] = {
	    {"system_del_attr", "delete=a", "system_set_attr", true},
	    {"system_set_attr", "delete=a", "system_del_attr", true},
	    {"system_set_attr", "delete=a set=b", "system_del_attr", false},
	    {"system_del_attr", "delete=a", "pool_*", false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct daosctl_events_req req = {.ids = rows[i].wanted};
		Admin__Event              e   = ADMIN__EVENT__INIT;
		struct ctl_event_filter   f;

		e.id      = rows[i].id;
		e.message = rows[i].message;
		assert_int_equal(ctl_event_filter_init(&f, &req, NULL), 0);
		assert_int_equal(ctl_event_filter_match(&f, &e), rows[i].matches);
		ctl_event_filter_fini(&f);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_conditions),
	    cmocka_unit_test(test_deleted_attributes_have_both_ids),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
