/* A peer that accepts every link and closes it. The test sets the loop's clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/socket.h>
#include <unistd.h>

#include "replica/replica_private.h"

#define HEARTBEAT_MS 100

static int
accept_and_close(void *arg, uint64_t id, const char *address, rep_connected_cb cb, void *cb_arg)
{
	int fds[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), 0);
	close(fds[1]);
	cb(0, fds[0], cb_arg);
	return 0;
}

static void
free_stream(uv_handle_t *stream)
{
	raft_free(stream);
}

static void
on_connected(struct raft_uv_connect *req, uv_stream_t *stream, int status)
{
	assert_int_equal(status, 0);
	uv_close((uv_handle_t *)stream, free_stream);
}

/* Dials at every heartbeat, as libraft does after a write has failed. Returns the links made. */
static unsigned
dial_for(uv_loop_t *loop, struct rep_links *links, raft_id id, unsigned ms)
{
	struct raft_uv_transport *t    = rep_links_uv(links);
	struct raft_uv_connect    req  = {0};
	unsigned                  made = 0;

	for (unsigned i = 0; i < ms / HEARTBEAT_MS; i++) {
		loop->time += HEARTBEAT_MS;
		made += t->connect(t, &req, id, "peer", on_connected) == 0;
	}
	return made;
}

static void
test_short_links_are_repeated_once_a_second(void **state)
{
	const struct rep_transport transport = {.connect = accept_and_close};
	struct rep_links          *links;
	uv_loop_t                  loop;

	assert_int_equal(uv_loop_init(&loop), 0);
	assert_int_equal(rep_links_new(&loop, &transport, &links), 0);
	assert_int_equal(dial_for(&loop, links, 1, 2000), 20); /* a peer that is being formatted */
	assert_in_range(dial_for(&loop, links, 1, 60000), 59, 61);
	assert_int_equal(dial_for(&loop, links, 2, 500), 5);

	loop.time += 10000; /* a link that lasted */
	assert_int_equal(dial_for(&loop, links, 1, 2000), 20);

	for (raft_id id = 3; id < 100; id++)
		assert_int_equal(dial_for(&loop, links, id, 200), 2);
	assert_in_range(dial_for(&loop, links, 100, 12000), 29, 31);

	rep_links_release(links);
	assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
	assert_int_equal(uv_loop_close(&loop), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_short_links_are_repeated_once_a_second),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
