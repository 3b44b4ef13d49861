/* Which pool is asked next, and who gets its answer, with a mocked clock and engine. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "one_timer.h"
#include "server/poolquery/poolquery_private.h"

#define POOLS   100
#define PLACES  32
#define TIME_MS 8000

struct sent {
	unsigned     pool;
	uint64_t     time_ms;
	har_reply_cb cb;
	void        *arg;
	bool         has_ended;
};

static struct world {
	struct srv_host       host;
	struct srv_poolquery  s;
	struct srv_known_pool pools[POOLS];
	struct sent           sent[4 * POOLS];
	unsigned              n_sent, n_answers, n_failures;
} w;

__typeof__(srv_known_pool_get)          __wrap_srv_known_pool_get;
__typeof__(srv_read_send)               __wrap_srv_read_send;
__typeof__(srv_sent_read_cancel)        __wrap_srv_sent_read_cancel;
__typeof__(srv_sent_read_release_place) __wrap_srv_sent_read_release_place;

/* The first digits of a UUID are the pool's number. */
static unsigned
number_of(const char *uuid)
{
	return (unsigned)(uuid[0] - '0') * 10 + (unsigned)(uuid[1] - '0');
}

struct srv_known_pool *
__wrap_srv_known_pool_get(struct srv_poolquery *s, const struct uuid *uuid)
{
	return &w.pools[number_of(uuid->s)];
}

int
__wrap_srv_read_send(struct srv_poolquery *s, const ProtobufCMessage *req, uint64_t time_ms,
		     har_reply_cb cb, void *arg, struct srv_sent_read **ret)
{
	assert_true(w.n_sent < ARRAY_SIZE(w.sent));
	w.sent[w.n_sent] =
	    (struct sent){number_of(((const Mgmt__PoolQueryReq *)req)->id), time_ms, cb, arg};
	*ret = (struct srv_sent_read *)&w.sent[w.n_sent++];
	return 0;
}

void
__wrap_srv_sent_read_cancel(struct srv_sent_read *r)
{
	if (r != NULL)
		((struct sent *)r)->has_ended = true;
}

void
__wrap_srv_sent_read_release_place(struct srv_sent_read *r)
{
}

static int
setup(void **state)
{
	memset(&w, 0, sizeof(w));
	mock_clock.now_ms = 1000;
	w.s.deps.host     = &w.host;
	for (unsigned i = 0; i < POOLS; i++) {
		w.pools[i].owner = &w.s;
		assert_int_equal(vec_push(&w.s.known, &w.pools[i]), 0);
	}
	return srv_scheduler_init(&w.s);
}

static int
teardown(void **state)
{
	srv_scheduler_fini(&w.s);
	for (unsigned i = 0; i < POOLS; i++) {
		assert_int_equal(w.pools[i].n_reads, 0);
		srv_stored_answer_fini(&w.pools[i].answers[SRV_CALL_MAP]);
	}
	vec_fini(&w.s.known);
	return 0;
}

static void
on_served(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	++*(err == 0 ? &w.n_answers : &w.n_failures);
}

static struct srv_pool_read *
ask_since(unsigned pool, enum srv_asker asker, uint64_t since_ms)
{
	Mgmt__PoolQueryReq    req  = MGMT__POOL_QUERY_REQ__INIT;
	struct srv_read_opts  opts = {asker, since_ms, TIME_MS, .cb = on_served};
	struct srv_pool_read *read;
	char                  id[UUID_TEXT_LEN + 1];

	(void)snprintf(id, sizeof(id), "%02u000000-0000-0000-0000-000000000001", pool % POOLS);
	req.id = id;
	assert_int_equal(srv_pool_read_with(&w.s, &req.base, &opts, &read), 0);
	return read;
}

static struct srv_pool_read *
ask(unsigned pool, enum srv_asker asker)
{
	return ask_since(pool, asker, mock_clock.now_ms);
}

static void
ask_all(enum srv_asker asker)
{
	for (unsigned pool = 0; pool < POOLS; pool++)
		ask(pool, asker);
}

static void
end_call(unsigned call, int err)
{
	assert_true(call < w.n_sent);
	assert_false(w.sent[call].has_ended);
	w.sent[call].has_ended = true;
	w.sent[call].cb(err, &(struct fault)FAULT_INIT, "", 0, w.sent[call].arg);
	advance(1);
}

