/*
 * Command lines of programs with subcommands: static rows, parsing, help, errors (cli-dmg.md §1).
 *
 * A program is one `struct cli_app` with a table of commands. A command is found by its words, its
 * options fill a struct of the program's own through offsets, and its run function gets that
 * struct. Options and words may be mixed;
 * `--opt=v`, `--opt v`, `-ov`, `-o v`, `-abc` and `--` are understood. Options of a level are known
 * from the word of that level on.
 *
 * Nothing here prints but cli_main(); parsing works on values and is tested that way.
 */
#pragma once

#include "common/diagnostic.h"
#include "common/fault.h"
#include "common/str.h"
#include "common/util.h"
#include "common/vec.h"

/* ---- errors ---- */

/* Why a command failed: a text, and where they apply a resolution line and a DAOS status. */
struct cli_error {
	bool    set;
	int32_t daos_status; /* negative, or 0 */
	char   *text;        /* owned */
	char   *resolution;  /* owned; complete line, NULL for none */
	char   *advice;      /* owned; a list of common/advice.h, NULL for none */

	const char *cause; /* static; a stable name for scripts, NULL for none */

	/* Only for people; see common/diagnostic.h. */
	char         *verdict; /* owned; shown in the place of `text`; NULL for none */
	struct strbuf details; /* lines between the verdict and the fix */
	bool          is_told; /* the command's output has said it all: only the exit code remains */
	bool          is_searched; /* scripts search `text` for what `verdict` lacks */
};
void cli_error_fini(struct cli_error *e);
/* Overwrites *e. Returns err. */
int cli_error_set(struct cli_error *e, int err, const char *fmt, ...) _printf_(3, 4);
/* From a fault: its text form and, when it has one, its resolution. Returns err. */
int cli_error_from_fault(struct cli_error *e, int err, const struct fault *f);
/* Puts "context: " before the text. Does nothing when no error is set. */
void cli_error_wrap(struct cli_error *e, const char *fmt, ...) _printf_(2, 3);
/* For an error that is set: the verdict that people read. JSON keeps the text. */
void cli_error_reword(struct cli_error *e, const char *fmt, ...) _printf_(2, 3);
/* For an error that is set: a line below the verdict. */
void cli_error_add_reason(struct cli_error *e, const char *fmt, ...) _printf_(2, 3);
/* For an error that is set: a layout that adds whole problems, indented, below the verdict. */
struct diag_layout cli_error_details(struct cli_error *e);

/* ---- options, positional words, commands ---- */

enum cli_type {
	CLI_BOOL,   /* bool */
	CLI_STRING, /* const char *, borrowed from argv */
	CLI_U32,    /* uint32_t */
	CLI_CUSTOM, /* parse() stores it */
};

/* One request for the values that may stand where the last word of a command line ends. */
struct cli_completion {
	const void    *globals; /* the flags and texts among the global options so far */
	const char    *word;    /* as far as it is typed */
	const char    *item;    /* its end that is completed: the value, or the last item of a list */
	struct strbuf *out;
};
typedef void (*cli_complete_fn)(struct cli_completion *c);
/* For a list: completes only what follows the last comma. */
void cli_complete_list(struct cli_completion *c);
/* Offers value and suffix if they begin with the item. */
void cli_offer(struct cli_completion *c, const char *value, const char *suffix);

struct cli_option {
	char          short_name; /* 0: none */
	const char   *long_name;  /* NULL: none; both empty end a table */
	enum cli_type type;
	size_t        offset; /* in the command's struct */
	const char   *help;
	const char   *kind;       /* what a value is, for error texts: "rank set" */
	const char   *value_name; /* after `=` in help; NULL: from choices, kind or type */
	bool          required;
	const char   *required_unless; /* options that can take its place: "name,name" */
	bool          hidden;
	bool          bare; /* the reason of a refused value is the whole error text */
	bool          is_signed; /* the next word is a value also when it is a negative number */
	const char *const
	    *choices; /* CLI_STRING: what the value may be, NULL at the end; NULL: anything */
	/* CLI_CUSTOM: checks `value` and stores it at `target`; on failure puts the reason into
	 * `why` and returns -EINVAL. */
	int (*parse)(const char *value, void *target, struct strbuf *why);
	/* CLI_CUSTOM: only `=` gives a value; without one, parse() gets NULL. */
	bool value_is_optional;
	/* CLI_CUSTOM: parse() keeps earlier values, so a repetition gets no notice. */
	bool accumulates;
	cli_complete_fn complete; /* NULL: the choices, if any */
	/* If it is given, advice to run this command again has it too. A --dry-run is always kept. */
	bool        is_kept;
	const char *kept_unless; /* an option of that advice which forbids it; may be NULL */
};
#define CLI_OPTIONS_END                                                                            \
	{                                                                                          \
		0                                                                                  \
	}

