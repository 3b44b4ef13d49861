/*
 * Help texts: usage line, description, the commands below, words and options, examples. The global
 * options come last.
 */
#include <string.h>

#include "cli/cli_private.h"
#include "common/manual.h"

#define WIDTH_MAX 100 /* longer lines are hard to read */
#define NAME_MAX_WIDTH 28 /* the text of a longer name begins on the next line */

static bool
is_shown(const struct cli_option *o)
{
	return !o->hidden;
}

static bool
has_shown(const struct cli_option *options)
{
	for (const struct cli_option *o = options; o != NULL && !cli_option_is_end(o); o++)
		if (is_shown(o))
			return true;
	return false;
}

/* Up to the next blank. A `quoted command` is one word, so that it can be copied. */
static size_t
word_length(const char *text)
{
	bool   quoted = false;
	size_t n      = 0;

	for (; text[n] != '\0' && text[n] != '\n' && (quoted || text[n] != ' '); n++)
		quoted ^= text[n] == '`';
	return n;
}

/*
 * Breaks text at blanks so that it fits between `column` and the width, and ends the line. A newline
 * begins a paragraph.
 */
static void
add_wrapped(struct strbuf *out, const char *text, size_t column, unsigned width)
{
	_cleanup_(freep) char *resolved = manual_resolve(text);
	size_t room = width > column + 10 ? width - column : 10;
	size_t used = 0;

	text = resolved ?: text;
	while (*text != '\0') {
		bool   paragraph = *text == '\n';
		size_t n;

		text += strspn(text, " \n");
		n = word_length(text);
		if (used > 0 && (paragraph || used + 1 + n > room)) {
			strbuf_add(out, paragraph ? "\n\n" : "\n");
			strbuf_pad(out, ' ', column);
			used = 0;
		} else if (used > 0) {
			strbuf_add_char(out, ' ');
			used++;
		}
		strbuf_add_len(out, text, n);
		text += n;
		used += n;
	}
	strbuf_add_char(out, '\n');
}

/* A line of a list: a name, padded to `widest`, and its text. */
static void
add_item(struct strbuf *out, const char *name, size_t widest, const char *text, unsigned width)
{
	size_t column = 2 + widest + 2;

	strbuf_addf(out, "  %s", name);
	if (str_empty(text)) {
		strbuf_add_char(out, '\n');
		return;
	}
	if (strlen(name) > widest)
		strbuf_add_char(out, '\n');
	strbuf_pad(out, ' ', strlen(name) > widest ? column : column - 2 - strlen(name));
	add_wrapped(out, text, column, width);
}

/* Sets `out` to "-o, --config-path=FILE". */
static void
name_option(const struct cli_option *o, const char *spelling, struct strbuf *out)
{
	struct cli_option shown = *o;

	shown.long_name = spelling ?: o->long_name;
	strbuf_reset(out);
	if (o->short_name == 0)
		strbuf_add(out, "    ");
	cli_option_name(&shown, out);
	if (o->type != CLI_BOOL) {
		strbuf_add(out, o->value_is_optional ? "[=" : "=");
		cli_option_value(o, out);
		strbuf_add(out, o->value_is_optional ? "]" : "");
	}
}

static void
add_options(struct strbuf *out, const struct cli_app *app, const struct cli_command *c,
	    const struct cli_option *options, unsigned width)
{
	_cleanup_(strbuf_fini) struct strbuf name   = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf text   = STRBUF_INIT;
	size_t                               widest = 0;

	for (const struct cli_option *o = options; !cli_option_is_end(o); o++) {
		name_option(o, cli_other_spelling(app, c, o), &name);
		if (is_shown(o) && name.len <= NAME_MAX_WIDTH)
			widest = MAX(widest, name.len);
	}
	for (const struct cli_option *o = options; !cli_option_is_end(o); o++) {
		if (!is_shown(o))
			continue;
		name_option(o, cli_other_spelling(app, c, o), &name);
		strbuf_reset(&text);
		strbuf_addf(&text, "%s%s", o->help ? o->help : "", o->required ? " (required)" : "");
		if (cli_other_spelling(app, c, o) != NULL)
			strbuf_addf(&text, " (also --%s)", o->long_name);
		add_item(out, strbuf_str(&name), widest, strbuf_str(&text), width);
	}
}

static void
add_usage(struct strbuf *out, const struct cli_app *app, const struct cli_path *path,
	  const struct cli_command **children, size_t n_children)
{
	strbuf_addf(out, "Usage:\n  %s [OPTIONS]", app->name);
	for (size_t i = 0; i < path->n; i++) {
		const struct cli_command *c = path->v[i];

		strbuf_addf(out, " %s", cli_command_word(c));
		if (has_shown(c->options))
			strbuf_addf(out, " [%s-OPTIONS]", cli_command_word(c));
		cli_words_usage(c->words, out);
	}
	if (n_children > 3) {
		strbuf_add(out, " <command>");
	} else if (n_children > 0) {
		for (size_t i = 0; i < n_children; i++)
			strbuf_addf(out, "%s%s", i == 0 ? " <" : " | ",
				    cli_command_word(children[i]));
		strbuf_add_char(out, '>');
	}
	strbuf_add_char(out, '\n');
}

