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
/*
 * Names the hosts of the ranks whose file has an edit that their engines would start without. There is
 * a paragraph for each of the first few different edits. Ask for n = 0, 1 and so on, until it adds none.
 */
void health_note_config_edit(const Health__SystemFacts *facts, const struct rank_set *ranks,
			     size_t n, struct strbuf *out);
/* Names the faults of health_unseen_faults() that this treatment of the ranks can trigger. */
void health_note_unseen_faults(const Health__SystemFacts *facts, const Admin__Reservation *like,
			       const struct rank_set *ranks, struct strbuf *out);
/* Adds those of the ranks whose engines run with older settings than their servers have loaded. */
int health_outdated_ranks(const Health__SystemFacts *facts, const struct rank_set *ranks,
			  struct rank_set *out);
