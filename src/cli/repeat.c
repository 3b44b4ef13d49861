/* Finds the options for an advised command, and their place, from the program's own tables. */
#include "cli/repeat.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/cli_private.h"
#include "common/fs.h"
#include "common/pasted.h"
#include "common/user_file.h"

static const struct cli_app  *program;
static struct strbuf          repeated;
static const struct cli_call *running;

bool
cli_takes_config(const struct cli_option *options)
{
	for (const struct cli_option *o = options; o != NULL && !cli_option_is_end(o); o++)
		if (o->short_name == 'o' && str_starts(o->long_name ?: "", "config"))
			return true;
	return false;
}

bool
cli_is_same_file(const char *a, const char *b)
{
	struct stat first, second;

	if (a == NULL || b == NULL || stat(a, &first) != 0 || stat(b, &second) != 0)
		return false;
	return first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

static bool
starts_with_words(const char *text, const char *words)
{
	return str_starts(text, words) &&
	       (text[strlen(words)] == ' ' || str_starts(text + strlen(words), MARK_END));
}

static size_t
find_place(const char *command)
{
	size_t len = strlen(program->name);

	if (!str_starts(command, program->name) || command[len] != ' ')
		return 0;
	if (cli_takes_config(program->globals))
		return len;
	for (size_t i = 0; i < program->n_commands; i++) {
		const struct cli_command *c = &program->commands[i];

		if (starts_with_words(command + len + 1, c->path) && cli_takes_config(c->options))
			return len + 1 + strlen(c->path);
	}
	return 0;
}

/* Links stay, because their targets can be replaced. Only this process has its descriptors. */
static char *
lasting_path(const char *config)
{
	_cleanup_(freep) char *cwd = NULL;

	if (user_file_descriptor(config, STDIN_FILENO) >= 0)
		return str_eq(config, "-") ? NULL : realpath(config, NULL);
	if (config[0] == '/')
		return strdup(config);
	cwd = get_current_dir_name();
	return cwd != NULL ? fs_join(cwd, config) : NULL;
}

/* The path works in any directory. A pipe cannot be read again, and becomes a placeholder. */
static void
add_config(const char *config)
{
	_cleanup_(freep) char *path = lasting_path(config);
	struct stat            st;
	bool is_file = path != NULL && stat(path, &st) == 0 && S_ISREG(st.st_mode);

	strbuf_addf(&repeated, " -o " OPT_ARG, is_file ? marks_defuse(path) : "FILE");
}

int
cli_repeat_options(const struct cli_app *app, const char *config, bool insecure)
{
	program = app;
	strbuf_reset(&repeated);
	if (config != NULL)
		add_config(config);
	if (insecure)
		strbuf_add(&repeated, " -i");
	pasted_set_options(repeated.s, find_place);
	return strbuf_error(&repeated);
}

static bool
has_option(const char *command, const char *name)
{
	for (const char *s = command; name != NULL && (s = strstr(s, " --")) != NULL; s++) {
		const char *word = s + strlen(" --");

		if (starts_with_words(word, name) ||
		    (str_starts(word, name) && word[strlen(name)] == '='))
			return true;
	}
	return false;
}

/* Another command, or one for another host, repairs a cause, which it could not do as a dry run. */
static void
add_kept_options(const char *command, struct strbuf *out)
{
	size_t len = strlen(running->app->name);

	if (!starts_with_words(command, running->app->name) ||
	    !starts_with_words(command + len + 1, running->command->path) ||
	    starts_with_words(command + len + 1 + strlen(running->command->path), " HOST"))
		return;
	vec_foreach (&running->kept, given) {
		const struct cli_option *o = given->option;

		if (has_option(command, o->long_name) || has_option(command, o->kept_unless))
			continue;
		if (given->value == NULL)
			strbuf_addf(out, " --%s", o->long_name);
		else
			strbuf_addf(out, " --%s " OPT_ARG, o->long_name, given->value);
	}
}

void
cli_keep_options(const struct cli_call *call)
{
	running = call;
	pasted_set_kept(call != NULL && call->kept.n > 0 ? add_kept_options : NULL);
}
