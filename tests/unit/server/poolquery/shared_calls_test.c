/* How many calls a pool's readers cause, with a mocked clock and engine. */
#include "server/poolquery/shared_calls.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "common/der.h"
#include "mgmt/pool.pb-c.h"
#include "one_timer.h"

#define SPACE 1
#define MAP   30

static struct world {
	struct srv_shared_calls *shared;
	har_reply_cb             on_reply;
	void                    *calls[16];
	unsigned                 n_calls, n_released, n_served;
} w;

__typeof__(har_harness_call)       __wrap_har_harness_call;
__typeof__(har_call_cancel)        __wrap_har_call_cancel;
__typeof__(har_call_release_place) __wrap_har_call_release_place;

int
__wrap_har_harness_call(struct har_harness *h, enum drpc_mgmt_method method,
			const ProtobufCMessage *body, uint64_t timeout_ms, har_reply_cb cb,
			void *arg, struct har_call **ret)
{
	assert_true(w.n_calls < ARRAY_SIZE(w.calls));
	w.on_reply           = cb;
	w.calls[w.n_calls++] = arg;
	return 0;
}

void
__wrap_har_call_cancel(struct har_call *c)
{
}

void
__wrap_har_call_release_place(struct har_call *c)
{
	w.n_released++;
}

static int
setup(void **state)
{
	w                 = (struct world){0};
	mock_clock.now_ms = 1;
	return srv_shared_calls_new(NULL, NULL, &w.shared);
}

static int
teardown(void **state)
{
	srv_shared_calls_free(w.shared);
	return 0;
}

static void
on_served(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	w.n_served++;
}

static struct srv_call_waiter *
ask(uint64_t mask)
{
	Mgmt__PoolQueryReq      req    = MGMT__POOL_QUERY_REQ__INIT;
	struct srv_call_waiter *waiter = NULL;

	req.query_mask = mask;
	assert_int_equal(srv_shared_calls_join(w.shared, &req.base, on_served, NULL, &waiter), 0);
	advance(0);
	return waiter;
}

static void
answer(unsigned call, int32_t status)
{
	Mgmt__PoolQueryResp resp = MGMT__POOL_QUERY_RESP__INIT;
	uint8_t             body[64];

	resp.status = status;
	assert_true(call < w.n_calls);
	w.on_reply(0, NULL, body, mgmt__pool_query_resp__pack(&resp, body), w.calls[call]);
	advance(0);
}

static void
equal_requests_share_a_call_that_is_not_older(void **state)
{
	for (unsigned i = 0; i < 100; i++)
		ask(SPACE);
	ask(SPACE | MAP);
	assert_int_equal(w.n_calls, 1);
	answer(0, 0);
	assert_int_equal(w.n_served, 1);
	answer(1, 0);
	assert_int_equal(w.n_served, 100);
	answer(2, 0);
	assert_true(srv_shared_calls_are_idle(w.shared));
}

static void
callers_that_give_up_cause_no_further_calls(void **state)
{
	for (uint64_t i = 0; i < 290; i++) {
		srv_shared_calls_leave(w.shared, ask(SPACE | (i << 8)));
		advance(1000);
	}
	assert_int_equal(w.n_calls, 4);
	assert_int_equal(w.n_released, 4);
	ask(MAP);
	answer(4, 0);
	srv_shared_calls_set_epoch(w.shared, 1);
	ask(SPACE);
	answer(5, 0);
	assert_int_equal(w.n_served, 2);
}

static void
a_lost_call_is_overtaken(void **state)
{
	ask(MAP);
	ask(MAP);
	advance(4000);
	answer(1, 0);
	assert_int_equal(w.n_served, 2);
	ask(MAP);
	answer(0, -DER_TIMEDOUT);
	assert_int_equal(w.n_served, 2);
	answer(2, 0);
}

static void
silence_lasts_until_an_answer_or_a_change_of_ranks(void **state)
{
	ask(SPACE);
	advance(300000);
	answer(0, -DER_TIMEDOUT);
	ask(MAP);
	answer(1, 0);
	assert_int_equal(srv_shared_calls_silent_ms(w.shared, SRV_CALL_SPACE), 300000);
	srv_shared_calls_set_epoch(w.shared, 1);
	ask(SPACE);
	advance(5);
	assert_int_equal(srv_shared_calls_silent_ms(w.shared, SRV_CALL_SPACE), 5);
	answer(2, 0);
	assert_int_equal(srv_shared_calls_silent_ms(w.shared, SRV_CALL_SPACE), 0);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(equal_requests_share_a_call_that_is_not_older),
	    CASE(callers_that_give_up_cause_no_further_calls),
	    CASE(a_lost_call_is_overtaken),
	    CASE(silence_lasts_until_an_answer_or_a_change_of_ranks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
