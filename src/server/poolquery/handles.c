/*
 * Whether clients are connected to a pool. Upstream's engine has no request that asks without
 * changing the pool, but the leader of the pool's service publishes the number as a metric.
 */
#include <stdio.h>

#include "harness/harness.h"
#include "plan/plan.pb-c.h"
#include "rpc/rpc.h"
#include "server/db/db.h"
#include "server/poolquery/poolquery.h"
#include "telemetry/telemetry.h"
#include "transport/fanout.h"

#define ANSWER_MS 5000

struct search {
	struct uuid          pool;
	Plan__PoolHandlesReq req;
	bool                 has_clients;
	srv_clients_cb       cb;
	void                *arg;
};

static uint64_t
read_handles(unsigned instance, const struct uuid *pool)
{
	struct tm_reader *reader  = NULL;
	uint64_t          handles = 0;
	char              path[128];

	(void)snprintf(path, sizeof(path), "pool/%s/svc/open_pool_handles", pool->s);
	if (tm_reader_open(instance, &reader, NULL) < 0)
		return 0;
	(void)tm_reader_value(reader, path, &handles); /* an engine without the pool has none */
	tm_reader_free(reader);
	return handles;
}

void
srv_get_pool_handles(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct har_harness   *harness = arg;
	Plan__PoolHandlesResp resp    = PLAN__POOL_HANDLES_RESP__INIT;
	struct uuid           pool;
	struct fault          f = FAULT_INIT;

	if (uuid_from_text(((const Plan__PoolHandlesReq *)msg)->uuid, &pool) < 0) {
		(void)fault_plain(&f, -EINVAL, "the request has no valid UUID");
		rpc_call_fail_fault(call, &f);
		return;
	}
	/* Until an engine is ready, the segment may be that of its previous run. */
	for (unsigned i = 0; i < har_harness_count(harness); i++)
		if (har_instance_state(har_harness_get(harness, i)) == HAR_STATE_READY)
			resp.open_handles += read_handles(i, &pool);
	rpc_call_reply(call, &resp.base);
}

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct search *x = arg;

	if (status->code == RPC_OK && ((const Plan__PoolHandlesResp *)resp)->open_handles > 0)
		x->has_clients = true;
}

static void
on_done(void *arg)
{
	_cleanup_(freep) struct search *x = arg;

	x->cb(x->has_clients, x->arg);
}

int
srv_search_clients(struct ctl_client *client, const struct sys_db *db, const struct sys_pool *pool,
		   srv_clients_cb cb, void *arg)
{
	_cleanup_(freep) struct search *x     = calloc(1, sizeof(*x));
	_cleanup_(freep) const char   **hosts = calloc(pool->n_replicas + 1, sizeof(*hosts));
	struct ctl_fanout_opts          opts  = {.service     = &plan__plan_svc__descriptor,
						 .method      = "GetPoolHandles",
						 .hosts       = hosts,
						 .deadline_ms = ANSWER_MS,
						 .on_result   = on_result,
						 .on_done     = on_done,
						 .arg         = x};
	int                             r;

	if (hosts == NULL || x == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < pool->n_replicas; i++) {
		const struct sys_member *m = sys_db_member(db, pool->replicas[i]);

		if (m != NULL && (m->state & SYS_MEMBERS_AVAILABLE) != 0)
			hosts[opts.n_hosts++] = m->addr;
	}
	if (opts.n_hosts == 0)
		return -EHOSTUNREACH;
	*x          = (struct search){pool->uuid, PLAN__POOL_HANDLES_REQ__INIT, false, cb, arg};
	x->req.uuid = x->pool.s;
	opts.req    = &x->req.base;
	r           = ctl_fanout_start(client, &opts, NULL, NULL);
	if (r == 0)
		x = NULL; /* on_done() frees it */
	return r;
}
