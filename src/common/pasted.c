/* Inserts the options just before the marks are removed, so no command gets them twice. */
#include "common/pasted.h"

#include <string.h>

#include "common/marks.h"

static const char     *repeated;
static pasted_place_fn find_place;

void
pasted_set_options(const char *options, pasted_place_fn place)
{
	repeated   = options;
	find_place = place;
}

void
pasted_add_text(struct strbuf *out, const char *text, size_t len)
{
	_cleanup_(strbuf_fini) struct strbuf given = STRBUF_INIT, whole = STRBUF_INIT;

	if (str_empty(repeated)) {
		marks_add_stripped_len(out, text, len);
		return;
	}
	strbuf_add_len(&given, text, len);
	text = strbuf_str(&given);
	for (const char *s = text; (s = marks_find(s)) != NULL; s += MARK_LEN) {
		size_t place = marks_at_command(s) ? find_place(s + MARK_LEN) : 0;

		if (place == 0)
			continue;
		strbuf_add_len(&whole, text, (size_t)(s - text) + MARK_LEN + place);
		strbuf_add_len(&whole, repeated, strlen(repeated));
		text = s + MARK_LEN + place;
	}
	strbuf_add_len(&whole, text, strlen(text));
	marks_add_stripped(out, strbuf_str(&whole));
	out->error = out->error ?: given.error ?: whole.error;
}
