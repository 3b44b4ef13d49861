/*
 * The loop avoids file systems that it knows to hang, but a hang can begin during any access. This
 * thread has probes of its own, which run only while the loop is silent or a stop signal is pending.
 */
#include "server/daemon/stall.h"

#include <pthread.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "common/log.h"
#include "common/log_queue.h"
#include "common/thread_guard.h"
#include "loop/job.h"
#include "rpc/stall.h"
#include "server/ctl/ctl.h"
#include "server/daemon/stop_signals.h"
#include "server/health/disk_set.h"
#include "server/host/host.h"

#define TICK_MS      1000
#define ACCEPT_MS    50
#define SILENT_TICKS 2 /* one tick may fall between two beats */
#define NS_PER_S     1000000000L

struct srv_stall {
	struct loop_timer   *beat;
	struct srv_disk_set *disks; /* the thread's */
	pthread_t            thread;
	pthread_cond_t       ended;
	pthread_mutex_t      lock; /* for the rest */

	struct srv_stall_deps deps; /* zero once it is detached */
	enum srv_disk_scope   scope;
	unsigned              silent_ticks;
	unsigned              stuck_ticks; /* silent, or with only short work left to wait for */
	bool                  is_refusing, is_running, is_draining;
};

static void
on_beat(struct loop_timer *timer, void *arg)
{
	struct srv_stall *s = arg;

	pthread_mutex_lock(&s->lock);
	s->scope = srv_ctl_is_formatting(s->deps.ctl) ? SRV_DISKS_BESIDE_FORMAT : SRV_DISKS_ALL;
	if (s->is_refusing)
		rpc_server_set_stalled(s->deps.rpc, NULL);
	s->is_refusing  = false;
	s->silent_ticks = 0;
	if (!s->is_draining || loop_has_jobs(s->deps.host->loop))
		s->stuck_ticks = 0;
	pthread_mutex_unlock(&s->lock);
}

/* With this code, clients of every release and upstream's turn to another replica. */
static void
refuse_calls(struct srv_stall *s, const char *paths)
{
	struct fault f = FAULT_INIT;

	(void)fault_set(&f, FAULT_CLIENT_CONNECTION_TIMED_OUT, "the server at %s is blocked: %s",
			s->deps.host->net.control_addr, paths);
	(void)snprintf(f.reason, sizeof(f.reason), "%.*s", (int)sizeof(f.reason) - 1, paths);
	fault_resolve(&f, "follow \"A disk hangs\" in docs/troubleshooting.md");
	rpc_server_set_stalled(s->deps.rpc, &f);
	if (!s->is_refusing)
		log_error("%s", f.description);
	s->is_refusing = true;
}

bool
srv_stall_ends_stop(enum srv_disk_weight hang, bool is_stuck)
{
	return hang == SRV_DISK_HOLDS_STORAGE || (hang == SRV_DISK_HOLDS_ACCESSES && is_stuck);
}

static void
tick(struct srv_stall *s)
{
	_cleanup_(strbuf_fini) struct strbuf paths     = STRBUF_INIT;
	bool                                 must_stop = srv_stop_signal_is_pending();
	bool                                 is_silent = ++s->silent_ticks > SILENT_TICKS;
	bool                                 is_stuck  = ++s->stuck_ticks > SILENT_TICKS;
	enum srv_disk_weight                 hang;

	(void)srv_disk_set_tick(s->disks, is_silent || must_stop ? s->scope : SRV_DISKS_NONE);
	hang = srv_disk_set_hang_weight(s->disks);
	if (hang == SRV_DISK_HOLDS_NOTHING)
		return;
	srv_disk_set_describe(s->disks, &paths);
	if (must_stop && srv_stall_ends_stop(hang, is_stuck)) {
		log_error("exiting without a clean shutdown: %s", strbuf_str(&paths));
		log_flush();
		_exit(EXIT_FAILURE);
	}
	if (is_silent && s->deps.rpc != NULL)
		refuse_calls(s, strbuf_str(&paths));
}

/* Releases the lock meanwhile. */
static void
wait_ms(struct srv_stall *s, long ms)
{
	struct timespec end = {0};

	(void)clock_gettime(CLOCK_MONOTONIC, &end); /* the clock exists */
	end.tv_nsec += ms * 1000000;
	end.tv_sec += end.tv_nsec / NS_PER_S;
	end.tv_nsec %= NS_PER_S;
	while (s->is_running &&
	       pthread_cond_clockwait(&s->ended, &s->lock, CLOCK_MONOTONIC, &end) == 0)
		;
}

static void *
watch(void *arg)
{
	struct srv_stall *s = arg;

	thread_guard();
	pthread_mutex_lock(&s->lock);
	while (s->is_running) {
		long left_ms = TICK_MS;

		tick(s);
		for (; s->is_refusing && left_ms > 0; left_ms -= ACCEPT_MS) {
			rpc_server_accept_stalled(s->deps.rpc);
			wait_ms(s, ACCEPT_MS);
		}
		wait_ms(s, left_ms);
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

int
srv_stall_new(const struct srv_stall_deps *deps, struct srv_stall **ret)
{
	struct srv_stall *s = malloc(sizeof(*s));
	int               r;

	if (s == NULL)
		return -ENOMEM;
	*s = (struct srv_stall){.deps = *deps, .scope = SRV_DISKS_ALL, .is_running = true};
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->ended, NULL);
	r = srv_disk_set_new(deps->host, deps->storage, NULL, &s->disks);
	if (r == 0)
		r = loop_timer_new(deps->host->loop, on_beat, s, &s->beat);
	if (r == 0)
		r = thread_start(&s->thread, watch, s);
	if (r < 0) {
		s->is_running = false;
		srv_stall_detach(s);
		(void)srv_stall_free(s);
		return r;
	}
	loop_timer_start(s->beat, 0, TICK_MS);
	*ret = s;
	return 0;
}

void
srv_stall_note_drain(struct srv_stall *s)
{
	pthread_mutex_lock(&s->lock);
	s->is_draining = true;
	pthread_mutex_unlock(&s->lock);
}

void
srv_stall_detach(struct srv_stall *s)
{
	if (s == NULL)
		return;
	s->beat = loop_timer_free(s->beat);
	pthread_mutex_lock(&s->lock);
	s->deps        = (struct srv_stall_deps){0};
	s->is_refusing = false;
	pthread_mutex_unlock(&s->lock);
}

struct srv_stall *
srv_stall_free(struct srv_stall *s)
{
	if (s == NULL)
		return NULL;
	if (s->is_running) {
		pthread_mutex_lock(&s->lock);
		s->is_running = false;
		pthread_cond_signal(&s->ended);
		pthread_mutex_unlock(&s->lock);
		(void)pthread_join(s->thread, NULL); /* it is joinable */
	}
	(void)srv_disk_set_free(s->disks);
	pthread_cond_destroy(&s->ended);
	pthread_mutex_destroy(&s->lock);
	free(s);
	return NULL;
}
