/*
 * MgmtSvc.PoolSetProp. The label comes first and alone: it must be nobody else's, and the database has it
 * too. Only when it is stored the pool's service gets the others, so a label that is refused changes
 * nothing. Of several labels, the last counts.
 */
#include <stdio.h>
#include <string.h>

#include "common/engine_defects.h"
#include "common/names.h"
#include "embedded/pool_ext.h"
#include "harness/release.h"
#include "rpc/message.h"
#include "server/pools/pool_private.h"

#define PROP_LABEL 1
#define SCRUB_OFF  0

/* ---- properties the system has for all pools ---- */

const struct pool_prop *
srv_pool_prop_of(const char *sysprop)
{
	if (str_eq(sysprop, "pool_scrub_mode"))
		return pool_prop_find("scrub");
	return str_eq(sysprop, "pool_scrub_thresh") ? pool_prop_find("scrub_thresh") : NULL;
}

int
srv_pool_prop_make(const struct pool_prop *prop, const char *value, Mgmt__PoolProperty *ret)
{
	struct pool_prop_value v;
	int                    r = pool_prop_parse(prop, value, &v, NULL);

	if (r < 0)
		return r;
	mgmt__pool_property__init(ret);
	ret->number     = prop->number;
	ret->value_case = MGMT__POOL_PROPERTY__VALUE_NUMVAL;
	ret->numval     = v.number;
	return 0;
}

int
srv_pool_check_scrubbing(const struct srv_pools *s, Mgmt__PoolProperty *const *props, size_t n,
			 struct fault *f)
{
	uint32_t scrub = pool_prop_find("scrub")->number;
	bool     is_on = false;

	for (size_t i = 0; i < n; i++)
		if (props[i]->number == scrub)
			is_on = props[i]->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL &&
				props[i]->numval != SCRUB_OFF;
	if (!is_on || s->cfg->allow_scrubber ||
	    !engine_release_has(har_harness_release(s->harness), DEFECT_SCRUBBER))
		return 0;
	return fault_plain(
	    f, -EPERM,
	    "the checksum scrubber can crash the engines of this release: " MARK_FIX
	    "leave the pool's scrub and the system's pool_scrub_mode off. " MARK_OR
	    "To accept that risk, set allow_scrubber to true on each replica, and run " CMD(
		"daos_server reexec"));
}

/* ---- PoolSetProp ---- */

struct set_prop {
	struct srv_op         op;
	struct srv_pools     *s;
	Mgmt__PoolSetPropReq *req;
	Mgmt__PoolProperty   *label; /* taken out of the request; NULL: it has none */
	struct uuid           pool;
	bool                  has_lock;
	bool                  announces; /* the record would not take the label otherwise */
	Mgmt__PoolSetPropResp resp; /* with the engine's warnings */
};

static int
check_self_heal(const struct set_prop *x, struct fault *f)
{
	uint32_t self_heal = pool_prop_find("self_heal")->number;

	for (size_t i = 0; i < x->req->n_properties; i++)
		if (x->req->properties[i]->number == self_heal)
			return srv_guard_self_heal(srv_db_get(x->s->database), &x->pool, f);
	return 0;
}

static void
take_last_label(struct set_prop *x)
{
	Mgmt__PoolSetPropReq *req  = x->req;
	size_t                kept = 0;

	for (size_t i = 0; i < req->n_properties; i++) {
		if (req->properties[i]->number == PROP_LABEL) {
			mgmt__pool_property__free_unpacked(x->label, NULL);
			x->label = req->properties[i];
		} else {
			req->properties[kept++] = req->properties[i];
		}
	}
	req->n_properties = kept;
}

static const char *
label_text(const struct set_prop *x)
{
	return x->label->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL ? x->label->strval : "";
}

