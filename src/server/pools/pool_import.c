/*
 * PoolRecordSvc.PoolImport: writes a pool's record from what its service reports. It lists a pool
 * again that a restore or a conflict has dropped, and corrects an outdated label.
 *
 * The leader of a rebuilt database takes the same steps without a call.
 */
#include <assert.h>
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

/* Whether the pool is asked for its sizes and ranks. */
enum layout {
	LAYOUT_SKIPPED,
	LAYOUT_OPTIONAL,
	LAYOUT_REQUIRED,
};

struct import {
	struct srv_op               op;
	struct srv_pools           *s;
	const Admin__PoolImportReq *req;  /* borrowed until the first wait */
	srv_import_cb               done; /* NULL for a command */
	void                       *arg;
	struct sys_pool             record;
	bool                        renames;
	struct rank_set       candidates; /* ranks whose hosts report a replica of the service */
	struct srv_pool_watch watch;      /* until the service is found */
	bool                  has_lock;
	enum layout           layout;
	struct uuid           holder; /* another pool whose record has the label, or empty */
};

static bool
is_command(const void *arg)
{
	const struct import *x = arg;

	return x->done == NULL;
}

static uint64_t
time_ms(const struct import *x)
{
	return is_command(x) ? srv_op_time_left_ms(&x->op) : STEP_MS;
}

static bool
has_answered(const struct srv_outcome *outcome)
{
	return outcome->failed == NULL && srv_pool_status(outcome->value) == 0;
}

static int
fail_without_answer(struct import *x, const struct srv_outcome *outcome)
{
	if (outcome->failed != NULL)
		return srv_op_fail_db(&x->op, outcome->err, outcome->fault);
	return srv_op_fail_daos(&x->op, srv_pool_status(outcome->value),
				"the running ranks do not serve this pool; " MARK_FIX
				"start all ranks, and compare the "
				"UUID with POOL_UNLISTED in: " CMD(
				    "dmg system health") "; " MARK_OR "if the pool's service "
							 "is lost for good, see \"List a pool "
							 "again\" in docs/recovery.md");
}

static Mgmt__PoolProperty
property(const char *name)
{
	Mgmt__PoolProperty p = MGMT__POOL_PROPERTY__INIT;

	p.number = pool_prop_find(name)->number;
	return p;
}

/* ---- the request ---- */

static int
import_read_request(void *arg)
{
	struct import              *x   = arg;
	const Admin__PoolImportReq *req = TAKE_PTR(x->req);

	if (uuid_read(req->id, &x->record.uuid) < 0)
		return fault_plain(&x->op.fault, -EINVAL,
				   "\"%.64s\" is not a UUID; " MARK_FIX CMD_NAME(
				       "dmg system health") " names the pools to import",
				   req->id);
	if (str_empty(req->label))
		return SRV_STEP_NEXT;
	if (!label_is_valid(req->label))
		return fault_plain(&x->op.fault, -EINVAL, "invalid label \"%.200s\"", req->label);
	x->renames      = true;
	x->record.label = strdup(req->label);
	return x->record.label != NULL ? SRV_STEP_NEXT : -ENOMEM;
}

static int
import_check_record(void *arg)
{
	struct import         *x      = arg;
	const struct uuid     *pool   = &x->record.uuid;
	const struct sys_pool *listed = sys_db_pool(x->op.db, pool);
	struct fault          *f      = &x->op.fault;

	if (listed != NULL && listed->state != SYS_POOL_READY)
		return fault_plain(f, -EEXIST,
				   "pool %s is listed in state %s; " MARK_FIX
				   "find the cause: " CMD("dmg system health"),
				   pool->s, sys_pool_state_name(listed->state));
	if (srv_pool_is_left(x->s, pool))
		return fault_plain(f, -EEXIST,
				   "pool %s was destroyed, and its remains are being removed",
				   pool->s);
	if (srv_pool_is_locked(x->s, pool))
		return srv_pool_lock(x->s, pool, f); /* which says by whom */
	srv_pool_watch(x->s, pool, &x->watch);
	return SRV_STEP_NEXT;
}

/* ---- the service ---- */

static int
import_locate(void *arg)
{
	struct import *x = arg;

	return srv_pool_step_locate(x->s, &x->op, &x->record.uuid);
}

static int
import_locate_done(void *arg, const struct srv_outcome *outcome)
{
	struct import                  *x     = arg;
	const struct srv_pool_location *found = outcome->value;

	return rank_set_copy(&x->candidates, &found->service);
}

