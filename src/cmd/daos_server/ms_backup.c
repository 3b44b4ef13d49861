/* A backup is a file of ours, a snapshot, or a database directory of either server. */
#include "ms_backup.h"

#include <stdio.h>
#include <string.h>

#include "common/escape.h"
#include "migrate/migrate.h"
#include "ms_storage.h"

const struct cli_word ds_ms_verify_words[] = {
    {.name       = "file",
     .offset     = offsetof(struct ds_ms_verify_args, path),
     .required   = true,
     .help       = "File of `dmg system backup`, or a snapshot; - is standard input",
     .value_name = "FILE"},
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
	if (str_ends(path, SYS_BACKUP_OLDER_TAG ".backup"))
		strbuf_add(
		    out,
		    "  Warning: a later database had replaced this copy before it was saved\n");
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

static int
make_plan(const struct ds_ms *ms, const struct sys_backup *backup, bool other_system,
	  struct sys_restore_plan *ret, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *local    = NULL;
	_cleanup_(freep) char                 *replicas = str_format("%s,%s", ms->local, ms->peers);
	struct ds_ms_storage                   storage;
	struct sys_restore_host                host;

	if (replicas == NULL)
		return -ENOMEM;
	ds_ms_read_storage(ms, &storage);
	host = (struct sys_restore_host){.system          = ms->cfg->name,
					 .dir             = ms->dir,
					 .replicas        = replicas,
					 .identity        = storage.identity,
					 .followed_number = storage.followed_number,
					 .engines         = storage.engines,
					 .n_engines       = storage.n_engines};
	if (mig_dir_kind(ms->dir) == MIG_DIR_UPSTREAM && mig_db_read(ms->dir, &local, NULL) == 0)
		host.upstream = sys_image_members(&local->image);
	return sys_restore_plan(backup, &host, other_system, ret, f);
}

int
ds_ms_plan_restore(const struct ds_ms *ms, const struct ds_ms_recover_args *args,
		   const struct sys_backup *backup, struct sys_restore_plan *ret,
		   struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int r = sys_backup_kind(backup) == SYS_BACKUP_FILE ? ds_ms_check_storage(ms, &f) : 0;

	if (r == 0)
		r = make_plan(ms, backup, args->other_system, ret, &f);
	if (r == -EXDEV)
		return cli_error_set(
		    e, r,
		    "%s: %s. Nothing was changed. " MARK_FIX "This shows what it holds: " CMD(
			"daos_server ms verify " ARG) ". " MARK_OR
						      "With --other-system it becomes a separate "
						      "system, or replaces the database of "
						      "this host's system",
		    args->path, f.description, args->path);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

static void
add_rank_numbers(const struct sys_image *image, struct strbuf *out)
{
	uint32_t first = sys_image_first_new_rank(image);

	strbuf_addf(out, "New ranks are numbered from %u.\n", first);
	if (first > image->next_rank)
		ds_ms_add_paragraph(
		    out,
		    "The numbers %u to %u are skipped, because ranks that this database does "
		    "not know may have them. Existing ranks keep their numbers, and the gap needs "
		    "no action.",
		    image->next_rank, first - 1);
}

int
ds_ms_add_precautions(const struct ds_ms *ms, struct strbuf *out, struct fault *f)
{
	struct ds_ms_storage storage;
	struct sys_image     image;
	int                  r = sys_image_load(ms->dir, &image, f);

	if (r < 0)
		return r;
	vec_foreach (&image.pools, p)
		if (sys_pool_is_held(*p))
			ds_ms_add_paragraph(
			    out,
			    "Pool %s (%s) was in state %s. Its data is kept, and it becomes "
			    "Ready if its ranks serve it.",
			    (*p)->label, (*p)->uuid.s, sys_pool_state_name((*p)->state));
	add_rank_numbers(&image, out);
	ds_ms_read_storage(ms, &storage);
	if (storage.is_erased)
		ds_ms_add_paragraph(out, DS_MS_UNDO_ERASE);
	else if (storage.is_blank)
		ds_ms_add_paragraph(
		    out,
		    "This host's storage is blank, and the database opens only after a format. If "
		    "it is merely not mounted, mount it and repeat the command. " MARK_OR
		    "Otherwise start "
		    "daos_server and run this, with --replace or --new-rank if the host had "
		    "ranks: " CMD("dmg storage format -l " HOST_ARG),
		    ms->local);
	if (storage.n_engines == 0 && !storage.is_erased)
		ds_ms_add_paragraph(
		    out, "This host has no rank. For those that it had, see \"Finish the "
			 "repair\" in docs/recovery.md.");
	if (!ms->cfg->transport_config.allow_insecure)
		ds_ms_add_paragraph(
		    out, "Later revocations of certificates stay in force only if some host has "
			 "kept its files. Check them: " CMD("dmg system revoke --list"));
	sys_image_fini(&image);
	return 0;
}
