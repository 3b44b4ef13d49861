/* For dmg: what health knows against a change of ranks, before the request is sent. */
#pragma once

#include <daos_control/system.h>

#include "common/str.h"

enum ctl_rank_change {
	CTL_CHANGE_STOP,
	CTL_CHANGE_FORCED_EXIT, /* from maintenance */
	CTL_CHANGE_POOL_EXCLUSION,
	CTL_CHANGE_DRAIN,
	CTL_CHANGE_REINTEGRATION,
};

struct ctl_harm_query {
	enum ctl_rank_change       change;
	const char                *pool; /* a label or a UUID; NULL: all */
	struct daosctl_rank_filter filter;
	/* Upstream's server has no facts. With this, every pool is asked then, for up to 30 s. */
	bool is_patient;
};

/* Zero it first. */
struct ctl_harms {
	struct strbuf lines;  /* escaped; empty: no harm is known */
	struct strbuf doubts; /* likewise, of a reintegration: what only a client can rule out */
	char         *ranks;  /* those that do the harm; set with `lines` */
	char         *hosts;  /* theirs */
	bool          cannot_drain; /* the engine is the embedded one, which moves no values */
	bool          is_unchecked; /* the servers have not answered in time */
};
void ctl_harms_fini(struct ctl_harms *h);

/*
 * Judges by what the leader last heard from each pool, and so waits for no pool that is slow. It
 * cannot fail: the request that follows reports a bad filter, or a system that is out of reach.
 */
void ctl_find_harms(struct daosctl *c, const struct ctl_harm_query *query, struct ctl_harms *out);
