/*
 * Loading the configuration for a command, `config check` and `config sample`.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "config/volatile.h"
#include "config_faults.h"
#include "config_host.h"
#include "daos_server.h"
#include "harness/engine_version.h"
#include "harness/launch.h"
#include "harness/nvme_conf.h"
#include "ms_upstream.h"
#include "security/check.h"
#include "server/host/steps.h"
#include "server/revocation/local.h"

const struct cli_option ds_config_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    CLI_OPTIONS_END,
};
const struct cli_option ds_config_check_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    {.long_name = "with-hardware",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_config_check_args, with_hardware),
     .help      = "Look at this host, too: interfaces, memory, settings of the kernel, devices"},
    CLI_OPTIONS_END,
};

int
ds_error_from_fault(struct cli_error *e, int err, const struct fault *f)
{
	if (fault_is_coded(f))
		return cli_error_from_fault(e, err, f);
	(void)cli_error_set(e, err, "%s", f->set ? f->description : strerror(-err));
	if (f->set && fault_has_resolution(f)) {
		free(e->resolution);
		e->resolution = strdup(f->resolution);
	}
	return err;
}

static int
find_config(const struct ds_config_args *args, char **ret, struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int          r;

	if (args->ignore_config)
		return cli_error_set(e, -EINVAL,
				     "this command needs a configuration: remove --ignore-config");
	r = cfg_server_find(args->config, ret, &f);
	if (r == 0)
		return 0;
	(void)ds_error_from_fault(e, r, &f);
	if (args->config != NULL)
		cli_error_wrap(e, "failed to load config from %s", args->config);
	return r;
}

void
ds_tell_problems(const struct cfg_problems *problems, int err, struct cli_error *e)
{
	_cleanup_(freep) char *text = NULL;
	struct fault           f    = FAULT_INIT;

	/* up to the first error, where upstream stops looking */
	for (size_t i = 0; i < problems->n && problems->v[i].severity == CFG_NOTICE; i++)
		log_notice("%s", problems->v[i].fault.description);
	if (err == 0)
		return;
	text = cfg_problems_summary(problems, &f);
	(void)cli_error_set(e, err, "%s", text == NULL ? strerror(-err) : text);
	if (text != NULL && fault_has_resolution(&f)) {
		char line[700];

		free(e->resolution);
		e->resolution =
		    strdup(fault_is_coded(&f) ? fault_format_resolution(&f, line, sizeof(line))
					      : f.resolution);
	}
}

static int
load(const char *path, struct cfg_server **ret, struct cli_error *e)
{
	struct cfg_problems problems = CFG_PROBLEMS_INIT;
	int                 r        = cfg_server_load(path, ret, &problems);

	ds_tell_problems(&problems, r, e);
	if (r == 0)
		log_info("DAOS Server config loaded from %s", path);
	cfg_problems_fini(&problems);
	return r;
}

int
ds_load_config(const struct ds_config_args *args, struct cfg_server **ret, struct cli_error *e)
{
	_cleanup_(freep) char *path = NULL;
	int                    r    = find_config(args, &path, e);

	return r < 0 ? r : load(path, ret, e);
}

int
ds_load_config_if_any(const struct ds_config_args *args, struct cfg_server **ret,
		      struct cli_error *e)
{
	_cleanup_(freep) char *path = NULL;

	*ret = NULL;
	if (args->ignore_config && args->config != NULL)
		log_notice("--config has no effect with --ignore-config");
	if (args->ignore_config)
		return 0;
	if (args->config == NULL && cfg_server_find(NULL, &path, NULL) == -ENOENT) {
		log_info("DAOS Server config loaded from built-in defaults");
		return 0;
	}
	return ds_load_config(args, ret, e);
}

struct certificate_check {
	const struct cfg_server *cfg;
	struct cfg_problems     *problems;
	bool                     this_host; /* false: the files may be on another host */
	bool                     incomplete;
	int                      error;
};

static void
add_certificate_problem(enum sec_problem kind, const char *key, const struct fault *f, void *arg)
{
	struct certificate_check *c        = arg;
	enum cfg_severity         severity = CFG_NOTICE;
	char                      path[64];

	if (kind == SEC_PROBLEM_INACCESSIBLE && !c->this_host) {
		c->incomplete = true;
	} else if (kind != SEC_PROBLEM_NOTICE) {
		severity = CFG_ERROR;
		c->error = -EINVAL;
	}
	(void)snprintf(path, sizeof(path), "transport_config.%s", key);
	if (cfg_problems_add_at(c->problems, c->cfg->source, path, severity, f) < 0)
		c->error = -ENOMEM;
}

static void
check_certificates(struct certificate_check *c)
{
	struct fault f = FAULT_INIT;

	sec_tls_check(&c->cfg->transport_config, add_certificate_problem, c);
	if (srv_revocation_check_file(c->cfg, c->cfg->transport_config.cert, &f) < 0)
		add_certificate_problem(SEC_PROBLEM_INVALID, "cert", &f, c);
}

