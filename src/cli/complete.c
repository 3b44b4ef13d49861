/*
 * Completion of a command line: what may stand where the last word begins.
 */
#include <string.h>

#include "cli/cli_private.h"

static void
add_options(const struct cli_option *options, const char *start, struct strbuf *out)
{
	for (const struct cli_option *o = options; o != NULL && !cli_option_is_end(o); o++)
		if (!o->hidden && o->long_name != NULL && str_starts(o->long_name, start))
			strbuf_addf(out, "--%s\n", o->long_name);
}

static void
add_commands(const struct cli_app *app, const struct cli_command *here, const char *start,
	     struct strbuf *out)
{
	size_t                                      n = 0;
	_cleanup_(freep) const struct cli_command **v = cli_command_children(app, here, &n);

	for (size_t i = 0; i < n; i++)
		if (str_starts(cli_command_word(v[i]), start))
			strbuf_addf(out, "%s\n", cli_command_word(v[i]));
}

void
cli_complete_list(struct cli_completion *c)
{
	const char *comma = strrchr(c->item, ',');

	if (comma != NULL)
		c->item = comma + 1;
}

void
cli_offer(struct cli_completion *c, const char *value, const char *suffix)
{
	if (str_starts(value, c->item))
		strbuf_addf(c->out, "%.*s%s%s\n", (int)(c->item - c->word), c->word, value, suffix);
}

/* The words before the last one. Unlike the parser, this passes over what it does not know. */
struct line {
	const struct cli_app    *app;
	struct cli_path          path;
	void                    *globals;
	const struct cli_word   *word;   /* the row for the next word; may be NULL */
	const struct cli_option *option; /* takes the next word as its value; may be NULL */
	bool                     is_global;
};

static const struct cli_option *
find_option(struct line *l, char short_name, const char *long_name, size_t len)
{
	static const struct cli_option for_word = {.type = CLI_STRING};
	const struct cli_command      *here     = cli_path_last(&l->path);
	const struct cli_option       *o        = NULL;

	for (size_t i = l->path.n; o == NULL && i-- > 0;)
		o = cli_option_find(l->path.v[i]->options, short_name, long_name, len);
	if (o == NULL && long_name != NULL)
		o = cli_subject_option(l->app, here, long_name, len);
	if (o == NULL && long_name != NULL && cli_subject_word(l->app, here, long_name, len) != NULL)
		o = &for_word;
	l->is_global = o == NULL;
	return o ?: cli_option_find(l->app->globals, short_name, long_name, len);
}

/* A NULL value is in the next word, if the option needs one. */
static void
take_option(struct line *l, const struct cli_option *o, const char *value)
{
	l->option = NULL;
	if (o == NULL)
		return;
	if (o->type != CLI_BOOL && value == NULL && !o->value_is_optional)
		l->option = o;
	else if (l->is_global && o->type == CLI_BOOL)
		*(bool *)((char *)l->globals + o->offset) = true;
	else if (l->is_global && o->type == CLI_STRING)
		*(const char **)((char *)l->globals + o->offset) = value;
}

static void
read_options(struct line *l, const char *word)
{
	const char *value = strchr(word, '=');

	if (word[1] == '-') {
		take_option(l, find_option(l, 0, word + 2, strcspn(word + 2, "=")),
			    value != NULL ? value + 1 : NULL);
		return;
	}
	for (const char *s = word + 1; *s != '\0'; s++) {
		const struct cli_option *o = find_option(l, *s, NULL, 0);

		take_option(l, o, s[1] == '\0' ? NULL : s + 1 + (s[1] == '='));
		if (o == NULL || o->type != CLI_BOOL)
			return;
	}
}

static void
read_word(struct line *l, const char *word)
{
	const struct cli_command *c = cli_command_find(l->app, cli_path_last(&l->path), word);

	if (l->option != NULL) {
		take_option(l, l->option, word);
	} else if (word[0] == '-') {
		read_options(l, word);
	} else if (c != NULL && l->path.n < CLI_MAX_LEVELS) {
		l->path.v[l->path.n++] = c;
		l->word                = c->words;
	} else if (l->word != NULL && l->word->name != NULL && !l->word->rest) {
		l->word++;
	}
}

static void
add_values(const struct cli_option *o, struct cli_completion *c)
{
	if (o != NULL && o->complete != NULL)
		o->complete(c);
	for (size_t i = 0; o != NULL && o->choices != NULL && o->choices[i] != NULL; i++)
		cli_offer(c, o->choices[i], "");
}

static void
add_all_options(const struct line *l, const char *start, struct strbuf *out)
{
	const struct cli_command *here = cli_path_last(&l->path);

	for (const struct cli_subject *s = l->app->subjects; s != NULL && s->name != NULL; s++) {
		const struct cli_option *o = cli_subject_option(l->app, here, s->name, strlen(s->name));

		if (str_starts(s->name, start) &&
		    (cli_other_spelling(l->app, here, o) != NULL ||
		     cli_subject_word(l->app, here, s->name, strlen(s->name)) != NULL))
			strbuf_addf(out, "--%s\n", s->name);
	}
	for (size_t i = l->path.n; i-- > 0;)
		add_options(l->path.v[i]->options, start, out);
	add_options(l->app->globals, start, out);
	if (str_starts("help", start))
		strbuf_add(out, "--help\n");
}

void
cli_complete(const struct cli_app *app, int argc, char *const *argv, struct strbuf *out)
{
	_cleanup_(freep) void *globals = calloc(1, MAX(app->globals_size, 1));
	const char            *start   = argc > 1 ? argv[argc - 1] : "";
	const char            *equals  = str_starts(start, "--") ? strchr(start, '=') : NULL;
	struct line            l       = {.app = app, .globals = globals};
	struct cli_completion  c = {.globals = globals, .word = start, .item = start, .out = out};

	if (globals == NULL)
		return;
	for (int i = 1; i < argc - 1; i++)
		read_word(&l, argv[i]);
	if (l.option != NULL) {
		add_values(l.option, &c);
	} else if (equals != NULL) {
		c.item = equals + 1;
		add_values(find_option(&l, 0, start + 2, (size_t)(equals - start) - 2), &c);
	} else if (start[0] == '-') {
		add_all_options(&l, start + strspn(start, "-"), out);
	} else if (l.word != NULL && l.word->complete != NULL) {
		l.word->complete(&c);
	} else {
		add_commands(app, cli_path_last(&l.path), start, out);
	}
}
