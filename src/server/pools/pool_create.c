/*
 * Creating pools (ms-pools.md §3), in the order of create_queue.h. A creation that has begun goes on when its
 * caller has gone. The record comes first and is removed or marked when the engines do not follow, so
 * whoever leads then knows what to look for; a repeated request of the same UUID finds what became of it.
 */
#include <assert.h>
#include <string.h>

#include "common/der.h"
#include "common/error_cause.h"
#include "common/log.h"
#include "common/ranks.h"
#include "embedded/pool_ext.h"
#include "rpc/message.h"
#include "server/db/pause.h"
#include "server/request/pool_name.h"
#include "server/pools/pool_private.h"
#include "server/space/space.h"

/* What is known of the pool with the request's UUID. It decides which steps apply. */
enum progress {
	POOL_NEW,
	POOL_EXISTS,    /* an earlier attempt has created it */
	POOL_LEFT_OVER, /* an earlier attempt has left its record */
	POOL_NOT_ASKED, /* no engine has got the request */
	POOL_UNKNOWN,   /* an engine has got it, so any rank may have a part */
	POOL_REFUSED,
	POOL_CREATED,
};

struct srv_create {
	struct srv_op        op;
	struct srv_pools    *s;
	Mgmt__PoolCreateReq *req;
	const char *prefix; /* of a limited caller, or NULL; it lives as long as the call */
	struct uuid pool;
	struct srv_queue_entry turn;
	bool                   has_lock;
	uint64_t               term; /* in which it began */
	enum progress          progress;
	bool                   is_chosen; /* the leader has chosen among the ranks */
	struct srv_space_check space;
	struct rpc_status      refusal; /* to report once the record is removed */
	Mgmt__PoolCreateResp  *resp;
};

static struct srv_pool_name
name_of(const struct srv_create *c)
{
	return srv_pool_name_of(c->req->uuid, srv_pool_label_of(c->req));
}

static int
parse_uuid(const char *text, struct uuid *ret, struct fault *f)
{
	if (uuid_read(text, ret) == 0)
		return 0;
	if (strlen(text) == UUID_TEXT_LEN)
		return fault_plain(f, -EINVAL,
				   "failed to parse pool UUID \"%s\": invalid UUID format", text);
	return fault_plain(f, -EINVAL,
			   "failed to parse pool UUID \"%.64s\": invalid UUID length: %zu", text,
			   strlen(text));
}

/* ---- the request as the engine wants it, and the record ---- */

static int
complete_request(struct srv_create *c, struct fault *f)
{
	int r = srv_pool_check_identity(c->s, &c->pool, c->req, f);

	if (r < 0)
		return r;
	r = srv_pool_reserve_label(c->s, &c->pool, srv_pool_label_of(c->req), f);
	if (r < 0)
		return r;
	r = srv_set_text(&c->req->uuid, c->pool.s);
	if (r < 0)
		return r;
	return srv_pool_complete_request(c->s, c->req, &c->is_chosen, f);
}

static int
make_record(const struct srv_create *c, struct sys_pool *ret)
{
	_cleanup_(rank_set_fini) struct rank_set ranks  = RANK_SET_INIT;
	const struct har_instance               *engine = srv_ready_engine(c->s);
	int                                      r;

	r = rank_set_add_array(&ranks, c->req->ranks, c->req->n_ranks);
	if (r < 0)
		return r;
	*ret = (struct sys_pool){.uuid      = c->pool,
				 .state     = SYS_POOL_CREATING,
				 .n_tiers   = SYS_POOL_TIERS,
				 .mem_ratio = c->req->mem_ratio};
	if (engine != NULL) {
		ret->creator             = har_instance_rank(engine);
		ret->creator_incarnation = har_instance_incarnation(engine);
	}
	memcpy(ret->tier_bytes, c->req->tier_bytes, sizeof(ret->tier_bytes));
	ret->label = strdup(srv_pool_label_of(c->req));
	ret->ranks = rank_set_wire_text(&ranks);
	return ret->label != NULL && ret->ranks != NULL ? 0 : -ENOMEM;
}

