/*
 * One UTF-8 decoder and one list of unsafe characters for all output, independent of the locale.
 */
#include "common/escape.h"

#include <stdio.h>
#include <string.h>

#include "common/marks.h"
#include "common/pasted.h"

#define NOT_UTF8 UINT32_MAX

/* Returns how many bytes the first character takes. A malformed one is one byte, NOT_UTF8. */
static size_t
decode(const unsigned char *s, size_t len, uint32_t *ret)
{
	static const uint32_t smallest[] = {[2] = 0x80, [3] = 0x800, [4] = 0x10000};
	size_t                n          = s[0] >= 0xf0 ? 4 : s[0] >= 0xe0 ? 3 : 2;
	uint32_t              c          = s[0] & (0x7fU >> n);

	*ret = s[0] < 0x80 ? s[0] : NOT_UTF8;
	if (s[0] < 0xc2 || s[0] > 0xf4 || n > len)
		return 1;
	for (size_t i = 1; i < n; i++) {
		if ((s[i] & 0xc0) != 0x80)
			return 1;
		c = c << 6 | (s[i] & 0x3fU);
	}
	if (c < smallest[n] || c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff))
		return 1;
	*ret = c;
	return n;
}

static bool
is_control(uint32_t c)
{
	return c < 0x20 || (c >= 0x7f && c <= 0x9f) || (c >= 0x2028 && c <= 0x202e) ||
	       (c >= 0x2066 && c <= 0x2069);
}

static void
add_escaped(struct strbuf *b, uint32_t c, bool json)
{
	if (c == '\n' || c == '\r' || c == '\t')
		strbuf_add(b, c == '\n' ? "\\n" : c == '\r' ? "\\r" : "\\t");
	else
		strbuf_addf(b, c < 0x80 && !json ? "\\x%02x" : "\\u%04x", c);
}

static void
add_text(struct strbuf *b, const unsigned char *s, size_t len, bool keep_layout)
{
	size_t   done = 0;
	uint32_t c;

	for (size_t at = 0, n; at < len; at += n) {
		n = decode(s + at, len - at, &c);
		if (c != NOT_UTF8 && (!is_control(c) || (keep_layout && (c == '\n' || c == '\t'))))
			continue;
		strbuf_add_len(b, s + done, at - done);
		done = at + n;
		if (c == NOT_UTF8)
			strbuf_addf(b, "\\x%02x", s[at]);
		else
			add_escaped(b, c, false);
	}
	strbuf_add_len(b, s + done, len - done);
}

static void
add_unmarked(struct strbuf *b, const char *text, size_t len, bool keep_layout)
{
	_cleanup_(strbuf_fini) struct strbuf plain = STRBUF_INIT;

	if (memmem(text, len, MARK_PREFIX, strlen(MARK_PREFIX)) != NULL) {
		pasted_add_text(&plain, text, len);
		b->error = b->error ?: plain.error;
		text     = strbuf_str(&plain);
		len      = plain.len;
	}
	add_text(b, (const unsigned char *)text, len, keep_layout);
}

void
escape_add_part(struct strbuf *b, const char *text, size_t len)
{
	add_unmarked(b, text, len, false);
}

void
escape_add_len(struct strbuf *b, const void *text, size_t len)
{
	add_text(b, text, len, false);
}

void
escape_add(struct strbuf *b, const char *text)
{
	escape_add_part(b, text, strlen(text));
}

void
escape_add_lines(struct strbuf *b, const char *text)
{
	add_unmarked(b, text, strlen(text), true);
}

/* How many bytes the first `len` bytes of a format produce; negative on failure. */
static int
formatted_length(const char *fmt, size_t len, va_list ap)
{
	_cleanup_(freep) char               *start = strndup(fmt, len);
	_cleanup_(strbuf_fini) struct strbuf text  = STRBUF_INIT;
	va_list                              copy;

	if (start == NULL)
		return -1;
	va_copy(copy, ap);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* the start of a format that was checked */
	strbuf_vaddf(&text, start, copy);
#pragma GCC diagnostic pop
	va_end(copy);
	return strbuf_error(&text) == 0 ? (int)text.len : -1;
}

void
escape_vaddf(struct strbuf *b, const char *fmt, va_list ap)
{
	_cleanup_(strbuf_fini) struct strbuf raw  = STRBUF_INIT;
	size_t                               done = 0;
	va_list                              copy;

	va_copy(copy, ap);
	strbuf_vaddf(&raw, fmt, copy);
	va_end(copy);
	for (const char *nl = strchr(fmt, '\n'); nl != NULL; nl = strchr(nl + 1, '\n')) {
		int at = formatted_length(fmt, (size_t)(nl - fmt), ap);

		if (at < 0 || (size_t)at >= raw.len) {
			b->error = -ENOMEM;
			return;
		}
		escape_add_part(b, raw.s + done, (size_t)at - done);
		strbuf_add_char(b, '\n');
		done = (size_t)at + 1;
	}
	escape_add_part(b, strbuf_str(&raw) + done, raw.len - done);
	if (raw.error != 0)
		b->error = raw.error;
}

void
escape_addf(struct strbuf *b, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	escape_vaddf(b, fmt, ap);
	va_end(ap);
}

void
escape_add_json_data(struct strbuf *b, const char *text, const char *also)
{
	size_t   len = strlen(text);
	uint32_t c;

	strbuf_add_char(b, '"');
	for (size_t at = 0, n; at < len; at += n) {
		n = decode((const unsigned char *)text + at, len - at, &c);
		if (c == NOT_UTF8)
			strbuf_add(b, "\\ufffd");
		else if (c == '"' || c == '\\')
			strbuf_addf(b, "\\%c", text[at]);
		else if (is_control(c) || (n == 1 && strchr(also, text[at]) != NULL))
			add_escaped(b, c, true);
		else
			strbuf_add_len(b, text + at, n);
	}
	strbuf_add_char(b, '"');
}

void
escape_add_json(struct strbuf *b, const char *text, const char *also)
{
	_cleanup_(strbuf_fini) struct strbuf plain = STRBUF_INIT;

	if (marks_find(text) != NULL) {
		marks_add_stripped(&plain, text);
		b->error = b->error ?: plain.error;
		text     = strbuf_str(&plain);
	}
	escape_add_json_data(b, text, also);
}

bool
escape_is_safe(const void *text, size_t len)
{
	uint32_t c;

	for (size_t at = 0; at < len;) {
		at += decode((const unsigned char *)text + at, len - at, &c);
		if (c == NOT_UTF8 || is_control(c))
			return false;
	}
	return true;
}

bool
escape_fits_json(const void *text, size_t len)
{
	uint32_t c;

	for (size_t at = 0; at < len;) {
		at += decode((const unsigned char *)text + at, len - at, &c);
		if (c == 0 || c == NOT_UTF8)
			return false;
	}
	return true;
}
