/*
 * MgmtSvc.PoolSetProp. The label comes first and alone: it must be nobody else's, and the database has it
 * too. Only when it is stored the pool's service gets the others, so a label that is refused changes
 * nothing. Of several labels, the last counts.
 */
#include <string.h>

#include "common/log.h"
#include "embedded/pool_ext.h"
#include "rpc/message.h"
#include "server/pools/pool_private.h"

#define PROP_LABEL 1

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

/* ---- PoolSetProp ---- */

struct set_prop {
	struct srv_pools     *s;
	struct rpc_call      *call;
	Mgmt__PoolSetPropReq *req;
	struct uuid           pool;
	size_t                at; /* the label among the properties */
	Mgmt__PoolSetPropResp resp; /* with the engine's warnings */
};

static void
finish(struct set_prop *x, const struct rpc_status *failed)
{
	srv_pool_unlock(x->s, &x->pool);
	if (failed != NULL)
		rpc_call_fail(x->call, failed);
	else
		rpc_call_reply(x->call, &x->resp.base);
	pool_ext_clear(&x->resp.base);
	mgmt__pool_set_prop_req__free_unpacked(x->req, NULL);
	free(x);
}

static void
finish_error(struct set_prop *x, int err, const struct fault *f)
{
	struct rpc_status failed = RPC_STATUS_INIT;

	srv_db_status(x->s->database, err, f, &failed);
	finish(x, &failed);
	rpc_status_fini(&failed);
}

static uint64_t
time_left(const struct set_prop *x)
{
	return srv_call_time_ms(x->call);
}

/* ---- the others ---- */

static void
others_set(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	struct set_prop *x = arg;

	if (failed == NULL && pool_ext_copy(&x->resp.base, resp) < 0)
		finish_error(x, -ENOMEM, NULL);
	else
		finish(x, failed);
}

/* Takes the labels out of the request. */
static void
drop_labels(Mgmt__PoolSetPropReq *req)
{
	size_t kept = 0;

	for (size_t i = 0; i < req->n_properties; i++) {
		if (req->properties[i]->number == PROP_LABEL)
			mgmt__pool_property__free_unpacked(req->properties[i], NULL);
		else
			req->properties[kept++] = req->properties[i];
	}
	req->n_properties = kept;
}

static void
set_others(struct set_prop *x)
{
	struct rpc_status    failed = RPC_STATUS_INIT;
	struct srv_pool_opts o      = {.method  = "PoolSetProp",
				       .locked  = true,
				       .time_ms = time_left(x),
				       .cb      = others_set,
				       .arg     = x};

	drop_labels(x->req);
	o.req = &x->req->base;
	if (x->req->n_properties == 0)
		finish(x, NULL);
	else if (srv_pool_call(x->s, &o, &failed) < 0)
		finish(x, &failed);
	rpc_status_fini(&failed);
}

/* ---- a label ---- */

static void
label_stored(int err, const struct fault *f, void *arg)
{
	struct set_prop *x = arg;

	if (err < 0 || srv_db_get(x->s->database) == NULL) {
		finish_error(x, err < 0 ? err : -ECANCELED, f);
		return;
	}
	set_others(x);
}

static void
label_set(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	struct set_prop       *x  = arg;
	struct rpc_status      st = RPC_STATUS_INIT;
	struct sys_pool_change c  = {.label = x->req->properties[x->at]->strval};
	int                    r;

	if (failed != NULL && failed->detail == RPC_DETAIL_DAOS_STATUS) {
		rpc_status_set(&st, RPC_UNKNOWN, "label update failed: %d", failed->daos_status);
		finish(x, &st);
		rpc_status_fini(&st);
	} else if (failed != NULL) {
		finish(x, failed);
	} else {
		r = srv_db_get(x->s->database) == NULL
			? -ECANCELED
			: sys_db_pool_update(srv_db_get(x->s->database), &x->pool, &c, label_stored,
					     x);
		if (r < 0)
			finish_error(x, r, NULL);
	}
}

