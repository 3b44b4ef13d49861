/*
 * From argv to a command row, its filled struct and the global options.
 *
 * Words are read left to right. A word that names a command of the level reached goes one level
 * down; from then on the options of that level are known too, the innermost meaning of a name
 * winning. The first fault ends the reading, so options behind it are not seen.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "cli/cli_private.h"
#include "common/escape.h"
#include "common/repeated_option.h"
#include "common/vec.h"

struct parser {
	const struct cli_app  *app;
	struct cli_call       *call;
	struct cli_error      *e;
	struct cli_path        path;
	void                  *args;
	char *const           *next; /* words not read yet */
	char *const           *end;
	const struct cli_word *word; /* next row for a word that is no command */
	VEC(struct cli_given_option) seen;
	const char *spelling; /* of the option that is being read, if it is its subject's name */

	const struct cli_word *named_word; /* it was given as an option */
	/* The latest value of a subject, and the word after it: stray words there continue a list. */
	const struct cli_subject *subject;
	const char               *value;
	char *const              *after_value;
	bool                      continues_list;

	bool help;
	bool help_word; /* `help` stood for a command; the command that it asks about may follow */
	bool unknown_command;
	bool only_words; /* after "--": neither options nor commands */
};

static const struct cli_option help_option = {
    .short_name = 'h', .long_name = "help", .type = CLI_BOOL};

/* Whether a word of argv looks like an option. */
static bool
is_option(const char *s)
{
	if (s[0] != '-' || s[1] == '\0')
		return false;
	return s[1] != '-' || (s[2] != '\0' && s[2] != '-');
}

static int
fail_option(struct parser *p, const struct cli_option *o, const char *before, const char *after)
{
	_cleanup_(strbuf_fini) struct strbuf name = STRBUF_INIT;

	if (p->spelling != NULL)
		strbuf_addf(&name, "--%s", p->spelling);
	else
		cli_option_name(o, &name);
	return cli_error_set(p->e, -EINVAL, "%s `%s'%s", before, strbuf_str(&name), after);
}

const struct cli_option *
cli_option_find(const struct cli_option *options, char short_name, const char *long_name,
		size_t len)
{
	for (const struct cli_option *o = options; o != NULL && !cli_option_is_end(o); o++) {
		if (long_name == NULL && o->short_name == short_name)
			return o;
		if (long_name != NULL && o->long_name != NULL && strlen(o->long_name) == len &&
		    memcmp(o->long_name, long_name, len) == 0)
			return o;
	}
	return NULL;
}

/* The option a name means here and the struct it fills. */
static const struct cli_option *
find_option(struct parser *p, char short_name, const char *long_name, size_t len, void **ret_struct)
{
	const struct cli_option *o;

	for (size_t i = p->path.n; i-- > 0;) {
		o = cli_option_find(p->path.v[i]->options, short_name, long_name, len);
		if (o != NULL) {
			*ret_struct = p->args;
			return o;
		}
	}
	o = long_name ? cli_subject_option(p->app, cli_path_last(&p->path), long_name, len) : NULL;
	if (o != NULL) {
		p->spelling = cli_other_spelling(p->app, cli_path_last(&p->path), o);
		*ret_struct = p->args;
		return o;
	}
	*ret_struct = p->call->globals;
	o           = cli_option_find(p->app->globals, short_name, long_name, len);
	if (o == NULL &&
	    (long_name ? len == 4 && memcmp(long_name, "help", 4) == 0 : short_name == 'h'))
		o = &help_option;
	return o;
}

/* Refuses a value that is none of the option's choices. */
static int
check_choice(struct parser *p, const struct cli_option *o, const char *value)
{
	_cleanup_(strbuf_fini) struct strbuf name = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;

	if (o->choices == NULL)
		return 0;
	for (size_t i = 0; o->choices[i] != NULL; i++) {
		if (str_eq(o->choices[i], value))
			return 0;
		strbuf_addf(&list, "%s%s", i == 0 ? "" : (o->choices[i + 1] ? ", " : " or "),
			    o->choices[i]);
	}
	cli_option_name(o, &name);
	return cli_error_set(p->e, -EINVAL,
			     "Invalid value `%s' for option `%s'. Allowed values are: %s", value,
			     strbuf_str(&name), strbuf_str(&list));
}

