/* Each step of a destroy fails in turn. No storage is freed before the mark, and the record goes last. */
#include "common/der.h"
#include "server/pools/pool_private.h"

#include "../mocks.h"

#define MARKED "ListContainers PoolEvict mark"

enum failure {
	CANNOT_START,
	FAILS,
	ENGINE_REFUSES,  /* with daos_status */
	DATABASE_CLOSES, /* while the step succeeds */
};

struct scenario {
	const char  *step; /* that fails */
	enum failure failure;
	const char  *steps;
	const char  *error; /* NULL: the destroy succeeds */
	int32_t      daos_status;
};

static struct fixture {
	struct scenario         scenario;
	struct srv_destroy_opts opts;
	struct sys_pool         pool;
	size_t                  n_reachable;
	const char             *step; /* the latest, and its callback */
	srv_pool_cb             pool_cb;
	srv_engine_cb           engine_cb;
	sys_done_cb             db_cb;
	void (*located)(const struct srv_pool_location *found, void *arg);
	bool is_locked, are_ranks_down;
} f;

MOCK(bool, srv_db_is_elected, const struct srv_db *s)
{
	return !mock.is_not_leading;
}

MOCK(void, sys_db_info, const struct sys_db *db, struct rep_info *ret)
{
	*ret = (struct rep_info){.term = 1};
}

static bool
has_failure(enum failure failure)
{
	return str_eq(f.step, f.scenario.step) && f.scenario.failure == failure;
}

static void
close_database(void *arg)
{
	mock.is_closed = true;
}

static int
start_step(const char *name, loop_fn answer, void *arg)
{
	assert_true(f.is_locked);
	note_step(name);
	f.step = name;
	if (has_failure(DATABASE_CLOSES))
		assert_int_equal(loop_post(NULL, close_database, NULL), 0);
	return has_failure(CANNOT_START) ? -EIO : loop_post(NULL, answer, arg);
}

static void
pool_answers(void *arg)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;
	Mgmt__ListContResp                           resp   = MGMT__LIST_CONT_RESP__INIT;

	if (has_failure(FAILS))
		rpc_status_set(&status, RPC_UNKNOWN, "%s", strerror(EIO));
	if (has_failure(ENGINE_REFUSES))
		rpc_status_from_daos(&status, f.scenario.daos_status);
	f.pool_cb(status.code != RPC_OK ? &status : NULL, &resp.base, arg);
}

static void
engine_answers(void *arg)
{
	Mgmt__PoolDestroyResp resp = MGMT__POOL_DESTROY_RESP__INIT;

	resp.status = has_failure(ENGINE_REFUSES) ? f.scenario.daos_status : 0;
	f.engine_cb(has_failure(FAILS) ? -EIO : 0, NULL, &resp.base, arg);
}

static void
database_answers(void *arg)
{
	f.db_cb(has_failure(FAILS) ? -EIO : 0, NULL, arg);
}

static void
hosts_answer(void *arg)
{
	struct srv_pool_location found = {0};

	if (!has_failure(FAILS))
		assert_int_equal(rank_set_add(&found.ranks, 0), 0);
	f.located(&found, arg);
	rank_set_fini(&found.ranks);
}

MOCK(int, srv_pool_call, struct srv_pools *s, const struct srv_pool_opts *o, struct rpc_status *ret)
{
	int r = start_step(o->method, pool_answers, o->arg);

	f.pool_cb = o->cb;
	if (r < 0)
		rpc_status_set(ret, RPC_UNKNOWN, "%s", strerror(-r));
	return r;
}

MOCK(int, srv_engine_call, struct srv_pools *s, enum drpc_mgmt_method method,
     const ProtobufCMessage *req, const ProtobufCMessageDescriptor *resp, uint64_t time_ms,
     srv_engine_cb cb, void *arg, struct srv_engine_request **ret)
{
	assert_int_equal(method, DRPC_MGMT_POOL_DESTROY);
	f.engine_cb = cb;
	return start_step("free", engine_answers, arg);
}

MOCK(int, sys_db_pool_update, struct sys_db *db, const struct uuid *uuid,
     const struct sys_pool_change *c, sys_done_cb cb, void *arg)
{
	assert_true(c->set_state && c->state == SYS_POOL_DESTROYING);
	f.db_cb = cb;
	return start_step("mark", database_answers, arg);
}