static uint64_t
current_term(const struct srv_pools *s)
{
	struct rep_info info = {0};

	if (srv_db_get(s->database) != NULL)
		sys_db_info(srv_db_get(s->database), &info);
	return info.term;
}

/* After another leader, the record may be that of a pool which the other has created. */
static bool
owns_record(const struct srv_create *c)
{
	return srv_db_is_elected(c->s->database) && current_term(c->s) == c->term;
}

/* ---- the steps: the queue ---- */

static int
create_enter_queue(void *arg)
{
	struct srv_create *c = arg;
	int                r;

	if (c->req == NULL)
		return -ENOMEM;
	c->turn = (struct srv_queue_entry){
	    .label = srv_pool_label_of(c->req), .uuid = c->pool.s, .owner = c};
	(void)uuid_read(c->req->uuid, &c->pool); /* create_lock() refuses a bad one */
	r = rank_set_add_array(&c->turn.ranks, c->req->ranks, c->req->n_ranks);
	if (r == 0)
		r = srv_queue_add(&c->s->creates, &c->turn);
	if (r != -ENOBUFS)
		return r;
	r = fault_plain(&c->op.fault, r, "%d" CAUSE_TEXT_QUEUE_FULL ", so pool %s was not created",
			SRV_QUEUE_WAITING_MAX, name_of(c).s);
	fault_resolve(&c->op.fault, "repeat the command when some of them have finished");
	return r;
}

static int
create_await_turn(void *arg)
{
	struct srv_create *c = arg;

	if (c->turn.runs)
		return SRV_STEP_NEXT;
	log_debug("pool %s waits for earlier creations", name_of(c).s);
	return SRV_STEP_WAIT;
}

/* The repetition checks the needs again, and lets the loop run between two creations. */
static int
create_await_turn_done(void *arg, const struct srv_outcome *outcome)
{
	return outcome->failed != NULL ? srv_op_fail(arg, outcome->failed) : SRV_STEP_REPEAT;
}

static void
create_leave_queue(void *arg)
{
	struct srv_create      *c     = arg;
	struct srv_queue       *queue = &c->s->creates;
	struct srv_queue_entry *next;

	srv_queue_remove(queue, &c->turn);
	while ((next = srv_queue_start_next(queue)) != NULL)
		srv_op_on_done(next->owner);
}

/* The newest goes first, so that none of them gets its turn by the end of another. */
void
srv_pool_return_creations(void *arg)
{
	_cleanup_(rpc_status_fini) struct rpc_status paused = RPC_STATUS_INIT;
	struct srv_pools                            *s      = arg;
	struct srv_queue_entry                      *e;

	srv_pause_status(s->database, &paused);
	while ((e = srv_queue_last_waiting(&s->creates)) != NULL)
		srv_op_on_status(&paused, e->owner);
}

static int
create_ask_ranks(void *arg)
{
	struct srv_create *c = arg;

	return srv_pool_step_ask_ranks(c->s, &c->op, c->req, &c->space);
}

static int
create_lock(void *arg)
{
	struct srv_create *c = arg;
	int                r;

	assert(c->turn.runs);
	c->term = current_term(c->s);

	r = parse_uuid(c->req->uuid, &c->pool, &c->op.fault);
	if (r < 0)
		return r;
	/* The records may have changed while the request waited. */
	r = srv_scope_check_record(sys_db_pool(c->op.db, &c->pool), c->prefix, &c->op.status);
	if (r < 0)
		return r;
	r = srv_pool_lock(c->s, &c->pool, &c->op.fault);
	if (r < 0)
		return r;
	c->has_lock = true;
	return SRV_STEP_NEXT;
}

/* ---- the steps: an earlier attempt with the same UUID ---- */