struct cli_word {
	const char
	    *name; /* as in `the required argument `<name>` was not provided`; NULL ends a table */
	size_t offset; /* const char * in the command's struct; with `rest` a struct cli_words */
	bool   required;
	bool   rest; /* takes all following words */
	const char *help;
	/*
	 * Checks `value` and stores it at `target`; on failure puts the whole error text into `why` and
	 * returns a negative errno. NULL: the word is stored as it is. With `rest` it only checks, and
	 * `target` is NULL.
	 */
	int (*parse)(const char *value, void *target, struct strbuf *why);
	const char *value_name; /* in help, such as POOL; NULL: `name` */
	cli_complete_fn complete; /* may be NULL */
};

struct cli_words {
	const char **v; /* freed by the frame */
	size_t       n;
};

struct cli_app;
struct cli_call;

struct cli_command {
	const char              *path;    /* "system query"; a group has rows below it and no run */
	const char              *aliases; /* of the last word, blank separated; NULL: none */
	const char              *help;    /* one line */
	const struct cli_option *options;
	const struct cli_word   *words;
	size_t                   args_size; /* of the struct that options and words fill */
	/* Returns 0, or a negative errno with *e set. */
	int (*run)(struct cli_call *call, void *args, struct cli_error *e);
	bool        hidden;
	bool        addition; /* not in DAOS 2.8: uses a terminal; suggested only if it is the nearest */
	const void *data;     /* the program's own */
	const char *hint;     /* of a group: shown for an unknown command below it; may be NULL */
};

/*
 * A row of a program's help: the page of a command, or a heading for the pages that follow it in
 * its table. Help and the manual page list commands in the order of these rows.
 */
struct cli_page {
	const char *path;        /* of the command; "" for the program; NULL in a heading */
	const char *description; /* follows the command's `help`; a newline separates paragraphs */
	const char *examples;    /* shell commands and `# comments`, one on each line */
	const char *heading;     /* a row without path and heading ends a table */
};

/*
 * What commands name in several ways, such as hosts. `--NAME` works in each command that has one of
 * these options or words. The lists are separated by blanks, and may be NULL.
 */
struct cli_subject {
	const char *name;    /* NULL ends a table */
	const char *options; /* long names */
	const char *words;   /* as help shows them */
	const char *guesses; /* wrong options that get a hint at this one */
	const char *lookup;  /* advice for a user who has named another subject; may be NULL */
	bool (*is_value)(const char *word); /* for the hint at a stray word; may be NULL */
};

struct cli_app {
	const char               *name;         /* in usage lines */
	const char               *error_prefix; /* "dmg: ", or "" */
	const char               *summary; /* paragraph shown by the top-level help; may be NULL */
	const struct cli_option  *globals;
	size_t                    globals_size;
	const struct cli_command *commands; /* parents before children */
	size_t                    n_commands;
	/* The tables of help, NULL at the end; may be NULL. */
	const struct cli_page *const *pages;
	/* The global -j of a program that has one: offset of its bool in the globals; SIZE_MAX for
	 * none. */
	size_t json_offset;
	bool   addition; /* the whole program is not in DAOS 2.8 */

