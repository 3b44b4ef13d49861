/* The superblocks identify the system even when its database is lost. */
#include "ms_backup.h"

#include <unistd.h>

#include "common/escape.h"
#include "harness/superblock.h"
#include "storage/storage.h"

/* What is to be restored. With neither a backup nor upstream's database, it is a snapshot file. */
struct source {
	const struct ds_ms_recover_args *args;
	const struct sys_backup         *backup;
	const struct mig_db             *upstream;
};

static int
check_source(const struct source *from, const struct sys_backup_target *target, struct fault *f)
{
	struct sys_members members;

	if (from->backup != NULL)
		return sys_backup_check_identity(from->backup, target, f);
	if (from->upstream == NULL)
		return sys_backup_check_snapshot(from->args->path, target, f);
	members = sys_image_members(&from->upstream->image);
	return sys_backup_check_members(&members, target, f);
}

static int
check_identity(const struct ds_ms *ms, const struct stor_host *storage, const struct source *from,
	       struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *local    = NULL;
	_cleanup_(freep) struct uuid          *engines  = NULL;
	_cleanup_(freep) char                 *replicas = str_format("%s,%s", ms->local, ms->peers);
	struct sys_members                     members  = {0};
	struct sys_backup_target               target   = {
			    .system = ms->cfg->name, .dir = ms->dir, .replicas = replicas};

	if (mig_dir_kind(ms->dir) == MIG_DIR_UPSTREAM && mig_db_read(ms->dir, &local, NULL) == 0)
		members = sys_image_members(&local->image);
	engines = calloc(members.n + STOR_MAX_ENGINES, sizeof(*engines));
	if (engines == NULL || replicas == NULL)
		return -ENOMEM;
	target.engines = engines;
	for (size_t i = 0; i < members.n; i++)
		engines[target.n_engines++] = members.v[i]->uuid;
	for (unsigned i = 0; i < stor_host_n_engines(storage); i++) {
		struct har_superblock sb;

		if (har_superblock_read(stor_superblock_path(storage, i), &sb, NULL) == 0 &&
		    sb.valid_rank)
			engines[target.n_engines++] = sb.uuid;
	}
	return check_source(from, &target, f);
}

/* A server opens no database on unformatted storage, and the format would remove it. */
static int
check_formatted(const struct stor_host *storage, struct fault *f)
{
	const char *path =
	    stor_host_n_engines(storage) > 0 ? stor_superblock_path(storage, 0) : NULL;

	if (path == NULL || access(path, F_OK) == 0 || errno != ENOENT)
		return 0;
	return fault_plain(
	    f, -ENOENT,
	    "this host's storage is not formatted or not mounted (no %s): restore on "
	    "a host that has its storage, after naming it in mgmt_svc_replicas",
	    path);
}

static int
check_host(const struct ds_ms *ms, const struct source *from, struct cli_error *e)
{
	struct stor_host_opts opts = {.cfg = ms->cfg, .uid = geteuid(), .gid = getegid()};
	struct stor_host     *storage;
	struct fault          f = FAULT_INIT;
	int                   r = stor_host_new(&opts, &storage, &f);

	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	if (from->backup != NULL)
		r = check_formatted(storage, &f);
	if (r == 0 && !from->args->other_system)
		r = check_identity(ms, storage, from, &f);
	(void)stor_host_free(storage); /* always NULL */
	if (r == -EXDEV)
		return cli_error_set(e, r, "%s: %s (--other-system restores it anyway)",
				     from->args->path, f.description);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

int
ds_ms_check_snapshot(const struct ds_ms *ms, const struct ds_ms_recover_args *args,
		     const struct mig_db *upstream, struct cli_error *e)
{
	return check_host(ms, &(struct source){.args = args, .upstream = upstream}, e);
}

int
ds_ms_read_backup(const struct ds_ms *ms, const struct ds_ms_recover_args *args,
		  struct sys_backup **ret, struct strbuf *out, struct cli_error *e)
{
	_cleanup_(sys_backup_freep) struct sys_backup *backup = NULL;
	struct fault                                   f      = FAULT_INIT;
	int                                            r = sys_backup_read(args->path, &backup, &f);

	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	r = check_host(ms, &(struct source){.args = args, .backup = backup}, e);
	if (r < 0)
		return r;
	escape_addf(out, "Backup %s:\n", args->path);
	sys_backup_describe(backup, out);
	*ret = TAKE_PTR(backup);
	return 0;
}
