/*
 * Finishes marked text after formatting: quotes operands, drops a command that was cut, and removes
 * marks. The layout of marked text is diagnostic.c's.
 */
#include "common/marks.h"

#include <ctype.h>
#include <string.h>
#include <unistd.h>

#include "common/escape.h"
#include "common/pasted.h"

#define REPLACEMENT "\xef\xbf\xbd"
#define ELLIPSIS    "..."

static bool enabled;

void
marks_enable(bool enable)
{
	enabled = enable;
}

bool
marks_enabled(void)
{
	return enabled;
}

bool
marks_at(const char *s)
{
	return s[0] == MARK_PREFIX[0] && s[1] == MARK_PREFIX[1] &&
	       (unsigned char)s[2] >= (unsigned char)MARK_REASON[2] &&
	       (unsigned char)s[2] <= (unsigned char)MARK_VERBATIM_END[2];
}

bool
marks_at_command(const char *s)
{
	return marks_at(s) && (str_starts(s, MARK_COMMAND) || str_starts(s, MARK_HARMFUL) ||
			       str_starts(s, MARK_MENTION));
}

const char *
marks_find(const char *text)
{
	while ((text = strchr(text, MARK_PREFIX[0])) != NULL && !marks_at(text))
		text++;
	return text;
}

char *
marks_defuse(char *text)
{
	for (const char *s = text; s != NULL && (s = marks_find(s)) != NULL;)
		for (size_t i = 0; i < MARK_LEN; i++)
			text[s - text + (ptrdiff_t)i] = REPLACEMENT[i];
	return text;
}

void
marks_start(char *const *argv)
{
	enabled = true;
	for (size_t i = 0; argv[i] != NULL; i++) {
		if (i == 0 || marks_find(argv[i]) == NULL)
			continue;
		/* It may be a path or a value, so it must not be changed. */
		(void)fprintf(stderr,
			      "ERROR: argument %zu is not text: it has the bytes ff 81\n"
			      "  Fix: give it in UTF-8\n",
			      i);
		exit(1);
	}
	for (char **variable = environ; variable != NULL && *variable != NULL; variable++)
		(void)marks_defuse(*variable);
}

/* ---- operands ---- */

/*
 * Whether the word can stand in single quotes as it is. The text form of a fault escapes double
 * quotes and backslashes, and removing that form must not change a command.
 */
static bool
is_printable(const char *word, size_t len)
{
	return escape_is_safe(word, len) && memchr(word, '"', len) == NULL &&
	       memchr(word, '\\', len) == NULL;
}

/* Punctuation at the end is quoted too: in a sentence, a reader would take it for the sentence's. */
static bool
needs_quotes(const char *word, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (!isalnum((unsigned char)word[i]) && strchr("_-.,:/=+@%", word[i]) == NULL)
			return true;
	return len == 0 || word[0] == '=' || strchr(".,:", word[len - 1]) != NULL;
}

static void
add_quoted(struct strbuf *out, const char *word, size_t len)
{
	bool printable;

	if (!needs_quotes(word, len)) {
		strbuf_add_len(out, word, len);
		return;
	}
	printable = is_printable(word, len);
	strbuf_add(out, printable ? "'" : "$'");
	for (size_t i = 0; i < len; i++) {
		unsigned char c = (unsigned char)word[i];

		if (printable && c == '\'')
			strbuf_add(out, "'\\''");
		else if (!printable && (c < ' ' || c > '~' || strchr("'\"\\", c) != NULL))
			strbuf_addf(out, "\\%03o", c);
		else
			strbuf_add_char(out, word[i]);
	}
	strbuf_add_char(out, '\'');
}

static bool
at_operand(const char *s)
{
	return str_starts(s, MARK_OPERAND) || str_starts(s, MARK_VALUE);
}

/* What follows the character or the whole operand at s. */
static const char *
skip(const char *s)
{
	const char *end = at_operand(s) ? strstr(s, MARK_OPERAND_END) : NULL;

	return end != NULL ? end + MARK_LEN : s + 1;
}

/* Appends the text from s to end, with its operands quoted. */
static void
add_words(struct strbuf *out, const char *s, const char *end)
{
	for (const char *next; s < end; s = next) {
		next = skip(s);
		if (next == s + 1) {
			strbuf_add_char(out, *s);
			continue;
		}
		if (str_starts(s, MARK_VALUE "-") && out->len > 0 && out->s[out->len - 1] == ' ')
			out->s[out->len - 1] = '=';
		add_quoted(out, s + MARK_LEN, (size_t)(next - s) - MARK_LEN - MARK_LEN);
	}
}

static const char *
find_outside_operands(const char *s, const char *end, const char *wanted)
{
	while (s < end && !str_starts(s, wanted))
		s = skip(s);
	return MIN(s, end);
}

