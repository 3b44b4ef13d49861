/* Decides by the database alone. A pool that it does not list is in nobody's scope. */
#include "server/request/pool_scope.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/error_cause.h"
#include "common/names.h"
#include "common/pool_prop.h"
#include "common/str.h"
#include "mgmt/acl.pb-c.h"
#include "mgmt/cont.pb-c.h"
#include "mgmt/pool.pb-c.h"
#include "rpc/caller.h"
#include "rpc/policy.h"
#include "server/request/pool_id.h"

const char *
srv_scope_of(const struct rpc_call *call)
{
	const struct sec_identity *caller = rpc_call_identity(call);

	if (!rpc_policy_needs_scope(rpc_policy_by_path(rpc_call_path(call)), caller->role))
		return NULL;
	return caller->pool_prefix;
}

int
srv_scope_refuse(const char *prefix, struct rpc_status *ret, const char *reason_format, ...)
{
	char    reason[320];
	va_list ap;

	va_start(ap, reason_format);
	(void)vsnprintf(reason, sizeof(reason), reason_format, ap);
	va_end(ap);
	rpc_status_set(ret, RPC_PERMISSION_DENIED, "%s: " CAUSE_TEXT_LIMITED "\"%s\"", reason,
		       prefix);
	return -EPERM;
}

static bool
covers(const char *prefix, const char *label)
{
	return !str_empty(prefix) && !str_empty(label) && str_starts(label, prefix) &&
	       !str_eq(label, POOL_LABEL_UNSET);
}

int
srv_scope_check_record(const struct sys_pool *p, const char *prefix, struct rpc_status *ret)
{
	if (prefix == NULL || p == NULL || covers(prefix, p->label))
		return 0;
	return srv_scope_refuse(prefix, ret, "pool %s may not be changed",
				str_empty(p->label) ? p->uuid.s : p->label);
}

/* The answer for a UUID without a record tells a client that its repeated destruction is done. */
static int
check_pool(const struct sys_db *db, const char *prefix, const char *id, struct rpc_status *ret)
{
	const struct sys_pool *p;
	struct uuid            uuid;
	int                    r;

	if (uuid_read(id, &uuid) < 0)
		return covers(prefix, id)
			   ? 0
			   : srv_scope_refuse(prefix, ret, "pool %.127s may not be changed", id);
	r = srv_pool_id_resolve(db, id, &uuid, ret);
	if (r < 0)
		return r;
	p = sys_db_pool(db, &uuid);
	if (p != NULL)
		return srv_scope_check_record(p, prefix, ret);
	rpc_status_pool_not_found(ret, uuid.s, NULL, NULL);
	return -ENOENT;
}

/*
 * Upstream's engine trusts the kind of a value, and would take a number for the address of a text
 * (DEFECT_PROPERTY_KINDS).
 */
static bool
is_well_formed(const Mgmt__PoolProperty *p)
{
	const struct pool_prop *prop = pool_prop_by_number(p->number);

	if (prop == NULL || prop->kind == POOL_PROP_RANKS)
		return false;
	return p->value_case == (prop->kind == POOL_PROP_TEXT ? MGMT__POOL_PROPERTY__VALUE_STRVAL
							      : MGMT__POOL_PROPERTY__VALUE_NUMVAL);
}

/* Of two labels, the record could get one and the engine the other. */
static int
check_properties(const char *prefix, Mgmt__PoolProperty *const *list, size_t n, bool needs_label,
		 struct rpc_status *ret)
{
	const char *label = NULL;

	for (size_t i = 0; i < n; i++) {
		if (!is_well_formed(list[i]))
			return srv_scope_refuse(
			    prefix, ret, "property %u is unknown, read-only or of the wrong type",
			    list[i]->number);
		if (list[i]->number != pool_prop_find(POOL_PROP_LABEL)->number)
			continue;
		if (label != NULL)
			return srv_scope_refuse(prefix, ret, "the request has more than one label");
		label = list[i]->strval;
	}
	if (label == NULL)
		return needs_label ? srv_scope_refuse(prefix, ret, "the pool would have no label")
				   : 0;
	if (!covers(prefix, label) || !label_is_valid(label))
		return srv_scope_refuse(prefix, ret, "the label %.127s may not be used", label);
	return 0;
}

/* A creation with the UUID of a listed pool counts as a repetition, and can destroy that pool. */
static int
check_creation(const struct sys_db *db, const char *prefix, const Mgmt__PoolCreateReq *req,
	       struct rpc_status *ret)
{
	struct uuid uuid;
	int         r = check_properties(prefix, req->properties, req->n_properties, true, ret);

	if (r < 0 || uuid_read(req->uuid, &uuid) < 0) /* the handler refuses a bad UUID */
		return r;
	return srv_scope_check_record(sys_db_pool(db, &uuid), prefix, ret);
}

/* NULL for a request that this file has no rule for. */
static const char *
pool_of(const ProtobufCMessage *req)
{
	if (req->descriptor == &mgmt__cont_set_owner_req__descriptor)
		return ((const Mgmt__ContSetOwnerReq *)req)->pool_id;
	if (req->descriptor == &mgmt__delete_aclreq__descriptor)
		return ((const Mgmt__DeleteACLReq *)req)->id;
	if (req->descriptor == &mgmt__modify_aclreq__descriptor)
		return ((const Mgmt__ModifyACLReq *)req)->id;
	if (req->descriptor == &mgmt__pool_destroy_req__descriptor)
		return ((const Mgmt__PoolDestroyReq *)req)->id;
	if (req->descriptor == &mgmt__pool_evict_req__descriptor)
		return ((const Mgmt__PoolEvictReq *)req)->id;
	if (req->descriptor == &mgmt__pool_set_prop_req__descriptor)
		return ((const Mgmt__PoolSetPropReq *)req)->id;
	return NULL;
}

int
srv_scope_check_request(const struct sys_db *db, const char *prefix, const ProtobufCMessage *req,
			struct rpc_status *ret)
{
	const Mgmt__PoolSetPropReq *set = (const Mgmt__PoolSetPropReq *)req;
	int                         r;

	assert(db != NULL && prefix != NULL);

	if (req->descriptor == &mgmt__pool_create_req__descriptor)
		return check_creation(db, prefix, (const Mgmt__PoolCreateReq *)req, ret);
	if (pool_of(req) == NULL)
		return srv_scope_refuse(prefix, ret, "the request is not allowed");
	r = check_pool(db, prefix, pool_of(req), ret);
	if (r < 0 || req->descriptor != &mgmt__pool_set_prop_req__descriptor)
		return r;
	return check_properties(prefix, set->properties, set->n_properties, false, ret);
}
