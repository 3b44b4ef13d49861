/*
 * Rank operations of this host: PrepShutdownRanks, StopRanks, StartRanks, ResetFormatRanks. Each is
 * an operation on the instances that hold the ranks; it ends when a watch on the harness shows all
 * of them where they should be, or at the caller's deadline.
 */
#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/deadline.h"
#include "common/der.h"
#include "common/log.h"
#include "common/ranks.h"
#include "common/str.h"
#include "ctl/ranks.pb-c.h"
#include "mgmt/svc.pb-c.h"
#include "server/backup/backup.h"
#include "server/ctl/ctl_private.h"
#include "server/db/db.h"
#include "server/engines/engines.h"

#define TEXT_SHUTTING_DOWN "its server is shutting down"
#define TEXT_START_FAILED  "system start: rank failed to start: "

/* The state that an operation waits for, and what it reports. */
struct rank_goal {
	enum har_state        engine;
	enum sys_member_state member;
	const char           *waiting; /* what the deadline interrupted */
	const char           *ok;
	const char           *failed; /* precedes the reason */
};

struct rank_row {
	struct ranks_op      *op;
	struct har_instance  *i;
	uint32_t              rank;
	bool                  done;
	bool                  errored;
	enum sys_member_state state;
	char                  msg[512];
};

struct ranks_op {
	struct srv_op           base;
	struct srv_ctl         *s;
	const struct rank_goal *goal; /* NULL for PrepShutdownRanks */
	const Ctl__RanksReq    *req;  /* only until ranks_parse() */
	struct rank_set         ranks;
	bool                    force, check_mode;
	struct rank_row         rows[HAR_INSTANCES_MAX];
	size_t                  n;
	struct har_watch       *watch;
	bool                    awaits_goal; /* The watch resumes the operation. */
	unsigned                pending;     /* callbacks that the current step waits for */
	char                   *saved; /* what became of the copy of the database; may be NULL */

	/* For a StartRanks that arrives during the boot. */
	struct srv_ctl_waiter waiter;
	struct loop_timer    *boot_limit;
	uint64_t              boot_limit_ms;
};

/* ---- rows ---- */

static void
row_set(struct rank_row *row, bool errored, enum sys_member_state state, const char *msg)
{
	row->done    = true;
	row->errored = errored;
	row->state   = state;
	(void)snprintf(row->msg, sizeof(row->msg), "%s", msg);
}

/* The engines module also knows what the engine reported before it ended. */
static void
row_fail_start(struct rank_row *row)
{
	const char *why = srv_engines_start_error(row->op->s->engines, har_instance_index(row->i));
	char        msg[512];

	if (why == NULL)
		why = har_instance_last_error(row->i);
	(void)marks_snprintf(msg, sizeof(msg), "%s%s", row->op->goal->failed, why);
	row_set(row, true, SYS_MEMBER_ERRORED, msg);
}

/* Completes the row if its engine has reached the goal, or can no longer reach it. */
static void
row_update(struct rank_row *row)
{
	const struct rank_goal *goal  = row->op->goal;
	enum har_state          state = har_instance_state(row->i);

	if (row->done)
		return;
	if (state == goal->engine)
		row_set(row, false, goal->member, goal->ok);
	else if (state == HAR_STATE_STOPPED && !har_instance_starts_again(row->i) &&
		 !str_empty(har_instance_last_error(row->i)))
		row_fail_start(row);
	else if (state == HAR_STATE_AWAIT_FORMAT && goal->engine == HAR_STATE_READY)
		row_set(row, true, SYS_MEMBER_ERRORED,
			TEXT_START_FAILED "its storage needs a format");
}

static bool
ranks_are_done(const struct ranks_op *op)
{
	for (size_t k = 0; k < op->n; k++)
		if (!op->rows[k].done)
			return false;
	return true;
}

/* ---- shared steps ---- */

static int
ranks_parse(void *arg)
{
	struct ranks_op     *op  = arg;
	const Ctl__RanksReq *req = TAKE_PTR(op->req);

	op->force      = req->force;
	op->check_mode = req->check_mode;
	if (str_empty(req->ranks))
		return fault_plain(&op->base.fault, -EINVAL, "no ranks specified in request");
	return rank_set_parse(&op->ranks, req->ranks, &op->base.fault);
}

