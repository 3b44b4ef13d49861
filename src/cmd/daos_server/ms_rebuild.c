/*
 * The command needs only the identity of the system and the number of its last database. The superblocks
 * have both; a replica that has lost them asks hosts that run. The leader does the rest.
 */
#include "ms_rebuild.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "common/advice.h"
#include "common/diagnostic.h"
#include "common/escape.h"
#include "common/fs.h"
#include "migrate/migrate.h"
#include "ms_backup.h"
#include "ms_storage.h"
#include "server/discovery/learned.h"
#include "system/system.h"

#define SERVICE_BACKUP_DIR "/var/lib/daos_server/backups"

#define WHAT_IS_LOST                                                                               \
	"The hosts bring their ranks when they join, and the leader then lists their pools. Not "  \
	"recovered: system attributes and properties, maintenance, drains, exclusions by an "      \
	"administrator, removed hosts, replicas that only a command has added, muted health "      \
	"checks, records of data loss, and the checker's findings. A backup has those, "           \
	"and " CMD_NAME("daos_server ms restore") " also works afterwards."

#define NEXT_STEPS                                                                                 \
	"Start daos_server here first, then on the other hosts. Leave out those that were in "     \
	"maintenance, drained, excluded by an administrator or removed. The pools exclude no "     \
	"rank for now, because the database cannot know which hosts are late. When the others "    \
	"are back, run: " CMD("dmg system set-prop 'self_heal:exclude;pool_exclude;pool_rebuild'")

const struct cli_option ds_ms_rebuild_options[] = {
    DS_OPTION_CONFIG,
    {.short_name = 'f',
     .long_name  = "force",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_ms_rebuild_args, force),
     .help       = "Do not ask"},
    {.short_name = 'l',
     .long_name  = "host-list",
     .type       = CLI_STRING,
     .offset     = offsetof(struct ds_ms_rebuild_args, hosts),
     .value_name = "HOSTS",
     .help       = "Running servers that name the system, if this host has lost its storage"},
    CLI_OPTIONS_END,
};

struct plan {
	struct sys_rebuild hosts;
	bool               resets_engines; /* they belong to an empty system, which is given up */
	struct strbuf      warnings;
};

static void
plan_fini(struct plan *p)
{
	strbuf_fini(&p->warnings);
}

int
ds_ms_classify(const struct ds_ms *ms, enum sys_copy_kind *ret, struct fault *f)
{
	if (mig_dir_kind(ms->dir) != MIG_DIR_UPSTREAM)
		return sys_copy_classify(ms->dir, ret, f);
	*ret = SYS_COPY_IN_USE;
	return 0;
}

/* The file lists the replicas of the last leader, also those that no configuration names. */
static bool
has_learned_other_replicas(const struct ds_ms *ms)
{
	_cleanup_(freep) char *path = str_format("%s.replicas", ms->dir);
	_cleanup_(freep) char *text = NULL;
	struct srv_learned     learned;
	int r = path != NULL ? fs_read_file(path, SRV_LEARNED_MAX_BYTES, &text, NULL) : -ENOMEM;

	if (r < 0)
		return r != -ENOENT;
	return srv_learned_parse(text, &ms->local, 1, &learned) < 0 || learned.n_replicas > 1 ||
	       !str_eq(learned.replicas[0], ms->local);
}

bool
ds_ms_was_only_replica(const struct ds_ms *ms)
{
	struct ds_ms_storage storage;

	ds_ms_read_storage(ms, &storage);
	return storage.n_engines > 0 && str_empty(ms->peers) && !has_learned_other_replicas(ms);
}

/* ---- the plan ---- */

static int
check_other_engines(const struct ds_ms *ms, struct fault *f)
{
	for (size_t i = 1; i < ms->cfg->n_engines; i++) {
		_cleanup_(freep) char *dir =
		    fs_join(cfg_engine_scm(&ms->cfg->engines[i])->scm_mount, "control_raft");

		if (dir == NULL)
			return -ENOMEM;
		if (!sys_db_exists(dir))
			continue;
		(void)fault_plain(f, -EEXIST, "engine %zu has a system database, in %s", i, dir);
		fault_resolve(f, "if the engines were reordered, list that one first again");
		return -EEXIST;
	}
	return 0;
}

static int
refuse_two_systems(const char *host, uint64_t theirs, uint64_t ours, struct fault *f)
{
	char a[SYS_IDENTITY_TEXT_SIZE], b[SYS_IDENTITY_TEXT_SIZE];

	(void)fault_plain(f, -EXDEV, "%s belongs to system %s, but another host to system %s", host,
			  sys_identity_text(theirs, a), sys_identity_text(ours, b));
	fault_resolve(f, "name only hosts of one system in -l, and stop the other replicas");
	return -EXDEV;
}

