/* `daos_server ms export`, and what the other commands do with a database of upstream's server. */
#pragma once

#include "migrate/migrate.h"
#include "ms.h"

struct ds_ms_export_args {
	struct ds_config_args config;
	const char           *path;
	bool                  force;
};

extern const struct cli_option ds_ms_export_options[];
int                            ds_ms_export(struct cli_call *call, void *args, struct cli_error *e);

/* Appends the "Database" section of `ms status`. */
void ds_ms_add_upstream(const struct mig_db *db, struct strbuf *b);
/* A takeover that does not wait for the other replicas. */
int ds_ms_recover_upstream(const struct ds_ms *ms, struct sys_ms_backup *ret, struct fault *f);
/* Prints what a start would take over on this host, if anything. */
int ds_preview_takeover(const struct cfg_server *cfg, struct cli_error *e);
