/*
 * Errors and notices on standard error. All go through the log, so that a log file gets them too.
 * Standard output is flushed first: what was printed before must be seen before.
 */
#include <stdio.h>
#include <string.h>

#include "cli/cli_private.h"
#include "cli/progress.h"
#include "cli/warnings.h"
#include "common/der.h"
#include "common/escape.h"
#include "common/host_names.h"
#include "common/log.h"
#include "common/manual.h"

#define STANDARD_WIDTH 80

bool
cli_errors_on_terminal(void)
{
	return terminal_is_used(STDERR_FILENO) && !log_is_json();
}

static void
begin_report(void)
{
	cli_progress_erase();
	(void)fflush(stdout);
}

static struct diag_layout
stderr_layout(struct strbuf *out, enum log_level level)
{
	return (struct diag_layout){.out   = out,
				    .tone  = level == LOG_LEVEL_ERROR ? TONE_BAD : TONE_NONE,
				    .width = diag_width(STDERR_FILENO),
				    .margin =
					(unsigned)(strlen(log_level_name(level)) + strlen(": "))};
}

/* ---- notices ---- */

/*
 * Returns false if the caller has to print the notice: only a terminal gets it wrapped. Those of
 * DAOS 2.8, which scripts may wait for, fit a standard line and stay whole on a narrower one.
 */
static bool
put_wrapped(enum log_level level, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	const struct diag_layout             l   = stderr_layout(&out, level);

	if (l.width == 0 || log_is_json() || strchr(text, '\n') != NULL ||
	    l.margin + strlen(text) <= STANDARD_WIDTH)
		return false;
	(level == LOG_LEVEL_ERROR ? diag_verdict : diag_paragraph)(&l, text);
	if (strbuf_error(&out) != 0)
		return false;
	log_lines(level, strbuf_str(&out));
	return true;
}

static void
put_stderr(enum log_level level, const char *text)
{
	_cleanup_(freep) char *resolved = manual_resolve(text);
	_cleanup_(freep) char *named    = host_names_text(resolved ?: text);

	if (named != NULL)
		text = diag_make_plain(named);
	begin_report();
	if (!put_wrapped(level, text))
		log_lines(level, text);
}

void
cli_print_error(const char *text)
{
	cli_warnings_add_error(text);
	put_stderr(LOG_LEVEL_ERROR, text);
}

void
cli_print_notice(const char *text)
{
	cli_warnings_add(text);
	put_stderr(LOG_LEVEL_NOTICE, cli_without_label(text)); /* it gets the label NOTICE */
}

void
cli_notice(const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	va_list                              ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	cli_warnings_add(strbuf_str(&text));
	begin_report();
	if (!put_wrapped(LOG_LEVEL_NOTICE, strbuf_str(&text)))
		cli_log_added_notice(strbuf_str(&text));
}

void
cli_notice_lines(const char *lines)
{
	while (*lines != '\0') {
		size_t len = strcspn(lines, "\n");

		cli_notice("%.*s", (int)len, lines);
		lines += len + (lines[len] == '\n');
	}
}

void
cli_print_problem(const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	const struct diag_layout             l   = stderr_layout(&out, LOG_LEVEL_NOTICE);

	cli_warnings_add(text);
	begin_report();
	diag_error(&l, text, NULL, NULL);
	if (log_is_json() || strbuf_error(&out) != 0)
		cli_log_added_notice(text);
	else
		log_lines(LOG_LEVEL_NOTICE, strbuf_str(&out));
}

/* ---- the error that ends a command ---- */

/* "DER_BUSY(-1012): resource in use: REASON": the reason says more, so the status goes below it. */
static void
put_reason_first(struct cli_error *e)
{
	char        status[256];
	const char *found, *reason;

	if (e->daos_status == 0 || e->verdict != NULL || e->text == NULL)
		return;
	found = strstr(e->text, der_format(e->daos_status, status, sizeof(status)));
	if (found == NULL || !str_starts(found + strlen(status), ": "))
		return;
	reason = found + strlen(status) + strlen(": ");
	cli_error_reword(e, "%.*s%s", (int)(found - e->text), e->text, reason);
	cli_error_add_reason(e, "status %s", status);
	e->is_searched = true;
}

/* Scripts of DAOS 2.8 and of earlier releases match codes and contexts that people do not get. */
static void
put_text_for_scripts(const struct cli_app *app, const struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf plain = STRBUF_INIT, line = STRBUF_INIT;

	if (e->text == NULL || terminal_is_used(STDERR_FILENO))
		return;
	diag_add_plain(&plain, e->text);
	if (!e->is_searched && str_eq(strbuf_str(&plain), e->text))
		return;
	strbuf_add(&line, app->error_prefix);
	escape_add(&line, e->text);
	log_lines(LOG_LEVEL_ERROR, strbuf_str(&line));
}

void
cli_report_error(const struct cli_app *app, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct diag_layout                   l   = stderr_layout(&out, LOG_LEVEL_ERROR);

	l.margin += (unsigned)strlen(app->error_prefix);
	begin_report();
	put_reason_first(e);
	strbuf_add(&out, app->error_prefix);
	diag_error(&l, e->verdict ?: e->text ?: "out of memory", strbuf_str(&e->details),
		   e->resolution);
	if (log_is_json() || strbuf_error(&out) != 0) {
		log_error("%s%s", app->error_prefix, e->text ?: "out of memory");
		if (e->resolution != NULL)
			log_error("%s%s", app->error_prefix, e->resolution);
	} else if (!e->is_told) {
		log_lines(LOG_LEVEL_ERROR, strbuf_str(&out));
		put_text_for_scripts(app, e);
	}
}
