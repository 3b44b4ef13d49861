/*
 * `daos_server ms recover` and `ms restore`: the management service goes on from what one stopped server has,
 * when a majority of its replicas is lost.
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/advice.h"
#include "common/escape.h"
#include "common/log.h"
#include "common/str.h"
#include "common/user_file.h"
#include "daos_server.h"
#include "ms.h"
#include "ms_backup.h"
#include "ms_rebuild.h"
#include "ms_storage.h"
#include "ms_upstream.h"
#include "replica/replica.h"
#include "system/ms_recover.h"

const struct cli_option ds_ms_recover_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    {.short_name = 'f',
     .long_name  = "force",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_ms_recover_args, force),
     .help       = "Do not ask"},
    CLI_OPTIONS_END,
};

const struct cli_option ds_ms_restore_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    {.short_name = 'f',
     .long_name  = "force",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_ms_recover_args, force),
     .help       = "Do not ask"},
    {.short_name = 'p',
     .long_name  = "path",
     .type       = CLI_STRING,
     .offset     = offsetof(struct ds_ms_recover_args, path),
     .required   = true,
     .value_name = "FILE",
     .help       = "File of `dmg system backup`, or a snapshot; - is standard input"},
    {.long_name = "other-system",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_ms_recover_args, other_system),
     .help      = "Restore any backup as a separate system, which the backup's hosts refuse. "
		  "If this host belongs to a third system, that system's database is replaced"},
    CLI_OPTIONS_END,
};

#define AFTERWARDS                                                                                 \
	"Afterwards this server leads the management service, alone. Start it first. The others "  \
	"get the database from it when they start, and set their own copies aside. This server's " \
	"present database is kept beside its directory."

#define REPLACED    "The database of this server is replaced by that of a snapshot. "
#define STOP_OTHERS "All other servers must be stopped (docs/recovery.md)."

/* For a result with a new identity, which succeeds no other copy. */
#define OTHERS_CONFLICT                                                                            \
	"Other replicas that have a database keep it. If they list this host, a conflict "         \
	"results, which " CMD_NAME("dmg system replica choose") " settles."

/* Asks whether to go on. The parts may be NULL; details are laid out already. */
static int
confirm(const char *action, const char *afterwards, const char *details, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	strbuf_add_char(&text, '\n');
	ds_ms_add_paragraph(&text, "%s", action);
	strbuf_add_char(&text, '\n');
	if (afterwards != NULL) {
		ds_ms_add_paragraph(&text, "%s", afterwards);
		strbuf_add_char(&text, '\n');
	}
	if (details != NULL)
		strbuf_addf(&text, "%s\n", details);
	return ds_ms_confirm(strbuf_str(&text), e);
}

/* -EBUSY if the other replicas serve. *ret_has_leader is set also then. */
static int
check_others(const struct ds_ms *ms, bool *ret_has_leader, struct fault *f)
{
	_cleanup_(ds_ms_others_fini) struct ds_ms_others others  = {0};
	_cleanup_(strbuf_fini) struct strbuf             who     = STRBUF_INIT;
	const char                                      *leader  = NULL;
	size_t                                           running = 0;
	int r = mig_check_idle(ms->dir, f) ?: ds_ms_ask_others(ms, NULL, &others, f);

	for (size_t i = 0; r == 0 && i < others.n; i++) {
		if (!others.answers[i].runs_database)
			continue;
		strbuf_addf(&who, "%s%s", running++ == 0 ? "" : ", ", others.hosts[i]);
		leader = others.answers[i].is_leader ? others.hosts[i] : leader;
	}
	*ret_has_leader = leader != NULL;
	if (r < 0 || (leader == NULL && running <= (others.n + 1) / 2))
		return r;
	(void)fault_plain(f, -EBUSY, "the management service runs without this replica: %s%s%s",
			  strbuf_str(&who), leader == NULL ? "" : "; its leader is ", leader ?: "");
	fault_advise(f, ADVICE(START_SERVER, .hosts = ADVICE_THIS_HOST),
		     "start daos_server here, and it gets the database from the others");
	fault_advise(f, ADVICE(STOP_SERVER, .hosts = "?"),
		     "to go on from this copy, stop the others first");
	return -EBUSY;
}

static bool
is_configured(const struct ds_ms *ms, const char *address)
{
	_cleanup_(freep) char *list = str_format(",%s,%s,", ms->local, ms->peers);
	_cleanup_(freep) char *item = str_format(",%s,", address);

	return list == NULL || item == NULL || strstr(list, item) != NULL;
}

/* The first configured replica that the database lacks, or NULL. */
static char *
find_new_replica(const struct ds_ms *ms, const struct sys_ms_status *st)
{
	_cleanup_(freep) char *list = str_format("%s,%s", ms->local, ms->peers ?: "");

	for (char *rest = list, *address; (address = strsep(&rest, ",")) != NULL;) {
		size_t i = 0;

		while (i < st->n_servers && !str_eq(st->servers[i].address, address))
			i++;
		if (i == st->n_servers && !str_empty(address))
			return strdup(address);
	}
	return NULL;
}

