/*
 * Finds the cause of a YAML error. libyaml reports where it had to stop, which can be many lines
 * after the mistake, and it does not name characters that an editor does not show. This file looks
 * at the lines involved for the usual causes and falls back to libyaml's text.
 */
#include "config/diagnose.h"

#include <string.h>

#include "common/encoding.h"
#include "common/foreign_phrases.h"
#include "common/str.h"

#define LINE_CHARS 512 /* examined per line */

/* Reads the code points of UTF-8 text. It need not validate them: libyaml does. */
struct cursor {
	const unsigned char *p;
	const unsigned char *end;
	yaml_mark_t          at;
	uint32_t             previous;
};

/* One line without its comment. */
struct line {
	char     text[LINE_CHARS]; /* one byte a column; '?' stands for what is not ASCII */
	size_t   indent;
	uint32_t lookalike; /* the first one, or 0 */
	size_t   lookalike_column;
};

/* Characters that word processors and web pages put in place of ASCII ones. */
static const char *
lookalike_name(uint32_t c)
{
	static const struct {
		uint32_t    first, last;
		const char *name;
	} ranges[] = {
	    {0x00a0, 0x00a0, "a no-break space"},    {0x00ad, 0x00ad, "a soft hyphen"},
	    {0x2000, 0x200a, "a typographic space"}, {0x200b, 0x200f, "a zero-width character"},
	    {0x2010, 0x2015, "a typographic dash"},  {0x2018, 0x201f, "a typographic quote"},
	    {0x202f, 0x202f, "a no-break space"},    {0x2060, 0x2060, "a zero-width character"},
	    {0x2212, 0x2212, "a typographic minus"}, {0x3000, 0x3000, "an ideographic space"},
	    {0xfeff, 0xfeff, "a byte order mark"},   {0xff01, 0xff5e, "a full-width character"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(ranges); i++)
		if (c >= ranges[i].first && c <= ranges[i].last)
			return ranges[i].name;
	return NULL;
}

static struct cursor
cursor_start(const void *text, size_t len)
{
	const unsigned char *p = text;

	return (struct cursor){.p = p, .end = p + len};
}

static uint32_t
next_char(struct cursor *c)
{
	uint32_t value = *c->p++;

	if (value >= 0xc0) {
		value &= value < 0xe0 ? 0x1f : 0x0f;
		while (c->p < c->end && (*c->p & 0xc0) == 0x80)
			value = value << 6 | (*c->p++ & 0x3f);
	}
	if (value == '\r' || (value == '\n' && c->previous != '\r'))
		c->at.line++;
	c->at.column = value == '\r' || value == '\n' ? 0 : c->at.column + 1;
	c->previous  = value;
	return value;
}

static struct line
read_line(struct cursor c, size_t number)
{
	struct line line = {0};
	size_t      n    = 0;

	while (c.p < c.end && c.at.line <= number && n < LINE_CHARS - 1) {
		uint32_t value = next_char(&c);

		if (c.at.line != number || c.at.column == 0)
			continue;
		if (value == '#' && (n == 0 || line.text[n - 1] == ' '))
			break;
		if (line.lookalike == 0 && lookalike_name(value) != NULL) {
			line.lookalike        = value;
			line.lookalike_column = n;
		}
		line.text[n++] = (char)(value < 0x80 ? value : '?');
	}
	line.indent = strspn(line.text, " ");
	return line;
}

bool
cfg_is_template(const char *text)
{
	static const char *const pairs[][2] = {
	    {"{{", "}}"}, {"{%", "%}"}, {"{#", "#}"}, {"<%", "%>"}};

	for (size_t i = 0; i < ARRAY_SIZE(pairs); i++) {
		const char *open = strstr(text, pairs[i][0]);

		if (open != NULL && strstr(open, pairs[i][1]) != NULL)
			return true;
	}
	return false;
}

/* Looks for a cause that one line shows by itself. */
static bool
diagnose_line(struct cursor text, size_t number, yaml_mark_t *ret, struct fault *f)
{
	struct line line   = read_line(text, number);
	size_t      column = strspn(line.text, " -");

	if (cfg_is_template(line.text)) {
		(void)fault_plain(f, -EINVAL, CFG_TEMPLATE_TEXT);
	} else if (str_starts(line.text, "<<<<<<<") || str_starts(line.text, ">>>>>>>")) {
		(void)fault_plain(f, -EINVAL,
				  "a merge conflict marker; " MARK_FIX "resolve the conflict");
	} else if (str_starts(line.text + column, "```")) {
		(void)fault_plain(f, -EINVAL, "a Markdown code fence; " MARK_FIX "remove the line");
	} else if (line.lookalike != 0) {
		column = line.lookalike_column;
		(void)fault_plain(f, -EINVAL, "%s (U+%04X); " MARK_FIX "retype it in ASCII",
				  lookalike_name(line.lookalike), line.lookalike);
	} else {
		return false;
	}
	*ret = (yaml_mark_t){.line = number, .column = column};
	return true;
}

/*
 * An encoding error has a byte offset and no line. libyaml also reads UTF-16, as DAOS 2.8 does, but
 * any error in such a file gets only the advice to convert it.
 */
static yaml_mark_t
diagnose_encoding(const char *text, size_t len, const yaml_parser_t *parser, struct fault *f)
{
	struct cursor c = cursor_start(text, MIN(parser->problem_offset, len));

	while (c.p < c.end)
		(void)next_char(&c);
	if (encoding_refuse_wide(text, len, f) < 0)
		return parser->error == YAML_READER_ERROR ? c.at : parser->problem_mark;
	if (!str_starts(parser->problem, FOREIGN_YAML_CONTROL))
		(void)fault_plain(f, -EINVAL, "%s; " MARK_FIX "save the file as UTF-8",
				  parser->problem);
	else
		(void)fault_plain(f, -EINVAL, "control character U+%04X; " MARK_FIX "remove it",
				  (unsigned)parser->problem_value);
	return c.at;
}

static yaml_mark_t
blame(yaml_mark_t at, const char *cause, struct fault *f)
{
	(void)fault_plain(f, -EINVAL, "%s", cause);
	return at;
}

static bool
context_is(const yaml_parser_t *parser, const char *what)
{
	return parser->context != NULL && str_ends(parser->context, what);
}

/* An error between [ ] or { }. `line` is the one where the parser stopped. */
static yaml_mark_t
diagnose_flow(const yaml_parser_t *parser, const struct line *line, struct fault *f)
{
	yaml_mark_t at    = parser->problem_mark;
	const char *found = line->text + MIN(at.column, strlen(line->text));

	if (*found == '[' && at.column > line->indent && found[-1] != ' ')
		return blame(at, "a value with [ ] inside a list needs quotes, as in ['node[1-4]']",
			     f);
	if (*found == '\0' || (*found == ':' && at.line > parser->context_mark.line) ||
	    (context_is(parser, FOREIGN_YAML_FLOW_SEQUENCE) &&
	     at.line > parser->context_mark.line &&
	     (strstr(found, ": ") != NULL || str_ends(found, ":") || str_starts(found, "- "))))
		return blame(parser->context_mark, "the bracket that opens here is not closed", f);
	(void)fault_plain(f, -EINVAL, "%s; the bracket opens in line %zu", parser->problem,
			  parser->context_mark.line + 1);
	return at;
}

yaml_mark_t
cfg_diagnose_syntax(const char *text, size_t len, const yaml_parser_t *parser,
		    const struct cfg_last_scalar *last, struct fault *f)
{
	static const char open_quote[] = "the quote that opens here is not closed";
	static const char no_colon[]   = "a key needs a colon and a space after it";
	size_t            skip         = encoding_mark_size(text, len);
	struct cursor     c            = cursor_start(text + skip, len - skip);
	bool              lone_key     = context_is(parser, FOREIGN_YAML_SIMPLE_KEY);
	bool              unclosed     = context_is(parser, FOREIGN_YAML_QUOTED) &&
			str_starts(parser->problem, FOREIGN_YAML_UNEXPECTED);
	yaml_mark_t at      = lone_key || unclosed ? parser->context_mark : parser->problem_mark;
	struct line line    = read_line(c, at.line);
	bool        runs_on = last->start.line < at.line && last->end.line == at.line;

	if (parser->error == YAML_READER_ERROR || parser->encoding != YAML_UTF8_ENCODING)
		return diagnose_encoding(text, len, parser, f);
	if (runs_on && (last->style == YAML_SINGLE_QUOTED_SCALAR_STYLE ||
			last->style == YAML_DOUBLE_QUOTED_SCALAR_STYLE))
		return blame(last->start, open_quote, f);
	if (at.column < LINE_CHARS && line.text[at.column] == '\t')
		return blame(at, "a tab; " MARK_FIX "indent with spaces", f);
	if (diagnose_line(c, at.line, &at, f) ||
	    (runs_on && diagnose_line(c, last->start.line, &at, f)))
		return at;
	if (unclosed || lone_key)
		return blame(at, unclosed ? open_quote : no_colon, f);
	if (context_is(parser, FOREIGN_YAML_FLOW_SEQUENCE) ||
	    context_is(parser, FOREIGN_YAML_FLOW_MAPPING))
		return diagnose_flow(parser, &line, f);
	if (runs_on && last->style == YAML_PLAIN_SCALAR_STYLE) {
		struct line first = read_line(c, last->start.line);

		if (strspn(first.text, " -") == last->start.column)
			return blame(last->start, no_colon, f);
		(void)fault_plain(f, -EINVAL,
				  "the indentation is deeper than in line %zu, which has a value",
				  last->start.line + 1);
		return at;
	}
	/* Text that came before the first key, such as {{ ansible_managed }}. */
	if (last->start.line < at.line && last->style == YAML_PLAIN_SCALAR_STYLE &&
	    diagnose_line(c, last->start.line, &at, f))
		return at;
	(void)fault_plain(f, -EINVAL, "%s%s%s%s", parser->problem,
			  parser->context != NULL ? ", " : "",
			  parser->context != NULL ? parser->context : "",
			  at.column == line.indent ? "; check the indentation" : "");
	return at;
}

bool
cfg_diagnose_scalar(const yaml_node_t *node, struct fault *f)
{
	const char         *text  = (const char *)node->data.scalar.value;
	yaml_scalar_style_t style = node->data.scalar.style;
	struct cursor       c     = cursor_start(text, node->data.scalar.length);

	if (str_eq((const char *)node->tag, CFG_TAG_LITERAL))
		return false;
	if (str_starts(text, "$ANSIBLE_VAULT"))
		return fault_plain(f, -EINVAL,
				   "encrypted text; " MARK_FIX "decrypt it with ansible-vault") < 0;
	if (cfg_is_template(text))
		return fault_plain(f, -EINVAL,
				   CFG_TEMPLATE_TEXT ", or write !!str before literal text") < 0;
	if ((style == YAML_LITERAL_SCALAR_STYLE || style == YAML_FOLDED_SCALAR_STYLE) &&
	    str_ends(text, "\n"))
		return fault_plain(f, -EINVAL,
				   "the value ends in a line break; " MARK_FIX
				   "start it with >- or |-") < 0;
	if (style != YAML_PLAIN_SCALAR_STYLE)
		return false;
	if (str_starts(text, "u'") && str_ends(text, "'"))
		return fault_plain(f, -EINVAL,
				   "a Python string literal; " MARK_FIX
				   "remove the u before the quote") < 0;
	while (c.p < c.end) {
		uint32_t value = next_char(&c);

		if (lookalike_name(value) != NULL)
			return fault_plain(f, -EINVAL,
					   "the text contains %s (U+%04X); " MARK_FIX
					   "retype it in ASCII, or put the text in ASCII quotes if "
					   "the character is intended",
					   lookalike_name(value), value) < 0;
	}
	return false;
}
