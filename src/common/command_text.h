/*
 * Finds the commands in a sentence of advice, such as "start them with dmg system start, then repeat".
 *
 * A command begins with one of our programs, or systemctl, and a subcommand. It ends at a backquote, at
 * punctuation before a blank, or before a word of prose such as "on", "first" or "shows". To be certain
 * of the layout, write it after a colon and end it with "; ", ". " or the end of the text.
 */
#pragma once

#include "common/util.h"

/* The length of the command at the start of text; 0 if none begins there. */
size_t command_text_length(const char *text);

enum command_use {
	COMMAND_MENTIONED, /* "wait until dmg system query shows them" */
	COMMAND_ASKED_FOR, /* "start them with dmg system start" */
	COMMAND_DESCRIBED, /* "dmg system query shows them", as a clause of its own */
};

/* Of the command of `len` bytes at `command`. `sentence` is the start of the text that contains it. */
enum command_use command_text_use(const char *sentence, const char *command, size_t len);

/* Whether the clause begins like advice: with a command, an imperative or a condition. */
bool command_text_is_advice(const char *clause);