MOCK(int, srv_pool_note_left, struct srv_pools *s, const struct uuid *pool, const char *ranks,
     sys_done_cb cb, void *arg)
{
	f.db_cb = cb;
	return start_step("note", database_answers, arg) ?: 1;
}

MOCK(int, sys_db_pool_remove, struct sys_db *db, const struct uuid *uuid, sys_done_cb cb, void *arg)
{
	f.db_cb = cb;
	return start_step("remove", database_answers, arg);
}

MOCK(const struct sys_pool *, sys_db_pool, const struct sys_db *db, const struct uuid *uuid)
{
	assert_non_null(db);
	return f.opts.unlisted ? NULL : &f.pool;
}

MOCK(size_t, srv_pool_reachable, const struct srv_pools *s, struct sys_group_member *ret)
{
	return f.n_reachable;
}

MOCK(int, srv_pool_absent, const struct srv_pools *s, const struct rank_set *shards,
     const struct rank_set *asked, char **ret)
{
	*ret = strdup("1-3");
	return 0;
}

MOCK(int, srv_pool_lock, struct srv_pools *s, const struct uuid *pool, struct fault *why)
{
	if (f.is_locked)
		return -EBUSY;
	f.is_locked = true;
	return 0;
}

MOCK(void, srv_pool_unlock, struct srv_pools *s, const struct uuid *pool)
{
	f.is_locked = false;
}

MOCK(void, srv_db_status, const struct srv_db *s, int err, const struct fault *why,
     struct rpc_status *ret)
{
	rpc_status_set(ret, RPC_UNKNOWN, "%s", err == -ECANCELED ? "no leader" : strerror(-err));
}

static int
locate(const struct uuid *pool, void (*cb)(const struct srv_pool_location *found, void *arg),
       void *cb_arg, void *arg)
{
	f.located = cb;
	return start_step("locate", hosts_answer, cb_arg);
}

static void
on_destroyed(const struct rpc_status *failed, void *arg)
{
	struct rpc_call *call = arg;

	if (failed != NULL)
		rpc_call_fail(call, failed);
	else
		call->has_replied = true;
}

static int
setup(void **state)
{
	f = (struct fixture){.opts        = {.sys = "", .cb = on_destroyed},
			     .pool.state  = SYS_POOL_READY,
			     .n_reachable = 1};
	return 0;
}

/* A second destroy meanwhile is refused, and leaves the lock alone. */
static void
run(const struct scenario *scenarios, size_t n)
{
	struct srv_host   host   = {0};
	struct srv_runner runner = {.host = &host};
	struct srv_pools  s      = {.host = &host, .runner = &runner, .locate = locate};

	for (size_t i = 0; i < n; i++) {
		_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;
		struct rpc_call                              call   = {0};

		mock_reset();
		for (size_t k = 0; f.are_ranks_down && k < MOCK_HOSTS; k++)
			mock.members[k].state = SYS_MEMBER_STOPPED;
		f.scenario = scenarios[i];
		f.opts.arg = &call;
		assert_int_equal(srv_pool_destroy(&s, &f.opts, &status), 0);
		assert_int_equal(srv_pool_destroy(&s, &f.opts, &status), -EBUSY);
		run_loop();
		f.opts.arg = NULL;
		assert_steps(f.scenario.steps);
		assert_false(f.is_locked);
		assert_int_equal(call.has_replied, f.scenario.error == NULL);
		if (f.scenario.error != NULL)
			assert_failed(&call, f.scenario.error);
	}
}

static void
a_step_that_fails_is_the_last(void **state)
{
	static const char *const             steps[] = {"ListContainers", "PoolEvict", "mark",
							"free",           "note",      "remove"};
	_cleanup_(strbuf_fini) struct strbuf done    = STRBUF_INIT;

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		bool is_last = i + 1 == ARRAY_SIZE(steps);

		strbuf_addf(&done, "%s%s", i > 0 ? " " : "", steps[i]);
		run(&(struct scenario){steps[i], CANNOT_START, done.s, strerror(EIO), 0}, 1);
		run(&(struct scenario){steps[i], FAILS, done.s, strerror(EIO), 0}, 1);
		run(&(struct scenario){steps[i], DATABASE_CLOSES, done.s,
				       is_last ? NULL : "no leader", 0},
		    1);
	}
}

