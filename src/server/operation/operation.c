/*
 * The runner. advance() acts on the result of each step until the operation has to wait, and
 * op_finish() is the only end of an operation that was started.
 */
#include "server/operation/operation.h"

#include <assert.h>

#include "common/deadline.h"
#include "common/log.h"
#include "common/str.h"
#include "server/db/db.h"
#include "server/host/host.h"
#include "server/request/call.h"

static void advance(struct srv_op *op, int result);

static uint64_t
now_ms(const struct srv_op *op)
{
	return loop_now_ms(op->runner->host->loop);
}

/* ---- needs ---- */

static uint64_t
current_term(const struct srv_op *op)
{
	struct rep_info info;

	sys_db_info(srv_db_get(op->runner->database), &info);
	return info.term;
}

/*
 * Another leader may have changed what the operation has read or locked. As a follower this replica
 * can write nothing, but after a new election it could.
 */
static bool
has_outlived_term(const struct srv_op *op)
{
	return op->term != 0 && srv_db_is_elected(op->runner->database) &&
	       current_term(op) != op->term;
}

static enum srv_need
find_unmet_need(const struct srv_op *op)
{
	const struct srv_runner *runner = op->runner;
	unsigned                 needs  = op->step->needs;

	if ((needs & SRV_NEEDS_LEADER) &&
	    (srv_db_if_leading(runner->database) == NULL || has_outlived_term(op)))
		return SRV_NEEDS_LEADER;
	if ((needs & SRV_NEEDS_DATABASE) &&
	    (srv_db_get(runner->database) == NULL || has_outlived_term(op)))
		return SRV_NEEDS_DATABASE;
	if ((needs & SRV_NEEDS_SERVER) && runner->host->stopping)
		return SRV_NEEDS_SERVER;
	if ((needs & SRV_NEEDS_TIME) && now_ms(op) >= op->deadline_ms)
		return SRV_NEEDS_TIME;
	if ((needs & SRV_NEEDS_CALLER) && op->caller != NULL && srv_call_is_abandoned(op->caller))
		return SRV_NEEDS_CALLER;
	return SRV_NEEDS_NOTHING;
}

static int
check_needs(struct srv_op *op)
{
	op->unmet = find_unmet_need(op);
	switch (op->unmet) {
	case SRV_NEEDS_LEADER:
	case SRV_NEEDS_DATABASE:
		return srv_op_fail_db(op, -ECANCELED, NULL);
	case SRV_NEEDS_SERVER:
		rpc_status_set(&op->status, RPC_UNKNOWN, "the server is shutting down");
		return -ESHUTDOWN;
	case SRV_NEEDS_TIME:
		rpc_status_set(&op->status, RPC_DEADLINE_EXCEEDED, "the deadline has passed");
		return -ETIMEDOUT;
	case SRV_NEEDS_CALLER:
		/* A client whose deadline is only just passing must not read a refusal. */
		rpc_status_set(&op->status, RPC_DEADLINE_EXCEEDED, "the caller has given up");
		return -ECANCELED;
	case SRV_NEEDS_NOTHING:
		break;
	}
	return 0;
}

/* ---- the end ---- */

/* Clients retry by the kind of an error, so only plain text changes. The caller has often gone. */
static void
name_late_step(struct srv_op *op)
{
	char *message;

	if (op->caller != NULL)
		log_notice("%s timed out waiting to %s", op->type->name, op->step->name);
	if (op->status.detail != RPC_DETAIL_NONE || op->status.message == NULL)
		return;
	message = str_format("waiting to %s: %s", op->step->name, op->status.message);
	if (message == NULL)
		return;
	free(op->status.message);
	op->status.message = message;
}

static void
op_free(struct srv_op *op)
{
	/* No call stays without an answer. */
	assert(op->call == NULL);

	*op->link = op->next;
	if (op->next != NULL)
		op->next->link = op->link;
	if (op->type->fini != NULL)
		op->type->fini(op);
	op->timer = loop_timer_free(op->timer);
	rpc_status_fini(&op->status);
	free(op);
}

