/*
 * The layout of refusals and problems.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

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
expect_fixes(const struct row *rows, size_t n, enum diag_harm harm)
{
	for (size_t i = 0; i < n; i++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

		diag_fix(&(struct diag_layout){.out = &out, .harm = harm}, rows[i].text);
		assert_string_equal(strbuf_str(&out), rows[i].shown);
	}
}

#define START CMD("dmg system start")
#define STOP  CMD_HARM(STOP_RANKS, "dmg system stop")
#define ERASE CMD_HARM(ERASE_SYSTEM, "dmg system erase")

static void
commands_get_their_own_lines(void **state)
{
	static const struct row rows[] = {
	    {"", ""},
	    {CMD("dmg check disable") "; " START,
	     "  Fix:\n    dmg check disable\n    dmg system start\n"},
	    {"start them: " START ", then repeat",
	     "  Fix: start them:\n    dmg system start\n  then repeat\n"},
	    {"wait. " MARK_OR "Or run " START " first.",
	     "  Fix: wait.\n  Or run\n    dmg system start\n  first.\n"},
	    {MARK_FIX "wait; " MARK_FIX "repeat", "  Fix: wait\n  repeat\n"},
	    {"see: " CMD("dmg pool query first"), "  Fix: see:\n    dmg pool query first\n"},
	    {START "     indented", "  Fix:\n    dmg system start\n  indented\n"},
	    {"wait until " CMD_NAME("dmg system query") " shows them",
	     "  Fix: wait until dmg system query shows them\n"},
	    /* from an older server, or from a user */
	    {"run dmg system start first. Then: `dmg system erase`",
	     "  Fix: run dmg system start first. Then: `dmg system erase`\n"},
	};

	expect_fixes(rows, ARRAY_SIZE(rows), DIAG_HARM_IF_FIRST);
}

static void
a_harmful_command_stands_out_only_without_a_harmless_step(void **state)
{
	static const struct row rows[] = {
	    {"end all I/O: " STOP "; " ERASE "; " START,
	     "  Fix: end all I/O:\n    dmg system stop\n    dmg system erase\n    dmg system "
	     "start\n"},
	    {"power it on; " MARK_OR "or " STOP ", then " START,
	     "  Fix: power it on\n  or dmg system stop, then dmg system start\n"},
	    {START "; or else " ERASE,
	     "  Fix:\n    dmg system start\n  or else dmg system erase\n"},
	    {STOP "; " MARK_OR "or " ERASE, "  Fix:\n    dmg system stop\n  or dmg system erase\n"},
	    {ERASE "; " MARK_OR "or: " START,
	     "  Fix: dmg system erase\n  or:\n    dmg system start\n"},
	};
	static const struct row never  = {"end all I/O: " STOP,
					  "  Fix: end all I/O: dmg system stop\n"};
	static const struct row always = {START "; " STOP,
					  "  Fix:\n    dmg system start\n    dmg system stop\n"};

	expect_fixes(rows, ARRAY_SIZE(rows), DIAG_HARM_IF_FIRST);
	expect_fixes(&never, 1, DIAG_HARM_NEVER);
	expect_fixes(&always, 1, DIAG_HARM_ALWAYS);
}

static void
advice_in_an_error_becomes_its_fix(void **state)
{
	static const struct row rows[] = {
	    {"no rank runs; " MARK_FIX "see: " CMD("dmg system health"),
	     "no rank runs\n  Fix: see:\n    dmg system health\n"},
	    {"rank 1: start failed; " MARK_REASON "it has no storage. " MARK_FIX "Mount it",
	     "rank 1: start failed\n  it has no storage\n  Fix: Mount it\n"},
	    {"server: code = 1 description = \"busy; " MARK_FIX "wait\"", "busy\n  Fix: wait\n"},
	    /* users' text */
	    {"reserved for x (a); run dmg system erase; (y)",
	     "reserved for x (a); run dmg system erase; (y)\n"},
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
	    {"see: " START, "no leader\n  why\n  Fix: see:\n    dmg system start\n"},
	    {"no leader; " MARK_FIX "wait",
	     "no leader\n  why\n  Fix: see:\n    dmg system start\n  wait\n"},
	    {"the host is unchanged; " MARK_FIX "wait",
	     "no leader\n  why\n  the host is unchanged\n  Fix: see:\n    dmg system start\n  "
	     "wait\n"},
	    {STOP, "no leader\n  why\n  Fix: see:\n    dmg system start\n  dmg system stop\n"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

		diag_error(&(struct diag_layout){.out = &out}, "no leader; " MARK_FIX "see: " START,
			   "  why\n", rows[i].text);
		assert_string_equal(strbuf_str(&out), rows[i].shown);
	}
}

static void
wrapping_never_breaks_a_phrase_of_scripts_or_a_command(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	const struct diag_layout             l   = {.out = &out, .width = 24};

	diag_verdict(&l, "host3 cannot enter maintenance");
	diag_error(&l, "query failed: storage format required", NULL, NULL);
	diag_reason(&l, "as " CMD_NAME("dmg system maintenance list") " shows");
	diag_fix(&l, "first: " CMD("dmg system maintenance exit host4"));
	assert_string_equal(strbuf_str(&out), "host3 cannot enter\n"
					      "  maintenance\n"
					      "query failed: \n"
					      "  storage format required\n"
					      "  as dmg system maintenance list\n"
					      "  shows\n"
					      "  Fix: first:\n"
					      "    dmg system maintenance exit host4\n");
}

static void
every_width_keeps_the_phrases_of_scripts_and_short_clauses(void **state)
{
	static const char *const phrases[] = {"system is uninitialized (storage format required?)",
					      "DER_NOSPACE(-1007): storage target is full",
					      "unable to find pool service with label",
					      "any clause that fits on a line"};

	for (unsigned width = 52; width <= 120; width++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT, text = STRBUF_INIT;

		strbuf_addf(&text, "it failed: as %s and so %s or else %s \"tank\"; %s", phrases[0],
			    phrases[1], phrases[2], phrases[3]);
		diag_verdict(&(struct diag_layout){.out = &out, .width = width}, strbuf_str(&text));
		for (size_t i = 0; i < ARRAY_SIZE(phrases); i++)
			assert_non_null(strstr(strbuf_str(&out), phrases[i]));
		for (const char *s = strbuf_str(&out); *s != '\0'; s += strcspn(s, "\n") + 1)
			assert_in_range(strcspn(s, "\n"), 1, width);
	}
}

static void
no_width_gives_a_harmful_command_a_line_of_its_own(void **state)
{
	for (unsigned width = 20; width <= 100; width++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
		const struct diag_layout             l   = {.out = &out, .width = width};

		diag_fix(&l, "undo the erase. " MARK_OR
			     "Only to go on with it, which destroys all pools: " CMD_HARM(
				 FORMAT_SYSTEM, "dmg storage format --wait"));
		assert_non_null(strstr(strbuf_str(&out), "pools: dmg storage format --wait\n"));
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(wrappers_are_removed),
	    cmocka_unit_test(commands_get_their_own_lines),
	    cmocka_unit_test(advice_in_an_error_becomes_its_fix),
	    cmocka_unit_test(a_fix_repeats_nothing),
	    cmocka_unit_test(a_harmful_command_stands_out_only_without_a_harmless_step),
	    cmocka_unit_test(wrapping_never_breaks_a_phrase_of_scripts_or_a_command),
	    cmocka_unit_test(every_width_keeps_the_phrases_of_scripts_and_short_clauses),
	    cmocka_unit_test(no_width_gives_a_harmful_command_a_line_of_its_own),
	};

	marks_enable(true);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
