/* The pages decide the order and the text of the help and of the manual page. */
#include "cli/cli.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static int
run_nothing(struct cli_call *call, void *args, struct cli_error *e)
{
	return 0;
}

static const char *const       modes[]   = {"on", "off", NULL};
static const struct cli_option globals[] = {
    {'j', "json", CLI_BOOL, 0, .help = "Print JSON"},
    CLI_OPTIONS_END,
};
static const struct cli_option options[] = {
    {'m', "mode", CLI_STRING, 0, .help = "The mode", .choices = modes, .required = true},
    {0, "a-name-that-is-much-too-long", CLI_U32, 0, .help = "Long", .kind = "rank count"},
    CLI_OPTIONS_END,
};
static const struct cli_word words[] = {
    {.name = "<old name>", .required = true, .help = "The disk", .value_name = "DISK"},
    {0},
};
static const struct cli_command commands[] = {
    {"disk", NULL, "Disks"},
    {"disk erase", NULL, "Erase", options, words, sizeof(const char *), run_nothing},
    {"bare", NULL, "No page", .run = run_nothing},
    {"ghost", NULL, "Hidden", .run = run_nothing, .hidden = true},
    {"status", NULL, "Status", .run = run_nothing},
};
static const struct cli_page table[] = {
    {"", "Start with `tool status`.", "tool status"},
    {.heading = "Daily"},
    {"status", "Shows it.", "tool status"},
    {"ghost", "Unseen.", "tool ghost"},
    {.heading = "Rare"},
    {"disk", "About disks.", "tool disk erase sdb -m on"},
    {"disk erase", "Before it, you run `tool status` once.\nAll data is lost.",
     "# One\ntool disk erase 'a b' -m on\n# Two\ntool disk erase sdb -m off"},
    {0},
};
static const struct cli_page *const pages[] = {table, NULL};

static const struct cli_app app = {
    .name         = "tool",
    .summary      = "A tool.",
    .globals      = globals,
    .globals_size = 1,
    .commands     = commands,
    .n_commands   = ARRAY_SIZE(commands),
    .pages        = pages,
    .json_offset  = SIZE_MAX,
};

#define GLOBALS                                                                                    \
	"\nApplication Options:\n"                                                                 \
	"  -j, --json  Print JSON\n"                                                               \
	"\nHelp Options:\n"                                                                        \
	"  -h, --help  Show this help\n"                                                           \
	"              message\n"

static void
assert_help(int argc, const char *const *argv, const char *want)
{
	_cleanup_(strbuf_fini) struct strbuf       help = STRBUF_INIT;
	_cleanup_(cli_error_fini) struct cli_error e    = {0};
	_cleanup_(cli_call_fini) struct cli_call   call = {0};
	enum cli_parsed                            how;
	void                                      *args;

	assert_int_equal(cli_parse(&app, argc, (char *const *)(uintptr_t)argv, 30, &call, &args,
				   &how, &help, &e),
			 0);
	assert_string_equal(strbuf_str(&help), want);
}

static void
test_commands_are_listed_under_their_headings(void **state)
{
	assert_help(2, (const char *[]){"tool", "-h"},
		    "Usage:\n  tool [OPTIONS] <bare | disk | status>\n"
		    "\nA tool.\n"
		    "\nStart with `tool status`.\n"
		    "\nAvailable commands:\n"
		    "\nDaily:\n"
		    "  status  Status\n"
		    "\nRare:\n"
		    "  disk    Disks\n"
		    "  bare    No page\n"
		    "\nExamples:\n  tool status\n" GLOBALS);
}

static void
test_own_options_and_examples_precede_the_global_options(void **state)
{
	assert_help(4, (const char *[]){"tool", "disk", "erase", "-h"},
		    "Usage:\n  tool [OPTIONS] disk erase [erase-OPTIONS] DISK\n"
		    "\nErase\n"
		    "\nBefore it, you run\n`tool status` once.\n"
		    "\nAll data is lost.\n"
		    "\n[erase command arguments]\n"
		    "  DISK  The disk\n"
		    "\n[erase command options]\n"
		    "  -m, --mode=on|off  The mode\n"
		    "                     (required)\n"
		    "      --a-name-that-is-much-too-long=RANK_COUNT\n"
		    "                     Long\n"
		    "\nExamples:\n"
		    "  # One\n  tool disk erase 'a b' -m on\n"
		    "\n  # Two\n  tool disk erase sdb -m off\n" GLOBALS);
}

static void
test_the_manual_page_has_the_same_text_in_the_same_order(void **state)
{
	static const char *const parts[] = {
	    "Start with \\fBtool status\\fR.\n",
	    ".TP 4\nDaily\n\\fBstatus\\fR\n.TP 4\nRare\n\\fBdisk\\fR, \\fBbare\\fR\n",
	    ".SS tool status\nStatus.\n.PP\nShows it.\n",
	    ".SS tool disk\n",
	    ".SS tool disk erase DISK\n",
	    ".PP\nAll data is lost.\n",
	    ".I DISK\nThe disk\n",
	    ".B \\-m, \\-\\-mode \\fIon|off\\fR (required)\n",
	    ".nf\n# One\ntool disk erase \\(aqa b\\(aq \\-m on\n",
	    ".SS tool bare\n",
	    ".B \\-j, \\-\\-json\n",
	};
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	const char                          *at;

	assert_int_equal(cli_manual(&app, 8, "1", &out), 0);
	at = strbuf_str(&out);
	for (size_t i = 0; at != NULL && i < ARRAY_SIZE(parts); i++) {
		at = strstr(at, parts[i]);
		if (at == NULL)
			fail_msg("no '%s' at its place in\n%s", parts[i], strbuf_str(&out));
	}
	assert_null(strstr(strbuf_str(&out), "ghost"));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_commands_are_listed_under_their_headings),
	    cmocka_unit_test(test_own_options_and_examples_precede_the_global_options),
	    cmocka_unit_test(test_the_manual_page_has_the_same_text_in_the_same_order),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
