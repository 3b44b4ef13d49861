/* One spelling for hosts and ranks, hints for a wrong form, and suggested commands. */
#include "cli/cli.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

struct args {
	const char *hosts, *ranks, *other;
};

static int
run_nothing(struct cli_call *call, void *args, struct cli_error *e)
{
	return 0;
}

static bool
is_number(const char *word)
{
	return word[strspn(word, "0123456789")] == '\0';
}

static bool
is_anything(const char *word)
{
	return true;
}

// clang-format off
#define OPTION(letter, name, member) {letter, name, CLI_STRING, offsetof(struct args, member), .help = "h"}
#define WORD(name_, member) {.name = (name_), .offset = offsetof(struct args, member), .required = true, .help = "h"}
#define COMMAND(path_, options_, words_) {path_, NULL, "h", options_, words_, sizeof(struct args), run_nothing}
// clang-format on

static const struct cli_option by_list[]   = {OPTION('l', "host-list", hosts), CLI_OPTIONS_END};
static const struct cli_option by_both[]   = {OPTION(0, "rank-hosts", hosts),
					      OPTION('r', "ranks", ranks), CLI_OPTIONS_END};
static const struct cli_option by_rank[]   = {OPTION(0, "rank", ranks), CLI_OPTIONS_END};
static const struct cli_word   one_word[]  = {WORD("HOSTS", hosts), {0}};
static const struct cli_word   two_words[] = {WORD("RANK", ranks), WORD("UUID", other), {0}};
static const struct cli_word   one_host[]  = {WORD("HOST", hosts), {0}};
static const struct cli_option one_rank[]  = {
    {0, "rank", CLI_STRING, offsetof(struct args, ranks), .help = "h", .value_name = "RANK"},
    CLI_OPTIONS_END};

static const struct cli_command commands[] = {
    {"storage", NULL, "h"},
    COMMAND("storage scan", by_list, NULL),
    COMMAND("storage format", by_list, NULL),
    {"storage replace", NULL, "h"},
    COMMAND("storage replace nvme", NULL, NULL),
    {"system", NULL, "h"},
    COMMAND("system stop", by_both, NULL),
    COMMAND("system query", by_both, NULL),
    COMMAND("system enter", NULL, one_word),
    COMMAND("system set-uuid", NULL, two_words),
    COMMAND("system exclude", NULL, NULL),
    COMMAND("system erase", NULL, NULL),
    COMMAND("system remove", NULL, NULL),
    COMMAND("system cleanup", NULL, one_host),
    COMMAND("system health", NULL, NULL),
    {"pool", NULL, "h"},
    COMMAND("pool create", NULL, NULL),
    COMMAND("pool destroy", NULL, NULL),
    COMMAND("pool query", one_rank, NULL),
    COMMAND("pool targets", by_rank, NULL),
};

static const struct cli_subject subjects[] = {
    {"ranks", "rank", "RANK", "r", "find the ranks", is_number},
    {"hosts", "rank-hosts host-list", "HOST HOSTS", "l nodes", "find the hosts", is_anything},
    {0},
};

static const struct cli_app app = {.name        = "tool",
				   .commands    = commands,
				   .n_commands  = ARRAY_SIZE(commands),
				   .json_offset = SIZE_MAX,
				   .subjects    = subjects};

static int
split(const char *line, char buf[128], char *argv[16])
{
	int argc = 0;

	(void)snprintf(buf, 128, "tool %s", line);
	for (char *s; (s = strsep(&buf, " ")) != NULL;)
		argv[argc++] = s;
	return argc;
}

/* Sets `out` to the help, to "HOSTS|RANKS|OTHER", or to "ERROR / FIX". */
static const char *
outcome(const char *line, struct strbuf *out)
{
	_cleanup_(cli_call_fini) struct cli_call   call = {0};
	_cleanup_(cli_error_fini) struct cli_error e    = {0};
	char                                       buf[128], *argv[16];
	int                                        argc = split(line, buf, argv);
	enum cli_parsed                            how;
	void                                      *args = NULL;
	const struct args                         *a;

	strbuf_reset(out);
	if (cli_parse(&app, argc, argv, 80, &call, &args, &how, out, &e) != 0 ||
	    cli_refuse_extra(&call, &e) != 0)
		strbuf_addf(out, "%s / %s", e.text, e.resolution ?: "");
	else if ((a = args) != NULL)
		strbuf_addf(out, "%s|%s|%s", a->hosts ?: "", a->ranks ?: "", a->other ?: "");
	cli_args_free(call.command, args);
	return strbuf_str(out);
}

static void
check_rows(const char *const rows[][2], size_t n)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	for (size_t i = 0; i < n; i++)
		assert_string_equal(outcome(rows[i][0], &out), rows[i][1]);
}

