/*
 * Marks in messages: whatever users' text is, the printed command has the arguments that its author
 * gave it. A real shell reads the commands back.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/advice.h"
#include "common/diagnostic.h"
#include "common/escape.h"

#define N_SAMPLES      2000
#define COMMAND_INDENT "    "

static int
enable(void **state)
{
	marks_enable(true);
	return 0;
}

static uint32_t
next_random(uint64_t *seed)
{
	*seed = *seed * 6364136223846793005U + 1442695040888963407U;
	return (uint32_t)(*seed >> 33);
}

/* As it is once it has entered the program. */
static char *
random_text(uint64_t *seed)
{
	static const char *const pieces[] = {
	    "tank",
	    ".",
	    "-",
	    "--",
	    "first",
	    "after",
	    " ",
	    "; ",
	    ": ",
	    ". ",
	    ",",
	    "'",
	    "\"",
	    "\\",
	    "`",
	    "$(x)",
	    ")",
	    "(",
	    "\n",
	    "\t",
	    "[0-3]",
	    "*",
	    "=",
	    "~",
	    "#",
	    "!",
	    "\xc3\xa4",
	    "\xff",
	    "dmg system erase",
	    "    ",
	    "a: a: ",
	    "*mgmt.JoinReq",
	    "x: code = 1 description = \"",
	    "rpc error: code = Unknown desc = ",
	    MARK_FIX,
	    MARK_OR,
	    MARK_COMMAND,
	    MARK_END,
	    MARK_OPERAND_END,
	    MARK_PREFIX,
	};
	struct strbuf text = STRBUF_INIT;

	strbuf_add(&text, "");
	for (unsigned n = next_random(seed) % 5; n > 0; n--) {
		const char *piece = pieces[next_random(seed) % ARRAY_SIZE(pieces)];

		if (next_random(seed) % 8 == 0)
			strbuf_add_char(&text, (char)(1 + next_random(seed) % 255));
		strbuf_add_len(&text, piece, strlen(piece));
	}
	return marks_defuse(strbuf_take(&text));
}

/* Takes the way of a server's refusal: a fault, its context, its text form, and the layout. */
static void
add_rendered(struct strbuf *out, unsigned width, const char *label, const char *reason,
	     const char *host)
{
	struct fault f = FAULT_INIT;
	char         text[2048], fix[2048];

	(void)fault_set(&f, FAULT_SYSTEM_POOL_LOCKED,
			"pool %s is reserved (%s); " MARK_REASON "by %s", label, reason, host);
	fault_advise(
	    &f, ADVICE(INSPECT),
	    "for %s, run: " CMD("dmg hold " ARG " --reason " OPT_ARG " -l " HOST_ARG) "; %s",
	    reason, label, reason, host, label);
	fault_wrap(&f, "%s", host);
	diag_error(&(struct diag_layout){.out = out, .width = width},
		   fault_format(&f, text, sizeof(text)), NULL,
		   fault_format_resolution(&f, fix, sizeof(fix)));
}

/* The lines that stand out as commands. */
static void
add_commands(struct strbuf *script, char *shown)
{
	for (char *line; (line = strsep(&shown, "\n")) != NULL;)
		if (str_starts(line, COMMAND_INDENT))
			strbuf_addf(script, "%s\n", line);
}

static void
add_argument(struct strbuf *b, const char *prefix, const char *text)
{
	strbuf_add(b, prefix);
	strbuf_add_len(b, text, strlen(text) + 1);
}

static void
add_expected(struct strbuf *b, const char *label, const char *reason, const char *host)
{
	add_argument(b, "", "hold");
	if (label[0] != '-')
		add_argument(b, "", label);
	if (reason[0] != '-')
		add_argument(b, "", "--reason");
	add_argument(b, reason[0] == '-' ? "--reason=" : "", reason);
	add_argument(b, "", "-l");
	add_argument(b, "", host);
	if (label[0] == '-') {
		add_argument(b, "", "--");
		add_argument(b, "", label);
	}
}

