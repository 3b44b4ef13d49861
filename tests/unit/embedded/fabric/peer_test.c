/* Peers that are not there, die, come back, hang or send garbage: other processes and raw sockets. */
#include "fabric/node_private.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <rdma/fabric.h>
#include <rdma/fi_errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "fabric_fixture.h"

#define OPCODE 1

/* ---- the other process ---- */

/* Serves on a port until it is killed; says so with one byte on standard output. */
static int
serve(uint16_t port)
{
	struct loop *l;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (loop_new(&l) < 0 ||
	    fab_node_serve(open_node(l, "one", port), OPCODE, 0, serve_echo, NULL) < 0 ||
	    write(STDOUT_FILENO, "+", 1) != 1)
		return 1;
	loop_run(l);
	return 0;
}

/* Returns when the process serves. */
static pid_t
start_peer(uint16_t port)
{
	char  text[8], byte;
	int   fds[2];
	pid_t pid;

	(void)snprintf(text, sizeof(text), "%u", port);
	assert_int_equal(pipe(fds), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		dup2(fds[1], STDOUT_FILENO);
		for (int fd = 3; fd < 256; fd++)
			close(fd);
		execl("/proc/self/exe", "peer", text, NULL);
		_exit(127);
	}
	close(fds[1]);
	assert_int_equal(read(fds[0], &byte, 1), 1);
	close(fds[0]);
	return pid;
}

static void
kill_peer(pid_t pid)
{
	assert_int_equal(kill(pid, SIGKILL), 0);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
}

/* ---- this process ---- */

struct fixture {
	struct loop     *l;
	struct fab_node *n;
	int              reservation; /* keeps the port from being given to somebody else */
	uint16_t         port;
	char             uri[FAB_URI_MAX];
};

static int
set_up(void **state)
{
	struct fixture    *x    = calloc(1, sizeof(*x));
	struct sockaddr_in addr = {.sin_family      = AF_INET,
				   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t          len  = sizeof(addr);
	int                one  = 1;

	/* bound without listening: who asks for this port gets it, who asks for any does not */
	x->reservation = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(setsockopt(x->reservation, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)),
			 0);
	assert_int_equal(bind(x->reservation, (struct sockaddr *)&addr, len), 0);
	assert_int_equal(getsockname(x->reservation, (struct sockaddr *)&addr, &len), 0);
	x->port = ntohs(addr.sin_port);
	(void)snprintf(x->uri, sizeof(x->uri), "ofi+tcp://127.0.0.1:%u", x->port);
	assert_int_equal(loop_new(&x->l), 0);
	x->n   = open_node(x->l, "one", 0);
	*state = x;
	return 0;
}

static int
tear_down(void **state)
{
	struct fixture *x = *state;

	fab_node_close(x->n);
	loop_free(x->l);
	close(x->reservation);
	free(x);
	return 0;
}

static int
call(struct fixture *x, uint64_t timeout_ms)
{
	struct answer r = {0};

	assert_int_equal(fab_call(x->n, x->uri, OPCODE, "x", 1, timeout_ms, answered, &r), 0);
	turn_until(x->l, r.n > 0);
	return r.err;
}

static void
test_nobody_there(void **state)
{
	struct fixture *x = *state;

	assert_int_equal(call(x, 300), -EHOSTUNREACH);
	assert_int_equal(call(x, 0), -EHOSTUNREACH);
}

/* The call is made first; the peer comes while it is under way. */
static void
test_peer_comes_later(void **state)
{
	struct fixture *x = *state;
	struct answer   r = {0};
	pid_t           pid;

	assert_int_equal(call(x, 50), -EHOSTUNREACH);
	assert_int_equal(fab_call(x->n, x->uri, OPCODE, "x", 1, GIVE_UP_MS, answered, &r), 0);
	loop_run_once(x->l, false);
	pid = start_peer(x->port);
	turn_until(x->l, r.n > 0);
	assert_int_equal(r.err, 0);
	kill_peer(pid);
}

static void
test_peer_restarts(void **state)
{
	struct fixture *x = *state;

	for (unsigned i = 0; i < 5; i++) {
		pid_t pid = start_peer(x->port);

		assert_int_equal(call(x, GIVE_UP_MS), 0);
		assert_int_equal(call(x, GIVE_UP_MS), 0);
		kill_peer(pid);
		if (i % 2 == 1) /* with and without a call that notices the end */
			assert_true(call(x, 50) < 0);
	}
}

