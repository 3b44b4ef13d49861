/*
 * Errors of commands: text, resolution line and DAOS status travel together until the program ends.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cli/cli.h"

void
cli_error_fini(struct cli_error *e)
{
	free(e->text);
	free(e->resolution);
	free(e->advice);
	free(e->verdict);
	strbuf_fini(&e->details);
	*e = (struct cli_error){0};
}

int
cli_error_set(struct cli_error *e, int err, const char *fmt, ...)
{
	struct strbuf text = STRBUF_INIT;
	va_list       ap;

	cli_error_fini(e);
	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	e->set  = true;
	e->text = strbuf_take(&text);
	return err;
}

int
cli_error_from_fault(struct cli_error *e, int err, const struct fault *f)
{
	char text[2048];

	(void)cli_error_set(e, err, "%s", fault_format(f, text, sizeof(text)));
	if (fault_has_resolution(f))
		e->resolution = strdup(fault_format_resolution(f, text, sizeof(text)));
	if (!str_empty(f->advice))
		e->advice = strdup(f->advice);
	return err;
}

static void
prepend(char **text, const char *context)
{
	char *wrapped = str_format("%s: %s", context, *text ? *text : "");

	if (wrapped == NULL) /* the bare text must do */
		return;
	free(*text);
	*text = wrapped;
}

void
cli_error_wrap(struct cli_error *e, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf context = STRBUF_INIT;
	va_list                              ap;

	if (!e->set)
		return;
	va_start(ap, fmt);
	strbuf_vaddf(&context, fmt, ap);
	va_end(ap);
	prepend(&e->text, strbuf_str(&context));
	if (e->verdict != NULL)
		prepend(&e->verdict, strbuf_str(&context));
}

void
cli_error_reword(struct cli_error *e, const char *fmt, ...)
{
	struct strbuf text = STRBUF_INIT;
	va_list       ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	free(e->verdict);
	e->verdict = strbuf_take(&text);
}

struct diag_layout
cli_error_details(struct cli_error *e)
{
	return (struct diag_layout){
	    .out = &e->details, .width = diag_width(STDERR_FILENO), .indent = DIAG_INDENT};
}

void
cli_error_add_reason(struct cli_error *e, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	va_list                              ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	diag_reason(&(struct diag_layout){.out = &e->details, .width = diag_width(STDERR_FILENO)},
		    strbuf_str(&text));
}
