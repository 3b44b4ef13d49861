/* Which words have which colour, and how a colour gets from a layout to the terminal. */
#include "common/terminal.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/escape.h"
#include "common/marks.h"

/*
 * A tone is an empty verbatim text, and one further mark. New marks would change which input is
 * refused, and what other releases must remove.
 */
#define TONE_PREFIX MARK_VERBATIM MARK_VERBATIM_END
#define TONE_LEN    ((size_t)3 * MARK_LEN)

static const struct {
	const char *mark, *sequence;
} tones[_TONE_MAX] = {
    [TONE_NONE] = {TONE_PREFIX MARK_END, "\033[0m"},
    [TONE_GOOD] = {TONE_PREFIX MARK_REASON, "\033[32m"},
    [TONE_WARN] = {TONE_PREFIX MARK_FIX, "\033[33m"},
    [TONE_BAD]  = {TONE_PREFIX MARK_OR, "\033[1;31m"},
};

static const char *const good_words[] = {
    "ok", "joined", "ready", "running", "normal", "done", "up", "up_in", "completed", NULL,
};

/* Expected for a time, or chosen by an administrator. */
static const char *const warning_words[] = {
    "warn",
    "warning",
    "stopped",
    "stopping",
    "starting",
    "awaitformat",
    "unchecked",
    "adminexcluded",
    "checkerstarted",
    "held",
    "degraded",
    "creating",
    "destroying",
    "targetsexcluded",
    "busy",
    "unfinished",
    "maintenance",
    "in maintenance",
    "drain",
    "draining",
    "drained",
    "restarting",
    "reintegrating",
    "new",
    "no database",
    "unknown",
    "waiting",
    "waiting for takeover",
    NULL,
};

static const char *const bad_words[] = {
    "error",        "errored",     "fail",        "failed",       "failing",          "excluded",
    "unresponsive", "unavailable", "unreachable", "unknown rank", "evicted",          "unplugged",
    "down",         "down_out",    "no answer",   "in conflict",  "database stopped", NULL,
};

static const char *const *const vocabulary[_TONE_MAX] = {
    [TONE_GOOD] = good_words, [TONE_WARN] = warning_words, [TONE_BAD] = bad_words};

static bool stdout_has_colour, stderr_has_colour, ignores_terminals;

void
terminal_set_ignored(bool is_ignored)
{
	ignores_terminals = is_ignored;
}

bool
terminal_is_used(int fd)
{
	return !ignores_terminals && isatty(fd);
}

bool
terminal_is_dumb(void)
{
	return str_eq(getenv("TERM"), "dumb");
}

bool
terminal_allows_colour(int fd)
{
	return str_empty(getenv("NO_COLOR")) && !str_empty(getenv("TERM")) && !terminal_is_dumb() &&
	       terminal_is_used(fd);
}

void
terminal_set_colour(bool on_stdout, bool on_stderr)
{
	stdout_has_colour = on_stdout;
	stderr_has_colour = on_stderr;
}

size_t
terminal_columns(const char *text, size_t len)
{
	size_t n = 0;

	for (size_t i = 0; i < len; i++)
		n += ((unsigned char)text[i] & 0xc0) != 0x80;
	return n;
}

/* ---- words ---- */

/* The longest state that the text begins with. */
static enum tone
leading_tone(const char *text, size_t *ret_len)
{
	enum tone found = TONE_NONE;

	*ret_len = 0;
	for (enum tone tone = TONE_GOOD; tone < _TONE_MAX; tone++)
		for (const char *const *word = vocabulary[tone]; *word != NULL; word++) {
			size_t len = strlen(*word);

			if (len <= *ret_len || strncasecmp(text, *word, len) != 0 ||
			    isalnum((unsigned char)text[len]) || text[len] == '_')
				continue;
			found    = tone;
			*ret_len = len;
		}
	return found;
}

enum tone
terminal_tone(const char *word)
{
	size_t    len;
	enum tone tone = leading_tone(word, &len);

	return word[len] == '\0' ? tone : TONE_NONE;
}

/* ---- marks ---- */

static void
insert(struct strbuf *text, size_t at, enum tone tone)
{
	size_t rest = text->len - at;

	strbuf_pad(text, ' ', TONE_LEN);
	if (strbuf_error(text) != 0)
		return;
	memmove(text->s + at + TONE_LEN, text->s + at, rest);
	memcpy(text->s + at, tones[tone].mark, TONE_LEN);
}

void
terminal_paint(struct strbuf *text, size_t from, size_t len, enum tone tone)
{
	if (!(stdout_has_colour || stderr_has_colour) || tone == TONE_NONE || len == 0 ||
	    from + len > text->len)
		return;
	insert(text, from + len, TONE_NONE);
	insert(text, from, tone);
}

void
terminal_paint_phrase(struct strbuf *text, size_t from, const char *phrase, enum tone tone)
{
	const char *found = from < text->len ? strstr(text->s + from, phrase) : NULL;

	if (found != NULL)
		terminal_paint(text, (size_t)(found - text->s), strlen(phrase), tone);
}

void
terminal_paint_states(struct strbuf *text, size_t from)
{
	while ((stdout_has_colour || stderr_has_colour) && from < text->len) {
		size_t    len;
		enum tone tone;

		from += strspn(text->s + from, "0123456789 ");
		tone = leading_tone(text->s + from, &len);
		terminal_paint(text, from, len, tone);
		from += strcspn(text->s + from, ",\n");
		if (text->s[from++] != ',')
			return;
	}
}

/* ---- output ---- */

/* The next mark of a tone, or NULL. */
static const char *
find_tone(const char *text, enum tone *ret)
{
	for (; (text = strstr(text, TONE_PREFIX)) != NULL; text += MARK_LEN)
		for (*ret = TONE_NONE; *ret < _TONE_MAX; (*ret)++)
			if (str_starts(text, tones[*ret].mark))
				return text;
	return NULL;
}

void
terminal_add_lines(struct strbuf *out, const char *text, int fd)
{
	bool        has_colour = fd == STDOUT_FILENO ? stdout_has_colour : stderr_has_colour;
	const char *mark;
	enum tone   tone;

	while (has_colour && (mark = find_tone(text, &tone)) != NULL) {
		_cleanup_(freep) char *part = strndup(text, (size_t)(mark - text));

		if (part == NULL)
			out->error = -ENOMEM;
		else
			escape_add_lines(out, part);
		strbuf_add(out, tones[tone].sequence);
		text = mark + TONE_LEN;
	}
	escape_add_lines(out, text);
}