static void
op_finish(struct srv_op *op, int err)
{
	struct rpc_status *failed = err < 0 ? &op->status : NULL;

	/* Nothing is pending that could resume it, and a step that sets a status also fails. */
	assert(op->state == SRV_OP_RUNNING);
	assert(failed != NULL || op->status.code == RPC_OK);

	if (failed != NULL && failed->code == RPC_OK)
		srv_error_status(err, &op->fault, failed);
	if (failed != NULL && (err == -ETIMEDOUT || now_ms(op) >= op->deadline_ms))
		name_late_step(op);
	op->db = srv_db_get(op->runner->database);
	if (op->type->finish != NULL)
		op->type->finish(op, failed);
	if (failed != NULL && op->call != NULL)
		rpc_call_fail(TAKE_PTR(op->call), failed);
	op_free(op);
}

/* ---- interrupting a wait ---- */

static bool
is_interruptible(const struct srv_op *op)
{
	return op->state == SRV_OP_PAUSED ||
	       (op->state == SRV_OP_WAITING && op->step->cancel != NULL);
}

static void
interrupt(struct srv_op *op, int err)
{
	bool has_pending_work = op->state == SRV_OP_WAITING;

	assert(is_interruptible(op));
	op->state = SRV_OP_RUNNING;
	if (has_pending_work)
		op->step->cancel(op);
	op_finish(op, err);
}

/* Returns whether the operation is gone. */
static bool
interrupt_if_need_is_unmet(struct srv_op *op)
{
	int r;

	if (!is_interruptible(op))
		return false;
	r = check_needs(op);
	if (r < 0)
		interrupt(op, r);
	return r < 0;
}

static void
on_call_cancelled(void *arg)
{
	(void)interrupt_if_need_is_unmet(arg); /* otherwise the step outlives its caller */
}

void
srv_runner_stop(struct srv_runner *runner)
{
	struct srv_op *op = runner->ops;

	assert(runner->host->stopping);
	while (op != NULL) {
		if (interrupt_if_need_is_unmet(op))
			op = runner->ops; /* its end may have ended others */
		else
			op = op->next;
	}
}

bool
srv_runner_has_posted_steps(const struct srv_runner *runner)
{
	for (const struct srv_op *op = runner->ops; op != NULL; op = op->next)
		if (op->state == SRV_OP_POSTED)
			return true;
	return false;
}

/* ---- from step to step ---- */

static int
start_step(struct srv_op *op)
{
	const struct srv_step *step = op->step;
	int                    r;

	op->state = SRV_OP_RUNNING;
	if (step->only_if != NULL && !step->only_if(op))
		return SRV_STEP_NEXT;
	r = check_needs(op);
	if (r < 0)
		return r;
	if (step->needs & SRV_NEEDS_LEADER)
		op->term = current_term(op);

	op->db    = srv_db_get(op->runner->database);
	op->state = SRV_OP_STARTING;
	r         = step->start(op);
	if (op->state != SRV_OP_STARTING) {
		/* The work has called back already, so it cannot have failed to start. */
		assert(r == SRV_STEP_WAIT);
		return op->early_result;
	}
	op->state = SRV_OP_RUNNING;
	return r;
}

static void
run_step(void *arg)
{
	struct srv_op *op = arg;

	assert(op->state == SRV_OP_NEW || op->state == SRV_OP_POSTED || op->state == SRV_OP_PAUSED);
	advance(op, start_step(op));
}

static void
on_timer(struct loop_timer *timer, void *arg)
{
	struct srv_op *op = arg;

	if (op->state == SRV_OP_PAUSED)
		run_step(op);
	else
		(void)interrupt_if_need_is_unmet(op); /* the deadline has passed */
}

