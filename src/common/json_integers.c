/* Splits the text only as far as it takes to tell numbers from strings. The parser finds all errors. */
#include "common/json_integers.h"

#include <ctype.h>
#include <string.h>

/* The end of the string, number or single character that starts at i. */
static size_t
token_end(const uint8_t *text, size_t len, size_t i, bool *is_uint)
{
	uint8_t first = text[i++];

	*is_uint = isdigit(first);
	if (first == '"') {
		while (i < len && text[i] != '"')
			i += text[i] == '\\' ? 2 : 1;
		return MIN(i + 1, len);
	}
	if (*is_uint || first == '-')
		for (; i < len && strchr("0123456789+-.eE", text[i]) != NULL; i++)
			*is_uint = *is_uint && isdigit(text[i]);
	return i;
}

static bool
exceeds_int64(const uint8_t *digits, size_t len)
{
	static const char max[] = "9223372036854775807";

	return len > strlen(max) || (len == strlen(max) && memcmp(digits, max, len) > 0);
}

void
json_quote_large_integers(const void *json, size_t len, struct strbuf *out)
{
	const uint8_t *text   = json;
	size_t         copied = 0;

	for (size_t i = 0, end; i < len; i = end) {
		bool is_uint;

		end = token_end(text, len, i, &is_uint);
		if (!is_uint || !exceeds_int64(text + i, end - i))
			continue;
		strbuf_add_len(out, text + copied, i - copied);
		strbuf_add_char(out, '"');
		strbuf_add_len(out, text + i, end - i);
		strbuf_add_char(out, '"');
		copied = end;
	}
	if (copied < len)
		strbuf_add_len(out, text + copied, len - copied);
}
