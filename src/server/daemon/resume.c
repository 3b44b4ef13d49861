/* Takes over from the state that the previous program left. The way back is in fallback.c. */
#include "server/daemon/resume_private.h"

#include <string.h>
#include <unistd.h>

#include "common/inherit.h"
#include "common/stray_signals.h"
#include "common/thread_guard.h"
#include "harness/embedded.h"
#include "security/security.h"
#include "server/daemon/fallback.h"
#include "server/daemon/recovery.h"
#include "server/db/handover.h"
#include "server/engines/handover.h"
#include "server/eventlog/handover.h"
#include "server/health/handover.h"
#include "server/exporter/export.h"
#include "server/host/orphans.h"
#include "server/host/preflight.h"
#include "server/revocation/local.h"

int
srv_resume_open(int state_fd, struct srv_resume **ret, struct fault *f)
{
	struct srv_resume *r   = calloc(1, sizeof(*r));
	int                err = r == NULL ? -ENOMEM : srv_handover_read(state_fd, &r->state, f);

	if (err < 0)
		free(r);
	else
		*ret = r;
	return err;
}

int
srv_resume_begin(char *const *argv, struct srv_resume **ret, struct fault *f)
{
	_cleanup_(closep) int fd = -EBADF;
	bool                  after_crash;
	int                   err;

	signal_ignore_stray(); /* SIGUSR1 and SIGUSR2 are meant for the engines */
	thread_guard_enable();
	inherit_init();
	fd = inherit_claim(SRV_FD_STATE);
	if (fd == -ENOENT) {
		*ret = NULL;
		return 0;
	}
	after_crash = srv_recovery_begin(argv);
	if (!after_crash)
		srv_fallback_arm(argv);
	err = srv_resume_open(fd, ret, f);
	if (err < 0)
		return err;
	(*ret)->after_crash = after_crash;
	if (!after_crash)
		srv_fallback_reason((*ret)->failure, sizeof((*ret)->failure));
	return 0;
}

struct srv_resume *
srv_resume_free(struct srv_resume *r)
{
	if (r != NULL)
		handover__state__free_unpacked(r->state, NULL);
	free(r);
	return NULL;
}

const char *
srv_resume_program(const struct srv_resume *r)
{
	return r->state->program;
}

const char *
srv_resume_executable(const struct srv_resume *r)
{
	return r->state->executable;
}

const char *
srv_resume_failure(const struct srv_resume *r)
{
	return str_empty(r->failure) ? NULL : r->failure;
}

bool
srv_resume_is_same_program(const struct srv_resume *r)
{
	return r->after_crash || srv_resume_failure(r) != NULL;
}

unsigned
srv_resume_stopped_engines(const struct srv_resume *r)
{
	unsigned stopped = 0;

	for (size_t i = 0; i < MIN(r->state->n_engines, (size_t)HAR_INSTANCES_MAX); i++)
		if (r->state->engines[i]->process == NULL)
			stopped |= 1U << i;
	return stopped;
}

int
srv_resume_load_config(const struct srv_resume *r, struct cfg_server **ret, struct fault *f)
{
	const Handover__State *state    = r->state;
	const char            *text     = (const char *)state->config_text.data;
	struct cfg_problems    problems = CFG_PROBLEMS_INIT;
	int err = cfg_server_load_text(state->config_path, text != NULL ? text : "",
				       state->config_text.len, ret, &problems);

	if (err < 0) {
		struct fault           first   = FAULT_INIT;
		_cleanup_(freep) char *summary = cfg_problems_summary(&problems, &first);

		(void)fault_plain(f, err,
				  "the configuration of the running server cannot be read: %s",
				  summary != NULL ? summary : strerror(-err));
	} else {
		(*ret)->path = strdup(state->config_path); /* without it, helpers use the default */
	}
	cfg_problems_fini(&problems);
	return err;
}

