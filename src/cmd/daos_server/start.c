/*
 * `daos_server start`: options into the configuration, logging, and the server itself.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>

#include "common/log.h"
#include "common/log_queue.h"
#include "common/names.h"
#include "common/oom_score.h"
#include "common/signal_mask.h"
#include "common/str.h"
#include "config/changed_keys.h"
#include "daos_server.h"
#include "image.h"
#include "pbin/user.h"
#include "server/daemon/resume.h"
#include "server/daemon/server.h"

int
ds_parse_u16(const char *value, void *target, struct strbuf *why)
{
	struct ds_opt_u16 *out = target;
	uint64_t           n;

	if (str_to_u64(value, 10, &n) < 0 || n > UINT16_MAX) {
		strbuf_add(why, "expected a number from 0 to 65535");
		return -EINVAL;
	}
	*out = (struct ds_opt_u16){.set = true, .value = (uint16_t)n};
	return 0;
}

#define NUMBER(letter, name, member, text)                                                         \
	{                                                                                          \
		.short_name = letter, .long_name = name, .type = CLI_CUSTOM,                       \
		.offset = offsetof(struct ds_start_args, member), .help = text, .kind = "number",  \
		.parse = ds_parse_u16                                                              \
	}
#define STRING(letter, name, member, text)                                                         \
	{                                                                                          \
		.short_name = letter, .long_name = name, .type = CLI_STRING,                       \
		.offset = offsetof(struct ds_start_args, member), .help = text                     \
	}

const struct cli_option ds_start_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    NUMBER('p', "port", port, "Port of the control plane"),
    STRING('s', "storage", storage, "SCM mount of the first engine (deprecated)"),
    STRING('m', "modules", modules, "Engine modules to load"),
    NUMBER('t', "targets", targets, "Targets of each engine"),
    NUMBER('x', "xshelpernr", helpers, "Helper streams of each engine"),
    NUMBER('f', "firstcore", first_core, "First core of each engine"),
    STRING('g', "group", group, "Name of the system"),
    STRING('d', "socket_dir", socket_dir, "Directory for sockets"),
    {.short_name = 'i',
     .long_name  = "insecure",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_start_args, insecure),
     .help       = "Serve without certificates"},
    {.long_name = "auto-format",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_start_args, auto_format),
     .help      = "Format unformatted storage without waiting for dmg; what is on its devices "
		  "is lost"},
    {.long_name = SRV_REEXEC_CHECK_OPTION,
     .type      = CLI_U32,
     .offset    = offsetof(struct ds_start_args, check_fd),
     .help      = "Used by reexec",
     .hidden    = true},
    CLI_OPTIONS_END,
};

static int
replace(char **field, const char *value)
{
	char *copy;

	if (value == NULL)
		return 0;
	copy = strdup(value);
	if (copy == NULL)
		return -ENOMEM;
	free(*field);
	*field = copy;
	return 0;
}

static int
override_storage(struct cfg_server *cfg, const char *path, struct cli_error *e)
{
	if (path == NULL)
		return 0;
	if (cfg->n_engines == 0)
		return cli_error_set(e, -EINVAL, "--storage needs a configured engine");
	if (cfg->engines[0].n_storage == 0 || !cfg_class_is_scm(cfg->engines[0].storage[0].class))
		return cli_error_set(e, -EINVAL,
				     "--storage needs an SCM tier as the first tier of engine 0");
	return replace(&cfg->engines[0].storage[0].scm_mount, path);
}

static int
override(struct cfg_server *cfg, const struct ds_start_args *a, struct cli_error *e)
{
	int r;

	if (a->port.set && a->port.value != 0)
		cfg->port = a->port.value;
	if (a->insecure)
		cfg->transport_config.allow_insecure = true;
	if (a->group != NULL && !system_name_is_valid(a->group))
		return cli_error_set(e, -EINVAL,
				     "invalid system name: \"%.60s\"; " MARK_REASON
				     "1 to %d bytes are allowed",
				     a->group, SYSTEM_NAME_MAX);
	r = replace(&cfg->name, a->group);
	if (r == 0)
		r = replace(&cfg->socket_dir, a->socket_dir);
	if (r == 0)
		r = override_storage(cfg, a->storage, e);
	for (size_t i = 0; r == 0 && i < cfg->n_engines; i++) {
		struct cfg_engine *g = &cfg->engines[i];

		if (a->targets.set && a->targets.value > 0)
			g->targets = a->targets.value;
		if (a->helpers.set)
			g->nr_xs_helpers = a->helpers.value;
		if (a->first_core.set)
			g->first_core = (struct cfg_opt_int){true, a->first_core.value};
		r = replace(&g->modules, a->modules == NULL ? "" : a->modules);
	}
	return r;
}

static int
apply_options(struct cfg_server *cfg, const void *args)
{
	struct cli_error e = {0};
	int              r = override(cfg, args, &e);

	cli_error_fini(&e);
	return r;
}

static int
set_up_logging(const struct cfg_server *cfg, const struct ds_globals *g, struct cli_error *e)
{
	struct log_opts opts = {
	    .level    = log_get_level(),
	    .terminal = true,
	    .json     = g->json_logging || cfg->control_log_json,
	    .syslog   = g->syslog,
	    .file     = str_empty(cfg->control_log_file) ? NULL : cfg->control_log_file,
	};
	int r;

	for (size_t i = 0; i < cfg->n_engines; i++)
		if (str_empty(cfg->engines[i].log_file))
			log_notice(
			    "engine %zu has no log_file: its messages go to its standard output",
			    i);
	/* -b asks for more than any key. INFO and DISABLED leave the level as it is. */
	if (!g->debug && cfg->control_log_mask != LOG_LEVEL_INFO &&
	    cfg->control_log_mask != LOG_LEVEL_DISABLED)
		opts.level = cfg->control_log_mask;
	r = log_configure(&opts);
	if (r < 0)
		return cli_error_set(e, r, "cannot open control_log_file %s: %s",
				     cfg->control_log_file, strerror(-r));
	r = log_use_queues();
	if (r < 0)
		return cli_error_set(e, r, "cannot start the threads of the log: %s", strerror(-r));
	if (opts.file != NULL)
		log_info("%s logging to file %s", program_invocation_name, opts.file);
	else
		log_info("no control log file specified; logging to stdout");
	return 0;
}

