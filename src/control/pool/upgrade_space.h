/* Whether a pool has the space for an upgrade that copies its data. spec/pool-upgrade.md has the facts. */
#pragma once

#include <daos_control/pool.h>

/* The best first. */
enum ctl_upgrade_fit {
	CTL_UPGRADE_FITS,
	CTL_UPGRADE_MAY_NOT_FIT,
	CTL_UPGRADE_DOES_NOT_FIT,
};

/* The verdict, with the figures of the tier that decides it. */
struct ctl_upgrade_space {
	enum ctl_upgrade_fit fit;
	size_t               tier;
	uint64_t             least_bytes; /* copied if each object has one group, as with S1 */
	uint64_t             most_bytes;  /* if each has one on every target, as with SX */
	uint64_t             free_bytes;
};

/*
 * The pool must have a tier and an active target. may_hold_garbage: some of its used space may be no
 * data that the upgrade copies, so no shortage is certain.
 */
struct ctl_upgrade_space ctl_upgrade_judge_space(const struct daosctl_pool *pool,
						 bool                       may_hold_garbage);
