/* Lays out verdicts, reasons and fixes. It breaks lines, and changes no word. */
#include "common/diagnostic.h"

#include <string.h>
#include <sys/ioctl.h>

#include "common/escape.h"
#include "common/host_names.h"
#include "common/manual.h"
#include "common/script_phrases.h"

#define MIN_WIDTH  40
#define SEPARATORS ",;.:"

unsigned
diag_width(int fd)
{
	struct winsize size;

	if (!terminal_is_used(fd) || terminal_is_dumb() || ioctl(fd, TIOCGWINSZ, &size) != 0 ||
	    size.ws_col == 0)
		return 0;
	return MAX(size.ws_col, MIN_WIDTH);
}

/* The text as it is shown, but still marked and not escaped. NULL if there is nothing to show. */
static char *
prepare(const struct diag_layout *l, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf whole = STRBUF_INIT, named = STRBUF_INIT;
	_cleanup_(freep) char               *resolved = NULL;

	if (str_empty(text))
		return NULL;
	resolved = manual_resolve(text);
	strbuf_add(&whole, resolved ?: text);
	if (whole.len > 0)
		host_names_add_text(&named, diag_make_plain(whole.s));
	if (strbuf_error(&whole) != 0 || strbuf_error(&named) != 0)
		l->out->error = -ENOMEM;
	if (named.len > 0 && named.s[named.len - 1] == '\n')
		named.s[--named.len] = '\0';
	return named.len > 0 ? strbuf_take(&named) : NULL;
}

static bool
at_line_mark(const char *s)
{
	return str_starts(s, MARK_REASON) || str_starts(s, MARK_FIX) || str_starts(s, MARK_OR);
}

/* Where a text ends without the blanks, and one of `punctuation`, that precede `end`. */
static const char *
trim(const char *text, const char *end, const char *punctuation)
{
	while (end > text && end[-1] == ' ')
		end--;
	return end - (end > text && strchr(punctuation, end[-1]) != NULL);
}

/* ---- lines ---- */

/* How a text is broken into lines. */
struct wrapping {
	size_t    hanging;       /* the column of further lines */
	bool      keeps_clauses; /* a clause that fits on a line is not broken: scripts search it */
	bool      breaks_lists;  /* after a comma */
	enum tone tone;          /* of further lines */
};

/*
 * The end of the word at s, with the blanks before it. A command is part of the word before it: at
 * the start of a line it would look like one to paste.
 */
static const char *
word_end(const char *s, const char *end, bool breaks_lists)
{
	for (s += strspn(s, " "); s < end && (*s != ' ' || marks_at_command(s + 1));) {
		size_t phrase = script_phrase_length(s);

		if (breaks_lists && s[0] == ',' && s[1] != ' ')
			return s + 1;
		s = phrase > 0 ? s + phrase : marks_skip(s);
	}
	return MIN(s, end);
}

/* For the end of a word. */
static bool
ends_clause(const char *s)
{
	return strchr(":;.", s[-1]) != NULL && *s == ' ';
}

/* The width of a part of a text as it is shown. */
static size_t
shown_width(const char *text, const char *end)
{
	_cleanup_(strbuf_fini) struct strbuf shown = STRBUF_INIT;

	escape_add_part(&shown, text, (size_t)(end - text));
	return terminal_columns(shown.s, shown.len);
}

/* Whether the clause after the blank at s is too long for this line, but not for the next. */
static bool
clause_needs_line(const struct diag_layout *l, const struct wrapping *w, size_t column,
		  const char *s, const char *end)
{
	const char *stop = word_end(s, end, false);
	size_t      width;

	while (stop < end && !ends_clause(stop))
		stop = word_end(stop, end, false);
	width = shown_width(s, stop);
	return column + width > l->width && w->hanging + width - 1 <= l->width;
}

/* Adds to a line that has `column` characters already. Returns the column after the text. */
static size_t
add_words(const struct diag_layout *l, const struct wrapping *w, size_t column, const char *text,
	  const char *end)
{
	_cleanup_(strbuf_fini) struct strbuf word = STRBUF_INIT;
	size_t                               line = SIZE_MAX; /* the offset of a further line */

	for (const char *s = text, *next; s < end; s = next) {
		bool   at_clause = s > text && w->keeps_clauses && ends_clause(s);
		size_t blanks    = 0;

		next = word_end(s, end, w->breaks_lists);
		strbuf_reset(&word);
		escape_add_part(&word, s, (size_t)(next - s));
		l->out->error = l->out->error ?: word.error;
		if (l->width > 0 && s > text &&
		    (column + terminal_columns(word.s, word.len) > l->width ||
		     (at_clause && clause_needs_line(l, w, column, s, end)))) {
			if (at_clause && column < l->width) /* as in "pool create failed: " */
				strbuf_add_char(l->out, ' ');
			if (line != SIZE_MAX)
				terminal_paint(l->out, line, l->out->len - line, w->tone);
			column = w->hanging;
			blanks = strspn(strbuf_str(&word), " ");
			strbuf_add_char(l->out, '\n');
			strbuf_pad(l->out, ' ', column);
			line = l->out->len;
		}
		strbuf_add(l->out, strbuf_str(&word) + blanks);
		column += terminal_columns(word.s, word.len) - blanks;
	}
	if (line != SIZE_MAX)
		terminal_paint(l->out, line, l->out->len - line, w->tone);
	return column;
}