static int
create_read_record(void *arg)
{
	struct srv_create     *c = arg;
	const struct sys_pool *p = sys_db_pool(c->op.db, &c->pool);

	if (p == NULL && srv_pool_is_left(c->s, &c->pool)) /* its parts are being removed */
		return srv_op_fail_daos(&c->op, -DER_AGAIN, NULL);
	if (p == NULL)
		return SRV_STEP_NEXT;
	if (sys_pool_is_held(p))
		return srv_pool_refuse_held(p, &c->op.fault);
	c->progress = p->state == SYS_POOL_READY ? POOL_EXISTS : POOL_LEFT_OVER;
	return SRV_STEP_NEXT;
}

static bool
exists(const void *arg)
{
	const struct srv_create *c = arg;

	return c->progress == POOL_EXISTS;
}

static int
create_query_existing(void *arg)
{
	struct srv_create *c   = arg;
	Mgmt__PoolQueryReq req = MGMT__POOL_QUERY_REQ__INIT;

	req.sys = c->req->sys;
	req.id  = c->pool.s;
	return srv_pool_step_call(c->s, &c->op, "PoolQuery", &req.base, SRV_POOL_TIME_MS);
}

static int
create_query_existing_done(void *arg, const struct srv_outcome *outcome)
{
	struct srv_create                       *c     = arg;
	const Mgmt__PoolQueryResp               *query = outcome->value;
	Mgmt__PoolCreateResp                     resp  = MGMT__POOL_CREATE_RESP__INIT;
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	_cleanup_(freep) uint32_t               *list  = NULL;
	const struct sys_pool                   *p     = NULL;
	int                                      r;

	if (outcome->failed != NULL)
		return srv_op_fail(&c->op, outcome->failed);
	if (c->op.db != NULL)
		p = sys_db_pool(c->op.db, &c->pool);
	if (p == NULL)
		return srv_op_fail_db(&c->op, -ECANCELED, NULL);
	r = rank_set_parse(&ranks, p->ranks, NULL);
	if (r < 0)
		return r;
	r = rank_set_array(&ranks, &list, &resp.n_tgt_ranks);
	if (r < 0)
		return r;

	resp.svc_ldr      = query->svc_ldr;
	resp.svc_reps     = p->replicas;
	resp.n_svc_reps   = p->n_replicas;
	resp.tgt_ranks    = list;
	resp.tier_bytes   = (uint64_t *)(uintptr_t)p->tier_bytes;
	resp.n_tier_bytes = p->n_tiers;
	(void)srv_op_reply(&c->op, &resp.base); /* it cannot fail */
	return SRV_STEP_FINISH;
}

static bool
is_left_over(const void *arg)
{
	const struct srv_create *c = arg;

	return c->progress == POOL_LEFT_OVER;
}

static int
create_destroy_leftover(void *arg)
{
	struct srv_create      *c = arg;
	struct srv_destroy_opts o = {.pool      = c->pool,
				     .force     = true,
				     .recursive = true,
				     .locked    = true,
				     .time_ms   = SRV_POOL_TIME_MS,
				     .cb        = srv_op_on_status,
				     .arg       = c};

	return srv_op_wait(srv_pool_destroy(c->s, &o, &c->op.status));
}

static int
create_destroy_leftover_done(void *arg, const struct srv_outcome *outcome)
{
	struct srv_create *c = arg;
	char               text[1200];

	if (outcome->failed != NULL)
		log_notice("what is left of pool %s was not removed: %s", name_of(c).s,
			   rpc_status_format(outcome->failed, text, sizeof(text)));
	return srv_op_fail_daos(&c->op, -DER_AGAIN, NULL);
}

/* ---- the steps: a limited caller must not name a pool that has no record ---- */

static bool
is_limited(const void *arg)
{
	const struct srv_create *c = arg;

	return c->prefix != NULL;
}

static int
find_strays(const struct srv_create *c)
{
	return srv_pool_find_strays(c->s, &c->pool, c->req->ranks, c->req->n_ranks);
}

static int
create_refresh_reports(void *arg)
{
	struct srv_create *c = arg;

	if (find_strays(c) != -EAGAIN)
		return SRV_STEP_NEXT;
	return srv_pool_step_locate(c->s, &c->op, &c->pool);
}

