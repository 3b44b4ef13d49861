/* Reads a pool's map with the targets of its disabled ranks, through a probe of src/health. */
#include "common/der.h"
#include "health/pool_probe.h"
#include "server/pools/pool_private.h"

#define TARGETS_MS 8000 /* a rank that is down lets the request for its targets wait */

struct map_query {
	struct srv_pools         *s;
	struct health_pool_probe *probe;
	uint64_t                  time_ms;
	srv_pool_map_cb           cb;
	void                     *arg;
};

static void send_next(void *arg);

static bool
rank_runs(uint32_t rank, const void *arg)
{
	const struct sys_db     *db = srv_db_get(((const struct srv_pools *)arg)->database);
	const struct sys_member *m  = db != NULL ? sys_db_member(db, rank) : NULL;

	return m != NULL && (m->state & SYS_MEMBERS_AVAILABLE) != 0;
}

static void
on_answer(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	struct map_query *q = arg;

	if (failed != NULL)
		health_pool_probe_fail(q->probe, "no answer");
	else
		health_pool_probe_answer(q->probe, resp);
	send_next(q);
}

static bool
send_request(struct map_query *q, const struct health_pool_request *request)
{
	_cleanup_(rpc_status_fini) struct rpc_status failed = RPC_STATUS_INIT;
	bool                 is_map = request->response == &mgmt__pool_query_resp__descriptor;
	struct srv_pool_opts o      = {.method  = request->method,
				       .req     = request->message,
				       .time_ms = is_map ? q->time_ms : MIN(q->time_ms, TARGETS_MS),
				       .cb      = on_answer,
				       .arg     = q};

	return !q->s->host->stopping && srv_db_get(q->s->database) != NULL &&
	       srv_pool_call(q->s, &o, &failed) == 0;
}

static void
send_next(void *arg)
{
	struct map_query          *q    = arg;
	Health__Pool               pool = HEALTH__POOL__INIT;
	struct health_pool_request request;

	while (health_pool_probe_next(q->probe, &request)) {
		if (send_request(q, &request))
			return;
		health_pool_probe_fail(q->probe, "not asked");
	}
	health_pool_probe_result(q->probe, &pool);
	q->cb(pool.status, q->arg);
	health_pool_probe_free(q->probe);
	free(q);
}

int
srv_pool_read_map(struct srv_pools *s, const char *pool, uint64_t time_ms, srv_pool_map_cb cb,
		  void *arg)
{
	struct map_query *q = malloc(sizeof(*q));
	int               r;

	if (q == NULL)
		return -ENOMEM;
	*q = (struct map_query){.s = s, .time_ms = time_ms, .cb = cb, .arg = arg};
	r  = health_pool_probe_new(s->cfg->name, pool, NULL, 0, &q->probe);
	if (r == 0) {
		health_pool_probe_want(q->probe, HEALTH_POOL_PROPERTIES | HEALTH_POOL_ALL_TARGETS |
						     HEALTH_POOL_TARGET_INDEXES);
		health_pool_probe_ranks_run(q->probe, rank_runs, s);
		r = loop_post(s->loop, send_next, q);
	}
	if (r < 0) {
		health_pool_probe_free(q->probe);
		free(q);
	}
	return r;
}
