/* Lays out verdicts, reasons and fixes. */
#include "common/diagnostic.h"

#include <ctype.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/command_text.h"
#include "common/escape.h"

#define STEP      2 /* of indentation */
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
	_cleanup_(strbuf_fini) struct strbuf plain = STRBUF_INIT, safe = STRBUF_INIT;

	if (str_empty(text))
		return NULL;
	diag_add_plain(&plain, text);
	escape_add_len(&safe, strbuf_str(&plain), plain.len - str_ends(strbuf_str(&plain), "\n"));
	if (strbuf_error(&plain) != 0 || strbuf_error(&safe) != 0)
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
			column = l->indent + STEP;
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
	size_t indent = l->indent + depth * STEP;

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

		if (len > 0 && command_text_is_instruction(text, s, len)) {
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

/* The words before a command, which end in a colon. A bare "run" says nothing. */
static void
add_introduction(const struct diag_layout *l, const char *label, const char *text, size_t len)
{
	_cleanup_(strbuf_fini) struct strbuf words = STRBUF_INIT;

	while (len > 0 && strchr(" `", text[len - 1]) != NULL)
		len--;
	if (len == strlen("run") && str_starts(text, "run"))
		len = 0;
	strbuf_add_len(&words, text, len);
	if (len > 0 && strchr(":;,.", text[len - 1]) == NULL)
		strbuf_add_char(&words, ':');
	if (strbuf_error(&words) != 0)
		l->out->error = -ENOMEM;
	add_prose(l, label, strbuf_str(&words));
}

static void
add_fix(const struct diag_layout *l, const char *label, const char *text)
{
	const char *command;
	size_t      len;

	for (; (command = find_instruction(text, &len)) != NULL; label = "") {
		add_introduction(l, label, text, (size_t)(command - text));
		strbuf_pad(l->out, ' ', l->indent + 2 * STEP);
		strbuf_add_len(l->out, command, len);
		strbuf_add_char(l->out, '\n');
		text = command + len + strspn(command + len, "`,;. ");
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

/*
 * The separator before the first clause of an error that gives advice, or NULL. After a colon, which also
 * ends contexts such as "start failed", advice must have a command.
 */
static const char *
find_advice(const char *text)
{
	size_t len;

	for (const char *s = text; *s != '\0'; s = skip_enclosed(s)) {
		if (strchr(";.:", s[0]) == NULL || s[1] != ' ' || !command_text_is_advice(s + 2))
			continue;
		if (s[0] == ':' && find_instruction(s + 2, &len) == NULL)
			continue;
		/* Users' text stands in quotes, which it can close itself. */
		return strchr(s, '"') == NULL ? s : NULL;
	}
	return NULL;
}

void
diag_error(const struct diag_layout *l, const char *text, const char *fix)
{
	_cleanup_(freep) char *shown = prepare(l, text), *shown_fix = prepare(l, fix);
	const char            *advice = shown != NULL ? find_advice(shown) : NULL;

	if (shown != NULL)
		add_line(l, 0, "", shown,
			 advice != NULL ? (size_t)(advice - shown) : strlen(shown));
	if (shown_fix != NULL)
		add_fix(l, "Fix:", shown_fix);
	if (advice != NULL && (shown_fix == NULL || strstr(shown_fix, advice + 2) == NULL))
		add_fix(l, shown_fix == NULL ? "Fix:" : "", advice + 2);
}
