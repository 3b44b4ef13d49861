/* Loading the configuration for a command, `config check` and `config sample`. */
#include <stdio.h>
#include <string.h>

#include "cli/warnings.h"
#include "common/escape.h"
#include "common/log.h"
#include "daos_agent.h"
#include "security/signer.h"

int
da_fail(struct cli_error *e, int err, const struct fault *f)
{
	return f->set ? cli_error_from_fault(e, err, f)
		      : cli_error_set(e, err, "%s", strerror(-err));
}

int
da_configure_log(const struct da_globals *g, const struct cfg_agent *cfg, const char *file,
		 struct cli_error *e)
{
	struct log_opts opts = {.level      = LOG_LEVEL_INFO,
				.file       = file,
				.terminal   = true,
				.quiet_info = g->json,
				.json       = g->json_logging};
	int             r;

	if (cfg != NULL && cfg->control_log_mask != LOG_LEVEL_DISABLED)
		opts.level = cfg->control_log_mask;
	if (g->debug)
		opts.level = LOG_LEVEL_TRACE;
	r = log_configure(&opts);
	if (r < 0)
		return cli_error_set(e, r, "cannot open log_file %s: %s",
				     opts.file != NULL ? opts.file : "", strerror(-r));
	return 0;
}

static int
override(char **key, const char *option)
{
	if (str_empty(option))
		return 0;
	free(*key);
	*key = strdup(option);
	return *key == NULL ? -ENOMEM : 0;
}

/*
 * Without a file, s->path stays NULL and the defaults apply, unless `needs_file`. Returns -EINVAL and
 * the like without setting `e` if the list says why.
 */
static int
load(struct da_setup *s, const struct da_globals *g, bool needs_file, struct cfg_problems *problems,
     struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int          r = cfg_agent_find(g->config_path, &s->path, &f);

	if (r == -ENOENT && !needs_file)
		r = cfg_agent_load_text("defaults", "", 0, &s->cfg, problems);
	else if (r == 0)
		r = cfg_agent_load(s->path, &s->cfg, problems);
	else
		return da_fail(e, r, &f);
	if (r == 0)
		r = override(&s->cfg->runtime_dir, g->runtime_dir);
	if (r == 0)
		r = override(&s->cfg->log_file, g->log_file);
	if (r < 0)
		return r;
	s->cfg->transport_config.allow_insecure |= g->insecure;
	r = agent_check_config(s->cfg, problems);
	return r == 0 && problems->n_errors > 0 ? -EINVAL : r;
}

static int
report_first_error(const struct cfg_problems *problems, int err, struct cli_error *e)
{
	const struct cfg_problem *first = cfg_problems_first_error(problems);
	_cleanup_(freep) char    *text  = cfg_problems_summary(problems, NULL);

	if (e->set)
		return err;
	if (first != NULL && first->stage == CFG_STAGE_DERIVE)
		(void)cli_error_set(e, err, "%s:%u: agent config validation failed: %s",
				    problems->file, first->line, first->fault.description);
	else
		(void)cli_error_set(e, err, "%s", text != NULL ? text : strerror(-err));
	cli_error_wrap(e, "failed to load agent configuration");
	return err;
}

/* A query prints nothing but its result on standard output. */
static int
start_log(const struct da_setup *s, const struct da_globals *g, enum da_purpose purpose,
	  struct cli_error *e)
{
	const char *file = purpose == DA_SERVICE ? s->cfg->log_file : g->log_file;
	int         r    = da_configure_log(g, s->cfg, purpose == DA_COLLECT ? NULL : file, e);

	if (r < 0 || purpose != DA_SERVICE)
		return r;
	if (str_empty(file))
		log_info("no control log file specified; logging to stdout");
	else
		log_info("daos_agent logging to file %s", file);
	return 0;
}