/* A request is lost with the process that had it, and goes again to its successor. */
static void
test_request_outlives_peer(void **state)
{
	struct fixture *x   = *state;
	pid_t           pid = start_peer(x->port);
	struct answer   r   = {0};

	assert_int_equal(call(x, GIVE_UP_MS), 0);
	assert_int_equal(kill(pid, SIGSTOP), 0);
	assert_int_equal(fab_call(x->n, x->uri, OPCODE, "x", 1, GIVE_UP_MS, answered, &r), 0);
	for (unsigned i = 0; i < 10; i++) /* it leaves this process */
		loop_run_once(x->l, false);
	kill_peer(pid);
	assert_int_equal(r.n, 0);
	pid = start_peer(x->port);
	turn_until(x->l, r.n > 0);
	assert_int_equal(r.err, 0);
	kill_peer(pid);
}

/* Calls to a peer that was killed end long before their time. */
static void
test_peer_is_gone(void **state)
{
	struct fixture *x   = *state;
	pid_t           pid = start_peer(x->port);
	struct answer   r   = {0};

	assert_int_equal(call(x, GIVE_UP_MS), 0);
	assert_int_equal(kill(pid, SIGSTOP), 0);
	assert_int_equal(fab_call(x->n, x->uri, OPCODE, "x", 1, 100 * GIVE_UP_MS, answered, &r), 0);
	for (unsigned i = 0; i < 10; i++) /* it leaves this process */
		loop_run_once(x->l, false);
	kill_peer(pid);
	turn_until(x->l, r.n > 0);
	assert_int_equal(r.err, -EHOSTUNREACH);
}

/* Somebody else may know that a peer is dead. */
static void
test_peer_declared_dead(void **state)
{
	struct fixture *x   = *state;
	pid_t           pid = start_peer(x->port);
	struct answer   r   = {0};

	assert_int_equal(kill(pid, SIGSTOP), 0);
	assert_int_equal(fab_call(x->n, x->uri, OPCODE, "x", 1, GIVE_UP_MS, answered, &r), 0);
	fab_node_peer_died(x->n, fab_node_uri(x->n));
	assert_int_equal(r.n, 0);
	fab_node_peer_died(x->n, x->uri);
	assert_int_equal(r.n, 1);
	assert_int_equal(r.err, -EHOSTUNREACH);
	kill_peer(pid);
}

static void
test_peer_hangs(void **state)
{
	struct fixture *x   = *state;
	pid_t           pid = start_peer(x->port);

	assert_int_equal(call(x, GIVE_UP_MS), 0);
	assert_int_equal(kill(pid, SIGSTOP), 0);
	assert_int_equal(call(x, 100), -ETIMEDOUT);
	assert_int_equal(kill(pid, SIGCONT), 0);
	assert_int_equal(call(x, GIVE_UP_MS), 0);
	kill_peer(pid);
}

/* ---- garbage ---- */

