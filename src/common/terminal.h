/*
 * Colour for states and severities. A text gets marks for it after it has been escaped and laid out.
 * Only terminal_add_lines() turns them into sequences; logs and JSON remove them like all marks.
 */
#pragma once

#include "common/str.h"

enum tone { TONE_NONE, TONE_GOOD, TONE_WARN, TONE_BAD, _TONE_MAX };

/* While this is set, a terminal gets what a pipe gets. Call it before any thread starts. */
void terminal_set_ignored(bool is_ignored);
/* Whether fd is a terminal that is not ignored. */
bool terminal_is_used(int fd);
/* Whether TERM names a terminal that knows no control sequences. It gets no fitted lines either. */
bool terminal_is_dumb(void);
/* Whether fd is a terminal, and NO_COLOR and TERM allow colour. */
bool terminal_allows_colour(int fd);
/* Until this is called, nothing has colour. Call it before any thread starts. */
void terminal_set_colour(bool on_stdout, bool on_stderr);

/* The columns that `len` bytes of an escaped text take: its code points. */
size_t terminal_columns(const char *text, size_t len);

/* The tone of a state or a severity, such as "Joined" or "ERROR", in any case. */
enum tone terminal_tone(const char *word);

/* Each of these colours a part of `text` from the offset `from` on. */

/* `len` bytes. */
void terminal_paint(struct strbuf *text, size_t from, size_t len, enum tone tone);
/* The first occurrence of a phrase. Name all that a script might match as one piece. */
void terminal_paint_phrase(struct strbuf *text, size_t from, const char *phrase, enum tone tone);
/* The states in the rest of the line, which is a state or a list like "3 Joined, 1 Stopped". */
void terminal_paint_states(struct strbuf *text, size_t from);

/* Like escape_add_lines(), but with the colours if `fd` has them. */
void terminal_add_lines(struct strbuf *out, const char *text, int fd);
