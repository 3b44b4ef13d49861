/*
 * A manual page in the man macros, made from the command table and the pages of help.
 */
#include <ctype.h>
#include <string.h>

#include "cli/cli_private.h"
#include "common/manual.h"

/* One line of text, with what the formatter would take for itself escaped. `Quotes` become bold. */
static void
add_line(struct strbuf *out, const char *s, size_t len)
{
	bool quoted = false;

	if (*s == '.')
		strbuf_add(out, "\\&");
	for (const char *end = s + len; s < end; s++) {
		quoted ^= *s == '`';
		if (*s == '`')
			strbuf_add(out, quoted ? "\\fB" : "\\fR");
		else if (*s == '\\')
			strbuf_add(out, "\\e");
		else if (*s == '-')
			strbuf_add(out, "\\-");
		else if (*s == '\'')
			strbuf_add(out, "\\(aq");
		else
			strbuf_add_char(out, *s);
	}
}

static void
add_text(struct strbuf *out, const char *s)
{
	add_line(out, s, strlen(s));
}

/* Each line of a text, behind `before`. */
static void
add_lines(struct strbuf *out, const char *before, const char *text)
{
	while (text != NULL && *text != '\0') {
		size_t n = strcspn(text, "\n");

		strbuf_add(out, before);
		add_line(out, text, n);
		strbuf_add_char(out, '\n');
		text += n + (text[n] == '\n');
	}
}

static void
add_examples(struct strbuf *out, const char *title, const struct cli_page *page)
{
	if (page == NULL || page->examples == NULL)
		return;
	strbuf_addf(out, "%s.RS 4\n.nf\n", title);
	add_lines(out, "", page->examples);
	strbuf_add(out, ".fi\n.RE\n");
}

static void
add_options(struct strbuf *out, const struct cli_app *app, const struct cli_command *c,
	    const struct cli_option *options)
{
	for (const struct cli_option *o = options; o != NULL && !cli_option_is_end(o); o++) {
		_cleanup_(strbuf_fini) struct strbuf name = STRBUF_INIT;

		if (o->hidden)
			continue;
		cli_option_name(o, &name);
		if (cli_other_spelling(app, c, o) != NULL)
			strbuf_addf(&name, ", --%s", cli_other_spelling(app, c, o));
		strbuf_add(out, ".TP\n.B ");
		add_text(out, strbuf_str(&name));
		if (o->type != CLI_BOOL) {
			strbuf_add(out, o->value_is_optional ? "[=\\fI" : " \\fI");
			cli_option_value(o, out);
			strbuf_add(out, o->value_is_optional ? "\\fR]" : "\\fR");
		}
		strbuf_add(out, o->required ? " (required)\n" : "\n");
		add_text(out, o->help ? o->help : "");
		strbuf_add_char(out, '\n');
	}
}

static void
add_words(struct strbuf *out, const struct cli_app *app, const struct cli_command *c)
{
	for (const struct cli_word *w = c->words; w != NULL && w->name != NULL; w++) {
		const struct cli_subject *subject = cli_subject_of(app, c, w);

		if (w->help == NULL)
			continue;
		strbuf_add(out, ".TP\n.I ");
		add_lines(out, "", cli_word_value(w));
		add_lines(out, "", w->help);
		if (subject != NULL)
			strbuf_addf(out, "(also \\fB\\-\\-%s\\fR)\n", subject->name);
	}
}

/* A group has no examples here: those of its commands follow. */
static void
add_command(struct strbuf *out, const struct cli_app *app, const struct cli_command *c)
{
	_cleanup_(strbuf_fini) struct strbuf title = STRBUF_INIT;
	const struct cli_page               *page  = cli_page_find(app, c);

	strbuf_addf(&title, "%s %s", app->name, c->path);
	cli_words_usage(c->words, &title);
	add_lines(out, ".SS ", strbuf_str(&title));
	add_text(out, c->help ? c->help : "");
	strbuf_add(out, ".\n");
	if (c->aliases != NULL) {
		strbuf_add(out, "Also called ");
		add_text(out, c->aliases);
		strbuf_add(out, ".\n");
	}
	add_lines(out, ".PP\n", page != NULL ? page->description : NULL);
	add_words(out, app, c);
	add_options(out, app, c, c->options);
	if (c->run != NULL)
		add_examples(out, ".PP\nExamples:\n", page);
}

