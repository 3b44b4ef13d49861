/* Changes of a pool during its rebuild, on engines that have ENGINE_FAULT_OVERLAPS. */
#pragma once

#include "common/ranks.h"
#include "common/str.h"
#include "health/facts.pb-c.h"

struct health_run;

/* Every warning and every fix gives this reason. */
#define HEALTH_OVERLAP_RISK                                                                        \
	"an engine lacks the correction of overlapping changes, so a change during a rebuild can " \
	"block writes or lose data (\"Overlapping changes\" in docs/uncorrected-engines.md)"

/* Whether the pool uses any of the ranks, and a change of it would now trigger the fault. */
bool health_change_overlaps(struct health_run *run, const Health__Pool *pool,
			    const struct rank_set *ranks);
/* Adds a warning to `out` if that holds for any pool. Errors as for health_evaluate(). */
int health_note_overlaps(const Health__SystemFacts *facts, const struct rank_set *ranks,
			 struct strbuf *out);
/* Ends each fix at a step that drains a host of such a pool, and advises waiting instead. */
void health_postpone_drains(struct health_run *run);
