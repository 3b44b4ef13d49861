/*
 * The policy table says who may call a method. But clients share some messages with servers and
 * engines, and the fields that only those set must not come from a client.
 */
#include "server/request/request_fields.h"

#include "common/str.h"
#include "mgmt/pool.pb-c.h"
#include "replicas/replicas.pb-c.h"

#define PROP_ACL 2

static int
refuse(const char *field, const char *reason, struct rpc_status *ret)
{
	rpc_status_set(ret, RPC_PERMISSION_DENIED, "field \"%s\" of the request may not be set: %s",
		       field, reason);
	return -EPERM;
}

static bool
is_limited(enum sec_component role)
{
	return role == SEC_COMPONENT_AGENT || role == SEC_COMPONENT_VIEWER ||
	       role == SEC_COMPONENT_POOLS;
}

/* Upstream's engine would never open the pool again, although its record stays Ready. */
static int
check_eviction(const Mgmt__PoolEvictReq *req, struct rpc_status *ret)
{
	if (!req->destroy && !req->force_destroy)
		return 0;
	return refuse(req->destroy ? "destroy" : "force_destroy",
		      "only the destruction of a pool closes it", ret);
}

/*
 * Upstream's engine cannot return the ACL here, and frees properties that it has not allocated
 * (DEFECT_ACL_PROPERTY).
 */
static int
check_properties(const Mgmt__PoolGetPropReq *req, struct rpc_status *ret)
{
	for (size_t i = 0; i < req->n_properties; i++) {
		if (req->properties[i]->number != PROP_ACL)
			continue;
		rpc_status_set(ret, RPC_INVALID_ARGUMENT,
			       "property %d is the ACL, which only PoolGetACL returns", PROP_ACL);
		return -EINVAL;
	}
	return 0;
}

/* A replica acts on what another one says about its copy of the database. */
static int
check_replica_status(const Replicas__ReplicaStatusReq *req, struct rpc_status *ret)
{
	if (str_empty(req->address) && req->history == NULL)
		return 0;
	return refuse(req->history != NULL ? "history" : "address",
		      "only a server speaks for a replica", ret);
}

/* An answer from other ranks would count for the pool's health, and for the callers that share it. */
static int
check_service_ranks(const ProtobufCMessage *req, struct rpc_status *ret)
{
	const ProtobufCFieldDescriptor *field =
	    protobuf_c_message_descriptor_get_field_by_name(req->descriptor, "svc_ranks");

	if (field == NULL || *(const size_t *)((const char *)req + field->quantifier_offset) == 0)
		return 0;
	return refuse(field->name, "the server takes the service ranks from the pool's record",
		      ret);
}

int
srv_request_check_fields(const ProtobufCMessage *req, enum sec_component role,
			 struct rpc_status *ret)
{
	int r = 0;

	if (req->descriptor == &mgmt__pool_evict_req__descriptor)
		r = check_eviction((const Mgmt__PoolEvictReq *)req, ret);
	else if (req->descriptor == &mgmt__pool_get_prop_req__descriptor)
		r = check_properties((const Mgmt__PoolGetPropReq *)req, ret);
	if (r < 0 || !is_limited(role))
		return r;
	if (req->descriptor == &replicas__replica_status_req__descriptor)
		return check_replica_status((const Replicas__ReplicaStatusReq *)req, ret);
	return check_service_ranks(req, ret);
}
