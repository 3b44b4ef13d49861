/*
 * Rank sets that a program folded into a text of bounded length, such as `0-65535` or `1,3,...`.
 * Unlike in texts that users type, a range may have any length.
 */
#pragma once

#include "common/ranks.h"

/* Ends a text that lacks its highest ranks. */
#define RANK_TEXT_MORE ",..."

/* Adds the ranks of a text. Returns whether they were all: false if it is cut off or malformed. */
bool rank_text_read(const char *text, struct rank_set *set);
/* Whether a text has one of these ranks, or may have had it before it was cut off. */
bool rank_text_overlaps(const char *text, const struct rank_set *ranks);
