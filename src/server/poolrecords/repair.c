/*
 * Compares a pool's record with each answer that names the label or the ranks of its service, and
 * corrects the record. That repairs a lost report, and a rename that was interrupted before its commit.
 * If the pool has taken a label that a stored rename has overtaken, the pool is corrected instead.
 */
#include <stdio.h>

#include "common/log.h"
#include "server/eventlog/eventlog.h"
#include "server/poolrecords/poolrecords_private.h"
#include "server/request/pool_name.h"
#include "system/attr_message.h"

#define RENAME_MS 10000 /* the pool is locked meanwhile */

/* ---- asking ---- */

static void
on_answer(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	Mgmt__PoolGetPropResp *resp =
	    err == 0 ? mgmt__pool_get_prop_resp__unpack(NULL, len, body) : NULL;

	srv_op_resume(arg, &(struct srv_outcome){.value = resp});
	mgmt__pool_get_prop_resp__free_unpacked(resp, NULL);
}

/* It goes straight to poolquery, so that a failure does not transfer the leadership. */
int
srv_record_step_ask(struct srv_poolrecords *s, struct srv_op *op, const struct uuid *pool,
		    const struct rank_set *others, uint64_t time_ms)
{
	_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT;
	const struct sys_pool                   *p   = sys_db_pool(op->db, pool);
	uint32_t                                 ranks[SYS_POOL_REPLICAS_MAX];
	size_t                                   n = 0;
	struct srv_identity_request              q;
	struct srv_pool_read                    *read;

	if (p == NULL || rank_set_copy(&all, others) < 0 ||
	    rank_set_add_array(&all, p->replicas, p->n_replicas) < 0)
		return SRV_STEP_NEXT;
	for (uint64_t rank = 0; n < ARRAY_SIZE(ranks) && rank_set_next(&all, &rank); rank++) {
		const struct sys_member *m = sys_db_member(op->db, (uint32_t)rank);

		if (m != NULL && (m->state & SYS_MEMBERS_AVAILABLE) != 0)
			ranks[n++] = m->rank;
	}
	srv_identity_request_init(s->deps.pools, pool, ranks, n, &q);
	if (n == 0 ||
	    srv_pool_read_start(s->deps.poolquery, &q.req.base, time_ms, on_answer, op, &read) < 0)
		return SRV_STEP_NEXT;
	return SRV_STEP_WAIT;
}

/* ---- a repair ---- */

enum remedy {
	STORE_RANKS,
	STORE_LABEL,
	/* These two give the pool the label of its record. */
	UNDO_TAKEN_LABEL,
	UNDO_LATE_RENAME,
};

struct repair {
	struct srv_op            op;
	struct srv_poolrecords  *s;
	struct uuid              pool;
	struct srv_pool_name     name; /* before the repair */
	enum remedy              remedy;
	struct srv_pool_identity own;
	bool                     has_lock;
};

static bool
changes_label(const void *arg)
{
	const struct repair *x = arg;

	return x->remedy != STORE_RANKS;
}

static bool
renames_pool(const void *arg)
{
	const struct repair *x = arg;

	return x->remedy == UNDO_TAKEN_LABEL || x->remedy == UNDO_LATE_RENAME;
}

static bool
changes_record(const void *arg)
{
	return !renames_pool(arg);
}

static char *
recorded_label(const struct repair *x)
{
	return sys_db_pool(x->op.db, &x->pool)->label;
}

static int
repair_lock(void *arg)
{
	struct repair *x = arg;
	int            r = srv_pool_lock(x->s->deps.pools, &x->pool, &x->op.fault);

	if (r < 0)
		return r;
	x->has_lock = true;
	return srv_pool_reserve_label(x->s->deps.pools, &x->pool,
				      renames_pool(x) ? recorded_label(x) : x->own.label,
				      &x->op.fault);
}

static int
repair_rename(void *arg)
{
	struct repair       *x     = arg;
	Mgmt__PoolSetPropReq req   = MGMT__POOL_SET_PROP_REQ__INIT;
	Mgmt__PoolProperty   label = MGMT__POOL_PROPERTY__INIT, *list = &label;

	label.number     = pool_prop_find(POOL_PROP_LABEL)->number;
	label.value_case = MGMT__POOL_PROPERTY__VALUE_STRVAL;
	label.strval     = recorded_label(x);
	req.sys          = x->s->deps.host->cfg->name;
	req.id           = x->pool.s;
	req.properties   = &list;
	req.n_properties = 1;
	return srv_pool_step_call(x->s->deps.pools, &x->op, "PoolSetProp", &req.base, RENAME_MS);
}

