/* Sorts reading requests into kinds, and keeps each with its packed form for comparisons. */
#include "server/poolquery/request.h"

#include <assert.h>
#include <string.h>

#include "common/der.h"
#include "common/message_bytes.h"
#include "mgmt/mgmt.pb-c.h"

#define QUERY_SPACE 0x01U /* a bit of query_mask */

enum srv_call_kind
srv_call_kind_of(const ProtobufCMessage *req)
{
	if (req->descriptor == &mgmt__pool_get_prop_req__descriptor)
		return SRV_CALL_PROPERTIES;
	if (req->descriptor == &mgmt__get_aclreq__descriptor)
		return SRV_CALL_ACL;
	if (req->descriptor == &mgmt__list_cont_req__descriptor)
		return SRV_CALL_CONTAINERS;
	if (req->descriptor == &mgmt__pool_query_target_req__descriptor)
		return SRV_CALL_TARGETS;
	assert(req->descriptor == &mgmt__pool_query_req__descriptor);
	return (((const Mgmt__PoolQueryReq *)req)->query_mask & QUERY_SPACE) != 0 ? SRV_CALL_SPACE
										  : SRV_CALL_MAP;
}

enum drpc_mgmt_method
srv_call_method_of(const ProtobufCMessage *req)
{
	static const enum drpc_mgmt_method methods[_SRV_CALL_KIND_MAX] = {
	    [SRV_CALL_MAP]        = DRPC_MGMT_POOL_QUERY,
	    [SRV_CALL_SPACE]      = DRPC_MGMT_POOL_QUERY,
	    [SRV_CALL_PROPERTIES] = DRPC_MGMT_POOL_GET_PROP,
	    [SRV_CALL_ACL]        = DRPC_MGMT_POOL_GET_ACL,
	    [SRV_CALL_CONTAINERS] = DRPC_MGMT_LIST_CONTAINERS,
	    [SRV_CALL_TARGETS]    = DRPC_MGMT_POOL_QUERY_TARGET,
	};

	return methods[srv_call_kind_of(req)];
}

void
srv_request_fini(struct srv_request *r)
{
	protobuf_c_message_free_unpacked(r->message, NULL);
	free(r->packed);
}

int
srv_request_init(struct srv_request *r, const ProtobufCMessage *message)
{
	r->kind = srv_call_kind_of(message);
	if (r->kind == SRV_CALL_TARGETS)
		r->rank = ((const Mgmt__PoolQueryTargetReq *)message)->rank;
	r->packed = message_pack(message, &r->size);
	if (r->packed == NULL)
		return -ENOMEM;
	r->message = protobuf_c_message_unpack(message->descriptor, NULL, r->size, r->packed);
	if (r->message != NULL)
		return 0;
	free(r->packed);
	return -ENOMEM;
}

bool
srv_request_is_same_kind(const struct srv_request *a, const struct srv_request *b)
{
	return a->kind == b->kind && a->rank == b->rank;
}

bool
srv_request_is_equal(const struct srv_request *a, const struct srv_request *b)
{
	return srv_request_is_same_kind(a, b) && a->size == b->size &&
	       memcmp(a->packed, b->packed, a->size) == 0;
}

/* Every response begins with its status, as a DaosResp does. */
int32_t
srv_answer_status(const void *body, size_t len)
{
	Mgmt__DaosResp *resp   = mgmt__daos_resp__unpack(NULL, len, body);
	int32_t         status = resp != NULL ? resp->status : -DER_PROTO;

	mgmt__daos_resp__free_unpacked(resp, NULL);
	return status;
}
