/*
 * `daos_server ms recover` and `ms restore`: the management service goes on from what one stopped server has,
 * when a majority of its replicas is lost.
 */
#include <stdio.h>
#include <string.h>

#include "common/escape.h"
#include "common/str.h"
#include "daos_server.h"
#include "ms.h"
#include "ms_backup.h"
#include "ms_upstream.h"
#include "server/daemon/server.h"
#include "system/ms_recover.h"

const struct cli_option ds_ms_recover_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    {.short_name = 'f',
     .long_name  = "force",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_ms_recover_args, force),
     .help       = "do not ask"},
    CLI_OPTIONS_END,
};

const struct cli_option ds_ms_restore_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    {.short_name = 'f',
     .long_name  = "force",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_ms_recover_args, force),
     .help       = "do not ask"},
    {.short_name = 'p',
     .long_name  = "path",
     .type       = CLI_STRING,
     .offset     = offsetof(struct ds_ms_recover_args, path),
     .required   = true,
     .value_name = "FILE",
     .help       = "file of `dmg system backup`, or a snapshot"},
    {.long_name = "other-system",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_ms_recover_args, other_system),
     .help      = "accept the backup of another system"},
    CLI_OPTIONS_END,
};

#define AFTERWARDS                                                                                 \
	"Afterwards this server leads the management service, alone. Start it first; the others get " \
	"the\ndatabase from it as they are started. Their own copies are set aside. What was there "  \
	"before is kept\nbeside the directory.\n"

/* The other replicas must not serve: configured ones and those of the stored group. */
static int
check_others(const struct ds_ms *ms, struct fault *f)
{
	struct sys_ms_status         st     = {0};
	_cleanup_(freep) char       *peers  = strdup(ms->peers);
	char                        *rest   = NULL;
	const char                  *others[2 * ARRAY_SIZE(st.servers)];
	size_t                       n      = 0;
	int                          r;

	if (peers == NULL)
		return -ENOMEM;
	for (char *a = strtok_r(peers, ",", &rest); a != NULL && n < ARRAY_SIZE(st.servers);
	     a       = strtok_r(NULL, ",", &rest))
		others[n++] = a;
	if (sys_ms_status_read(ms->dir, &st, NULL) < 0) /* told of where it matters */
		st.n_servers = 0;
	for (size_t i = 0; i < st.n_servers; i++)
		if (!str_eq(st.servers[i].address, ms->local) &&
		    strstr(ms->peers, st.servers[i].address) == NULL)
			others[n++] = st.servers[i].address;
	r = mig_check_idle(ms->dir, f);
	if (r == 0)
		r = srv_check_no_majority(ms->cfg, others, n, f);
	sys_ms_status_fini(&st);
	return r;
}

static int
ask_user(const char *text, struct cli_error *e)
{
	int r;

	(void)fputs(text, stdout);
	r = cli_confirm("Are you sure you want to continue?", e);
	if (r < 0)
		cli_error_wrap(e, "the database was not changed (answer yes, or use --force)");
	return r;
}

static int
report(const struct ds_ms *ms, const char *what, const struct sys_ms_backup *backup, struct fault *f)
{
	struct sys_ms_status st = {0};
	struct strbuf        b  = STRBUF_INIT;
	char                 generation[SYS_GENERATION_TEXT_SIZE];
	int                  r  = sys_ms_status_read(ms->dir, &st, f);

	if (r < 0)
		return r;
	escape_addf(&b, "Successfully %s management service\nLatest snapshot info:\n", what);
	ds_ms_add_snapshot(&st.snapshot, ms->dir, 2, &b);
	if (!str_empty(backup->path))
		escape_addf(&b, "The database as it was is in %s\n", backup->path);
	escape_addf(&b,
		    "New generation: %s\n"
		    "Start daos_server here first, then on the other hosts. Their databases are set aside.\n"
		    "If they run without this server and accept a later change by an administrator, this\n"
		    "database is set aside instead. Then check dmg system query and dmg pool list; ranks\n"
		    "that were excluded from pools need dmg system reintegrate.\n",
		    sys_generation_text(&st.generation, generation));
	(void)fputs(strbuf_str(&b), stdout);
	strbuf_fini(&b);
	sys_ms_status_fini(&st);
	return 0;
}