/* A value that help calls HOST, and not HOSTS or HOST_SET, cannot be a list. */
static bool
is_singular(const struct cli_subject *s, const char *value_name)
{
	size_t len = strlen(value_name);

	return strncasecmp(s->name, value_name, len) == 0 && str_eq(s->name + len, "s");
}

static void
note_subject(struct parser *p, const void *row, const char *value_name, const char *value)
{
	const struct cli_subject *s = cli_subject_of(p->app, cli_path_last(&p->path), row);

	if (s == NULL || s->is_value == NULL)
		return;
	p->subject        = s;
	p->value          = value;
	p->after_value    = is_singular(s, value_name) ? NULL : p->next;
	p->continues_list = false;
}

static void
note_option(struct parser *p, const struct cli_option *o, const char *value)
{
	_cleanup_(strbuf_fini) struct strbuf value_name = STRBUF_INIT;

	cli_option_value(o, &value_name);
	note_subject(p, o, strbuf_str(&value_name), value);
}

/* The program may refuse a global option for this command, which has its own way to say that. */
static void
note_global_option(struct parser *p, const struct cli_option *o)
{
	if (p->args != NULL && p->call->hint == NULL && o->long_name != NULL)
		p->call->hint = cli_hint_for_option(p->app, cli_path_last(&p->path), o->long_name);
}

static int
store_value(struct parser *p, const struct cli_option *o, void *base, const char *value)
{
	_cleanup_(strbuf_fini) struct strbuf why    = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf after  = STRBUF_INIT;
	void                                *target = (char *)base + o->offset;
	int                                  r      = 0;

	switch (o->type) {
	case CLI_BOOL:
		*(bool *)target = true;
		break;
	case CLI_STRING:
		r = check_choice(p, o, value);
		if (r != 0)
			return r;
		*(const char **)target = value;
		break;
	case CLI_U32:
		r = str_to_u32(value, 10, target);
		if (r == -ERANGE)
			strbuf_addf(&why, "%s is out of range", value);
		else if (r != 0)
			strbuf_addf(&why, "\"%s\" is not a number", value);
		break;
	case CLI_CUSTOM:
		r = o->parse(value, target, &why);
		break;
	}
	if (r != 0 && o->bare)
		return cli_error_set(p->e, r, "%s", strbuf_str(&why));
	if (r != 0) {
		if (o->kind != NULL)
			strbuf_addf(&after, " (expected %s)", o->kind);
		strbuf_addf(&after, ": %s", strbuf_str(&why));
		return fail_option(p, o, "invalid argument for flag", strbuf_str(&after));
	}
	if (base == p->call->globals)
		note_global_option(p, o);
	note_option(p, o, value);
	return vec_push(&p->seen, (struct cli_given_option){o, value, p->spelling});
}

/*
 * What stands between the quotes of a value that begins with one: shells on the way take off one layer, and some callers
 * write two. In place; NULL when the quotes don't match.
 */
static const char *
unquote(const char *value)
{
	size_t      len = strlen(value);
	const char *end = value + len - (len > 0);
	char       *to  = (char *)(uintptr_t)value + 1; /* argv may be written to */

	if (value[0] != '"')
		return value;
	if (len < 2 || *end != '"')
		return NULL;
	for (const char *s = to; s < end; s++) {
		if (*s == '"' || (*s == '\\' && (++s == end || strchr("\\\"", *s) == NULL)))
			return NULL;
		*to++ = *s;
	}
	*to = '\0';
	return value + 1;
}

