/*
 * dmg: administrator's command of a DAOS system. Global options, the way from a command line to a
 * control context, and main(). Commands are in commands.c.
 */
#include <daos_control/advice.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "causes.h"
#include "check.h"
#include "common/hostlist.h"
#include "common/log.h"
#include "common/open_files.h"
#include "common/ranks.h"
#include "common/time_parse.h"
#include "config/duration.h"
#include "config_file.h"
#include "control/dry_run.h"
#include "control/health/host_selection.h"
#include "control/hostlist_names.h"
#include "dmg.h"
#include "explain.h"
#include "help.h"
#include "pool_values.h"
#include "security/openssl_init.h"
#include "subjects.h"
#include "wait.h"

static const struct cli_option globals[] = {
    {0, "allow-proxy", CLI_BOOL, offsetof(struct dmg_globals, allow_proxy),
     .help = "Accepted for compatibility; dmg never uses a proxy"},
    {'l', "host-list", CLI_CUSTOM, offsetof(struct dmg_globals, hosts), .kind = "host set",
     .parse = dmg_parse_hosts, .hidden = true},
    {'i', "insecure", CLI_BOOL, offsetof(struct dmg_globals, insecure),
     .help = "Connect without certificates"},
    {'d', "debug", CLI_BOOL, offsetof(struct dmg_globals, debug),
     .help = "Log what happens to stderr"},
    {0, "log-file", CLI_STRING, offsetof(struct dmg_globals, log_file), .value_name = "FILE",
     .help = "Log to this file as well"},
    {'j', "json", CLI_BOOL, offsetof(struct dmg_globals, json), .help = "Print results as JSON"},
    {'J', "json-logging", CLI_BOOL, offsetof(struct dmg_globals, json_logging),
     .help = "Log as JSON"},
    {'o', "config-path", CLI_STRING, offsetof(struct dmg_globals, config_path),
     .value_name = "FILE",
     .help       = "Configuration file (default: DAOS_CONTROL_CONFIG, ~/.daos_control.yml, or else "
		   "/etc/daos/daos_control.yml)"},
    CLI_OPTIONS_END,
};

struct daosctl *
dmg_control(const struct cli_call *call)
{
	return call->context;
}

int
dmg_error(struct cli_error *e, int r, const struct daosctl_error *from)
{
	(void)cli_error_set(e, r, "%s", from->text);
	e->daos_status = from->daos_status;
	e->cause       = dmg_cause_of_error(r, from);
	if (from->resolution[0] != '\0')
		e->resolution = strdup(from->resolution);
	e->advice = strdup(daosctl_error_advice(from));
	if (from->fault_code == FAULT_CLIENT_CONNECTION_REFUSED)
		dmg_note_missing_config(e);
	return r;
}

int
dmg_failed(struct cli_error *e, int r, const struct daosctl_error *from, const char *what)
{
	if (from != NULL)
		(void)dmg_error(e, r, from);
	cli_error_wrap(e, "%s failed", what);
	return r;
}

int
dmg_keep_value(int r, const struct fault *f, const char *value, void *target, struct strbuf *why)
{
	if (r != 0)
		strbuf_add(why, f->set ? f->description : strerror(-r));
	else
		*(const char **)target = value;
	return r;
}

int
dmg_incompatible(struct cli_error *e, const char *key, const char *other)
{
	return cli_error_set(e, -EINVAL, "--%s may not be mixed with --%s", key, other);
}

int
dmg_parse_ranks(const char *value, void *target, struct strbuf *why)
{
	_cleanup_(rank_set_fini) struct rank_set set = RANK_SET_INIT;
	struct fault                             f   = FAULT_INIT;
	int                                      r   = rank_set_parse(&set, value, &f);

	return dmg_keep_value(r, &f, value, target, why);
}

int
dmg_parse_nonempty(const char *value, void *target, struct strbuf *why)
{
	if (value[strspn(value, " \t\r\n,[]")] == '\0') {
		strbuf_add(why, "the list is empty");
		return -EINVAL;
	}
	*(const char **)target = value;
	return 0;
}

int
dmg_parse_nonempty_ranks(const char *value, void *target, struct strbuf *why)
{
	return dmg_parse_ranks(value, target, why) ?: dmg_parse_nonempty(value, target, why);
}

int
dmg_parse_nonempty_hosts(const char *value, void *target, struct strbuf *why)
{
	return dmg_parse_hosts(value, target, why) ?: dmg_parse_nonempty(value, target, why);
}

int
dmg_parse_hosts(const char *value, void *target, struct strbuf *why)
{
	struct hostset *set = NULL;
	struct fault    f   = FAULT_INIT;
	int             r   = hostset_parse(value, &set, &f);

	(void)hostset_free(set);
	return dmg_keep_value(r, &f, value, target, why);
}

int
dmg_check_host_names(const struct cli_call *call, const char *hosts, struct cli_error *e)
{
	struct daosctl_error error;
	int                  r = ctl_refuse_ambiguous_hosts(dmg_control(call), hosts, &error);

	return r != 0 ? dmg_error(e, r, &error) : 0;
}

/* Go's durations, and the days and weeks that the other options of dmg take. */
int
dmg_parse_wait(const char *value, void *target, struct strbuf *why)
{
	struct dmg_wait wait = {.is_wanted = true};
	int             r    = value != NULL ? cfg_duration_parse(value, &wait.timeout_ms) : 0;

	if (r == -EINVAL)
		r = time_parse_duration(value, &wait.timeout_ms);
	if (r == -ERANGE)
		strbuf_add(why,
			   value[0] == '-' ? "the timeout is negative" : "the timeout is too long");
	else if (r != 0)
		strbuf_add(why, "give a number and a unit, as in 90s, 30m or 2h");
	else
		*(struct dmg_wait *)target = wait;
	return r;
}

