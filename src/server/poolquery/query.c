/*
 * Sends the requests of a pool probe. They go straight to an engine of this host and not through
 * server/pools, where a failed request makes the leader transfer leadership. If no engine runs here,
 * another server relays them.
 */
#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "control/call.h"
#include "control/client.h"
#include "server/poolquery/poolquery_private.h"

#define RELAY_KEEP_MS 1000 /* the requests of one probe share a connection */

static void relay_next(struct srv_pool_query *q);

static const struct sys_pool *
find_record(const struct srv_pool_query *q)
{
	const struct sys_db *db = srv_poolquery_db(q->owner);

	return db != NULL ? sys_db_pool(db, &q->pool) : NULL;
}

/* Only for a pool that find_record() has just found. */
static const struct sys_member *
find_member(const struct srv_pool_query *q, uint32_t rank)
{
	return sys_db_member(srv_db_get(q->owner->deps.database), rank);
}

static void
follow_rebuild(struct srv_pool_query *q, struct srv_known_pool *pool, const ProtobufCMessage *map)
{
	int32_t error;

	health_rebuild_failures_add(&pool->rebuild_failures, (const Mgmt__PoolQueryResp *)map);
	error = health_rebuild_failures_repeated(&pool->rebuild_failures);
	if (error != 0)
		health_pool_probe_keeps_failing(q->probe, error);
}

/* Also answers the next requests, as far as earlier probes have sent them for the same map. */
static void
take_answer(struct srv_pool_query *q, const ProtobufCMessage *resp)
{
	struct srv_known_pool     *pool = srv_known_pool_find(q->owner, &q->pool);
	struct health_pool_request request;
	const ProtobufCMessage    *map = NULL;

	if (pool != NULL && health_pool_probe_next(q->probe, &request)) {
		health_survey_cache_add(&pool->survey, &request, resp);
		if (srv_call_kind_of(request.message) == SRV_CALL_MAP)
			map = resp;
	}
	while (resp != NULL) {
		health_pool_probe_answer(q->probe, resp);
		if (resp == map)
			follow_rebuild(q, pool, map);
		resp = pool != NULL && health_pool_probe_next(q->probe, &request)
			   ? health_survey_cache_find(&pool->survey, &request)
			   : NULL;
	}
}

static void
on_relayed(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct srv_pool_query *q = arg;

	q->relay = NULL;
	if (resp != NULL) {
		take_answer(q, resp);
		srv_pool_query_continue(q);
		return;
	}
	q->relay_index++;
	q->relay_failures++;
	relay_next(q);
}

static bool
start_relay(struct srv_pool_query *q, const struct sys_member *member)
{
	struct health_pool_request request;

	if (member == NULL || member->state != SYS_MEMBER_JOINED ||
	    !health_pool_probe_next(q->probe, &request))
		return false;
	(void)snprintf(q->relay_method, sizeof(q->relay_method), "Relay%s", request.method);
	return ctl_call_start(q->owner->deps.client,
			      &(struct ctl_call_opts){.address  = member->addr,
						      .service  = &health__facts_svc__descriptor,
						      .method   = q->relay_method,
						      .req      = request.message,
						      .limit_ms = SRV_POOL_QUERY_REQUEST_MS,
						      .keep_ms  = RELAY_KEEP_MS,
						      .cb       = on_relayed,
						      .arg      = q},
			      &q->relay) == 0;
}

static void
relay_next(struct srv_pool_query *q)
{
	const struct sys_pool *record = find_record(q);

	for (; record != NULL && q->relay_failures < record->n_replicas;
	     q->relay_failures++, q->relay_index++) {
		uint32_t rank = record->replicas[q->relay_index % record->n_replicas];

		if (start_relay(q, find_member(q, rank)))
			return;
	}
	health_pool_probe_fail(q->probe, "no engine runs on the server that was asked, and no "
					 "host of the pool's service answers for it");
	srv_pool_query_continue(q);
}

static void
on_reply(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct srv_pool_query     *q = arg;
	struct health_pool_request request;
	ProtobufCMessage          *resp = NULL;

	q->call = NULL;
	if (err == -EAGAIN) {
		q->relay_failures = 0;
		relay_next(q);
		return;
	}
	if (err == 0 && health_pool_probe_next(q->probe, &request))
		resp = protobuf_c_message_unpack(request.response, NULL, len, body);
	if (resp != NULL)
		take_answer(q, resp);
	else
		health_pool_probe_fail(q->probe, err < 0 ? f->description
							 : "the engine's answer cannot be read");
	protobuf_c_message_free_unpacked(resp, NULL);
	srv_pool_query_continue(q);
}

void
srv_pool_query_continue(struct srv_pool_query *q)
{
	const Health__PoolStatus  *map = q->probe != NULL ? health_pool_probe_map(q->probe) : NULL;
	struct health_pool_request request;

	/* The further requests can take long. */
	if (map != NULL && !q->shared) {
		q->shared = true;
		srv_poller_share(q, map);
	}
	while (q->probe != NULL && health_pool_probe_next(q->probe, &request)) {
		int r = srv_pool_read_start(q->owner, request.message, SRV_POOL_QUERY_REQUEST_MS,
					    on_reply, q, &q->call);

		if (r == 0)
			return;
		health_pool_probe_fail(q->probe, strerror(-r));
	}
	q->done(q->arg);
}

static bool
rank_runs(uint32_t rank, const void *arg)
{
	const struct sys_db     *db = srv_poolquery_db(arg);
	const struct sys_member *m  = db != NULL ? sys_db_member(db, rank) : NULL;

	return m != NULL && (m->state & SYS_MEMBERS_AVAILABLE) != 0;
}

void
srv_pool_query_start(struct srv_pool_query *q, struct srv_poolquery *s, const struct uuid *pool,
		     unsigned facts, const struct rank_set *returning, srv_pool_query_cb done,
		     void *arg)
{
	const struct sys_pool *record;
	uint32_t               joined[SYS_POOL_REPLICAS_MAX];
	size_t                 n = 0;

	q->owner      = s;
	q->pool       = *pool;
	q->done       = done;
	q->arg        = arg;
	q->shared     = false;
	q->started_ms = loop_now_ms(s->deps.host->loop);
	record        = find_record(q);
	for (size_t i = 0; record != NULL && i < MIN(record->n_replicas, ARRAY_SIZE(joined)); i++) {
		const struct sys_member *m = find_member(q, record->replicas[i]);

		if (m != NULL && (m->state & SYS_MEMBERS_AVAILABLE) != 0)
			joined[n++] = m->rank;
	}
	if (record != NULL && health_pool_probe_new(ctl_client_sys(s->deps.client), pool->s, joined,
						    n, &q->probe) == 0) {
		health_pool_probe_want(q->probe, facts);
		health_pool_probe_ranks_run(q->probe, rank_runs, s);
		if (n <= record->n_replicas / 2)
			health_pool_probe_fail(q->probe, "its service has no quorum");
		else if (returning != NULL && health_pool_probe_returning(q->probe, returning) < 0)
			health_pool_probe_fail(q->probe, strerror(ENOMEM));
	}
	srv_pool_query_continue(q);
}

void
srv_pool_query_cancel(struct srv_pool_query *q)
{
	srv_pool_read_cancel(TAKE_PTR(q->call));
	ctl_call_cancel(TAKE_PTR(q->relay));
	q->probe = health_pool_probe_free(q->probe);
}
