/* Compressed responses: who gets them, and what a client does with a bad one. */
#include "rpc/gzip_private.h"
#include "rpc/server_private.h"
#include "rpc_fixture.h"

#define TEXT_BYTES 100000

static char *
long_text(void)
{
	char *text = calloc(1, TEXT_BYTES + 1);

	for (size_t i = 0; i < TEXT_BYTES; i++)
		text[i] = (char)('a' + i % 7);
	return text;
}

/* Returns the length of the response on the wire. */
static size_t
ask(enum sec_component component, size_t max_bytes, const char *text, struct fixture_reply *r)
{
	Mgmt__SystemEraseReq    req     = MGMT__SYSTEM_ERASE_REQ__INIT;
	Mgmt__SystemEraseResp   resp    = MGMT__SYSTEM_ERASE_RESP__INIT;
	Shared__RankResult      result  = SHARED__RANK_RESULT__INIT;
	Shared__RankResult     *results = &result;
	struct fixture          f       = {0};
	struct rpc_channel_opts opts;
	struct rpc_encoded     *encoded;
	size_t                  len;

	result.msg     = (char *)text;
	resp.results   = &results;
	resp.n_results = 1;
	encoded        = rpc_encoded_new(&resp.base);
	fixture_start(&f, 0, false, NULL);
	opts                   = fixture_channel_opts(&f);
	opts.component         = component;
	opts.max_message_bytes = max_bytes;
	assert_int_equal(rpc_channel_new(f.io, &opts, &f.ch), 0);
	fixture_start_call(&f, f.ch, "SystemErase", &req.base, FIXTURE_WAIT_MS, r, NULL);
	while (f.held == NULL && r->n == 0)
		loop_run_once(f.loop, true);
	assert_int_equal(r->n, 0);
	rpc_call_reply_encoded(f.held, encoded);
	len    = f.held != NULL ? f.held->resp->len : 0;
	f.held = NULL;
	(void)rpc_encoded_unref(encoded);
	fixture_wait(&f, &r->n, 1);
	fixture_stop(&f);
	return len;
}

static void
only_an_agent_gets_a_large_response_compressed(void **state)
{
	_cleanup_(freep) char *text = long_text();
	struct fixture_reply   r[3] = {0};

	assert_in_range(ask(SEC_COMPONENT_AGENT, 0, text, &r[0]), 1, TEXT_BYTES / 10);
	assert_true(ask(SEC_COMPONENT_ADMIN, 0, text, &r[1]) > TEXT_BYTES);
	assert_true(ask(SEC_COMPONENT_AGENT, 0, text + TEXT_BYTES - 1000, &r[2]) > 1000);
	for (size_t i = 0; i < ARRAY_SIZE(r); i++) {
		assert_int_equal(r[i].status.code, RPC_OK);
		fixture_reply_fini(&r[i]);
	}
}

static void
the_message_limit_applies_after_decompression(void **state)
{
	_cleanup_(freep) char *text = long_text();
	struct fixture_reply   r    = {0};

	assert_in_range(ask(SEC_COMPONENT_AGENT, TEXT_BYTES / 2, text, &r), 1, TEXT_BYTES / 10);
	assert_int_equal(r.status.code, RPC_RESOURCE_EXHAUSTED);
	fixture_reply_fini(&r);
}

static int
gunzip(const uint8_t *data, size_t len, const char *expected)
{
	struct rpc_body body = {.data = malloc(len + 1), .len = len};
	int             r;

	memcpy(body.data, data, len);
	r = rpc_gunzip_body(&body, 2 * TEXT_BYTES);
	if (r == 0) {
		assert_int_equal(body.len, TEXT_BYTES - RPC_FRAME_PREFIX);
		assert_memory_equal(body.data, expected + RPC_FRAME_PREFIX, body.len);
	}
	rpc_body_fini(&body);
	return r;
}

static void
damage_never_yields_another_message(void **state)
{
	_cleanup_(freep) char    *text    = long_text();
	size_t                    len     = 0;
	_cleanup_(freep) uint8_t *message = rpc_gzip_message((uint8_t *)text, TEXT_BYTES, &len);
	uint8_t                  *data    = message + RPC_FRAME_PREFIX;

	len -= RPC_FRAME_PREFIX;
	assert_int_equal(gunzip(data, len, text), 0);
	for (size_t i = 0; i < len; i++) {
		assert_true(gunzip(data, i, text) < 0);
		data[i] ^= 1;
		(void)gunzip(data, len, text); /* the header has bits without meaning */
		data[i] ^= 1;
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_an_agent_gets_a_large_response_compressed),
	    cmocka_unit_test(the_message_limit_applies_after_decompression),
	    cmocka_unit_test(damage_never_yields_another_message),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
