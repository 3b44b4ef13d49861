/*
 * Marks in messages. The author says where a command is, and where reasons and advice begin:
 *
 *   "pool %s is busy; " MARK_FIX "list its handles: " CMD("dmg pool query " ARG)
 *
 * A mark is three bytes that no UTF-8 text contains. It survives "%s", copies and wrapping, and has
 * no width: the text must read well as one line without it. Only common/diagnostic.h acts on marks;
 * logs, JSON, stored records and other releases get the text without them. Where input need not be
 * UTF-8, these bytes are refused or defused, so users' text cannot contain a mark.
 *
 * Format a marked text with strbuf_add(), strbuf_addf(), marks_snprintf() or a function that is
 * built on them, such as fault_set(). They quote the operands, and never leave half a command.
 */
#pragma once

#include <stdio.h>

#include "common/str.h"

/* Each takes a whole command as one string literal. Capitals, as in HOST, are a placeholder. */

/* A harmless command that the reader is asked to run. In a fix, it gets a line of its own. */
#define CMD(text) MARK_COMMAND text MARK_END
/*
 * One that destroys or stops; `action` is its constant in advice_actions.h. It gets a line of its
 * own only if no other command or alternative precedes it. The words before it say what it costs.
 */
#define CMD_HARM(action, text) MARK_HARMFUL text MARK_END
/* A command that the sentence only talks about. It stays there, and may lack arguments. */
#define CMD_NAME(text) MARK_MENTION text MARK_END

/* Each of these stands for a "%s" that is one whole word of a command, quoted for the shell. */

/* A positional argument. If it begins with '-', it follows the options and "--". */
#define ARG MARK_OPERAND "%s" MARK_OPERAND_END
/* The value of the option before it. If it begins with '-', it is joined to the option by '='. */
#define OPT_ARG MARK_VALUE "%s" MARK_OPERAND_END
/* Hosts that dmg resolves itself. No other address in a command is replaced by a name. */
#define HOST_ARG MARK_HOSTS OPT_ARG

/* In prose: an address that must not be replaced by a name, or a setting to be copied. */
#define VERBATIM(text) MARK_VERBATIM text MARK_VERBATIM_END

/* Each begins a line. Write it after the "; ", ". " or ": " that the one-line form needs. */
#define MARK_REASON "\xff\x81\x90" /* a reason, below the verdict */
#define MARK_FIX    "\xff\x81\x91" /* the advice; within advice, its next sentence */
#define MARK_OR     "\xff\x81\x92" /* an alternative to the advice before it */

/* The parts of the macros above, for code that reads marks. */
#define MARK_COMMAND      "\xff\x81\x93"
#define MARK_HARMFUL      "\xff\x81\x94"
#define MARK_MENTION      "\xff\x81\x95"
#define MARK_END          "\xff\x81\x96"
#define MARK_OPERAND      "\xff\x81\x97"
#define MARK_VALUE        "\xff\x81\x98"
#define MARK_OPERAND_END  "\xff\x81\x99"
#define MARK_HOSTS        "\xff\x81\x9a"
#define MARK_VERBATIM     "\xff\x81\x9b"
#define MARK_VERBATIM_END "\xff\x81\x9c"
#define MARK_PREFIX       "\xff\x81"
#define MARK_LEN          3

/* For main(): enables marks, defuses the environment, and exits if an argument has a mark. */
void marks_start(char *const *argv);
/*
 * For programs that lay messages out, or serve one that does; call it before any thread starts.
 * In all others, such as those that use the library, formatting removes the marks.
 */
void marks_enable(bool enable);
bool marks_enabled(void);

/* Like snprintf(). A command that does not fit is left out whole. Returns buf. */
char *marks_snprintf(char *buf, size_t size, const char *fmt, ...) _printf_(3, 4);
char *marks_vsnprintf(char *buf, size_t size, const char *fmt, va_list ap) _printf_(3, 0);

/* Appends the text without its marks. */
void marks_add_stripped(struct strbuf *out, const char *text);
void marks_add_stripped_len(struct strbuf *out, const char *text, size_t len);
/* The same in place, for a text that was formatted as described above. Returns text. */
char *marks_strip(char *text);
/* For text from outside: replaces what would be a mark by U+FFFD. Accepts NULL; returns text. */
char *marks_defuse(char *text);

/* Like fputs(), without the marks. */
int marks_fputs(const char *text, FILE *stream);

/* The first mark in the text, or NULL. */
const char *marks_find(const char *text);
/* Whether a mark begins at s. */
bool marks_at(const char *s);
/* Whether a command of any kind begins at s. */
bool marks_at_command(const char *s);

/* What follows the command, the mark or the byte at s. */
const char *marks_skip(const char *s);

/* For str.c: finishes the text that has just been formatted, from offset `from` on. */
void marks_settle(struct strbuf *b, size_t from);
