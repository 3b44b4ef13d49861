/*
 * PoolRecordSvc.PoolImport: writes a pool's record from what its service reports. It lists a pool
 * again that a restore or a conflict has dropped, and corrects an outdated label.
 *
 * The steps: find the service, ask a new pool for its sizes, claim the label, store the record, and
 * rename the pool if the request has a label. The leader of a rebuilt database takes the same steps.
 */
#include <stdio.h>
#include <string.h>

#include "admin/pools.pb-c.h"
#include "common/der.h"
#include "common/log.h"
#include "common/names.h"
#include "common/ranks.h"
#include "health/pool_usage.h"
#include "server/pools/pool_private.h"

#define QUERY_RANKS           0x1cU /* bits of query_mask: enabled, disabled and dead ranks */
#define QUERY_SPACE_AND_RANKS 0x0dU
#define STEP_MS               10000 /* of an import that no client waits for */

struct import {
	struct srv_pools     *s;
	struct rpc_call      *call; /* NULL: done gets the outcome */
	srv_import_cb         done;
	void                 *arg;
	struct sys_pool       record;
	bool                  renames;
	struct srv_pool_watch watch; /* until the service is found */
	bool                  has_lock;
	struct uuid           holder; /* the pool whose record has the label */
};

static uint64_t
time_ms(const struct import *x)
{
	return x->call != NULL ? srv_call_time_ms(x->call) : STEP_MS;
}

static void
finish(struct import *x, const struct rpc_status *failed)
{
	Admin__PoolImportResp resp = ADMIN__POOL_IMPORT_RESP__INIT;

	srv_pool_watch_end(x->s, &x->watch);
	if (x->has_lock)
		srv_pool_unlock(x->s, &x->record.uuid);
	resp.label = x->record.label;
	if (failed == NULL && (x->call != NULL || x->record.n_tiers > 0))
		log_notice("pool %s was imported as %s", x->record.uuid.s, x->record.label);
	if (x->call == NULL)
		x->done(&x->record.uuid, failed, x->arg);
	else if (failed != NULL)
		rpc_call_fail(x->call, failed);
	else
		rpc_call_reply(x->call, &resp.base);
	sys_pool_fini(&x->record);
	free(x);
}

static void
fail(struct import *x, int err, const struct fault *f)
{
	struct rpc_status failed = RPC_STATUS_INIT;

	srv_db_status(x->s->database, err, f, &failed);
	finish(x, &failed);
	rpc_status_fini(&failed);
}

/* Ends the request and returns NULL if the step has failed, or the database is closed. */
static struct sys_db *
database_after(struct import *x, int err, const struct fault *f)
{
	struct sys_db *db = srv_db_get(x->s->database);

	if (err == 0 && db != NULL)
		return db;
	fail(x, err < 0 ? err : -ECANCELED, err < 0 ? f : NULL);
	return NULL;
}

/* The same for an engine's answer. */
static struct sys_db *
database_after_answer(struct import *x, int err, const struct fault *f, ProtobufCMessage *resp)
{
	struct rpc_status failed = RPC_STATUS_INIT;

	if (err < 0 || srv_pool_status(resp) == 0)
		return database_after(x, err, f);
	rpc_status_from_daos_reason(&failed, srv_pool_status(resp),
				    "the running ranks do not serve this pool; " MARK_FIX
				    "start all ranks, and compare the "
				    "UUID with POOL_UNLISTED in: " CMD(
					"dmg system health") "; " MARK_OR "if the pool's service "
							     "is lost for good, see \"List a pool "
							     "again\" in docs/recovery.md");
	finish(x, &failed);
	rpc_status_fini(&failed);
	return NULL;
}

static Mgmt__PoolProperty
property(const char *name)
{
	Mgmt__PoolProperty p = MGMT__POOL_PROPERTY__INIT;

	p.number = pool_prop_find(name)->number;
	return p;
}

/* "" if the answer lacks it. */
static const char *
text_property(const ProtobufCMessage *msg, const char *name)
{
	const Mgmt__PoolGetPropResp *resp = (const Mgmt__PoolGetPropResp *)msg;

	for (size_t i = 0; i < resp->n_properties; i++)
		if (resp->properties[i]->number == property(name).number &&
		    resp->properties[i]->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL)
			return resp->properties[i]->strval;
	return "";
}

