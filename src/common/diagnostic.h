/*
 * The one layout of a refusal or problem for people:
 *
 *   host3 cannot enter maintenance                      the verdict
 *     pool tank would lose too many fault domains       reasons, the deciding one first
 *     Fix: start the stopped ranks first:               the fix,
 *       dmg system start --ranks 4-5                    with each command on a line of its own
 *
 * Texts are passed as they are stored and sent: unescaped, on one line, with their commands in the
 * sentence. The layout escapes them, removes what only programs need (diag_add_plain()), names hosts
 * (common/host_names.h), and begins lines at the author's marks (common/marks.h).
 */
#pragma once

#include "common/marks.h"
#include "common/str.h"
#include "common/terminal.h"

#define DIAG_INDENT 2 /* of each level */

/* When a command that destroys or stops, and those after it in its alternative, get lines of their own. */
enum diag_harm {
	DIAG_HARM_IF_FIRST, /* if no other command or alternative precedes it */
	DIAG_HARM_NEVER,    /* the caller knows of a harmless step elsewhere */
	DIAG_HARM_ALWAYS,   /* the reader has asked for this way */
};

struct diag_layout {
	struct strbuf *out;
	unsigned
	    width; /* lines are wrapped to it, but no command or phrase of scripts; 0: not at all */
	unsigned indent; /* of the verdict */
	unsigned margin; /* columns that the caller will print before the verdict: "ERROR: " */
	enum diag_harm harm;
	enum tone      tone; /* of the verdict's further lines; the log colours an error's first */
};

/* The width of the terminal, or 0 if fd is none: scripts search the output for phrases. */
unsigned diag_width(int fd);

/* Each appends whole lines, and nothing for a text that is NULL or empty. */
void diag_verdict(const struct diag_layout *l, const char *text);
void diag_reason(const struct diag_layout *l, const char *text);
void diag_fix(const struct diag_layout *l, const char *text);
/* A notice or an event: escaped and wrapped between words, but not reworded. */
void diag_paragraph(const struct diag_layout *l, const char *text);
/*
 * A cell of a table that begins at `column`, with further lines at `hanging`. A list may break after
 * a comma. It adds no newline, and returns the column after the text.
 */
size_t diag_cell(const struct diag_layout *l, const char *text, size_t column, size_t hanging);
/* The width that diag_cell() needs for the text. */
size_t diag_longest_word(const char *text);
/* Like a fix, but without the label. */
void diag_advice(const struct diag_layout *l, const char *text);

/*
 * All of an error, whose text may have reasons and advice of its own, each after a mark. `details` are
 * lines that are laid out already; they follow the verdict. `fix` follows the advice. Both may be NULL.
 */
void diag_error(const struct diag_layout *l, const char *text, const char *details,
		const char *fix);
/* The length of a plain text without that advice and the punctuation before it. */
size_t diag_verdict_length(const char *text);
/* That advice, or NULL. */
const char *diag_advice_of(const char *text);

/*
 * Appends the text without the wrappers of gRPC and of faults, the names of request types, and a context
 * that is repeated, at any depth. For table cells and other single lines. It does not escape.
 */
void diag_add_plain(struct strbuf *out, const char *text);
/* The same in place; the text never grows. Returns text. */
char *diag_make_plain(char *text);
