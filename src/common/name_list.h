/* Names a few of many things in a message, and counts the rest: "a, b, c, d, e and 495 more". */
#pragma once

#include "common/str.h"

#define NAME_LIST_SHOWN 5

/* Zero it first. */
struct name_list {
	struct strbuf shown;
	size_t        n;
	bool          shows_all; /* for JSON */
};

void name_list_add(struct name_list *list, const char *name);
void name_list_addf(struct name_list *list, const char *fmt, ...) _printf_(2, 3);
/* Adds the text to `out`. If names are left out, `hint` follows in brackets; it may be NULL. */
void name_list_write(const struct name_list *list, const char *hint, struct strbuf *out);
void name_list_fini(struct name_list *list);