/* The next word stays a word, because a pool may be called 30m. A word too many gets a hint. */
static void
note_detached_value(struct parser *p, const struct cli_option *o)
{
	_cleanup_(strbuf_fini) struct strbuf why     = STRBUF_INIT;
	_cleanup_(freep) char               *scratch = NULL;

	if (p->next == p->end || p->args == NULL || p->call->joined != NULL)
		return;
	scratch = calloc(1, cli_path_last(&p->path)->args_size + p->app->globals_size);
	if (scratch != NULL && o->parse(*p->next, scratch + o->offset, &why) == 0)
		p->call->joined = str_format("--%s=%s", o->long_name, *p->next);
}

/* value: joined to the option, or NULL; may_take: the next word may be the value. */
static int
take_option(struct parser *p, const struct cli_option *o, void *base, const char *value,
	    bool may_take)
{
	_cleanup_(strbuf_fini) struct strbuf after = STRBUF_INIT;

	if (o == &help_option) {
		p->help = true;
		return 0;
	}
	if (o->type == CLI_BOOL) {
		if (value != NULL)
			return fail_option(p, o, "bool flag", " cannot have an argument");
		return store_value(p, o, base, NULL);
	}
	if (value == NULL && o->value_is_optional) {
		note_detached_value(p, o);
		return store_value(p, o, base, NULL);
	}
	if (value == NULL) {
		if (!may_take || p->next == p->end)
			return fail_option(p, o, "expected argument for flag", "");
		value = *p->next++;
		if (str_eq(value, "--"))
			return fail_option(p, o, "expected argument for flag",
					   ", but got double dash `--'");
		if (is_option(value) && !(o->is_signed && isdigit((unsigned char)value[1]))) {
			strbuf_addf(&after, ", but got option `%s'", value);
			return fail_option(p, o, "expected argument for flag", strbuf_str(&after));
		}
	}
	value = unquote(value);
	if (value == NULL)
		return fail_option(p, o, "invalid argument for flag", ": invalid syntax");
	return store_value(p, o, base, value);
}

static int
enter_command(struct parser *p, const struct cli_command *c)
{
	if (p->path.n == CLI_MAX_LEVELS)
		return -E2BIG;
	p->path.v[p->path.n++] = c;
	p->word                = c->words;
	if (!cli_command_has_children(p->app, c)) {
		p->args = calloc(1, MAX(c->args_size, 1));
		if (p->args == NULL)
			return -ENOMEM;
	}
	return 0;
}

/* `name` is as it was typed; `word` is all that follows the dashes. */
static int
fail_unknown_option(struct parser *p, const char *name, size_t len, const char *word)
{
	const struct cli_command *here  = cli_path_last(&p->path);
	_cleanup_(freep) char    *typed = strndup(name, len);
	const char               *near;
	char                     *hint;

	if (typed == NULL)
		return -ENOMEM;
	near = cli_intended_option(p->app, here, typed);
	hint = near == NULL ? cli_hint_for_option(p->app, here, typed) : NULL;
	if (near == NULL && hint == NULL)
		near = cli_nearest_option(p->app, &p->path, word);
	if (near != NULL)
		return cli_error_set(p->e, -EINVAL, "unknown flag `%s', did you mean `--%s'?", typed,
				     near);
	(void)cli_error_set(p->e, -EINVAL, "unknown flag `%s'", typed);
	p->e->resolution = hint;
	return -EINVAL;
}

static int store_word(struct parser *p, const struct cli_word *w, const char *word);

/* `--hosts LIST` in the place of the word HOSTS. */
static int
take_word_as_option(struct parser *p, const struct cli_word *w, const char *value)
{
	const char             *text   = NULL;
	const struct cli_option option = {
	    .long_name = cli_subject_of(p->app, cli_path_last(&p->path), w)->name,
	    .type      = CLI_STRING};
	int r = take_option(p, &option, (void *)&text, value, true);

	if (r != 0)
		return r;
	p->seen.n--; /* it is no row of a table */
	if (!w->rest && (w < p->word || w == p->named_word))
		return cli_error_set(p->e, -EINVAL,
				     "%s is given twice; give it once, as an argument or with --%s",
				     cli_word_value(w), option.long_name);
	p->named_word = w;
	return store_word(p, w, text);
}

