/*
 * What is shown while a command waits.
 */
#include "wait.h"

#include <daos_control/health.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/escape.h"
#include "common/host_names.h"

#define QUIET_MS  2000 /* shorter commands show nothing */
#define NOTICE_MS 3000 /* before the first notice, and between two */

/* One line on the terminal that is written over. */
struct line {
	const char *what;
	bool        shown;
	bool        on_terminal;  /* otherwise only notices are printed */
	bool        is_quiet;     /* no notice of the cause of a delay */
	char        notice[1600]; /* the latest */
	uint64_t    notice_ms;
	char        activity[128];
};

static void
erase_line(struct line *l)
{
	if (l->shown)
		(void)fputs("\r\033[K", stderr);
	l->shown = false;
}

static void
show_line(struct line *l, uint64_t elapsed_ms, const char *trouble)
{
	struct winsize size = {0};
	size_t         width = 511;
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	_cleanup_(freep) char *named = trouble != NULL ? host_names_text(trouble) : NULL;

	escape_addf(&text, "%s: %u s%s%s", l->what, (unsigned)(elapsed_ms / 1000),
		    named != NULL || l->activity[0] != '\0' ? ", " : "",
		    named != NULL ? diag_make_plain(named) : l->activity);
	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1)
		width = size.ws_col - 1U;
	(void)fprintf(stderr, "\r\033[K%.*s", (int)width, strbuf_str(&text));
	(void)fflush(stderr);
	l->shown = true;
}

/* Prints a notice unless the previous one has said it, and returns whether it did. */
static bool
print_notice(struct line *l, const char *prefix, const char *text)
{
	if (strstr(l->notice, text) != NULL)
		return false;
	(void)snprintf(l->notice, sizeof(l->notice), "%s%s", prefix, text);
	erase_line(l);
	cli_print_problem(l->notice);
	return true;
}

static void
on_progress(uint64_t elapsed_ms, const char *trouble, void *arg)
{
	struct line *l = arg;

	if (trouble != NULL && !l->is_quiet && elapsed_ms >= l->notice_ms + NOTICE_MS &&
	    print_notice(l, CLI_STILL_TRYING, trouble))
		l->notice_ms = elapsed_ms;
	if (elapsed_ms == 0)
		erase_line(l);
	else if (l->on_terminal && elapsed_ms >= QUIET_MS)
		show_line(l, elapsed_ms, trouble);
}

static void
on_stale_answer(const char *text, void *arg)
{
	(void)print_notice(arg, "", text);
}

static struct line line; /* as long as the process */

void
dmg_hide_delay_notices(void)
{
	line.is_quiet = true;
}

void
dmg_show_activity(const char *text)
{
	(void)snprintf(line.activity, sizeof(line.activity), "%s", text);
}

void
dmg_show_progress(const struct cli_call *call)
{
	const struct dmg_globals *g = call->globals;

	line.what = call->command->path;
	/* Debug output would run into it. */
	line.on_terminal = !call->json && !g->debug && isatty(STDERR_FILENO);
	daosctl_on_stale_answer(dmg_control(call), on_stale_answer, &line);
	(void)daosctl_set_progress(dmg_control(call), on_progress,
				   &line); /* a command works without */
}
