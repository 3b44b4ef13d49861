/* Lays out verdicts, reasons and fixes. */
#include "common/diagnostic.h"

#include <ctype.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/command_text.h"
#include "common/escape.h"
#include "common/host_names.h"

#define MIN_WIDTH 40

unsigned
diag_width(int fd)
{
	struct winsize size;

	if (ioctl(fd, TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
		return 0;
	return MAX(size.ws_col, MIN_WIDTH);
}

/* The text as it is shown. Returns NULL if there is nothing to show. */
static char *
prepare(const struct diag_layout *l, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf plain = STRBUF_INIT, named = STRBUF_INIT,
					     safe = STRBUF_INIT;

	if (str_empty(text))
		return NULL;
	diag_add_plain(&plain, text);
	host_names_add_text(&named, strbuf_str(&plain));
	escape_add_len(&safe, strbuf_str(&named), named.len - str_ends(strbuf_str(&named), "\n"));
	if (strbuf_error(&plain) != 0 || strbuf_error(&named) != 0 || strbuf_error(&safe) != 0)
		l->out->error = -ENOMEM;
	return safe.len > 0 ? strbuf_take(&safe) : NULL;
}

/* A word with the blanks before it. A command counts as one word. */
static size_t
unbroken_length(const char *s, size_t left)
{
	size_t len = strspn(s, " ");

	len += strspn(s + len, "(`");
	len += command_text_length(s + len);
	len += strcspn(s + len, " ");
	return MIN(len, left);
}

/* Ends a line that has `column` characters already. */
static void
add_wrapped(const struct diag_layout *l, size_t column, const char *text, size_t len)
{
	for (size_t at = 0, n; at < len; at += n) {
		n = unbroken_length(text + at, len - at);
		if (l->width > 0 && at > 0 && column + n > l->width && text[at] == ' ') {
			column = l->indent + DIAG_INDENT;
			strbuf_add_char(l->out, '\n');
			strbuf_pad(l->out, ' ', column);
			at++;
			n--;
		}
		strbuf_add_len(l->out, text + at, n);
		column += n;
	}
	strbuf_add_char(l->out, '\n');
}

static void
add_line(const struct diag_layout *l, unsigned depth, const char *label, const char *text,
	 size_t len)
{
	size_t indent = l->indent + depth * DIAG_INDENT;

	strbuf_pad(l->out, ' ', indent);
	strbuf_addf(l->out, "%s%s", label, *label != '\0' && len > 0 ? " " : "");
	add_wrapped(l, (depth == 0 ? l->margin : 0) + indent + strlen(label) + (*label != '\0'),
		    text, len);
}

/* What follows the quotation or parenthesis that opens at s; s + 1 if none does. */
static const char *
skip_enclosed(const char *s)
{
	if (*s == '"') {
		for (s++; *s != '\0' && *s != '"'; s++)
			s += s[0] == '\\' && s[1] != '\0';
	} else if (*s == '(') {
		for (size_t depth = 1; depth > 0 && *++s != '\0';)
			depth = *s == '(' ? depth + 1 : depth - (*s == ')');
	}
	return s + (*s != '\0');
}

/* The first command that is to be typed. Quotations and parentheses hold users' text, or asides. */
static const char *
find_instruction(const char *text, size_t *ret_len)
{
	for (const char *s = text; *s != '\0'; s = skip_enclosed(s)) {
		size_t len = s == text || s[-1] == ' ' || s[-1] == '`' ? command_text_length(s) : 0;

		if (len > 0 && command_text_use(text, s, len) != COMMAND_MENTIONED) {
			*ret_len = len;
			return s;
		}
	}
	return NULL;
}

/* The length of the first sentence in len bytes, with its full stop. */
static size_t
sentence_length(const char *text, size_t len)
{
	for (const char *s = text; s + 2 < text + len; s = skip_enclosed(s))
		if (s[0] == '.' && s[1] == ' ' && isupper((unsigned char)s[2]))
			return (size_t)(s + 1 - text);
	return len;
}

/* Each sentence is an alternative or a warning, and begins a line. */
static void
add_prose(const struct diag_layout *l, const char *label, const char *text)
{
	size_t len = strlen(text);

	for (size_t at = 0, n; at < len || *label != '\0'; at += n + 1, label = "") {
		n = sentence_length(text + at, len - at);
		add_line(l, 1, label, text + at, n);
	}
}

/* The length of the clause at the start of text. */
static size_t
clause_length(const char *text)
{
	const char *s = text;

	while (*s != '\0' && !str_starts(s, "; ") && !str_starts(s, ". "))
		s = skip_enclosed(s);
	return (size_t)(s - text);
}

/* Where "first" belongs in the len bytes before a command: before their last verb. */
static size_t
last_verb_offset(const char *text, size_t len)
{
	static const char *const joints[] = {"; ", ", ", ": ", " or ", " and "};
	size_t                   at       = 0;

	for (size_t i = 0; i < len; i++)
		for (size_t k = 0; k < ARRAY_SIZE(joints); k++)
			if (str_starts(text + i, joints[k]))
				at = MIN(i + strlen(joints[k]), len);
	return at;
}

static bool
is_last_word(const char *s, const char *word)
{
	return str_starts(s, word) && strchr(",;.", s[strlen(word)]) != NULL;
}

/* The length of the " on host2" or " if it is lost" that follows a command, or 0. */
static size_t
qualifier_length(const char *rest)
{
	static const char *const openers[] = {" as ", " by ",   " for ",  " here", " if ",
					      " on ", " only ", " there", " with "};
	const char              *end       = rest, *next;
	size_t                   len;

	while (*end != '\0' && (strchr(",;.", *end) == NULL || strchr(" ", end[1]) == NULL))
		end = skip_enclosed(end);
	next = find_instruction(rest, &len);
	for (size_t i = 0; i < ARRAY_SIZE(openers); i++)
		if (str_starts(rest, openers[i]) && (next == NULL || next > end))
			return (size_t)(end - rest);
	return 0;
}

/*
 * Collects the words that lead to a command, and returns the text after it. What belongs to the command
 * but follows it, such as "first", "on host2" or "lists the hosts", moves before it.
 */
static const char *
introduce(const char *text, const char *command, size_t len, struct strbuf *words)
{
	const char *rest   = command + len + (command[len] == '`');
	size_t      before = (size_t)(command - text) - (command > text && command[-1] == '`');
	size_t      at     = is_last_word(rest, " first") ? last_verb_offset(text, before) : before;

	strbuf_add_len(words, text, at);
	if (command_text_use(text, command, len) == COMMAND_DESCRIBED) {
		strbuf_add(words, "this");
		strbuf_add_len(words, rest, clause_length(rest));
		return rest + clause_length(rest);
	}
	if (is_last_word(rest, " first")) {
		strbuf_add(words, "first ");
		strbuf_add_len(words, text + at, before - at);
		return rest + strlen(" first");
	}
	if (str_ends(strbuf_str(words), "run ") && qualifier_length(rest) > 0) {
		strbuf_add(words, "this");
		strbuf_add_len(words, rest, qualifier_length(rest));
		return rest + qualifier_length(rest);
	}
	return rest + (is_last_word(rest, " again") ? strlen(" again") : 0);
}

/* An introduction ends in a colon. A bare "run" says nothing. */
static void
add_introduction(const struct diag_layout *l, const char *label, struct strbuf *words)
{
	while (words->len > 0 && words->s[words->len - 1] == ' ')
		words->s[--words->len] = '\0';
	if (str_eq(strbuf_str(words), "run"))
		strbuf_reset(words);
	if (words->len > 0 && strchr(":;,.", words->s[words->len - 1]) == NULL)
		strbuf_add_char(words, ':');
	if (strbuf_error(words) != 0)
		l->out->error = -ENOMEM;
	add_prose(l, label, strbuf_str(words));
}

static void
add_fix(const struct diag_layout *l, const char *label, const char *text)
{
	const char *command;
	size_t      len;

	for (; (command = find_instruction(text, &len)) != NULL; label = "") {
		_cleanup_(strbuf_fini) struct strbuf words = STRBUF_INIT;

		text = introduce(text, command, len, &words);
		text += strspn(text, ",;. ");
		add_introduction(l, label, &words);
		strbuf_pad(l->out, ' ', l->indent + 2 * DIAG_INDENT);
		strbuf_add_len(l->out, command, len);
		strbuf_add_char(l->out, '\n');
	}
	add_prose(l, label, text);
}

void
diag_verdict(const struct diag_layout *l, const char *text)
{
	_cleanup_(freep) char *shown = prepare(l, text);

	if (shown != NULL)
		add_line(l, 0, "", shown, strlen(shown));
}

void
diag_reason(const struct diag_layout *l, const char *text)
{
	_cleanup_(freep) char *shown = prepare(l, text);

	if (shown != NULL)
		add_line(l, 1, "", shown, strlen(shown));
}

void
diag_fix(const struct diag_layout *l, const char *text)
{
	_cleanup_(freep) char *shown = prepare(l, text);

	if (shown != NULL)
		add_fix(l, "Fix:", shown);
}

void
diag_advice(const struct diag_layout *l, const char *text)
{
	_cleanup_(freep) char *shown = prepare(l, text);

	if (shown != NULL)
		add_fix(l, "", shown);
}

/*
 * Whether s lies after all of a user's text. That stands in quotes, which it can close itself, so no
 * quotation may follow, except the title of a section of the manual.
 */
static bool
is_ours(const char *s)
{
	while ((s = strchr(s, '"')) != NULL) {
		s = skip_enclosed(s);
		if (!str_starts(s, " in docs/"))
			return false;
	}
	return true;
}

/* After a colon, which also ends contexts such as "start failed", advice must have a command. */
size_t
diag_verdict_length(const char *text)
{
	size_t len;

	for (const char *s = text; *s != '\0'; s = skip_enclosed(s)) {
		if (strchr(";.:", s[0]) == NULL || s[1] != ' ' || !command_text_is_advice(s + 2))
			continue;
		if (s[0] == ':' && find_instruction(s + 2, &len) == NULL)
			continue;
		if (is_ours(s))
			return (size_t)(s - text);
	}
	return strlen(text);
}

/* The first clause of len bytes is the verdict, and each other one a reason. */
static void
add_clauses(const struct diag_layout *l, const char *text, size_t len)
{
	const char *start = text;

	for (const char *s = text; s < text + len; s = skip_enclosed(s)) {
		if (!str_starts(s, "; ") || !is_ours(s))
			continue;
		add_line(l, start != text, "", start, (size_t)(s - start));
		start = s + 2;
	}
	add_line(l, start != text, "", start, (size_t)(text + len - MIN(start, text + len)));
}

/* Leaves out a first clause that only repeats the error. */
static const char *
skip_repetition(const char *fix, const char *text)
{
	const char *end = strstr(fix, "; ");

	return end != NULL && memmem(text, strlen(text), fix, (size_t)(end - fix)) != NULL ? end + 2
											   : fix;
}

/* A fix may begin with a statement: "the host was left unchanged; check ...". Returns the rest. */
static const char *
add_opening_reason(const struct diag_layout *l, const char *fix)
{
	size_t len = diag_verdict_length(fix);

	if (fix[len] == '\0' || !(str_starts(fix, "the ") || str_starts(fix, "a ")))
		return fix;
	add_line(l, 1, "", fix, len);
	return fix + len + 2;
}

void
diag_error(const struct diag_layout *l, const char *text, const char *details, const char *fix)
{
	_cleanup_(freep) char *shown = prepare(l, text), *shown_fix = prepare(l, fix);
	const char            *error = shown ?: "", *label = "Fix:";
	size_t                 len = diag_verdict_length(error);

	if (shown != NULL)
		add_clauses(l, error, len);
	strbuf_add(l->out, details ?: "");
	fix = shown_fix != NULL && strstr(error, shown_fix) == NULL
		  ? skip_repetition(shown_fix, error)
		  : NULL;
	if (fix != NULL)
		fix = add_opening_reason(l, fix);
	if (error[len] != '\0') {
		add_fix(l, label, error + len + 2);
		label = "";
	}
	if (fix != NULL)
		add_fix(l, label, fix);
}

const char *
diag_advice_of(const char *text)
{
	const char *mark = strstr(text, MARK_FIX);

	return mark != NULL ? mark + MARK_LEN : NULL;
}