static void
start_timer(struct srv_op *op, uint64_t after_ms)
{
	int r = 0;

	if (op->timer == NULL)
		r = loop_timer_new(op->runner->host->loop, on_timer, op, &op->timer);
	if (r < 0)
		interrupt(op, r);
	else
		loop_timer_start(op->timer, after_ms, 0);
}

static void
enter_wait(struct srv_op *op)
{
	op->state = SRV_OP_WAITING;
	if (!is_interruptible(op))
		return;
	if (op->call != NULL)
		rpc_call_on_cancel(op->call, on_call_cancelled, op);
	if (op->step->needs & SRV_NEEDS_TIME)
		start_timer(op, srv_op_time_left_ms(op));
}

static void
enter_pause(struct srv_op *op)
{
	uint64_t pause_ms = op->pause_ms;

	op->pause_ms = 0;
	op->state    = SRV_OP_PAUSED;
	/* A timer that starts after srv_runner_stop() would outlive the modules. */
	if (!interrupt_if_need_is_unmet(op))
		start_timer(op, pause_ms);
}

static int
post_step(struct srv_op *op)
{
	int r = loop_post(op->runner->host->loop, run_step, op);

	if (r == 0)
		op->state = SRV_OP_POSTED;
	return r;
}

static void
advance(struct srv_op *op, int result)
{
	const struct srv_step *last = &op->type->steps[op->type->n_steps - 1];

	assert(op->state == SRV_OP_RUNNING);
	while (result == SRV_STEP_NEXT && op->step < last) {
		op->step++;
		result = start_step(op);
	}
	if (result == SRV_STEP_WAIT) {
		enter_wait(op);
	} else if (result == SRV_STEP_REPEAT && op->pause_ms > 0) {
		enter_pause(op);
	} else if (result == SRV_STEP_REPEAT) {
		result = post_step(op);
		if (result < 0)
			op_finish(op, result);
	} else {
		op_finish(op, MIN(result, 0));
	}
}

void
srv_op_resume(struct srv_op *op, const struct srv_outcome *outcome)
{
	bool is_early = op->state == SRV_OP_STARTING;
	int  result   = SRV_STEP_NEXT;

	/* Each wait ends once. */
	assert(is_early || op->state == SRV_OP_WAITING);

	op->state = SRV_OP_RUNNING;
	op->db    = srv_db_get(op->runner->database);
	if (op->timer != NULL)
		loop_timer_stop(op->timer);
	if (op->step->done != NULL)
		result = op->step->done(op, outcome);
	else if (outcome->failed != NULL)
		result = srv_op_fail(op, outcome->failed);

	/* Further work is a further step, so that its needs are checked. */
	assert(result != SRV_STEP_WAIT);

	if (result < 0 && outcome->err == -ETIMEDOUT)
		result = -ETIMEDOUT;
	if (is_early)
		op->early_result = result;
	else
		advance(op, result);
}

/* ---- for the owner of an operation ---- */

void *
srv_op_new(struct srv_runner *runner, const struct srv_op_type *type, uint64_t time_ms)
{
	struct srv_op *op;

	assert(type->size >= sizeof(*op) && type->n_steps > 0);
	op = calloc(1, type->size);
	if (op == NULL)
		return NULL;
	op->runner      = runner;
	op->type        = type;
	op->step        = type->steps;
	op->deadline_ms = now_ms(op) + time_ms;

	op->next = runner->ops;
	op->link = &runner->ops;
	if (op->next != NULL)
		op->next->link = &op->next;
	runner->ops = op;
	return op;
}

void *
srv_op_for_call(struct srv_runner *runner, const struct srv_op_type *type, struct rpc_call *call)
{
	struct srv_op *op = srv_op_new(runner, type, srv_call_time_ms(call));

	if (op == NULL) {
		srv_call_fail(call, -ENOMEM, &(struct fault)FAULT_INIT);
		return NULL;
	}
	op->call   = call;
	op->caller = call;
	return op;
}