/* The commands under each heading. */
static void
add_overview(struct strbuf *out, const struct cli_listing *list)
{
	if (list->entries.n == 0 || list->entries.v[0].heading == NULL)
		return;
	vec_foreach (&list->entries, entry) {
		if (entry->heading != NULL) {
			strbuf_add(out, entry == list->entries.v ? ".TP 4\n" : "\n.TP 4\n");
			add_lines(out, "", entry->heading);
		}
		if (entry->command->hidden)
			continue;
		strbuf_add(out, entry->heading != NULL ? "\\fB" : ", \\fB");
		add_text(out, cli_command_word(entry->command));
		strbuf_add(out, "\\fR");
	}
	strbuf_add_char(out, '\n');
}

/* All commands below `parent`, in the order of the help. Those of a hidden group are included. */
static int
add_commands(struct strbuf *out, const struct cli_app *app, const struct cli_command *parent)
{
	_cleanup_(cli_listing_fini) struct cli_listing list = {0};
	int                                            r    = cli_listing_init(&list, app, parent);

	add_overview(out, &list);
	for (size_t i = 0; r == 0 && i < list.entries.n; i++) {
		const struct cli_command *c = list.entries.v[i].command;

		if (!c->hidden)
			add_command(out, app, c);
		r = add_commands(out, app, c);
	}
	return r;
}

int
cli_manual(const struct cli_app *app, unsigned section, const char *version, struct strbuf *out)
{
	const struct cli_page *page = cli_page_find(app, NULL);
	int                    r;

	strbuf_add(out, ".TH ");
	for (const char *s = app->name; *s != '\0'; s++)
		strbuf_add_char(out, (char)toupper((unsigned char)*s));
	strbuf_addf(out, " %u \"\" \"DAOS %s\" \"DAOS\"\n", section, version);
	strbuf_add(out, ".nh\n.ad l\n.SH NAME\n"); /* hyphenation would change commands */
	add_text(out, app->name);
	strbuf_add(out, " \\- DAOS administration\n.SH SYNOPSIS\n.B ");
	add_text(out, app->name);
	strbuf_add(out, "\n[\\fIOPTIONS\\fR] \\fICOMMAND\\fR ...\n.SH DESCRIPTION\n");
	add_lines(out, "", app->summary);
	add_lines(out, ".PP\n", page != NULL ? page->description : NULL);
	add_examples(out, ".SH EXAMPLES\n", page);
	strbuf_add(out, ".SH COMMANDS\n");
	r = add_commands(out, app, NULL);
	strbuf_add(out, ".SH OPTIONS\nAccepted before and after the words of a command. After them, "
			"the command's own option of the same name takes precedence.\n");
	add_options(out, app, NULL, app->globals);
	if (app->has_colour)
		strbuf_add(out, ".SH ENVIRONMENT\n.TP\n.BR NO_COLOR \", \" TERM\nOn a terminal, the "
				"commands that DAOS 2.8 lacks show states and severities in colour, "
				"unless NO_COLOR has a value, or TERM is unset or dumb. They also fit "
				"their lines into its width, unless TERM is dumb.\n");
	strbuf_add(out, ".SH EXIT STATUS\n0 when all went well, 1 otherwise.\n");
	strbuf_add(out, ".SH SEE ALSO\nThe pages of the manual, such as docs/troubleshooting.md, "
			"are in " MANUAL_DIR " below the prefix of the installation.\n");
	return r < 0 ? r : strbuf_error(out);
}
