/*
 * Methods of the management module that are about pools, at the engine they come to: they go on to the pool's leader as they are. A pool
 * is destroyed from here, as its leader goes with it.
 */
#include <string.h>

#include "engine/elog.h"
#include "engine/pool_call.h"

#define REMOVE_MS 60000

static void
reply_status(struct drpc_call *call, int32_t status)
{
	Eng__StatusResp resp = ENG__STATUS_RESP__INIT; /* every response has its status there */

	resp.status = status;
	drpc_call_reply(call, &resp.base);
}

/* ---- requests that go on as they are ---- */

static const struct eng_pool_method *
find_method(int32_t number)
{
	static const struct eng_pool_method *const tables[] = {
	    eng_pool_admin_methods, eng_pool_grow_methods, eng_pool_query_methods};

	for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
		for (const struct eng_pool_method *m = tables[i]; m->number != 0; m++)
			if (m->number == (uint32_t)number)
				return m;
	}
	return NULL;
}

/* Every such request names the pool and the ranks of its service. */
static void
read_address(const ProtobufCMessage *msg, struct eng_pool_request *q)
{
	const ProtobufCFieldDescriptor *id, *ranks;
	const char                     *m = (const char *)msg;

	id = protobuf_c_message_descriptor_get_field_by_name(msg->descriptor, "id");
	if (id == NULL)
		id = protobuf_c_message_descriptor_get_field_by_name(msg->descriptor, "pool_id");
	ranks = protobuf_c_message_descriptor_get_field_by_name(msg->descriptor, "svc_ranks");
	memcpy(&q->pool, m + id->offset, sizeof(q->pool));
	memcpy(&q->svc_ranks, m + ranks->offset, sizeof(q->svc_ranks));
	memcpy(&q->n_svc_ranks, m + ranks->quantifier_offset, sizeof(q->n_svc_ranks));
}

static void
answered(int32_t status, const void *body, size_t len, void *arg)
{
	if (status < 0)
		reply_status(arg, status);
	else
		drpc_call_reply_packed(arg, body, len);
}

/* Why a request cannot be sent on: 0 when it is under way. */
static int32_t
forward(struct engine *e, const struct eng_pool_method *m, const ProtobufCMessage *msg,
	struct drpc_call *call)
{
	struct eng_pool_request q = {.method = m->number, .time_ms = m->time_ms};
	struct uuid             uuid;

	q.body = drpc_call_body(call, &q.len);
	read_address(msg, &q);
	if (uuid_from_text(q.pool, &uuid) < 0)
		return -DER_INVAL;
	if (q.n_svc_ranks == 0)
		return -DER_NOTREPLICA;
	return der_from_errno(eng_ask_pool(e, &q, answered, call));
}

void
eng_handle_pool_forwarded(struct drpc_call *call, void *arg)
{
	const struct eng_pool_method *m   = find_method(drpc_call_method(call));
	ProtobufCMessage             *msg = drpc_call_unpack(call, m->type);
	int32_t                       status;

	if (msg == NULL)
		return;
	status = forward(arg, m, msg, call);
	protobuf_c_message_free_unpacked(msg, NULL);
	if (status < 0)
		reply_status(call, status);
}

/* ---- destroy ---- */

static void
destroyed(const struct eng_answer *answers, size_t n, void *arg)
{
	for (size_t i = 0; i < n; i++)
		if (answers[i].status != 0)
			eng_log(mgmt, ERROR, "rank %u did not remove its part of a pool: %s",
				answers[i].rank, der_name(answers[i].status));
	reply_status(arg, eng_answers_status(answers, n));
}

void
eng_handle_pool_destroy(struct drpc_call *call, void *arg)
{
	Mgmt__PoolDestroyReq *m =
	    (Mgmt__PoolDestroyReq *)drpc_call_unpack(call, &mgmt__pool_destroy_req__descriptor);
	Eng__ShardReq req    = ENG__SHARD_REQ__INIT;
	int32_t       status = -DER_INVAL;
	struct uuid   uuid;

	if (m == NULL)
		return;
	if (uuid_from_text(m->id, &uuid) == 0 && m->n_svc_ranks > 0) {
		eng_log(mgmt, INFO, "pool %s: destroyed on %zu ranks", uuid.s, m->n_svc_ranks);
		req.op       = ENG__SHARD_OP__SHARD_DESTROY;
		req.begun_ms = loop_wall_ms(((struct engine *)arg)->loop);
		req.pool     = uuid.s;
		status       = der_from_errno(eng_ask_ranks(arg, m->svc_ranks, m->n_svc_ranks, &req,
							    REMOVE_MS, destroyed, call));
	}
	mgmt__pool_destroy_req__free_unpacked(m, NULL);
	if (status < 0)
		reply_status(call, status);
}
