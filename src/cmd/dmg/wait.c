/*
 * What is shown while a command waits.
 */
#include "wait.h"

#include <daos_control/health.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/progress.h"
#include "common/escape.h"
#include "common/host_names.h"
#include "control/progress.h"

#define QUIET_MS  2000 /* shorter commands show nothing */
#define NOTICE_MS 3000 /* before the first notice, and between two */
#define REPORT_MS 60000 /* at most between two lines about an activity */

struct line {
	const struct daosctl *control;
	const char           *what;
	bool                  on_terminal;  /* otherwise each new step gets a line */
	bool                  is_quiet;     /* no notice of the cause of a delay */
	char                  notice[1600]; /* the latest */
	char                  step[512];    /* the latest that got a line */
	uint64_t              notice_ms;
	bool                  reports_activity; /* in lines of their own */
	uint64_t              report_ms;
	char                  activity[128];
};

/* "pool drain: 12 s, rebuilding" */
static void
show_line(const struct line *l, uint64_t elapsed_ms, const char *state, void (*show)(const char *))
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	_cleanup_(freep) char *named = state != NULL ? host_names_text(state) : NULL;

	escape_addf(&text, "%s: %u s%s%s", l->what, (unsigned)(elapsed_ms / 1000),
		    named != NULL || l->activity[0] != '\0' ? ", " : "",
		    named != NULL ? diag_make_plain(named) : l->activity);
	show(strbuf_str(&text));
}

/* Prints a notice unless the previous one has said it, and returns whether it did. */
static bool
print_notice(struct line *l, const char *prefix, const char *text)
{
	if (strstr(l->notice, text) != NULL)
		return false;
	(void)snprintf(l->notice, sizeof(l->notice), "%s%s", prefix, text);
	cli_print_problem(l->notice);
	return true;
}

/* A terminal has the step in its line already. Returns whether this printed it. */
static bool
print_step(struct line *l, uint64_t elapsed_ms, const char *step)
{
	if (l->on_terminal || strncmp(l->step, step, sizeof(l->step) - 1) == 0)
		return false;
	(void)snprintf(l->step, sizeof(l->step), "%s", step);
	show_line(l, elapsed_ms, step, cli_progress_print);
	return true;
}

/* A rebuild can take hours, so the lines become rarer. */
static void
report_activity(struct line *l, uint64_t elapsed_ms)
{
	if (!l->reports_activity || l->activity[0] == '\0' ||
	    elapsed_ms < l->report_ms + MIN(MAX(l->report_ms, NOTICE_MS), REPORT_MS))
		return;
	l->report_ms = elapsed_ms;
	show_line(l, elapsed_ms, NULL, cli_progress_print);
}

static void
on_progress(uint64_t elapsed_ms, const char *text, void *arg)
{
	struct line *l = arg;

	if (text != NULL && !l->is_quiet && elapsed_ms >= l->notice_ms + NOTICE_MS &&
	    (ctl_progress_is_step(l->control) ? print_step(l, elapsed_ms, text)
					      : print_notice(l, CLI_STILL_TRYING, text)))
		l->notice_ms = elapsed_ms;
	if (elapsed_ms == 0)
		cli_progress_erase();
	else if (l->on_terminal && elapsed_ms >= QUIET_MS)
		show_line(l, elapsed_ms, text, cli_progress_show);
	else if (text == NULL)
		report_activity(l, elapsed_ms);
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

	line.control = dmg_control(call);
	line.what    = call->command->path;
	/* Debug output would run into it. */
	line.on_terminal = !call->json && !g->debug && cli_progress_has_line();
	/* Only --wait has an activity, and no script for DAOS 2.8 gives that option. */
	line.reports_activity = !call->json && !line.on_terminal && isatty(STDERR_FILENO);
	daosctl_on_stale_answer(dmg_control(call), on_stale_answer, &line);
	(void)daosctl_set_progress(dmg_control(call), on_progress,
				   &line); /* a command works without */
}