static int
create_check_strays(void *arg)
{
	struct srv_create *c = arg;
	int                r = find_strays(c);

	if (r == -EEXIST || sys_db_pool(c->op.db, &c->pool) != NULL)
		return srv_scope_refuse(c->prefix, &c->op.status, "another pool has the UUID %s",
					c->pool.s);
	if (r == -EAGAIN)
		return srv_op_fail_daos(
		    &c->op, -DER_AGAIN,
		    "a host has not reported its pools; see " CMD_NAME("dmg system health"));
	return r;
}

/* ---- the steps: a new pool ---- */

static int
create_add_record(void *arg)
{
	struct srv_create                       *c      = arg;
	_cleanup_(sys_pool_fini) struct sys_pool record = SYS_POOL_INIT;
	int                                      r;

	/* The steps for an earlier attempt end the operation. */
	assert(c->progress == POOL_NEW && c->has_lock);

	r = complete_request(c, &c->op.fault);
	if (r < 0)
		return srv_op_fail_db(&c->op, r, &c->op.fault);
	r = srv_pool_settle_rd_fac(c->s, c->req, &c->op.status) ?: make_record(c, &record);
	if (r < 0)
		return r;
	r = sys_db_pool_add(c->op.db, &record, srv_op_on_commit, c);
	return srv_op_wait_for_commit(&c->op, r);
}

static int
create_call_engine(void *arg)
{
	struct srv_create *c = arg;
	int                r;

	srv_pool_note_creation(c->s, &c->pool, c->req->ranks, c->req->n_ranks);
	r = srv_engine_call(c->s, DRPC_MGMT_POOL_CREATE, &c->req->base,
			    &mgmt__pool_create_resp__descriptor, SRV_CREATE_TIME_MS,
			    srv_op_on_engine, c, NULL);
	if (r < 0) {
		c->progress = POOL_NOT_ASKED;
		srv_error_status(r, &(struct fault)FAULT_INIT, &c->refusal);
		return SRV_STEP_NEXT;
	}
	c->progress = POOL_UNKNOWN;
	return SRV_STEP_WAIT;
}

/* The engine's reason, or the usual cause of the bare status of an engine that gives none. */
static void
explain_refusal(const Mgmt__PoolCreateResp *resp, struct fault *f)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext = NULL;

	if (pool_ext_read(&resp->base, &ext) == 0 && ext != NULL)
		(void)fault_plain(f, -EREMOTEIO, "%s", ext->reason);
	else if (resp->status == -DER_NO_HDL)
		(void)fault_plain(f, -EREMOTEIO, SRV_POOL_FAULTY_DRIVE_HINT);
}

/* Only the leader can say what would fit, but an engine's reason is better than a doubt. */
static void
explain_lack_of_space(const struct srv_space_check *space, const Mgmt__PoolCreateResp *resp,
		      struct fault *f)
{
	if (resp->status != -DER_NOSPACE || space->fit == SRV_FIT_YES)
		return;
	if (space->fit == SRV_FIT_NO || str_empty(f->description))
		(void)fault_plain(f, -EREMOTEIO, "%s", strbuf_str(&space->reason));
}

static int
create_call_engine_done(void *arg, const struct srv_outcome *outcome)
{
	struct srv_create          *c    = arg;
	const Mgmt__PoolCreateResp *resp = outcome->value;
	struct fault                why  = FAULT_INIT;

	if (!owns_record(c))
		return srv_op_fail_db(&c->op, -ECANCELED, NULL);
	if (outcome->err == -EAGAIN) {
		c->progress = POOL_NOT_ASKED;
		rpc_status_from_fault(&c->refusal, outcome->fault);
		return SRV_STEP_NEXT;
	}
	if (outcome->failed != NULL)
		return srv_pool_step_fail_call(c->s, &c->op, outcome);
	if (resp->status != 0) {
		c->progress = POOL_REFUSED;
		if (c->is_chosen && resp->status != -DER_INVAL) /* other ranks may take it */
			(void)srv_pool_note_answer(c->s, c->req, true); /* only a hint is lost */
		if (resp->status != -DER_INVAL)
			srv_space_doubt(c->s->space, c->req->ranks, c->req->n_ranks);
		explain_refusal(resp, &why);
		explain_lack_of_space(&c->space, resp, &why);
		rpc_status_from_daos_reason(&c->refusal, resp->status, why.description);
		return SRV_STEP_NEXT;
	}
	(void)srv_pool_note_answer(c->s, c->req, false); /* as above */
	c->progress = POOL_CREATED;
	c->resp     = rpc_message_copy(&resp->base);
	return c->resp != NULL ? SRV_STEP_NEXT : -ENOMEM;
}

