/*
 * Interrupts operations at every step: by a shutdown, a loss of leadership, a later term, a closed
 * database, a caller that goes away, and the deadline. There must be exactly one reply, it must never
 * claim what was not done, and nothing may leak.
 * Link with sweep_wraps of tests/unit/meson.build.
 *
 * It runs a scenario undisturbed, and then again with each interruption before each of its events. An
 * event is a callback of the mocked loop, so these are all the moments at which anything can interfere.
 * Work that is pending at that moment succeeds in one run, and fails in another.
 */
#pragma once

#include "alloc_fault.h"
#include "common/log.h"
#include "server/host/host.h"
#include "server/operation/operation.h"

#include "../mocks.h"

#define EVENTS_MAX 200
#define STEPS_MAX  24
#define NOT_LEADER "not the leader"

enum interruption {
	UNDISTURBED,
	SHUTDOWN,
	LEADERSHIP_LOST,
	ELECTED_AGAIN,
	DATABASE_CLOSED,
	CALLER_GONE,
	DEADLINE_PASSED,
	_INTERRUPTION_MAX
};

static const char *const interruption_names[] = {
    [UNDISTURBED]     = "no interruption",
    [SHUTDOWN]        = "a shutdown",
    [LEADERSHIP_LOST] = "a loss of leadership",
    [DATABASE_CLOSED] = "a closed database",
    [ELECTED_AGAIN]   = "a later term as the leader",
    [CALLER_GONE]     = "a caller that goes away",
    [DEADLINE_PASSED] = "the deadline",
};

struct scenario {
	const char *name;
	/* Sets up its module, and passes world.call to the handler. */
	void (*start)(void);
	/* Checks the module's invariants after each run, and frees the module. */
	void (*end)(void);
	/* What note_step() gets in the undisturbed run. A reply of success claims all of it. */
	const char *effects;
	/* Part of the error of the undisturbed run; NULL: it succeeds. */
	const char *error;
	/* For a reply that can report failures of its parts: whether world.call has none. */
	bool (*is_success)(void);
	/* Part of an error by which it reports a lost leadership or database, besides NOT_LEADER. */
	const char *leader_error;
	/* Nobody waits for its result, so only `end` can check an interrupted run. */
	bool has_no_reply;
};

static struct world {
	struct srv_host   host;
	struct cfg_server cfg;
	struct srv_runner runner;
	struct rpc_call   call;
	loop_fn           on_cancel;
	void             *on_cancel_arg;
	bool              is_elected;
	bool              is_abandoned;
	enum interruption interruption; /* that has happened */
	bool              fails_pending_work;
	const void       *leading_ops[16]; /* that have needed the leader in the first term */
	size_t            n_leading_ops;
	char              run[200]; /* for the report of a failure */
} world;

#define check(condition)                                                                           \
	do {                                                                                       \
		if (!(condition))                                                                  \
			fail_msg("%s: %s is false; effects \"%s\", error \"%s\"", world.run,       \
				 #condition, mock.steps, world.call.error);                        \
	} while (0)

/* ---- how pending work ends; for the mocks ---- */

static inline int
commit_start_error(const struct sys_db *db)
{
	check(db != NULL && !mock.is_closed);
	return world.is_elected ? 0 : -EAGAIN;
}

static inline int
commit_error(void)
{
	if (!world.fails_pending_work)
		return 0;
	if (world.interruption == DEADLINE_PASSED)
		return -ETIMEDOUT;
	return world.is_elected && !world.host.stopping ? 0 : -ECANCELED;
}

/* Of a request to an engine or to another host. */
static inline int
request_error(void)
{
	if (!world.fails_pending_work)
		return 0;
	if (world.interruption == DEADLINE_PASSED)
		return -ETIMEDOUT;
	return world.host.stopping ? -ECONNRESET : 0;
}

/* ---- the log, the caller and the leadership ---- */

MOCK(enum log_level, log_get_level, void)
{
	return LOG_LEVEL_TRACE; /* so that the arguments of every line are evaluated */
}

MOCK(void, log_write, enum log_level level, const char *file, int line, const char *fmt, ...)
{
}

MOCK(void, rpc_call_on_cancel, struct rpc_call *c, loop_fn cb, void *arg)
{
	if (c != &world.call)
		return;
	world.on_cancel     = cb;
	world.on_cancel_arg = arg;
}

MOCK(bool, srv_call_is_abandoned, const struct rpc_call *c)
{
	check(!c->has_replied && !c->has_failed); /* a real call would be freed */
	return c == &world.call && world.is_abandoned;
}

MOCK(bool, srv_db_is_elected, const struct srv_db *s)
{
	return world.is_elected;
}

MOCK(bool, srv_db_is_leading, const struct srv_db *s)
{
	return world.is_elected;
}

MOCK(void, sys_db_info, const struct sys_db *db, struct rep_info *ret)
{
	check(db != NULL);
	*ret = (struct rep_info){
	    .term = world.is_elected && world.interruption != ELECTED_AGAIN ? 1 : 2};
}

MOCK(void, srv_db_status, const struct srv_db *s, int err, const struct fault *f,
     struct rpc_status *ret)
{
	struct fault why = f != NULL ? *f : (struct fault)FAULT_INIT;

	if (err != -EAGAIN && err != -ECANCELED && err != -ESHUTDOWN) {
		srv_error_status(err, &why, ret);
		return;
	}
	rpc_status_set(ret, RPC_INTERNAL, NOT_LEADER);
	ret->detail = RPC_DETAIL_NOT_LEADER;
}

MOCK(void, srv_call_fail_db, const struct srv_db *s, struct rpc_call *c, int err,
     const struct fault *f)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;

	srv_db_status(s, err, f, &status);
	rpc_call_fail(c, &status);
}

