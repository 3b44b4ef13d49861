/*
 * Drives the state machine of boot.h: sends it events, carries out its actions, and wakes the requests
 * that wait for a transition. The privileged helper prepares hugepages, drivers and permissions.
 * Emulated devices need hugepages when an engine uses SPDK.
 */
#include <assert.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "loop/job.h"
#include "server/ctl/ctl_private.h"
#include "server/engines/engines.h"
#include "storage/absent.h"
#include "storage/drive_owner.h"
#include "storage/device.h"

/* ---- the preparation of the drives ---- */

struct preparation {
	struct srv_ctl *s;
	int             err;
	struct fault    f;
};

static bool
has_bdevs(const struct cfg_server *cfg)
{
	for (size_t i = 0; i < cfg->n_engines; i++) {
		if (cfg_engine_has_bdevs(&cfg->engines[i]))
			return true;
	}
	return false;
}

/* Before anything needs the hugepages that killed engines still hold. */
static void
clean_up(const struct stor_host *h)
{
	struct fault f = FAULT_INIT;
	char         text[1200];
	int          r = 0;

	for (unsigned i = 0; r == 0 && i < stor_host_n_engines(h); i++)
		r = stor_engine_clean(h, i, &f);
	if (r < 0)
		log_error("what killed engines left is not cleaned up: %s",
			  f.set ? fault_format(&f, text, sizeof(text)) : strerror(-r));
}

static void
prepare_work(void *arg)
{
	struct preparation *p = arg;

	clean_up(p->s->storage);
	p->err = stor_nvme_prepare(p->s->storage, &p->f);
}

/* The start goes on without it: an engine, or a scan, says what it cannot do. */
static void
prepare_done(void *arg)
{
	struct preparation *p = arg;
	char                text[1200];

	if (p->err < 0)
		log_error("NVMe drives are not prepared: %s",
			  p->f.set ? fault_format(&p->f, text, sizeof(text)) : strerror(-p->err));
	srv_startup_send(p->s, SRV_BOOT_DRIVES_DONE);
	free(p);
}

/* Returns whether drives need preparation. */
static bool
select_driver(struct srv_ctl *s)
{
	if (s->cfg->disable_hugepages || !has_bdevs(s->cfg))
		return false;
	if (har_harness_uses_spdk(s->harness))
		stor_host_set_spdk(s->storage);
	return true;
}

/* Returns whether prepare_done() will run. */
static bool
prepare_start(struct srv_ctl *s)
{
	struct preparation *p;
	int                 r;

	if (!select_driver(s))
		return false;
	p = calloc(1, sizeof(*p));
	if (p == NULL)
		return false;
	p->s = s;
	r    = loop_job_submit(s->loop, prepare_work, prepare_done, p);
	if (r < 0) {
		free(p);
		return false;
	}
	return true;
}

/* ---- requests that wait ---- */

enum srv_boot_verdict
srv_startup_admit(const struct srv_ctl *s, enum srv_boot_request request)
{
	struct srv_boot_engine engines[HAR_INSTANCES_MAX] = {0};
	size_t                 n                          = har_harness_count(s->harness);

	assert(n <= ARRAY_SIZE(engines));
	for (size_t k = 0; k < n; k++) {
		const struct har_instance *i = har_harness_get(s->harness, k);

		engines[k].state      = har_instance_state(i);
		engines[k].has_rank   = har_instance_rank(i) != DAOS_RANK_NIL;
		engines[k].has_drives = stor_uses_nvme(s->storage, (unsigned)k);
	}
	return srv_boot_admit(&s->boot, request, engines, n);
}

int
srv_ctl_await(struct srv_ctl *s, struct srv_ctl_waiter *w, enum srv_boot_request request,
	      struct srv_op *op)
{
	enum srv_boot_verdict   verdict = srv_startup_admit(s, request);
	struct srv_ctl_waiter **end;

	if (verdict != SRV_BOOT_WAIT)
		return SRV_STEP_NEXT;
	log_debug("%s waits to %s", op->type->name, op->step->name);
	for (end = &s->waiters; *end != NULL; end = &(*end)->next)
		assert(*end != w);
	*w   = (struct srv_ctl_waiter){.request = request, .op = op};
	*end = w;
	return SRV_STEP_WAIT;
}

int
srv_ctl_kill_engines(struct srv_ctl *s, struct srv_ctl_waiter *w, struct srv_op *op)
{
	for (unsigned k = 0; k < har_harness_count(s->harness); k++) {
		struct har_instance *i = har_harness_get(s->harness, k);

		srv_restart_forget(s->engines, k);
		(void)har_instance_stop(i, SIGKILL); /* It may have exited. */
	}
	return srv_ctl_await(s, w, SRV_BOOT_DESTROY_STORAGE, op);
}

