/*
 * A warning is data. With --json, every notice is collected, and the next envelope has it under the key
 * "warnings". What standard error would have got is held back, because a terminal merges it into the
 * JSON. It is printed only if the command fails.
 */
#pragma once

#include "cli/json.h"

/* Begins a notice that only reports a delay, and is therefore no warning. */
#define CLI_STILL_TRYING "still trying: "

/* For cli_main(): starts to collect and to hold back if the call has --json. */
void cli_warnings_start(const struct cli_call *call);
/* Prints what is held back, and ends both. A daemon calls it, since it prints no envelope. */
void cli_warnings_stop(void);

/* The text after a label such as "Warning: ". */
const char *cli_without_label(const char *text);
/* Collects one notice that the caller lays out for log_lines(). A label is left out. */
void cli_warnings_add(const char *text);
/* The same for an error. It is a warning only if the command still succeeds. */
void cli_warnings_add_error(const char *text);
/* Logs a notice that has been added already. */
void cli_log_added_notice(const char *text);
/* Collects each of these lines. An indented line continues the one before it. */
void cli_warnings_add_lines(const char *lines);
/* For a warning that is part of a command's text: with --json, prints it as a notice instead. */
void cli_warn_if_json(const struct cli_call *call, const char *text);

/* Whether standard error is held back. */
bool cli_holds_stderr(void);
/* Writes a text to standard error as it is, or holds it back. */
void cli_put_stderr(const char *text);

/* ---- for the envelope ---- */

/* Writes the key if there is a warning, or if `always`, and empties the collection. */
void cli_warnings_write(struct cli_json *j, bool has_failed, bool always);
