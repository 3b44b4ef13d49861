/*
 * The registered clients. A client creates a shared memory segment, registers its key and then makes
 * the agent its owner. The agent removes the segment telemetry_retain after the client has ended.
 */
#include "agent/metrics_private.h"

#include <sys/queue.h>
#include <sys/shm.h>

#include "agent/client_log_private.h"
#include "agent/exporter_private.h"
#include "agent/process_private.h"
#include "common/der.h"
#include "common/escape.h"
#include "mgmt/svc.pb-c.h"

#define DEFAULT_RETAIN_MS 60000
#define JOBID_MAX_BYTES   255

struct client {
	struct agent_metrics *owner;
	struct agent_process  process; /* closed once it has ended */
	key_t                 key;
	char                 *jobid; /* NULL: left by an earlier agent, and not exported */
	struct loop_timer    *retention;
	LIST_ENTRY(client) link;
};

struct agent_metrics {
	struct loop           *loop;
	uint64_t               retain_ms;
	struct agent_exporter *exporter;
	LIST_HEAD(, client) clients;
};

static void
client_free(struct client *c)
{
	LIST_REMOVE(c, link);
	agent_process_close(&c->process);
	(void)loop_timer_free(c->retention);
	free(c->jobid);
	free(c);
}

static void
remove_segment(struct loop_timer *timer, void *arg)
{
	struct client *c = arg;
	int r = tm_client_remove(&(struct tm_client){.key = c->key, .uid = c->process.uid});

	if (r < 0)
		log_debug("pid:%d: metrics segment 0x%x stays: %s", c->process.pid,
			  (unsigned)c->key, strerror(-r));
	client_free(c);
}

static void
client_ended(struct loop_fd *watch, int fd, int events, int error, void *arg)
{
	struct client *c = arg;

	agent_process_close(&c->process);
	loop_timer_start(c->retention, c->owner->retain_ms, 0);
}

/* Takes the process and the job ID, also on failure. `opened` is the result of opening the process. */
static int
client_add(struct agent_metrics *m, struct agent_process *process, int opened, key_t key,
	   char *jobid)
{
	struct client *c = calloc(1, sizeof(*c));
	int            r;

	if (c == NULL) {
		agent_process_close(process);
		free(jobid);
		return -ENOMEM;
	}
	*c = (struct client){.owner = m, .process = *process, .key = key, .jobid = jobid};
	LIST_INSERT_HEAD(&m->clients, c, link);
	r = loop_timer_new(m->loop, remove_segment, c, &c->retention);
	if (r == 0 && opened == -ESRCH)
		client_ended(NULL, -EBADF, 0, 0, c);
	else if (r == 0)
		r = opened < 0 ? opened
			       : agent_process_watch(&c->process, m->loop, client_ended, c);
	if (r < 0)
		client_free(c);
	return r;
}

/* Forgets an earlier use of the key or pid. A user at the limit loses the oldest ended client. */
static int
make_room(struct agent_metrics *m, const struct ucred *peer, key_t key)
{
	struct client *oldest_ended = NULL;
	size_t         n            = 0;

	for (struct client *c = LIST_FIRST(&m->clients), *next; c != NULL; c = next) {
		next = LIST_NEXT(c, link);
		if (c->process.uid != peer->uid)
			continue;
		if (c->key == key) {
			client_free(c);
		} else if (c->process.pid == peer->pid && peer->pid != 0) {
			remove_segment(NULL, c);
		} else {
			n++;
			oldest_ended = c->process.pidfd < 0 ? c : oldest_ended;
		}
	}
	if (n < agent_process_user_limit())
		return 0;
	if (oldest_ended == NULL)
		return -ENOSPC;
	remove_segment(NULL, oldest_ended);
	return 0;
}

static int
register_client(struct agent_metrics *m, struct drpc_call *call,
		const Mgmt__ClientTelemetryReq *req)
{
	_cleanup_(strbuf_fini) struct strbuf jobid = STRBUF_INIT;
	struct agent_process                 process;
	int                                  r = make_room(m, drpc_call_peer(call), req->shm_key);

	escape_add_len(&jobid, req->jobid, strnlen(req->jobid, JOBID_MAX_BYTES));
	if (r < 0 || strbuf_error(&jobid) < 0)
		return r < 0 ? r : -ENOMEM;
	r = agent_process_open(&process, call);
	return client_add(m, &process, r, req->shm_key, strbuf_take(&jobid));
}

