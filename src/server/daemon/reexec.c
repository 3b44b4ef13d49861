/*
 * One request at a time, from the command's connection to the last reply. The connection survives
 * the exec, so the new program reports the outcome. A timer drives the phases.
 */
#include "server/daemon/reexec_private.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/inherit.h"
#include "common/log.h"
#include "harness/harness.h"
#include "server/daemon/reexec_socket.h"
#include "server/daemon/resume_private.h"
#include "server/db/handover.h"
#include "server/host/failures.h"

#define QUICK_TICK_MS   2 /* while clients wait */
#define SLOW_TICK_MS    10
#define ACCEPT_RETRY_MS 1000
#define REQUEST_MS      5000
#define SERVING_MS      30000

void
srv_reexec_set_phase(struct srv_reexec *x, enum srv_reexec_phase phase)
{
	uint64_t tick_ms = phase >= SRV_REEXEC_DRAINING ? QUICK_TICK_MS : SLOW_TICK_MS;

	log_debug("reexec: phase %d -> %d", x->phase, phase);
	x->phase    = phase;
	x->phase_ms = loop_now_ms(x->loop);
	loop_timer_start(x->tick, 0, phase == SRV_REEXEC_IDLE ? 0 : tick_ms);
}

static bool
is_recovering(const struct srv_reexec *x)
{
	return x->phase == SRV_REEXEC_RESUMING && x->deps.opts->resume->after_crash;
}

static void
finish(struct srv_reexec *x)
{
	srv_reexec_pause_changes(x, false);
	srv_warmup_end(&x->warmup);
	srv_contact_reset(&x->contact);
	srv_reexec_check_fini(&x->check);
	closep(&x->requester_fd);
	srv_reexec_set_phase(x, SRV_REEXEC_IDLE);
}

static void
fail(struct srv_reexec *x, const struct fault *f)
{
	log_error("%s", f->description);
	srv_eventlog_note(x->deps.modules->eventlog, "server_reexec_failed", SRV_SEV_WARNING, "%s",
			  f->description);
	srv_reexec_reply_failure(x->requester_fd, f);
	finish(x);
}

void
srv_reexec_refuse(struct srv_reexec *x, const struct fault *cause)
{
	struct fault f = *cause;

	fault_wrap(&f, "daos_server was not replaced and keeps running");
	fail(x, &f);
}

bool
srv_reexec_is_abandoned(const struct srv_reexec *x)
{
	struct pollfd peer = {.fd = x->requester_fd};

	return poll(&peer, 1, 0) > 0;
}

/* ---- the request ---- */

static bool
is_same_file(const char *a, const char *b)
{
	struct stat st_a;
	struct stat st_b;

	return stat(a, &st_a) == 0 && stat(b, &st_b) == 0 && st_a.st_dev == st_b.st_dev &&
	       st_a.st_ino == st_b.st_ino;
}

static void
begin(struct srv_reexec *x, const Handover__Request *request)
{
	const struct srv_opts *opts = x->deps.opts;
	struct fault           f    = FAULT_INIT;
	char                   text[1024];

	if (!str_empty(request->config_path) &&
	    !is_same_file(request->config_path, opts->config_path)) {
		(void)fault_plain(&f, -EINVAL, "its configuration file is %s, not %s",
				  opts->config_path, request->config_path);
		fault_resolve(&f, "make the changes in %s and name that file with -o",
			      opts->config_path);
		srv_reexec_refuse(x, &f);
		return;
	}
	x->timeout_s    = request->timeout_s;
	x->deadline_ms  = 0;
	x->paused_ms    = 0;
	x->awaits_files = false;
	x->obstacle[0]  = '\0';
	log_info("reexec as %s was requested", opts->program);
	(void)snprintf(text, sizeof(text), "Checking %s with %s", opts->program, opts->config_path);
	srv_reexec_reply_progress(x->requester_fd, text);
	srv_reexec_start_check(x);
}

static void
read_request(struct srv_reexec *x)
{
	uint8_t            data[SRV_REEXEC_MESSAGE_BYTES];
	ssize_t            n = recv(x->requester_fd, data, sizeof(data), MSG_DONTWAIT);
	Handover__Request *request;

	if (n < 0 && errno == EAGAIN && loop_now_ms(x->loop) < x->phase_ms + REQUEST_MS)
		return;
	request = n > 0 ? handover__request__unpack(NULL, (size_t)n, data) : NULL;
	if (request == NULL) {
		finish(x);
		return;
	}
	begin(x, request);
	handover__request__free_unpacked(request, NULL);
}

