/*
 * Makes text safe for logs and terminals. Control characters (C0, DEL, C1), Unicode's line separators
 * and direction overrides, and bytes that are not UTF-8 become \n, \r, \t, \xNN or \uNNNN.
 * Backslashes stay as they are, so escaping twice changes nothing.
 *
 * The functions that take a text remove its marks (common/marks.h).
 */
#pragma once

#include "common/str.h"

/* Appends `len` bytes, which may include NUL, as part of one line. Marks are escaped too. */
void escape_add_len(struct strbuf *b, const void *text, size_t len);
void escape_add(struct strbuf *b, const char *text);
/* The first `len` bytes of a text. */
void escape_add_part(struct strbuf *b, const char *text, size_t len);
/* Whether escape_add_len() would change nothing. */
bool escape_is_safe(const void *text, size_t len);
/* Keeps newlines and tabs: for text that the program laid out from fields it already escaped. */
void escape_add_lines(struct strbuf *b, const char *text);
/* Like strbuf_addf(), but only newlines of the format itself are kept. */
void escape_addf(struct strbuf *b, const char *fmt, ...) _printf_(2, 3);
void escape_vaddf(struct strbuf *b, const char *fmt, va_list ap) _printf_(2, 0);

/*
 * Appends a JSON string, quotes included, that decodes to exactly `text`; a byte that is not UTF-8
 * becomes U+FFFD. The ASCII characters in `also` are written as \uNNNN too.
 */
void escape_add_json(struct strbuf *b, const char *text, const char *also);
/* The same for data that is no message: what looks like a mark stays. */
void escape_add_json_data(struct strbuf *b, const char *text, const char *also);
/* Whether escape_add_json() can represent these bytes exactly: UTF-8 without NUL. */
bool escape_fits_json(const void *text, size_t len);
