/* The ranks that a rolling restart goes on without. The leader decides that by the same facts. */
#pragma once

#include "control/maintenance/planned_work.h"

/* Whether a step of a rolling restart among these reservations has the rank. */
bool ctl_rank_is_in_step(Admin__Reservation *const *list, size_t n, uint32_t rank);

/*
 * Replaces *skipped with those of `ranks` that are skipped now, and warns of the ones that it did not
 * have. Ranks outside w->ranks are skipped because they do not run. 0 or -ENOMEM.
 */
int ctl_work_find_skips(struct ctl_work *w, const struct rank_set *ranks,
			const struct daosctl_system_query_resp *members,
			Admin__Reservation *const *list, size_t n, struct rank_set *skipped);