/* The host's name is read at a start only, also by a program of fault_cb. */
static int
find_fault_domain(const struct srv_resume *r, struct srv_host *host, struct fault *f)
{
	struct cfg_server *before = NULL;
	int                err    = srv_resume_load_config(r, &before, f);
	bool               is_edited;

	if (err < 0)
		return err;
	is_edited = !str_eq(before->fault_path ?: "", host->cfg->fault_path ?: "") ||
		    !str_eq(before->fault_cb ?: "", host->cfg->fault_cb ?: "");
	(void)cfg_server_free(before); /* always NULL */
	if (is_edited)
		return srv_prepare_fault_domain(host->cfg, host->hostname, &host->fault_domain, f);
	host->fault_domain = strdup(r->state->identity->fault_domain);
	return host->fault_domain == NULL ? -ENOMEM : 0;
}

/* The checks of fabric and devices are left out: they concern the start of engines. */
int
srv_resume_prepare_host(const struct srv_resume *r, struct srv_host *host, struct fault *f)
{
	int err = hw_netifs_read(NULL, &host->ifs);

	if (err == 0 && gethostname(host->hostname, sizeof(host->hostname) - 1) < 0)
		err = -errno;
	(void)marks_defuse(host->hostname);
	if (err == 0)
		err = srv_prepare_config(host->cfg, &host->ifs, false, f);
	if (err == 0 && r->state->start_anew) /* it would prepare drives, and perhaps format them */
		err = srv_check_orphaned_helpers(f);
	if (err == 0 && srv_resume_is_same_program(r)) {
		host->fault_domain = strdup(r->state->identity->fault_domain);
		return host->fault_domain == NULL ? -ENOMEM
						  : srv_handover_restore_net(r->state, &host->net);
	}
	if (err == 0)
		err = find_fault_domain(r, host, f);
	if (err == 0)
		err = srv_net_init(&host->net, host->cfg, &host->ifs, f);
	return err < 0 ? err : srv_handover_check_identity(r->state, host, f);
}

/* A start only logs a port that is in use, but a reexec would give up the working one for it. */
static int
check_telemetry_port(const struct srv_resume *r, const struct srv_host *host, struct fault *f)
{
	struct cfg_server *before = NULL;
	int                err    = srv_resume_load_config(r, &before, f);

	if (err == 0 && before->telemetry_port != host->cfg->telemetry_port)
		err = srv_export_check_port(host, f);
	(void)cfg_server_free(before); /* always NULL */
	return err;
}

int
srv_resume_check(const struct srv_resume *r, struct cfg_server *cfg, struct fault *f)
{
	struct srv_host host = {.cfg = cfg};
	struct sec_tls *tls  = NULL;
	int             err  = srv_resume_prepare_host(r, &host, f);

	if (err == 0)
		err = sec_tls_load(&cfg->transport_config, SEC_ROLE_SERVER, &tls, f);
	if (err == 0)
		err = srv_revocation_check_file(cfg, cfg->transport_config.cert, f);
	if (err == 0)
		err = check_telemetry_port(r, &host, f);
	(void)sec_tls_free(tls); /* always NULL */
	srv_net_fini(&host.net);
	hw_netifs_fini(&host.ifs);
	free(host.fault_domain);
	return err;
}

int
srv_resume_modules(const struct srv_resume *r, struct srv_modules *m, struct fault *f)
{
	Handover__Database database = *r->state->database;
	int                err      = srv_engines_restore(m->engines, r->state, f);

	if (err < 0)
		return err;
	srv_ctl_resume(m->ctl);
	srv_eventlog_restore(m->eventlog, r->state);
	srv_health_restore(m->health, r->state);
	if (r->after_crash)
		database.serving = false; /* it is compared with the others, as after a restart */
	if (database.mounted && r->state->n_engines > 0) /* opening the database needs space */
		har_embedded_make_room(har_harness_get(srv_engines_harness(m->engines), 0));
	err = srv_db_restore(m->database, &database, f);
	/* Going back helps only if the previous program could use the database. */
	if (err < 0 && (!database.serving || srv_resume_is_same_program(r))) {
		*f  = (struct fault)FAULT_INIT;
		err = 0;
	}
	return err;
}