static bool
may_serve(const struct import *x, uint32_t rank)
{
	const struct sys_pool *listed = sys_db_pool(x->op.db, &x->record.uuid);

	return rank_set_has(&x->candidates, rank) ||
	       (listed != NULL && rank_is_among(rank, listed->replicas, listed->n_replicas));
}

/*
 * Upstream's engine tries the ranks one by one, with seconds in between. So it gets only those that
 * may have the service. If none is known, a command tries all: a host may not have told its files.
 */
static size_t
choose_ranks(const struct import *x, uint32_t *ret)
{
	struct sys_members members = sys_db_members(x->op.db);
	size_t             n       = 0;

	for (int all = 0; n == 0 && all <= is_command(x); all++)
		for (size_t i = 0; i < members.n; i++)
			if (members.v[i]->state == SYS_MEMBER_JOINED &&
			    (all || may_serve(x, members.v[i]->rank)))
				ret[n++] = members.v[i]->rank;
	return n;
}

/* A service that is lost never answers, so the pool is not locked meanwhile and can be destroyed. */
static int
import_find_service(void *arg)
{
	struct import              *x     = arg;
	size_t                      n     = sys_db_members(x->op.db).n;
	_cleanup_(freep) uint32_t  *ranks = calloc(n + 1, sizeof(*ranks));
	struct srv_identity_request q;
	int                         r;

	if (ranks == NULL)
		return -ENOMEM;
	n = choose_ranks(x, ranks);
	if (n == 0 && !is_command(x))
		return -ENOENT;
	srv_identity_request_init(x->s, &x->record.uuid, ranks, n, &q);
	r = srv_engine_call(x->s, DRPC_MGMT_POOL_GET_PROP, &q.req.base,
			    &mgmt__pool_get_prop_resp__descriptor, time_ms(x), srv_op_on_engine, x,
			    NULL);
	return srv_op_wait(r);
}

static int
take_service(struct import *x, const Mgmt__PoolGetPropResp *resp, struct fault *f)
{
	struct srv_pool_identity own = srv_pool_identity_of(resp);

	if (own.n_replicas == 0)
		return fault_plain(f, -EPROTO, "pool %s does not name its service ranks",
				   x->record.uuid.s);
	if (!x->renames && str_empty(own.label))
		return fault_plain(f, -EINVAL,
				   "pool %s has no label; " MARK_FIX "give it one with --label",
				   x->record.uuid.s);
	if (!x->renames)
		x->record.label = strdup(own.label);
	if (x->record.label == NULL)
		return -ENOMEM;
	return srv_set_ranks(&x->record.replicas, &x->record.n_replicas, own.replicas,
			     own.n_replicas);
}

static int
import_find_service_done(void *arg, const struct srv_outcome *outcome)
{
	struct import *x = arg;
	int            r;

	if (!has_answered(outcome))
		return fail_without_answer(x, outcome);
	r = srv_pool_lock_watched(x->s, &x->watch, &x->op.fault);
	if (r < 0)
		return r;
	x->has_lock = true;
	return take_service(x, outcome->value, &x->op.fault);
}

/* ---- the sizes and the ranks ---- */

/* A rank that is no member cannot answer, and only a listed pool can exclude it. */
static int
import_plan_layout(void *arg)
{
	struct import         *x      = arg;
	const struct sys_pool *listed = sys_db_pool(x->op.db, &x->record.uuid);

	if (listed != NULL && listed->n_tiers > 0)
		x->layout = LAYOUT_SKIPPED;
	else if (listed != NULL || !is_command(x))
		x->layout = LAYOUT_OPTIONAL;
	else
		x->layout = LAYOUT_REQUIRED;
	return SRV_STEP_NEXT;
}

static bool
is_layout_optional(const void *arg)
{
	const struct import *x = arg;

	return x->layout == LAYOUT_OPTIONAL;
}

static bool
wants_layout(const void *arg)
{
	const struct import *x = arg;

	return x->layout != LAYOUT_SKIPPED;
}

static int
query(struct import *x, uint64_t mask)
{
	Mgmt__PoolQueryReq req = MGMT__POOL_QUERY_REQ__INIT;

	req.sys         = x->s->cfg->name;
	req.id          = x->record.uuid.s;
	req.svc_ranks   = x->record.replicas;
	req.n_svc_ranks = x->record.n_replicas;
	req.query_mask  = mask;
	return srv_engine_call(x->s, DRPC_MGMT_POOL_QUERY, &req.base,
			       &mgmt__pool_query_resp__descriptor, time_ms(x), srv_op_on_engine, x,
			       NULL);
}

