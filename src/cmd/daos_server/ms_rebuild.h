/* `daos_server ms rebuild`: starts a database from what the hosts hold, when no copy and no backup is left. */
#pragma once

#include "daos_server.h"
#include "ms.h"
#include "system/rebuild.h"

struct ds_ms_rebuild_args {
	struct ds_config_args config;
	bool                  force;
	const char           *hosts;
};

extern const struct cli_option ds_ms_rebuild_options[];
int ds_ms_rebuild(struct cli_call *call, void *args, struct cli_error *e);

/* What this replica holds. A database of upstream's server counts as in use. */
int ds_ms_classify(const struct ds_ms *ms, enum sys_copy_kind *ret, struct fault *f);
/* Whether this host has a rank and knows of no other replica, which might have a copy. */
bool ds_ms_was_only_replica(const struct ds_ms *ms);
/* hosts may be NULL. */
int ds_ms_run_rebuild(const struct ds_ms *ms, const char *hosts, bool force, struct cli_error *e);
