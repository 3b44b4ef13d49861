/* The search for a pool's leader. The functions of call.c are replaced by mocked ranks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/client_private.h"

#define POOL        "11111111-1111-4111-8111-111111111111"
#define STALE_RANK  0
#define LEADER_RANK 1

static unsigned lookups;

/* The first lookup fails, and the second names the leader. */
static void
answer_lookup(const Eng__PoolFindReq *req, struct dae_answer *a)
{
	Eng__PoolFindResp resp   = ENG__POOL_FIND_RESP__INIT;
	uint32_t          rank   = LEADER_RANK;
	char              uuid[] = POOL;

	assert_string_equal(req->id, POOL);
	resp.status      = lookups++ == 0 ? -DER_UNREACH : 0;
	resp.uuid        = uuid;
	resp.svc_ranks   = &rank;
	resp.n_svc_ranks = 1;
	a->data          = malloc(eng__pool_find_resp__get_packed_size(&resp));
	assert_non_null(a->data);
	a->len = eng__pool_find_resp__pack(&resp, a->data);
}

int
dae_start(struct daos_kv_system *s, uint32_t rank, uint16_t opcode, const ProtobufCMessage *msg,
	  uint64_t timeout_ms, struct dae_answer **ret)
{
	struct dae_answer *a = calloc(1, sizeof(*a));

	assert_non_null(a);
	a->done = true;
	if (opcode == ENG__CLIENT_OPCODE__OPCODE_FIND)
		answer_lookup((const Eng__PoolFindReq *)msg, a);
	else if (rank != LEADER_RANK)
		a->status = -DER_NOTLEADER;
	*ret = a;
	return 0;
}

void
dae_wait(struct daos_kv_system *s, const struct dae_answer *a)
{
	assert_true(a->done);
}

struct dae_answer *
dae_answer_free(struct dae_answer *a)
{
	if (a != NULL)
		free(a->data);
	free(a);
	return NULL;
}

void
dae_look_up_rank(struct daos_kv_system *s, uint32_t rank)
{
	assert_in_range(rank, STALE_RANK, LEADER_RANK);
}

static void
on_tick(struct loop_timer *t, void *arg)
{
}

void
dae_pause(struct daos_kv_system *s, uint64_t ms)
{
	struct loop_timer *t;

	assert_int_equal(loop_timer_new(s->loop, on_tick, NULL, &t), 0);
	loop_timer_start(t, ms, 0);
	loop_run_once(s->loop, true);
	loop_timer_free(t);
}

static void
stale_service_ranks_are_looked_up_again(void **state)
{
	struct daos_kv_system  s   = {.timeout_ms = 60000, .search_ms = 15000};
	struct daos_kv_pool    p   = {.system = &s, .uuid = {POOL}};
	Eng__PoolDisconnectReq req = ENG__POOL_DISCONNECT_REQ__INIT;
	ProtobufCMessage      *resp;
	struct daos_kv_error   e;

	assert_int_equal(loop_new(&s.loop), 0);
	assert_int_equal(vec_push(&s.attach.ms_ranks, STALE_RANK), 0);
	assert_int_equal(vec_push(&p.svc_ranks, STALE_RANK), 0);
	assert_int_equal(dae_ask_pool(&p, ENG__POOL_METHOD__POOL_DISCONNECT, &req.base,
				      &eng__status_resp__descriptor, &resp, &e),
			 0);
	assert_int_equal(p.leader, LEADER_RANK);
	assert_int_equal(lookups, 2);
	protobuf_c_message_free_unpacked(resp, NULL);
	vec_fini(&p.svc_ranks);
	vec_fini(&s.attach.ms_ranks);
	loop_free(s.loop);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(stale_service_ranks_are_looked_up_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
