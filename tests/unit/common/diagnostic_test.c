/*
 * The layout of refusals and problems.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/diagnostic.h"

struct row {
	const char *text, *shown;
};

static void
wrappers_are_removed(void **state)
{
	static const struct row rows[] = {
	    {"", ""},
	    {"query failed: rpc error: code = Unknown desc = no leader", "query failed: no leader"},
	    {"rpc error: code = Unavailable desc = ", "Unavailable"},
	    {"rpc error: code = Unavailable desc = connection error: desc = \"transport: reset\" "
	     "(h1)",
	     "reset (h1)"},
	    {"rpc error: code = Unknown desc = access denied for *mgmt.PoolDestroyReq: rpc error: "
	     "code "
	     "= PermissionDenied desc = read-only",
	     "access denied: read-only"},
	    {"version check failed for *mgmt.JoinReq: too old", "too old"},
	    {"control.PoolQueryReq request timed out", "request timed out"},
	    {"viewer does not have permission to call /mgmt.MgmtSvc/PoolDestroy",
	     "viewer does not have permission for this request"},
	    {"component mismatch (req: \"admin\" != cert: \"agent\")!",
	     "wrong certificate: it has the role agent!"},
	    {"unknown *ctl.RanksReq", "unknown request"},
	    {"rpc error: code = Unimplemented desc = unknown method Join for service mgmt.MgmtSvc",
	     "the server's release does not support this"},
	    {"server: code = 1 description = \"a: scm: code = 2 description = "
	     "\\\"\\\\\\\"b\\\\\\\"\\\"\"",
	     "a: \"b\""},
	    {"server: code = 1 resolution = \"cut here\\", "cut here\\"},
	    {"a failed: a failed: b", "a failed: b"},
	    {"DER_NOSPACE(-1007): No space", "DER_NOSPACE(-1007): No space"},
	    {"no file matches *.crt, exit code = 1", "no file matches *.crt, exit code = 1"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

		diag_add_plain(&out, rows[i].text);
		assert_string_equal(strbuf_str(&out), rows[i].shown);
	}
}

static void
commands_get_their_own_lines(void **state)
{
	static const struct row rows[] = {
	    {"", ""},
	    {"dmg check disable; dmg system start",
	     "  Fix:\n    dmg check disable\n    dmg system start\n"},
	    {"start them with `dmg system start --ranks 1,3-4`, then repeat",
	     "  Fix: start them with:\n    dmg system start --ranks 1,3-4\n  then repeat\n"},
	    {"wait. Only if they are lost, run daos_server ms recover on one host",
	     "  Fix: wait.\n  Only if they are lost, run this on one host:\n    daos_server ms "
	     "recover\n"},
	    {"start them, or run daos_server ms recover if they are lost (a, b), then wait",
	     "  Fix: start them, or run this if they are lost (a, b):\n    daos_server ms recover\n"
	     "  then wait\n"},
	    {"run daos_server reexec there and dmg system health",
	     "  Fix:\n    daos_server reexec\n  there and:\n    dmg system health\n"},
	    {"run dmg pool set-prop first 'a:b; c' first",
	     "  Fix: first run:\n    dmg pool set-prop first 'a:b; c'\n"},
	    {"name another, or run dmg system start first; then run dmg system health again",
	     "  Fix: name another, or first run:\n    dmg system start\n  then run:\n    dmg "
	     "system health\n"},
	    {"wait; dmg system query -v lists the hosts; or give up",
	     "  Fix: wait; this lists the hosts:\n    dmg system query -v\n  or give up\n"},
	    {"see dmg pool query first", "  Fix: see:\n    dmg pool query first\n"},
	    {"dmg storage format -l here", "  Fix:\n    dmg storage format -l here\n"},
	    /* only mentioned */
	    {"wait until dmg system query shows them",
	     "  Fix: wait until dmg system query shows them\n"},
	    {"run daos_server as root", "  Fix: run daos_server as root\n"},
	    {"run dmg storage format with -l", "  Fix: run dmg storage format with -l\n"},
	    {"rename \"a; dmg system erase; b\" (see dmg pool list; or not)",
	     "  Fix: rename \"a; dmg system erase; b\" (see dmg pool list; or not)\n"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

		diag_fix(&(struct diag_layout){.out = &out}, rows[i].text);
		assert_string_equal(strbuf_str(&out), rows[i].shown);
	}
}

static void
advice_in_an_error_becomes_its_fix(void **state)
{
	static const struct row rows[] = {
	    {"no rank runs; see dmg system health",
	     "no rank runs\n  Fix: see:\n    dmg system health\n"},
	    /* the harmless step stays before the one that destroys */
	    {"no quorum; start h2 (a replica); if it is lost: daos_server ms recover",
	     "no quorum\n  Fix: start h2 (a replica); if it is lost:\n    daos_server ms "
	     "recover\n"},
	    {"rank 1: start failed; it has no storage",
	     "rank 1: start failed\n  it has no storage\n"},
	    {"damaged; restore it, or follow \"Repair\" in docs/repair.md",
	     "damaged\n  Fix: restore it, or follow \"Repair\" in docs/repair.md\n"},
	    /* users' text */
	    {"reserved for \"x\"; run dmg system erase; \"y\"",
	     "reserved for \"x\"; run dmg system erase; \"y\"\n"},
	    {"no pool a\n  Fix:\033[2J", "no pool a\\n  Fix:\\x1b[2J\n"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

		diag_error(&(struct diag_layout){.out = &out}, rows[i].text, NULL, NULL);
		assert_string_equal(strbuf_str(&out), rows[i].shown);
	}
}

static void
a_fix_repeats_nothing(void **state)
{
	static const struct row rows[] = {
	    {"see dmg system health", "no leader\n  why\n  Fix: see:\n    dmg system health\n"},
	    {"no leader; wait", "no leader\n  why\n  Fix: see:\n    dmg system health\n  wait\n"},
	    {"the host is unchanged; wait", "no leader\n  why\n  the host is unchanged\n  Fix: "
					    "see:\n    dmg system health\n  wait\n"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

		diag_error(&(struct diag_layout){.out = &out}, "no leader; see dmg system health",
			   "  why\n", rows[i].text);
		assert_string_equal(strbuf_str(&out), rows[i].shown);
	}
}

static void
wrapping_never_breaks_a_command(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	const struct diag_layout             l   = {.out = &out, .width = 24, .margin = 7};

	diag_verdict(&l, "host3 cannot enter maintenance");
	diag_reason(&l, "as dmg system maintenance list shows");
	diag_fix(&l, "first: dmg system maintenance exit host4");
	assert_string_equal(strbuf_str(&out), "host3 cannot\n"
					      "  enter maintenance\n"
					      "  as\n"
					      "  dmg system maintenance list\n"
					      "  shows\n"
					      "  Fix: first:\n"
					      "    dmg system maintenance exit host4\n");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(wrappers_are_removed),
	    cmocka_unit_test(commands_get_their_own_lines),
	    cmocka_unit_test(advice_in_an_error_becomes_its_fix),
	    cmocka_unit_test(a_fix_repeats_nothing),
	    cmocka_unit_test(wrapping_never_breaks_a_command),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