static int
read_long(struct parser *p, const char *text)
{
	size_t                   len    = strcspn(text, "=");
	const char              *value  = text[len] == '=' ? text + len + 1 : NULL;
	void                    *base   = NULL;
	const struct cli_option *option = find_option(p, 0, text, len, &base);
	const struct cli_word    *word   = cli_subject_word(p->app, cli_path_last(&p->path), text, len);
	const struct cli_command *version;
	int                       r;

	if (option != NULL)
		return take_option(p, option, base, value, true);
	if (word != NULL)
		return take_word_as_option(p, word, value);
	version = cli_command_find(p->app, NULL, "version");
	if (version == NULL || p->path.n != 0 || !str_eq(text, "version"))
		return fail_unknown_option(p, text, len, text);
	r      = enter_command(p, version);
	option = r == 0 ? find_option(p, 0, text, len, &base) : NULL;
	return option != NULL ? take_option(p, option, base, NULL, true) : r;
}

/* One word of short options: the first that takes a value takes the rest of the word. */
static int
read_short(struct parser *p, const char *text)
{
	void *base = NULL;
	int   r    = 0;

	for (const char *s = text; *s != '\0' && r == 0 && !p->help; s++) {
		const struct cli_option *o = find_option(p, *s, NULL, 0, &base);

		if (o == NULL)
			return fail_unknown_option(p, s, 1, text);
		if (s == text && s[1] == '=')
			return take_option(p, o, base, s + 2, false);
		if (s == text && s[1] != '\0' && o != &help_option && o->type != CLI_BOOL)
			return take_option(p, o, base, s + 1, false);
		r = take_option(p, o, base, NULL, s[1] == '\0');
	}
	return r;
}

static int
push_word(struct cli_words *words, const char *word)
{
	const char **v = reallocarray(words->v, words->n + 1, sizeof(*v));

	if (v == NULL)
		return -ENOMEM;
	words->v             = v;
	words->v[words->n++] = word;
	return 0;
}

static int
store_word(struct parser *p, const struct cli_word *w, const char *word)
{
	_cleanup_(strbuf_fini) struct strbuf why    = STRBUF_INIT;
	void                                *target = (char *)p->args + w->offset;
	int                                  r      = 0;

	if (w->parse != NULL)
		r = w->parse(word, w->rest ? NULL : target, &why);
	if (r != 0)
		return cli_error_set(p->e, r, "%s", why.len > 0 ? strbuf_str(&why) : strerror(-r));
	if (w->rest)
		return push_word(target, word);
	if (w->parse == NULL)
		*(const char **)target = word;
	note_subject(p, w, cli_word_value(w), word);
	if (w == p->word)
		p->word++;
	if (p->word == p->named_word && !p->word->rest)
		p->word++;
	return 0;
}

static int
read_word(struct parser *p, const char *word)
{
	const struct cli_command *here = cli_path_last(&p->path);

	if (p->word != NULL && p->word->name != NULL)
		return store_word(p, p->word, word);
	if (cli_command_has_children(p->app, here) && p->call->extra.n == 0) {
		const struct cli_command *c =
		    p->only_words ? NULL : cli_command_find(p->app, here, word);

		if (c != NULL)
			return enter_command(p, c);
		if (!p->only_words && str_eq(word, "help")) {
			p->help_word = true;
			return 0;
		}
		p->unknown_command = true;
	}
	if (p->call->extra.n == 0)
		p->continues_list = p->subject != NULL && p->after_value == p->next - 1;
	return push_word(&p->call->extra, word);
}