/* `dmg pool drain -a --ranks 1` must be written `dmg pool drain --ranks 1 -- -a`. */
static void
add_command(struct strbuf *out, const char *s, const char *end)
{
	const char *operands = find_outside_operands(s, end, " " MARK_OPERAND "-");
	const char *options  = find_outside_operands(operands, end, " -");

	add_words(out, s, operands);
	add_words(out, options, end);
	strbuf_add(out, operands < end ? " --" : "");
	add_words(out, operands, options);
}

/* ---- texts ---- */

/* Where the command at s ends: at MARK_END, unless it was cut and perhaps other text follows. */
static const char *
command_end(const char *s)
{
	for (s += MARK_LEN; *s != '\0'; s++)
		if (marks_at(s) && !at_operand(s) && !str_starts(s, MARK_OPERAND_END) &&
		    !str_starts(s, MARK_HOSTS))
			break;
	return s;
}

static bool
at_cut_command(const char *s)
{
	return marks_at_command(s) && !str_starts(command_end(s), MARK_END);
}

const char *
marks_skip(const char *s)
{
	if (!marks_at_command(s))
		return s + (marks_at(s) ? MARK_LEN : 1);
	s = command_end(s);
	return s + (str_starts(s, MARK_END) ? MARK_LEN : 0);
}

static void
add_settled(struct strbuf *out, const char *text)
{
	for (const char *s = text, *end; *s != '\0'; s = end) {
		if (!marks_at_command(s)) {
			end = skip(s);
			add_words(out, s, end);
			continue;
		}
		end = command_end(s);
		if (str_starts(end, MARK_END))
			add_command(out, s, end);
		else
			strbuf_add(out, ELLIPSIS);
	}
}

char *
marks_strip(char *text)
{
	char *to = text;

	for (const char *s = text; *s != '\0';) {
		if (at_cut_command(s))
			s = command_end(s);
		else if (marks_at(s))
			s += MARK_LEN;
		else
			*to++ = *s++;
	}
	*to = '\0';
	return text;
}

static void
settle(struct strbuf *b, size_t from, bool keep_marks)
{
	_cleanup_(freep) char *text = NULL;

	if (b->len == from || marks_find(b->s + from) == NULL)
		return;
	text       = strdup(b->s + from);
	b->len     = from;
	b->s[from] = '\0';
	if (text == NULL) {
		b->error = -ENOMEM;
		return;
	}
	add_settled(b, text);
	if (b->error != 0) /* it may end within a command */
		b->s[from] = '\0';
	if (!keep_marks)
		(void)marks_strip(b->s + from);
	b->len = from + strlen(b->s + from);
}

void
marks_settle(struct strbuf *b, size_t from)
{
	settle(b, from, enabled);
}

void
marks_add_stripped_len(struct strbuf *out, const char *text, size_t len)
{
	size_t from = out->len;

	strbuf_add_len(out, text, len);
	settle(out, from, false);
}

void
marks_add_stripped(struct strbuf *out, const char *text)
{
	marks_add_stripped_len(out, text, strlen(text));
}

int
marks_fputs(const char *text, FILE *stream)
{
	_cleanup_(strbuf_fini) struct strbuf plain = STRBUF_INIT;

	pasted_add_text(&plain, text, strlen(text));
	return strbuf_error(&plain) == 0 ? fputs(strbuf_str(&plain), stream) : EOF;
}

/* Copies as much as fits, but no part of a command or of a mark. */
static void
copy_whole(char *buf, size_t size, const char *text)
{
	size_t len = 0;

	for (const char *s = text, *next; *s != '\0'; s = next) {
		size_t n;

		next = marks_skip(s);
		n    = (size_t)(next - s);
		if (len + n >= size)
			break;
		memcpy(buf + len, s, n);
		buf[len + n] = '\0';
		len += enabled ? n : strlen(marks_strip(buf + len));
	}
	buf[len] = '\0';
}

char *
marks_vsnprintf(char *buf, size_t size, const char *fmt, va_list ap)
{
	_cleanup_(strbuf_fini) struct strbuf settled = STRBUF_INIT;
	_cleanup_(freep) char               *whole   = NULL;
	va_list                              again;
	int                                  n;

	va_copy(again, ap);
	n = vsnprintf(buf, size, fmt, again);
	va_end(again);
	if (size == 0 || n < 0 || strchr(buf, MARK_PREFIX[0]) == NULL)
		return buf;
	whole = malloc((size_t)n + 1);
	if (whole != NULL) {
		(void)vsnprintf(whole, (size_t)n + 1, fmt, ap);
		add_settled(&settled, whole);
	}
	if (whole != NULL && strbuf_error(&settled) == 0)
		copy_whole(buf, size, strbuf_str(&settled));
	else /* without memory, the text before the first mark must do */
		*strchr(buf, MARK_PREFIX[0]) = '\0';
	return buf;
}

char *
marks_snprintf(char *buf, size_t size, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)marks_vsnprintf(buf, size, fmt, ap);
	va_end(ap);
	return buf;
}