/* cb runs in any case. */
static void
call_pool(struct import *x, const char *method, const ProtobufCMessage *req, srv_pool_cb cb)
{
	struct rpc_status    failed = RPC_STATUS_INIT;
	struct srv_pool_opts o      = {
		 .method = method, .req = req, .time_ms = time_ms(x), .cb = cb, .arg = x};

	if (srv_pool_call(x->s, &o, &failed) < 0)
		cb(&failed, NULL, x);
	rpc_status_fini(&failed);
}

/* ---- the record ---- */

static void
on_renamed(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	finish(arg, failed);
}

static void
on_stored(int err, const struct fault *f, void *arg)
{
	struct import       *x     = arg;
	Mgmt__PoolSetPropReq req   = MGMT__POOL_SET_PROP_REQ__INIT;
	Mgmt__PoolProperty   label = property(POOL_PROP_LABEL), *list = &label;

	if (database_after(x, err, f) == NULL)
		return;
	if (!x->renames) {
		finish(x, NULL);
		return;
	}
	label.value_case = MGMT__POOL_PROPERTY__VALUE_STRVAL;
	label.strval     = x->record.label;
	req.sys          = x->s->cfg->name;
	req.id           = x->record.uuid.s;
	req.properties   = &list;
	req.n_properties = 1;
	call_pool(x, "PoolSetProp", &req.base, on_renamed);
}

static void
store(int err, const struct fault *f, void *arg)
{
	struct import         *x  = arg;
	struct sys_db         *db = database_after(x, err, f);
	struct sys_pool_change change;
	int                    r;

	if (db == NULL)
		return;
	change = (struct sys_pool_change){.label      = x->record.label,
					  .replicas   = x->record.replicas,
					  .n_replicas = x->record.n_replicas};
	r      = sys_db_pool(db, &x->record.uuid) != NULL && x->record.n_tiers == 0
		     ? sys_db_pool_update(db, &x->record.uuid, &change, on_stored, x)
		     : sys_db_pool_import(db, &x->record, on_stored, x);
	if (r < 0)
		fail(x, r, NULL);
}

/* ---- the label ---- */

/* A record gives up a label that is not its pool's own, so swapped labels can be corrected. */
static void
on_holder_label(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	struct import *x   = arg;
	struct sys_db *db  = database_after(x, 0, NULL);
	const char    *own = failed == NULL ? text_property(resp, POOL_PROP_LABEL) : "";
	struct fault   f   = FAULT_INIT;
	int            r;

	if (db == NULL)
		return;
	if (str_empty(own) || str_eq(own, x->record.label)) {
		r = fault_plain(
		    &f, -EEXIST,
		    "pool %s is listed with the label %s already; " MARK_FIX
		    "add --label with a new label for this one, and see whether " CMD_NAME(
			"dmg system health") " reports that pool as missing",
		    x->holder.s, x->record.label);
	} else if (srv_pool_is_locked(x->s, &x->holder)) {
		r = fault_set(&f, FAULT_SYSTEM_POOL_LOCKED, "pool %s is locked by another request",
			      x->holder.s);
	} else {
		r = sys_db_pool_update(db, &x->holder, &(struct sys_pool_change){.label = ""},
				       store, x);
	}
	if (r < 0)
		fail(x, r, &f);
}

static void
claim_label(struct import *x, const struct sys_db *db)
{
	const struct sys_pool *holder = sys_db_pool_by_label(db, x->record.label);
	Mgmt__PoolGetPropReq   req    = MGMT__POOL_GET_PROP_REQ__INIT;
	Mgmt__PoolProperty     label = property(POOL_PROP_LABEL), *list = &label;

	if (holder == NULL || str_eq(holder->uuid.s, x->record.uuid.s)) {
		store(0, NULL, x);
		return;
	}
	x->holder        = holder->uuid;
	req.sys          = x->s->cfg->name;
	req.id           = x->holder.s;
	req.properties   = &list;
	req.n_properties = 1;
	call_pool(x, "PoolGetProp", &req.base, on_holder_label);
}

