/* What dmg says before it excludes ranks from the system. */
#pragma once

#include <daos_control/system.h>

#include "common/ranks.h"
#include "common/str.h"

/* Adds the ranks of the filter to *ranks. The server resolves it as it will for a change. */
int ctl_select_ranks(struct daosctl *c, struct daosctl_rank_filter filter, struct rank_set *ranks,
		     struct daosctl_error *e);
/*
 * Appends escaped lines that name the pools which the exclusion would harm, or that say what could
 * not be checked within about limit_ms. It appends nothing if the exclusion is going to be refused.
 */
void ctl_exclusion_warning(struct daosctl *c, struct daosctl_rank_filter filter, uint64_t limit_ms,
			   struct strbuf *out);
/*
 * For a dry run: adds the selected ranks to *ranks, and appends the same lines. It fails if the
 * ranks cannot be selected.
 */
int ctl_exclusion_preview(struct daosctl *c, struct daosctl_rank_filter filter, uint64_t limit_ms,
			  struct rank_set *ranks, struct strbuf *out, struct daosctl_error *e);