void
srv_op_discard(struct srv_op *op)
{
	assert(op->state == SRV_OP_NEW);
	op_free(op);
}

void
srv_op_start(struct srv_op *op)
{
	assert(op->state == SRV_OP_NEW);
	run_step(op);
}

int
srv_op_post(struct srv_op *op)
{
	int r;

	assert(op->state == SRV_OP_NEW && op->call == NULL);
	r = post_step(op);
	if (r < 0)
		srv_op_discard(op);
	return r;
}

/* ---- for steps ---- */

uint64_t
srv_op_time_left_ms(const struct srv_op *op)
{
	return deadline_limit_ms(op->deadline_ms, now_ms(op));
}

int
srv_op_reply(struct srv_op *op, const ProtobufCMessage *resp)
{
	assert(op->call != NULL);
	op->caller = NULL;
	rpc_call_reply(TAKE_PTR(op->call), resp);
	return SRV_STEP_NEXT;
}

int
srv_op_wait(int started)
{
	return started < 0 ? started : SRV_STEP_WAIT;
}

int
srv_op_wait_for_commit(struct srv_op *op, int started)
{
	if (started < 0)
		return srv_op_fail_db(op, started, NULL);
	return SRV_STEP_WAIT;
}

int
srv_op_repeat_after(struct srv_op *op, uint64_t pause_ms)
{
	/* A shutdown must be able to end the pause. */
	assert(op->step->needs & (SRV_NEEDS_SERVER | SRV_NEEDS_LEADER));

	op->pause_ms = pause_ms;
	return SRV_STEP_REPEAT;
}

int
srv_op_fail(struct srv_op *op, const struct rpc_status *status)
{
	int r;

	assert(status->code != RPC_OK);
	r = rpc_status_copy(&op->status, status);
	return r < 0 ? r : -EREMOTEIO;
}

int
srv_op_fail_daos(struct srv_op *op, int32_t status, const char *reason)
{
	rpc_status_from_daos_reason(&op->status, status, reason);
	return -EREMOTEIO;
}

int
srv_op_fail_db(struct srv_op *op, int err, const struct fault *f)
{
	assert(err < 0);
	srv_db_status(op->runner->database, err, f, &op->status);
	return err;
}

/* ---- callbacks ---- */

void
srv_op_on_done(void *arg)
{
	srv_op_on_status(NULL, arg);
}

void
srv_op_on_status(const struct rpc_status *failed, void *arg)
{
	srv_op_resume(arg, &(struct srv_outcome){.failed = failed});
}

void
srv_op_on_commit(int err, const struct fault *f, void *arg)
{
	_cleanup_(rpc_status_fini) struct rpc_status failed = RPC_STATUS_INIT;
	struct srv_op                               *op     = arg;

	if (err == 0) {
		srv_op_on_done(op);
		return;
	}
	srv_db_status(op->runner->database, err, f, &failed);
	srv_op_resume(op, &(struct srv_outcome){.failed = &failed, .err = err, .fault = f});
}

void
srv_op_on_reply(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	if (status->code == RPC_OK)
		srv_op_resume(arg, &(struct srv_outcome){.value = resp});
	else
		srv_op_on_status(status, arg);
}

void
srv_op_on_engine(int err, const struct fault *f, ProtobufCMessage *resp, void *arg)
{
	_cleanup_(rpc_status_fini) struct rpc_status failed = RPC_STATUS_INIT;
	struct fault                                 why    = FAULT_INIT;

	if (err == 0) {
		srv_op_resume(arg, &(struct srv_outcome){.value = resp});
		return;
	}
	if (f != NULL)
		why = *f;
	srv_error_status(err, &why, &failed);
	srv_op_resume(arg, &(struct srv_outcome){.failed = &failed, .err = err, .fault = &why});
}
