/*
 * Inside the cli room: the command tree, shared by parsing, help and completion.
 */
#pragma once

#include "cli/cli.h"
#include "common/vec.h"

#define CLI_MAX_LEVELS 4

/* The words typed so far: the row of each level, outermost first. */
struct cli_path {
	const struct cli_command *v[CLI_MAX_LEVELS];
	size_t                    n;
};

/* The row reached, or NULL at the top. */
static inline const struct cli_command *
cli_path_last(const struct cli_path *p)
{
	return p->n > 0 ? p->v[p->n - 1] : NULL;
}

/* Whether a list of words that are separated by blanks has this one. The list may be NULL. */
bool cli_list_has(const char *list, const char *word);
/* Last word of a row's path. */
const char *cli_command_word(const struct cli_command *c);
/* Whether `c` lies directly below `parent` (NULL: the top). */
bool cli_command_is_child(const struct cli_command *parent, const struct cli_command *c);
/* Whether DAOS 2.8 lacks the command (may be NULL), its group or the whole program. */
bool cli_command_is_addition(const struct cli_app *app, const struct cli_command *command);
bool cli_command_has_children(const struct cli_app *app, const struct cli_command *parent);
/* The child a word or alias names, or NULL. */
const struct cli_command *cli_command_find(const struct cli_app     *app,
					   const struct cli_command *parent, const char *word);
/*
 * Visible children by name, in fresh memory; *ret_n entries. NULL on no memory or without children.
 */
const struct cli_command **cli_command_children(const struct cli_app     *app,
						const struct cli_command *parent, size_t *ret_n);
/* Options end with a row that has no name. */
bool cli_option_is_end(const struct cli_option *o);
/* By the first len bytes of long_name, or by short_name if that is NULL. NULL if there is none. */
const struct cli_option *cli_option_find(const struct cli_option *options, char short_name,
					 const char *long_name, size_t len);
/* "-o, --config-path" */
void cli_option_name(const struct cli_option *o, struct strbuf *out);
/* What stands for the option's value in help: "FILE", "on|off". */
void cli_option_value(const struct cli_option *o, struct strbuf *out);
/* What stands for a word in help: "POOL". */
const char *cli_word_value(const struct cli_word *w);
/* " POOL [FILE]": the words of a command as a usage line has them. */
void cli_words_usage(const struct cli_word *words, struct strbuf *out);

/* The option or the word of a command (may be NULL) that the subject of this name stands for. */
const struct cli_option *cli_subject_option(const struct cli_app *app, const struct cli_command *c,
					    const char *name, size_t len);
const struct cli_word   *cli_subject_word(const struct cli_app *app, const struct cli_command *c,
					  const char *name, size_t len);
/* The subject of one of the command's options or words, or NULL. */
const struct cli_subject *cli_subject_of(const struct cli_app *app, const struct cli_command *c,
					 const void *row);
/* The name of the option's subject, if that is not its own; or NULL. */
const char *cli_other_spelling(const struct cli_app *app, const struct cli_command *c,
			       const struct cli_option *o);
/* The subject of the command that a wrong option was meant for, or NULL. */
const char *cli_intended_option(const struct cli_app *app, const struct cli_command *c,
				const char *name);
/* Advice for stray words, in fresh memory, or NULL. Those of a list follow its `first` value. */
char *cli_hint_for_words(const struct cli_app *app, const struct cli_command *c,
			 const struct cli_words *words);
char *cli_hint_for_list(const struct cli_subject *s, const char *first,
			const struct cli_words *words);

/* The long option that `word`, which may end in "=VALUE", was probably meant to be; or NULL. */
const char *cli_nearest_option(const struct cli_app *app, const struct cli_path *path,
			       const char *word);
/* Sets the error for a word that is no command of the group, or for none (NULL). */
int cli_refuse_command(const struct cli_app *app, const struct cli_command *group, const char *word,
		       struct cli_error *e);

/* The page of a command (NULL: of the program), or NULL. */
const struct cli_page *cli_page_find(const struct cli_app *app, const struct cli_command *c);

struct cli_entry {
	const struct cli_command *command;
	const char               *heading; /* begins with this command; may be NULL */
};

/* The children of a command: those with a page in its order, also hidden ones, then the others. */
struct cli_listing {
	VEC(struct cli_entry) entries;
};
/* 0 or -ENOMEM. The listing needs cli_listing_fini() in both cases. */
int  cli_listing_init(struct cli_listing *list, const struct cli_app *app,
		      const struct cli_command *parent);
void cli_listing_fini(struct cli_listing *list);

/* Prints the error that ends the program. */
void cli_report_error(const struct cli_app *app, struct cli_error *e);

/* Text of -h at a level. */
int cli_help(const struct cli_app *app, const struct cli_path *path, unsigned width,
	     struct strbuf *out);
