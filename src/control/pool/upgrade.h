/* For dmg: what the upgrade of a pool would do, and the wait for its end. Both only read the pool. */
#pragma once

#include "common/pool_prop.h"
#include "common/uuid.h"
#include "control/pool/upgrade_space.h"

struct ctl_upgrade_plan {
	struct uuid uuid;
	uint32_t    layout, newest_layout;
	/* The rest is read only from a pool with an old layout. */
	enum pool_upgrade_status status;
	bool                     copies_data;  /* a corrected leader of the pool never does */
	bool                     is_corrected; /* all its engines are known to upgrade safely */
	/* Unless its upgrade is in progress, a pool that copies data is asked for its space. */
	bool                     has_space;
	struct ctl_upgrade_space space;
	const char              *tier_name;   /* static */
	struct daosctl_error     space_error; /* has a text if it did not answer */
};

/* On failure *ret has what was read until then. */
int ctl_upgrade_plan(struct daosctl *c, const char *pool, struct ctl_upgrade_plan *ret,
		     struct daosctl_error *e);

struct ctl_upgrade_wait {
	const char *name;         /* for the texts, and for the queries if `uuid` is empty */
	const char *uuid;         /* stays valid when the label changes */
	bool     may_have_copies; /* then it also waits for the rebuild that frees the old ones */
	uint64_t timeout_ms;      /* 0: none */
	/* Gets a short description of the progress. */
	void (*on_progress)(const char *text);
};

/* Waits also through outages of the pool and of the management service. -ETIMEDOUT, -EREMOTEIO, -ENOMEM. */
int ctl_upgrade_wait(struct daosctl *c, const struct ctl_upgrade_wait *req,
		     struct daosctl_error *e);