static void
add_description(struct strbuf *out, const char *summary, const struct cli_page *page, unsigned width)
{
	if (summary != NULL) {
		strbuf_add_char(out, '\n');
		add_wrapped(out, summary, 0, width);
	}
	if (page != NULL && page->description != NULL) {
		strbuf_add_char(out, '\n');
		add_wrapped(out, page->description, 0, width);
	}
}

static void
add_words(struct strbuf *out, const struct cli_app *app, const struct cli_command *c, unsigned width)
{
	_cleanup_(strbuf_fini) struct strbuf text   = STRBUF_INIT;
	size_t                               widest = 0;

	for (const struct cli_word *w = c->words; w != NULL && w->name != NULL; w++)
		if (w->help != NULL)
			widest = MAX(widest, strlen(cli_word_value(w)));
	if (widest == 0)
		return;
	strbuf_addf(out, "\n[%s command arguments]\n", cli_command_word(c));
	for (const struct cli_word *w = c->words; w->name != NULL; w++) {
		const struct cli_subject *subject = cli_subject_of(app, c, w);

		if (w->help == NULL)
			continue;
		strbuf_reset(&text);
		strbuf_add(&text, w->help);
		if (subject != NULL)
			strbuf_addf(&text, " (also --%s)", subject->name);
		add_item(out, cli_word_value(w), widest, strbuf_str(&text), width);
	}
}

static void
add_commands(struct strbuf *out, const struct cli_listing *list, unsigned width)
{
	_cleanup_(strbuf_fini) struct strbuf text   = STRBUF_INIT;
	size_t                               widest = 0;

	vec_foreach (&list->entries, entry)
		if (!entry->command->hidden)
			widest = MAX(widest, strlen(cli_command_word(entry->command)));
	if (widest == 0)
		return;
	strbuf_add(out, "\nAvailable commands:\n");
	vec_foreach (&list->entries, entry) {
		const struct cli_command *c = entry->command;

		if (entry->heading != NULL)
			strbuf_addf(out, "\n%s:\n", entry->heading);
		if (c->hidden)
			continue;
		strbuf_reset(&text);
		strbuf_add(&text, c->help ? c->help : "");
		if (c->aliases != NULL) {
			strbuf_add(&text, " (aliases: ");
			for (const char *s = c->aliases; *s != '\0'; s++)
				strbuf_addf(&text, *s == ' ' ? ", " : "%c", *s);
			strbuf_add_char(&text, ')');
		}
		add_item(out, cli_command_word(c), widest, strbuf_str(&text), width);
	}
}

/* Commands are never wrapped, so that they can be copied. */
static void
add_examples(struct strbuf *out, const struct cli_page *page)
{
	if (page == NULL || page->examples == NULL)
		return;
	strbuf_add(out, "\nExamples:\n");
	for (const char *line = page->examples; *line != '\0';) {
		size_t n = strcspn(line, "\n");

		if (*line == '#' && line != page->examples)
			strbuf_add_char(out, '\n');
		strbuf_addf(out, "  %.*s\n", (int)n, line);
		line += n + (line[n] == '\n');
	}
}

int
cli_help(const struct cli_app *app, const struct cli_path *path, unsigned width, struct strbuf *out)
{
	static const struct cli_option help[] = {
	    {.short_name = 'h', .long_name = "help", .help = "Show this help message"},
	    CLI_OPTIONS_END,
	};
	const struct cli_command                      *here       = cli_path_last(path);
	const struct cli_page                         *page       = cli_page_find(app, here);
	_cleanup_(cli_listing_fini) struct cli_listing list       = {0};
	size_t                                         n_children = 0;
	_cleanup_(freep) const struct cli_command    **children =
	    cli_command_children(app, here, &n_children);
	int r = cli_listing_init(&list, app, here);

	if (r < 0)
		return r;
	width = MIN(width ? width : 80, WIDTH_MAX);
	add_usage(out, app, path, children, n_children);
	add_description(out, here != NULL ? here->help : app->summary, page, width);
	add_commands(out, &list, width);
	for (size_t i = path->n; i-- > 0;) {
		add_words(out, app, path->v[i], width);
		if (has_shown(path->v[i]->options)) {
			strbuf_addf(out, "\n[%s command options]\n", cli_command_word(path->v[i]));
			add_options(out, app, path->v[i], path->v[i]->options, width);
		}
	}
	add_examples(out, page);
	if (has_shown(app->globals)) {
		strbuf_add(out, "\nApplication Options:\n");
		add_options(out, app, NULL, app->globals, width);
	}
	strbuf_add(out, "\nHelp Options:\n");
	add_options(out, app, NULL, help, width);
	return strbuf_error(out);
}
