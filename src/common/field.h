/* Fields of the form name=value in a line of a log or of the event history. */
#pragma once

#include <string.h>

#include "common/escape.h"

/* A value with a blank or a quote becomes a JSON string, so that it cannot pass for further fields. */
static inline void
field_add_value(struct strbuf *b, const char *value)
{
	if (strpbrk(value, " \"") != NULL)
		escape_add_json(b, value, "");
	else
		strbuf_add(b, value);
}

/* Appends " name=value", unless the value is NULL or empty. Control characters are escaped. */
static inline void
field_add(struct strbuf *b, const char *name, const char *value)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	if (str_empty(value))
		return;
	field_add_value(&text, value);
	escape_addf(b, " %s=%s", name, strbuf_str(&text));
	b->error = b->error ?: text.error;
}