/* ---- what the service knows ---- */

/* An extension or a reintegration gives a rank these sizes. All ranks have equally many targets. */
static int
take_layout(struct sys_pool *p, const Mgmt__PoolQueryResp *resp, struct fault *f)
{
	_cleanup_(rank_set_fini) struct rank_set ranks  = RANK_SET_INIT;
	Health__PoolStatus                       status = health_status_of_query(resp);
	int                                      r;

	if (resp->active_targets == 0 || resp->total_engines == 0 ||
	    resp->n_tier_stats < SYS_POOL_TIERS)
		return fault_plain(f, -ENODATA,
				   "no target of pool %s reports its size; " MARK_FIX
				   "start its ranks",
				   p->uuid.s);
	for (; p->n_tiers < SYS_POOL_TIERS; p->n_tiers++)
		p->tier_bytes[p->n_tiers] = resp->tier_stats[p->n_tiers]->total /
					    resp->active_targets *
					    (resp->total_targets / resp->total_engines);
	if (resp->md_on_ssd_active && resp->tier_stats[0]->total > 0)
		p->mem_ratio = (float)MIN(
		    (double)resp->mem_file_bytes / (double)resp->tier_stats[0]->total, 1.0);
	r = health_pool_ranks(&status, &ranks);
	if (r < 0)
		return r;
	p->ranks = rank_set_wire_text(&ranks);
	return p->ranks != NULL ? 0 : -ENOMEM;
}

/* A rank that is no member cannot answer, and only a listed pool can exclude it. */
static bool
is_layout_optional(const struct import *x)
{
	const struct sys_db *db = srv_db_get(x->s->database);

	return db != NULL && (x->call == NULL || sys_db_pool(db, &x->record.uuid) != NULL);
}

static void
on_layout(int err, const struct fault *f, ProtobufCMessage *resp, void *arg)
{
	struct import *x           = arg;
	struct sys_db *db          = srv_db_get(x->s->database);
	bool           is_optional = is_layout_optional(x);
	struct fault   why         = FAULT_INIT;
	int            r;

	if (is_optional && (err < 0 || srv_pool_status(resp) != 0)) {
		claim_label(x, db);
		return;
	}
	if (database_after_answer(x, err, f, resp) == NULL)
		return;
	r = take_layout(&x->record, (const Mgmt__PoolQueryResp *)resp, &why);
	if (r < 0 && !(is_optional && r == -ENODATA))
		fail(x, r, &why);
	else
		claim_label(x, db);
}

static int
query(struct import *x, uint64_t mask, srv_engine_cb cb)
{
	Mgmt__PoolQueryReq req = MGMT__POOL_QUERY_REQ__INIT;

	req.sys         = x->s->cfg->name;
	req.id          = x->record.uuid.s;
	req.svc_ranks   = x->record.replicas;
	req.n_svc_ranks = x->record.n_replicas;
	req.query_mask  = mask;
	return srv_engine_call(x->s, DRPC_MGMT_POOL_QUERY, &req.base,
			       &mgmt__pool_query_resp__descriptor, time_ms(x), cb, x, NULL);
}

/* A disabled rank that the engines do not consider dead has been evicted, unless it has joined. */
static bool
have_joined(const struct sys_db *db, const Mgmt__PoolQueryResp *resp)
{
	_cleanup_(rank_set_fini) struct rank_set needed = RANK_SET_INIT, dead = RANK_SET_INIT,
						 used_dead = RANK_SET_INIT;
	Health__PoolStatus status                          = health_status_of_query(resp);

	if (health_whole_ranks(&status, &needed) < 0 ||
	    rank_set_parse(&dead, resp->dead_ranks, NULL) < 0 ||
	    health_used_among(&status, &dead, &used_dead) < 0 ||
	    rank_set_merge(&needed, &used_dead) < 0)
		return false;
	rank_set_foreach(&needed, rank)
	{
		const struct sys_member *m = sys_db_member(db, (uint32_t)rank);

		if (m == NULL || m->state != SYS_MEMBER_JOINED)
			return false;
	}
	return true;
}

