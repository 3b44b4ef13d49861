/* The one line of progress on a terminal. Whatever this module prints next takes its place. */
#pragma once

#include "common/util.h"

/* Whether standard error is a terminal on which a line can be written over. */
bool cli_progress_has_line(void);
/* Shows as many words of an escaped text as fit. */
void cli_progress_show(const char *text);
void cli_progress_erase(void);
/* Without such a terminal: a line of its own on standard error, and in the log. */
void cli_progress_print(const char *text);