static int
ranks_admit(const struct srv_ctl *s, enum srv_boot_request request, struct fault *f)
{
	if (srv_startup_admit(s, request) == SRV_BOOT_GO)
		return 0;
	if (s->boot.owner == SRV_OWNER_ERASE)
		return fault_plain(f, -EBUSY, SRV_TEXT_ERASING);
	return fault_plain(f, -EBUSY, "a storage format is running on this host");
}

static void
ranks_engine_changed(struct har_instance *i, enum har_state from, enum har_state to, void *arg)
{
	struct ranks_op *op = arg;

	for (size_t k = 0; k < op->n; k++)
		if (op->rows[k].i == i)
			row_update(&op->rows[k]);
	if (op->awaits_goal && ranks_are_done(op)) {
		op->awaits_goal = false;
		srv_op_on_done(op);
	}
}

static int
ranks_find(void *arg)
{
	struct ranks_op *op = arg;

	for (size_t k = 0; k < har_harness_count(op->s->harness); k++) {
		struct har_instance *i    = har_harness_get(op->s->harness, k);
		uint32_t             rank = har_instance_rank(i);

		if (rank != DAOS_RANK_NIL && rank_set_has(&op->ranks, rank))
			op->rows[op->n++] = (struct rank_row){.op = op, .i = i, .rank = rank};
	}
	if (op->goal == NULL)
		return SRV_STEP_NEXT;
	return har_watch_add(op->s->harness, ranks_engine_changed, op, &op->watch);
}

static void
ranks_pending_done(void *arg)
{
	struct ranks_op *op = arg;

	assert(op->pending > 0);
	op->pending--;
	if (op->pending == 0)
		srv_op_on_done(op);
}

static int
ranks_await(void *arg)
{
	struct ranks_op *op = arg;

	assert(op->pending == 0);
	for (size_t k = 0; k < op->n; k++)
		row_update(&op->rows[k]);
	op->awaits_goal = !ranks_are_done(op);
	return op->awaits_goal ? SRV_STEP_WAIT : SRV_STEP_NEXT;
}

static void
ranks_await_cancel(void *arg)
{
	struct ranks_op *op = arg;

	op->awaits_goal = false;
}

static int
ranks_reply(void *arg)
{
	struct ranks_op    *op   = arg;
	Ctl__RanksResp      resp = CTL__RANKS_RESP__INIT;
	Shared__RankResult  rows[HAR_INSTANCES_MAX];
	Shared__RankResult *list[HAR_INSTANCES_MAX];

	assert(ranks_are_done(op));
	for (size_t k = 0; k < op->n; k++) {
		shared__rank_result__init(&rows[k]);
		rows[k].rank    = op->rows[k].rank;
		rows[k].errored = op->rows[k].errored;
		rows[k].msg     = op->rows[k].msg;
		rows[k].state   = TEXT(sys_member_state_name(op->rows[k].state));
		list[k]         = &rows[k];
	}
	if (op->saved != NULL && !op->rows[0].errored)
		rows[0].msg = op->saved;
	resp.n_results = op->n;
	resp.results   = list;
	return srv_op_reply(&op->base, &resp.base);
}

static void
ranks_name_late(const struct ranks_op *op, const char *why, struct rpc_status *failed)
{
	_cleanup_(strbuf_fini) struct strbuf b         = STRBUF_INIT;
	const char                          *separator = "; still waiting for ranks ";

	strbuf_addf(&b, "%s: %s", op->goal->waiting, why);
	for (size_t k = 0; k < op->n; k++) {
		if (op->rows[k].done)
			continue;
		strbuf_addf(&b, "%s%u", separator, op->rows[k].rank);
		separator = ",";
	}
	log_error("%s", strbuf_str(&b));
	rpc_status_set(failed, RPC_DEADLINE_EXCEEDED, "%s", strbuf_str(&b));
}

static void
ranks_finish(void *arg, struct rpc_status *failed)
{
	struct ranks_op *op = arg;

	if (op->base.unmet == SRV_NEEDS_TIME) {
		ranks_name_late(op, "the deadline has passed", failed);
	} else if (op->base.unmet == SRV_NEEDS_CALLER) {
		ranks_name_late(op, "the caller has given up", failed);
	} else if (op->base.unmet == SRV_NEEDS_SERVER && op->n > 0) {
		/* The leader records a result for each rank. */
		for (size_t k = 0; k < op->n; k++)
			if (!op->rows[k].done)
				row_set(&op->rows[k], true, SYS_MEMBER_ERRORED, TEXT_SHUTTING_DOWN);
		(void)ranks_reply(op); /* it cannot fail */
	}
}

