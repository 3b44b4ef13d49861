/* daos_switch runs this command on every server, so it also accepts hosts without a database. */
#include "ms_export_check.h"

#include <glob.h>
#include <stdio.h>

#include "common/fs.h"
#include "common/state_dir.h"
#include "config/partial.h"
#include "migrate/migrate.h"
#include "ms_storage.h"
#include "server/host/preflight.h"

/* An empty directory proves nothing: a server may run without one. */
static bool
has_service_state(void)
{
	_cleanup_(freep) char *dir     = state_dir_dup(SERVICE_STATE_DIR);
	_cleanup_(freep) char *pattern = dir != NULL ? fs_join(dir, "*") : NULL;
	glob_t                 found   = {0};
	int r = pattern != NULL ? glob(pattern, GLOB_NOESCAPE, NULL, &found) : GLOB_NOSPACE;

	globfree(&found);
	return r != GLOB_NOMATCH;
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
	/* The default file may be the package's example, while the service reads another. */
	if (args->config == NULL && cfg->n_engines == 0)
		r = fault_plain(&f, -ENOENT,
				"%s names no engine; " MARK_FIX
				"name the file that the server starts with, with --config",
				cfg->path);
	else
		r = srv_replica_addresses(cfg, &local, &peers, &f);
	*ret_is_replica = !str_empty(local) && cfg->n_engines > 0;
	(void)cfg_server_free(cfg); /* always NULL */
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

static int
check_database(const struct ds_ms *ms, struct fault *f)
{
	struct ds_ms_storage storage;

	ds_ms_read_storage(ms, &storage);
	return mig_check_exported(ms->dir,
				  &(struct mig_storage){.is_formatted = !storage.is_blank,
							.has_joined   = storage.identity != 0,
							.engines      = storage.engines,
							.n_engines    = storage.n_engines},
				  f);
}

/* Upstream's server may accept a configuration that this one rejects. It still names the storage. */
static bool
passes_with_rejected_config(const struct ds_config_args *args)
{
	_cleanup_(freep) char *path = NULL;
	struct ds_ms           ms   = {0};
	struct fault           f    = FAULT_INIT;
	bool                   passes;

	passes = !args->ignore_config && !has_service_state() &&
		 cfg_server_find(args->config, &path, &f) == 0 &&
		 cfg_server_load_partial(path, &ms.cfg) == 0 && ms.cfg->n_engines > 0 &&
		 srv_check_idle(ms.cfg->socket_dir, &f) == 0 &&
		 cfg_server_database_dir(ms.cfg, &ms.dir) == 0 &&
		 ds_open_storage(ms.cfg, &ms.storage, &f) == 0 && check_database(&ms, &f) == 0;
	ds_ms_close(&ms);
	return passes;
}

int
ds_ms_check_export(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_status_args *a          = args;
	struct ds_ms                    ms         = {0};
	struct fault                    f          = FAULT_INIT;
	bool                            is_replica = false;
	int                             r          = find_role(&a->config, &is_replica, e);

	if (r == 0 && is_replica)
		r = ds_ms_open(&a->config, &ms, e);
	if (r == 0 && is_replica) {
		r = check_database(&ms, &f);
		ds_ms_close(&ms);
		if (r < 0)
			return ds_error_from_fault(e, r, &f);
	} else if (r < 0 && passes_with_rejected_config(&a->config)) {
		cli_error_fini(e);
		*e = (struct cli_error){0};
		r  = 0;
	}
	if (r == 0)
		(void)puts("Upstream's daos_server may start on this host.");
	return r;
}
