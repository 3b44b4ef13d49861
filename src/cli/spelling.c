/*
 * One spelling for a subject that commands name in several ways, and the hints for a wrong form.
 * The program lists its subjects; the rows of its commands need no change.
 */
#include <string.h>

#include "cli/cli_private.h"

static bool
is_subject(const struct cli_subject *s)
{
	return s != NULL && s->name != NULL;
}

static const struct cli_option *
option_of(const struct cli_subject *s, const struct cli_command *c)
{
	const struct cli_option *own = cli_option_find(c->options, 0, s->name, strlen(s->name));

	for (const struct cli_option *o = c->options;
	     own == NULL && o != NULL && !cli_option_is_end(o); o++)
		if (o->long_name != NULL && cli_list_has(s->options, o->long_name))
			return o;
	return own;
}

static const struct cli_word *
word_of(const struct cli_subject *s, const struct cli_command *c)
{
	if (option_of(s, c) != NULL)
		return NULL;
	for (const struct cli_word *w = c->words; w != NULL && w->name != NULL; w++)
		if (cli_list_has(s->words, cli_word_value(w)))
			return w;
	return NULL;
}

static bool
takes(const struct cli_command *c, const struct cli_subject *s)
{
	return c != NULL && (option_of(s, c) != NULL || word_of(s, c) != NULL);
}

static const struct cli_subject *
find_subject(const struct cli_app *app, const char *name, size_t len)
{
	for (const struct cli_subject *s = app->subjects; is_subject(s); s++)
		if (strlen(s->name) == len && memcmp(s->name, name, len) == 0)
			return s;
	return NULL;
}

const struct cli_option *
cli_subject_option(const struct cli_app *app, const struct cli_command *c, const char *name,
		   size_t len)
{
	const struct cli_subject *s = c != NULL ? find_subject(app, name, len) : NULL;

	return s != NULL ? option_of(s, c) : NULL;
}

const struct cli_word *
cli_subject_word(const struct cli_app *app, const struct cli_command *c, const char *name,
		 size_t len)
{
	const struct cli_subject *s = c != NULL ? find_subject(app, name, len) : NULL;

	return s != NULL ? word_of(s, c) : NULL;
}

const struct cli_subject *
cli_subject_of(const struct cli_app *app, const struct cli_command *c, const void *row)
{
	if (c == NULL || row == NULL)
		return NULL;
	for (const struct cli_subject *s = app->subjects; is_subject(s); s++)
		if (row == option_of(s, c) || row == word_of(s, c))
			return s;
	return NULL;
}

const char *
cli_other_spelling(const struct cli_app *app, const struct cli_command *c,
		   const struct cli_option *o)
{
	const struct cli_subject *s = cli_subject_of(app, c, o);

	return s != NULL && !str_eq(s->name, o->long_name) ? s->name : NULL;
}

/* ---- hints ---- */

static bool
means(const struct cli_subject *s, const char *name)
{
	return str_eq(s->name, name) || cli_list_has(s->options, name) ||
	       cli_list_has(s->guesses, name);
}

const char *
cli_intended_option(const struct cli_app *app, const struct cli_command *c, const char *name)
{
	for (const struct cli_subject *s = app->subjects; is_subject(s); s++)
		if (means(s, name) && takes(c, s))
			return s->name;
	return NULL;
}

char *
cli_hint_for_option(const struct cli_app *app, const struct cli_command *c, const char *name)
{
	const char *intended = cli_intended_option(app, c, name);

	if (intended != NULL)
		return str_format("write --%s after the command", intended);
	for (const struct cli_subject *meant = app->subjects; is_subject(meant); meant++) {
		if (!means(meant, name) || meant->lookup == NULL)
			continue;
		if (cli_command_has_children(app, c))
			return str_format("write --%s after the command", meant->name);
		for (const struct cli_subject *s = app->subjects; is_subject(s); s++)
			if (s->lookup != NULL && takes(c, s))
				return str_format("this command takes --%s, not --%s; %s", s->name,
						  meant->name, s->lookup);
	}
	return NULL;
}

/* Several words without a digit are more likely prose than names. */
static bool
are_values(const struct cli_subject *s, const struct cli_words *words)
{
	for (size_t i = 0; i < words->n; i++)
		if (s->is_value == NULL || !s->is_value(words->v[i]) ||
		    (words->n > 1 && strpbrk(words->v[i], "0123456789") == NULL))
			return false;
	return words->n > 0;
}

static char *
format_hint(const char *advice, const struct cli_subject *s, const char *first,
	    const struct cli_words *words)
{
	_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;

	strbuf_add(&list, first ?: "");
	for (size_t i = 0; i < words->n; i++)
		strbuf_addf(&list, "%s%s", list.len > 0 ? "," : "", words->v[i]);
	return str_format("%s %s, write --%s " OPT_ARG, advice, s->name, s->name,
			  strbuf_str(&list));
}

char *
cli_hint_for_list(const struct cli_subject *s, const char *first, const struct cli_words *words)
{
	return are_values(s, words) ? format_hint("to name several", s, first, words) : NULL;
}

char *
cli_hint_for_words(const struct cli_app *app, const struct cli_command *c,
		   const struct cli_words *words)
{
	for (const struct cli_subject *s = app->subjects; is_subject(s); s++)
		if (are_values(s, words))
			return takes(c, s) ? format_hint("to select", s, NULL, words) : NULL;
	return NULL;
}