static int
repair_store(void *arg)
{
	struct repair         *x      = arg;
	struct sys_pool_change change = {.label = x->own.label, .label_change = SYS_LABEL_RENAMED};
	int                    r;

	if (x->remedy == STORE_RANKS)
		change = (struct sys_pool_change){.replicas   = x->own.replicas,
						  .n_replicas = x->own.n_replicas};
	r = sys_db_pool_update(x->op.db, &x->pool, &change, srv_op_on_commit, x);
	return srv_op_wait_for_commit(&x->op, r);
}

/* Nothing waits before the one change, so every later report or rename is stored after it. */
static const struct srv_step repair_steps[] = {
    {"lock the pool", SRV_NEEDS_LEADER, .start = repair_lock, .only_if = changes_label},
    {"rename the pool", SRV_NEEDS_LEADER, .start = repair_rename, .only_if = renames_pool},
    {"store the record", SRV_NEEDS_LEADER, .start = repair_store, .only_if = changes_record},
};

static void
describe_repair(const struct repair *x, struct strbuf *out)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	_cleanup_(freep) char                   *text  = NULL;

	strbuf_addf(out, "pool %s ", x->name.s);
	if (x->remedy == UNDO_TAKEN_LABEL) {
		strbuf_addf(out, "has its listed label again, because %s is another pool's",
			    x->own.label);
	} else if (x->remedy == UNDO_LATE_RENAME) {
		strbuf_addf(out,
			    "has its listed label again, because %s did not come from its latest "
			    "rename",
			    x->own.label);
	} else if (x->remedy == STORE_LABEL) {
		strbuf_addf(out, "is now listed with its own label %s", x->own.label);
	} else {
		if (rank_set_add_array(&ranks, x->own.replicas, x->own.n_replicas) == 0)
			text = rank_set_text(&ranks);
		strbuf_addf(out, "is now listed with its own service ranks %s", text ?: "?");
	}
}

static void
report_repair(const struct repair *x)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	const struct sys_pool *p = x->op.db != NULL ? sys_db_pool(x->op.db, &x->pool) : NULL;

	describe_repair(x, &text);
	log_notice("%s", strbuf_str(&text));
	srv_eventlog_note_about(
	    x->s->deps.eventlog, "pool_record_repaired",
	    renames_pool(x) ? SRV_SEV_WARNING : SRV_SEV_NOTICE,
	    (struct srv_event_subject){.pool_uuid  = x->pool.s,
				       .pool_label = p != NULL ? p->label : NULL},
	    strbuf_str(&text));
}

/* The next answer repeats what fails. */
static void
repair_finish(void *arg, struct rpc_status *failed)
{
	struct repair           *x     = arg;
	struct srv_record_state *state = srv_record_state_find(x->s, &x->pool);
	char                     text[1200];

	if (state != NULL && x->remedy == STORE_RANKS) {
		state->n_writes--;
		state->ranks_changed_ms = loop_now_ms(x->s->deps.host->loop);
	}
	if (x->has_lock)
		srv_pool_unlock(x->s->deps.pools, &x->pool);
	if (failed == NULL)
		report_repair(x);
	else
		log_debug("pool %s is not repaired yet: %s", x->name.s,
			  rpc_status_format(failed, text, sizeof(text)));
}

static const struct srv_op_type repair_type = {
    .name    = "pool record repair",
    .size    = sizeof(struct repair),
    .steps   = repair_steps,
    .n_steps = ARRAY_SIZE(repair_steps),
    .finish  = repair_finish,
};

static void
start_repair(struct srv_poolrecords *s, const struct sys_pool *p, struct srv_record_state *state,
	     enum remedy remedy, const struct srv_pool_identity *own)
{
	struct repair *x = srv_op_new(s->deps.runner, &repair_type, SRV_RECORD_TIME_MS);

	if (x == NULL)
		return;
	x->s      = s;
	x->pool   = p->uuid;
	x->name   = srv_pool_name_of(p->uuid.s, p->label);
	x->remedy = remedy;
	x->own    = *own;
	state->n_writes += remedy == STORE_RANKS;
	srv_op_start(&x->op);
}

