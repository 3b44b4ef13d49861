/*
 * LivenessSvc.GetDeadRanks: asks each engine of this host which ranks it holds dead, and reads
 * its recent writes from its metrics. SetGroupMap: passes the leader's group map to engines.
 */
#include "admin/liveness.pb-c.h"
#include "common/der.h"
#include "common/engine_faults.h"
#include "common/log.h"
#include "harness/embedded.h"
#include "harness/faults.h"
#include "mgmt/svc.pb-c.h"
#include "server/engines/engines.h"
#include "server/mgmt/mgmt_private.h"
#include "server/mgmt/recent_writes.h"
#include "telemetry/telemetry.h"

#define GROUP_UPDATE_MS 10000

struct engine_query {
	struct host_query        *host;
	Admin__EngineView         view;
	Mgmt__GetGroupStatusResp *status; /* owns the view's ranks */
	unsigned                  instance;
	bool                      has_writes;
	struct srv_recent_writes  writes;
};

struct host_query {
	struct rpc_call    *call;
	size_t              pending;
	size_t              n;
	struct engine_query engines[HAR_INSTANCES_MAX];
};

static void
query_finish(struct host_query *q)
{
	Admin__GetDeadRanksResp resp = ADMIN__GET_DEAD_RANKS_RESP__INIT;
	Admin__EngineView      *views[HAR_INSTANCES_MAX];

	for (size_t i = 0; i < q->n; i++) {
		struct engine_query *e = &q->engines[i];

		if (e->has_writes)
			e->view.writes = srv_recent_writes_message(&e->writes);
		views[i] = &e->view;
	}
	resp.engines   = views;
	resp.n_engines = q->n;
	rpc_call_reply(q->call, &resp.base);
	for (size_t i = 0; i < q->n; i++) {
		if (q->engines[i].status != NULL)
			mgmt__get_group_status_resp__free_unpacked(q->engines[i].status, NULL);
		srv_recent_writes_fini(&q->engines[i].writes);
	}
	free(q);
}

static void
engine_answered(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct engine_query *e = arg;

	if (err == 0)
		e->status = mgmt__get_group_status_resp__unpack(NULL, len, body);
	e->view.other_map = e->status != NULL && e->status->status == -DER_GRPVER;
	if (e->status != NULL && e->status->status == 0) {
		e->view.answered     = true;
		e->view.dead_ranks   = e->status->dead_ranks;
		e->view.n_dead_ranks = e->status->n_dead_ranks;
	}
	if (--e->host->pending == 0)
		query_finish(e->host);
}

/* On a worker thread. The loop meanwhile writes only the view and the status. */
static void
read_metrics(void *arg)
{
	struct engine_query *e      = arg;
	struct tm_reader    *reader = NULL;
	int                  r      = tm_reader_open(e->instance, &reader, NULL);

	if (r == 0)
		r = srv_recent_writes_read(reader, &e->writes);
	tm_reader_free(reader);
	e->has_writes = r == 0;
	if (r < 0)
		log_debug("recent writes of engine %u not read: %s", e->instance, strerror(-r));
}

static void
metrics_read(void *arg)
{
	struct engine_query *e = arg;

	if (--e->host->pending == 0)
		query_finish(e->host);
}

static void
ask_for_writes(struct loop *loop, const struct har_instance *i, struct engine_query *e)
{
	e->instance = har_instance_index(i);
	/* The embedded engine commits a write before it acknowledges it, and has no erasure codes. */
	if (har_embedded_owns_storage(i))
		e->has_writes = true;
	else if (loop_work_submit(loop, read_metrics, metrics_read, e) == 0)
		e->host->pending++;
}

static bool
is_stopped(const struct har_instance *i)
{
	enum har_state state = har_instance_state(i);

	return state == HAR_STATE_STOPPED || state == HAR_STATE_STOPPING ||
	       state == HAR_STATE_AWAIT_FORMAT;
}

void
srv_get_dead_ranks(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct srv_mgmt        *s   = arg;
	struct host_query      *q   = calloc(1, sizeof(*q));
	Mgmt__GetGroupStatusReq ask = MGMT__GET_GROUP_STATUS_REQ__INIT;
	struct fault            f   = FAULT_INIT;

	if (q == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	q->call         = call;
	ask.map_version = ((const Admin__GetDeadRanksReq *)req)->map_version;
	for (size_t idx = 0; idx < har_harness_count(s->harness); idx++) {
		struct har_instance *i = har_harness_get(s->harness, idx);
		struct engine_query *e = &q->engines[q->n];

		if (is_stopped(i) || har_instance_rank(i) == DAOS_RANK_NIL)
			continue;
		q->n++;
		*e           = (struct engine_query){.host = q, .view = ADMIN__ENGINE_VIEW__INIT};
		e->view.rank = har_instance_rank(i);
		e->view.absent_faults = ENGINE_FAULTS_ALL & ~har_instance_faults(i)->left;
		if (har_instance_state(i) == HAR_STATE_READY &&
		    har_instance_call(i, DRPC_MGMT_GROUP_STATUS_GET, &ask.base, SRV_POLL_ENGINE_MS,
				      engine_answered, e, NULL) == 0)
			q->pending++;
		/* Until an engine is ready, the segment may be that of its previous run. */
		if (har_instance_state(i) == HAR_STATE_READY &&
		    ((const Admin__GetDeadRanksReq *)req)->writes)
			ask_for_writes(s->loop, i, e);
	}
	if (q->pending == 0)
		query_finish(q);
}

/* The leader's next poll shows the outcome. An excluded engine terminates instead of answering. */
static void
map_passed(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	if (err < 0)
		log_debug("group update of an engine: %s", f->description);
}

static bool
map_has_rank(const Mgmt__GroupUpdateReq *map, uint32_t rank)
{
	for (size_t i = 0; i < map->n_engines; i++)
		if (map->engines[i]->rank == rank)
			return true;
	return false;
}

void
srv_set_group_map(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__SetGroupMapReq *req  = (const Admin__SetGroupMapReq *)msg;
	Admin__SetGroupMapResp       resp = ADMIN__SET_GROUP_MAP_RESP__INIT;
	struct srv_mgmt             *s    = arg;
	struct fault                 f    = FAULT_INIT;
	int                          r    = 0;

	if (req->map == NULL || req->map->n_engines == 0)
		r = fault_plain(&f, -EINVAL, "the group map is empty");
	for (size_t idx = 0; r == 0 && idx < har_harness_count(s->harness); idx++) {
		struct har_instance *i     = har_harness_get(s->harness, idx);
		bool                 named = false;

		for (size_t k = 0; k < req->n_ranks; k++)
			named |= req->ranks[k] == har_instance_rank(i);
		if (!named || har_instance_state(i) != HAR_STATE_READY)
			continue;
		if (!map_has_rank(req->map, har_instance_rank(i)))
			srv_restart_ordered(s->engines, (unsigned)idx);
		r = har_instance_call(i, DRPC_MGMT_GROUP_UPDATE, &req->map->base, GROUP_UPDATE_MS,
				      map_passed, NULL, NULL);
	}
	if (r < 0)
		srv_call_fail(call, r, &f);
	else
		rpc_call_reply(call, &resp.base);
}
