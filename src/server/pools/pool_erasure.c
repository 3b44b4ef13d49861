/*
 * Asks all pools of the step at once. Most cost one request: only a pool that has excluded the ranks is
 * asked for its properties, and only one that is at risk for its containers.
 */
#include "server/pools/pool_erasure.h"

#include "common/error_cause.h"
#include "common/der.h"
#include "harness/embedded.h"
#include "health/pool_history.h"
#include "server/poolquery/poolquery.h"
#include "server/pools/pool_private.h"
#include "system/former_domains.h"
#include "transport/message.h"

#define CHECK_MS  300000 /* each request has a limit of its own */
#define RECORD_MS 5000   /* for the history to get a failure that a map has just shown */
#define PAUSE_MS  100

struct asked_pool {
	struct check         *check;
	struct uuid           uuid;
	struct rank_set       ranks;
	struct srv_pool_query query;
	unsigned              facts; /* that were asked for */
};

struct check {
	struct srv_op      op;
	struct srv_pools  *s;
	struct srv_erasure o; /* without its pool and ranks */
	VEC(struct asked_pool) pools;
	size_t        pending;
	uint64_t      record_end_ms;
	int           error; /* goes with op.fault */
	struct strbuf notice;
};

static int
find_down(const struct sys_db *db, const Health__PoolStatus *status, struct rank_set *ret)
{
	struct sys_members members = sys_db_members(db);
	int                r       = health_used_ranks(status, ret);

	for (size_t i = 0; r == 0 && i < members.n; i++)
		if ((members.v[i]->state & SYS_MEMBERS_AVAILABLE) != 0)
			r = rank_set_del(ret, members.v[i]->rank);
	return r;
}

/* By what the pool has answered so far. Raises the refusal if there is one, and f is not NULL. */
static int
judge(const struct sys_db *db, const struct asked_pool *p, struct health_erasure_verdict *ret,
      struct fault *f)
{
	_cleanup_(health_history_freep) Health__PoolHistory *history =
	    srv_pool_history(db, &p->uuid);
	_cleanup_(sys_pool_domains_fini) struct sys_pool_domains view   = {.db   = db,
									   .pool = &p->uuid};
	_cleanup_(rank_set_fini) struct rank_set                 down   = RANK_SET_INIT;
	const struct sys_pool                                   *record = sys_db_pool(db, &p->uuid);
	Health__Pool                                             pool   = HEALTH__POOL__INIT;
	const struct health_erasure x = {p->check->o.step,   &pool, &p->ranks, &down,
					 sys_pool_domain_of, &view};
	int                         r = 0;

	if (record == NULL || record->state == SYS_POOL_DESTROYING)
		return 0;
	if (history == NULL)
		return -ENOMEM;
	pool.uuid    = TEXT(p->uuid.s);
	pool.label   = TEXT(record->label ?: "");
	pool.history = history;
	if (p->query.probe != NULL)
		health_pool_probe_result(p->query.probe, &pool);
	if (pool.status != NULL && pool.status->degraded)
		r = sys_former_domains_read(db, &view.former) ?: find_down(db, pool.status, &down);
	r = r ?: health_judge_erasure(&x, ret);
	if (r == 0 && f != NULL && ret->risk >= HEALTH_ERASURE_PREMATURE)
		(void)health_refuse_erasure(&x, ret, f);
	return r;
}

/* ---- asking the pools ---- */

/* The further facts on which the verdict depends; 0: none. */
static unsigned
missing_facts(const struct asked_pool *p)
{
	_cleanup_(health_erasure_verdict_fini) struct health_erasure_verdict v = {0};
	const struct sys_db *db = srv_db_if_leading(p->check->s->database);

	if (db == NULL || p->query.probe == NULL || judge(db, p, &v, NULL) < 0 ||
	    rank_set_empty(&v.ranks))
		return 0;
	if ((p->facts & HEALTH_POOL_PROPERTIES) == 0)
		return HEALTH_POOL_PROPERTIES;
	return v.risk != HEALTH_ERASURE_SAFE ? HEALTH_POOL_CONTAINERS & ~p->facts : 0;
}

