/* A public server: idle connections, and responses with a shared tail. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>

#include "drpc/public.h"
#include "drpc/socket_private.h"

#define PATIENCE_MS 60000

struct fixture {
	char                dir[32];
	char                path[64];
	struct loop        *loop;
	struct drpc_server *server;
	size_t              tail_bytes;
	bool                answered;
};

/* The body is a drpc.Call: its method from the head, and its body from the tail. */
static void
serve(struct drpc_call *call, void *arg)
{
	const struct fixture *x    = arg;
	Drpc__Call            head = DRPC__CALL__INIT, rest = DRPC__CALL__INIT;
	struct drpc_blob     *tail;

	assert_int_equal(drpc_call_peer(call)->pid, getpid());
	head.method = 5;
	rest.body   = (ProtobufCBinaryData){x->tail_bytes, test_malloc(x->tail_bytes + 1)};
	for (size_t i = 0; i < x->tail_bytes; i++)
		rest.body.data[i] = (uint8_t)(i % 251);
	tail = drpc_blob_pack(&rest.base);
	drpc_call_reply_with_tail(call, &head.base, tail);
	(void)drpc_blob_unref(tail);
	test_free(rest.body.data);
}

static void
start(struct fixture *x, uint64_t idle_timeout_ms)
{
	static const struct drpc_method methods[] = {{1, serve}};

	*x = (struct fixture){.dir = "/tmp/drpc-public.XXXXXX"};
	assert_non_null(mkdtemp(x->dir));
	(void)snprintf(x->path, sizeof(x->path), "%s/sock", x->dir);
	assert_int_equal(loop_new(&x->loop), 0);
	assert_int_equal(
	    drpc_server_new(x->loop, &(struct drpc_server_opts){.path = x->path}, &x->server, NULL),
	    0);
	assert_int_equal(drpc_server_make_public(
			     x->server, &(struct drpc_public_opts){8, idle_timeout_ms}, NULL),
			 0);
	assert_int_equal(drpc_server_add_module(x->server, 0, methods, 1, x), 0);
}

static void
stop(struct fixture *x)
{
	(void)drpc_server_free(x->server, true);
	(void)loop_free(x->loop);
	assert_int_equal(rmdir(x->dir), 0);
}

static void
check_answer(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	struct fixture *x       = arg;
	Drpc__Call     *message = drpc__call__unpack(NULL, len, body);

	assert_int_equal(err, 0);
	assert_int_equal(message->method, 5);
	assert_int_equal(message->body.len, x->tail_bytes);
	for (size_t i = 0; i < x->tail_bytes; i++)
		assert_int_equal(message->body.data[i], i % 251);
	drpc__call__free_unpacked(message, NULL);
	x->answered = true;
}

static void
head_and_tail_arrive_as_one_message(void **state)
{
	static const size_t sizes[] = {
	    0, 123, 124, DRPC_MAX_CHUNK_DATA - 10, DRPC_MAX_CHUNK_DATA - 9, 500000};
	struct fixture x;

	start(&x, PATIENCE_MS);
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		struct drpc_call_opts opts = {
		    .path = x.path, .method = 1, .timeout_ms = PATIENCE_MS};

		x.tail_bytes = sizes[i];
		x.answered   = false;
		assert_int_equal(drpc_call_start(x.loop, &opts, check_answer, &x, NULL), 0);
		while (!x.answered)
			(void)loop_run_once(x.loop, true);
	}
	stop(&x);
}

static void
an_idle_connection_is_closed(void **state)
{
	_cleanup_(closep) int fd = -EBADF;
	struct fixture        x;
	uint64_t              deadline_ms;
	char                  byte;

	start(&x, 5);
	deadline_ms = loop_now_ms(x.loop) + PATIENCE_MS;
	assert_int_equal(drpc_socket_connect(x.path, &fd), 0);
	while (recv(fd, &byte, 1, 0) != 0) {
		assert_true(loop_now_ms(x.loop) < deadline_ms);
		(void)loop_run_once(x.loop, false);
	}
	stop(&x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(head_and_tail_arrive_as_one_message),
	    cmocka_unit_test(an_idle_connection_is_closed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