	const struct cli_subject *subjects;   /* may be NULL */
	bool                      has_colour; /* on a terminal; see common/terminal.h */
	/*
	 * Runs after parsing, before the command: logging, proxy variables, configuration. May be
	 * NULL. `call->globals` is filled. Returns 0 or a negative errno with *e set.
	 */
	int (*setup)(struct cli_call *call, void *args, struct cli_error *e);
	/* Runs after a command has failed, to make its error clearer to people. May be NULL. */
	void (*explain)(struct cli_call *call, struct cli_error *e);
	/* Runs after the command, always when setup was entered. May be NULL. */
	void (*teardown)(struct cli_call *call);
};

struct cli_given_option {
	const struct cli_option *option;
	const char              *value; /* NULL: none */
	const char              *name;  /* if it was typed as its subject; otherwise NULL */
};

/* One invocation. */
struct cli_call {
	const struct cli_app     *app;
	const struct cli_command *command;
	void                     *globals;
	bool                      json;
	bool                      wrote_json; /* the envelope is out */
	struct cli_words          extra;      /* words no table row took */
	char                     *joined;     /* "--wait=30m" if "--wait 30m" was typed; owned */
	char                     *hint;       /* the right form of extra words or an option; owned */
	struct strbuf             notices;    /* of the parser, escaped; each ends in a newline */
	void                     *context;    /* the program's own */
	VEC(struct cli_given_option) kept;    /* see is_kept */
};

/* Which way parsing ended when it returns 0. */
enum cli_parsed {
	CLI_PARSED_RUN,
	CLI_PARSED_HELP, /* text in help */
};

/*
 * Parses argv[1..]. *ret_args is the command's struct (caller frees). Even on failure call->globals
 * and call->json hold what was seen before the fault. width: columns for help texts.
 */
int  cli_parse(const struct cli_app *app, int argc, char *const *argv, unsigned width,
	       struct cli_call *call, void **ret_args, enum cli_parsed *ret_how, struct strbuf *help,
	       struct cli_error *e);
void cli_call_fini(struct cli_call *call);
/* Frees what cli_parse() gave. */
void cli_args_free(const struct cli_command *c, void *args);
/* Error `unexpected arguments: …` when words are left over. */
int cli_refuse_extra(const struct cli_call *call, struct cli_error *e);

/* Advice for a user who gave an option that the command lacks, in fresh memory; or NULL. */
char *cli_hint_for_option(const struct cli_app *app, const struct cli_command *c, const char *name);

/*
 * The whole program: parse, set up, run, report. Errors go to stderr as `ERROR: <prefix><text>` and
 * the resolution line; with -j an envelope is printed when the command printed none. Returns the
 * exit code: 0 or 1.
 */
int cli_main(const struct cli_app *app, int argc, char *const *argv);

/*
 * What may stand in place of the last word of argv, one a line: commands, values, or long options
 * behind a `-`. cli_main() prints that when the environment has GO_FLAGS_COMPLETION, the name that
 * completion scripts of DAOS set.
 */
void cli_complete(const struct cli_app *app, int argc, char *const *argv, struct strbuf *out);
/* A manual page of the program in the man macros. 0 or -ENOMEM. */
int cli_manual(const struct cli_app *app, unsigned section, const char *version,
	       struct strbuf *out);

/* ---- output ---- */

/* Prints to stdout unless JSON is on; a newline is added when the text lacks one. */
void cli_print(const struct cli_call *call, const char *text);
/*
 * Whether errors go to a terminal, and the command is one that DAOS 2.8 lacks.
 */
bool cli_errors_on_terminal(void);
/* `ERROR: <text>` and `NOTICE: <text>` to stderr; with -j, see cli/warnings.h. */
void cli_print_error(const char *text);
void cli_print_notice(const char *text);
/* Like log_notice(). Errors and notices are wrapped between words on a terminal. */
void cli_notice(const char *fmt, ...) _printf_(1, 2);
/* A notice for each line. */
void cli_notice_lines(const char *lines);
/* A notice of one unescaped line that may end in advice, in the layout of an error. */
void cli_print_problem(const char *text);

/*
 * Asks a yes/no question on the terminal until the answer is `yes` or `no`. 0 for yes; -ECANCELED
 * with text "consent not given" for no, end of input or an empty answer.
 */
int cli_confirm(const char *question, struct cli_error *e);