static int
set_label(struct set_prop *x, Mgmt__PoolProperty *prop, struct rpc_status *ret)
{
	Mgmt__PoolSetPropReq req = MGMT__POOL_SET_PROP_REQ__INIT;
	const char          *label =
            prop->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL ? prop->strval : "";
	const struct sys_pool *other = sys_db_pool_by_label(srv_db_get(x->s->database), label);
	struct srv_pool_opts   o     = {.method  = "PoolSetProp",
					.req     = &req.base,
					.locked  = true,
					.time_ms = time_left(x),
					.cb      = label_set,
					.arg     = x};
	struct fault           f     = FAULT_INIT;

	if (other != NULL && !str_eq(other->uuid.s, x->pool.s)) {
		int r = fault_set(&f, FAULT_SERVER_POOL_DUPLICATE_LABEL,
				  "pool label \"%s\" already exists in the system", label);

		rpc_status_from_fault(ret, &f);
		return r;
	}
	req.sys          = x->req->sys;
	req.id           = x->pool.s;
	req.properties   = &prop;
	req.n_properties = 1;
	return srv_pool_call(x->s, &o, ret);
}

static void
set_last_label(struct set_prop *x)
{
	const Mgmt__PoolSetPropReq *req    = x->req;
	struct rpc_status           failed = RPC_STATUS_INIT;

	x->at = req->n_properties;
	for (size_t i = 0; i < req->n_properties; i++)
		if (req->properties[i]->number == PROP_LABEL)
			x->at = i;
	if (x->at == req->n_properties)
		set_others(x);
	else if (set_label(x, req->properties[x->at], &failed) < 0)
		finish(x, &failed);
	rpc_status_fini(&failed);
}

/* ---- the request ---- */

static int
check_self_heal(const struct set_prop *x, struct fault *f)
{
	uint32_t self_heal = pool_prop_find("self_heal")->number;

	for (size_t i = 0; i < x->req->n_properties; i++)
		if (x->req->properties[i]->number == self_heal)
			return srv_guard_self_heal(srv_db_get(x->s->database), &x->pool, f);
	return 0;
}

static int
begin(struct set_prop *x, struct rpc_status *ret)
{
	struct fault f = FAULT_INIT;
	int          r = srv_pool_resolve(x->s, x->req->id, &x->pool, ret);

	if (r < 0)
		return r;
	if (x->req->n_properties > 0 && sys_db_pool(srv_db_get(x->s->database), &x->pool) == NULL) {
		rpc_status_pool_not_found(ret, x->pool.s, NULL, NULL);
		return -ENOENT;
	}
	r = srv_set_text(&x->req->id, x->pool.s); /* the label it came with may go */
	if (r == 0)
		r = check_self_heal(x, &f);
	if (r == 0)
		r = x->req->n_properties > 0
			? srv_pool_lock(x->s, &x->pool, &f)
			: fault_plain(&f, -EINVAL, "PoolSetProp() request with 0 properties");
	if (r < 0)
		srv_error_status(r, &f, ret);
	return r;
}

void
srv_pool_set_prop(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct set_prop  *x      = calloc(1, sizeof(*x));
	struct rpc_status failed = RPC_STATUS_INIT;
	struct fault      f      = FAULT_INIT;

	if (x != NULL)
		*x = (struct set_prop){
		    .s = arg, .call = call, .req = rpc_message_copy(msg)};
	if (x == NULL || x->req == NULL) {
		free(x);
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	mgmt__pool_set_prop_resp__init(&x->resp);
	if (begin(x, &failed) == 0) {
		set_last_label(x);
		return;
	}
	rpc_call_fail(call, &failed);
	rpc_status_fini(&failed);
	mgmt__pool_set_prop_req__free_unpacked(x->req, NULL);
	free(x);
}