static int
set_prop_lock(void *arg)
{
	struct set_prop *x = arg;
	int              r;

	if (x->req == NULL)
		return -ENOMEM;
	r = srv_pool_resolve(x->s, x->req->id, &x->pool, &x->op.status);
	if (r < 0)
		return r;
	if (x->req->n_properties == 0)
		return fault_plain(&x->op.fault, -EINVAL,
				   "PoolSetProp() request with 0 properties");
	if (sys_db_pool(x->op.db, &x->pool) == NULL) {
		rpc_status_pool_not_found(&x->op.status, x->pool.s, NULL, NULL);
		return -ENOENT;
	}
	r = srv_set_text(&x->req->id, x->pool.s); /* the label it came with may go */
	if (r < 0)
		return r;
	r = check_self_heal(x, &x->op.fault)
		?: srv_pool_check_scrubbing(x->s, x->req->properties, x->req->n_properties,
					    &x->op.fault);
	if (r < 0)
		return r;
	r = srv_pool_lock(x->s, &x->pool, &x->op.fault);
	if (r < 0)
		return r;
	x->has_lock = true;
	take_last_label(x);
	if (x->label != NULL)
		r = srv_pool_reserve_free_label(x->s, &x->pool, label_text(x), &x->op.fault);
	x->announces = x->label != NULL &&
		       !sys_pool_may_get_label(sys_db_pool(x->op.db, &x->pool), label_text(x));
	return r < 0 ? r : SRV_STEP_NEXT;
}

static bool
has_label(const void *arg)
{
	const struct set_prop *x = arg;

	return x->label != NULL;
}

static bool
announces(const void *arg)
{
	const struct set_prop *x = arg;

	return x->announces;
}

static int
store_label(struct set_prop *x, enum sys_label_change how)
{
	struct sys_pool_change change = {.label = label_text(x), .label_change = how};
	int                    r;

	r = sys_db_pool_update(x->op.db, &x->pool, &change, srv_op_on_commit, x);
	return srv_op_wait_for_commit(&x->op, r);
}

static int
set_prop_announce_label(void *arg)
{
	return store_label(arg, SYS_LABEL_PENDING);
}

static int
set_prop_send_label(void *arg)
{
	struct set_prop     *x   = arg;
	Mgmt__PoolSetPropReq req = MGMT__POOL_SET_PROP_REQ__INIT;

	req.sys          = x->req->sys;
	req.id           = x->pool.s;
	req.properties   = &x->label;
	req.n_properties = 1;
	return srv_pool_step_call(x->s, &x->op, "PoolSetProp", &req.base,
				  srv_op_time_left_ms(&x->op));
}

static int
set_prop_send_label_done(void *arg, const struct srv_outcome *outcome)
{
	struct set_prop *x = arg;

	if (outcome->failed == NULL)
		return SRV_STEP_NEXT;
	if (outcome->failed->detail == RPC_DETAIL_DAOS_STATUS)
		return fault_plain(&x->op.fault, -EREMOTEIO, "label update failed: %d",
				   outcome->failed->daos_status);
	return srv_op_fail(&x->op, outcome->failed);
}

static int
set_prop_store_label(void *arg)
{
	return store_label(arg, SYS_LABEL_RENAMED);
}

static bool
has_others(const void *arg)
{
	const struct set_prop *x = arg;

	return x->req->n_properties > 0;
}

static int
set_prop_send_others(void *arg)
{
	struct set_prop *x = arg;

	return srv_pool_step_call(x->s, &x->op, "PoolSetProp", &x->req->base,
				  srv_op_time_left_ms(&x->op));
}

static int
set_prop_send_others_done(void *arg, const struct srv_outcome *outcome)
{
	struct set_prop *x = arg;

	if (outcome->failed != NULL)
		return srv_op_fail(&x->op, outcome->failed);
	return pool_ext_copy(&x->resp.base, outcome->value);
}

static int
set_prop_reply(void *arg)
{
	struct set_prop *x = arg;

	return srv_op_reply(&x->op, &x->resp.base);
}