/* `dmg` prints its arguments. Without a PATH, a line that is quoted wrongly can run no program. */
static void
run_shell(const char *script, struct strbuf *out)
{
	FILE *in = tmpfile(), *printed = tmpfile();
	char  buf[4096];
	int   status;
	pid_t pid;

	assert_true(in != NULL && printed != NULL);
	assert_true(fprintf(in, "PATH=/nonexistent; set -r; dmg() { printf '%%s\\0' \"$@\"; }\n%s",
			    script) > 0);
	assert_int_equal(fseek(in, 0, SEEK_SET), 0);
	pid = fork();
	if (pid == 0) {
		if (dup2(fileno(in), STDIN_FILENO) >= 0 &&
		    dup2(fileno(printed), STDOUT_FILENO) >= 0)
			(void)execlp("bash", "bash", NULL);
		_exit(1);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	assert_int_equal(fseek(printed, 0, SEEK_SET), 0);
	while (!feof(printed) && !ferror(printed))
		strbuf_add_len(out, buf, fread(buf, 1, sizeof(buf), printed));
	assert_int_equal(fclose(in) | fclose(printed), 0);
}

static void
a_shell_gets_the_same_arguments_back(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf script = STRBUF_INIT, expected = STRBUF_INIT,
					     got = STRBUF_INIT;
	uint64_t seed                            = 1;

	for (unsigned i = 0; i < N_SAMPLES; i++) {
		_cleanup_(strbuf_fini) struct strbuf shown = STRBUF_INIT;
		_cleanup_(freep) char *label = random_text(&seed), *reason = random_text(&seed),
				      *host = random_text(&seed);

		/* The fix must fit into a fault. */
		if (strlen(label) + strlen(reason) + strlen(host) > 64)
			continue;
		add_rendered(&shown, i % 2 == 0 ? 0 : 40, label, reason, host);
		assert_null(marks_find(shown.s));
		add_commands(&script, shown.s);
		add_expected(&expected, label, reason, host);
	}
	run_shell(script.s, &got);
	for (size_t at = 0; at < MIN(got.len, expected.len); at += strlen(got.s + at) + 1)
		assert_string_equal(got.s + at, expected.s + at);
	assert_int_equal(got.len, expected.len);
}

static void
operands_have_quotes_only_where_needed(void **state)
{
	static const char *const rows[][2] = {
	    {"tank", "dmg pool drain tank --ranks 1"},
	    {"a:b-c_d.e", "dmg pool drain a:b-c_d.e --ranks 1"},
	    {"tank.", "dmg pool drain 'tank.' --ranks 1"},
	    {"-a", "dmg pool drain --ranks 1 -- -a"},
	    {"", "dmg pool drain '' --ranks 1"},
	    {"it's", "dmg pool drain 'it'\\''s' --ranks 1"},
	    {"a\nb", "dmg pool drain $'a\\012b' --ranks 1"},
	};

	marks_enable(false);
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(freep) char *text =
		    str_format(CMD("dmg pool drain " ARG " --ranks 1"), rows[i][0]);

		assert_string_equal(text, rows[i][1]);
	}
}

static void
a_cut_text_has_no_half_command(void **state)
{
	static const char marked[] = "run: " CMD("dmg pool destroy tank2") "; done";

	for (size_t size = 1; size <= sizeof(marked); size++) {
		_cleanup_(strbuf_fini) struct strbuf shown = STRBUF_INIT;
		char                                 buf[sizeof(marked)];

		for (int enabled = 0; enabled <= 1; enabled++) {
			marks_enable(enabled);
			(void)marks_snprintf(buf, size, "%s", marked);
			assert_true(strstr(buf, "d") == NULL || strstr(buf, "tank2") != NULL);
		}
		(void)snprintf(buf, size, "%s", marked);
		diag_fix(&(struct diag_layout){.out = &shown}, buf);
		escape_add(&shown, buf);
		strbuf_add(&shown, marks_strip(buf));
		assert_true(strstr(shown.s, "dm") == NULL ||
			    strstr(shown.s, "    dmg pool destroy tank2\n") != NULL);
	}
}

static void
logs_and_json_get_one_clean_line(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	_cleanup_(freep) char               *text =
	    str_format("busy; " MARK_FIX "see: " CMD("dmg pool query " ARG), "tank");

	assert_non_null(marks_find(text));
	escape_add(&out, text);
	escape_addf(&out, "\n%s\n", text);
	strbuf_add_json(&out, text);
	assert_string_equal(strbuf_str(&out), "busy; see: dmg pool query tank\n"
					      "busy; see: dmg pool query tank\n"
					      "\"busy; see: dmg pool query tank\"");
}

static void
data_keeps_what_looks_like_a_mark(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	escape_add_len(&out, "a" MARK_FIX, 1 + MARK_LEN);
	escape_add_json_data(&out, MARK_COMMAND "b", "");
	assert_string_equal(strbuf_str(&out), "a\\xff\\x81\\x91\"\\ufffd\\ufffd\\ufffdb\"");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup(a_shell_gets_the_same_arguments_back, enable),
	    cmocka_unit_test_setup(operands_have_quotes_only_where_needed, enable),
	    cmocka_unit_test_setup(a_cut_text_has_no_half_command, enable),
	    cmocka_unit_test_setup(logs_and_json_get_one_clean_line, enable),
	    cmocka_unit_test_setup(data_keeps_what_looks_like_a_mark, enable),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
