/* Progress goes to standard error, so that standard output has only results. */
#include "cli/progress.h"

#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/warnings.h"
#include "common/escape.h"
#include "common/log.h"
#include "common/terminal.h"

#define ERASE "\r\033[K"
#define CUT   "..."

static bool is_shown;

bool
cli_progress_has_line(void)
{
	return terminal_is_used(STDERR_FILENO) && !terminal_is_dumb() && !log_is_json();
}

/* The bytes of the words that take at most so many columns. */
static size_t
fitting_length(const char *text, size_t columns)
{
	size_t len = 0;

	while (text[len] != '\0') {
		size_t next = len + 1 + strcspn(text + len + 1, " ");

		if (terminal_columns(text, next) > columns)
			break;
		len = next;
	}
	return len;
}

/* The last column stays free, because some terminals begin a new line when it is written. */
void
cli_progress_show(const char *text)
{
	struct winsize size = {0};
	size_t         len  = strlen(text);

	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > strlen(CUT) &&
	    terminal_columns(text, len) >= size.ws_col)
		len = fitting_length(text, size.ws_col - 1U - strlen(CUT));
	(void)fprintf(stderr, ERASE "%.*s%s", (int)len, text, text[len] != '\0' ? CUT : "");
	(void)fflush(stderr);
	is_shown = true;
}

void
cli_progress_erase(void)
{
	if (is_shown)
		(void)fputs(ERASE, stderr);
	is_shown = false;
}

void
cli_progress_print(const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf line = STRBUF_INIT;

	(void)fflush(stdout);
	if (log_is_json()) { /* its info lines would go to standard output */
		log_lines(LOG_LEVEL_NOTICE, text);
		return;
	}
	escape_addf(&line, "%s\n", text);
	(void)log_result(strbuf_str(&line)); /* for the file */
	cli_put_stderr(strbuf_str(&line));
}
