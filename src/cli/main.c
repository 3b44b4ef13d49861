/*
 * The frame of a program: parse, set up, run, report, and the exit code.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>

#include "cli/cli_private.h"
#include "cli/json.h"
#include "cli/progress.h"
#include "cli/repeat.h"
#include "cli/warnings.h"
#include "common/fd_io.h"
#include "common/log.h"
#include "common/terminal.h"

#define DEFAULT_WIDTH 80

static unsigned
terminal_width(void)
{
	struct winsize size;

	if (terminal_is_dumb() || ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
		return DEFAULT_WIDTH;
	return size.ws_col;
}

/* Writes text and, when it lacks one, a newline. Failures show when the stream is flushed at the
 * end. */
static void
put_line(FILE *f, const char *prefix, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf safe = STRBUF_INIT;
	size_t                               len  = strlen(text);

	terminal_add_lines(&safe, text, fileno(f));
	if (strbuf_error(&safe) != 0)
		cli_print_error("out of memory: the output is incomplete");
	(void)fputs(prefix, f);
	(void)fputs(strbuf_str(&safe), f);
	if (len == 0 || text[len - 1] != '\n')
		(void)fputc('\n', f);
}

void
cli_print(const struct cli_call *call, const char *text)
{
	if (call->json)
		return;
	cli_progress_erase();
	(void)fflush(stdout); /* what was printed before must be seen before */
	if (!log_result(text))
		put_line(stdout, "", text);
}

static struct cli_envelope pending; /* its depth is 0 while there is none */

void
cli_print_envelope(struct cli_call *call, cli_json_fn write, const void *data,
		   const struct cli_error *e)
{
	if (!call->json || call->wrote_json)
		return;
	call->wrote_json = true;
	cli_envelope_init(&pending, write, data, e);
}

static void
send_envelope(bool has_failed)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	if (pending.depth == 0)
		return;
	cli_envelope_finish(&pending, has_failed, &out);
	if (strbuf_error(&out) != 0)
		cli_print_error("out of memory: the JSON output is lost");
	else
		(void)fwrite(out.s, 1, out.len, stdout);
}

void
cli_flush_envelope(void)
{
	send_envelope(false);
}

static int
run_command(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct cli_app *app = call->app;
	int                   r   = 0;

	cli_warnings_start(call);
	cli_keep_options(call);
	if (app->setup != NULL)
		r = app->setup(call, args, e);
	cli_notice_lines(strbuf_str(&call->notices)); /* the log is set up by now */
	if (r == 0)
		r = call->command->run(call, args, e);
	if (r != 0 && app->explain != NULL)
		app->explain(call, e);
	if (app->teardown != NULL)
		app->teardown(call);
	return r;
}

/*
 * Results that cannot be written are an error. A reader that has gone (`dmg … | head`) ends the program as quietly as
 * it ends others.
 */
static int
finish_output(const struct cli_app *app, int r)
{
	if (fflush(stdout) == 0 && !ferror(stdout))
		return r;
	if (errno == EPIPE) {
		(void)signal(SIGPIPE, SIG_DFL);
		(void)raise(SIGPIPE);
	}
	(void)fprintf(stderr, "ERROR: %sunable to write the output: %s\n", app->error_prefix,
		      strerror(errno));
	return -EIO;
}

int
cli_main(const struct cli_app *app, int argc, char *const *argv)
{
	_cleanup_(strbuf_fini) struct strbuf help = STRBUF_INIT;
	struct cli_call                      call;
	struct cli_error                     e    = {0};
	enum cli_parsed                      how  = CLI_PARSED_RUN;
	void                                *args = NULL;
	int                                  r;

	fd_open_standard();
	/* A peer that hangs up must be an error of the write to it, not the end of the process. */
	(void)signal(SIGPIPE, SIG_IGN);
	if (!str_empty(getenv("GO_FLAGS_COMPLETION"))) {
		cli_complete(app, argc, argv, &help);
		return fputs(strbuf_str(&help), stdout) < 0 || fflush(stdout) != 0;
	}
	/* Scripts run the commands of DAOS 2.8 through `ssh -t`, and so on a terminal. */
	terminal_set_ignored(!app->addition);
	r = cli_parse(app, argc, argv, terminal_width(), &call, &args, &how, &help, &e);
	terminal_set_ignored(!cli_command_is_addition(app, call.command));
	if (app->has_colour && !call.json)
		terminal_set_colour(terminal_allows_colour(STDOUT_FILENO),
				    terminal_allows_colour(STDERR_FILENO));
	if (r == 0 && how == CLI_PARSED_HELP) {
		put_line(stdout, "", strbuf_str(&help));
	} else {
		if (r == 0) {
			r = run_command(&call, args, &e);
			cli_args_free(call.command, args);
		}
		if (r != 0 && !e.set)
			(void)cli_error_set(&e, r, "%s", strerror(-r));
		cli_print_envelope(&call, NULL, NULL, &e);
		send_envelope(r != 0);
		cli_warnings_stop();
		if (r != 0)
			cli_report_error(app, &e);
	}
	r = finish_output(app, r);
	cli_keep_options(NULL);
	cli_error_fini(&e);
	cli_call_fini(&call);
	return r == 0 ? 0 : 1;
}

int
cli_confirm(const char *question, struct cli_error *e)
{
	char answer[256];

	for (;;) {
		(void)printf("%s (yes/no)\n", question);
		(void)fflush(stdout);
		if (fgets(answer, sizeof(answer), stdin) == NULL) {
			cli_print_error("Error reading input: EOF");
			break;
		}
		answer[strcspn(answer, "\n")] = '\0';
		if (answer[0] == '\0') {
			cli_print_error("Error reading input: unexpected newline");
			break;
		}
		if (str_eq(answer, "yes"))
			return 0;
		if (str_eq(answer, "no"))
			break;
		(void)printf("Please type yes or no and then press enter:\n");
	}
	return cli_error_set(e, -ECANCELED, "consent not given");
}
