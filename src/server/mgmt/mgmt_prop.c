/*
 * MgmtSvc.SystemSetProp and SystemGetProp. Stored properties are attributes of their own name space;
 * what is not stored has its default, and two are computed from the server itself. Properties that pools
 * share go to each pool's service as well.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "common/sysprop.h"
#include "common/version.h"
#include "embedded/pool_ext.h"
#include "mgmt/system.pb-c.h"
#include "rpc/message.h"
#include "server/mgmt/mgmt_private.h"
#include "server/pools/pools.h"
#include "system/reservation.h"

/* ---- set ---- */

static int
make_attr(const char *key, const char *value, struct sys_attr *ret, struct fault *f)
{
	const struct sysprop *p         = sysprop_find(key);
	char                 *canonical = NULL, *full;
	int                   r;

	if (p == NULL)
		return fault_plain(f, -EINVAL, "unknown property \"%.64s\"", key);
	r = sysprop_value(p, value, &canonical, f);
	if (r < 0) {
		fault_wrap(f, "invalid value for property \"%s\"", p->key);
		return r;
	}
	full = str_format(SYS_ATTR_PROP "%s", p->key);
	if (full == NULL) {
		free(canonical);
		return -ENOMEM;
	}
	*ret = (struct sys_attr){.key = full, .value = canonical};
	return 0;
}

/* What pools are to have as well, once the system has it. */
struct set_op {
	struct srv_mgmt      *s;
	struct rpc_call      *call;
	Mgmt__PoolSetPropReq *req;    /* NULL: nothing */
	Mgmt__DaosResp        resp;   /* collects the warnings of pools */
	struct strbuf         missed; /* the pools that did not take it */
	int32_t               status; /* of the first of them */
};

static void
set_finish(struct set_op *op, const struct rpc_status *failed)
{
	if (failed != NULL)
		rpc_call_fail(op->call, failed);
	else
		rpc_call_reply(op->call, &op->resp.base);
	pool_ext_clear(&op->resp.base);
	strbuf_fini(&op->missed);
	if (op->req != NULL)
		mgmt__pool_set_prop_req__free_unpacked(op->req, NULL);
	free(op);
}

static void
pools_set(const struct rpc_status *failed, void *arg)
{
	struct set_op    *op = arg;
	struct rpc_status st = RPC_STATUS_INIT;

	if (failed == NULL && op->status != 0) {
		rpc_status_set(
		    &st, RPC_UNKNOWN,
		    "SystemSetProp: %d: these pools did not take it, all others did: %.400s",
		    op->status, strbuf_str(&op->missed));
		failed = &st;
	}
	set_finish(op, failed);
	rpc_status_fini(&st);
}

/* What a pool answers is a result; that nobody could be asked ends the request. */
static int
pool_set(const struct srv_walk_step *step, const struct rpc_status *failed,
	 const ProtobufCMessage *resp, void *arg)
{
	struct set_op *op = arg;

	if (failed == NULL)
		return pool_ext_copy(&op->resp.base, resp);
	if (failed->detail != RPC_DETAIL_DAOS_STATUS)
		return -EIO;
	strbuf_addf(&op->missed, "%s%s", op->status != 0 ? ", " : "", step->pool);
	op->status = op->status ?: failed->daos_status;
	return 0;
}

static int
set_pools(struct set_op *op)
{
	struct srv_walk_opts o = {
	    .time_ms = srv_call_time_ms(op->call), .each = pool_set, .done = pools_set, .arg = op};
	struct srv_walk *w = srv_walk_new(op->s->pools, &o);
	struct sys_pools all;
	int              r = w == NULL ? -ENOMEM : 0;

	all = sys_db_pools(srv_db_get(op->s->database));
	for (size_t i = 0; r == 0 && i < all.n; i++) {
		const struct sys_pool *p = all.v[i];

		if (p->state != SYS_POOL_READY)
			continue;
		r = srv_set_text(&op->req->id, p->uuid.s);
		if (r == 0)
			r = srv_set_ranks(&op->req->svc_ranks, &op->req->n_svc_ranks, p->replicas,
					  p->n_replicas);
		if (r == 0)
			r = srv_walk_add(w, "PoolSetProp", p->uuid.s, DAOS_RANK_NIL,
					 &op->req->base);
	}
	if (r == 0)
		return srv_walk_start_take(w);
	(void)srv_walk_free(w); /* always NULL */
	return r;
}