static int
read_words(struct parser *p)
{
	int r = 0;

	while (p->next < p->end && r == 0 && !p->help && !p->unknown_command) {
		const char *word = *p->next++;

		p->spelling = NULL;
		if (str_eq(word, "--")) {
			p->only_words = true;
			while (p->next < p->end && r == 0)
				r = read_word(p, *p->next++);
			break;
		}
		if (!is_option(word))
			r = read_word(p, word);
		else if (word[1] == '-')
			r = read_long(p, word + 2);
		else
			r = read_short(p, word + 1);
	}
	return r;
}

/* NULL if the option is not given. */
static const struct cli_given_option *
last_given(const struct parser *p, const struct cli_option *o)
{
	for (size_t i = p->seen.n; i-- > 0;)
		if (p->seen.v[i].option == o)
			return &p->seen.v[i];
	return NULL;
}

/* A value that is only repeated has its effect. */
static int
note_ignored_values(struct parser *p)
{
	vec_foreach (&p->seen, given) {
		const struct cli_option *o = given->option;

		if (given->value != NULL && !o->accumulates &&
		    !str_eq(given->value, last_given(p, o)->value))
			escape_addf(&p->call->notices, REPEATED_OPTION_NOTICE "\n",
				    given->name ?: o->long_name ?: (char[]){o->short_name, '\0'},
				    given->value);
	}
	return strbuf_error(&p->call->notices);
}

static int
note_kept_options(struct parser *p)
{
	vec_foreach (&p->seen, given) {
		const struct cli_option *o = given->option;

		if ((o->is_kept || str_eq(o->long_name ?: "", "dry-run")) &&
		    given == last_given(p, o) && vec_push(&p->call->kept, *given) < 0)
			return -ENOMEM;
	}
	return 0;
}

/* "`a', `b' and `c'" with a verb for one or many. */
static int
fail_missing(struct parser *p, const char *what, char **names, size_t n, const char *verb)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	for (size_t i = 0; i < n; i++)
		strbuf_addf(&text, "%s%s", i == 0 ? "" : (i + 1 == n ? " and " : ", "), names[i]);
	return cli_error_set(p->e, -EINVAL, "the required %s%s %s %s not %s", what,
			     n == 1 ? "" : "s", strbuf_str(&text), n == 1 ? "was" : "were", verb);
}

/* `names` are long names with commas between them, or NULL. */
static bool
is_any_given(struct parser *p, const struct cli_option *options, const char *names)
{
	while (!str_empty(names)) {
		size_t len = strcspn(names, ",");

		if (last_given(p, cli_option_find(options, 0, names, len)) != NULL)
			return true;
		names += len + (names[len] == ',');
	}
	return false;
}

static int
check_required_options(struct parser *p)
{
	VEC(char *) names = {0};
	int r             = 0;

	for (size_t i = 0; i < p->path.n && r == 0; i++) {
		const struct cli_option *o = p->path.v[i]->options;

		for (; o != NULL && !cli_option_is_end(o) && r == 0; o++) {
			struct strbuf name = STRBUF_INIT;

			if (!o->required || last_given(p, o) != NULL ||
			    is_any_given(p, p->path.v[i]->options, o->required_unless))
				continue;
			strbuf_add_char(&name, '`');
			cli_option_name(o, &name);
			strbuf_add_char(&name, '\'');
			r = vec_push(&names, strbuf_take(&name));
		}
	}
	if (r == 0 && names.n > 0) {
		qsort(names.v, names.n, sizeof(*names.v), str_order);
		r = fail_missing(p, "flag", names.v, names.n, "specified");
	}
	vec_free_all(&names);
	return r;
}

static int
check_required_words(struct parser *p)
{
	VEC(char *) names = {0};
	int r             = 0;

	for (const struct cli_word *w = p->word; w != NULL && w->name != NULL && r == 0; w++) {
		if (!w->required)
			continue;
		if (w->rest && ((struct cli_words *)((char *)p->args + w->offset))->n > 0)
			continue;
		r = vec_push(
		    &names, str_format("`%s%s`", w->name, w->rest ? " (at least 1 argument)" : ""));
	}
	if (r == 0 && names.n > 0)
		r = fail_missing(p, "argument", names.v, names.n, "provided");
	vec_free_all(&names);
	return r;
}