/* Where the privileged helpers log, and our configuration file: they inherit our environment. */
static int
set_up_helpers(const struct cfg_server *cfg, struct cli_error *e)
{
	/* The helper does not trust every link. */
	_cleanup_(freep) char *config = cfg->path != NULL ? realpath(cfg->path, NULL) : NULL;
	const struct {
		const char *name;
		const char *file;
	} logs[] = {{"DAOS_HELPER_LOG_FILE", cfg->helper_log_file},
		    {"DAOS_FIRMWARE_LOG_FILE", cfg->firmware_helper_log_file},
		    {PBIN_CONFIG_ENV, config ?: cfg->path}};

	for (size_t i = 0; i < ARRAY_SIZE(logs); i++)
		if (!str_empty(logs[i].file) && setenv(logs[i].name, logs[i].file, 1) != 0)
			return cli_error_set(e, -errno, "cannot set %s: %s", logs[i].name,
					     strerror(errno));
	return 0;
}

/*
 * Replaces this process by a new one of the same program with the same pid and environment.
 * Returns only when that fails.
 */
static int
start_over(const struct srv_opts *opts, char *const *argv, struct cli_error *e)
{
	log_info("starting over as %s", opts->program);
	log_flush();
	(void)execv(opts->program, argv);
	return cli_error_set(e, -errno, "cannot start %s again: %s", opts->program, strerror(errno));
}

/* The configuration that the previous program had loaded. */
static int
load_previous(const struct ds_start_args *a, const struct srv_resume *resume,
	      struct cfg_server **ret, struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int          r = srv_resume_load_config(resume, ret, &f);

	return r < 0 ? ds_error_from_fault(e, r, &f) : override(*ret, a, e);
}

static int
refuse_restart_keys(const struct ds_start_args *a, const struct srv_resume *resume,
		    const struct cfg_server *cfg, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf keys     = STRBUF_INIT, despite_stop = STRBUF_INIT;
	struct cfg_server                   *previous = NULL;
	int                                  r        = load_previous(a, resume, &previous, e);

	if (r == 0)
		r = cfg_server_restart_keys(previous, cfg, srv_resume_stopped_engines(resume), &keys)
			?: cfg_server_restart_keys(previous, cfg, UINT_MAX, &despite_stop);
	(void)cfg_server_free(previous);
	if (r < 0 || keys.len == 0)
		return r;
	if (despite_stop.len == 0)
		return cli_error_set(e, -EINVAL,
				     "%s changes the bdev_list of an engine that runs: %s; " MARK_FIX
				     "undo that, or first stop the engine, as in \"Replace a drive by a "
				     "format\" in docs/repair.md",
				     cfg->path, strbuf_str(&keys));
	return cli_error_set(e, -EINVAL,
			     "%s changes keys that need a restart: %s; " MARK_FIX
			     "undo that, or restart "
			     "daos_server in maintenance (docs/maintenance.md)",
			     cfg->path, strbuf_str(&keys));
}