/* Bytes on the port that are not the provider's. */
static void
test_stray_connection(void **state)
{
	struct fixture    *x    = *state;
	struct sockaddr_in addr = {.sin_family      = AF_INET,
				   .sin_port        = htons(fab_node_port(x->n)),
				   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	char               junk[4096];
	int                fds[8];

	memset(junk, 'G', sizeof(junk));
	(void)snprintf(x->uri, sizeof(x->uri), "%s", fab_node_uri(x->n));
	assert_int_equal(fab_node_serve(x->n, OPCODE, 0, serve_echo, NULL), 0);
	for (size_t i = 0; i < ARRAY_SIZE(fds); i++) {
		fds[i] = socket(AF_INET, SOCK_STREAM, 0);
		assert_int_equal(connect(fds[i], (struct sockaddr *)&addr, sizeof(addr)), 0);
		if (i > 0)
			assert_true(send(fds[i], junk, i * 500, MSG_NOSIGNAL) > 0);
		if (i % 2 == 0)
			close(fds[i]);
		for (unsigned j = 0; j < 5; j++)
			loop_run_once(x->l, false);
	}
	assert_int_equal(call(x, GIVE_UP_MS), 0);
	for (size_t i = 1; i < ARRAY_SIZE(fds); i += 2)
		close(fds[i]);
	assert_int_equal(call(x, GIVE_UP_MS), 0);
}

/* An endpoint that speaks for itself. */
struct raw {
	struct fab_ep     *ep;
	uint64_t           peer;
	unsigned           received, sent;
	struct fab_message last;
	char               bytes[512];
};

static void
raw_received(const void *data, size_t len, void *arg)
{
	struct raw *w = arg;

	assert_in_range(len, 1, sizeof(w->bytes));
	memcpy(w->bytes, data, len);
	assert_int_equal(fab_message_unpack(w->bytes, len, &w->last), 0);
	w->received++;
}

static void
raw_sent(void *context, int err, void *arg)
{
	assert_int_equal(err, 0);
	((struct raw *)arg)->sent++;
}

static unsigned
raw_poll(struct raw *w)
{
	const struct fab_ep_events events = {raw_received, raw_sent, w};

	(void)fab_ep_poll(w->ep, &events, 8);
	return w->received;
}

static void
wake_often(struct loop_timer *t, void *arg)
{
	raw_poll(arg);
}

static void
raw_send(struct fixture *x, struct raw *w, const void *data, size_t len)
{
	struct fab_ep_context context = {0};
	unsigned              sent    = w->sent;

	turn_until(x->l, fab_ep_send(w->ep, w->peer, data, len, &context) == 0);
	turn_until(x->l, w->sent > sent);
}

static void
raw_open(struct fixture *x, struct raw *w, struct loop_timer **tick)
{
	struct fab_ep_opts opts = {
	    .provider = "ofi+tcp", .address = "127.0.0.1", .max_message = FAB_PACKET_MAX};

	assert_int_equal(fab_ep_open(&opts, &w->ep, NULL), 0);
	assert_int_equal(fab_ep_add_peer(w->ep, "127.0.0.1", fab_node_port(x->n), &w->peer), 0);
	assert_int_equal(loop_timer_new(x->l, wake_often, w, tick), 0);
	loop_timer_start(*tick, 1, 1);
}

/* Messages that do not decode are dropped, and so is what answers no question. */
static void
test_stray_messages(void **state)
{
	struct fixture    *x = *state;
	struct raw         w = {0};
	struct loop_timer *tick;
	char               buf[256];
	struct fab_message m = {.sequence = 1,
				.instance = 5,
				.opcode   = OPCODE,
				.from     = "ofi+tcp://127.0.0.1:1",
				.from_len = 21,
				.group    = "one"};

	raw_open(x, &w, &tick);
	raw_send(x, &w, "x", 1);
	memset(buf, 0, sizeof(buf));
	raw_send(x, &w, buf, sizeof(buf));
	for (m.kind = FAB_KIND_REQUEST; m.kind < _FAB_KIND_MAX; m.kind++) {
		fab_message_pack(&m, buf);
		raw_send(x, &w, buf, fab_message_size(&m));
		raw_send(x, &w, buf, fab_message_size(&m) - 1);
	}
	m.kind     = FAB_KIND_REQUEST; /* an address nobody can answer to */
	m.from     = "ofi+tcp://nowhere";
	m.from_len = 17;
	fab_message_pack(&m, buf);
	raw_send(x, &w, buf, fab_message_size(&m));
	assert_int_equal(w.received, 0);
	(void)snprintf(x->uri, sizeof(x->uri), "%s", fab_node_uri(x->n));
	assert_int_equal(fab_node_serve(x->n, OPCODE, 0, serve_echo, NULL), 0);
	assert_int_equal(call(x, GIVE_UP_MS), 0);
	loop_timer_free(tick);
	fab_ep_close(w.ep);
}

/* The caller repeats its request only when the peer says that it does not have it. */
static void
test_lost_request(void **state)
{
	struct fixture    *x = *state;
	struct raw         w = {0};
	struct loop_timer *tick;
	struct answer      r = {0};
	char               uri[FAB_URI_MAX], buf[256];
	uint64_t           sequence;

	raw_open(x, &w, &tick);
	(void)snprintf(uri, sizeof(uri), "ofi+tcp://127.0.0.1:%u", fab_ep_port(w.ep));
	assert_int_equal(fab_call(x->n, uri, OPCODE, "abc", 3, GIVE_UP_MS, answered, &r), 0);
	turn_until(x->l, w.received == 1);
	assert_int_equal(w.last.kind, FAB_KIND_REQUEST);
	sequence = w.last.sequence;
	turn_until(x->l, w.received == 2);
	assert_int_equal(w.last.kind, FAB_KIND_ASK);
	assert_int_equal(w.last.sequence, sequence);
	w.last.kind = FAB_KIND_UNKNOWN;
	fab_message_pack(&w.last, buf);
	raw_send(x, &w, buf, fab_message_size(&w.last));
	turn_until(x->l, w.last.kind == FAB_KIND_REQUEST);
	assert_int_equal(w.last.sequence, sequence);
	assert_memory_equal(w.last.data, "abc", 3);
	w.last.kind = FAB_KIND_REPLY;
	fab_message_pack(&w.last, buf);
	raw_send(x, &w, buf, fab_message_size(&w.last));
	turn_until(x->l, r.n == 1);
	assert_int_equal(r.err, 0);
	loop_timer_free(tick);
	fab_ep_close(w.ep);
}

/* A repeated request is answered again and not done again. */
static void
test_repeated_request(void **state)
{
	struct fixture    *x = *state;
	struct raw         w = {0};
	struct loop_timer *tick;
	unsigned           served = 0;
	char               uri[FAB_URI_MAX], buf[256];
	struct fab_message m = {.kind     = FAB_KIND_REQUEST,
				.sequence = 9,
				.instance = 5,
				.opcode   = OPCODE,
				.from     = uri,
				.group    = "one"};

	raw_open(x, &w, &tick);
	(void)snprintf(uri, sizeof(uri), "ofi+tcp://127.0.0.1:%u", fab_ep_port(w.ep));
	m.from_len = strlen(uri);
	assert_int_equal(fab_node_serve(x->n, OPCODE, 0, serve_echo, &served), 0);
	for (unsigned i = 1; i <= 3; i++) {
		m.kind = i < 3 ? FAB_KIND_REQUEST : FAB_KIND_ASK;
		fab_message_pack(&m, buf);
		raw_send(x, &w, buf, fab_message_size(&m));
		turn_until(x->l, w.received == i);
		assert_int_equal(w.last.kind, FAB_KIND_REPLY);
		assert_int_equal(w.last.status, 7);
		assert_int_equal(served, 1);
	}
	loop_timer_free(tick);
	fab_ep_close(w.ep);
}

/* ---- signals ---- */

static void
on_segv(int signum)
{
}

/* Handlers of the program stay; those of libraries that libfabric loads go. */
static void
test_signals(void **state)
{
	static const int signals[] = {SIGABRT, SIGTERM}; /* cmocka has the others */
	struct fixture  *x         = *state;
	struct sigaction set       = {.sa_handler = on_segv}, now;

	assert_int_equal(sigaction(SIGSEGV, &set, NULL), 0);
	fab_node_close(open_node(x->l, "one", 0));
	assert_int_equal(sigaction(SIGSEGV, NULL, &now), 0);
	assert_ptr_equal(now.sa_handler, on_segv);
	(void)signal(SIGSEGV, SIG_DFL);
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++) {
		assert_int_equal(sigaction(signals[i], NULL, &now), 0);
		assert_ptr_equal(now.sa_handler, SIG_DFL);
	}
}

