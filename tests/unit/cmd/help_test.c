/*
 * The help of a program is complete, and the program's own parser accepts every command in it.
 * This file is linked with the objects of each program. Its main() hands the tables to
 * __wrap_cli_main(), so no command runs. With PARSE_ONLY set, it checks its own arguments instead,
 * for advised_commands.
 */
#include "cli/cli_private.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define WORDS_MAX 24

static const struct cli_app *app;
static unsigned              n_problems;

/* A case reports all its problems before it fails. */
static void
report(const char *path, const char *problem, const char *detail)
{
	print_message("%s %s: %s%s\n", app->name, path, problem, detail);
	n_problems++;
}

static int
reset(void **state)
{
	n_problems = 0;
	return 0;
}

/*
 * Splits a command in place, as a shell does. Returns the number of words, or -EINVAL if a shell
 * would do more than remove single quotes and join continued lines.
 */
static int
split(char *line, char **argv)
{
	char *to = line;
	int   n  = 0;

	for (const char *s = line; *s != '\0' && n < WORDS_MAX; s += strspn(s, " ")) {
		bool quoted = false;

		if (str_starts(s, "\\\n")) {
			s += 2;
			continue;
		}
		argv[n++] = to;
		for (; *s != '\0' && (quoted || *s != ' '); s++) {
			if (!quoted && strchr("\"\\`$;&|<>()[]{}*?~#!", *s) != NULL)
				return -EINVAL;
			if (*s == '\'')
				quoted = !quoted;
			else
				*to++ = *s;
		}
		if (quoted)
			return -EINVAL;
		s += *s == ' ';
		*to++ = '\0';
	}
	return n < WORDS_MAX ? n : -EINVAL;
}

/* Returns the path of the command that a line selects, or NULL with the reason in *e. */
static const char *
parse(const char *line, struct cli_error *e)
{
	_cleanup_(freep) char                   *copy = strdup(line);
	_cleanup_(strbuf_fini) struct strbuf     help = STRBUF_INIT;
	_cleanup_(cli_call_fini) struct cli_call call = {0};
	char                                    *argv[WORDS_MAX];
	int                                      argc = copy != NULL ? split(copy, argv) : -ENOMEM;
	enum cli_parsed                          how;
	void                                    *args;

	if (argc < 1 || !str_eq(argv[0], app->name)) {
		(void)cli_error_set(e, -EINVAL, "not a simple command of this program");
		return NULL;
	}
	if (cli_parse(app, argc, argv, 80, &call, &args, &how, &help, e) < 0)
		return NULL;
	cli_args_free(call.command, args);
	return cli_refuse_extra(&call, e) == 0 && call.command != NULL ? call.command->path : NULL;
}

static bool
is_at_or_below(const char *path, const char *top)
{
	size_t n = strlen(top);

	return n == 0 || (str_starts(path, top) && (path[n] == '\0' || path[n] == ' '));
}

/* Returns the path of its command, or NULL. */
static const char *
check_command(const struct cli_page *page, const char *line)
{
	_cleanup_(cli_error_fini) struct cli_error e    = {0};
	const char                                *path = parse(line, &e);

	if (path == NULL) {
		cli_error_wrap(&e, "%s", line);
		report(page->path, "refused: ", e.set ? e.text : line);
	}
	return path;
}

/* Up to the first newline without a backslash before it. */
static size_t
command_length(const char *text)
{
	size_t n = strcspn(text, "\n");

	while (n > 0 && text[n] == '\n' && text[n - 1] == '\\')
		n += 1 + strcspn(text + n + 1, "\n");
	return n;
}

static void
check_examples(const struct cli_page *page)
{
	bool shows_itself = false;

	for (const char *s = page->examples; !str_empty(s); s += strspn(s, "\n")) {
		_cleanup_(freep) char *line = strndup(s, command_length(s));
		const char            *path;

		s += command_length(s);
		if (line == NULL || line[0] == '#')
			continue;
		path = check_command(page, line);
		shows_itself |= path != NULL && is_at_or_below(path, page->path);
		if (strstr(line, "--force") != NULL || strstr(line, "--help") != NULL)
			report(page->path, "not an example to copy: ", line);
	}
	if (!shows_itself)
		report(page->path, "has no example of itself", "");
}