/* With the command line applied. *ret is to be freed also on failure. */
static int
load_config(const struct ds_start_args *a, const struct srv_resume *resume,
	    struct cfg_server **ret, struct cli_error *e)
{
	int r;

	if (a->storage != NULL)
		log_notice("option --storage is deprecated: set scm_mount in the configuration");
	if (resume != NULL && srv_resume_is_same_program(resume))
		return load_previous(a, resume, ret, e);
	r = ds_load_config(&a->config, ret, e);
	if (r == 0)
		r = override(*ret, a, e);
	return r < 0 || resume == NULL ? r : refuse_restart_keys(a, resume, *ret, e);
}

static int
check_log_file(const struct cfg_server *cfg, struct fault *f)
{
	struct log_opts opts = {.level = log_get_level(), .terminal = true};
	int             r    = 0;

	opts.file = cfg->control_log_file;
	if (!str_empty(opts.file))
		r = log_configure(&opts);
	return r < 0 ? fault_plain(f, r, "cannot open control_log_file %s: %s", opts.file,
				   strerror(-r))
		     : 0;
}

/* A running server asks whether this program could take over from it. */
static int
check(const struct ds_start_args *a, struct cli_error *e)
{
	struct srv_resume *resume = NULL;
	struct cfg_server *cfg    = NULL;
	struct fault       f      = FAULT_INIT;
	int                r      = srv_resume_check_release(&f);

	if (r == 0)
		r = srv_resume_open((int)a->check_fd, &resume, &f);
	if (r == 0)
		r = load_config(a, resume, &cfg, e);
	if (r == 0)
		r = srv_resume_check(resume, cfg, &f);
	if (r == 0)
		r = check_log_file(cfg, &f);
	if (r == 0)
		(void)puts(SRV_REEXEC_CHECK_PASSED);
	(void)cfg_server_free(cfg);
	(void)srv_resume_free(resume);
	return r < 0 && !e->set ? ds_error_from_fault(e, r, &f) : r;
}

static int
run(const struct ds_start_args *a, const struct ds_globals *g, struct srv_opts *opts,
    struct cli_error *e)
{
	_cleanup_(freep) char *config_path = NULL;
	struct fault           f           = FAULT_INIT;
	char *const           *again       = NULL;
	int                    r           = load_config(a, opts->resume, &opts->cfg, e);

	if (r == 0)
		r = set_up_logging(opts->cfg, g, e);
	if (r == 0)
		r = set_up_helpers(opts->cfg, e);
	if (r < 0)
		return r;
	opts->config_path =
	    cfg_server_find(a->config.config, &config_path, NULL) == 0 ? config_path : opts->cfg->path;
	opts->apply_options = apply_options;
	opts->options       = a;
	r = srv_run(opts, &again, &f);
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	log_info("DAOS Control Server (pid %d) shutting down", (int)getpid());
	return again != NULL ? start_over(opts, again, e) : 0;
}

static void
set_program(struct srv_opts *opts, const struct ds_image *image)
{
	opts->argv       = image->argv.v;
	opts->argv_to_wait = image->argv_to_wait.v;
	opts->executable = image->executable;
	opts->program    = opts->resume != NULL ? srv_resume_program(opts->resume) : image->program;
	if (opts->resume == NULL || !srv_resume_is_same_program(opts->resume))
		return;
	/* It was executed through a descriptor, so the kernel knows neither its path nor its name. */
	opts->executable = srv_resume_executable(opts->resume);
	(void)prctl(PR_SET_NAME, basename(opts->program)); /* only for ps */
}

int
ds_start(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_start_args *a      = args;
	struct srv_opts             opts   = {.auto_format = a->auto_format};
	struct ds_image             image  = {0};
	struct srv_resume          *resume = NULL;
	struct fault                f      = FAULT_INIT;
	int                         r;

	if (a->check_fd != 0)
		return check(a, e);
	signal_set_blocked(SIGHUP, true); /* a reload must not end a server that is starting */
	/* The engines would die with the server. A container or an ordinary user lacks the right. */
	(void)oom_score_protect();
	r = ds_image_init(&image);
	if (r == 0)
		r = srv_resume_begin(image.argv.v, &resume, &f);
	if (r == 0) {
		opts.resume = resume;
		set_program(&opts, &image);
		r = run(a, call->globals, &opts, e);
	}
	if (r < 0 && !e->set)
		(void)ds_error_from_fault(e, r, &f);
	if (r < 0)
		srv_resume_fall_back(e->text != NULL ? e->text : strerror(-r));
	(void)cfg_server_free(opts.cfg);
	(void)srv_resume_free(resume);
	ds_image_fini(&image);
	return r;
}
