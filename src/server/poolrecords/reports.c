/*
 * A pool's service reports its ranks after each election and each change. Reports can overtake each
 * other, and they carry only the service's term, which one leader's reports share. So before a report
 * changes a record, the service is asked, and its answer is stored. Without an answer the term decides.
 */
#include <string.h>

#include "common/log.h"
#include "server/poolrecords/poolrecords_private.h"

#define ASK_MS     2000 /* clients find a service by its record, so a report does not wait long */
#define ASKING_MAX 16   /* the pools of further reports are checked afterwards */

struct report {
	struct srv_op            op;
	struct srv_poolrecords  *s;
	struct uuid              pool;
	struct srv_pool_identity service; /* only its ranks */
	uint64_t                 term, number;
	bool                     asks;
	bool                     is_unconfirmed; /* it changes the record, and has no answer */
	int                      err;            /* of the commit */
	sys_done_cb              cb;
	void                    *arg;
};

static bool
asks(const void *arg)
{
	const struct report *x = arg;

	return x->asks;
}

static int
report_ask(void *arg)
{
	_cleanup_(rank_set_fini) struct rank_set reported = RANK_SET_INIT;
	struct report                           *x        = arg;

	/* Without memory the record's ranks must do. */
	(void)rank_set_add_array(&reported, x->service.replicas, x->service.n_replicas);
	return srv_record_step_ask(x->s, &x->op, &x->pool, &reported, ASK_MS);
}

static int
report_ask_done(void *arg, const struct srv_outcome *outcome)
{
	struct report               *x    = arg;
	const Mgmt__PoolGetPropResp *resp = outcome->value;
	struct srv_pool_identity     own;

	if (resp == NULL || resp->status != 0)
		return SRV_STEP_NEXT;
	own = srv_pool_identity_of(resp);
	if (own.n_replicas > 0) {
		x->service        = own;
		x->is_unconfirmed = false;
	}
	return SRV_STEP_NEXT;
}

static int
report_store(void *arg)
{
	struct report                 *x      = arg;
	const struct srv_record_state *state  = srv_record_state_find(x->s, &x->pool);
	struct sys_pool_change         change = {.by_service   = true,
						 .service_term = x->term,
						 .replicas     = x->service.replicas,
						 .n_replicas   = x->service.n_replicas};

	if (state != NULL && state->n_reports != x->number)
		return SRV_STEP_FINISH; /* a later report has arrived meanwhile */
	x->err = sys_db_pool_update(x->op.db, &x->pool, &change, srv_op_on_commit, x);
	return srv_op_wait_for_commit(&x->op, x->err);
}

static int
report_store_done(void *arg, const struct srv_outcome *outcome)
{
	struct report *x = arg;

	x->err = outcome->err;
	if (outcome->fault != NULL)
		x->op.fault = *outcome->fault;
	return x->err;
}

static const struct srv_step report_steps[] = {
    {"ask the service", SRV_NEEDS_LEADER, .start = report_ask, .done = report_ask_done,
     .only_if = asks},
    {"store the ranks", SRV_NEEDS_DATABASE, .start = report_store, .done = report_store_done},
};

/* After -ECANCELED the report goes to the next leader. */
static void
report_finish(void *arg, struct rpc_status *failed)
{
	struct report           *x     = arg;
	struct srv_record_state *state = srv_record_state_find(x->s, &x->pool);

	x->s->n_asking_reports -= x->asks;
	if (state != NULL) {
		state->n_writes--;
		state->ranks_changed_ms = loop_now_ms(x->s->deps.host->loop);
		if (x->is_unconfirmed || failed != NULL)
			srv_record_check_soon(x->s, state);
	}
	x->cb(failed == NULL ? 0 : x->err ?: -ECANCELED, x->op.fault.set ? &x->op.fault : NULL,
	      x->arg);
}

static const struct srv_op_type report_type = {
    .name    = "pool service report",
    .size    = sizeof(struct report),
    .steps   = report_steps,
    .n_steps = ARRAY_SIZE(report_steps),
    .finish  = report_finish,
};

static int
start_report(struct srv_poolrecords *s, const struct sys_pool *p, struct srv_record_state *state,
	     const struct srv_event *e, sys_done_cb cb, void *arg)
{
	struct report *x = srv_op_new(s->deps.runner, &report_type, SRV_RECORD_TIME_MS);

	if (x == NULL)
		return -ENOMEM;
	x->s      = s;
	x->pool   = p->uuid;
	x->term   = e->svc_version;
	x->number = ++state->n_reports;
	x->cb     = cb;
	x->arg    = arg;
	memcpy(x->service.replicas, e->svc_reps, e->n_svc_reps * sizeof(*e->svc_reps));
	x->service.n_replicas = e->n_svc_reps;
	/* A pending write may be about to replace the record's ranks. */
	x->is_unconfirmed =
	    p->state == SYS_POOL_READY &&
	    (state->n_writes > 0 || !srv_record_has_ranks(p, e->svc_reps, e->n_svc_reps));
	x->asks = x->is_unconfirmed && s->n_asking_reports < ASKING_MAX &&
		  srv_db_if_leading(s->deps.database) != NULL;

	s->n_asking_reports += x->asks;
	state->service_term = x->term;
	state->n_writes++;
	srv_op_start(&x->op);
	return 0;
}

int
srv_pool_reported(struct srv_poolrecords *s, const struct srv_event *e, sys_done_cb cb, void *arg)
{
	const struct sys_pool   *p;
	struct srv_record_state *state;
	struct uuid              pool;

	if (!e->has_svc || e->n_svc_reps == 0 ||
	    uuid_from_text(e->pool_uuid == NULL ? "" : e->pool_uuid, &pool) < 0) {
		log_notice("an event of a pool service says neither pool nor ranks");
		return -EINVAL;
	}
	if (e->n_svc_reps > SYS_POOL_REPLICAS_MAX)
		return -E2BIG;
	p = sys_db_pool(srv_db_get(s->deps.database), &pool);
	if (p == NULL)
		return -ENOENT;
	state = srv_record_state_get(s, &pool);
	if (state == NULL)
		return -ENOMEM;
	if (p->state != SYS_POOL_READY ||
	    e->svc_version >= MAX(state->service_term, p->service_term))
		return start_report(s, p, state, e, cb, arg);

	/* The term also goes back if the service is rebuilt, or its storage is an older copy. */
	if (!srv_record_has_ranks(p, e->svc_reps, e->n_svc_reps))
		srv_record_check_soon(s, state);
	cb(0, NULL, arg);
	return 0;
}
