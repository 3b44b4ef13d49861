/*
 * Commands that people paste from a message must reach the system that the message is about. So the
 * options with which this program was pointed at it are repeated in them. JSON stays without.
 * Advice to repeat this program's own command also keeps options such as --dry-run, in JSON too.
 */
#pragma once

#include "common/str.h"

/* The offset in a command at which the options belong, or 0 if it does not take them. */
typedef size_t (*pasted_place_fn)(const char *command);

/* Before any thread starts. The options are quoted, begin with a blank, and are not copied. */
void pasted_set_options(const char *options, pasted_place_fn place);
/* Appends the options that a command must keep, quoted. The command ends with its MARK_END. */
typedef void (*pasted_kept_fn)(const char *command, struct strbuf *out);
/* While no other thread runs. NULL: no command keeps an option. */
void pasted_set_kept(pasted_kept_fn fn);
/* Appends a marked text with the kept options. The marks stay. */
void pasted_add_kept(struct strbuf *out, const char *text, size_t len);

/* Appends a marked text as people get it: with all those options, and without marks. */
void pasted_add_text(struct strbuf *out, const char *text, size_t len);