static void
props_stored(int err, const struct fault *f, void *arg)
{
	struct set_op    *op     = arg;
	struct rpc_status failed = RPC_STATUS_INIT;

	if (err == 0 && op->req != NULL && srv_db_get(op->s->database) != NULL) {
		err = set_pools(op);
		if (err == 0)
			return;
	}
	if (err < 0)
		srv_db_status(op->s->database, err, f, &failed);
	set_finish(op, err < 0 ? &failed : NULL);
	rpc_status_fini(&failed);
}

/* The properties pools share, as a request to a pool; NULL when there are none. */
static int
pool_request(char *sys, const struct sys_attr *attrs, size_t n, Mgmt__PoolSetPropReq **ret)
{
	Mgmt__PoolSetPropReq req  = MGMT__POOL_SET_PROP_REQ__INIT;
	Mgmt__PoolProperty **list = srv_make_rows(n, sizeof(**list));
	int                  r    = list == NULL ? -ENOMEM : 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct pool_prop *prop =
		    srv_pool_prop_of(attrs[i].key + strlen(SYS_ATTR_PROP));

		if (prop != NULL)
			r = srv_pool_prop_make(prop, attrs[i].value, list[req.n_properties++]);
	}
	req.sys        = sys;
	req.properties = list;
	*ret           = NULL;
	if (r == 0 && req.n_properties > 0) {
		*ret = rpc_message_copy(&req.base);
		r    = *ret == NULL ? -ENOMEM : 0;
	}
	free(list);
	return r;
}

/* A property that is named again takes the place of the first, so that no pool gets it twice. */
static void
add_attr_take(struct sys_attr *attrs, size_t *n, struct sys_attr attr)
{
	size_t i = 0;

	while (i < *n && !str_eq(attrs[i].key, attr.key))
		i++;
	if (i == *n)
		(*n)++;
	free((char *)(uintptr_t)attrs[i].key);
	free((char *)(uintptr_t)attrs[i].value);
	attrs[i] = attr;
}

void
srv_system_set_prop(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemSetPropReq *req   = (const Mgmt__SystemSetPropReq *)msg;
	struct srv_mgmt              *s     = arg;
	struct sys_attr              *attrs = calloc(req->n_properties + 1, sizeof(*attrs));
	struct set_op                *op    = calloc(1, sizeof(*op));
	struct fault                  f     = FAULT_INIT;
	size_t                        n     = 0;
	int                           r     = attrs == NULL || op == NULL ? -ENOMEM : 0;

	for (size_t i = 0; r == 0 && i < req->n_properties; i++) {
		struct sys_attr attr = {0};

		r = make_attr(req->properties[i]->key, req->properties[i]->value, &attr, &f);
		if (r == 0)
			add_attr_take(attrs, &n, attr);
	}
	if (r == 0) {
		*op = (struct set_op){.s = s, .call = call, .resp = MGMT__DAOS_RESP__INIT};
		r   = pool_request(req->sys, attrs, n, &op->req);
	}
	if (r == 0)
		r = sys_db_set_attrs(srv_db_get(s->database), attrs, n, props_stored, op);
	if (r < 0) {
		if (op != NULL && op->req != NULL)
			mgmt__pool_set_prop_req__free_unpacked(op->req, NULL);
		free(op);
		srv_call_fail(call, r, &f);
	}
	for (size_t i = 0; i < n; i++) {
		free((char *)(uintptr_t)attrs[i].key);
		free((char *)(uintptr_t)attrs[i].value);
	}
	free(attrs);
}

/* ---- get ---- */