static void
an_error_of_the_engine_keeps_the_record(void **state)
{
	static const struct scenario scenarios[] = {
	    {"ListContainers", ENGINE_REFUSES, "ListContainers", "POOL_MISSING", -DER_NOTREPLICA},
	    {"PoolEvict", ENGINE_REFUSES, "ListContainers PoolEvict", "DER_BUSY", -DER_BUSY},
	    {"PoolEvict", ENGINE_REFUSES, "ListContainers PoolEvict", "DER_NO_SERVICE",
	     -DER_NO_SERVICE},
	    /* The pool may refuse connections by now. */
	    {"PoolEvict", ENGINE_REFUSES, MARKED, "DER_TIMEDOUT", -DER_TIMEDOUT},
	    {"free", ENGINE_REFUSES, MARKED " free", "DER_TIMEDOUT", -DER_TIMEDOUT},
	};

	run(scenarios, ARRAY_SIZE(scenarios));
}

static void
a_pool_without_space_is_destroyed_at_once(void **state)
{
	run(&(struct scenario){"PoolEvict", ENGINE_REFUSES, MARKED " free note remove", NULL,
			       -DER_NOSPACE},
	    1);
}

static void
force_overrides_only_the_eviction(void **state)
{
	static const struct scenario scenarios[] = {
	    {"ListContainers", FAILS, "ListContainers", "Input/output error", 0},
	    {"PoolEvict", CANNOT_START, MARKED " free note remove", NULL, 0},
	    {"PoolEvict", ENGINE_REFUSES, MARKED " free note remove", NULL, -DER_BUSY},
	    {"mark", FAILS, MARKED, "Input/output error", 0},
	    {"free", FAILS, MARKED " free", "Input/output error", 0},
	};

	f.opts.force = true;
	run(scenarios, ARRAY_SIZE(scenarios));
}

static void
an_interrupted_destroy_continues_only_with_a_reachable_rank(void **state)
{
	f.pool.state = SYS_POOL_DESTROYING;
	run(&(struct scenario){.step = "", .steps = "free note remove"}, 1);
	f.n_reachable = 0;
	/* The ranks are recorded as joined, so the client repeats the request. */
	run(&(struct scenario){.step = "", .steps = "", .error = "DER_AGAIN"}, 1);
	f.are_ranks_down = true;
	run(&(struct scenario){.step = "", .steps = "", .error = SRV_TEXT_EMPTY_GROUP}, 1);
}

static void
an_unfinished_pool_of_a_restored_database_needs_recursive(void **state)
{
	f.pool       = (struct sys_pool){.state = SYS_POOL_DESTROYING, .creator = SYS_POOL_HELD};
	f.opts.force = true;
	run(&(struct scenario){.step = "", .steps = "", .error = "may hold data"}, 1);
	f.opts.recursive = true;
	run(&(struct scenario){.step = "", .steps = "mark free note remove"}, 1);
}

static void
a_pool_without_a_record_is_freed_only_if_the_leader_finds_it(void **state)
{
	static const struct scenario scenarios[] = {
	    {"locate", CANNOT_START, "locate", "Input/output error", 0},
	    {"locate", FAILS, "locate", "unable to find pool", 0},
	    {"locate", DATABASE_CLOSES, "locate", "no leader", 0},
	    {.step = "", .steps = "locate free note locate"},
	};

	f.opts.unlisted = true;
	run(scenarios, ARRAY_SIZE(scenarios));
}

#define CASE(name) cmocka_unit_test_setup(name, setup)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(a_step_that_fails_is_the_last),
	    CASE(a_pool_without_space_is_destroyed_at_once),
	    CASE(an_error_of_the_engine_keeps_the_record),
	    CASE(force_overrides_only_the_eviction),
	    CASE(an_interrupted_destroy_continues_only_with_a_reachable_rank),
	    CASE(an_unfinished_pool_of_a_restored_database_needs_recursive),
	    CASE(a_pool_without_a_record_is_freed_only_if_the_leader_finds_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