/* Ends a line that has `column` characters already. */
static void
add_wrapped(const struct diag_layout *l, size_t column, const char *text, const char *end)
{
	(void)add_words(l, &(struct wrapping){.hanging = l->indent + DIAG_INDENT}, column, text,
			end);
	strbuf_add_char(l->out, '\n');
}

size_t
diag_cell(const struct diag_layout *l, const char *text, size_t column, size_t hanging)
{
	const struct wrapping w = {.hanging = hanging, .keeps_clauses = true, .breaks_lists = true};

	return add_words(l, &w, column, text, strchr(text, '\0'));
}

size_t
diag_longest_word(const char *text)
{
	const char *end     = strchr(text, '\0');
	size_t      longest = 0;

	for (const char *s = text, *next; s < end; s = next + strspn(next, " ")) {
		next    = word_end(s, end, true);
		longest = MAX(longest, shown_width(s, next));
	}
	return longest;
}

/* Only commands are indented further than reasons, so no other line may begin with blanks. */
static const char *
skip_blanks(const char *text, const char *end)
{
	while (text < end && (*text == ' ' || (marks_at(text) && !marks_at_command(text))))
		text = marks_skip(text);
	return MIN(text, end);
}

/* One level below the verdict. */
static void
add_prose(const struct diag_layout *l, const char *label, const char *text, const char *end)
{
	size_t      indent = l->indent + DIAG_INDENT;
	const char *blank;

	text = skip_blanks(text, end);
	if (text >= end && *label == '\0')
		return;
	blank = *label != '\0' && text < end ? " " : "";
	strbuf_pad(l->out, ' ', indent);
	strbuf_addf(l->out, "%s%s", label, blank);
	add_wrapped(l, indent + strlen(label) + strlen(blank), text, end);
}

static void
add_verdict(const struct diag_layout *l, const char *text, const char *end)
{
	const struct wrapping w = {
	    .hanging = l->indent + DIAG_INDENT, .keeps_clauses = true, .tone = l->tone};

	strbuf_pad(l->out, ' ', l->indent);
	(void)add_words(l, &w, l->margin + l->indent, skip_blanks(text, end), end);
	strbuf_add_char(l->out, '\n');
}

/* A command is copied, so it is never wrapped. */
static void
add_command(const struct diag_layout *l, const char *text, const char *end)
{
	strbuf_pad(l->out, ' ', l->indent + 2 * DIAG_INDENT);
	escape_add_part(l->out, text, (size_t)(end - text));
	strbuf_add_char(l->out, '\n');
}

/* ---- advice ---- */

enum way {
	WAY_FIRST,    /* nothing else has been advised yet */
	WAY_HARMLESS, /* a harmless command or another alternative came before */
	WAY_HARMFUL,  /* a harmful command of this alternative stands out */
	WAY_HIDDEN,   /* a harmful command of this alternative stayed in its sentence */
};

struct advice_state {
	const struct diag_layout *layout;
	const char               *label; /* until it is printed */
	enum way                  way;
};

/* Whether an alternative after s has commands, and only harmless ones. */
static bool
has_harmless_alternative(const char *s)
{
	while ((s = strstr(s, MARK_OR)) != NULL) {
		size_t len;

		s += MARK_LEN;
		len = (size_t)((strstr(s, MARK_OR) ?: strchr(s, '\0')) - s);
		if (memmem(s, len, MARK_COMMAND, MARK_LEN) != NULL &&
		    memmem(s, len, MARK_HARMFUL, MARK_LEN) == NULL)
			return true;
	}
	return false;
}

static bool
may_show_harm(const struct advice_state *a, const char *command)
{
	if (a->layout->harm != DIAG_HARM_IF_FIRST)
		return a->layout->harm == DIAG_HARM_ALWAYS;
	return a->way == WAY_HARMFUL || (a->way == WAY_FIRST && !has_harmless_alternative(command));
}

/* Whether a command begins at s that gets a line of its own. Call it once for each command. */
static bool
stands_out(struct advice_state *a, const char *s)
{
	if (str_starts(s, MARK_HARMFUL))
		a->way = may_show_harm(a, s) ? WAY_HARMFUL : WAY_HIDDEN;
	else if (!str_starts(s, MARK_COMMAND))
		return false;
	else if (a->way == WAY_FIRST)
		a->way = WAY_HARMLESS;
	return a->way != WAY_HIDDEN;
}

static void
add_sentence(struct advice_state *a, const char *text, const char *end)
{
	add_prose(a->layout, a->label, text, end);
	a->label = "";
}