static bool is_interrupted;

static void
exit_like_provider(int signum)
{
	_exit(1);
}

/* Stands in front of libfabric's. A provider takes SIGTERM, which arrives before the call returns. */
int
fi_getinfo(uint32_t version, const char *node, const char *service, uint64_t flags,
	   const struct fi_info *hints, struct fi_info **info)
{
	__typeof__(fi_getinfo) *real = (__typeof__(fi_getinfo) *)dlsym(RTLD_NEXT, "fi_getinfo");

	if (is_interrupted) {
		(void)signal(SIGTERM, exit_like_provider);
		(void)raise(SIGTERM);
		return -FI_ENODATA;
	}
	return real(version, node, service, flags, hints, info);
}

static void
test_signal_during_open(void **state)
{
	struct fixture *x   = *state;
	pid_t           pid = fork();
	int             status;

	if (pid == 0) {
		is_interrupted = true;
		(void)open_node(x->l, "one", 0);
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status));
	assert_int_equal(WTERMSIG(status), SIGTERM);
}

int
main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(test_nobody_there, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_peer_comes_later, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_peer_restarts, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_request_outlives_peer, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_peer_is_gone, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_peer_declared_dead, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_peer_hangs, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_stray_connection, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_stray_messages, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_lost_request, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_repeated_request, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_signals, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(test_signal_during_open, set_up, tear_down),
	};

	if (argc == 2)
		return serve((uint16_t)atoi(argv[1]));
	return cmocka_run_group_tests(tests, NULL, NULL);
}