/*
 * The new group consists of the configured replicas. If the configuration has addresses that the
 * database lacks, hosts have moved or were replaced, and the old addresses are left out on purpose.
 */
static void
warn_of_dropped_replicas(const struct ds_ms *ms)
{
	_cleanup_(strbuf_fini) struct strbuf dropped      = STRBUF_INIT;
	_cleanup_(freep) char               *moved        = NULL;
	struct sys_ms_status                 st           = {0};
	size_t                               n_kept       = 0;
	size_t                               n_configured = str_empty(ms->peers) ? 1 : 2;

	if (sys_ms_status_read(ms->dir, &st, NULL) < 0)
		return;
	for (const char *c = ms->peers; !str_empty(c); c++)
		n_configured += *c == ',';
	for (size_t i = 0; i < st.n_servers; i++)
		n_kept += is_configured(ms, st.servers[i].address);
	for (size_t i = 0; i < st.n_servers; i++) {
		const char *address = st.servers[i].address;

		if (is_configured(ms, address))
			continue;
		if (n_kept == n_configured)
			log_notice(
			    "replica %s is not in this host's mgmt_svc_replicas and will be left "
			    "out; to keep it, add it there before you start this server",
			    address);
		else
			strbuf_addf(&dropped, "%s%s", dropped.len > 0 ? "," : "", address);
	}
	/* Of several new addresses, only the administrator knows whose each is. */
	if (n_kept + 1 == n_configured && n_kept + 1 == st.n_servers)
		moved = find_new_replica(ms, &st);
	if (dropped.len > 0)
		log_notice(
		    "the replicas will be those in this host's mgmt_svc_replicas, in place of %s; "
		    "when the servers run, give each host that has moved its new address: " CMD(
			"dmg system set-address " OPT_ARG " " OPT_ARG),
		    strbuf_str(&dropped), moved != NULL ? strbuf_str(&dropped) : "OLD", moved ?: "NEW");
	sys_ms_status_fini(&st);
}

static int
report(const struct ds_ms *ms, const char *what, bool is_copy,
       const struct sys_ms_backup *backup, struct fault *f)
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
	escape_addf(&b, "New generation: %s\n", sys_generation_text(&st.generation, generation));
	ds_ms_add_paragraph(&b, "%s",
			    is_copy ? OTHERS_CONFLICT
				    : "Start daos_server here first, then on the other hosts. "
				      "Their databases are set aside. "
				      "If one has a change by an administrator that this command "
				      "has not seen, both "
				      "are kept until you run " CMD_NAME(
					  "dmg system replica choose") ". Then see what is left to "
								       "repair: " CMD("dmg system "
										      "health"));
	r = ds_ms_add_precautions(ms, &b, f);
	(void)marks_fputs(strbuf_str(&b), stdout);
	strbuf_fini(&b);
	sys_ms_status_fini(&st);
	return r;
}

static int
set_damaged_aside(const struct ds_ms *ms, struct fault *f)
{
	struct sys_ms_backup kept;
	int                  r = rep_dir_set_aside(ms->dir, kept.path, sizeof(kept.path), f);

	if (r == 0)
		printf("This replica's database is damaged, and was moved to %s.\n"
		       "Start daos_server here: the leader sends the database.\n",
		       kept.path);
	return r;
}

static int
recover(const struct ds_ms *ms, enum sys_copy_kind copy, struct fault *f)
{
	struct sys_ms_backup backup = {""};
	bool                 has_leader;
	int                  r = check_others(ms, &has_leader, f);

	if (has_leader && copy == SYS_COPY_DAMAGED) {
		*f = (struct fault)FAULT_INIT;
		return set_damaged_aside(ms, f);
	}
	if (r < 0)
		return r;
	r = mig_dir_kind(ms->dir) == MIG_DIR_UPSTREAM
		? ds_ms_recover_upstream(ms, &backup, f)
		: sys_ms_recover(ms->dir, ms->local, &backup, f);
	if (r < 0 && copy <= SYS_COPY_DAMAGED) {
		f->advice[0] = '\0'; /* the advice for a damaged copy names this very command */
		fault_advise(f, ADVICE(RECOVER, .hosts = "?"),
			     "run the command on a replica that has a good copy");
		fault_advise(f, ADVICE(RESTORE, .hosts = ADVICE_THIS_HOST),
			     "Only if none has one, go back to a backup, which forgets later "
			     "changes: " CMD_HARM(RESTORE, "daos_server ms restore -p FILE"));
		fault_advise(f, ADVICE(REBUILD, .hosts = ADVICE_THIS_HOST),
			     "without a backup, run " CMD_HARM(
				 REBUILD, "daos_server ms rebuild") " (docs/recovery.md)");
	}
	return r < 0 ? r : report(ms, "recovered", false, &backup, f);
}