static void
ranks_fini(void *arg)
{
	struct ranks_op *op = arg;

	assert(op->pending == 0);
	op->watch      = har_watch_remove(op->watch);
	op->boot_limit = loop_timer_free(op->boot_limit);
	rank_set_fini(&op->ranks);
	free(op->saved);
}

static void
ranks_run(struct srv_ctl *s, struct rpc_call *call, const ProtobufCMessage *msg,
	  const struct srv_op_type *type, const struct rank_goal *goal)
{
	struct ranks_op *op = srv_op_for_call(s->runner, type, call);

	if (op == NULL)
		return;
	op->s    = s;
	op->goal = goal;
	op->req  = (const Ctl__RanksReq *)msg;
	srv_op_start(&op->base);
}

/* ---- PrepShutdownRanks ---- */

/* An error of the engine, with its rank before it. */
static void
prepare_failed(struct rank_row *row, const char *what, const char *why)
{
	char text[600];

	(void)snprintf(text, sizeof(text), "rank %u%s: %s", har_instance_rank(row->i), what, why);
	row_set(row, true, SYS_MEMBER_ERRORED, text);
}

static void
prepare_call_cb(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct rank_row *row  = arg;
	Mgmt__DaosResp  *resp = NULL;
	char             text[512];

	if (err == 0)
		resp = mgmt__daos_resp__unpack(NULL, len, body);
	if (err == -ETIMEDOUT)
		row_set(row, true, SYS_MEMBER_UNRESPONSIVE, fault_format(f, text, sizeof(text)));
	else if (err < 0)
		prepare_failed(row, " dRPC failed", fault_format(f, text, sizeof(text)));
	else if (resp == NULL)
		prepare_failed(row, " dRPC failed", "the engine's answer cannot be read");
	else if (resp->status != 0)
		prepare_failed(row, "", der_format(resp->status, text, sizeof(text)));
	else
		row_set(row, false, SYS_MEMBER_STOPPING, "");
	if (resp != NULL)
		mgmt__daos_resp__free_unpacked(resp, NULL);
	ranks_pending_done(row->op);
}

static int
prepare_call(void *arg)
{
	struct ranks_op *op = arg;

	for (size_t k = 0; k < op->n; k++) {
		struct rank_row *row = &op->rows[k];
		int              r;

		if (har_instance_state(row->i) != HAR_STATE_READY) {
			row_set(row, false, SYS_MEMBER_STOPPED, "");
			continue;
		}
		r = har_instance_call(row->i, DRPC_MGMT_PREP_SHUTDOWN, NULL,
				      srv_op_time_left_ms(&op->base), prepare_call_cb, row, NULL);
		if (r < 0)
			row_set(row, true, SYS_MEMBER_ERRORED, strerror(-r));
		else
			op->pending++;
	}
	return op->pending > 0 ? SRV_STEP_WAIT : SRV_STEP_NEXT;
}

static const struct srv_step prepare_steps[] = {
    {"read the request", .start = ranks_parse},
    {"find the engines", .start = ranks_find},
    {"prepare the engines", .start = prepare_call},
    {"reply", .start = ranks_reply},
};

static const struct srv_op_type prepare_type = {
    .name    = "rank shutdown",
    .size    = sizeof(struct ranks_op),
    .steps   = prepare_steps,
    .n_steps = ARRAY_SIZE(prepare_steps),
    .fini    = ranks_fini,
};

void
srv_prep_shutdown_ranks(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	ranks_run(arg, call, msg, &prepare_type, NULL);
}

/* ---- StopRanks ---- */

static int
stop_signal(void *arg)
{
	struct ranks_op *op = arg;

	for (size_t k = 0; k < op->n; k++) {
		int r;

		srv_restart_forget(op->s->engines, har_instance_index(op->rows[k].i));
		r = har_instance_stop(op->rows[k].i, op->force ? SIGKILL : SIGINT);
		if (r < 0 && r != -ESRCH) /* gone already is what is wanted */
			log_error("rank %u could not be signalled: %s", op->rows[k].rank,
				  strerror(-r));
	}
	return SRV_STEP_NEXT;
}