/* A query of the space waits for every rank in use, and so would the exclusion of a missing one. */
static void
on_ranks(int err, const struct fault *f, ProtobufCMessage *resp, void *arg)
{
	struct import *x  = arg;
	struct sys_db *db = database_after(x, 0, NULL);

	if (db != NULL && (err < 0 || srv_pool_status(resp) != 0 ||
			   !have_joined(db, (const Mgmt__PoolQueryResp *)resp) ||
			   query(x, QUERY_SPACE_AND_RANKS, on_layout) < 0))
		claim_label(x, db);
}

static int
take_service(struct import *x, const ProtobufCMessage *resp, struct fault *f)
{
	_cleanup_(rank_set_fini) struct rank_set service = RANK_SET_INIT;
	const char                              *own     = text_property(resp, POOL_PROP_LABEL);
	int r = rank_set_parse(&service, text_property(resp, "svc_list"), f);

	if (r < 0)
		return r;
	if (rank_set_empty(&service))
		return fault_plain(f, -EPROTO, "pool %s does not name its service ranks",
				   x->record.uuid.s);
	if (!x->renames && (!label_is_valid(own) || str_eq(own, POOL_LABEL_UNSET)))
		return fault_plain(f, -EINVAL,
				   "pool %s has no label; " MARK_FIX "give it one with --label",
				   x->record.uuid.s);
	if (!x->renames)
		x->record.label = strdup(own);
	if (x->record.label == NULL)
		return -ENOMEM;
	return rank_set_array(&service, &x->record.replicas, &x->record.n_replicas);
}

static void
on_service(int err, const struct fault *f, ProtobufCMessage *resp, void *arg)
{
	struct import *x   = arg;
	struct sys_db *db  = database_after_answer(x, err, f, resp);
	struct fault   why = FAULT_INIT;
	int            r;

	if (db == NULL)
		return;
	r           = srv_pool_lock_watched(x->s, &x->watch, &why);
	x->has_lock = r == 0;
	if (r == 0)
		r = take_service(x, resp, &why);
	if (r == 0 && sys_db_pool(db, &x->record.uuid) != NULL &&
	    sys_db_pool(db, &x->record.uuid)->n_tiers > 0)
		claim_label(x, db);
	else if (r == 0)
		r = is_layout_optional(x) ? query(x, QUERY_RANKS, on_ranks)
					  : query(x, QUERY_SPACE_AND_RANKS, on_layout);
	if (r < 0)
		fail(x, r, &why);
}

static bool
may_serve(const struct import *x, const struct srv_pool_location *found, uint32_t rank)
{
	const struct sys_pool *listed = sys_db_pool(srv_db_get(x->s->database), &x->record.uuid);

	return rank_set_has(&found->service, rank) ||
	       (listed != NULL && rank_is_among(rank, listed->replicas, listed->n_replicas));
}

/*
 * Upstream's engine tries the ranks one by one, with seconds in between. So it gets only those that
 * may have the service. If none is known, a command tries all: a host may not have told its files.
 */
static size_t
choose_ranks(const struct import *x, const struct srv_pool_location *found, uint32_t *ret)
{
	struct sys_members members = sys_db_members(srv_db_get(x->s->database));
	size_t             n       = 0;

	for (int all = 0; n == 0 && all <= (x->call != NULL); all++)
		for (size_t i = 0; i < members.n; i++)
			if (members.v[i]->state == SYS_MEMBER_JOINED &&
			    (all || may_serve(x, found, members.v[i]->rank)))
				ret[n++] = members.v[i]->rank;
	return n;
}