static bool
was_not_created(const void *arg)
{
	const struct srv_create *c = arg;

	return c->progress == POOL_NOT_ASKED || c->progress == POOL_REFUSED;
}

/*
 * The engine that was asked has undone what it could; a rank that did not answer it may keep a part.
 * One that refused because it has such a pool keeps that.
 */
static int
create_note_left(void *arg)
{
	struct srv_create     *c = arg;
	const struct sys_pool *p = sys_db_pool(c->op.db, &c->pool);

	if (p == NULL || c->progress == POOL_NOT_ASKED || c->refusal.daos_status == -DER_EXIST)
		return SRV_STEP_NEXT;
	return srv_pool_step_note_left(c->s, &c->op, &c->pool, p->ranks);
}

static int
create_remove_record(void *arg)
{
	struct srv_create *c = arg;
	int                r = sys_db_pool_remove(c->op.db, &c->pool, srv_op_on_commit, c);

	return srv_op_wait_for_commit(&c->op, r);
}

static int
create_remove_record_done(void *arg, const struct srv_outcome *outcome)
{
	struct srv_create *c = arg;

	if (outcome->failed != NULL)
		return srv_op_fail(&c->op, outcome->failed);
	return srv_op_fail(&c->op, &c->refusal);
}

static int
create_mark_ready(void *arg)
{
	struct srv_create     *c     = arg;
	struct sys_pool_change ready = {.set_state = true, .state = SYS_POOL_READY};
	int                    r;

	/* Only a pool that the engines have confirmed goes into service. */
	assert(c->progress == POOL_CREATED);

	ready.replicas   = c->resp->svc_reps;
	ready.n_replicas = c->resp->n_svc_reps;

	r = sys_db_pool_update(c->op.db, &c->pool, &ready, srv_op_on_commit, c);
	return srv_op_wait_for_commit(&c->op, r);
}

static int
create_reply(void *arg)
{
	struct srv_create *c = arg;

	log_info("pool %s created", name_of(c).s);
	return srv_op_reply(&c->op, &c->resp->base);
}

static const struct srv_step create_steps[] = {
    {"enter the queue", SRV_NEEDS_NOTHING, .start = create_enter_queue},
    {"get its turn", SRV_NEEDS_LEADER | SRV_NEEDS_CALLER, .start = create_await_turn,
     .done = create_await_turn_done, .cancel = create_leave_queue},
    {"learn the ranks' targets and space", SRV_NEEDS_LEADER | SRV_NEEDS_CALLER,
     .start = create_ask_ranks, .done = srv_space_step_ask_done},
    {"lock the UUID", SRV_NEEDS_LEADER, .start = create_lock},
    {"read the record", SRV_NEEDS_LEADER, .start = create_read_record},

    /* A repeated request ends with one of these. */
    {"query the existing pool", SRV_NEEDS_LEADER, .start = create_query_existing,
     .done = create_query_existing_done, .only_if = exists},
    {"destroy the leftover", SRV_NEEDS_LEADER, .start = create_destroy_leftover,
     .done = create_destroy_leftover_done, .only_if = is_left_over},

    /* A caller that has gone may have tried to destroy the pool already. */
    {"ask the hosts", SRV_NEEDS_LEADER, .start = create_refresh_reports, .only_if = is_limited},
    {"check the UUID", SRV_NEEDS_LEADER | SRV_NEEDS_CALLER, .start = create_check_strays,
     .only_if = is_limited},

    /* The record names the engine, and the next leader waits for it, so it is always asked. */
    {"add the record", SRV_NEEDS_LEADER, .start = create_add_record},
    {"create the storage", SRV_NEEDS_NOTHING, .start = create_call_engine,
     .done = create_call_engine_done},

    /* A refusal ends with these. */
    {"record the ranks to clean", SRV_NEEDS_DATABASE, .start = create_note_left,
     .only_if = was_not_created},
    {"remove the record", SRV_NEEDS_DATABASE, .start = create_remove_record,
     .done = create_remove_record_done, .only_if = was_not_created},

    {"mark the record", SRV_NEEDS_DATABASE, .start = create_mark_ready},
    {"reply", SRV_NEEDS_NOTHING, .start = create_reply},
};

