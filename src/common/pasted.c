/* Inserts the options just before the marks are removed, so no command gets them twice. */
#include "common/pasted.h"

#include <string.h>

#include "common/marks.h"

static const char     *repeated;
static pasted_place_fn find_place;
static pasted_kept_fn  add_kept;

void
pasted_set_options(const char *options, pasted_place_fn place)
{
	repeated   = options;
	find_place = place;
}

void
pasted_set_kept(pasted_kept_fn fn)
{
	add_kept = fn;
}

/* The options go to the end of the command, but before a "--". */
static void
add_command(struct strbuf *out, const char *start, size_t len)
{
	_cleanup_(freep) char *command = strndup(start, len);
	const char            *place   = NULL;

	if (command == NULL) {
		out->error = -ENOMEM;
		return;
	}
	if (!str_starts(command, MARK_MENTION))
		place = strstr(command, " -- ") ?: strstr(command, MARK_END);
	if (place == NULL) {
		strbuf_add_len(out, command, len);
		return;
	}
	strbuf_add_len(out, command, (size_t)(place - command));
	add_kept(command + MARK_LEN, out);
	strbuf_add_len(out, place, strlen(place));
}

void
pasted_add_kept(struct strbuf *out, const char *text, size_t len)
{
	_cleanup_(strbuf_fini) struct strbuf given = STRBUF_INIT;

	if (add_kept == NULL) {
		strbuf_add_len(out, text, len);
		return;
	}
	strbuf_add_len(&given, text, len);
	for (const char *s = strbuf_str(&given), *end; *s != '\0'; s = end) {
		end = marks_skip(s);
		if (marks_at_command(s))
			add_command(out, s, (size_t)(end - s));
		else
			strbuf_add_len(out, s, (size_t)(end - s));
	}
	out->error = out->error ?: given.error;
}

void
pasted_add_text(struct strbuf *out, const char *text, size_t len)
{
	_cleanup_(strbuf_fini) struct strbuf given = STRBUF_INIT, whole = STRBUF_INIT;

	if (str_empty(repeated) && add_kept == NULL) {
		marks_add_stripped_len(out, text, len);
		return;
	}
	pasted_add_kept(&given, text, len);
	text = strbuf_str(&given);
	for (const char *s = text; (s = marks_find(s)) != NULL; s += MARK_LEN) {
		size_t place =
		    marks_at_command(s) && !str_empty(repeated) ? find_place(s + MARK_LEN) : 0;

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