/* The punctuation that ends a command within a sentence. */
static const char *
skip_punctuation(const char *s)
{
	bool ends = *s != '\0' && strchr(",;.", *s) != NULL && (s[1] == '\0' || s[1] == ' ');

	return s + ends;
}

static void
add_advice(struct advice_state *a, const char *text)
{
	for (const char *s = text, *next; *s != '\0'; s = next) {
		next = marks_skip(s);
		if (at_line_mark(s)) {
			if (trim(text, s, ",;") > text)
				add_sentence(a, text, trim(text, s, ",;"));
			if (str_starts(s, MARK_OR))
				a->way = WAY_HARMLESS;
			text = next;
		} else if (stands_out(a, s)) {
			add_sentence(a, text, trim(text, s, ",;"));
			add_command(a->layout, s, next);
			text = next = skip_punctuation(next);
		}
	}
	if (*text != '\0')
		add_sentence(a, text, strchr(text, '\0'));
}

/* ---- messages ---- */

void
diag_verdict(const struct diag_layout *l, const char *text)
{
	_cleanup_(freep) char *shown = prepare(l, text);

	if (shown != NULL)
		add_verdict(l, shown, strchr(shown, '\0'));
}

void
diag_reason(const struct diag_layout *l, const char *text)
{
	_cleanup_(freep) char *shown = prepare(l, text);

	if (shown != NULL)
		add_prose(l, "", shown, strchr(shown, '\0'));
}

void
diag_paragraph(const struct diag_layout *l, const char *text)
{
	_cleanup_(freep) char *resolved = manual_resolve(text);

	text = resolved ?: text;
	strbuf_pad(l->out, ' ', l->indent);
	(void)add_words(l, &(struct wrapping){.hanging = l->indent + DIAG_INDENT, .tone = l->tone},
			l->margin + l->indent, text, strchr(text, '\0'));
	strbuf_add_char(l->out, '\n');
}

void
diag_fix(const struct diag_layout *l, const char *text)
{
	_cleanup_(freep) char *shown = prepare(l, text);

	if (shown != NULL)
		add_advice(&(struct advice_state){.layout = l, .label = "Fix:"}, shown);
}

void
diag_advice(const struct diag_layout *l, const char *text)
{
	_cleanup_(freep) char *shown = prepare(l, text);

	if (shown != NULL)
		add_advice(&(struct advice_state){.layout = l, .label = ""}, shown);
}

const char *
diag_advice_of(const char *text)
{
	const char *mark = strstr(text, MARK_FIX);

	return mark != NULL ? mark + MARK_LEN : NULL;
}

size_t
diag_verdict_length(const char *text)
{
	const char *mark = strstr(text, MARK_FIX);

	return mark != NULL ? (size_t)(trim(text, mark, SEPARATORS) - text) : strlen(text);
}

/* The text before the advice. Its first part is a verdict or a reason, and each other a reason. */
static void
add_statements(const struct diag_layout *l, const char *text, bool has_verdict)
{
	const char *end = text + diag_verdict_length(text);

	for (const char *s = text, *mark; s != NULL; s = mark != NULL ? mark + MARK_LEN : NULL) {
		const char *stop;

		mark = memmem(s, (size_t)(end - s), MARK_REASON, MARK_LEN);
		stop = mark != NULL ? trim(s, mark, SEPARATORS) : end;
		if (s == text && has_verdict)
			add_verdict(l, s, stop);
		else
			add_prose(l, "", s, stop);
	}
}

static bool
repeats(const char *error, const char *text, size_t len)
{
	return memmem(error, strlen(error), text, len) != NULL;
}

/* A fix may begin with a statement: "the host was left unchanged; check ...". Returns the rest. */
static const char *
add_opening_reason(const struct diag_layout *l, const char *fix, const char *error)
{
	const char *s = fix;

	while (*s != '\0' && !str_starts(s, MARK_FIX) && !str_starts(s, MARK_OR) &&
	       !str_starts(s, MARK_COMMAND) && !str_starts(s, MARK_HARMFUL))
		s++;
	if (!str_starts(s, MARK_FIX))
		return fix;
	if (!repeats(error, fix, diag_verdict_length(fix)))
		add_statements(l, fix, false);
	return diag_advice_of(fix);
}

void
diag_error(const struct diag_layout *l, const char *text, const char *details, const char *fix)
{
	_cleanup_(freep) char *shown = prepare(l, text), *shown_fix = prepare(l, fix);
	const char            *error = shown ?: "";
	struct advice_state    a     = {.layout = l, .label = "Fix:"};

	if (shown != NULL)
		add_statements(l, error, true);
	strbuf_add(l->out, details ?: "");
	fix = "";
	if (shown_fix != NULL && !repeats(error, shown_fix, strlen(shown_fix)))
		fix = add_opening_reason(l, shown_fix, error);
	if (diag_advice_of(error) != NULL) {
		add_advice(&a, diag_advice_of(error));
		a.way = WAY_HARMLESS;
	}
	add_advice(&a, fix);
}
