/*
 * MgmtSvc.SystemSetProp and SystemGetProp. Stored properties are attributes of their own name space;
 * what is not stored has its default, and two are computed from the server itself. Properties that pools
 * share go to each pool's service as well.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/name_list.h"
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

struct set_op {
	struct srv_op                 op;
	struct srv_mgmt              *s;
	const Mgmt__SystemSetPropReq *req; /* borrowed until the first wait */
	struct sys_attr              *attrs;
	size_t                        n_attrs;
	Mgmt__PoolSetPropReq         *pool_req; /* what pools are to have as well; NULL: nothing */
	struct srv_walk              *walk;     /* until it is started */
	Mgmt__DaosResp                resp;     /* collects the warnings of pools */
	struct name_list              missed;   /* the pools that did not take it */
	int32_t                       status;   /* of the first of them */
};

static int
set_read_request(void *arg)
{
	struct set_op                *x   = arg;
	const Mgmt__SystemSetPropReq *req = TAKE_PTR(x->req);

	x->attrs = calloc(req->n_properties + 1, sizeof(*x->attrs));
	if (x->attrs == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < req->n_properties; i++) {
		struct sys_attr attr = {0};
		int             r;

		r = make_attr(req->properties[i]->key, req->properties[i]->value, &attr,
			      &x->op.fault);
		if (r < 0)
			return r;
		add_attr_take(x->attrs, &x->n_attrs, attr);
	}
	return pool_request(req->sys, x->attrs, x->n_attrs, &x->pool_req);
}

static int
set_store(void *arg)
{
	struct set_op *x = arg;
	int            r = sys_db_set_attrs(x->op.db, x->attrs, x->n_attrs, srv_op_on_commit, x);

	return srv_op_wait_for_commit(&x->op, r);
}

static bool
concerns_pools(const void *arg)
{
	const struct set_op *x = arg;

	return x->pool_req != NULL;
}

/* What a pool answers is a result; that nobody could be asked ends the request. */
static int
set_on_pool(const struct srv_walk_step *step, const struct rpc_status *failed,
	    const ProtobufCMessage *resp, void *arg)
{
	struct set_op *x = arg;
	char           text[1200];

	if (failed == NULL)
		return pool_ext_copy(&x->resp.base, resp);
	if (failed->detail != RPC_DETAIL_DAOS_STATUS)
		return -EIO;
	log_notice("pool %s did not take a system property: %s", step->pool,
		   rpc_status_format(failed, text, sizeof(text)));
	name_list_add(&x->missed, step->pool);
	x->status = x->status ?: failed->daos_status;
	return 0;
}

static int
add_pool(const struct uuid *pool, const struct sys_pool *p, void *arg)
{
	struct set_op       *x   = arg;
	Mgmt__PoolSetPropReq req = *x->pool_req;

	req.id          = TEXT(pool->s);
	req.svc_ranks   = p != NULL ? p->replicas : NULL;
	req.n_svc_ranks = p != NULL ? p->n_replicas : 0;
	return srv_walk_add(x->walk, "PoolSetProp", pool->s, DAOS_RANK_NIL, &req.base);
}

static int
set_update_pools(void *arg)
{
	struct set_op       *x   = arg;
	struct sys_pools     all = sys_db_pools(x->op.db);
	struct srv_walk_opts o   = {.time_ms = srv_op_time_left_ms(&x->op),
				    .each    = set_on_pool,
				    .done    = srv_op_on_status,
				    .arg     = x};
	int                  r   = 0;

	x->walk = srv_walk_new(x->s->pools, &o);
	if (x->walk == NULL)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < all.n; i++)
		if (all.v[i]->state == SYS_POOL_READY)
			r = add_pool(&all.v[i]->uuid, all.v[i], x);
	/* These have read the former values. A later creation reads the new ones. */
	if (r == 0)
		r = srv_pools_each_creation(x->s->pools, add_pool, x);
	if (r < 0)
		return r;
	return srv_op_wait(srv_walk_start_take(TAKE_PTR(x->walk)));
}

static int
set_check_scrubbing(void *arg)
{
	struct set_op *x = arg;

	return srv_pool_check_scrubbing(x->s->pools, x->pool_req->properties,
					x->pool_req->n_properties, &x->op.fault);
}

static int
set_update_pools_done(void *arg, const struct srv_outcome *outcome)
{
	_cleanup_(strbuf_fini) struct strbuf missed = STRBUF_INIT;
	struct set_op                       *x      = arg;

	if (outcome->failed != NULL)
		return srv_op_fail(&x->op, outcome->failed);
	if (x->status == 0)
		return SRV_STEP_NEXT;
	name_list_write(&x->missed, "the leader's log names all", &missed);
	return fault_plain(
	    &x->op.fault, -EREMOTEIO,
	    "SystemSetProp: %d: the property was applied to all pools except these: %s", x->status,
	    strbuf_str(&missed));
}

static int
set_reply(void *arg)
{
	struct set_op *x = arg;

	return srv_op_reply(&x->op, &x->resp.base);
}

static const struct srv_step set_steps[] = {
    {"read the request", SRV_NEEDS_NOTHING, .start = set_read_request},
    {"check the scrubbing", SRV_NEEDS_LEADER, .start = set_check_scrubbing,
     .only_if = concerns_pools},
    {"store the properties", SRV_NEEDS_LEADER, .start = set_store},
    {"update the pools", SRV_NEEDS_DATABASE, .start = set_update_pools,
     .done = set_update_pools_done, .only_if = concerns_pools},
    {"reply", SRV_NEEDS_NOTHING, .start = set_reply},
};

static void
set_fini(void *arg)
{
	struct set_op *x = arg;

	for (size_t i = 0; i < x->n_attrs; i++) {
		free(TEXT(x->attrs[i].key));
		free(TEXT(x->attrs[i].value));
	}
	free(x->attrs);
	mgmt__pool_set_prop_req__free_unpacked(x->pool_req, NULL);
	x->walk = srv_walk_free(x->walk);
	pool_ext_clear(&x->resp.base);
	name_list_fini(&x->missed);
}

static const struct srv_op_type set_type = {
    .name    = "system set-prop",
    .size    = sizeof(struct set_op),
    .steps   = set_steps,
    .n_steps = ARRAY_SIZE(set_steps),
    .fini    = set_fini,
};

void
srv_system_set_prop(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_mgmt *s = arg;
	struct set_op   *x = srv_op_for_call(s->runner, &set_type, call);

	if (x == NULL)
		return;
	x->s   = s;
	x->req = (const Mgmt__SystemSetPropReq *)msg;
	mgmt__daos_resp__init(&x->resp);
	srv_op_start(&x->op);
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

/* The properties asked for, or all; *ret has room for them. */
static int
choose(const Mgmt__SystemGetPropReq *req, const struct sysprop **ret, size_t *ret_n,
       struct fault *f)
{
	const struct sysprop *p;
	size_t                n = 0;

	for (size_t i = 0; i < req->n_keys; i++)
		if (sysprop_find(req->keys[i]) == NULL)
			return fault_plain(f, -EINVAL, "unknown property \"%.64s\"", req->keys[i]);
	for (size_t i = 0; (p = sysprop_at(i)) != NULL; i++)
		if (req->n_keys == 0 || is_named(req, p))
			ret[n++] = p;
	*ret_n = n;
	return 0;
}

#define PROPS_MAX 16

const char *
srv_self_heal_for_pools(const struct srv_mgmt *s)
{
	const char *value = srv_self_heal_policy(s->database);

	if (s->policy.pools_may_exclude(s->policy.arg))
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
	r = choose(req, props, &n, &f);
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
