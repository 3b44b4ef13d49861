/* Servers: their starts and crashes, their worker and file, and the events that they are given. */
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sim.h"

#define SLOW_DISK_MS 400

struct report {
	size_t   n;
	uint64_t uids[SRV_BATCH_MAX];
};

static struct host *worker; /* whose work runs */

void
host_start(struct host *h)
{
	if (h->log != NULL)
		return;
	note("host %u starts", h->index);
	h->log           = must_have(calloc(1, sizeof(*h->log)));
	h->log->host     = &h->facts;
	h->log->loop     = (struct loop *)h;
	h->log->client   = (struct ctl_client *)h;
	h->log->database = (struct srv_db *)h;
	must(srv_disk_init(h->log, h->raft_dir));
	must(srv_event_leader_init(h->log));
}

/* The server's own way to end frees its memory. Meanwhile it neither writes nor answers. */
void
host_crash(struct host *h)
{
	struct srv_eventlog *s = TAKE_PTR(h->log);

	if (s == NULL)
		return;
	note("host %u crashes", h->index);
	srv_eventlog_detach(s);
	if (h->work != NULL)
		s->disk.first->error = -EAGAIN;
	if (h->work_done != NULL)
		h->work_done(s);
	(void)srv_eventlog_free(s);
	unschedule_host(h);
	h->work = h->work_done = NULL;
	h->is_elected = h->is_leading = h->has_news = h->is_torn = false;
	h->checked_leader_commit = h->checked_commit = 0;
}

void
hosts_create(const char *directory, unsigned voters)
{
	must(vec_reserve(&world.hosts, HOSTS));
	world.hosts.n = HOSTS;
	for (unsigned i = 0; i < HOSTS; i++) {
		struct host *h = &world.hosts.v[i];

		*h          = (struct host){.index = i, .reaches = ALL_HOSTS, .voters = voters};
		h->raft_dir = must_have(str_format("%s/%u", directory, i));
		(void)snprintf(h->facts.net.replica_addr, SYS_ADDR_SIZE, "%u", i);
		host_start(h);
	}
}

void
hosts_destroy(void)
{
	vec_foreach (&world.hosts, h) {
		host_crash(h);
		must(srv_eventlog_remove(h->raft_dir));
		free(h->raft_dir);
	}
	while (world.n_in_flight > 0)
		run_for(1000);
	vec_fini(&world.hosts);
}

void
host_damage(struct host *h, bool anyhow)
{
	_cleanup_(freep) char *path = must_have(str_format("%s" SRV_STORE_SUFFIX, h->raft_dir));
	_cleanup_(closep) int  fd   = open(path, O_WRONLY | O_CLOEXEC);
	uint64_t               ring = chance(50) ? 0 : SRV_PROTECTED_SLOTS;
	off_t                  at   = (off_t)((ring + draw(8)) * SRV_SLOT_BYTES + 12);
	uint64_t               how  = h->log == NULL || anyhow ? draw(3) : 0;
	struct stat            info;

	if (fd < 0)
		return;
	note("host %u: damage %" PRIu64 " at byte %jd", h->index, how, (intmax_t)at);
	must(fstat(fd, &info));
	if (how == 0)
		must(unlink(path));
	else if (how == 1)
		must(ftruncate(fd, MIN(at, info.st_size)));
	else
		must(pwrite(fd, "?", 1, at) != 1);
}

/* ---- events ---- */

static void
on_stored(struct srv_eventlog *s, int err, void *arg)
{
	struct report *r = arg;

	for (size_t i = 0; err == 0 && i < r->n; i++)
		check_confirmation((struct host *)s->loop, r->uids[i]);
	free(r);
}

void
host_report(struct host *h, const uint64_t *uids, size_t n)
{
	struct report *r = must_have(calloc(1, sizeof(*r)));
	Admin__Event   events[SRV_BATCH_MAX], *list[SRV_BATCH_MAX];

	for (size_t i = 0; i < n; i++) {
		uint64_t uid = uids[i];

		if (uid == 0) {
			must(world.n_events == EVENTS_MAX);
			uid = ++world.n_events;
		}
		note("host %u is given event %" PRIu64, h->index, uid);
		admin__event__init(&events[i]);
		events[i].uid          = uid;
		events[i].is_protected = uid % 4 == 0;
		list[i]                = &events[i];
		r->uids[r->n++]        = uid;
	}
	if (h->log == NULL || srv_event_leader_submit(h->log, list, n, on_stored, r) < 0)
		free(r);
}

/* ---- the worker ---- */

static uint64_t
disk_delay_ms(void)
{
	return 1 + draw(chance(world.fault_percent / 2) ? SLOW_DISK_MS : 3);
}

static void
finish_work(struct host *h, void *arg)
{
	loop_fn done = h->work_done;

	h->work_done = NULL;
	done(arg);
}

static void
do_work(struct host *h, void *arg)
{
	worker = h;
	h->work(arg);
	h->work = NULL;
	worker  = NULL;
	if (h->is_torn && h->writes_left == 0) {
		occasions[SAW_TORN_WRITE]++;
		host_crash(h);
	} else {
		schedule(h, disk_delay_ms(), finish_work, arg);
	}
}

/* ---- what the product calls ---- */

__typeof__(loop_work_submit)  __wrap_loop_work_submit;
__typeof__(pwrite64)          __wrap_pwrite64, __real_pwrite64;
__typeof__(fsync)             __wrap_fsync;
__typeof__(srv_limiter_admit) __wrap_srv_limiter_admit;
__typeof__(srv_store_compare) __wrap_srv_store_compare, __real_srv_store_compare;

int
__wrap_loop_work_submit(struct loop *l, loop_fn work, loop_fn done, void *arg)
{
	struct host *h = (struct host *)l;

	must(h->work_done != NULL);
	h->work      = work;
	h->work_done = done;
	schedule(h, disk_delay_ms(), do_work, arg);
	return 0;
}

ssize_t
__wrap_pwrite64(int fd, const void *data, size_t size, off64_t offset)
{
	if (worker != NULL &&
	    (worker->disk_fails || (worker->is_torn && worker->writes_left == 0))) {
		errno = EIO;
		return -1;
	}
	if (worker != NULL && worker->is_torn)
		worker->writes_left--;
	return __real_pwrite64(fd, data, size, offset);
}

/* A crash keeps the page cache. */
int
__wrap_fsync(int fd)
{
	return 0;
}

/* The checks follow single events, so none is folded into a summary. */
bool
__wrap_srv_limiter_admit(struct srv_limiter *l, const Admin__Event *e, uint64_t now_ms)
{
	return true;
}

int
__wrap_srv_store_compare(const struct srv_store_state *a, const struct srv_store_state *b,
			 uint64_t generation_ns)
{
	return world.never_adopts ? -1 : __real_srv_store_compare(a, b, generation_ns);
}
