/* daos_switch runs this command on every server, so it also accepts hosts without a database. */
#include "ms_export_check.h"

#include <stdio.h>

#include "common/fs.h"
#include "common/state_dir.h"
#include "migrate/migrate.h"
#include "ms_storage.h"
#include "security/revocation.h"
#include "server/host/preflight.h"

/* Each start leaves that file. */
static bool
service_has_run(void)
{
	_cleanup_(freep) char *dir  = state_dir_dup(SERVICE_STATE_DIR);
	_cleanup_(freep) char *file = dir != NULL ? fs_join(dir, SEC_REVOCATIONS_FILE) : NULL;

	return file == NULL || access(file, F_OK) == 0 || errno != ENOENT;
}

static int
find_role(const struct ds_config_args *args, bool *ret_is_replica, struct cli_error *e)
{
	_cleanup_(freep) char *local = NULL, *peers = NULL;
	struct cfg_server     *cfg = NULL;
	struct fault           f   = FAULT_INIT;
	int                    r   = ds_load_config(args, &cfg, e);

	if (r < 0)
		return r;
	r               = srv_replica_addresses(cfg, &local, &peers, &f);
	*ret_is_replica = !str_empty(local) && cfg->n_engines > 0;
	(void)cfg_server_free(cfg); /* always NULL */
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

static int
check_database(const struct ds_ms *ms, struct cli_error *e)
{
	struct ds_ms_storage storage;
	struct fault         f = FAULT_INIT;
	int                  r;

	ds_ms_read_storage(ms, &storage);
	r = mig_check_exported(ms->dir, !storage.is_blank, storage.identity != 0, &f);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

int
ds_ms_check_export(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_status_args *a          = args;
	struct ds_ms                    ms         = {0};
	bool                            is_replica = false;
	int                             r          = find_role(&a->config, &is_replica, e);

	if (r == 0 && is_replica)
		r = ds_ms_open(&a->config, &ms, e);
	if (r == 0 && is_replica) {
		r = check_database(&ms, e);
		ds_ms_close(&ms);
	} else if (r < 0 && r != -EADDRINUSE && !service_has_run()) {
		/* The configuration may be missing, or one that only upstream's server accepts. */
		cli_error_fini(e);
		*e = (struct cli_error){0};
		r  = 0;
	}
	if (r == 0)
		(void)puts("Upstream's daos_server may start on this host.");
	return r;
}
