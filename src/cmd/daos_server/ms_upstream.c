/* Options and output of the commands that handle upstream's database. src/migrate does the work. */
#include "ms_upstream.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/escape.h"
#include "common/log.h"
#include "common/pool_prop.h"
#include "old_release.h"
#include "server/host/preflight.h"
#include "server/revocation/local.h"
#include "storage/offline.h"
#include "system/attr_message.h"
#include "system/reservation.h"
#include "takeover_changes.h"

const struct cli_option ds_ms_export_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    {.short_name = 'p',
     .long_name  = "path",
     .type       = CLI_STRING,
     .offset     = offsetof(struct ds_ms_export_args, path),
     .value_name = "DIR",
     .help       = "Write to this new directory and leave the database in place"},
    {.short_name = 'f',
     .long_name  = "force",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_ms_export_args, force),
     .help       = "Export although revoked certificates may be accepted again"},
    CLI_OPTIONS_END,
};

/* Upstream's server knows no reservations, so nothing would give the pool its own value back. */
static void
warn_of_overridden_pool(const char *pool, const char *attribute)
{
	Admin__SavedPoolPolicy *saved = (Admin__SavedPoolPolicy *)sys_attr_to_message(
	    &admin__saved_pool_policy__descriptor, attribute);
	_cleanup_(freep) char *value   = NULL;
	_cleanup_(freep) char *setting = NULL;

	if (saved != NULL) {
		value = pool_prop_text(pool_prop_find("self_heal"),
				       &(struct pool_prop_value){.state  = POOL_PROP_IS_NUMBER,
								 .number = saved->self_heal});
		admin__saved_pool_policy__free_unpacked(saved, NULL);
	}
	setting = value != NULL ? str_format("self_heal:%s", value) : NULL;
	log_notice(
	    "the self_heal of pool %s is overridden for absent ranks, and upstream's server "
	    "will not restore it: bring the ranks back under this server, or afterwards run " CMD(
		"dmg pool set-prop " ARG " " ARG),
	    pool, pool, setting != NULL ? setting : "self_heal:VALUE");
}

/* What upstream's server would not honour. */
static int
check_content(const struct ds_ms *ms, bool force, struct fault *f)
{
	struct sys_image image;
	int              r;

	if (mig_dir_kind(ms->dir) == MIG_DIR_UPSTREAM || sys_image_load(ms->dir, &image, NULL) < 0)
		return 0; /* the export says why */
	vec_foreach (&image.pools, p)
		if (sys_pool_is_held(*p))
			log_notice(
			    "pool %s is in state %s and may hold data, but upstream's server "
			    "will delete it: to keep it, first run this server with all "
			    "ranks until the pool is Ready",
			    (*p)->uuid.s, sys_pool_state_name((*p)->state));
	vec_foreach (&image.attrs, a)
		if (str_starts(a->key, SYS_ATTR_POOL_POLICY))
			warn_of_overridden_pool(a->key + strlen(SYS_ATTR_POOL_POLICY), a->value);
	r = force ? 0 : srv_revocation_check_export(ms->cfg, &image, f);
	sys_image_fini(&image);
	return r;
}

static int
export_database(const struct ds_ms *ms, const char *to, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf out    = STRBUF_INIT;
	_cleanup_(freep) char               *voters = str_format("%s,%s", ms->local, ms->peers);
	struct mig_export                    req    = {.dir = ms->dir, .to = to, .voters = voters};
	struct mig_exported                  done;
	char                                 generation[SYS_GENERATION_TEXT_SIZE];
	int r = voters != NULL ? mig_export(&req, &done, f) : -ENOMEM;

	if (r < 0)
		return r;
	escape_addf(&out, "Exported the system database for upstream's daos_server to %s\n",
		    to != NULL ? to : ms->dir);
	escape_addf(&out, "  Content: %s\n  Checksum: %016" PRIx64 "\n", done.summary,
		    done.checksum);
	escape_addf(&out, "  Generation: %s\n  Term: %" PRIu64 "\n  Index: %" PRIu64 "\n",
		    sys_generation_text(&done.generation, generation), done.position.term,
		    done.position.index);
	if (!str_empty(done.backup.path))
		escape_addf(&out, "The previous database is kept in %s\n", done.backup.path);
	if (!str_empty(ms->peers))
		escape_addf(
		    &out,
		    "Export on the other replicas too before you start upstream's server: %s\n"
		    "If the exports differ, the one with the highest term, then index, is "
		    "current.\n"
		    "Copy it to the other replicas. Do not go by the DB version.\n",
		    ms->peers);
	(void)marks_fputs(strbuf_str(&out), stdout);
	return 0;
}

