/* A connection on loopback, whose peer drops all packets or merely does not read. */
#include "server/engines/connection.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "server/engines/pidfd.h"
#include "server/engines/sockets.h"

#define POLL_MS 20

static int                own, peer;
static struct srv_sockets sockets;

static int
set_up(void **state)
{
	int                listener = socket(AF_INET, SOCK_STREAM, 0);
	struct sockaddr_in address  = {AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t          len      = sizeof(address);

	own = socket(AF_INET, SOCK_STREAM, 0);
	assert_true(listener >= 0 && own >= 0);
	assert_int_equal(bind(listener, (struct sockaddr *)&address, len), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &len), 0);
	assert_int_equal(connect(own, (struct sockaddr *)&address, len), 0);
	peer = accept(listener, NULL, NULL);
	assert_true(peer >= 0);
	return close(listener);
}

static int
tear_down(void **state)
{
	srv_sockets_fini(&sockets);
	return close(own) | close(peer);
}

/* The peer drops packets with a lower TTL. Unlike a socket filter, this needs no privilege. */
static void
silence_peer(void)
{
	assert_int_equal(setsockopt(own, IPPROTO_IP, IP_TTL, &(int){1}, sizeof(int)), 0);
	assert_int_equal(setsockopt(peer, IPPROTO_IP, IP_MINTTL, &(int){2}, sizeof(int)), 0);
}

/* Waits for one more round of the caller's polling. */
static void
assert_stays_open(void)
{
	assert_int_equal(poll(&(struct pollfd){own, POLLIN, 0}, 1, POLL_MS), 0);
}

static unsigned
backoff(void)
{
	struct tcp_info info = {0};
	socklen_t       len  = sizeof(info);

	assert_int_equal(getsockopt(own, IPPROTO_TCP, TCP_INFO, &info, &len), 0);
	return info.tcpi_backoff;
}

static void
data_to_a_silent_peer_is_unanswered_and_a_reset_reports_an_error(void **state)
{
	struct pollfd ended = {own, 0, 0};

	silence_peer();
	assert_false(srv_connection_is_unanswered(own, 0));
	assert_int_equal(write(own, "request", 7), 7);
	while (!srv_connection_is_unanswered(own, 0))
		assert_stays_open();
	assert_false(srv_connection_is_unanswered(own, UINT32_MAX));

	assert_int_equal(srv_connection_reset(own), 0);
	assert_int_equal(poll(&ended, 1, 0), 1);
	assert_true(ended.revents & POLLERR);
	assert_false(srv_connection_is_unanswered(own, 0));
}

static void
a_peer_that_does_not_read_still_answers(void **state)
{
	static const char block[65536];

	while (backoff() < 4) {
		while (send(own, block, sizeof(block), MSG_DONTWAIT) > 0)
			continue;
		assert_int_equal(errno, EAGAIN);
		assert_stays_open();
	}
	assert_false(srv_connection_is_unanswered(own, 0));
}

static void
a_reset_leaves_an_end_of_file_that_no_send_consumes(void **state)
{
	struct pollfd ended = {own, POLLIN, 0};
	char          byte;

	assert_int_equal(srv_connection_reset(own), 0);
	assert_int_equal(send(own, "request", 7, MSG_NOSIGNAL), -1);
	assert_int_equal(poll(&ended, 1, 0), 1);
	assert_true(ended.revents & POLLIN);
	assert_int_equal(read(own, &byte, 1), 0);
}

static int
survey(uint32_t limit_ms)
{
	_cleanup_(closep) int pidfd = srv_pidfd_open(getpid());
	_cleanup_(closep) int copy  = srv_pidfd_getfd(pidfd, pidfd);

	if (copy < 0)
		skip(); /* some containers forbid the call */
	return srv_sockets_survey(&sockets, getpid(), limit_ms, 0);
}

static void
a_follow_up_resets_what_became_unanswered_after_the_survey(void **state)
{
	struct srv_sockets untouched = {0};

	assert_int_equal(survey(1), 0);
	silence_peer();
	assert_int_equal(srv_sockets_follow_up(&sockets, 1, 1), 0);
	assert_int_equal(write(own, "request", 7), 7);
	while (!srv_connection_is_unanswered(own, 1))
		assert_stays_open();
	assert_int_equal(srv_sockets_survey(&untouched, getpid(), 0, 2), 0);
	srv_sockets_fini(&untouched);
	assert_int_equal(srv_sockets_follow_up(&sockets, 1, 2), 1);
}

static void
a_follow_up_forgets_a_peer_that_answers(void **state)
{
	assert_int_equal(survey(INT32_MAX), 0);
	assert_int_equal(srv_sockets_follow_up(&sockets, INT32_MAX, 0), 0);
	assert_true(sockets.followed.n >= 2);
	assert_int_equal(srv_sockets_follow_up(&sockets, INT32_MAX, INT32_MAX), 0);
	assert_int_equal(sockets.followed.n, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(a_reset_leaves_an_end_of_file_that_no_send_consumes,
					    set_up, tear_down),
	    cmocka_unit_test_setup_teardown(
		a_follow_up_resets_what_became_unanswered_after_the_survey, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(a_follow_up_forgets_a_peer_that_answers, set_up,
					    tear_down),
	    cmocka_unit_test_setup_teardown(
		data_to_a_silent_peer_is_unanswered_and_a_reset_reports_an_error, set_up,
		tear_down),
	    cmocka_unit_test_setup_teardown(a_peer_that_does_not_read_still_answers, set_up,
					    tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