/* A `quoted command` of this program may lack required words, but it must exist. */
static void
check_quoted_commands(const struct cli_page *page)
{
	const char *s = page->description;

	while (s != NULL && (s = strchr(s, '`')) != NULL) {
		size_t                 n    = strcspn(++s, "`");
		_cleanup_(freep) char *line = str_format("%.*s --help", (int)n, s);

		if (s[n] == '\0') {
			report(page->path, "has an open quote: ", s);
			return;
		}
		if (line != NULL && is_at_or_below(line, app->name))
			(void)check_command(page, line);
		s += n + 1;
	}
}

/* The page of the program, and then that of each command. */
static void
for_each_page(void (*check)(const struct cli_page *page))
{
	for (size_t i = 0; i <= app->n_commands; i++) {
		const struct cli_command *c    = i > 0 ? &app->commands[i - 1] : NULL;
		const struct cli_page    *page = cli_page_find(app, c);

		if (page == NULL)
			report(c != NULL ? c->path : "", "has no page", "");
		else
			check(page);
	}
	assert_int_equal(n_problems, 0);
}

static void
check_description(const struct cli_page *page)
{
	if (str_empty(page->description))
		report(page->path, "has no description", "");
	check_quoted_commands(page);
}

static void
test_every_command_has_a_description(void **state)
{
	for_each_page(check_description);
}

static void
test_every_command_has_examples_that_parse(void **state)
{
	for_each_page(check_examples);
}

static void
test_every_option_and_word_is_explained(void **state)
{
	for (const struct cli_command *c = app->commands; c < app->commands + app->n_commands;
	     c++) {
		if (str_empty(c->help))
			report(c->path, "has no summary", "");
		for (const struct cli_option *o = c->options; o && !cli_option_is_end(o); o++)
			if (!o->hidden && str_empty(o->help))
				report(c->path, "does not explain ", o->long_name);
		for (const struct cli_word *w = c->words; w != NULL && w->name != NULL; w++)
			if (str_empty(w->help))
				report(c->path, "does not explain ", w->name);
	}
	assert_int_equal(n_problems, 0);
}

/* Each command has a page, so one more is a duplicate or belongs to no command. */
static void
test_no_page_is_left_over(void **state)
{
	size_t n = 0;

	for (size_t t = 0; app->pages[t] != NULL; t++)
		for (const struct cli_page *row = app->pages[t]; row->path || row->heading; row++)
			n += row->path != NULL;
	assert_int_equal(n, 1 + app->n_commands);
}

static void
test_wrong_examples_are_refused(void **state)
{
	static const char *const wrong[] = {"versio",      "version --bild", "version extra",
					    "version; ls", "version '",      ""};

	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
		_cleanup_(cli_error_fini) struct cli_error e = {0};
		char                                       line[64];

		(void)snprintf(line, sizeof(line), "%s %s", app->name, wrong[i]);
		assert_null(parse(line, &e));
	}
}

static int
parse_only(int argc, char *const *argv)
{
	_cleanup_(strbuf_fini) struct strbuf       help = STRBUF_INIT;
	_cleanup_(cli_call_fini) struct cli_call   call = {0};
	_cleanup_(cli_error_fini) struct cli_error e    = {0};
	enum cli_parsed                            how;
	void                                      *args = NULL;
	int r = cli_parse(app, argc, argv, 80, &call, &args, &how, &help, &e);

	if (r == 0 && how == CLI_PARSED_RUN) {
		cli_args_free(call.command, args);
		r = cli_refuse_extra(&call, &e);
	}
	if (r != 0)
		(void)fputs(e.text ?: "refused", stderr);
	return r != 0;
}

int __wrap_cli_main(const struct cli_app *program, int argc, char *const *argv);

int
__wrap_cli_main(const struct cli_app *program, int argc, char *const *argv)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup(test_every_command_has_a_description, reset),
	    cmocka_unit_test_setup(test_every_command_has_examples_that_parse, reset),
	    cmocka_unit_test_setup(test_every_option_and_word_is_explained, reset),
	    cmocka_unit_test(test_no_page_is_left_over),
	    cmocka_unit_test(test_wrong_examples_are_refused),
	};

	app = program;
	if (getenv("PARSE_ONLY") != NULL)
		return parse_only(argc, argv);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
