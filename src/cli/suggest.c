/* What to tell a user who has mistyped a command or an option, or has given no command. */
#include <string.h>

#include "cli/cli_private.h"

/* ---- options ---- */

struct names {
	VEC(const char *) list;
};

static void
add_names(struct names *names, const struct cli_option *options)
{
	for (const struct cli_option *o = options; o != NULL && !cli_option_is_end(o); o++)
		if (o->long_name != NULL && !o->hidden)
			(void)vec_push(&names->list, o->long_name); /* fewer to choose from */
}

static const char *
only_completion(const struct names *names, const char *start)
{
	const char *found = NULL;

	for (size_t i = 0; i < names->list.n; i++) {
		if (!str_starts(names->list.v[i], start))
			continue;
		if (found != NULL && !str_eq(found, names->list.v[i]))
			return NULL;
		found = names->list.v[i];
	}
	return found;
}

const char *
cli_nearest_option(const struct cli_app *app, const struct cli_path *path, const char *word)
{
	_cleanup_(freep) char *name  = strndup(word, strcspn(word, "="));
	struct names           names = {0};
	const char            *near;

	if (name == NULL || strlen(name) < 3) /* letters, which are near to anything */
		return NULL;
	for (size_t i = path->n; i-- > 0;)
		add_names(&names, path->v[i]->options);
	add_names(&names, app->globals);
	(void)vec_push(&names.list, "help"); /* as above */
	near = str_nearest(name, names.list.v, names.list.n) ?: only_completion(&names, name);
	vec_fini(&names.list);
	return near;
}

/* ---- commands ---- */

/*
 * How far a word is from a command's, as users of 2.8.0 know it: changed, missing and needless letters count one each, but
 * a command that the word shares nothing with counts no more than the word's letters.
 */
static unsigned
word_distance(const char *word, const char *command)
{
	unsigned row[64];
	size_t   n = strlen(command);

	if (*word == '\0' || n >= ARRAY_SIZE(row))
		return (unsigned)n;
	for (size_t j = 0; j < n; j++)
		row[j] = (unsigned)j;
	row[n] = 0;
	for (unsigned i = 0; word[i] != '\0'; i++) {
		unsigned before = row[0]; /* of the letters up to here, without this one */

		row[0] = i + 1;
		for (size_t j = 0; j < n; j++) {
			unsigned above = row[j + 1];

			row[j + 1] =
			    word[i] == command[j] ? before : MIN(before, MIN(above, row[j])) + 1;
			before = above;
		}
	}
	return row[n];
}

/* The command nearest to a word. One that is ours alone has to be nearer than all others. */
static const struct cli_command *
nearest_command(const char *word, const struct cli_command *const *v, size_t n,
		unsigned *ret_distance)
{
	const struct cli_command *near = NULL;

	for (unsigned additions = 0; additions < 2; additions++)
		for (size_t i = 0; i < n; i++) {
			unsigned d = word_distance(word, cli_command_word(v[i]));

			if (v[i]->addition != (additions == 1) ||
			    (near != NULL && d >= *ret_distance))
				continue;
			near          = v[i];
			*ret_distance = d;
		}
	return near;
}

/* The words below `group` that lead to the only deeper command of this name: "system health". */
static const char *
deeper_command(const struct cli_app *app, const struct cli_command *group, const char *word)
{
	size_t      skip  = group != NULL ? strlen(group->path) + 1 : 0;
	const char *found = NULL;

	for (size_t i = 0; i < app->n_commands; i++) {
		const struct cli_command *c = &app->commands[i];

		if (c->hidden || !str_eq(cli_command_word(c), word) ||
		    cli_command_is_child(group, c))
			continue;
		if (group != NULL &&
		    (!str_starts(c->path, group->path) || c->path[skip - 1] != ' '))
			continue;
		if (found != NULL)
			return NULL;
		found = c->path + skip;
	}
	return found;
}

static const char *
suggest_command(const struct cli_app *app, const struct cli_command *group, const char *word,
		const struct cli_command *const *children, size_t n)
{
	const char               *deeper   = deeper_command(app, group, word);
	unsigned                  distance = 0;
	const struct cli_command *near     = nearest_command(word, children, n, &distance);

	if (deeper != NULL)
		return deeper;
	if (near != NULL && 2 * (size_t)distance < strlen(cli_command_word(near)))
		return cli_command_word(near);
	return NULL;
}

static void
add_choice(struct strbuf *text, const struct cli_command *const *children, size_t n)
{
	bool follows = text->len > 0;

	if (n == 1) {
		strbuf_addf(text,
			    follows ? ". You should use the %s command"
				    : "Please specify the %s command",
			    cli_command_word(children[0]));
		return;
	}
	strbuf_addf(text, "%sPlease specify one command of: ", follows ? ". " : "");
	for (size_t i = 0; i < n; i++)
		strbuf_addf(text, "%s%s", i == 0 ? "" : (i + 1 == n ? " or " : ", "),
			    cli_command_word(children[i]));
}

int
cli_refuse_command(const struct cli_app *app, const struct cli_command *group, const char *word,
		   struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf        text     = STRBUF_INIT;
	size_t                                      n        = 0;
	_cleanup_(freep) const struct cli_command **children = cli_command_children(app, group, &n);
	const char                                 *near;

	if (children == NULL)
		return -ENOMEM;
	if (word != NULL) {
		strbuf_addf(&text, "Unknown command `%s'", word);
		if (group != NULL && group->hint != NULL)
			return cli_error_set(e, -EINVAL, "%s. %s", strbuf_str(&text), group->hint);
		near = suggest_command(app, group, word, children, n);
		if (near != NULL)
			return cli_error_set(e, -EINVAL, "%s, did you mean `%s'?",
					     strbuf_str(&text), near);
	}
	add_choice(&text, children, n);
	(void)cli_error_set(e, -EINVAL, "%s", strbuf_str(&text));
	e->resolution = str_format("see what each does: " CMD("%s%s%s --help"), app->name,
				   group != NULL ? " " : "", group != NULL ? group->path : "");
	return -EINVAL;
}
