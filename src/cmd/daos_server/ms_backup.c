/* The superblocks identify the system even when its database is lost. */
#include "ms_backup.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/escape.h"
#include "common/owner.h"
#include "harness/superblock.h"
#include "migrate/migrate.h"
#include "storage/storage.h"

const struct cli_word ds_ms_verify_words[] = {
    {.name     = "file",
     .offset   = offsetof(struct ds_ms_verify_args, path),
     .required = true,
     .help     = "file of `dmg system backup`, or a snapshot; - is standard input"},
    {0},
};

int
ds_ms_read_backup(const char *path, bool members, struct sys_backup **ret, struct strbuf *out,
		  struct cli_error *e)
{
	_cleanup_(mig_db_freep) struct mig_db *upstream = NULL;
	struct fault                           f        = FAULT_INIT;
	int                                    r;

	if (mig_is_backup(path)) {
		r = mig_backup_read(path, &upstream, &f);
		if (r == 0)
			r = sys_backup_from_upstream(&upstream->image, ret, &f);
	} else {
		r = sys_backup_read(path, ret, &f);
	}
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	escape_addf(out, "%s %s:\n",
		    sys_backup_kind(*ret) == SYS_BACKUP_FILE ? "Backup" : "Snapshot info read from",
		    path);
	if (upstream != NULL)
		strbuf_add(out, "  Format: upstream's daos_server\n");
	sys_backup_describe(*ret, members, out);
	if (upstream != NULL && upstream->warnings.len > 0)
		escape_addf(out, "  Warning: %s\n", strbuf_str(&upstream->warnings));
	return 0;
}

int
ds_ms_verify(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_verify_args                *a      = args;
	_cleanup_(sys_backup_freep) struct sys_backup *backup = NULL;
	_cleanup_(strbuf_fini) struct strbuf           out    = STRBUF_INIT;
	int r = ds_ms_read_backup(a->path, true, &backup, &out, e);

	if (r < 0)
		return r;
	strbuf_add(&out, "It is intact, and this release can restore it.\n");
	if (strbuf_error(&out) != 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	cli_print(call, strbuf_str(&out));
	return 0;
}

static void
storage_freep(struct stor_host **storage)
{
	(void)stor_host_free(*storage); /* always NULL */
}

static int
open_storage(const struct ds_ms *ms, struct stor_host **ret, struct fault *f)
{
	return stor_host_new(
	    &(struct stor_host_opts){.cfg = ms->cfg, .uid = geteuid(), .gid = getegid()}, ret, f);
}

static int
make_plan(const struct ds_ms *ms, const struct stor_host *storage, const struct sys_backup *backup,
	  bool other_system, struct sys_restore_plan *ret, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *local    = NULL;
	_cleanup_(freep) char                 *replicas = str_format("%s,%s", ms->local, ms->peers);
	struct uuid                            engines[STOR_MAX_ENGINES];
	struct sys_restore_host                host = {
			   .system = ms->cfg->name, .dir = ms->dir, .replicas = replicas, .engines = engines};

	if (replicas == NULL)
		return -ENOMEM;
	if (mig_dir_kind(ms->dir) == MIG_DIR_UPSTREAM && mig_db_read(ms->dir, &local, NULL) == 0)
		host.upstream = sys_image_members(&local->image);
	for (unsigned i = 0; i < stor_host_n_engines(storage); i++) {
		struct har_superblock sb;

		if (har_superblock_read(stor_superblock_path(storage, i), &sb, NULL) < 0)
			continue;
		if (sb.valid_rank)
			engines[host.n_engines++] = sb.uuid;
		if (host.identity == 0)
			host.identity = sb.system_id;
		host.followed_number = MAX(host.followed_number, sb.database.number);
	}
	return sys_restore_plan(backup, &host, other_system, ret, f);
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

int
ds_ms_plan_restore(const struct ds_ms *ms, const struct ds_ms_recover_args *args,
		   const struct sys_backup *backup, struct sys_restore_plan *ret,
		   struct cli_error *e)
{
	_cleanup_(storage_freep) struct stor_host *storage = NULL;
	struct fault                               f       = FAULT_INIT;
	int                                        r       = open_storage(ms, &storage, &f);

	if (r == 0 && sys_backup_kind(backup) == SYS_BACKUP_FILE)
		r = check_formatted(storage, &f);
	if (r == 0)
		r = make_plan(ms, storage, backup, args->other_system, ret, &f);
	if (r == -EXDEV)
		return cli_error_set(
		    e, r,
		    "%s: %s. Nothing was changed. daos_server ms verify shows what "
		    "it holds; --other-system restores it as a separate system",
		    args->path, f.description);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

static int
rewrite_superblock(const struct ds_ms *ms, const char *path, uint64_t identity, struct fault *f)
{
	_cleanup_(freep) char *copy = strdup(path);
	struct har_superblock  sb;
	int                    r;

	/* The server reports a damaged superblock. */
	if (har_superblock_read(path, &sb, NULL) < 0 || sb.system_id == identity)
		return 0;
	sb.system_id = identity;
	sb.database  = (struct db_ref){0};
	r            = copy != NULL ? har_superblock_write(path, &sb, f) : -ENOMEM;
	if (r < 0)
		return r;
	r = owner_copy_to_tree(ms->dir, copy);
	return r < 0 ? fault_plain(f, r, "cannot set the owner of %s: %s", path, strerror(-r)) : 0;
}

int
ds_ms_set_identity(const struct ds_ms *ms, uint64_t identity, struct fault *f)
{
	_cleanup_(storage_freep) struct stor_host *storage = NULL;
	int                                        r       = open_storage(ms, &storage, f);

	for (unsigned i = 0; r == 0 && i < stor_host_n_engines(storage); i++)
		r = rewrite_superblock(ms, stor_superblock_path(storage, i), identity, f);
	if (r < 0)
		fault_wrap(f, "the database is restored, but repeat the command");
	return r;
}

int
ds_ms_add_precautions(const struct ds_ms *ms, struct strbuf *out, struct fault *f)
{
	struct sys_image image;
	int              r = sys_image_load(ms->dir, &image, f);

	if (r < 0)
		return r;
	vec_foreach (&image.pools, p)
		if (sys_pool_is_held(*p))
			escape_addf(
			    out,
			    "Pool %s (%s) was in state %s. Its data is kept, and it becomes "
			    "Ready if its ranks serve it.\n",
			    (*p)->label, (*p)->uuid.s, sys_pool_state_name((*p)->state));
	strbuf_addf(out, "New ranks are numbered from %u.\n", sys_image_first_new_rank(&image));
	if (!ms->cfg->transport_config.allow_insecure)
		strbuf_add(out,
			   "Later revocations of certificates stay in force only if some host has "
			   "kept its files.\nCheck them with dmg system revoke --list.\n");
	sys_image_fini(&image);
	return 0;
}