static int
take_answer(const char *host, const struct srv_host_answer *a, struct plan *p, struct fault *f)
{
	if (!str_empty(a->error)) {
		_cleanup_(strbuf_fini) struct strbuf error = STRBUF_INIT;

		diag_add_plain(&error, a->error);
		escape_addf(&p->warnings,
			    "%s was not asked: %s. If it has a copy of the database, recover there "
			    "instead.\n",
			    host, strbuf_str(&error));
		return 0;
	}
	if (a->runs_database || a->is_taking_over) {
		(void)fault_plain(f, -EEXIST, "%s has a system database", host);
		fault_advise(f, ADVICE(START_SERVER, .hosts = ADVICE_THIS_HOST),
			     "start daos_server here if that replica leads");
		fault_advise(f, ADVICE(RECOVER, .hosts = host),
			     "otherwise stop it and run " CMD_HARM(
				 RECOVER, "daos_server ms recover") " there (docs/recovery.md)");
		return -EEXIST;
	}
	if (a->has_ready_engine)
		escape_addf(
		    &p->warnings,
		    "%s still runs engines, which join only after a restart of its server.\n",
		    host);
	if (a->system_id == 0)
		return 0;
	if (p->hosts.identity != 0 && p->hosts.identity != a->system_id)
		return refuse_two_systems(host, a->system_id, p->hosts.identity, f);
	p->hosts.identity        = a->system_id;
	p->hosts.followed_number = MAX(p->hosts.followed_number, a->followed_number);
	return 0;
}

static int
refuse_own_copy(const struct ds_ms *ms, enum sys_copy_kind copy, struct fault *f)
{
	(void)fault_plain(f, -EEXIST, "this replica has a system database, in %s", ms->dir);
	fault_advise(f, ADVICE(START_SERVER, .hosts = ADVICE_THIS_HOST), "start daos_server");
	fault_advise(
	    f, ADVICE(RECOVER, .hosts = ADVICE_THIS_HOST),
	    "if the other replicas are lost, run " CMD_HARM(RECOVER, "daos_server ms recover"));
	if (copy == SYS_COPY_NEW_SYSTEM)
		fault_advise(f, ADVICE(REBUILD, .hosts = ADVICE_THIS_HOST),
			     "If a format has started it in place of the lost one, name a running "
			     "server of the former system with -l");
	return -EEXIST;
}

static int
make_plan(const struct ds_ms *ms, const char *hosts, struct plan *p, struct fault *f)
{
	_cleanup_(ds_ms_others_fini) struct ds_ms_others others = {0};
	struct ds_ms_storage                             own;
	enum sys_copy_kind                               copy;
	bool                                             is_answered = false;
	int r = ds_ms_check_storage(ms, f) ?: ds_ms_classify(ms, &copy, f);

	if (r != 0)
		return r;
	if (copy == SYS_COPY_IN_USE)
		return refuse_own_copy(ms, copy, f);
	r = check_other_engines(ms, f) ?: ds_ms_ask_others(ms, hosts, &others, f);
	for (size_t i = 0; r == 0 && i < others.n; i++) {
		r           = take_answer(others.hosts[i], &others.answers[i], p, f);
		is_answered = is_answered || str_empty(others.answers[i].error);
	}
	if (r < 0)
		return r;
	ds_ms_read_storage(ms, &own);
	p->resets_engines = copy == SYS_COPY_NEW_SYSTEM;
	if (p->resets_engines && p->hosts.identity == 0)
		return refuse_own_copy(ms, copy, f);
	if (p->resets_engines && p->hosts.identity == own.identity) {
		(void)fault_plain(f, -EEXIST,
				  "this replica has a database of the other hosts' system");
		fault_advise(f, ADVICE(START_SERVER, .hosts = ADVICE_THIS_HOST),
			     "start daos_server. If " CMD_NAME(
				 "dmg system health") " then reports unlisted pools, "
						      "list each: " CMD("dmg pool import UUID"));
		return -EEXIST;
	}
	if (p->resets_engines) {
		strbuf_add(&p->warnings, "This host was formatted as a new system, which has no "
					 "pool. The other hosts' system replaces it.\n");
		return 0;
	}
	if (own.identity != 0 && p->hosts.identity != 0 && own.identity != p->hosts.identity)
		return refuse_two_systems("this host", own.identity, p->hosts.identity, f);
	p->hosts = (struct sys_rebuild){.identity = own.identity ?: p->hosts.identity,
					.followed_number =
					    MAX(own.followed_number, p->hosts.followed_number),
					.has_rank     = own.n_engines > 0,
					.highest_rank = own.highest_rank};
	if (p->hosts.identity != 0 || p->hosts.has_rank)
		return 0;
	(void)fault_plain(f, -ENOENT, "this host's storage records no system%s",
			  is_answered        ? ", nor does that of the hosts that answered"
			  : str_empty(hosts) ? ""
					     : ", and no host of -l answers");
	if (own.is_erased) {
		fault_advise(f, ADVICE(INSPECT),
			     DS_MS_UNDO_ERASE " Then restore the saved database");
		return -ENOENT;
	}
	fault_advise(f, ADVICE(MOUNT_STORAGE, .hosts = ADVICE_THIS_HOST),
		     "check that it is mounted");
	fault_advise(f, ADVICE(START_SERVER, .hosts = "?"),
		     "If it is lost, start daos_server on a host that has its storage, and name "
		     "that host with -l");
	return -ENOENT;
}

