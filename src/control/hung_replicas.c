/*
 * A short wait alone would report a busy replica as down. So the leader is a second source: it
 * exchanges heartbeats with each replica ten times a second.
 */
#include "control/hung_replicas.h"

#include "replicas/replicas.pb-c.h"

#define REPLICAS_MAX 32
#define SILENT_MS    400 /* four heartbeats */

struct leader_reports {
	const char *const *hosts;
	size_t             n;
	bool               alive[REPLICAS_MAX];
	bool               silent[REPLICAS_MAX];
	struct ctl_fanout *fanout;
};

static void
on_status(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)resp;
	struct leader_reports             *w = arg;

	w->alive[index] = !status->local;
	for (size_t k = 0; m != NULL && k < m->n_group; k++)
		for (size_t i = 0; i < w->n; i++)
			if (m->group[k]->silent_ms >= SILENT_MS &&
			    str_eq(m->group[k]->address, w->hosts[i]))
				w->silent[i] = true;
}

static void
on_done(void *arg)
{
	((struct leader_reports *)arg)->fanout = NULL;
}

bool
ctl_replicas_are_hung(struct daosctl *c, const char *const *hosts, const bool *answered, size_t n,
		      uint64_t patience_ms, const bool *done)
{
	Replicas__ReplicaStatusReq req = REPLICAS__REPLICA_STATUS_REQ__INIT;
	struct leader_reports      w   = {.hosts = hosts, .n = n};

	req.sys     = ctl_readonly(ctl_client_sys(c->client));
	req.routine = true;
	if (n > REPLICAS_MAX || ctl_fanout_start(c->client,
						 &(struct ctl_fanout_opts){
						     .service = &replicas__replica_svc__descriptor,
						     .method  = "ReplicaStatus",
						     .req     = &req.base,
						     .hosts   = hosts,
						     .n_hosts = n,
						     .keep_ms = ctl_client_keep_ms(c->client),
						     .on_result = on_status,
						     .on_done   = on_done,
						     .arg       = &w},
						 &w.fanout, NULL) < 0)
		return false;
	(void)ctl_run_for(c, patience_ms, done);
	ctl_fanout_cancel(w.fanout);
	for (size_t i = 0; i < n; i++)
		if (!answered[i] && (w.alive[i] || !w.silent[i]))
			return false;
	return true;
}