static void
on_answered(void *arg)
{
	struct asked_pool *p     = arg;
	unsigned           facts = missing_facts(p);

	if (facts != 0) {
		p->facts |= facts;
		health_pool_probe_want(p->query.probe, facts);
		srv_pool_query_continue(&p->query);
	} else if (--p->check->pending == 0) {
		srv_op_on_done(p->check);
	}
}

static int
check_ask_pools(void *arg)
{
	struct check *c      = arg;
	uint64_t      now_ms = loop_now_ms(c->s->loop);

	c->pending = c->pools.n + 1; /* a query can end at once */
	vec_foreach (&c->pools, p)
		srv_pool_query_start(&p->query, c->s->poolquery, &p->uuid,
				     &(struct srv_pool_query_opts){.asker = SRV_ASKER_COMMAND,
								   .map_since_ms  = now_ms,
								   .rest_since_ms = now_ms,
								   .done          = on_answered,
								   .arg           = p});
	return --c->pending > 0 ? SRV_STEP_WAIT : SRV_STEP_NEXT;
}

static void
check_cancel(void *arg)
{
	struct check *c = arg;

	vec_foreach (&c->pools, p)
		srv_pool_query_cancel(&p->query);
}

/* ---- the verdict ---- */

/* Otherwise an acknowledgement that follows at once would not help. The poller records the failure. */
static int
check_await_record(void *arg)
{
	struct check *c = arg;

	if (c->record_end_ms == 0)
		c->record_end_ms = loop_now_ms(c->s->loop) + RECORD_MS;
	if (loop_now_ms(c->s->loop) >= c->record_end_ms)
		return SRV_STEP_NEXT;
	vec_foreach (&c->pools, p) {
		_cleanup_(health_erasure_verdict_fini) struct health_erasure_verdict v = {0};

		if (judge(c->op.db, p, &v, NULL) == 0 && v.is_unrecorded)
			return srv_op_repeat_after(&c->op, PAUSE_MS);
	}
	return SRV_STEP_NEXT;
}

/*
 * The request would wait for the same service, and might reach it after a failure that nobody has seen.
 * No history has the property on which a drain depends.
 */
static bool
must_have_answered(const struct asked_pool *p)
{
	Health__Pool pool = HEALTH__POOL__INIT;

	if (p->check->o.step != HEALTH_BY_DRAIN)
		return p->check->o.step == HEALTH_BY_REINTEGRATION && p->query.answered_ms == 0;
	if (p->query.answered_ms == 0)
		return true;
	health_pool_probe_result(p->query.probe, &pool);
	return pool.status != NULL && !str_empty(pool.error);
}

static int
check_judge(void *arg)
{
	_cleanup_(name_list_fini) struct name_list unchecked = {0};
	struct check                              *c         = arg;

	vec_foreach (&c->pools, p) {
		_cleanup_(health_erasure_verdict_fini) struct health_erasure_verdict v = {0};

		c->error = judge(c->op.db, p, &v, &c->op.fault);
		if (c->error == 0 && v.risk >= HEALTH_ERASURE_PREMATURE)
			c->error = -EPERM;
		if (c->error == 0 && must_have_answered(p))
			c->error = -ETIMEDOUT;
		if (c->error < 0)
			return c->error;
		if (v.risk == HEALTH_ERASURE_UNCHECKED)
			name_list_add(&unchecked, sys_pool_name(sys_db_pool(c->op.db, &p->uuid)));
	}
	health_note_erasure(c->o.step, &unchecked, "; ", &c->notice);
	return strbuf_error(&c->notice);
}

static bool
has_pools(const void *arg)
{
	return ((const struct check *)arg)->pools.n > 0;
}

static const struct srv_step check_steps[] = {
    {"read the pools' maps", SRV_NEEDS_LEADER, .start = check_ask_pools, .only_if = has_pools,
     .cancel = check_cancel},
    {"record a failure", SRV_NEEDS_LEADER, .start = check_await_record, .only_if = has_pools},
    {"judge the erasure", SRV_NEEDS_LEADER, .start = check_judge, .only_if = has_pools},
};