/* Once the pool has its new label, a repeated request may not find it, so the rest goes on if it can. */
static const struct srv_step set_prop_steps[] = {
    {"lock the pool", SRV_NEEDS_LEADER, .start = set_prop_lock},
    {"announce the label", SRV_NEEDS_LEADER, .start = set_prop_announce_label,
     .only_if = announces},
    {"set the label", SRV_NEEDS_LEADER, .start = set_prop_send_label,
     .done = set_prop_send_label_done, .only_if = has_label},
    {"store the label", SRV_NEEDS_DATABASE, .start = set_prop_store_label, .only_if = has_label},
    {"set the properties", SRV_NEEDS_DATABASE, .start = set_prop_send_others,
     .done = set_prop_send_others_done, .only_if = has_others},
    {"reply", SRV_NEEDS_NOTHING, .start = set_prop_reply},
};

static void
set_prop_fini(void *arg)
{
	struct set_prop *x = arg;

	if (x->has_lock)
		srv_pool_unlock(x->s, &x->pool);
	pool_ext_clear(&x->resp.base);
	mgmt__pool_property__free_unpacked(x->label, NULL);
	mgmt__pool_set_prop_req__free_unpacked(x->req, NULL);
}

static const struct srv_op_type set_prop_type = {
    .name    = "pool set-prop",
    .size    = sizeof(struct set_prop),
    .steps   = set_prop_steps,
    .n_steps = ARRAY_SIZE(set_prop_steps),
    .fini    = set_prop_fini,
};

void
srv_pool_set_prop(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_pools *s = arg;
	struct set_prop  *x = srv_op_for_call(s->runner, &set_prop_type, call);

	if (x == NULL)
		return;
	x->s   = s;
	x->req = rpc_message_copy(msg);
	mgmt__pool_set_prop_resp__init(&x->resp);
	srv_op_start(&x->op);
}

/* ---- the label and the ranks that a pool's service gives as its own ---- */

#define PROP_SERVICE_RANKS "svc_list"

void
srv_identity_request_init(const struct srv_pools *s, const struct uuid *pool, uint32_t *ranks,
			  size_t n, struct srv_identity_request *ret)
{
	mgmt__pool_property__init(&ret->label);
	mgmt__pool_property__init(&ret->service);
	ret->label.number   = pool_prop_find(POOL_PROP_LABEL)->number;
	ret->service.number = pool_prop_find(PROP_SERVICE_RANKS)->number;
	ret->list[0]        = &ret->label;
	ret->list[1]        = &ret->service;

	mgmt__pool_get_prop_req__init(&ret->req);
	ret->req.sys          = s->cfg->name;
	ret->req.id           = TEXT(pool->s);
	ret->req.svc_ranks    = ranks;
	ret->req.n_svc_ranks  = n;
	ret->req.properties   = ret->list;
	ret->req.n_properties = ARRAY_SIZE(ret->list);
}

/* "" if the answer lacks it. */
static const char *
text_property(const Mgmt__PoolGetPropResp *resp, const char *name)
{
	uint32_t number = pool_prop_find(name)->number;

	for (size_t i = 0; i < resp->n_properties; i++)
		if (resp->properties[i]->number == number &&
		    resp->properties[i]->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL)
			return resp->properties[i]->strval;
	return "";
}

struct srv_pool_identity
srv_pool_identity_of(const Mgmt__PoolGetPropResp *resp)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct srv_pool_identity                 own   = {0};
	const char                              *label = text_property(resp, POOL_PROP_LABEL);

	if (label_is_valid(label) && !str_eq(label, POOL_LABEL_UNSET))
		(void)snprintf(own.label, sizeof(own.label), "%s", label);
	if (rank_set_parse(&ranks, text_property(resp, PROP_SERVICE_RANKS), NULL) < 0 ||
	    rank_set_count(&ranks) > ARRAY_SIZE(own.replicas))
		return own;
	for (uint64_t rank = 0; rank_set_next(&ranks, &rank); rank++)
		own.replicas[own.n_replicas++] = (uint32_t)rank;
	return own;
}