/* ---- the end ---- */

static void
create_undo_done(const struct rpc_status *failed, void *arg)
{
	char text[1200];

	if (failed != NULL)
		log_error("a pool that was not created is not cleaned up yet: %s",
			  rpc_status_format(failed, text, sizeof(text)));
}

/* Has all engines drop what they may have of the pool. That takes the pool's lock. */
static void
create_undo(struct srv_create *c)
{
	_cleanup_(rpc_status_fini) struct rpc_status failed = RPC_STATUS_INIT;
	struct srv_destroy_opts                      o      = {.pool      = c->pool,
							       .force     = true,
							       .recursive = true,
							       .time_ms   = SRV_POOL_TIME_MS,
							       .cb        = create_undo_done};

	if (!owns_record(c))
		return; /* the next leader does it */
	if (srv_pool_destroy(c->s, &o, &failed) < 0)
		create_undo_done(&failed, NULL);
}

static void
create_finish(void *arg, struct rpc_status *failed)
{
	struct srv_create *c = arg;
	struct srv_pools  *s = c->s;
	char               text[1200];

	if (failed != NULL && c->turn.runs)
		log_notice("pool %s was not created: %s", name_of(c).s,
			   rpc_status_format(failed, text, sizeof(text)));
	if (c->has_lock)
		srv_pool_unlock(s, &c->pool);
	if (failed != NULL && (c->progress == POOL_UNKNOWN || c->progress == POOL_CREATED))
		create_undo(c);
	if (c->term != 0 && c->term != current_term(s))
		srv_pools_check(s, true); /* it has skipped the locked record */
	srv_pool_check_left(s);
	create_leave_queue(c);
}

static void
create_fini(void *arg)
{
	struct srv_create *c = arg;

	mgmt__pool_create_req__free_unpacked(c->req, NULL);
	mgmt__pool_create_resp__free_unpacked(c->resp, NULL);
	rpc_status_fini(&c->refusal);
	srv_space_check_fini(&c->space);
	rank_set_fini(&c->turn.ranks);
}

static const struct srv_op_type create_type = {
    .name    = "pool create",
    .size    = sizeof(struct srv_create),
    .steps   = create_steps,
    .n_steps = ARRAY_SIZE(create_steps),
    .finish  = create_finish,
    .fini    = create_fini,
};

void
srv_pool_create_request(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	_cleanup_(rpc_status_fini) struct rpc_status failed = RPC_STATUS_INIT;
	const Mgmt__PoolCreateReq                   *req    = (const Mgmt__PoolCreateReq *)msg;
	struct srv_pools                            *s      = arg;
	struct srv_create                           *c;

	if (srv_pool_check_acl(req->acl, req->n_acl, &failed) < 0) {
		rpc_call_fail(call, &failed);
		return;
	}
	c = srv_op_for_call(s->runner, &create_type, call);
	if (c == NULL)
		return;
	c->s      = s;
	c->req    = rpc_message_copy(msg);
	c->prefix = srv_scope_of(call);
	srv_op_start(&c->op);
}
