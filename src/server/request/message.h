/* Building and editing protobuf messages. */
#pragma once

#include <protobuf-c/protobuf-c.h>

/*
 * n messages of that size, to be initialised, behind the list that a response wants; free() it. NULL
 * without memory.
 */
void *srv_make_rows(size_t n, size_t size);
/* Replaces a string, or a list of numbers, of a message that was unpacked or copied. */
int srv_set_text(char **field, const char *value);
int srv_set_ranks(uint32_t **field, size_t *n_field, const uint32_t *ranks, size_t n);