/* ---- which steps the scenarios reach ---- */

/* The runner gets a copy of each table, whose steps note that they have run. */
static struct traced_type {
	struct srv_op_type        copy;
	const struct srv_op_type *real;
	struct srv_step           steps[STEPS_MAX];
	bool                      has_run[STEPS_MAX];
} traced_types[48];

/* An operation that has acted as the leader must not do so again in a later term. */
static void
check_term(const struct srv_op *op)
{
	bool has_led = false;

	for (size_t i = 0; i < world.n_leading_ops; i++)
		has_led |= world.leading_ops[i] == op;
	if (world.interruption == ELECTED_AGAIN) {
		check(!has_led || (op->step->needs & (SRV_NEEDS_LEADER | SRV_NEEDS_DATABASE)) == 0);
	} else if (!has_led && (op->step->needs & SRV_NEEDS_LEADER)) {
		check(world.n_leading_ops < ARRAY_SIZE(world.leading_ops));
		world.leading_ops[world.n_leading_ops++] = op;
	}
}

/* A new operation can have the address of one that has ended. */
static void *
forget_address(void *op)
{
	for (size_t i = 0; i < world.n_leading_ops; i++)
		if (world.leading_ops[i] == op)
			world.leading_ops[i] = NULL;
	return op;
}

static int
traced_start(void *arg)
{
	struct srv_op      *op = arg;
	struct traced_type *t  = traced_types;

	while (&t->copy != op->type)
		t++;
	t->has_run[op->step - t->steps] = true;
	check_term(op);
	return t->real->steps[op->step - t->steps].start(op);
}

static const struct srv_op_type *
trace(const struct srv_op_type *type)
{
	struct traced_type *t = traced_types;

	while (t->real != NULL && t->real != type)
		t++;
	check(t + 1 < traced_types + ARRAY_SIZE(traced_types) && type->n_steps <= STEPS_MAX);
	t->real       = type;
	t->copy       = *type;
	t->copy.steps = t->steps;
	for (size_t i = 0; i < type->n_steps; i++) {
		t->steps[i]       = type->steps[i];
		t->steps[i].start = traced_start;
	}
	return &t->copy;
}

__typeof__(srv_op_new)      __real_srv_op_new;
__typeof__(srv_op_for_call) __real_srv_op_for_call;

MOCK(void *, srv_op_new, struct srv_runner *runner, const struct srv_op_type *type,
     uint64_t time_ms)
{
	return forget_address(__real_srv_op_new(runner, trace(type), time_ms));
}

MOCK(void *, srv_op_for_call, struct srv_runner *runner, const struct srv_op_type *type,
     struct rpc_call *call)
{
	return forget_address(__real_srv_op_for_call(runner, trace(type), call));
}

static void
the_scenarios_reach_every_step(void **state)
{
	assert_non_null(traced_types[0].real);
	for (const struct traced_type *t = traced_types; t->real != NULL; t++)
		for (size_t i = 0; i < t->copy.n_steps; i++)
			if (!t->has_run[i])
				fail_msg("no scenario reaches \"%s\" of %s", t->steps[i].name,
					 t->copy.name);
}

/* ---- one run ---- */

static void
cancel_call(void)
{
	world.is_abandoned = true;
	if (world.on_cancel != NULL && !world.call.has_replied && !world.call.has_failed)
		world.on_cancel(world.on_cancel_arg);
}