static void
answer_all(void)
{
	advance(0);
	for (unsigned call = 0; call < w.n_sent; call++)
		if (!w.sent[call].has_ended)
			end_call(call, 0);
}

static void
a_pool_that_is_asked_again_waits_for_all_others(void **state)
{
	ask_all(SRV_ASKER_MAINTENANCE);
	advance(0);
	assert_int_equal(w.n_sent, PLACES);
	end_call(0, 0);
	ask(0, SRV_ASKER_MAINTENANCE);
	answer_all();
	assert_int_equal(w.n_sent, POOLS + 1);
	for (unsigned call = 0; call < w.n_sent; call++)
		assert_int_equal(w.sent[call].pool, call % POOLS);
}

static void
a_command_does_not_wait_for_a_pass_over_all_pools(void **state)
{
	ask_all(SRV_ASKER_REFRESH);
	advance(1);
	ask(POOLS - 1, SRV_ASKER_COMMAND);
	advance(0);
	assert_int_equal(w.n_sent, PLACES + 1);
	assert_int_equal(w.sent[PLACES].pool, POOLS - 1);
}

static void
all_who_wait_share_one_answer(void **state)
{
	ask_all(SRV_ASKER_REFRESH);
	ask_all(SRV_ASKER_MAINTENANCE);
	ask_all(SRV_ASKER_COMMAND);
	answer_all();
	assert_int_equal(w.n_sent, POOLS);
	assert_int_equal(w.n_answers, 3 * POOLS);
}

static void
no_answer_is_older_than_its_question(void **state)
{
	ask(0, SRV_ASKER_HEALTH);
	advance(0);
	ask(0, SRV_ASKER_REFRESH); /* in the same millisecond */
	end_call(0, 0);
	assert_int_equal(w.n_answers, 1);
	end_call(1, 0);
	assert_int_equal(w.n_answers, 2);
}

static void
a_stored_answer_serves_until_the_pool_is_changed(void **state)
{
	uint64_t before_ms = mock_clock.now_ms - 1;

	ask(0, SRV_ASKER_HEALTH);
	answer_all();
	ask_since(0, SRV_ASKER_MAINTENANCE, before_ms);
	advance(0);
	assert_int_equal(w.n_answers, 2);
	assert_int_equal(w.n_sent, 1);

	w.pools[0].changed_ms = mock_clock.now_ms;
	ask_since(0, SRV_ASKER_MAINTENANCE, before_ms);
	advance(0);
	assert_int_equal(w.n_sent, 2);
}

static void
a_read_goes_on_when_the_one_that_it_follows_ends(void **state)
{
	struct srv_pool_read *first = ask(0, SRV_ASKER_HEALTH);

	ask(0, SRV_ASKER_HEALTH);
	ask(0, SRV_ASKER_HEALTH);
	advance(0);
	srv_pool_read_cancel(first);
	advance(0);
	end_call(1, -ETIMEDOUT);
	end_call(2, 0);
	assert_int_equal(w.n_failures, 1);
	assert_int_equal(w.n_answers, 1);
}

static void
silent_pools_make_room_and_use_up_no_time_of_others(void **state)
{
	ask_all(SRV_ASKER_REFRESH);
	advance(0);
	for (unsigned round = 1; round * PLACES < POOLS; round++) {
		assert_int_equal(w.n_sent, round * PLACES);
		advance(SRV_CALL_OVERDUE_MS);
	}
	assert_int_equal(w.n_sent, POOLS);
	assert_int_equal(w.sent[POOLS - 1].time_ms, TIME_MS);
	assert_int_equal(w.n_failures, 0);
}

int
main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
	    TEST(a_pool_that_is_asked_again_waits_for_all_others),
	    TEST(a_command_does_not_wait_for_a_pass_over_all_pools),
	    TEST(all_who_wait_share_one_answer),
	    TEST(no_answer_is_older_than_its_question),
	    TEST(a_stored_answer_serves_until_the_pool_is_changed),
	    TEST(a_read_goes_on_when_the_one_that_it_follows_ends),
	    TEST(silent_pools_make_room_and_use_up_no_time_of_others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