static void
on_connection(struct loop_fd *w, int listen_fd, int events, int error, void *arg)
{
	struct srv_reexec    *x  = arg;
	_cleanup_(closep) int fd = accept4(listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct fault          f  = FAULT_INIT;

	if (fd < 0) {
		if (errno == EAGAIN)
			return;
		(void)loop_fd_want(w, 0); /* out of descriptors: an idle tick accepts again */
		if (x->phase == SRV_REEXEC_IDLE)
			loop_timer_start(x->tick, ACCEPT_RETRY_MS, 0);
	} else if (!srv_reexec_peer_is_allowed(fd)) {
		(void)fault_plain(&f, -EACCES,
				  "only root and the server's user may ask for a reexec");
		srv_reexec_reply_failure(fd, &f);
	} else if (is_recovering(x)) {
		(void)fault_plain(&f, -EBUSY, "the server is recovering from a crash");
		fault_resolve(&f, "repeat the command in a few seconds");
		srv_reexec_reply_failure(fd, &f);
	} else if (x->phase != SRV_REEXEC_IDLE) {
		(void)fault_plain(&f, -EBUSY, "another reexec of this server is in progress");
		fault_resolve(&f, "wait for it to end, then repeat the command");
		srv_reexec_reply_failure(fd, &f);
	} else {
		x->requester_fd = TAKE_FD(fd);
		srv_reexec_set_phase(x, SRV_REEXEC_READING);
	}
}

/* ---- after the exec ---- */

static void
report_success(struct srv_reexec *x)
{
	const Handover__State    *state   = x->deps.opts->resume->state;
	const struct har_harness *harness = srv_engines_harness(x->deps.modules->engines);
	struct strbuf             text    = STRBUF_INIT;
	size_t                    running = 0;

	for (size_t i = 0; i < state->n_engines; i++)
		running += har_instance_state(har_harness_get(harness, i)) == HAR_STATE_READY;
	strbuf_addf(&text, "daos_server (pid %d) now runs %s; %zu of %zu engines are running",
		    (int)getpid(), x->deps.opts->executable, running, state->n_engines);
	for (size_t i = 0; i < state->n_engines; i++) {
		const Handover__Process *before = state->engines[i]->process;

		if (before != NULL && har_instance_pid(har_harness_get(harness, i)) != before->pid)
			strbuf_addf(&text, "; engine %zu exited meanwhile", i);
		else if (before != NULL &&
			 har_instance_state(har_harness_get(harness, i)) != HAR_STATE_READY)
			strbuf_addf(&text, "; engine %zu is joining", i);
	}
	log_notice("%s", strbuf_str(&text));
	srv_eventlog_note(x->deps.modules->eventlog, "server_reexec", SRV_SEV_NOTICE, "%s",
			  strbuf_str(&text));
	srv_reexec_reply_done(x->requester_fd, strbuf_str(&text));
	strbuf_fini(&text);
	finish(x);
}

/* A host without a rank may belong to a system that has not been formatted yet. */
static bool
has_rank(const struct srv_reexec *x)
{
	const struct har_harness *harness = srv_engines_harness(x->deps.modules->engines);

	for (size_t i = 0; i < har_harness_count(harness); i++)
		if (har_instance_rank(har_harness_get(harness, i)) != DAOS_RANK_NIL)
			return true;
	return false;
}

/* For a host whose own replica does not prove that the other servers accept it. */
static void
await_contact(struct srv_reexec *x)
{
	struct fault f = FAULT_INIT;

	srv_warmup_end(&x->warmup);
	if (!srv_contact_poll(&x->contact, x->deps.client) &&
	    loop_now_ms(x->loop) < x->phase_ms + SERVING_MS)
		return;
	if (x->contact.made) {
		report_success(x);
		return;
	}
	(void)fault_plain(&f, -EHOSTUNREACH,
			  "daos_server was replaced, but cannot call the management service: %s",
			  x->contact.failure);
	fault_resolve(
	    &f,
	    "check the replicas: " CMD(
		"dmg system health") "; if the new program, configuration or certificates are the "
				     "cause, restore the previous ones and repeat the command");
	fail(x, &f);
}

static void
await_service(struct srv_reexec *x)
{
	const struct srv_resume *resume = x->deps.opts->resume;
	uint64_t                 now    = loop_now_ms(x->loop);
	bool                     serves =
	    !resume->state->database->serving || srv_db_is_serving(x->deps.modules->database);
	struct fault f = FAULT_INIT;

	x->found_no_leader = !serves;
	x->resumed_index   = resume->state->database->applied_index;
	/* In the first round the loop has not yet seen the engines that exited meanwhile. */
	if (now < x->phase_ms + QUICK_TICK_MS || (!serves && now < x->phase_ms + SERVING_MS)) {
		srv_warmup_advance(&x->warmup, now);
	} else if (srv_resume_failure(resume) != NULL) {
		(void)fault_plain(&f, -EIO,
				  "the new program could not take over, so the previous one runs "
				  "again: %s",
				  srv_resume_failure(resume));
		srv_failure_set(SRV_FAILURE_REEXEC, f.description);
		fail(x, &f);
	} else if (!serves) {
		(void)fault_plain(&f, -ETIMEDOUT,
				  "daos_server was replaced, but its replica has found no leader "
				  "within %d s",
				  SERVING_MS / 1000);
		fault_resolve(
		    &f,
		    "check the replicas: " CMD(
			"dmg system health") "; if the new program or configuration is the cause, "
					     "restore the previous one and repeat the command");
		fail(x, &f);
	} else if (!resume->state->database->serving && has_rank(x)) {
		await_contact(x);
	} else {
		report_success(x);
	}
}

/* After a crash, only the warm-up remains to be done. */
static void
await_recovery(struct srv_reexec *x)
{
	srv_warmup_advance(&x->warmup, loop_now_ms(x->loop));
	if (!x->deps.opts->resume->state->database->serving ||
	    srv_db_is_serving(x->deps.modules->database) || x->warmup.drpc == NULL)
		finish(x);
}

static void
on_tick(struct loop_timer *t, void *arg)
{
	struct srv_reexec *x = arg;

	if (x->phase == SRV_REEXEC_READING)
		read_request(x);
	else if (is_recovering(x))
		await_recovery(x);
	else if (x->phase == SRV_REEXEC_RESUMING)
		await_service(x);
	else if (x->phase != SRV_REEXEC_IDLE)
		srv_reexec_step(x);
	else if (x->listen_watch != NULL)
		(void)loop_fd_want(x->listen_watch, LOOP_READABLE); /* it has worked before */
}

/* ---- lifetime ---- */

/* A server that cannot offer reexec still serves. */
static int
open_listener(struct srv_reexec *x)
{
	struct fault f = FAULT_INIT;
	int          r;

	x->listen_fd = srv_reexec_listen(x->deps.host->cfg->socket_dir, &f);
	if (x->listen_fd < 0) {
		log_notice(CMD_NAME("daos_server reexec") " is not available: %s",
			   f.set ? f.description : strerror(-x->listen_fd));
		return 0;
	}
	r = loop_fd_new(x->loop, x->listen_fd, on_connection, x, &x->listen_watch);
	return r < 0 ? r : loop_fd_want(x->listen_watch, LOOP_READABLE);
}

int
srv_reexec_new(const struct srv_reexec_deps *deps, struct srv_reexec **ret)
{
	struct srv_reexec *x = calloc(1, sizeof(*x));
	int                r;

	if (x == NULL)
		return -ENOMEM;
	x->deps         = *deps;
	x->loop         = deps->host->loop;
	x->listen_fd    = -EBADF;
	x->requester_fd = -EBADF;
	r               = loop_timer_new(x->loop, on_tick, x, &x->tick);
	if (r == 0)
		r = open_listener(x);
	if (r < 0) {
		srv_reexec_stop(x);
		free(x);
		return r;
	}
	if (deps->opts->resume != NULL) {
		x->requester_fd = inherit_claim(SRV_FD_REQUESTER);
		srv_warmup_start(&x->warmup, deps->drpc, loop_now_ms(x->loop));
		srv_reexec_set_phase(x, SRV_REEXEC_RESUMING);
	}
	*ret = x;
	return 0;
}

bool
srv_reexec_hold(struct srv_reexec *x, struct rpc_call *call)
{
	return srv_warmup_hold(&x->warmup, call);
}

void
srv_reexec_note_restart(struct srv_reexec *x)
{
	struct fault f = FAULT_INIT;

	if (x == NULL || x->phase == SRV_REEXEC_IDLE || is_recovering(x))
		return;
	(void)fault_plain(&f, -EAGAIN,
			  "the reexec was abandoned because daos_server starts over after an erase "
			  "or a late address");
	fault_resolve(&f, "repeat the command");
	fail(x, &f);
}

void
srv_reexec_stop(struct srv_reexec *x)
{
	struct fault f = FAULT_INIT;

	if (x == NULL)
		return;
	if (is_recovering(x))
		finish(x);
	if (x->phase != SRV_REEXEC_IDLE) {
		(void)fault_plain(&f, -ESHUTDOWN,
				  "the reexec was abandoned because daos_server is stopping");
		fail(x, &f);
	}
	x->tick         = loop_timer_free(x->tick);
	x->listen_watch = loop_fd_free(x->listen_watch);
	closep(&x->listen_fd);
	x->listen_fd = -EBADF; /* this function runs again at the exit */
}

struct srv_reexec *
srv_reexec_free(struct srv_reexec *x)
{
	free(x);
	return NULL;
}