static void
warn_of_backups(const struct cfg_server *cfg, struct plan *p)
{
	const char *dir = str_empty(cfg->ms_backup_dir) ? SERVICE_BACKUP_DIR : cfg->ms_backup_dir;
	_cleanup_(freep) char *pattern = str_format("%s/%s-*.backup", dir, cfg->name);
	glob_t                 found   = {0};

	if (pattern != NULL && glob(pattern, GLOB_NOSORT, NULL, &found) == 0)
		ds_ms_add_paragraph(
		    &p->warnings,
		    "%s holds backups, and " CMD_NAME(
			"daos_server ms restore") " loses less than a "
						  "rebuild. Copy them now: backups of the new "
						  "database will displace them.",
		    dir);
	globfree(&found);
}

/* ---- the command ---- */

static int
rebuild(const struct ds_ms *ms, const struct plan *p, struct strbuf *out, struct fault *f)
{
	struct sys_ms_backup  kept = {""};
	struct sys_generation g;
	char                  identity[SYS_IDENTITY_TEXT_SIZE], name[SYS_GENERATION_TEXT_SIZE];
	int                   r = ds_ms_prepare_storage(ms, f);

	if (r == 0 && p->resets_engines)
		r = ds_ms_reset_engines(ms, f);
	if (r == 0)
		r = sys_rebuild(&p->hosts, ms->dir, ms->local, &kept, f);
	if (r == 0)
		r = sys_generation_read(ms->dir, &g, f);
	if (r != 0)
		return r;
	strbuf_addf(out, "Started a new database for system %s\nNew generation: %s\n",
		    sys_identity_text(g.system_id, identity), sys_generation_text(&g, name));
	if (!str_empty(kept.path))
		escape_addf(out, "The database as it was is in %s\n", kept.path);
	ds_ms_add_paragraph(out, WHAT_IS_LOST);
	ds_ms_add_paragraph(out, NEXT_STEPS);
	return ds_ms_add_precautions(ms, out, f);
}

int
ds_ms_run_rebuild(const struct ds_ms *ms, const char *hosts, bool force, struct cli_error *e)
{
	_cleanup_(plan_fini) struct plan     plan     = {.warnings = STRBUF_INIT};
	_cleanup_(strbuf_fini) struct strbuf out      = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf question = STRBUF_INIT;
	struct fault                         f        = FAULT_INIT;
	int                                  r        = make_plan(ms, hosts, &plan, &f);

	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	warn_of_backups(ms->cfg, &plan);
	(void)marks_fputs(strbuf_str(&plan.warnings), stderr);
	strbuf_add_char(&question, '\n');
	ds_ms_add_paragraph(&question,
			    "This replica starts a new database for its system. Go on only "
			    "if no replica has a good copy. " WHAT_IS_LOST);
	strbuf_add_char(&question, '\n');
	if (!force && ds_ms_confirm(strbuf_str(&question), e) != 0)
		return -ECANCELED;
	r = rebuild(ms, &plan, &out, &f);
	(void)marks_fputs(strbuf_str(&out), stdout);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

int
ds_ms_rebuild(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_rebuild_args    *a  = args;
	_cleanup_(ds_ms_close) struct ds_ms ms = {0};

	return ds_ms_open(&a->config, &ms, e) ?: ds_ms_run_rebuild(&ms, a->hosts, a->force, e);
}