/* A shutdown stops the engines too, so the wait outlives it. */
static const struct srv_step stop_steps[] = {
    {"read the request", .start = ranks_parse},
    {"find the engines", .start = ranks_find},
    {"signal the engines", .start = stop_signal},
    {"see the engines exit", SRV_NEEDS_CALLER | SRV_NEEDS_TIME, ranks_await,
     .cancel = ranks_await_cancel},
    {"reply", .start = ranks_reply},
};

static const struct srv_op_type stop_type = {
    .name    = "rank stop",
    .size    = sizeof(struct ranks_op),
    .steps   = stop_steps,
    .n_steps = ARRAY_SIZE(stop_steps),
    .finish  = ranks_finish,
    .fini    = ranks_fini,
};

void
srv_stop_ranks(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	static const struct rank_goal goal = {HAR_STATE_STOPPED, SYS_MEMBER_STOPPED,
					      "waiting for engines to stop", "system stop", ""};

	ranks_run(arg, call, msg, &stop_type, &goal);
}

static int
stop_assume(void *arg)
{
	struct ranks_op *op = arg;

	for (size_t k = 0; k < op->n; k++)
		row_set(&op->rows[k], false, SYS_MEMBER_STOPPED, "");
	return SRV_STEP_NEXT;
}

static const struct srv_step stop_plan_steps[] = {
    {"read the request", .start = ranks_parse},
    {"find the engines", .start = ranks_find},
    {"assume their stop", .start = stop_assume},
    {"reply", .start = ranks_reply},
};

static const struct srv_op_type stop_plan_type = {
    .name    = "plan of a rank stop",
    .size    = sizeof(struct ranks_op),
    .steps   = stop_plan_steps,
    .n_steps = ARRAY_SIZE(stop_plan_steps),
    .fini    = ranks_fini,
};

void
srv_stop_ranks_plan(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	ranks_run(arg, call, msg, &stop_plan_type, NULL);
}

/* ---- StartRanks ---- */

static int
start_accept(void *arg)
{
	struct ranks_op *op = arg;

	/* An engine that hangs at its storage must leave time to start the others. */
	op->boot_limit_ms = loop_now_ms(op->s->loop) + srv_op_time_left_ms(&op->base) / 2;
	return ranks_admit(op->s, SRV_BOOT_QUEUE_START, &op->base.fault);
}

static void
start_await_boot_limit_cb(struct loop_timer *timer, void *arg)
{
	struct ranks_op *op = arg;

	srv_startup_cancel_wait(op->s, &op->waiter);
	srv_op_on_done(op);
}

/* After a boot the server listens before it knows its ranks. */
static int
start_await_boot(void *arg)
{
	struct ranks_op *op      = arg;
	uint64_t         left_ms = deadline_left_ms(op->boot_limit_ms, loop_now_ms(op->s->loop));
	int              r;

	assert(op->boot_limit == NULL);
	if (left_ms == 0 || srv_startup_admit(op->s, SRV_BOOT_FIND_RANKS) != SRV_BOOT_WAIT)
		return SRV_STEP_NEXT;
	r = loop_timer_new(op->s->loop, start_await_boot_limit_cb, op, &op->boot_limit);
	if (r < 0)
		return r;
	loop_timer_start(op->boot_limit, left_ms, 0);
	return srv_ctl_await(op->s, &op->waiter, SRV_BOOT_FIND_RANKS, &op->base);
}

/* The repetition leaves the engine's transition before any engine is started. */
static int
start_await_boot_done(void *arg, const struct srv_outcome *outcome)
{
	struct ranks_op *op = arg;

	op->boot_limit = loop_timer_free(op->boot_limit);
	return SRV_STEP_REPEAT;
}

static int
start_engines(void *arg)
{
	struct ranks_op *op = arg;
	int              r;

	r = ranks_admit(op->s, SRV_BOOT_START_RANKS, &op->base.fault);
	if (r < 0)
		return r;
	for (size_t k = 0; k < op->n; k++) {
		srv_restart_forget(op->s->engines, har_instance_index(op->rows[k].i));
		har_instance_request_start(op->rows[k].i, op->check_mode);
	}
	return SRV_STEP_NEXT;
}

