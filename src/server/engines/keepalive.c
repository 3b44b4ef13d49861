/*
 * Turns TCP keep-alive on for the sockets of an engine with libfabric's tcp provider.
 *
 * A host that loses power closes no connection, and the provider never probes one. It then refuses
 * that host's next engine, because it still has the old connection. With keep-alive, the rebooted
 * kernel resets that connection. docs/engine-faults.md describes the defect.
 *
 * A connection with unacknowledged data is not probed, and TCP's next retransmission can be two minutes
 * away. So a pass resets such a connection once its peer has been silent for a minute.
 *
 * Accepted sockets inherit the option from their listener, but outgoing ones cannot. A timer repeats
 * the pass for some minutes after a report of a dead rank, and after the engine's start. After a
 * start, it also resets the connections that the engine has stopped reading (blocked.h).
 */
#include <dirent.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/log.h"
#include "common/str.h"
#include "harness/embedded.h"
#include "server/engines/connection.h"
#include "server/engines/engines_private.h"
#include "server/engines/pidfd.h"
#include "server/host/failures.h"

/*
 * A reset ends a stale connection, so silence need not. It takes 15 minutes of it, as long as TCP
 * retransmits data, and a shorter outage closes nothing. The peer's kernel answers the probes.
 */
#define IDLE_S     30
#define INTERVAL_S 10
#define PROBES     90
/* By then TCP has closed all connections to a dead host. */
#define OUTAGE_MS ((IDLE_S + INTERVAL_S * PROBES) * 1000ULL)
/* The default crt_timeout. An answered probe leaves at most IDLE_S of it before the outage. */
#define UNANSWERED_MS 60000

/* Peers reply within a crt_timeout, and Mercury tries to send a reply for two more minutes. */
#define WATCH_MS          300000
#define WATCH_INTERVAL_MS 5000

/* One pass over the sockets of an engine. */
struct pass {
	struct srv_engines *s;
	unsigned            idx;
	pid_t               pid;
	struct sockaddr_un  listener; /* the engine's, for dRPC */
	uint64_t            now_ms;
	bool                is_watched;
	struct srv_blocked  blocked;                 /* the engine's, while the pass runs */
	int                 n_blocked, n_unanswered; /* connections that were reset */
	int                 error;
};

/* ---- on a worker ---- */

static int
get_option(int fd, int name)
{
	int       value = 0;
	socklen_t len   = sizeof(value);

	return getsockopt(fd, SOL_SOCKET, name, &value, &len) == 0 ? value : 0;
}

static int
set_option(int fd, int level, int name, int value)
{
	return setsockopt(fd, level, name, &value, sizeof(value)) == 0 ? 0 : -errno;
}

/* Returns 1 for a TCP listener. The idle time comes last: only then does the past silence count. */
static int
protect_socket(struct pass *p, int pidfd, int number)
{
	_cleanup_(closep) int fd = srv_pidfd_getfd(pidfd, number);
	int                   r  = 0;

	if (fd < 0)
		return errno == EBADF ? 0 : -errno; /* the engine has closed it meanwhile */
	if (get_option(fd, SO_PROTOCOL) != IPPROTO_TCP)
		return 0;
	if (get_option(fd, SO_KEEPALIVE) == 0)
		r = set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, INTERVAL_S)
			?: set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, PROBES)
			?: set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1)
			?: set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, IDLE_S);
	if (r == 0 && srv_connection_is_unanswered(fd, UNANSWERED_MS)) {
		r = srv_connection_reset(fd);
		p->n_unanswered += r == 0;
	}
	return r ?: get_option(fd, SO_ACCEPTCONN) != 0;
}

/* Returns the number of the process's TCP listeners. */
static int
protect_process(struct pass *p, pid_t pid)
{
	_cleanup_(closep) int pidfd = srv_pidfd_open(pid);
	char                  path[32];
	DIR                  *dir;
	int                   listeners = 0;

	(void)snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	dir = pidfd >= 0 ? opendir(path) : NULL;
	if (dir == NULL)
		return -errno;
	for (const struct dirent *e; listeners >= 0 && (e = readdir(dir)) != NULL;) {
		char     target[sizeof("socket:")] = "";
		char     link[sizeof(path) + sizeof("/4294967295")];
		uint32_t number;
		int      r;

		if (str_to_u32(e->d_name, 10, &number) < 0)
			continue;
		(void)snprintf(link, sizeof(link), "%s/%u", path, number);
		if (readlink(link, target, sizeof(target) - 1) < 0)
			r = errno == ENOENT ? 0 : -errno;
		else
			r = str_eq(target, "socket:") ? protect_socket(p, pidfd, (int)number) : 0;
		listeners = r < 0 ? r : listeners + r;
	}
	(void)closedir(dir);
	return listeners;
}

/* Returns the pid of the process that listens there. */
static pid_t
find_owner(const struct sockaddr_un *listener)
{
	_cleanup_(closep) int fd =
	    socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct ucred peer;
	socklen_t    len = sizeof(peer);

	if (fd < 0 || connect(fd, (const struct sockaddr *)listener, sizeof(*listener)) != 0 ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0)
		return -errno;
	return peer.pid > 0 ? peer.pid : -ESRCH;
}