static int
import_query_ranks(void *arg)
{
	return srv_op_wait(query(arg, QUERY_RANKS));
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
static int
import_query_ranks_done(void *arg, const struct srv_outcome *outcome)
{
	struct import *x = arg;

	if (!has_answered(outcome) || x->op.db == NULL || !have_joined(x->op.db, outcome->value))
		x->layout = LAYOUT_SKIPPED;
	return SRV_STEP_NEXT;
}

static int
import_query_layout(void *arg)
{
	struct import *x = arg;
	int            r = query(x, QUERY_SPACE_AND_RANKS);

	if (r < 0 && is_layout_optional(x))
		return SRV_STEP_NEXT;
	return srv_op_wait(r);
}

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

static int
import_query_layout_done(void *arg, const struct srv_outcome *outcome)
{
	struct import *x = arg;
	int            r;

	if (!has_answered(outcome) && is_layout_optional(x))
		return SRV_STEP_NEXT;
	if (!has_answered(outcome))
		return fail_without_answer(x, outcome);
	if (!is_layout_optional(x))
		return take_layout(&x->record, outcome->value, &x->op.fault);
	r = take_layout(&x->record, outcome->value, NULL);
	return r == -ENODATA ? SRV_STEP_NEXT : r;
}

/* ---- the label ---- */

static int
refuse_label(struct import *x)
{
	return fault_plain(&x->op.fault, -EEXIST,
			   "pool %s is listed with the label %s already; " MARK_FIX
			   "add --label with a new label for this one, and see whether " CMD_NAME(
			       "dmg system health") " reports that pool as missing",
			   x->holder.s, x->record.label);
}

static int
import_ask_holder(void *arg)
{
	struct import         *x      = arg;
	const struct sys_pool *holder = sys_db_pool_by_label(x->op.db, x->record.label);
	Mgmt__PoolGetPropReq   req    = MGMT__POOL_GET_PROP_REQ__INIT;
	Mgmt__PoolProperty     label = property(POOL_PROP_LABEL), *list = &label;
	int r = srv_pool_reserve_label(x->s, &x->record.uuid, x->record.label, &x->op.fault);

	if (r < 0)
		return r;
	if (holder == NULL || str_eq(holder->uuid.s, x->record.uuid.s))
		return SRV_STEP_NEXT;
	x->holder        = holder->uuid;
	req.sys          = x->s->cfg->name;
	req.id           = x->holder.s;
	req.properties   = &list;
	req.n_properties = 1;
	if (srv_pool_step_call(x->s, &x->op, "PoolGetProp", &req.base, time_ms(x)) < 0) {
		rpc_status_fini(&x->op.status);
		return refuse_label(x);
	}
	return SRV_STEP_WAIT;
}

/* A record gives up a label that is not its pool's own, so swapped labels can be corrected. */
static int
import_ask_holder_done(void *arg, const struct srv_outcome *outcome)
{
	struct import           *x = arg;
	struct srv_pool_identity own;

	if (x->op.db == NULL)
		return srv_op_fail_db(&x->op, -ECANCELED, NULL);
	if (outcome->failed != NULL)
		return refuse_label(x);
	own = srv_pool_identity_of(outcome->value);
	if (str_empty(own.label) || str_eq(own.label, x->record.label))
		return refuse_label(x);
	return SRV_STEP_NEXT;
}

static bool
has_holder(const void *arg)
{
	const struct import *x = arg;

	return x->holder.s[0] != '\0';
}

static int
import_release_label(void *arg)
{
	struct import         *x      = arg;
	struct sys_pool_change change = {.label = ""};
	int                    r;

	if (srv_pool_is_locked(x->s, &x->holder))
		return fault_set(&x->op.fault, FAULT_SYSTEM_POOL_LOCKED,
				 "pool %s is locked by another request", x->holder.s);
	r = sys_db_pool_update(x->op.db, &x->holder, &change, srv_op_on_commit, x);
	return srv_op_wait_for_commit(&x->op, r);
}

/* ---- the record ---- */

static int
import_store(void *arg)
{
	struct import         *x      = arg;
	struct sys_pool_change change = {.label      = x->record.label,
					 .replicas   = x->record.replicas,
					 .n_replicas = x->record.n_replicas};
	int                    r;

	/* The service has answered, and nobody has destroyed the pool since. */
	assert(x->has_lock && x->record.n_replicas > 0);

	x->record.state      = SYS_POOL_READY;
	x->record.is_renamed = x->renames;
	change.label_change  = x->renames ? SYS_LABEL_GIVEN : SYS_LABEL_OWN;
	if (sys_db_pool(x->op.db, &x->record.uuid) != NULL && x->record.n_tiers == 0)
		r = sys_db_pool_update(x->op.db, &x->record.uuid, &change, srv_op_on_commit, x);
	else
		r = sys_db_pool_import(x->op.db, &x->record, srv_op_on_commit, x);
	return srv_op_wait_for_commit(&x->op, r);
}

static bool
renames(const void *arg)
{
	const struct import *x = arg;

	return x->renames;
}

static int
import_rename(void *arg)
{
	struct import       *x     = arg;
	Mgmt__PoolSetPropReq req   = MGMT__POOL_SET_PROP_REQ__INIT;
	Mgmt__PoolProperty   label = property(POOL_PROP_LABEL), *list = &label;

	label.value_case = MGMT__POOL_PROPERTY__VALUE_STRVAL;
	label.strval     = x->record.label;
	req.sys          = x->s->cfg->name;
	req.id           = x->record.uuid.s;
	req.properties   = &list;
	req.n_properties = 1;
	return srv_pool_step_call(x->s, &x->op, "PoolSetProp", &req.base, time_ms(x));
}

static int
import_reply(void *arg)
{
	struct import        *x    = arg;
	Admin__PoolImportResp resp = ADMIN__POOL_IMPORT_RESP__INIT;

	resp.label = x->record.label;
	return srv_op_reply(&x->op, &resp.base);
}

static const struct srv_step import_steps[] = {
    {"read the request", SRV_NEEDS_NOTHING, .start = import_read_request, .only_if = is_command},
    {"check the record", SRV_NEEDS_LEADER, .start = import_check_record},
    {"locate the files", SRV_NEEDS_LEADER, .start = import_locate, .done = import_locate_done,
     .only_if = is_command},
    {"find the service", SRV_NEEDS_LEADER, .start = import_find_service,
     .done = import_find_service_done},
    {"plan the queries", SRV_NEEDS_LEADER, .start = import_plan_layout},
    {"query the ranks", SRV_NEEDS_LEADER, .start = import_query_ranks,
     .done = import_query_ranks_done, .only_if = is_layout_optional},
    {"query the sizes", SRV_NEEDS_LEADER, .start = import_query_layout,
     .done = import_query_layout_done, .only_if = wants_layout},
    {"ask the label's holder", SRV_NEEDS_LEADER, .start = import_ask_holder,
     .done = import_ask_holder_done},
    {"release the label", SRV_NEEDS_LEADER, .start = import_release_label, .only_if = has_holder},
    {"store the record", SRV_NEEDS_DATABASE, .start = import_store},
    {"rename the pool", SRV_NEEDS_DATABASE, .start = import_rename, .only_if = renames},
    {"reply", SRV_NEEDS_NOTHING, .start = import_reply, .only_if = is_command},
};

static void
import_finish(void *arg, struct rpc_status *failed)
{
	struct import *x = arg;

	srv_pool_watch_end(x->s, &x->watch);
	if (x->has_lock)
		srv_pool_unlock(x->s, &x->record.uuid);
	if (failed == NULL && (is_command(x) || x->record.n_tiers > 0))
		log_notice("pool %s was imported as %s", x->record.uuid.s, x->record.label);
	if (!is_command(x))
		x->done(&x->record.uuid, failed, x->arg);
}

static void
import_fini(void *arg)
{
	struct import *x = arg;

	sys_pool_fini(&x->record);
	rank_set_fini(&x->candidates);
}

static const struct srv_op_type import_type = {
    .name    = "pool import",
    .size    = sizeof(struct import),
    .steps   = import_steps,
    .n_steps = ARRAY_SIZE(import_steps),
    .finish  = import_finish,
    .fini    = import_fini,
};

void
srv_pool_import(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_pools *s = arg;
	struct import    *x = srv_op_for_call(s->runner, &import_type, call);

	if (x == NULL)
		return;
	x->s   = s;
	x->req = (const Admin__PoolImportReq *)msg;
	srv_op_start(&x->op);
}

int
srv_pool_relist(struct srv_pools *s, struct uuid pool, const struct srv_pool_location *found,
		srv_import_cb cb, void *arg)
{
	struct import *x;
	int            r;

	/* A call without an engine would transfer the leadership. */
	if (srv_ready_engine(s) == NULL || srv_group_update_pending(s->group))
		return -EAGAIN;
	x = srv_op_new(s->runner, &import_type, SRV_POOL_TIME_MS);
	if (x == NULL)
		return -ENOMEM;
	x->s           = s;
	x->done        = cb;
	x->arg         = arg;
	x->record.uuid = pool;

	r = rank_set_copy(&x->candidates, &found->service);
	if (r < 0) {
		srv_op_discard(&x->op);
		return r;
	}
	return srv_op_post(&x->op);
}