static void
note_stray_words(struct parser *p)
{
	struct cli_call *call = p->call;

	if (call->extra.n == 0 || p->args == NULL || call->hint != NULL)
		return;
	if (p->continues_list)
		call->hint = cli_hint_for_list(p->subject, p->value, &call->extra);
	else if (p->subject == NULL)
		call->hint = cli_hint_for_words(p->app, call->command, &call->extra);
}

/* Frees the struct of a command that will not run. */
static void
drop_args(struct parser *p)
{
	const struct cli_command *c = cli_path_last(&p->path);

	for (const struct cli_word *w = c ? c->words : NULL; w != NULL && w->name != NULL; w++)
		if (w->rest && p->args != NULL)
			free(((struct cli_words *)((char *)p->args + w->offset))->v);
	free(p->args);
}

void
cli_args_free(const struct cli_command *c, void *args)
{
	struct parser p = {.args = args};

	if (c != NULL && args != NULL) {
		p.path.v[p.path.n++] = c;
		drop_args(&p);
	}
}

int
cli_parse(const struct cli_app *app, int argc, char *const *argv, unsigned width,
	  struct cli_call *call, void **ret_args, enum cli_parsed *ret_how, struct strbuf *help,
	  struct cli_error *e)
{
	struct parser p = {.app = app, .call = call, .e = e};
	int           r;

	*call         = (struct cli_call){.app = app};
	call->globals = calloc(1, MAX(app->globals_size, 1));
	if (call->globals == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	p.next = argv + MIN(argc, 1);
	p.end  = argv + argc;

	r = read_words(&p);
	if (app->json_offset != SIZE_MAX)
		call->json = *(const bool *)((const char *)call->globals + app->json_offset);
	call->command = cli_path_last(&p.path);
	if (r == 0 && (p.help || (p.help_word && !p.unknown_command))) {
		r        = cli_help(app, &p.path, width, help);
		*ret_how = CLI_PARSED_HELP;
		drop_args(&p);
		*ret_args = NULL;
		vec_fini(&p.seen);
		return r;
	}
	if (r == 0) {
		note_stray_words(&p);
		r = check_required_options(&p);
		if (r == -EINVAL)
			e->resolution = TAKE_PTR(call->hint);
	}
	if (r == 0)
		r = check_required_words(&p);
	if (r == 0 && cli_command_has_children(app, call->command))
		r = cli_refuse_command(app, call->command,
				       call->extra.n > 0 ? call->extra.v[0] : NULL, e);
	if (r == 0)
		r = note_ignored_values(&p) ?: note_kept_options(&p);
	vec_fini(&p.seen);
	if (r != 0) {
		drop_args(&p);
		if (!e->set)
			(void)cli_error_set(e, r, "%s", strerror(-r));
		return r;
	}
	*ret_args = p.args;
	*ret_how  = CLI_PARSED_RUN;
	return 0;
}

void
cli_call_fini(struct cli_call *call)
{
	free(call->globals);
	free(call->extra.v);
	free(call->joined);
	free(call->hint);
	strbuf_fini(&call->notices);
	vec_fini(&call->kept);
	*call = (struct cli_call){0};
}

int
cli_refuse_extra(const struct cli_call *call, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	if (call->extra.n == 0)
		return 0;
	for (size_t i = 0; i < call->extra.n; i++)
		strbuf_addf(&text, "%s%s", i == 0 ? "" : " ", call->extra.v[i]);
	(void)cli_error_set(e, -EINVAL, "unexpected arguments: %s", strbuf_str(&text));
	if (call->joined != NULL)
		e->resolution = str_format("join the option and its value: %s", call->joined);
	else if (call->hint != NULL)
		e->resolution = strdup(call->hint);
	return -EINVAL;
}