static const struct srv_step start_steps[] = {
    {"read the request", .start = ranks_parse},
    {"accept the request", .start = start_accept},
    {"finish the boot", SRV_NEEDS_SERVER, start_await_boot, .done = start_await_boot_done},
    {"find the engines", .start = ranks_find},
    {"start the engines", .start = start_engines},
    {"see the engines ready", SRV_NEEDS_SERVER | SRV_NEEDS_CALLER | SRV_NEEDS_TIME, ranks_await,
     .cancel = ranks_await_cancel},
    {"reply", .start = ranks_reply},
};

static const struct srv_op_type start_type = {
    .name    = "rank start",
    .size    = sizeof(struct ranks_op),
    .steps   = start_steps,
    .n_steps = ARRAY_SIZE(start_steps),
    .finish  = ranks_finish,
    .fini    = ranks_fini,
};

void
srv_start_ranks(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	static const struct rank_goal goal = {HAR_STATE_READY, SYS_MEMBER_READY,
					      "waiting for engines to be ready to receive drpcs",
					      "system start", TEXT_START_FAILED};

	ranks_run(arg, call, msg, &start_type, &goal);
}

/* ---- ResetFormatRanks ---- */

static int
reset_check(void *arg)
{
	struct ranks_op *op = arg;
	int              r;

	r = ranks_admit(op->s, SRV_BOOT_START_RANKS, &op->base.fault);
	if (r < 0)
		return r;
	for (size_t k = 0; k < op->n; k++) {
		if (!har_state_has_process(har_instance_state(op->rows[k].i)))
			continue;
		fault_set(&op->base.fault, FAULT_SERVER_INSTANCES_NOT_STOPPED,
			  "reset format not supported when rank %u is running", op->rows[k].rank);
		return -EBUSY;
	}
	return SRV_STEP_NEXT;
}

static void
reset_save_work(void *arg)
{
	struct ranks_op *op = arg;

	/* The leader has the current copy, and a reset leaves this one in place. */
	op->saved = srv_backup_save_copies(op->s->host, op->s->storage, &(struct fault){0});
}

/* The start finds no superblock, and so awaits a format. */
static void
reset_remove_cb(int err, void *arg)
{
	struct rank_row *row = arg;
	char             msg[128];

	if (err < 0) {
		(void)snprintf(msg, sizeof(msg), "superblock could not be removed: %s",
			       strerror(-err));
		row_set(row, true, SYS_MEMBER_ERRORED, msg);
	} else {
		har_instance_request_start(row->i, false);
	}
	ranks_pending_done(row->op);
}

static int
reset_remove(void *arg)
{
	struct ranks_op *op = arg;
	int              r;

	/* A former replica may still hold a copy. A replica saves its own when it is erased. */
	if (op->n > 0 && !srv_db_is_replica(op->s->database)) {
		r = loop_work_submit(op->s->loop, reset_save_work, ranks_pending_done, op);
		if (r == 0)
			op->pending++;
	}
	for (size_t k = 0; k < op->n; k++) {
		r = har_instance_reset(op->rows[k].i, reset_remove_cb, &op->rows[k]);
		if (r < 0)
			row_set(&op->rows[k], true, SYS_MEMBER_ERRORED, strerror(-r));
		else
			op->pending++;
	}
	return op->pending > 0 ? SRV_STEP_WAIT : SRV_STEP_NEXT;
}

static const struct srv_step reset_steps[] = {
    {"read the request", .start = ranks_parse},
    {"find the engines", .start = ranks_find},
    {"check the engines", .start = reset_check},
    {"remove the superblocks", .start = reset_remove},
    {"see the engines await a format", SRV_NEEDS_SERVER | SRV_NEEDS_CALLER | SRV_NEEDS_TIME,
     ranks_await, .cancel = ranks_await_cancel},
    {"reply", .start = ranks_reply},
};

static const struct srv_op_type reset_type = {
    .name    = "rank reset",
    .size    = sizeof(struct ranks_op),
    .steps   = reset_steps,
    .n_steps = ARRAY_SIZE(reset_steps),
    .finish  = ranks_finish,
    .fini    = ranks_fini,
};

void
srv_reset_format_ranks(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	static const struct rank_goal goal = {HAR_STATE_AWAIT_FORMAT, SYS_MEMBER_AWAIT_FORMAT,
					      "waiting for engines to await format", "", ""};

	ranks_run(arg, call, msg, &reset_type, &goal);
}
