/* The text is laid out beforehand, because a signal handler may only write it. */
#include "interrupt.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/diagnostic.h"

static char message[4096];

static void
on_interrupt(int signum)
{
	ssize_t written = write(STDERR_FILENO, message, strlen(message));

	(void)written;       /* nothing else could report a failure */
	(void)raise(signum); /* the default action is back */
}

void
dmg_say_at_interrupt(const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT, out = STRBUF_INIT;
	struct sigaction action = {.sa_handler = on_interrupt, .sa_flags = (int)SA_RESETHAND};
	va_list          ap;

	/* A shell makes its background jobs ignore the signal. */
	if (signal(SIGINT, SIG_DFL) == SIG_IGN) {
		(void)signal(SIGINT, SIG_IGN);
		return;
	}
	strbuf_add(&text, "Interrupted: ");
	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	strbuf_add_char(&out, '\n'); /* after ^C, or the progress line */
	diag_error(&(struct diag_layout){.out = &out, .width = diag_width(STDERR_FILENO)},
		   strbuf_str(&text), NULL, NULL);
	/* A command that was cut must not be pasted. */
	if (strbuf_error(&out) != 0 || out.len >= sizeof(message))
		(void)snprintf(message, sizeof(message), "\nInterrupted: the work may go on\n");
	else
		memcpy(message, out.s, out.len + 1);
	(void)sigaction(SIGINT, &action, NULL); /* the arguments are valid */
}