int
ds_ms_recover(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_recover_args    *a  = args;
	_cleanup_(ds_ms_close) struct ds_ms ms = {0};
	struct fault                        f  = FAULT_INIT;
	enum sys_copy_kind                  copy;
	int                                 r = ds_ms_open(&a->config, &ms, e);

	if (r < 0)
		return r;
	r = ds_ms_classify(&ms, &copy, &f);
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	if (copy == SYS_COPY_NONE && ds_ms_was_only_replica(&ms))
		return ds_ms_run_rebuild(&ms, NULL, a->force, e);
	warn_of_dropped_replicas(&ms);
	if (!a->force &&
	    (copy == SYS_COPY_DAMAGED ? confirm("The database of this server is damaged. If the "
						"other replicas have a leader, it is set aside.",
						NULL, NULL, e)
				      : confirm("The management service is recovered with the "
						"database of this server. If another replica "
						"has changes that this one lacks, it keeps them, "
						"and a conflict results. " STOP_OTHERS,
						AFTERWARDS, NULL, e)) != 0)
		return -ECANCELED;
	r = recover(&ms, copy, &f);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

#define OTHER_SYSTEM_WARNING                                                                       \
	"The result is a separate system. The backup names hosts that may be live, and they will " \
	"refuse this system. Hosts that run upstream's server or release 0.2 check no identity: "  \
	"keep this host off their network, or a stop or an erase of this system will reach them."

static void
warn_of_other_system(const struct sys_restore_plan *plan)
{
	char identity[SYS_IDENTITY_TEXT_SIZE], text[256];

	(void)sys_identity_text(plan->identity, identity);
	cli_print_notice(OTHER_SYSTEM_WARNING);
	if (plan->is_copy)
		(void)snprintf(
		    text, sizeof(text),
		    "This host's superblocks get the new identity %s, so a system that the "
		    "host belongs to now will refuse its engines.",
		    identity);
	else
		(void)snprintf(
		    text, sizeof(text),
		    "The result takes the identity of this host's system, %s, and replaces "
		    "that system's database on all its replicas.",
		    identity);
	cli_print_notice(text);
}

/* The answer could not be read if the backup has used up standard input. */
static bool
is_stdin(const char *path)
{
	struct stat file, input;

	return user_file_is_stdin(path) ||
	       (stat(path, &file) == 0 && fstat(STDIN_FILENO, &input) == 0 &&
		S_ISFIFO(input.st_mode) && file.st_dev == input.st_dev && file.st_ino == input.st_ino);
}

static int
restore(const struct ds_ms *ms, const struct ds_ms_recover_args *a, struct cli_error *e)
{
	_cleanup_(sys_backup_freep) struct sys_backup *saved = NULL;
	_cleanup_(strbuf_fini) struct strbuf           contents = STRBUF_INIT;
	struct sys_ms_backup                           kept  = {""};
	struct fault                                   f     = FAULT_INIT;
	struct sys_restore_plan                        plan;
	bool                                           has_leader;
	int                                            r;

	if (!a->force && is_stdin(a->path))
		return cli_error_set(e, -EINVAL,
				     "a backup on standard input needs --force; " MARK_FIX
				     "this shows what it holds: " CMD("daos_server ms verify -"));
	r = ds_ms_read_backup(a->path, false, &saved, &contents, e);
	if (r == 0)
		r = ds_ms_plan_restore(ms, a, saved, &plan, e);
	if (r != 0)
		return r;
	if (a->other_system)
		warn_of_other_system(&plan);
	if (plan.was_restored)
		cli_print_notice(
		    "This host has a restored database of another system, which none of its "
		    "members has joined. The backup's system replaces it.");
	else if (plan.resets_engines)
		cli_print_notice("This host was formatted as a new system, which has no pool. The "
				 "backup's system replaces it.");
	if (!a->force)
		r = confirm(plan.is_copy ? REPLACED "The other replicas must be stopped."
					 : REPLACED "All that happened since it was taken is "
						    "forgotten. If another replica has changes "
						    "that this server's database lacks, it keeps "
						    "them, and a conflict results. " STOP_OTHERS,
			    plan.is_copy ? OTHERS_CONFLICT : AFTERWARDS, strbuf_str(&contents), e);
	if (r < 0)
		return r;
	r = check_others(ms, &has_leader, &f);
	if (r == 0 && sys_backup_kind(saved) == SYS_BACKUP_FILE)
		r = ds_ms_prepare_storage(ms, &f);
	if (r == 0 && plan.resets_engines) /* first, so that a repeated command finds the same */
		r = ds_ms_reset_engines(ms, &f);
	if (r == 0)
		r = sys_restore(saved, &plan, ms->dir, ms->local, &kept, &f);
	if (r == 0)
		r = ds_ms_set_identity(ms, plan.identity, &f);
	if (r == 0)
		r = report(ms, "restored", plan.is_copy, &kept, &f);
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

int
ds_ms_restore(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_ms_recover_args *a = args;
	struct ds_ms                     ms;
	int                              r = ds_ms_open(&a->config, &ms, e);

	if (r < 0)
		return r;
	r = restore(&ms, a, e);
	ds_ms_close(&ms);
	return r;
}