static int
set_up(struct da_setup *s, const struct da_globals *g, enum da_purpose purpose, struct cli_error *e)
{
	_cleanup_(cfg_problems_fini) struct cfg_problems problems = CFG_PROBLEMS_INIT;
	struct fault                                     f        = FAULT_INIT;
	int                                              r        = load(s, g, false, &problems, e);

	if (r < 0)
		return report_first_error(&problems, r, e);
	r = start_log(s, g, purpose, e);
	if (r == 0 && purpose == DA_SERVICE)
		r = da_check_host(s->cfg, CFG_NOTICE, &problems);
	if (r < 0)
		return r;
	for (size_t i = 0; i < problems.n; i++)
		log_notice("%s:%u: %s", problems.file, problems.v[i].line,
			   problems.v[i].fault.description);
	if (s->path == NULL)
		log_notice(
		    "found no daos_agent.yml, so the defaults apply; name one with --config-path");
	if (purpose == DA_COLLECT)
		return 0;
	r = sec_tls_load_agent(&s->cfg->transport_config, &s->tls, &f);
	if (r < 0) {
		(void)da_fail(e, r, &f);
		cli_error_wrap(e, "Unable to load Certificate Data");
		return r;
	}
	if (s->tls == NULL && purpose == DA_SERVICE)
		log_notice("TLS is off (allow_insecure): servers are not verified, and credentials "
			   "are not signed");
	if (s->path != NULL && purpose == DA_SERVICE)
		log_info("loaded agent config from path: %s", s->path);
	return 0;
}

int
da_setup_init(struct da_setup *s, struct cli_call *call, enum da_purpose purpose,
	      struct cli_error *e)
{
	int r = set_up(s, call->globals, purpose, e);

	call->wrote_json = r < 0; /* as in DAOS 2.8, these errors have no envelope */
	return r;
}

void
da_setup_fini(struct da_setup *s)
{
	s->tls = sec_tls_free(s->tls);
	s->cfg = cfg_agent_free(s->cfg);
	free(s->path);
}

struct check {
	const struct cfg_agent *cfg;
	struct cfg_problems    *problems;
	bool                    incomplete;
	int                     error;
};

/* A file that is missing or unreadable may be fine on the host, and for the user, of the agent. */
static void
add_certificate_problem(enum sec_problem kind, const char *key, const struct fault *f, void *arg)
{
	struct check *c = arg;
	char          path[64];

	c->incomplete = c->incomplete || kind == SEC_PROBLEM_INACCESSIBLE;
	(void)snprintf(path, sizeof(path), "transport_config.%s", key);
	if (cfg_problems_add_at(c->problems, c->cfg->source, path,
				kind == SEC_PROBLEM_INVALID ? CFG_ERROR : CFG_NOTICE, f) < 0)
		c->error = -ENOMEM;
}

int
da_config_check(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(cfg_problems_fini) struct cfg_problems problems = CFG_PROBLEMS_INIT;
	_cleanup_(da_setup_fini) struct da_setup         s        = {0};
	_cleanup_(strbuf_fini) struct strbuf             verdict  = STRBUF_INIT;
	_cleanup_(freep) char                           *text     = NULL;
	struct check                                     check    = {.problems = &problems};
	int r = load(&s, call->globals, true, &problems, e);

	if (e->set)
		return r;
	if (s.cfg != NULL) {
		check.cfg = s.cfg;
		sec_tls_check_agent(&s.cfg->transport_config, add_certificate_problem, &check);
		/* Whoever cannot read the certificates is not the agent's user on its host. */
		if (da_check_host(s.cfg, check.incomplete ? CFG_NOTICE : CFG_ERROR, &problems) < 0)
			return -ENOMEM;
	}
	text = cfg_problems_print(&problems);
	if (text == NULL || check.error < 0 || r == -ENOMEM)
		return -ENOMEM;
	cli_put_stderr(text);
	if (problems.n_errors > 0)
		return cli_error_set(e, -EINVAL, "%s: %zu problem%s found", s.path,
				     problems.n_errors, problems.n_errors == 1 ? "" : "s");
	cli_warnings_add_lines(text);
	escape_addf(&verdict, "%s: no problems found%s", s.path,
		    check.incomplete ? ", but not all certificate files could be read"
		    : problems.n > 0 ? " apart from the notices"
				     : "");
	cli_print(call, strbuf_str(&verdict));
	return r;
}

int
da_config_sample(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(freep) char *text = NULL;
	int                    r    = cfg_agent_sample(&text);

	if (r < 0)
		return r;
	if (call->json)
		return cli_error_set(e, -ENOTSUP, "config sample has no JSON output");
	if (fputs(text, stdout) == EOF || fflush(stdout) == EOF)
		return cli_error_set(e, -EIO, "cannot write the sample: %s", strerror(errno));
	return 0;
}
