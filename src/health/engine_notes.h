/*
 * Warnings about engines that precede planned work. They refuse nothing. Each function adds one
 * paragraph to `out`, or nothing.
 */
#pragma once

#include "common/ranks.h"
#include "common/str.h"
#include "health/facts.pb-c.h"

/* "2.8.1", or "of unknown version". */
const char *health_version_name(const Health__EngineVersion *version);
/* Names those of the ranks whose next start runs an engine without corrections. */
void health_note_next_engines(const Health__SystemFacts *facts, const struct rank_set *ranks,
			      struct strbuf *out);
/* Names the faults of health_unseen_faults() that this treatment of the ranks can trigger. */
void health_note_unseen_faults(const Health__SystemFacts *facts, const Admin__Reservation *like,
			       const struct rank_set *ranks, struct strbuf *out);