static int
set_up_log(const struct cli_call *call, struct cli_error *e)
{
	const struct dmg_globals *g = call->globals;
	int                       r;

	r = log_configure(&(struct log_opts){
	    .level      = g->debug ? LOG_LEVEL_TRACE : LOG_LEVEL_INFO,
	    .terminal   = true,
	    .quiet_info = g->json,
	    .json       = g->json_logging,
	    .file       = g->log_file,
	    .name       = "dmg",
	});
	if (r != 0)
		return cli_error_set(e, r, "create log file %s: %s", g->log_file, strerror(-r));
	log_debug("debug output enabled");
	return 0;
}

/* Before the command, -l is the form of old scripts, so they get only the line of DAOS 2.8. */
static int
refuse_host_list(const struct cli_call *call, struct cli_error *e)
{
	(void)cli_error_set(e, -EINVAL, "unknown flag `l'/`host-list'");
	if (call->hint != NULL || cli_errors_on_terminal())
		e->resolution = cli_hint_for_option(call->app, call->command, "host-list");
	return -EINVAL;
}

/* The hosts of -l, wherever it stood. */
static int
set_hosts(struct daosctl *c, const struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_globals *g      = call->globals;
	const struct dmg_traits  *traits = call->command->data;
	bool                      takes  = traits != NULL && traits->hosts;
	const char              **hosts  = takes ? args : NULL;
	struct daosctl_error      error;
	int                       r = 0;

	if (g->hosts != NULL) {
		if (!takes || traits->one_host)
			return refuse_host_list(call, e);
		if (*hosts != NULL && !str_eq(*hosts, g->hosts))
			cli_notice("--host-list is given before and after the command and only the "
				   "first counts, so \"%s\" is ignored", *hosts);
		*hosts = g->hosts;
	}
	if (takes && *hosts != NULL) /* an empty list is refused: it never selects other hosts */
		r = daosctl_set_hosts(c, *hosts, &error);
	return r != 0 ? dmg_error(e, r, &error) : 0;
}

/* Never below the home directory, which may be shared between hosts and is backed up. */
const char *
dmg_session_cache_dir(void)
{
	static char dir[PATH_MAX];
	const char *chosen  = getenv("DMG_SESSION_CACHE");
	const char *runtime = getenv("XDG_RUNTIME_DIR");
	struct stat st;

	if (chosen != NULL)
		return chosen[0] == '/' ? chosen : NULL;
	if (runtime != NULL && runtime[0] == '/' && stat(runtime, &st) == 0 && st.st_uid == geteuid())
		(void)snprintf(dir, sizeof(dir), "%s/dmg", runtime);
	else
		(void)snprintf(dir, sizeof(dir), "/tmp/dmg-%u", (unsigned)geteuid());
	return dir;
}

/* The --dry-run of `check start` is upstream's: it starts the checker, which then repairs nothing. */
static bool
is_dry_run(const struct cli_call *call)
{
	vec_foreach (&call->kept, given)
		if (str_eq(given->option->long_name, "dry-run"))
			return call->command->run != dmg_check_start;
	return false;
}

static int
setup(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_globals *g      = call->globals;
	const struct dmg_traits  *traits = call->command->data;
	struct daosctl           *c      = NULL;
	struct daosctl_error      error;
	int                       r = 0;

	if (g->debug || g->json_logging || g->log_file != NULL)
		r = set_up_log(call, e);
	if (r != 0 || (traits != NULL && traits->local))
		return r;
	dmg_causes_start(call->command);
	r = dmg_choose_config(call);
	if (r != 0)
		return r;
	r = daosctl_new_cached(
	    &(struct daosctl_options){.config_path = g->config_path, .insecure = g->insecure},
	    dmg_session_cache_dir(), &c, &error);
	if (r != 0) {
		(void)dmg_error(e, r, &error);
		dmg_explain_config(e);
		return r;
	}
	call->context = c;
	if (is_dry_run(call))
		ctl_forbid_changes(c);
	if (!g->json)
		ctl_use_host_names(c);
	cli_put_stderr(daosctl_config_notices(c));
	cli_warnings_add_lines(daosctl_config_notices(c));
	dmg_show_pool_warnings(c);
	dmg_show_progress(call);
	r = set_hosts(c, call, args, e);
	if (r == 0)
		r = cli_refuse_extra(call, e);
	return r;
}

int
main(int argc, char **argv)
{
	const struct cli_app app = {
	    .name         = "dmg",
	    .error_prefix = "dmg: ",
	    .summary = "dmg manages a DAOS system: it asks the servers of the system about their "
		       "state and storage, "
		       "and tells them what to change.",
	    .globals = globals,
	    .globals_size = sizeof(struct dmg_globals),
	    .commands     = dmg_commands,
	    .n_commands   = dmg_n_commands,
	    .pages        = dmg_help,
	    .json_offset  = offsetof(struct dmg_globals, json),
	    .subjects     = dmg_subjects,
	    .has_colour   = true,
	    .setup        = setup,
	    .explain      = dmg_explain,
	};
	int rc;

	marks_start(argv);
	sec_openssl_init();
	open_files_raise_limit();
	rc = cli_main(&app, argc, argv);

	/*
	 * The process ends here: the control context is not taken down, and no exit handler of a
	 * library runs. Together they would take as long as the rest of a small command.
	 */
	(void)fflush(NULL);
	_exit(rc);
}