static void
new_and_old_spellings_fill_the_same_member(void **state)
{
	static const char *const rows[][2] = {
	    {"storage scan --hosts a", "a||"},
	    {"storage scan --host-list=a", "a||"},
	    {"storage scan -l a", "a||"},
	    {"system stop --hosts=a", "a||"},
	    {"system stop --rank-hosts a", "a||"},
	    {"system enter --hosts a", "a||"},
	    {"system enter a", "a||"},
	    {"system enter -- --hosts", "--hosts||"},
	    {"pool targets --ranks 3", "|3|"},
	    {"pool targets --rank 3", "|3|"},
	    {"system set-uuid --ranks 3 u", "|3|u"},
	    {"system set-uuid 3 u", "|3|u"},
	};

	check_rows(rows, ARRAY_SIZE(rows));
}

static void
a_wrong_form_is_refused_with_the_right_one(void **state)
{
	static const char *const rows[][2] = {
	    {"system stop a", "unexpected arguments: a / to select hosts, write --hosts a"},
	    {"system stop 1 2", "unexpected arguments: 1 2 / to select ranks, write --ranks 1,2"},
	    {"pool targets 10TB", "unexpected arguments: 10TB / "},
	    {"system stop one two", "unexpected arguments: one two / "},
	    {"system stop --hosts a b",
	     "unexpected arguments: b / to name several hosts, write --hosts a,b"},
	    {"system enter a b",
	     "unexpected arguments: b / to name several hosts, write --hosts a,b"},
	    {"pool query --rank 1 2", "unexpected arguments: 2 / "},
	    {"system cleanup a b", "unexpected arguments: b / "},
	    {"system stop -l a", "unknown flag `l', did you mean `--hosts'? / "},
	    {"system stop --nodes a", "unknown flag `nodes', did you mean `--hosts'? / "},
	    {"system enter --hots a", "unknown flag `hots', did you mean `--hosts'? / "},
	    {"storage scan --rank-hosts a",
	     "unknown flag `rank-hosts', did you mean `--hosts'? / "},
	    {"pool targets --hosts a",
	     "unknown flag `hosts' / this command takes --ranks, not --hosts; find the ranks"},
	    {"--hosts a storage scan", "unknown flag `hosts' / write --hosts after the command"},
	    {"system erase --hosts a", "unknown flag `hosts' / "},
	    {"storage scan --hosts", "expected argument for flag `--hosts' / "},
	    {"system enter --hosts", "expected argument for flag `--hosts' / "},
	    {"system enter a --hosts b",
	     "HOSTS is given twice; give it once, as an argument or with --hosts / "},
	    {"system enter --hosts a --hosts b",
	     "HOSTS is given twice; give it once, as an argument or with --hosts / "},
	};

	check_rows(rows, ARRAY_SIZE(rows));
}

static void
help_and_completion_have_both_spellings(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	char                                 buf[128], *argv[16];

	assert_non_null(
	    strstr(outcome("storage scan -h", &out), "-l, --hosts=VALUE  h (also --host-list)\n"));
	assert_non_null(strstr(outcome("system enter -h", &out), "HOSTS  h (also --hosts)\n"));
	strbuf_reset(&out);
	cli_complete(&app, split("storage scan --ho", buf, argv), argv, &out);
	cli_complete(&app, split("system enter --ho", buf, argv), argv, &out);
	cli_complete(&app, split("system stop --ranks", buf, argv), argv, &out);
	assert_string_equal(strbuf_str(&out), "--hosts\n--host-list\n--hosts\n--ranks\n");
}

static void
a_harmless_word_never_leads_to_a_destructive_command(void **state)
{
	static const char *const rows[][2] = {
	    {"storage ls", "scan"},       {"system ls", "query"},      {"pool rm", "destroy"},
	    {"system rm", "remove"},      {"storage scna", "scan"},    {"system helth", "health"},
	    {"system hea", "health"},     {"pool destory", "destroy"}, {"storage formt", "format"},
	    {"format", "storage format"}, {"storage rm", NULL},        {"storage formats", NULL},
	    {"storage for", NULL},        {"storage nvme", NULL},      {"system include", NULL},
	    {"system remote", NULL},      {"system top", NULL},        {"system step", NULL},
	    {"system ease", NULL},        {"pool xy", NULL},
	};
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		const char *found = strstr(outcome(rows[i][0], &out), "did you mean `");
		char        expected[64];

		(void)snprintf(expected, sizeof(expected), "did you mean `%s'? / ",
			       rows[i][1] ?: "");
		assert_string_equal(found ?: "did you mean `'? / ", expected);
	}
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(new_and_old_spellings_fill_the_same_member),
	    cmocka_unit_test(a_wrong_form_is_refused_with_the_right_one),
	    cmocka_unit_test(help_and_completion_have_both_spellings),
	    cmocka_unit_test(a_harmless_word_never_leads_to_a_destructive_command),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