void
agent_metrics_serve(struct agent_metrics *m, struct drpc_call *call)
{
	Mgmt__ClientTelemetryResp resp = MGMT__CLIENT_TELEMETRY_RESP__INIT;
	Mgmt__ClientTelemetryReq *req  = (Mgmt__ClientTelemetryReq *)drpc_call_unpack(
            call, &mgmt__client_telemetry_req__descriptor);

	if (req == NULL)
		return;
	if (str_empty(req->jobid) || req->shm_key == 0) {
		drpc_call_fail(call, DRPC__STATUS__FAILURE);
	} else {
		resp.agent_uid = (int32_t)getuid();
		resp.status =
		    m == NULL ? -DER_UNINIT : der_from_errno(register_client(m, call, req));
		if (m != NULL && resp.status != 0)
			agent_client_log(drpc_call_peer(call)->uid, LOG_LEVEL_ERROR,
					 "pid:%d: cannot register its metrics: %s",
					 drpc_call_peer(call)->pid, der_name(resp.status));
		drpc_call_reply(call, &resp.base);
	}
	mgmt__client_telemetry_req__free_unpacked(req, NULL);
}

static int
list_clients(struct agent_scrape_list *list, void *arg)
{
	const struct agent_metrics *m = arg;
	const struct client        *c;

	LIST_FOREACH(c, &m->clients, link)
	{
		char *jobid;

		if (c->jobid == NULL)
			continue;
		jobid = strdup(c->jobid);
		if (jobid == NULL ||
		    vec_push(&list->clients, (struct tm_client){c->key, c->process.uid,
								c->process.pid, jobid}) < 0) {
			free(jobid);
			return -ENOMEM;
		}
	}
	return 0;
}

/* Clients of an earlier agent gave it their segments, whose key is their pid. Nobody else removes them. */
static void
adopt_segments(struct agent_metrics *m)
{
	struct shm_info info;
	int             last = shmctl(0, SHM_INFO, (struct shmid_ds *)&info);

	for (int i = 0; i <= last; i++) {
		struct agent_process process;
		struct shmid_ds      segment;
		int                  opened;

		if (shmctl(i, SHM_STAT, &segment) < 0 || segment.shm_perm.uid != getuid() ||
		    segment.shm_perm.cuid == getuid() || segment.shm_perm.__key != segment.shm_cpid)
			continue;
		opened = agent_process_open_pid(&process, segment.shm_cpid, segment.shm_perm.cuid);
		(void)client_add(m, &process, opened, segment.shm_perm.__key,
				 NULL); /* else it stays */
	}
}

int
agent_metrics_new(struct loop *loop, const struct cfg_agent *cfg, struct agent_metrics **ret,
		  struct fault *f)
{
	struct agent_metrics *m;
	int                   r;

	if (cfg->telemetry_port == 0) {
		*ret = NULL;
		return 0;
	}
	m = calloc(1, sizeof(*m));
	if (m == NULL)
		return -ENOMEM;
	m->loop      = loop;
	m->retain_ms = cfg->telemetry_retain_ms > 0 ? cfg->telemetry_retain_ms : DEFAULT_RETAIN_MS;
	r = agent_exporter_new(loop, (uint16_t)cfg->telemetry_port, list_clients, m, &m->exporter,
			       f);
	if (r < 0) {
		free(m);
		return r;
	}
	adopt_segments(m);
	*ret = m;
	return 0;
}

struct agent_metrics *
agent_metrics_free(struct agent_metrics *m)
{
	if (m == NULL)
		return NULL;
	(void)agent_exporter_free(m->exporter);
	for (struct client *c = LIST_FIRST(&m->clients), *next; c != NULL; c = next) {
		next = LIST_NEXT(c, link);
		if (c->process.pidfd < 0)
			remove_segment(NULL, c);
		else
			client_free(c);
	}
	free(m);
	return NULL;
}
