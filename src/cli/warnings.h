/*
 * A warning is data. With --json, the notices that a command prints on standard error are collected,
 * and the next envelope has them under the key "warnings". Commands of DAOS 2.8 keep their JSON.
 */
#pragma once

#include "cli/json.h"

/* Begins a notice that only reports a delay, and is therefore no warning. */
#define CLI_STILL_TRYING "still trying: "

/* For cli_main(): starts to collect if the call has --json, and its command has warnings in JSON. */
void cli_warnings_start(const struct cli_call *call);
void cli_warnings_stop(void);

/* The text after a label such as "Warning: ". */
const char *cli_without_label(const char *text);
/* Collects one notice that has been printed. A label such as "Warning: " is left out. */
void cli_warnings_add(const char *text);
/* The same for each of these lines. An indented line continues the one before it. */
void cli_warnings_add_lines(const char *lines);
/* For a warning that is part of a command's text: with --json, prints it as a notice instead. */
void cli_warn_if_json(const struct cli_call *call, const char *text);

bool cli_has_warnings(void);
/* Writes the key, also without a warning, and empties the collection. */
void cli_json_set_warnings(struct cli_json *j);
