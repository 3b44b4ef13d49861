/* Go writes unsigned 64-bit integers into JSON, but jansson refuses a text with one of 2^63 or more. */
#pragma once

#include "common/str.h"

/* Appends the JSON text to `out`, with each such integer as a string. */
void json_quote_large_integers(const void *json, size_t len, struct strbuf *out);