int
ds_ms_export(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_export_args *a = args;
	struct fault                    f = FAULT_INIT;
	struct ds_ms                    ms;
	int                             r = ds_ms_open(&a->config, &ms, e);

	if (r < 0)
		return r;
	r = check_content(&ms, a->force, &f) ?: export_database(&ms, a->path, &f);
	ds_ms_close(&ms);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

void
ds_ms_add_upstream(const struct mig_db *db, struct strbuf *b)
{
	char summary[MIG_SUMMARY_SIZE];

	strbuf_add(b, "  Database:\n    Format: upstream's daos_server\n");
	escape_addf(b, "    DB Version: %" PRIu64 "\n    Content: %s\n", db->image.data_version,
		    mig_summary(&db->image, summary));
	vec_foreach (&db->image.pools, p)
		escape_addf(b, "    Pool: %s %s\n", (*p)->uuid.s, (*p)->label);
	if (db->warnings.len > 0)
		escape_addf(b, "    Warning: %s\n", strbuf_str(&db->warnings));
}

int
ds_ms_recover_upstream(const struct ds_ms *ms, struct sys_ms_backup *ret, struct fault *f)
{
	_cleanup_(mig_db_freep) struct mig_db *db = NULL;
	int                                    r  = mig_db_read(ms->dir, &db, f);

	if (r == 0 && db->position.index == 0)
		return fault_plain(
		    f, -ENOENT,
		    "the database in %s is empty; " MARK_FIX "recover on another replica", ms->dir);
	return r < 0 ? r : mig_take_over(db, ms->dir, ms->local, ret, f);
}

/* `config check` changes nothing, so it does not mount the database as the `ms` commands do. */
static void
note_unmounted_database(const struct cfg_server *cfg, const char *dir)
{
	struct stor_host_opts opts    = {.cfg = cfg, .uid = geteuid(), .gid = getegid()};
	struct stor_host     *storage = NULL;
	struct fault          f       = FAULT_INIT;
	const char           *device  = NULL;

	if (stor_host_new(&opts, &storage, &f) == 0 && stor_host_n_engines(storage) > 0)
		device = stor_unmounted_device(storage, 0);
	if (device != NULL)
		log_notice("%s was not checked for a takeover: %s is not mounted; if it is "
			   "formatted, " CMD_NAME("daos_server ms status") " mounts it",
			   dir, device);
	(void)stor_host_free(storage); /* always NULL */
}

/* Appends what a start would do with upstream's database. Sets whether this host is a replica. */
static int
preview_database(const struct cfg_server *cfg, const char *dir, bool *is_replica,
		 struct strbuf *text, struct fault *f)
{
	_cleanup_(freep) char *local = NULL;
	_cleanup_(freep) char *peers = NULL;
	size_t                 n_replicas;

	if (eaccess(dir, R_OK | X_OK) != 0 && errno == EACCES)
		log_notice("%s was not checked for a takeover: permission denied", dir);
	/* The hardware check reports names that do not resolve. */
	*is_replica = srv_replica_addresses(cfg, &local, &peers, NULL) == 0 && !str_empty(local);
	if (!*is_replica)
		return 0;
	note_unmounted_database(cfg, dir);
	n_replicas = str_empty(peers) ? 1 : 2;
	for (const char *c = peers; !str_empty(c); c++)
		n_replicas += *c == ',';
	return mig_preview(dir, n_replicas, text, f);
}

int
ds_preview_takeover(const struct cfg_server *cfg, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf out  = STRBUF_INIT;
	_cleanup_(freep) char               *dir  = NULL;
	struct ds_takeover_host              host = {.has_2_6 = ds_host_has_2_6(cfg)};
	struct fault                         f    = FAULT_INIT;
	int                                  r;

	if (cfg_server_database_dir(cfg, &dir) < 0)
		return 0; /* the hardware check reports a missing engine */
	r = preview_database(cfg, dir, &host.is_replica, &text, &f);
	if (r == 0 && (host.has_2_6 || (host.is_replica && mig_dir_kind(dir) == MIG_DIR_UPSTREAM)))
		r = ds_add_takeover_changes(cfg, host, &text, &f);
	escape_add_lines(&out, strbuf_str(&text));
	(void)marks_fputs(strbuf_str(&out), stdout);
	if (r == 0)
		return 0;
	r = ds_error_from_fault(e, r, &f);
	cli_error_wrap(e, "a takeover would fail");
	return r;
}
