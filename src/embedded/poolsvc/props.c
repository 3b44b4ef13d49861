/*
 * One row a property: its default and its range.
 */
#include "poolsvc/props.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/pool_prop.h"

#define SCRUB_FREQ_S     (7 * 24 * 3600)
#define EC_CELL_MULTIPLE 32

enum kind {
	KIND_NONE,   /* no such property, or not set by this way */
	KIND_ANY,    /* every number */
	KIND_RANGE,  /* lo to hi, else refused */
	KIND_CLAMP,  /* lo to hi, else the nearer of them */
	KIND_CHOICE, /* lo or hi */
	KIND_TEXT,   /* label, owner, group */
};

static const struct row {
	enum kind kind;
	uint64_t  initial, lo, hi;
	bool      is_version; /* not at create */
} rows[PS_PROP_MAX + 1] = {
    [PS_PROP_LABEL]          = {KIND_TEXT},
    [3]                      = {KIND_RANGE, 5, 0, 100}, /* space_rb */
    [PS_PROP_SELF_HEAL]      = {KIND_ANY, PS_HEAL_EXCLUDE | PS_HEAL_REBUILD},
    [5]                      = {KIND_RANGE, 1, 0, 4}, /* reclaim */
    [PS_PROP_OWNER]          = {KIND_TEXT},
    [PS_PROP_OWNER_GROUP]    = {KIND_TEXT},
    [9]                      = {KIND_RANGE, 128 * KIB, 4 * KIB, MIB}, /* ec_cell_sz */
    [10]                     = {KIND_ANY, 4096},                      /* data_thresh */
    [PS_PROP_RD_FAC]         = {KIND_RANGE, 0, 0, 4},
    [12]                     = {KIND_RANGE, 1, 1, UINT32_MAX},          /* ec_pda */
    [13]                     = {KIND_RANGE, UINT32_MAX, 1, UINT32_MAX}, /* rp_pda */
    [PS_PROP_GLOBAL_VERSION] = {KIND_RANGE, PS_LAYOUT_VERSION, 0, PS_LAYOUT_VERSION, true},
    [15]                     = {KIND_RANGE, 0, 0, 2, true}, /* upgrade_status */
    [16]                     = {KIND_RANGE, 0, 0, 2},       /* scrub */
    [17]                     = {KIND_ANY, SCRUB_FREQ_S},
    [18]                     = {KIND_ANY, 0}, /* scrub_thresh */
    [PS_PROP_SVC_RF]         = {KIND_RANGE, 2, 0, 4},
    [20]                     = {KIND_RANGE, 2, 0, 2, true},  /* object layout */
    [21]                     = {KIND_CHOICE, 255, 200, 255}, /* perf_domain */
    [22]                     = {KIND_RANGE, 1, 0, 2},        /* checkpoint */
    [23]                     = {KIND_CLAMP, 5, 1, 1 << 20},  /* checkpoint_freq */
    [24]                     = {KIND_CLAMP, 50, 10, 75},     /* checkpoint_thresh */
    [25]                     = {KIND_RANGE, 0, 0, 2},        /* reintegration */
    [26]                     = {KIND_RANGE, 1, 0, 1},        /* svc_ops_enabled */
    [27]                     = {KIND_RANGE, 300, 60, 600},   /* svc_ops_entry_age */
};

void
ps_props_default(struct ps_props *ret)
{
	memset(ret, 0, sizeof(*ret));
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		ret->number[i] = rows[i].initial;
}

bool
ps_prop_is_number(uint32_t number)
{
	return number <= PS_PROP_MAX && rows[number].kind != KIND_NONE &&
	       rows[number].kind != KIND_TEXT;
}

static int32_t
set_text(struct ps_props *p, struct ps_access *access, const struct ps_prop_value *v)
{
	size_t len = v->text != NULL ? strlen(v->text) : 0;

	if (v->number == PS_PROP_LABEL) {
		if (v->text == NULL || !label_is_valid(v->text))
			return -DER_INVAL;
		memcpy(p->label, v->text, len + 1);
		return 0;
	}
	if (len == 0 || len > ACL_PRINCIPAL_MAX)
		return -DER_INVAL;
	memcpy(v->number == PS_PROP_OWNER ? access->owner : access->owner_group, v->text, len + 1);
	return 0;
}

