/* The HTTP server on loopback: request fields, deferred responses, limits and an early stop. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/str.h"
#include "http/http.h"

#define MAX_CONNECTIONS 4
#define DEADLINE_MS     60000

struct fixture {
	struct loop         *loop;
	struct loop_timer   *tick;
	uint64_t             deadline_ms;
	int                  fd;
	struct http_server  *server;
	struct http_request *deferred;
	char                 got[4096];
};

static const char *
or_absent(const char *s)
{
	return s != NULL ? s : "absent";
}

static void
echo(struct http_request *req)
{
	char               text[256];
	struct http_header header = {"X-Echo", http_request_query(req, "header") ?: "none"};
	int n = snprintf(text, sizeof(text), "%s %s a=%s token=%s", http_request_method(req),
			 http_request_path(req), or_absent(http_request_query(req, "a")),
			 or_absent(http_request_header(req, "x-token")));

	http_respond(req, &(struct http_response){.status    = 201,
						  .headers   = &header,
						  .n_headers = 1,
						  .body      = text,
						  .body_len  = (size_t)n});
}

static void
on_request(struct http_request *req, void *arg)
{
	struct fixture *t = arg;

	if (http_reject_unless_get(req))
		return;
	if (str_eq(http_request_path(req), "/defer")) {
		t->deferred = req;
		return;
	}
	if (str_eq(http_request_path(req), "/release"))
		http_respond_text(t->deferred, 200, "released");
	echo(req);
}

static void
on_tick(struct loop_timer *timer, void *arg)
{
	struct fixture *t = arg;

	assert_true(loop_now_ms(t->loop) < t->deadline_ms);
}

static void
start(struct fixture *t)
{
	struct http_server_opts opts = {
	    .fd = t->fd, .max_connections = MAX_CONNECTIONS, .on_request = on_request, .arg = t};

	assert_int_equal(http_server_new(t->loop, &opts, &t->server, NULL), 0);
}

static int
set_up(void **state)
{
	struct fixture *t = calloc(1, sizeof(*t));

	assert_int_equal(loop_new(&t->loop), 0);
	assert_int_equal(loop_timer_new(t->loop, on_tick, t, &t->tick), 0);
	t->deadline_ms = loop_now_ms(t->loop) + DEADLINE_MS;
	loop_timer_start(t->tick, 5, 5);
	assert_int_equal(http_listen("127.0.0.1", 0, &t->fd, NULL), 0);
	start(t);
	*state = t;
	return 0;
}

static int
tear_down(void **state)
{
	struct fixture *t = *state;

	http_server_free(t->server);
	close(t->fd);
	loop_timer_free(t->tick);
	loop_free(t->loop);
	free(t);
	return 0;
}

static int
connect_to(const struct fixture *t)
{
	struct sockaddr_in at = {.sin_family      = AF_INET,
				 .sin_port        = htons(http_socket_port(t->fd)),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int                fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_true(fd >= 0);
	assert_int_equal(connect(fd, (const struct sockaddr *)&at, sizeof(at)), 0);
	return fd;
}

static int
send_request(const struct fixture *t, const char *method_and_target)
{
	int fd = connect_to(t);

	assert_true(dprintf(fd, "%s HTTP/1.1\r\nHost: x\r\nX-Token: t\r\nConnection: close\r\n\r\n",
			    method_and_target) > 0);
	return fd;
}

/* Runs the loop until the server has closed the connection, and returns what it sent. */
static const char *
receive(struct fixture *t, int fd)
{
	size_t  len = 0;
	ssize_t n;

	while ((n = recv(fd, t->got + len, sizeof(t->got) - 1 - len, MSG_DONTWAIT)) != 0) {
		if (n > 0)
			len += (size_t)n;
		else if (errno == EAGAIN)
			(void)loop_run_once(t->loop, true);
		else
			break;
	}
	close(fd);
	t->got[len] = '\0';
	return t->got;
}

static void
expect(const char *got, const char *text)
{
	if (strstr(got, text) == NULL)
		fail_msg("no `%s` in:\n%s", text, got);
}

static int
send_deferred(struct fixture *t)
{
	int fd = send_request(t, "GET /defer");

	t->deferred = NULL;
	while (t->deferred == NULL)
		(void)loop_run_once(t->loop, true);
	return fd;
}

static void
request_fields_and_response_headers(void **state)
{
	static const char *const rows[][2] = {
	    {"GET /a%20b?a=1%262", "\r\n\r\nGET /a b a=1&2 token=t"},
	    {"GET /?a", "GET / a= token=t"},
	    {"GET /", "GET / a=absent token=t"},
	    {"GET /", "HTTP/1.1 201 "},
	    {"GET /?header=v", "X-Echo: v\r\n"},
	    {"PUT /", "HTTP/1.1 405 "},
	    {"PUT /", "Allow: GET, HEAD\r\n"},
	};
	struct fixture *t = *state;

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		expect(receive(t, send_request(t, rows[i][0])), rows[i][1]);
	assert_true(str_ends(receive(t, send_request(t, "HEAD /")), "\r\n\r\n"));
	assert_string_equal(receive(t, send_request(t, "GET /?header=a%0d%0aB:%20c")), "");
}

static void
deferred_response(void **state)
{
	struct fixture *t  = *state;
	int             fd = send_deferred(t);

	expect(receive(t, send_request(t, "GET /other")), "GET /other");
	http_respond_text(t->deferred, 503, "later");
	expect(receive(t, fd), "HTTP/1.1 503 ");

	fd = send_deferred(t);
	expect(receive(t, send_request(t, "GET /release")), "GET /release");
	expect(receive(t, fd), "released");

	close(send_deferred(t));
	http_respond_text(t->deferred, 200, "the client has gone");
	expect(receive(t, send_request(t, "GET /other")), "GET /other");
}

static void
oldest_connection_is_closed_at_the_limit(void **state)
{
	struct fixture *t = *state;
	int             idle[MAX_CONNECTIONS];

	for (size_t i = 0; i < ARRAY_SIZE(idle); i++)
		idle[i] = connect_to(t);
	expect(receive(t, send_request(t, "GET /")), "HTTP/1.1 201 ");
	assert_string_equal(receive(t, idle[0]), "");
	for (size_t i = 1; i < ARRAY_SIZE(idle); i++)
		close(idle[i]);
}

static void
request_and_socket_outlive_the_server(void **state)
{
	struct fixture *t  = *state;
	int             fd = send_deferred(t);

	t->server = http_server_free(t->server);
	http_respond_text(t->deferred, 200, "too late");
	assert_string_equal(receive(t, fd), "");
	fd = send_request(t, "GET /queued");
	start(t);
	expect(receive(t, fd), "GET /queued");
}

static void
listen_errors(void **state)
{
	struct fixture *t  = *state;
	struct fault    f  = FAULT_INIT;
	int             fd = -EBADF;

	assert_int_equal(http_listen("127.0.0.1", http_socket_port(t->fd), &fd, &f), -EADDRINUSE);
	expect(f.description, "cannot listen on 127.0.0.1:");
	assert_int_equal(http_listen("nonsense", 0, &fd, NULL), -EINVAL);
	assert_int_equal(fd, -EBADF);
}

int
main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, set_up, tear_down)
	const struct CMUnitTest tests[] = {
	    TEST(request_fields_and_response_headers),
	    TEST(deferred_response),
	    TEST(oldest_connection_is_closed_at_the_limit),
	    TEST(request_and_socket_outlive_the_server),
	    TEST(listen_errors),
	};

	return cmocka_run_group_tests_name("http server", tests, NULL, NULL);
}
