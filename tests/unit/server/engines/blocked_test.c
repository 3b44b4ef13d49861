/* Connections of this process, which it polls for input or not. */
#include "server/engines/blocked.h"

#include <netinet/in.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/epoll.h>

#include <cmocka.h>

#include "server/engines/pidfd.h"

#define LIMIT SRV_BLOCKED_LIMIT_MS

static struct srv_blocked blocked;
static int                epoll, peer, accepted;
static const char        *uris;

static void
poll_for(uint32_t events)
{
	assert_int_equal(
	    epoll_ctl(epoll, EPOLL_CTL_MOD, accepted, &(struct epoll_event){.events = events}), 0);
}

static int
set_up(void **state)
{
	_cleanup_(closep) int listener = socket(AF_INET, SOCK_STREAM, 0);
	struct sockaddr_in    address  = {AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t             len      = sizeof(address);

	uris  = "ofi+tcp://10.0.0.1:31416 ofi+tcp://127.0.0.1:31416";
	peer  = socket(AF_INET, SOCK_STREAM, 0);
	epoll = epoll_create1(0);
	assert_true(listener >= 0 && peer >= 0 && epoll >= 0);
	assert_int_equal(bind(listener, (struct sockaddr *)&address, len), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &len), 0);
	assert_int_equal(connect(peer, (struct sockaddr *)&address, len), 0);
	accepted = accept(listener, NULL, NULL);
	assert_true(accepted >= 0);
	assert_int_equal(epoll_ctl(epoll, EPOLL_CTL_ADD, accepted, &(struct epoll_event){0}), 0);
	assert_int_equal(write(peer, "reply", 5), 5);
	assert_int_equal(poll(&(struct pollfd){accepted, POLLIN, 0}, 1, -1), 1);
	return 0;
}

static int
tear_down(void **state)
{
	srv_blocked_fini(&blocked);
	return close(epoll) | close(peer) | close(accepted);
}

static int
check_at(uint64_t now_ms)
{
	_cleanup_(closep) int pidfd = srv_pidfd_open(getpid());
	_cleanup_(closep) int copy  = srv_pidfd_getfd(pidfd, epoll);

	if (copy < 0)
		skip(); /* some containers forbid the call */
	return srv_blocked_reset(&blocked,
				 &(struct srv_blocked_opts){getpid(), &epoll, 1, uris, now_ms});
}

static void
a_connection_that_stays_paused_is_reset_at_both_ends(void **state)
{
	struct epoll_event event;
	char               byte;

	assert_int_equal(check_at(0), 0);
	assert_int_equal(write(peer, "request", 7), 7);
	assert_int_equal(check_at(LIMIT - 1), 0);
	assert_int_equal(check_at(LIMIT), 1);
	assert_int_equal(epoll_wait(epoll, &event, 1, 0), 1);
	assert_true(event.events & EPOLLERR);
	assert_int_equal(read(peer, &byte, 1), -1);
	assert_int_equal(errno, ECONNRESET);
	assert_int_equal(check_at(3 * LIMIT), 0);
}

static void
a_process_that_is_only_slow_keeps_its_connection(void **state)
{
	poll_for(EPOLLIN);
	assert_int_equal(check_at(0), 0);
	assert_int_equal(check_at(100 * LIMIT), 0);
}

/* libfabric polls it for input only after it has seen that it can write. */
static void
a_slow_process_keeps_a_connection_that_it_is_opening(void **state)
{
	poll_for(EPOLLIN);
	assert_int_equal(
	    epoll_ctl(epoll, EPOLL_CTL_ADD, peer, &(struct epoll_event){.events = EPOLLOUT}), 0);
	assert_int_equal(check_at(0), 0);
	assert_int_equal(check_at(100 * LIMIT), 0);
	poll_for(0);
	assert_int_equal(check_at(101 * LIMIT), 0);
	assert_int_equal(check_at(102 * LIMIT), 1);
}

static void
a_read_or_a_poll_begins_the_limit_again(void **state)
{
	char byte;

	assert_int_equal(check_at(0), 0);
	assert_int_equal(read(accepted, &byte, 1), 1);
	assert_int_equal(check_at(LIMIT), 0);
	poll_for(EPOLLIN);
	assert_int_equal(check_at(2 * LIMIT), 0);
	poll_for(0);
	assert_int_equal(check_at(3 * LIMIT), 0);
	assert_int_equal(check_at(4 * LIMIT), 1);
}

static void
a_client_keeps_its_connection(void **state)
{
	uris = "ofi+tcp://127.0.0.11:31416";
	assert_int_equal(check_at(0), 0);
	assert_int_equal(check_at(100 * LIMIT), 0);
	assert_int_equal(blocked.suspects.n, 0);
}

static void
a_reset_waits_for_the_answer_about_the_ranks(void **state)
{
	uris = NULL;
	assert_int_equal(check_at(0), 0);
	assert_int_equal(check_at(LIMIT), 0);
	uris = "";
	assert_int_equal(check_at(LIMIT), 1);
}

static void
a_paused_connection_that_was_in_use_shows_a_busy_engine(void **state)
{
	char block[KIB] = "";

	for (size_t n = 0; n <= SRV_BLOCKED_READ_MAX; n += sizeof(block)) {
		assert_int_equal(write(accepted, block, sizeof(block)), sizeof(block));
		assert_int_equal(recv(peer, block, sizeof(block), MSG_WAITALL), sizeof(block));
	}
	assert_int_equal(epoll_ctl(epoll, EPOLL_CTL_ADD, peer, &(struct epoll_event){0}), 0);
	assert_int_equal(check_at(0), 0);
	assert_int_equal(check_at(LIMIT), 0);
	assert_int_equal(epoll_ctl(epoll, EPOLL_CTL_DEL, peer, NULL), 0);
	assert_int_equal(check_at(2 * LIMIT), 0);
	assert_int_equal(check_at(3 * LIMIT), 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(a_client_keeps_its_connection, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(a_reset_waits_for_the_answer_about_the_ranks, set_up,
					    tear_down),
	    cmocka_unit_test_setup_teardown(a_paused_connection_that_was_in_use_shows_a_busy_engine,
					    set_up, tear_down),
	    cmocka_unit_test_setup_teardown(a_connection_that_stays_paused_is_reset_at_both_ends,
					    set_up, tear_down),
	    cmocka_unit_test_setup_teardown(a_process_that_is_only_slow_keeps_its_connection,
					    set_up, tear_down),
	    cmocka_unit_test_setup_teardown(a_slow_process_keeps_a_connection_that_it_is_opening,
					    set_up, tear_down),
	    cmocka_unit_test_setup_teardown(a_read_or_a_poll_begins_the_limit_again, set_up,
					    tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