int
ds_ms_recover(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_recover_args *a      = args;
	struct sys_ms_backup             backup = {""};
	struct fault                     f      = FAULT_INIT;
	struct ds_ms                     ms;
	int                              r = ds_ms_open(&a->config, &ms, e);

	if (r < 0)
		return r;
	if (!a->force &&
	    ask_user("\nThe management service is recovered with the database of this server. What other "
		     "replicas know and this\none does not is lost. They must be stopped.\n\n" AFTERWARDS
		     "\n", e) != 0) {
		ds_ms_close(&ms);
		return -ECANCELED;
	}
	r = check_others(&ms, &f);
	if (r == 0)
		r = mig_dir_kind(ms.dir) == MIG_DIR_UPSTREAM ? ds_ms_recover_upstream(&ms, &backup, &f)
							     : sys_ms_recover(ms.dir, ms.local, &backup, &f);
	if (r == 0)
		r = report(&ms, "recovered", &backup, &f);
	ds_ms_close(&ms);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

static int
show_snapshot(const struct ds_ms_recover_args *a, struct cli_error *e, struct strbuf *b)
{
	struct sys_ms_snapshot snap;
	struct fault           f = FAULT_INIT;
	int                    r = sys_ms_snapshot_read(a->path, &snap, &f);
	_cleanup_(freep) char *dir = NULL;
	char                  *slash;

	if (r < 0) {
		(void)ds_error_from_fault(e, r, &f);
		cli_error_wrap(e, "failed to read snapshot file \"%s\"", a->path);
		return r;
	}
	dir   = strdup(a->path);
	slash = dir == NULL ? NULL : strrchr(dir, '/');
	if (slash != NULL)
		*slash = '\0';
	escape_addf(b, "Snapshot info read from %s:\n", a->path);
	ds_ms_add_snapshot(&snap, slash == NULL ? "." : dir, 2, b);
	sys_ms_snapshot_fini(&snap);
	return 0;
}

int
ds_ms_restore(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_recover_args     *a      = args;
	struct sys_ms_backup                 backup = {""};
	_cleanup_(strbuf_fini) struct strbuf text   = STRBUF_INIT;
	struct fault                         f      = FAULT_INIT;
	struct ds_ms                         ms;
	_cleanup_(mig_db_freep) struct mig_db *upstream = NULL;
	_cleanup_(sys_backup_freep) struct sys_backup *saved = NULL;
	int                                  r = ds_ms_open(&a->config, &ms, e);

	if (r < 0)
		return r;
	strbuf_add(&text, "\nThe database of this server is replaced by that of a snapshot. All that "
			  "happened since it was taken is\nforgotten, on all replicas. They must be "
			  "stopped.\n\n" AFTERWARDS "\n");
	if (sys_backup_detect(a->path))
		r = ds_ms_read_backup(&ms, a, &saved, &text, e);
	else if (mig_is_backup(a->path))
		r = ds_ms_read_upstream(a->path, &upstream, &text, e);
	else
		r = show_snapshot(a, e, &text);
	if (r == 0 && saved == NULL)
		r = ds_ms_check_snapshot(&ms, a, upstream, e);
	strbuf_add_char(&text, '\n');
	if (r == 0 && !a->force)
		r = ask_user(strbuf_str(&text), e);
	if (r < 0) {
		ds_ms_close(&ms);
		return r;
	}
	r = check_others(&ms, &f);
	if (r == 0 && saved != NULL)
		r = sys_backup_restore(saved, ms.dir, ms.local, &backup, &f);
	else if (r == 0)
		r = upstream != NULL
			? sys_image_seed(&upstream->image, ms.dir, ms.local, SYS_ORIGIN_RESTORE, &backup, &f)
			: sys_ms_restore(ms.dir, ms.local, a->path, &backup, &f);
	if (r == 0)
		r = report(&ms, "restored", &backup, &f);
	ds_ms_close(&ms);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}