/* A service that is lost never answers, so the pool is not locked meanwhile and can be destroyed. */
static int
find_service(struct import *x, const struct srv_pool_location *found)
{
	size_t                     n     = sys_db_members(srv_db_get(x->s->database)).n;
	_cleanup_(freep) uint32_t *ranks = calloc(n + 1, sizeof(*ranks));
	Mgmt__PoolGetPropReq       req   = MGMT__POOL_GET_PROP_REQ__INIT;
	Mgmt__PoolProperty  label = property(POOL_PROP_LABEL), service = property("svc_list");
	Mgmt__PoolProperty *list[] = {&label, &service};

	if (ranks == NULL)
		return -ENOMEM;
	req.sys          = x->s->cfg->name;
	req.id           = x->record.uuid.s;
	req.svc_ranks    = ranks;
	req.n_svc_ranks  = choose_ranks(x, found, ranks);
	req.properties   = list;
	req.n_properties = ARRAY_SIZE(list);
	if (req.n_svc_ranks == 0 && x->call == NULL)
		return -ENOENT;
	return srv_engine_call(x->s, DRPC_MGMT_POOL_GET_PROP, &req.base,
			       &mgmt__pool_get_prop_resp__descriptor, time_ms(x), on_service, x,
			       NULL);
}

static void
on_located(const struct srv_pool_location *found, void *arg)
{
	struct import *x = arg;
	int            r = database_after(x, 0, NULL) != NULL ? find_service(x, found) : 0;

	if (r < 0)
		fail(x, r, NULL);
}

/* ---- the request ---- */

static int
check_request(const struct srv_pools *s, const Admin__PoolImportReq *req, struct uuid *ret,
	      struct fault *f)
{
	const struct sys_pool *listed;

	if (uuid_read(req->id, ret) < 0)
		return fault_plain(f, -EINVAL,
				   "\"%.64s\" is not a UUID; " MARK_FIX CMD_NAME(
				       "dmg system health") " names the pools to import",
				   req->id);
	if (!str_empty(req->label) && !label_is_valid(req->label))
		return fault_plain(f, -EINVAL, "invalid label \"%.200s\"", req->label);
	listed = sys_db_pool(srv_db_get(s->database), ret);
	if (listed != NULL && listed->state != SYS_POOL_READY)
		return fault_plain(f, -EEXIST,
				   "pool %s is listed in state %s; " MARK_FIX
				   "find the cause: " CMD("dmg system health"),
				   ret->s, sys_pool_state_name(listed->state));
	if (srv_pool_is_left(s, ret))
		return fault_plain(
		    f, -EEXIST, "pool %s was destroyed, and its remains are being removed", ret->s);
	return 0;
}

/* found is NULL if the hosts are to be asked. If this fails, nobody has been answered. */
static int
begin(struct import x, const Admin__PoolImportReq *req, const struct srv_pool_location *found,
      struct fault *f)
{
	struct import *copy = malloc(sizeof(*copy));
	int            r    = copy != NULL ? check_request(x.s, req, &x.record.uuid, f) : -ENOMEM;

	if (r == 0 && srv_pool_is_locked(x.s, &x.record.uuid))
		r = srv_pool_lock(x.s, &x.record.uuid, f); /* which says by whom */
	if (r < 0) {
		free(copy);
		return r;
	}
	x.renames      = !str_empty(req->label);
	x.record.state = SYS_POOL_READY;
	x.record.label = x.renames ? strdup(req->label) : NULL;
	*copy          = x;
	srv_pool_watch(x.s, &x.record.uuid, &copy->watch);
	r = found != NULL ? find_service(copy, found)
			  : x.s->locate(&x.record.uuid, on_located, copy, x.s->locate_arg);
	if (r < 0) {
		srv_pool_watch_end(x.s, &copy->watch);
		sys_pool_fini(&copy->record);
		free(copy);
	}
	return r;
}

void
srv_pool_import(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_pools *s = arg;
	struct fault      f = FAULT_INIT;
	int r = begin((struct import){.s = s, .call = call}, (const Admin__PoolImportReq *)msg,
		      NULL, &f);

	if (r < 0)
		srv_call_fail_db(s->database, call, r, &f);
}

int
srv_pool_relist(struct srv_pools *s, struct uuid pool, const struct srv_pool_location *found,
		srv_import_cb cb, void *arg)
{
	Admin__PoolImportReq req = ADMIN__POOL_IMPORT_REQ__INIT;

	/* A call without an engine would transfer the leadership. */
	if (srv_ready_engine(s) == NULL || srv_group_update_pending(s->group))
		return -EAGAIN;
	req.id = pool.s;
	return begin((struct import){.s = s, .done = cb, .arg = arg}, &req, found, NULL);
}
