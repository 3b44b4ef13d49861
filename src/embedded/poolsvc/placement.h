/*
 * Where the values of a pool are, and the rules that follow from having one copy of each.
 *
 * A container hashes its keys over a fixed list of targets. Each of them counts as holding values:
 * the pool service does not see writes, and any of them may receive the next key.
 */
#pragma once

#include "poolsvc/rules.h"

/* The label, or the UUID of a container without one. */
const char *ps_cont_name(const struct ps_cont *c);
/* Adds the ranks that the container is placed on to *ranks. 0 or -ENOMEM. */
int ps_cont_ranks(const struct ps_map *m, const struct ps_cont *c, struct rank_set *ranks);

#define PS_HOLDERS_TEXT_MAX (LABEL_MAX + 64)
/* Whether a container is placed on the targets. If so, text is like "container box and 2 more". */
bool ps_holds_values(const struct ps_state *s, const struct ps_selection *sel,
		     char text[PS_HOLDERS_TEXT_MAX]);

/* -DER_NONEXIST with a reason: the pool has no such rank or target. */
int32_t ps_selection_check(const struct ps_map *m, const struct ps_selection *sel,
			   struct fault *why);

/* -DER_NOTSUPPORTED: the targets hold values. -DER_RF: they are the last ones in use. */
int32_t ps_rule_drain(const struct ps_state *s, struct ps_edit *e, const struct ps_selection *sel);
/* Without force, -DER_RF for the last targets in use, and beyond max_failed fault domains. */
int32_t ps_rule_exclude(const struct ps_state *s, struct ps_edit *e, const struct ps_selection *sel,
			size_t max_failed, bool force);
/*
 * For a rank that has lost its shards: records the loss in each container placed on it.
 * -DER_DATA_LOSS if there is such a container and the loss is not accepted.
 */
int32_t ps_rule_record_loss(const struct ps_state *s, struct ps_edit *e, uint32_t rank,
			    bool accepted);