static void
run_pass(void *arg)
{
	struct pass *p   = arg;
	pid_t        pid = p->pid;
	int          r   = protect_process(p, pid);

	/* A process without a listener may be a wrapper around the engine. */
	if (r == 0) {
		pid = find_owner(&p->listener);
		r   = pid < 0 ? pid : protect_process(p, pid);
	}
	if (r > 0 && p->is_watched)
		r = p->n_blocked = srv_blocked_reset(&p->blocked, pid, p->now_ms);
	p->error =
	    r == -ESRCH || r == -ENOENT || r == -ECONNREFUSED ? 0 : MIN(r, 0); /* it has ended */
}

/* ---- on the loop ---- */

/* The embedded engine connects to no other, and its clients are on its own machine. */
static void
report(struct srv_engines *s)
{
	char text[256];

	for (unsigned i = 0; i < har_harness_count(s->harness); i++) {
		int error = s->keepalive[i].error;

		if (error == 0 || har_embedded_owns_storage(har_harness_get(s->harness, i)))
			continue;
		(void)snprintf(text, sizeof(text),
			       "the server cannot turn on TCP keep-alive for engine %u (%s), so "
			       "writes can hang after another host has lost power",
			       i, strerror(-error));
		if (!str_eq(text, srv_failure_text(SRV_FAILURE_KEEPALIVE)))
			srv_failure_log(SRV_FAILURE_KEEPALIVE, "%s", text);
		return;
	}
	srv_failure_clear(SRV_FAILURE_KEEPALIVE);
}

static void start_pass(struct srv_engines *s, unsigned idx);

static void
finish_pass(void *arg)
{
	_cleanup_(freep) struct pass *p = arg;
	struct srv_engines           *s = p->s;
	struct srv_keepalive         *k = &s->keepalive[p->idx];

	k->is_running = false;
	k->blocked    = p->blocked;
	if (s->harness == NULL) {
		srv_blocked_fini(&k->blocked);
		return;
	}
	if (p->n_blocked > 0)
		log_notice(
		    "engine %u had stopped reading %d of its connections, so they were reset",
		    p->idx, p->n_blocked);
	if (p->n_unanswered > 0)
		log_info("engine %u got no answer on %d of its connections, so they were reset",
			 p->idx, p->n_unanswered);
	if (har_instance_pid(har_harness_get(s->harness, p->idx)) == p->pid) {
		k->error = p->error;
		report(s);
	}
	if (k->is_due)
		start_pass(s, p->idx);
}

static void
start_pass(struct srv_engines *s, unsigned idx)
{
	const struct har_instance *engine = har_harness_get(s->harness, idx);
	const struct har_notify   *notify = har_instance_notify(engine);
	struct srv_keepalive      *k      = &s->keepalive[idx];
	struct pass               *p;

	k->is_due = k->is_running;
	if (k->is_running || notify == NULL || har_instance_pid(engine) <= 0 ||
	    strstr(s->cfg->fabric.provider ?: "", "ofi+tcp") == NULL)
		return;
	p = malloc(sizeof(*p));
	if (p != NULL) {
		*p = (struct pass){.s                   = s,
				   .idx                 = idx,
				   .pid                 = har_instance_pid(engine),
				   .listener.sun_family = AF_UNIX,
				   .now_ms              = loop_now_ms(s->loop),
				   .is_watched          = loop_now_ms(s->loop) < k->watch_end_ms,
				   .blocked             = k->blocked};
		(void)snprintf(p->listener.sun_path, sizeof(p->listener.sun_path), "%s",
			       notify->drpc_path);
		k->is_running = loop_work_submit(s->loop, run_pass, finish_pass, p) == 0;
	}
	if (k->is_running) {
		k->blocked = (struct srv_blocked){0};
		return;
	}
	free(p);
	k->error = -ENOMEM;
	report(s);
}

static void
on_watch_timer(struct loop_timer *t, void *arg)
{
	struct srv_engines *s = arg;

	for (unsigned i = 0; i < har_harness_count(s->harness); i++) {
		if (loop_now_ms(s->loop) >= s->keepalive[i].repeat_end_ms)
			continue;
		loop_timer_start(t, WATCH_INTERVAL_MS, 0);
		start_pass(s, i);
	}
}

static void
repeat_passes(struct srv_engines *s, unsigned idx, uint64_t duration_ms)
{
	struct srv_keepalive *k = &s->keepalive[idx];

	k->repeat_end_ms = MAX(k->repeat_end_ms, loop_now_ms(s->loop) + duration_ms);
	if (!loop_timer_active(s->watch_timer))
		loop_timer_start(s->watch_timer, WATCH_INTERVAL_MS, 0);
	start_pass(s, idx);
}

void
srv_keepalive_note_death(struct srv_engines *s, unsigned idx)
{
	repeat_passes(s, idx, OUTAGE_MS);
}

void
srv_keepalive_watch(struct srv_engines *s, unsigned idx)
{
	s->keepalive[idx].watch_end_ms = loop_now_ms(s->loop) + WATCH_MS;
	repeat_passes(s, idx, WATCH_MS);
}

int
srv_keepalive_init(struct srv_engines *s)
{
	return loop_timer_new(s->loop, on_watch_timer, s, &s->watch_timer);
}

void
srv_keepalive_fini(struct srv_engines *s)
{
	s->watch_timer = loop_timer_free(s->watch_timer);
	for (unsigned i = 0; i < HAR_INSTANCES_MAX; i++)
		srv_blocked_fini(&s->keepalive[i].blocked);
}

void
srv_keepalive_forget(struct srv_engines *s, unsigned idx)
{
	s->keepalive[idx].error         = 0;
	s->keepalive[idx].watch_end_ms  = 0;
	s->keepalive[idx].repeat_end_ms = 0;
	report(s);
}
