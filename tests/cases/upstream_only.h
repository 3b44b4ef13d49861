/*
 * Recorded operations that no program of this project needs. They are written on top of the
 * product's parsers and types, so that their rows still check those. Texts are in fresh memory.
 */
#pragma once

#include "common/acl.h"
#include "common/ranks.h"
#include "common/size.h"
#include "control/pool/pool_size.h"

/* One entry a line, without comments and empty lines. Unlike acl_read_file(), it checks nothing. */
int acl_parse(const char *text, struct acl *ret);

/* An array of numbers, a string of ranks, or null. */
int   rank_set_parse_json(struct rank_set *set, const char *json, struct fault *f);
char *rank_set_json(const struct rank_set *set);

enum size_human_base {
	SIZE_HUMAN_DECIMAL,
	SIZE_HUMAN_BINARY,
};

/* "1.50 KiB"; `suffix` is the unit or "". Returns buf. */
char *size_format_human(double value, enum size_human_base base, const char *suffix,
			char buf[SIZE_TEXT_MAX]);

char *pool_size_ratios_text(const struct pool_size_ratios *r);
char *pool_size_amount_text(const struct pool_size_amount *a);
