/*
 * A checkpoint is written when an engine changes its state or a format begins, and within a second
 * of any other change. One that is out of date is still safe: the harness knows its processes from
 * shared memory, and the database is opened as after a restart.
 */
#include "server/daemon/checkpoint.h"

#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/inherit.h"
#include "common/log.h"
#include "drpc/server_socket.h"
#include "harness/handover.h"
#include "rpc/listener.h"
#include "server/daemon/crash.h"
#include "server/daemon/recovery.h"
#include "server/daemon/reexec_private.h"
#include "server/daemon/watchdog.h"

struct srv_checkpoint {
	struct srv_reexec_deps   deps;
	const struct srv_reexec *reexec;
	struct har_harness      *harness;
	struct har_watch        *watch;
	struct loop_timer       *tick;
	uint32_t                 checksum; /* of the state that is armed; 0: write it again */
	bool                     failing;
	bool                     closed;
};

/* A shutdown closes all of these, and removes the Unix sockets. A recovery creates those again. */
static int
arm(const struct srv_checkpoint *c, int state)
{
	const struct srv_reexec_deps *d    = &c->deps;
	_cleanup_(closep) int         grpc = rpc_listener_dup(d->rpc);
	const struct {
		const char *name;
		int         fd;
		bool        lasts; /* until the shutdown */
	} offers[] = {
	    {SRV_FD_STATE, state, false},
	    {SRV_FD_LOCK, d->lock_fd, true},
	    {SRV_FD_GRPC, grpc, false},
	    {HAR_FD_MEMORY, har_harness_memory_fd(c->harness), true},
	    {SRV_FD_DRPC, c->closed ? -EBADF : drpc_server_listen_fd(d->drpc), true},
	    {SRV_FD_REEXEC, c->closed ? -EBADF : c->reexec->listen_fd, true},
	};
	int r = grpc < 0 ? grpc : har_harness_offer_pipes(c->harness);

	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(offers); i++)
		if (offers[i].fd >= 0)
			r = offers[i].lasts && !c->closed
				? inherit_offer_lasting(offers[i].name, offers[i].fd)
				: inherit_offer(offers[i].name, offers[i].fd);
	if (r == 0)
		r = srv_crash_arm(d->opts->argv);
	for (size_t i = 0; i < ARRAY_SIZE(offers); i++)
		inherit_withdraw(offers[i].name);
	har_harness_withdraw_pipes(c->harness);
	return r;
}

static void
write_if_changed(struct srv_checkpoint *c)
{
	const struct srv_reexec_deps *d = &c->deps;
	_cleanup_(closep) int         state =
	    srv_handover_write_checkpoint(d->opts, d->host, d->modules, c->closed, &c->checksum);
	int r = state < 0 ? state : arm(c, state);

	if (r == -EALREADY)
		return;
	if (r < 0)
		c->checksum = 0;
	if (r == -ESRCH) /* an engine has exited; its change of state follows */
		return;
	if (r < 0 && !c->failing)
		log_error("cannot save the state for the recovery from a crash: %s", strerror(-r));
	c->failing = r < 0;
}

void
srv_checkpoint_write(struct srv_checkpoint *c)
{
	if (c == NULL || c->closed)
		return;
	c->checksum = 0;
	write_if_changed(c);
	loop_timer_start(c->tick, 0, SRV_WATCHDOG_BEAT_MS); /* for what the caller changes next */
}

static void
on_engine_state(struct har_instance *i, enum har_state from, enum har_state to, void *arg)
{
	srv_checkpoint_write(arg);
}

static void
on_tick(struct loop_timer *t, void *arg)
{
	struct srv_checkpoint *c = arg;

	srv_watchdog_beat();
	srv_recovery_reap();
	if (!c->closed)
		write_if_changed(c);
}

/* A service usually cannot write to its working directory. */
static void
choose_core_dir(const struct cfg_server *cfg, struct srv_crash_note *note)
{
	_cleanup_(freep) char *log =
	    str_empty(cfg->control_log_file) ? NULL : strdup(cfg->control_log_file);
	const char *choices[] = {".", log != NULL ? dirname(log) : "", cfg->socket_dir};

	for (size_t i = 0; note != NULL && i < ARRAY_SIZE(choices); i++)
		if (access(choices[i], W_OK) == 0 && realpath(choices[i], note->core_dir) != NULL)
			return;
}

int
srv_checkpoint_new(const struct srv_reexec_deps *deps, const struct srv_reexec *reexec,
		   struct srv_checkpoint **ret, struct fault *f)
{
	struct srv_checkpoint *c = calloc(1, sizeof(*c));
	int                    r;

	if (c == NULL)
		return -ENOMEM;
	c->deps    = *deps;
	c->reexec  = reexec;
	c->harness = srv_engines_harness(deps->modules->engines);
	r          = loop_timer_new(deps->host->loop, on_tick, c, &c->tick);
	if (r == 0)
		r = har_watch_add(c->harness, on_engine_state, c, &c->watch);
	if (r == 0)
		r = srv_watchdog_start(f);
	if (r < 0) {
		(void)srv_checkpoint_free(c); /* always NULL */
		return r;
	}
	choose_core_dir(deps->host->cfg, srv_crash_note());
	srv_checkpoint_write(c);
	*ret = c;
	return 0;
}

void
srv_checkpoint_close(struct srv_checkpoint *c, bool again)
{
	if (c == NULL)
		return;
	c->closed   = true;
	c->checksum = 0;
	if (again)
		write_if_changed(c);
	if (c->checksum == 0)
		srv_crash_disarm();
}

struct srv_checkpoint *
srv_checkpoint_free(struct srv_checkpoint *c)
{
	if (c == NULL)
		return NULL;
	srv_watchdog_stop();
	(void)har_watch_remove(c->watch); /* always NULL */
	(void)loop_timer_free(c->tick);
	free(c);
	return NULL;
}
