/* The superblocks identify the system even when its database is lost. */
#include "ms_backup.h"

#include <unistd.h>

#include "common/escape.h"
#include "harness/superblock.h"
#include "storage/storage.h"

static int
check_identity(const struct ds_ms *ms, const struct stor_host *storage,
	       const struct sys_backup *backup, struct fault *f)
{
	struct uuid              engines[STOR_MAX_ENGINES];
	struct sys_backup_target target = {
	    .system = ms->cfg->name, .dir = ms->dir, .engines = engines};

	for (unsigned i = 0; i < stor_host_n_engines(storage); i++) {
		struct har_superblock sb;

		if (har_superblock_read(stor_superblock_path(storage, i), &sb, NULL) == 0 &&
		    sb.valid_rank)
			engines[target.n_engines++] = sb.uuid;
	}
	return sys_backup_check_identity(backup, &target, f);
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
check_host(const struct ds_ms *ms, const struct sys_backup *backup, bool other_system,
	   struct fault *f)
{
	struct stor_host_opts opts = {.cfg = ms->cfg, .uid = geteuid(), .gid = getegid()};
	struct stor_host     *storage;
	int                   r = stor_host_new(&opts, &storage, f);

	if (r < 0)
		return r;
	r = check_formatted(storage, f);
	if (r == 0 && !other_system)
		r = check_identity(ms, storage, backup, f);
	(void)stor_host_free(storage); /* always NULL */
	return r;
}

int
ds_ms_read_backup(const struct ds_ms *ms, const struct ds_ms_recover_args *args,
		  struct sys_backup **ret, struct strbuf *out, struct cli_error *e)
{
	_cleanup_(sys_backup_freep) struct sys_backup *backup = NULL;
	struct fault                                   f      = FAULT_INIT;
	int                                            r = sys_backup_read(args->path, &backup, &f);

	if (r == 0)
		r = check_host(ms, backup, args->other_system, &f);
	if (r == -EXDEV)
		return cli_error_set(e, r, "%s: %s (--other-system restores it anyway)", args->path,
				     f.description);
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	escape_addf(out, "Backup %s:\n", args->path);
	sys_backup_describe(backup, out);
	*ret = TAKE_PTR(backup);
	return 0;
}