/* ---- the comparison ---- */

bool
srv_record_has_ranks(const struct sys_pool *p, const uint32_t *ranks, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!rank_is_among(ranks[i], p->replicas, p->n_replicas))
			return false;
	return n == p->n_replicas;
}

/* Returns whether the answer was current. */
static bool
compare_ranks(struct srv_poolrecords *s, const struct sys_pool *p, struct srv_record_state *state,
	      const struct srv_pool_identity *own, uint64_t asked_ms)
{
	if (own->n_replicas == 0 || state->n_writes > 0 || asked_ms <= state->ranks_changed_ms)
		return false;
	if (!srv_record_has_ranks(p, own->replicas, own->n_replicas))
		start_repair(s, p, state, STORE_RANKS, own);
	return true;
}

/* True when in doubt. */
static bool
is_restored(const struct sys_db *db, const struct uuid *pool)
{
	char                 key[sizeof(SYS_ATTR_POOL_HISTORY) + UUID_TEXT_LEN];
	Health__PoolHistory *history;
	bool                 restored;

	(void)snprintf(key, sizeof(key), SYS_ATTR_POOL_HISTORY "%s", pool->s);
	history  = (Health__PoolHistory *)sys_attr_to_message(&health__pool_history__descriptor,
                                                             sys_db_attr(db, key) ?: "");
	restored = history == NULL || history->restored;
	health__pool_history__free_unpacked(history, NULL);
	return restored;
}

/*
 * After a restore, either the record or the pool's storage can be the outdated one, so health leaves
 * the choice to the administrator. Otherwise the label comes from a rename that nobody has confirmed.
 * That rename is completed, or undone if a later one is stored or another pool has got the label since.
 */
static void
repair_label(struct srv_poolrecords *s, const struct sys_pool *p, struct srv_record_state *state,
	     const struct srv_pool_identity *own)
{
	const struct sys_db           *db     = srv_db_get(s->deps.database);
	const struct sys_pool         *holder = sys_db_pool_by_label(db, own->label);
	const struct srv_record_state *other =
	    holder != NULL ? srv_record_state_find(s, &holder->uuid) : NULL;

	if (is_restored(db, &p->uuid))
		return;
	if (!sys_pool_may_get_label(p, own->label))
		start_repair(s, p, state, UNDO_LATE_RENAME, own);
	else if (holder == NULL)
		start_repair(s, p, state, STORE_LABEL, own);
	else if (other != NULL && other->is_label_confirmed && !str_empty(p->label))
		start_repair(s, p, state, UNDO_TAKEN_LABEL, own);
}

/* Returns whether the answer was current. */
static bool
compare_label(struct srv_poolrecords *s, const struct sys_pool *p, struct srv_record_state *state,
	      const struct srv_pool_identity *own, uint64_t asked_ms)
{
	if (srv_pool_is_locked(s->deps.pools, &p->uuid) || asked_ms <= state->label_changed_ms)
		return false;
	if (str_empty(own->label))
		return true;
	state->is_label_confirmed = str_eq(own->label, p->label);
	if (!state->is_label_confirmed)
		repair_label(s, p, state, own);
	return true;
}

void
srv_record_compare(const struct uuid *pool, const Mgmt__PoolGetPropResp *resp, uint64_t asked_ms,
		   void *arg)
{
	struct srv_poolrecords  *s  = arg;
	const struct sys_db     *db = srv_db_if_leading(s->deps.database);
	const struct sys_pool   *p  = db != NULL ? sys_db_pool(db, pool) : NULL;
	struct srv_record_state *state;
	struct srv_pool_identity own;
	bool                     has_ranks, has_label;

	/* The checker asks the administrator about such differences. */
	if (p == NULL || p->state != SYS_POOL_READY || srv_checker_is_enabled(s->deps.database))
		return;
	state = srv_record_state_get(s, pool);
	if (state == NULL)
		return;
	own       = srv_pool_identity_of(resp);
	has_ranks = compare_ranks(s, p, state, &own, asked_ms);
	has_label = compare_label(s, p, state, &own, asked_ms);
	/* A request for the ranks alone says nothing about the label. */
	if (has_ranks && has_label && resp->n_properties > 1)
		srv_record_postpone_check(s, state);
}
