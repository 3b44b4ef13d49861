/*
 * The runner of operations with several steps. An operation is a table of steps, and a struct that
 * begins with a struct srv_op. Every `arg` here points to that struct.
 *
 * The runner takes the steps in order, checks what each one needs, answers the call exactly once and
 * frees the operation. All of it runs on the state loop. docs/developing.md has the recipe.
 */
#pragma once

#include "rpc/rpc.h"

struct srv_db;
struct srv_host;
struct sys_db;

/*
 * What must hold for a step to start. A step outlives whatever it does not name. The first step that
 * needs the leader binds the operation to that term: in a later one, both SRV_NEEDS_LEADER and
 * SRV_NEEDS_DATABASE fail on the elected replica.
 */
enum srv_need {
	SRV_NEEDS_NOTHING  = 0,
	SRV_NEEDS_SERVER   = 1 << 0, /* it is not shutting down */
	SRV_NEEDS_DATABASE = 1 << 1, /* it is open, so op->db is set */
	SRV_NEEDS_LEADER   = 1 << 2, /* both of these, and this replica leads */
	SRV_NEEDS_CALLER   = 1 << 3, /* if there is a caller, it still waits */
	SRV_NEEDS_TIME     = 1 << 4, /* the deadline has not passed */
};

/*
 * What the functions of a step return. A negative errno fails the operation. The reason is op->status
 * if that is set, else op->fault, else the errno.
 */
enum srv_step_result {
	SRV_STEP_NEXT = 0,
	SRV_STEP_WAIT,   /* for one call of srv_op_resume(), which may come from inside `start` */
	SRV_STEP_REPEAT, /* the same step, in a later turn of the loop */
	SRV_STEP_FINISH, /* success, without the remaining steps */
};

/* How the work that a step waited for has ended. All borrowed. */
struct srv_outcome {
	const struct rpc_status *failed; /* NULL on success */
	const void              *value;  /* the answer, if the work has one */
	int                      err;    /* behind `failed`, if the work reports an errno; else 0 */
	const struct fault      *fault;  /* goes with err; may be NULL */
};

struct srv_step {
	const char *name;  /* completes "waiting to ..." */
	unsigned    needs; /* enum srv_need */
	int (*start)(void *arg);
	/*
	 * Takes the outcome, also if a need is no longer met: op->db may be NULL. Without it, a failure
	 * fails the operation, and a success leads to the next step.
	 */
	int (*done)(void *arg, const struct srv_outcome *outcome);
	/* If this returns false, the step is skipped with its needs. It must not read op->db. */
	bool (*only_if)(const void *arg);
	/*
	 * Ends the wait, so that nothing resumes the operation. A shutdown, a cancelled call and the
	 * deadline then interrupt the wait at once, as far as `needs` says. Without it the runner
	 * always waits, so the work needs a time limit of its own.
	 */
	void (*cancel)(void *arg);
};

struct srv_op_type {
	const char            *name;
	size_t                 size; /* of the operation's struct */
	const struct srv_step *steps;
	size_t                 n_steps;
	/*
	 * Optional. Runs once for an operation that was started, however it ends. failed is NULL on
	 * success. Otherwise it is op->status, which the call gets afterwards.
	 */
	void (*finish)(void *arg, struct rpc_status *failed);
	/* Optional. Frees what the struct holds, also if the operation was never started. */
	void (*fini)(void *arg);
};

/* One for the server. */
struct srv_runner {
	const struct srv_host *host;     /* borrowed */
	const struct srv_db   *database; /* borrowed */
	struct srv_op         *ops;      /* all that exist */
};

enum srv_op_state {
	SRV_OP_NEW,
	SRV_OP_RUNNING,  /* in the runner, or in a function other than `start` */
	SRV_OP_STARTING, /* in `start`, and not resumed yet */
	SRV_OP_WAITING,  /* for srv_op_resume() */
	SRV_OP_POSTED,   /* for the next turn of the loop */
	SRV_OP_PAUSED,   /* for the timer */
};

struct srv_op {
	struct rpc_call *call; /* to answer; NULL if there is none, or it has its answer */
	const struct rpc_call
			 *caller; /* for SRV_NEEDS_CALLER: the call, unless the owner sets it */
	struct sys_db    *db;     /* current in `start`, `done` and `finish`; NULL: closed */
	struct fault      fault;
	struct rpc_status status;
	enum srv_need     unmet; /* the need that has failed the operation, if one has */

	/* Only the runner writes these. */
	const struct srv_op_type *type;
	const struct srv_step    *step;
	enum srv_op_state         state;
	int                       early_result; /* of a step that was resumed inside `start` */
	uint64_t                  term;         /* 0 until a step has needed the leader */
	uint64_t                  deadline_ms;
	uint64_t                  pause_ms;
	struct loop_timer        *timer; /* made when first needed */
	struct srv_runner        *runner;
	struct srv_op            *next, **link;
};

/* Call it after setting host->stopping. It ends the pauses and the cancellable waits that need the server. */
void srv_runner_stop(struct srv_runner *runner);
/* Whether a step waits only for the next turn of the loop. It must get that while the modules exist. */
bool srv_runner_has_posted_steps(const struct srv_runner *runner);

/* ---- for the owner of an operation ---- */

/* A zeroed operation that reports through type->finish. NULL without memory. */
void *srv_op_new(struct srv_runner *runner, const struct srv_op_type *type, uint64_t time_ms);
/* One that answers a call, and has its deadline. Without memory it fails the call and returns NULL. */
void *srv_op_for_call(struct srv_runner *runner, const struct srv_op_type *type,
		      struct rpc_call *call);
/* Frees an operation that was not started and has no call. */
void srv_op_discard(struct srv_op *op);
/* Runs the steps up to the first wait, so those may borrow the request. op may be gone afterwards. */
void srv_op_start(struct srv_op *op);
/* Starts an operation without a call in a later turn of the loop. If this fails, op is discarded. */
int srv_op_post(struct srv_op *op);

/* ---- for steps; an int is the step's result ---- */

/* The time limit for a step's work: at least 1, as a limit of 0 often means none. */
uint64_t srv_op_time_left_ms(const struct srv_op *op);
/* Answers the call, which an operation must do before it succeeds. Further steps may follow. */
int srv_op_reply(struct srv_op *op, const ProtobufCMessage *resp);
/* Waits, unless `started`, the result of the function that starts the work, is an error. */
int srv_op_wait(int started);
/* The same for a change of the database. */
int srv_op_wait_for_commit(struct srv_op *op, int started);
/* Repeats the step after a pause. The step must need the server or the leader. */
int srv_op_repeat_after(struct srv_op *op, uint64_t pause_ms);
int srv_op_fail(struct srv_op *op, const struct rpc_status *status);
/* reason may be NULL. */
int srv_op_fail_daos(struct srv_op *op, int32_t status, const char *reason);
/* Fails as srv_db_status() says, so a lost leadership sends the client to the next leader. */
int srv_op_fail_db(struct srv_op *op, int err, const struct fault *f);

/* ---- for the work that a step waits for ---- */

/* op may be gone afterwards. */
void srv_op_resume(struct srv_op *op, const struct srv_outcome *outcome);
/* srv_op_resume() in the shapes of the usual callbacks. */
void srv_op_on_done(void *arg);
void srv_op_on_status(const struct rpc_status *failed, void *arg);
void srv_op_on_commit(int err, const struct fault *f, void *arg);
void srv_op_on_reply(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg);
void srv_op_on_engine(int err, const struct fault *f, ProtobufCMessage *resp, void *arg);
