/* Phrases of errors that scripts for DAOS 2.8 search for. No line is broken within one. */
#pragma once

#include <stddef.h>

/* The length of the phrase that the text begins with, or 0. */
size_t script_phrase_length(const char *text);