static void
interrupt(enum interruption how)
{
	world.interruption = how;
	switch (how) {
	case SHUTDOWN:
		world.host.stopping = true;
		mock.is_not_leading = true;
		srv_runner_stop(&world.runner);
		break;
	case DATABASE_CLOSED:
	case LEADERSHIP_LOST:
		mock.is_closed |= how == DATABASE_CLOSED;
		mock.is_not_leading = true;
		world.is_elected    = false;
		break;
	case DEADLINE_PASSED:
		world.is_abandoned = true;
		advance_clock(srv_call_time_ms(&world.call));
		cancel_call();
		break;
	case CALLER_GONE:
		cancel_call();
		break;
	default:
		break;
	}
}

/* Returns false if nothing is left to happen. A shutdown waits for no timer. */
static bool
run_one_event(void)
{
	uint64_t due_ms = UINT64_MAX;

	if (mock.n_run < mock.n_posted) {
		struct posted event = mock.posted[mock.n_run++];

		event.fn(event.arg);
		return true;
	}
	for (size_t i = 0; i < mock.n_timers; i++)
		if (mock.timers[i].due_ms != 0)
			due_ms = MIN(due_ms, mock.timers[i].due_ms);
	if (due_ms == UINT64_MAX || world.runner.ops == NULL || world.host.stopping)
		return false;
	advance_clock(due_ms - mock.now_ms);
	return true;
}

static bool
has_error(const char *part)
{
	return part != NULL && strstr(world.call.error, part) != NULL;
}

/* The mocked call itself refuses a second reply. */
static void
check_reply(const struct scenario *s)
{
	bool claims_success = world.call.has_replied && (s->is_success == NULL || s->is_success());

	check(world.call.has_replied || world.call.has_failed);
	if (claims_success)
		check(s->error == NULL && str_eq(mock.steps, s->effects));
	if (world.interruption == UNDISTURBED)
		check((claims_success || has_error(s->error)) && str_eq(mock.steps, s->effects));
	if (!world.call.has_failed || has_error(s->error))
		return;
	/* A client that repeats a destroy takes this error for success. */
	check(!has_error("unable to find pool"));
	if (world.interruption == LEADERSHIP_LOST || world.interruption == ELECTED_AGAIN ||
	    world.interruption == DATABASE_CLOSED)
		check(has_error(NOT_LEADER) || has_error(s->leader_error));
	if (has_error(strerror(ETIMEDOUT)))
		check(has_error("waiting to "));
}

/* Returns the number of events. */
static size_t
run_scenario(const struct scenario *s, enum interruption how, size_t at, bool fails_pending_work)
{
	size_t n = 0;

	mock_reset();
	world = (struct world){.host.cfg           = &world.cfg,
			       .cfg.name           = TEXT("daos_server"),
			       .runner.host        = &world.host,
			       .is_elected         = true,
			       .fails_pending_work = fails_pending_work};
	(void)snprintf(world.run, sizeof(world.run), "%s before event %zu, pending work %s",
		       interruption_names[how], at, fails_pending_work ? "fails" : "succeeds");
	s->start();
	for (;; n++) {
		if (n == at)
			interrupt(how);
		if (!run_one_event())
			break;
		check(n < EVENTS_MAX);
	}
	check(world.runner.ops == NULL);
	if (!s->has_no_reply)
		check_reply(s);
	else if (how == UNDISTURBED)
		check(str_eq(mock.steps, s->effects));
	s->end();
	for (size_t i = 0; i < mock.n_timers; i++)
		check(mock.timers[i].cb == NULL);
	return n;
}

/* Under a sanitizer no allocation is counted here, and the sanitizer reports leaks. */
static void
sweep(void **state)
{
	const struct scenario *s = *state;
	size_t                 n = run_scenario(s, UNDISTURBED, 0, false);

	check(n > 0);
	for (int how = SHUTDOWN; how < _INTERRUPTION_MAX; how++) {
		for (size_t at = 0; at < n; at++) {
			alloc_fault_begin(0);
			(void)run_scenario(s, how, at, false);
			(void)run_scenario(s, how, at, true);
			check(alloc_fault_end() == 0);
		}
	}
}

/* For main(). */
static int
sweep_all(struct scenario *scenarios, size_t n)
{
	_cleanup_(freep) struct CMUnitTest *tests = calloc(n + 1, sizeof(*tests));

	if (tests == NULL)
		return 1;
	for (size_t i = 0; i < n; i++)
		tests[i] =
		    (struct CMUnitTest){scenarios[i].name, sweep, .initial_state = &scenarios[i]};
	tests[n] = (struct CMUnitTest)cmocka_unit_test(the_scenarios_reach_every_step);
	return _cmocka_run_group_tests("tests", tests, n + 1, NULL, NULL);
}
