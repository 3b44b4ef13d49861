/* Writes and reads the lines of progress.h. */
#include "pbin/progress.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PREFIX "PROGRESS: "

static bool is_enabled;

void
pbin_progress_enable(bool enabled)
{
	is_enabled = enabled;
}

void
pbin_progress(const char *fmt, ...)
{
	char    text[PBIN_PROGRESS_MAX], line[sizeof(text) + sizeof(PREFIX)];
	va_list ap;

	if (!is_enabled)
		return;
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap); /* may be cut */
	va_end(ap);
	(void)snprintf(line, sizeof(line), PREFIX "%s\n", text);
	(void)!write(STDERR_FILENO, line, strlen(line)); /* one write, so that threads do not mix */
}

void
pbin_progress_take(struct strbuf *standard_error, char latest[PBIN_PROGRESS_MAX])
{
	char *line = standard_error->s, *end;

	while (line != NULL && (line = strstr(line, PREFIX)) != NULL &&
	       (end = strchr(line, '\n')) != NULL) {
		const char *text = line + strlen(PREFIX);

		(void)snprintf(latest, PBIN_PROGRESS_MAX, "%.*s", (int)(end - text), text);
		standard_error->len -= (size_t)(end + 1 - line);
		memmove(line, end + 1,
			standard_error->len - (size_t)(line - standard_error->s) + 1);
	}
}