void
srv_startup_cancel_wait(struct srv_ctl *s, struct srv_ctl_waiter *w)
{
	for (struct srv_ctl_waiter **at = &s->waiters; *at != NULL; at = &(*at)->next) {
		if (*at == w) {
			*at = w->next;
			return;
		}
	}
}

static void
startup_wake_waiters(struct srv_ctl *s)
{
	struct srv_ctl_waiter *w = s->waiters;

	while (w != NULL) {
		if (srv_startup_admit(s, w->request) == SRV_BOOT_WAIT) {
			w = w->next;
			continue;
		}
		srv_startup_cancel_wait(s, w);
		srv_op_on_done(w->op);
		w = s->waiters; /* The operation may have changed the list and the state. */
	}
}

static void
startup_engine_changed(struct har_instance *i, enum har_state from, enum har_state to, void *arg)
{
	startup_wake_waiters(arg);
}

/* ---- events ---- */

static enum srv_boot_action
startup_step(struct srv_ctl *s, enum srv_boot_event event)
{
	struct srv_boot      before = s->boot;
	enum srv_boot_action action = srv_boot_step(&s->boot, event);

	if (s->boot.phase != before.phase || s->boot.owner != before.owner)
		log_debug("the host's state has changed: phase=%s storage_owner=%s",
			  srv_boot_phase_name(s->boot.phase), srv_boot_owner_name(s->boot.owner));
	return action;
}

void
srv_startup_send(struct srv_ctl *s, enum srv_boot_event event)
{
	enum srv_boot_action action = startup_step(s, event);

	if (action == SRV_BOOT_DO_PREPARE) {
		bool is_preparing = prepare_start(s);

		if (is_preparing)
			return;
		action = startup_step(s, SRV_BOOT_DRIVES_DONE);
	}
	if (action == SRV_BOOT_DO_AUTO_FORMAT)
		srv_auto_format(s);
	else if (action == SRV_BOOT_DO_START_ENGINES)
		har_harness_start(s->harness);
	else
		assert(action == SRV_BOOT_DO_NOTHING);
	startup_wake_waiters(s);
}

void
srv_startup_fail(struct srv_ctl *s, int err, const struct fault *f)
{
	enum srv_boot_action action = startup_step(s, SRV_BOOT_AUTO_FORMAT_FAILED);

	assert(err < 0 && f->set);
	if (action == SRV_BOOT_DO_EXIT)
		s->on_fatal(err, f, s->arg);
	startup_wake_waiters(s);
}

/* No request waits for the storage to get an owner, so there is nobody to wake. */
int
srv_ctl_claim_storage(struct srv_ctl *s, enum srv_boot_event claim)
{
	enum srv_boot_action action = startup_step(s, claim);

	if (action == SRV_BOOT_DO_REFUSE)
		return -EBUSY;
	assert(action == SRV_BOOT_DO_NOTHING && s->boot.owner != SRV_OWNER_NONE);
	return 0;
}

void
srv_ctl_release_storage(struct srv_ctl *s)
{
	srv_startup_send(s, SRV_BOOT_OWNER_DONE);
}

void
srv_start_engines(struct srv_ctl *s)
{
	srv_startup_send(s, SRV_BOOT_LISTENING);
}

void
srv_ctl_resume(struct srv_ctl *s)
{
	(void)select_driver(s); /* they were prepared at the start */
	for (unsigned i = 0; i < stor_host_n_engines(s->storage); i++)
		stor_record_drives(s->storage, i); /* release 0.11.0 has not */
	/* After a crash during the boot, srv_start_engines() follows. */
	if (har_harness_is_started(s->harness))
		srv_startup_send(s, SRV_BOOT_HANDED_OVER);
}

void
srv_ctl_shut_down(struct srv_ctl *s)
{
	assert(s->host->stopping);
	srv_startup_send(s, SRV_BOOT_SHUTDOWN);
}

int
srv_startup_init(struct srv_ctl *s, bool auto_format)
{
	s->boot = (struct srv_boot){.has_auto_format = auto_format && s->cfg->n_engines > 0};
	return har_watch_add(s->harness, startup_engine_changed, s, &s->engine_watch);
}

void
srv_startup_fini(struct srv_ctl *s)
{
	s->engine_watch = har_watch_remove(s->engine_watch);
}