static int32_t
set_number(struct ps_props *p, const struct ps_prop_value *v)
{
	const struct row *row   = &rows[v->number];
	uint64_t          value = v->value;

	if (v->text != NULL)
		return -DER_INVAL;
	if (row->kind == KIND_CLAMP)
		value = MIN(MAX(value, row->lo), row->hi);
	if (row->kind == KIND_RANGE && (value < row->lo || value > row->hi))
		return -DER_INVAL;
	if (row->kind == KIND_CHOICE && value != row->lo && value != row->hi)
		return -DER_INVAL;
	if (v->number == 9 && value % EC_CELL_MULTIPLE != 0)
		return -DER_INVAL;
	p->number[v->number] = value;
	return 0;
}

/* States the rule that a refused value breaks. */
static int32_t
refuse_value(uint32_t number, struct fault *why)
{
	const struct row *row  = &rows[number];
	const char       *name = ps_prop_name(number);

	if (number == PS_PROP_LABEL)
		return fault_plain(why, -DER_INVAL,
				   "a label has 1 to %d letters, digits or ._:- and is no UUID",
				   LABEL_MAX);
	if (row->kind == KIND_TEXT)
		return fault_plain(why, -DER_INVAL, "an owner's name has 1 to %d bytes",
				   ACL_PRINCIPAL_MAX);
	if (row->kind == KIND_ANY)
		return fault_plain(why, -DER_INVAL, "property %s takes a number", name);
	return fault_plain(why, -DER_INVAL, "property %s takes %" PRIu64 " %s %" PRIu64 "%s", name,
			   row->lo, row->kind == KIND_CHOICE ? "or" : "to", row->hi,
			   number == 9 ? " bytes, in multiples of 32" : "");
}

int32_t
ps_props_set(struct ps_props *p, struct ps_access *access, const struct ps_prop_value *v, size_t n,
	     bool at_create, struct fault *why)
{
	struct ps_props set  = *p;
	uint32_t        seen = 0;
	char            owner[sizeof(access->owner)], group[sizeof(access->owner_group)];
	int32_t         r = 0;

	memcpy(owner, access->owner, sizeof(owner));
	memcpy(group, access->owner_group, sizeof(group));
	for (size_t i = 0; i < n && r == 0; i++) {
		const struct row *row = &rows[MIN(v[i].number, (uint32_t)PS_PROP_MAX)];

		if (v[i].number > PS_PROP_MAX || row->kind == KIND_NONE)
			r = fault_plain(why, -DER_INVAL, "property %u is unknown or read-only",
					v[i].number);
		else if ((seen & (1U << v[i].number)) != 0)
			r = fault_plain(why, -DER_INVAL, "property %s is given twice",
					ps_prop_name(v[i].number));
		else if (row->is_version && at_create)
			r = fault_plain(why, -DER_INVAL, "property %s cannot be set on a new pool",
					ps_prop_name(v[i].number));
		else if ((row->kind == KIND_TEXT ? set_text(&set, access, &v[i])
						 : set_number(&set, &v[i])) < 0)
			r = refuse_value(v[i].number, why);
		seen |= 1U << (v[i].number % 32);
	}
	if (r < 0) {
		memcpy(access->owner, owner, sizeof(owner));
		memcpy(access->owner_group, group, sizeof(group));
		return r;
	}
	*p = set;
	return 0;
}

const char *
ps_prop_name(uint32_t number)
{
	const struct pool_prop *p = pool_prop_by_number(number);

	return p != NULL ? p->name : "(unnamed)";
}

const char *
ps_prop_without_effect(uint32_t number, uint64_t value)
{
	static const char one_copy[] = "keeps one copy of each value and never rebuilds";
	static const char no_scrub[] = "does not scrub; it verifies checksums on reads";

	switch (number) {
	case PS_PROP_SVC_RF:
		return NULL;
	case PS_PROP_SELF_HEAL:
		return (value & ~(uint64_t)PS_HEAL_EXCLUDE) != 0 ? one_copy : NULL;
	case PS_PROP_RD_FAC:
		return value != 0 ? one_copy : NULL;
	case PS_PROP_SCRUB:
	case PS_PROP_SCRUB_THRESH:
		return value != 0 ? no_scrub : NULL;
	case PS_PROP_SCRUB_FREQ:
		return no_scrub;
	default:
		return ps_prop_is_number(number) ? "only stores it" : NULL;
	}
}
