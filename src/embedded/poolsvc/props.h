/*
 * Properties of a pool as its service keeps them: defaults, and what is accepted (pool-properties.tsv). Names and printing
 * are common/pool_prop.h's. Pure. Answers are DAOS statuses.
 */
#pragma once

#include "common/der.h"
#include "common/names.h"
#include "poolsvc/access.h"

/* Numbers on the wire of those that rules need. */
enum ps_prop_number {
	PS_PROP_LABEL          = 1,
	PS_PROP_ACL            = 2,
	PS_PROP_SELF_HEAL      = 4,
	PS_PROP_OWNER          = 6,
	PS_PROP_OWNER_GROUP    = 7,
	PS_PROP_SVC_LIST       = 8,
	PS_PROP_RD_FAC         = 11,
	PS_PROP_GLOBAL_VERSION = 14,
	PS_PROP_SCRUB          = 16,
	PS_PROP_SCRUB_FREQ     = 17,
	PS_PROP_SCRUB_THRESH   = 18,
	PS_PROP_SVC_RF         = 19,
	PS_PROP_MAX            = 27,
};

#define PS_LAYOUT_VERSION 4 /* of pools this release makes */

enum ps_self_heal {
	PS_HEAL_EXCLUDE       = 1,
	PS_HEAL_REBUILD       = 2,
	PS_HEAL_DELAY_REBUILD = 4,
};

struct ps_props {
	char label[LABEL_MAX + 1];
	uint64_t
	    number[PS_PROP_MAX + 1]; /* by number; 0 for those that are texts or kept elsewhere */
};

void ps_props_default(struct ps_props *ret);
/* Whether values of this property are kept in number[]. */
bool ps_prop_is_number(uint32_t number);

/* A value as it came. */
struct ps_prop_value {
	uint32_t    number;
	const char *text; /* NULL: it is a number */
	uint64_t    value;
};

/*
 * Sets properties, all or none; some belong to access. While a pool is created its versions cannot be given.
 * -DER_INVAL: one that is unknown, read-only, given twice, or out of range.
 */
int32_t ps_props_set(struct ps_props *p, struct ps_access *access, const struct ps_prop_value *v,
		     size_t n, bool at_create, struct fault *why);
/* The name for messages. */
const char *ps_prop_name(uint32_t number);
/* NULL if the engine behaves as this value says; else the reason, to follow "the embedded engine". */
const char *ps_prop_without_effect(uint32_t number, uint64_t value);
