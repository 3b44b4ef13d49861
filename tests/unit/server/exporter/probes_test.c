/* What /healthz and /readyz answer in each state of a server. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "server/exporter/probes.h"

static const struct srv_export_status follower = {
    .is_replica = true, .db_open = true, .has_leader = true, .n_engines = 2, .n_engines_ready = 2};

static void
expect(const struct srv_probe_request *req, const struct srv_export_status *status, unsigned code,
       const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf body = STRBUF_INIT;
	unsigned                             got  = srv_probe_answer(req, status, &body);

	if (got != code || strstr(strbuf_str(&body), text) == NULL)
		fail_msg("%s: wanted %u `%s`, got %u `%s`", req->path, code, text, got,
			 strbuf_str(&body));
}

static void
states(void **state)
{
	const struct {
		struct srv_export_status status;
		unsigned                 healthz, readyz;
		const char              *text;
	} rows[] = {
	    {follower, 200, 200, "ok\n"},
	    {{.n_engines = 1, .n_engines_ready = 1}, 200, 200, "ok\n"},
	    {{.n_engines = 2, .n_engines_ready = 1}, 200, 503, "[+]leader ok\n[-]engines failed"},
	    {{.stopping = true}, 200, 503, "[-]running failed"},
	    {{.is_replica = true}, 200, 503, "[-]database failed: the system database is not open"},
	    {{.is_replica = true, .db_open = true}, 200, 503, "[+]database ok\n[-]leader failed"},
	    {{.is_replica = true, .db_open = true, .db_behind = true, .has_leader = true},
	     200,
	     503,
	     "[-]database failed: this replica is behind"},
	    {{.is_replica = true, .db_failed = true}, 503, 503, "stopped after an error"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		expect(&(struct srv_probe_request){"/healthz"}, &rows[i].status, rows[i].healthz,
		       rows[i].healthz == 200 ? "ok\n" : rows[i].text);
		expect(&(struct srv_probe_request){"/readyz"}, &rows[i].status, rows[i].readyz,
		       rows[i].text);
		assert_int_equal(srv_probe_is_ready(&rows[i].status), rows[i].readyz == 200);
	}
}

static void
selection_of_checks(void **state)
{
	static const struct {
		struct srv_probe_request req;
		unsigned                 code;
		const char              *text;
	} rows[] = {
	    {{"/readyz/"}, 503, "[-]engines"},
	    {{"/readyz/engines"}, 503, "[-]engines"},
	    {{"/readyz/leader", .verbose = true}, 200, "[+]leader ok\nok\n"},
	    {{"/readyz", .exclude = {"engines"}, .n_exclude = 1}, 200, "ok\n"},
	    {{"/readyz", .exclude = {"engine"}, .n_exclude = 1}, 400, "running database leader"},
	    {{"/readyz/quorum"}, 404, "unknown check"},
	    {{"/healthz/leader"}, 404, "/healthz has: database\n"},
	    {{"/readyzz"}, 0, ""},
	    {{""}, 0, ""},
	};
	struct srv_export_status status = follower;

	status.n_engines_ready = 0;
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		expect(&rows[i].req, &status, rows[i].code, rows[i].text);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(states),
	    cmocka_unit_test(selection_of_checks),
	};

	return cmocka_run_group_tests_name("probes", tests, NULL, NULL);
}