static bool
is_named(const Mgmt__SystemGetPropReq *req, const struct sysprop *p)
{
	for (size_t i = 0; i < req->n_keys; i++)
		if (sysprop_find(req->keys[i]) == p)
			return true;
	return false;
}

/*
 * The properties asked for, or all; *ret has room for them. Those that were ever set are in every answer, as upstream's
 * server has it.
 */
static int
choose(const struct srv_mgmt *s, const Mgmt__SystemGetPropReq *req, const struct sysprop **ret,
       size_t *ret_n, struct fault *f)
{
	const struct sysprop *p;
	size_t                n = 0;

	for (size_t i = 0; i < req->n_keys; i++)
		if (sysprop_find(req->keys[i]) == NULL)
			return fault_plain(f, -EINVAL, "unknown property \"%.64s\"", req->keys[i]);
	for (size_t i = 0; (p = sysprop_at(i)) != NULL; i++)
		if (req->n_keys == 0 || is_named(req, p) ||
		    srv_stored_property(s->database, p) != NULL)
			ret[n++] = p;
	*ret_n = n;
	return 0;
}

#define PROPS_MAX 16

const char *
srv_self_heal_for_pools(const struct srv_mgmt *s)
{
	const char *value = srv_self_heal_policy(s->database);

	if (!sys_db_healing_is_suspended(srv_db_get(s->database)) &&
	    s->policy.pools_may_exclude(s->policy.arg))
		return value;
	return sysprop_policy_has(value, "pool_rebuild") ? "pool_rebuild" : "none";
}

/* Servers ask for their engines. */
static bool
is_from_server(const struct rpc_call *call)
{
	return str_eq(rpc_call_header(call, "x-daos-component"),
		      sec_component_name(SEC_COMPONENT_SERVER));
}

/* Only the leader knows whether pools may exclude. Without one, the next leader resumes them. */
static bool
is_for_leader(const struct srv_mgmt *s, const struct rpc_call *call,
	      const Mgmt__SystemGetPropReq *req)
{
	return is_from_server(call) && is_named(req, sysprop_find(SYSPROP_SELF_HEAL)) &&
	       srv_db_if_leading(s->database) == NULL &&
	       !str_empty(sys_db_leader(srv_db_get(s->database)));
}

static const char *
value_for_caller(const struct srv_mgmt *s, const struct rpc_call *call, const struct sysprop *p)
{
	if (str_eq(p->key, SYSPROP_SELF_HEAL) && is_from_server(call))
		return srv_self_heal_for_pools(s);
	return srv_system_property(s->database, p);
}

void
srv_system_get_prop(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemGetPropReq             *req  = (const Mgmt__SystemGetPropReq *)msg;
	const struct srv_mgmt                    *s    = arg;
	Mgmt__SystemGetPropResp                   resp = MGMT__SYSTEM_GET_PROP_RESP__INIT;
	Mgmt__SystemGetPropResp__PropertiesEntry  rows[PROPS_MAX];
	Mgmt__SystemGetPropResp__PropertiesEntry *list[PROPS_MAX];
	const struct sysprop                     *props[PROPS_MAX];
	struct fault                              f = FAULT_INIT;
	size_t                                    n = 0;
	int                                       r;

	/* The table has fewer. */
	assert(sysprop_at(PROPS_MAX) == NULL);
	if (is_for_leader(s, call, req)) {
		srv_call_fail_db(s->database, call, -EAGAIN, NULL);
		return;
	}
	r = choose(s, req, props, &n, &f);
	if (r < 0) {
		srv_call_fail(call, r, &f);
		return;
	}
	for (size_t i = 0; i < n; i++) {
		mgmt__system_get_prop_resp__properties_entry__init(&rows[i]);
		rows[i].key   = (char *)(uintptr_t)props[i]->key;
		rows[i].value = (char *)(uintptr_t)value_for_caller(s, call, props[i]);
		list[i]       = &rows[i];
	}
	resp.n_properties = n;
	resp.properties   = list;
	rpc_call_reply(call, &resp.base);
}
