#include "server/host/failures.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/log.h"

static char texts[_SRV_FAILURE_MAX][512];

void
srv_failure_log(enum srv_failure failure, const char *format, ...)
{
	char    text[2048];
	va_list ap;

	va_start(ap, format);
	(void)vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	log_error("%s", text);
	srv_failure_set(failure, text);
}

void
srv_failure_set(enum srv_failure failure, const char *text)
{
	(void)snprintf(texts[failure], sizeof(texts[failure]), "%.*s",
		       (int)sizeof(texts[failure]) - 1, text);
}

void
srv_failure_clear(enum srv_failure failure)
{
	texts[failure][0] = '\0';
}

const char *
srv_failure_text(enum srv_failure failure)
{
	return texts[failure];
}