/* Adds an error for each engine program of this host that is not 2.8, and a notice for a doubtful one. */
static int
check_engine_versions(const struct cfg_server *cfg, struct cfg_problems *problems)
{
	_cleanup_(freep) char *self     = realpath("/proc/self/exe", NULL);
	_cleanup_(freep) char *previous = NULL;
	int                    r        = 0;

	for (size_t i = 0; i < cfg->n_engines; i++) {
		const struct cfg_engine *engine  = &cfg->engines[i];
		_cleanup_(freep) char   *program = NULL;
		struct fault             f       = FAULT_INIT;
		char                     key[64] = "engine_path";
		enum har_engine_version  version;

		/* only --with-hardware requires the program */
		if (har_launch_find_binary(cfg, engine, self, getenv("PATH"), &program, NULL) < 0 ||
		    str_eq(program, previous))
			continue;
		free(previous);
		previous = TAKE_PTR(program);
		version  = har_engine_version_of_file(previous, &f);
		if (version == HAR_ENGINE_VERSION_SUPPORTED)
			continue;
		if (version == HAR_ENGINE_VERSION_REFUSED)
			r = -EINVAL;
		if (!str_empty(engine->engine_path))
			(void)snprintf(key, sizeof(key), "engines[%zu].engine_path", i);
		if (cfg_problems_add_at(problems, cfg->source, key,
					version == HAR_ENGINE_VERSION_REFUSED ? CFG_ERROR : CFG_NOTICE,
					&f) < 0)
			return -ENOMEM;
	}
	return r;
}

/* Adds an error for each daos_nvme.conf that the site maintains, and that its engine would refuse. */
static int
check_kept_nvme_confs(const struct cfg_server *cfg, struct cfg_problems *problems)
{
	_cleanup_(freep) char *self = realpath("/proc/self/exe", NULL);
	int                    r    = 0;

	for (unsigned i = 0; r == 0 && i < cfg->n_engines; i++) {
		_cleanup_(freep) char *program = NULL;
		struct fault           f       = FAULT_INIT;

		if (har_launch_find_binary(cfg, &cfg->engines[i], self, getenv("PATH"), &program,
					   NULL) == 0 &&
		    har_nvme_conf_predict(cfg, i, program, &f) < 0)
			r = cfg_problems_add_at(problems, cfg->source,
						"control_metadata.allow_spdk_conf_override",
						CFG_ERROR, &f);
	}
	return r;
}

static int
check_volatile_drives(const struct cfg_server *cfg, struct cfg_problems *problems)
{
	const char  *notice = cfg_volatile_drives_notice(cfg, har_launch_is_embedded);
	struct fault f      = FAULT_INIT;

	if (notice == NULL)
		return 0;
	(void)fault_plain(&f, -EINVAL, "%s", notice);
	return cfg_problems_add_at(problems, cfg->source, "engines", CFG_NOTICE, &f);
}

/*
 * All problems at once on standard error, the verdict as exit code. Nothing is started and nothing
 * written.
 */
int
ds_config_check(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_config_check_args *a        = args;
	_cleanup_(freep) char             *path     = NULL;
	_cleanup_(freep) char             *text     = NULL;
	struct cfg_problems                problems = CFG_PROBLEMS_INIT;
	struct cfg_server                 *cfg      = NULL;
	struct certificate_check certs = {.problems = &problems, .this_host = a->with_hardware};
	bool                     host_differs = false;
	size_t                   n_before;
	int                      r;

	r = find_config(&a->config, &path, e);
	if (r < 0)
		return r;
	r = cfg_server_check(path, &cfg, &problems);
	if (r == 0) {
		certs.cfg = cfg;
		check_certificates(&certs);
		r = check_engine_versions(cfg, &problems);
		r = check_kept_nvme_confs(cfg, &problems) ?: r;
		r = check_volatile_drives(cfg, &problems) ?: r;
		r = certs.error < 0 ? certs.error : r;
		n_before     = problems.n;
		r            = ds_check_engine_faults(cfg, &problems) ?: r;
		r            = srv_check_resources(cfg, a->with_hardware, &problems) ?: r;
		if (a->with_hardware)
			r = ds_check_ports(cfg, &problems) ?: r;
		host_differs = problems.n > n_before;
		if (r == 0 && problems.n_errors > 0)
			r = -EINVAL;
	}
	text = cfg_problems_print(&problems);
	if (text == NULL && r != -ENOMEM)
		r = -ENOMEM;
	if (text != NULL)
		(void)marks_fputs(text, stderr);
	if (r < 0)
		(void)cli_error_set(e, r, "%s: %zu problem%s found", path, problems.n_errors,
				    problems.n_errors == 1 ? "" : "s");
	if (cfg != NULL && a->with_hardware) {
		int hardware = ds_check_hardware(path, cfg, r == 0, e);
		int takeover = ds_preview_takeover(cfg, e);

		r = hardware < 0 ? hardware : r;
		r = takeover < 0 ? takeover : r;
	}
	if (r == 0)
		(void)printf("%s: no problems found%s\n", path,
			     certs.incomplete ? ", but not all certificate files could be read"
			     : host_differs   ? " in the file, but see the notices about this host"
					      : "");
	(void)cfg_server_free(cfg);
	cfg_problems_fini(&problems);
	return r;
}

int
ds_config_sample(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(freep) char *text = NULL;
	int                    r    = cfg_server_sample(&text);

	if (r < 0)
		return r;
	if (fputs(text, stdout) == EOF || fflush(stdout) == EOF)
		return cli_error_set(e, -EIO, "cannot write the sample: %s", strerror(errno));
	return 0;
}