static void
check_finish(void *arg, struct rpc_status *failed)
{
	struct check *c = arg;

	if (failed != NULL && c->error == 0)
		c->error = c->op.unmet != 0 || c->op.db == NULL ? -ECANCELED : -ENOMEM;
	c->o.cb(c->error, &c->op.fault, c->notice.len > 0 ? marks_strip(c->notice.s) : "",
		c->o.arg);
}

static void
check_fini(void *arg)
{
	struct check *c = arg;

	check_cancel(c);
	vec_foreach (&c->pools, p)
		rank_set_fini(&p->ranks);
	vec_fini(&c->pools);
	strbuf_fini(&c->notice);
}

static const struct srv_op_type check_type = {
    .name    = "check of an erasure",
    .size    = sizeof(struct check),
    .steps   = check_steps,
    .n_steps = ARRAY_SIZE(check_steps),
    .finish  = check_finish,
    .fini    = check_fini,
};

static int
add_pool(struct check *c, const struct uuid *uuid)
{
	struct asked_pool p = {.check = c, .uuid = *uuid};
	int               r = rank_set_copy(&p.ranks, c->o.ranks);

	if (r == 0 && c->o.limit != NULL)
		r = c->o.limit(uuid, &p.ranks, c->o.arg);
	if (r == 0 && !rank_set_empty(&p.ranks)) {
		r = vec_push(&c->pools, p);
		if (r == 0)
			return 0;
	}
	rank_set_fini(&p.ranks);
	return r;
}

static int
choose_pools(struct check *c)
{
	const struct har_instance *engine = har_harness_get(c->s->harness, 0);
	const struct sys_db       *db     = srv_db_get(c->s->database);
	struct sys_pools           all;
	int                        r = 0;

	if (db == NULL)
		return -ECANCELED;
	if (engine != NULL && har_embedded_owns_storage(engine))
		return 0; /* it closes no container */
	if (c->o.pool != NULL)
		return add_pool(c, c->o.pool);
	all = sys_db_pools(db);
	for (size_t i = 0; r == 0 && i < all.n; i++)
		if (all.v[i]->state == SYS_POOL_READY)
			r = add_pool(c, &all.v[i]->uuid);
	return r;
}

int
srv_pools_check_erasure(struct srv_pools *s, const struct srv_erasure *erasure)
{
	struct check *c = srv_op_new(s->runner, &check_type, CHECK_MS);
	int           r;

	if (c == NULL)
		return -ENOMEM;
	c->s       = s;
	c->o       = *erasure;
	r          = choose_pools(c);
	c->o.pool  = NULL;
	c->o.ranks = NULL;
	if (r < 0) {
		srv_op_discard(&c->op);
		return r;
	}
	return srv_op_post(&c->op);
}

/* ---- as a step of a move ---- */

static void
on_step_checked(int err, const struct fault *f, const char *notice, void *arg)
{
	_cleanup_(rpc_status_fini) struct rpc_status again = RPC_STATUS_INIT;

	if (err != -ETIMEDOUT) {
		srv_op_on_commit(err, f, arg);
		return;
	}
	rpc_status_from_daos_reason(&again, -DER_AGAIN, CAUSE_TEXT_POOL_SILENT);
	srv_op_on_status(&again, arg);
}

int
srv_pool_step_check_erasure(struct srv_pools *s, struct srv_op *op, ProtobufCMessage *move)
{
	struct rank_range  range = {0, DAOS_RANK_NIL - 1};
	struct uuid        pool;
	struct srv_erasure erasure = {.step  = HEALTH_BY_EXTENSION,
				      .pool  = &pool,
				      .ranks = &(struct rank_set){&range, 1, 1},
				      .cb    = on_step_checked,
				      .arg   = op};
	uint32_t           rank    = srv_pool_rank_of(move);
	int                r = srv_pool_resolve(s, *ctl_message_pool_id(move), &pool, &op->status);

	if (r < 0)
		return r;
	if (move->descriptor != &mgmt__pool_extend_req__descriptor) {
		range        = (struct rank_range){rank, rank};
		erasure.step = move->descriptor == &mgmt__pool_drain_req__descriptor
				   ? HEALTH_BY_DRAIN
				   : HEALTH_BY_REINTEGRATION;
	}
	return srv_op_wait(srv_pools_check_erasure(s, &erasure));
}
