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
	for (const struct cli_subject *s = app->subjects; s != NULL && s->name != NULL; s++)
		if (cli_intended_option(app, cli_path_last(path), s->name) == s->name)
			(void)vec_push(&names.list, s->name); /* as above */
	(void)vec_push(&names.list, "help");                  /* as above */
	near = str_nearest(name, names.list.v, names.list.n) ?: only_completion(&names, name);
	vec_fini(&names.list);
	return near;
}

/* ---- commands ---- */

/* What other programs call a command, and our words for it, the best first. */
static const struct {
	const char *words;
	const char *commands[6];
} synonyms[] = {
    {"ls list", {"list", "scan", "query", "list-devices"}},
    {"rm del delete remove destroy", {"remove", "destroy", "del"}},
    {"show info get stat state status", {"status", "query", "list", "scan"}},
};

/* The first words of commands that destroy data or interrupt the service. */
#define HARMFUL_WORDS                                                                              \
	"choose cleanup del delete destroy disable drain erase evict exclude forget format "       \
	"overwrite prepare recover remove repair replace reset restore revoke rolling stop "       \
	"update upgrade nvme-faulty nvme-rebind"
#define LONG_WORD 6 /* such a word is still no other word if it lacks a letter */

/* `text` may go on after the command's word. */
static bool
is_harmful(const char *text)
{
	_cleanup_(freep) char *word = strndup(text, strcspn(text, " "));

	if (word == NULL || cli_list_has(HARMFUL_WORDS, word))
		return true;
	word[strcspn(word, "-")] = '\0';
	return cli_list_has(HARMFUL_WORDS, word);
}

/*
 * Whether the user has certainly meant the command: two letters have changed places, or a long word
 * lacks one. Another letter may make another word: "remote" is not "remove", nor "top" "stop".
 */
static bool
is_slip(const char *word, const char *command)
{
	size_t same = 0;

	if (str_distance(word, command) != 1)
		return false;
	while (word[same] == command[same])
		same++;
	if (strlen(word) == strlen(command))
		return word[same + 1] != command[same + 1];
	return same > 0 && strlen(word) < strlen(command) && strlen(command) >= LONG_WORD;
}

static const char *
synonym_of(const struct cli_app *app, const struct cli_command *group, const char *word)
{
	for (size_t i = 0; i < ARRAY_SIZE(synonyms); i++)
		for (const char *const *name = synonyms[i].commands;
		     *name != NULL && cli_list_has(synonyms[i].words, word); name++) {
			const struct cli_command *c = cli_command_find(app, group, *name);

			if (c != NULL && !c->hidden)
				return cli_command_word(c);
		}
	return NULL;
}

/* Of two commands that are equally near, that of DAOS 2.8 is taken. */
static const char *
nearest_command(const char *word, const struct cli_command *const *children, size_t n)
{
	struct names names = {0};
	const char  *near;

	for (unsigned additions = 0; additions < 2; additions++)
		for (size_t i = 0; i < n; i++) {
			const char *name = cli_command_word(children[i]);

			if (children[i]->addition == (additions == 1) &&
			    (!is_harmful(name) || is_slip(word, name)))
				(void)vec_push(&names.list, name); /* fewer to choose from */
		}
	near = str_nearest(word, names.list.v, names.list.n);
	if (near == NULL && strlen(word) >= 3)
		near = only_completion(&names, word);
	vec_fini(&names.list);
	return str_eq(near, word) ? NULL : near;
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
	const char *deeper = deeper_command(app, group, word);

	/* The user has typed the last word, but not those before it: "nvme" is no "replace nvme". */
	for (const char *s = deeper; s != NULL && strchr(s, ' ') != NULL; s = strchr(s, ' ') + 1)
		if (is_harmful(s))
			deeper = NULL;
	return synonym_of(app, group, word) ?: deeper ?: nearest_command(word, children, n);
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
