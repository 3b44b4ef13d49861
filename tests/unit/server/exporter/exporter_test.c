/* The exporter over real HTTP on loopback: what is served, refused, and what an early end does. */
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

#include "common/open_files.h"
#include "http/http.h"
#include "server/exporter/exporter.h"
#include "telemetry/telemetry.h"

#define LIMIT_MS 10000

struct fixture {
	struct loop         *loop;
	int                  fd;
	struct srv_exporter *exporter;
	struct tm_writer    *writer;
	unsigned             instance;
	unsigned             asked; /* how often the sources were asked for */
	unsigned             printed;
	struct loop_timer   *limit;
	struct loop_fd      *watch;
	char                 got[64 * 1024];
	size_t               len;
	bool                 closed;
	bool                 end_at_scrape; /* free the exporter while a scrape runs */
};

static size_t
sources(struct srv_source v[SRV_EXPORTER_SOURCES_MAX], void *arg)
{
	struct fixture *t = arg;

	t->asked++;
	v[0] = (struct srv_source){.instance = t->instance, .rank = 7};
	v[1] = (struct srv_source){.instance = t->instance + 1, .rank = 8}; /* has no segment */
	return 2;
}

static void
print(struct strbuf *out, void *arg)
{
	((struct fixture *)arg)->printed++;
	strbuf_add(out, "daos_test 1\n");
}

static void
status(struct srv_export_status *ret, void *arg)
{
	*ret = (struct srv_export_status){.is_replica = true, .db_open = true, .n_engines = 1};
}

static void
too_late(struct loop_timer *timer, void *arg)
{
	fail_msg("no answer within %d ms", LIMIT_MS);
}

static int
set_up(void **state)
{
	struct fixture          *t = calloc(1, sizeof(*t));
	struct tm_metric        *m;
	struct fault             f    = FAULT_INIT;
	struct srv_exporter_opts opts = {.sources = sources, .print = print, .status = status, .arg = t};

	t->instance = 3000000 + (unsigned)getpid() % 1000000;
	assert_int_equal(tm_writer_new(t->instance, 64 * KIB, &t->writer, &f), 0);
	assert_int_equal(tm_add(t->writer, TM_COUNTER, "things", "", &m, "test/tgt_1"), 0);
	tm_counter_set(m, 42);
	assert_int_equal(loop_new(&t->loop), 0);
	assert_int_equal(http_listen("127.0.0.1", 0, &t->fd, &f), 0);
	opts.fd = t->fd;
	assert_int_equal(srv_exporter_new(t->loop, &opts, &t->exporter, &f), 0);
	assert_int_equal(loop_timer_new(t->loop, too_late, t, &t->limit), 0);
	loop_timer_start(t->limit, LIMIT_MS, 0);
	*state = t;
	return 0;
}

static int
tear_down(void **state)
{
	struct fixture *t = *state;

	srv_exporter_free(t->exporter);
	close(t->fd);
	loop_timer_free(t->limit);
	loop_free(t->loop);
	tm_writer_free(t->writer);
	free(t);
	return 0;
}

static void
on_answer(struct loop_fd *w, int fd, int events, int error, void *arg)
{
	struct fixture *t = arg;
	ssize_t         n = read(fd, t->got + t->len, sizeof(t->got) - 1 - t->len);

	if (n > 0)
		t->len += (size_t)n;
	else
		t->closed = true;
	t->got[t->len] = '\0';
}

static int
connect_to(uint16_t port)
{
	struct sockaddr_in at = {.sin_family      = AF_INET,
				 .sin_port        = htons(port),
				 .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int                fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_int_equal(connect(fd, (const struct sockaddr *)&at, sizeof(at)), 0);
	return fd;
}

static int
send_request(const struct fixture *t, const char *request)
{
	int fd = connect_to(http_socket_port(t->fd));

	assert_int_equal(write(fd, request, strlen(request)), strlen(request));
	return fd;
}

/* Runs the loop until the exporter has closed the connection. */
static void
receive(struct fixture *t, int fd)
{
	t->len    = 0;
	t->closed = false;
	assert_int_equal(loop_fd_new(t->loop, fd, on_answer, t, &t->watch), 0);
	assert_int_equal(loop_fd_want(t->watch, LOOP_READABLE), 0);
	while (!t->closed) {
		(void)loop_run_once(t->loop, true);
		if (t->end_at_scrape && t->asked > 0)
			t->exporter = srv_exporter_free(t->exporter);
	}
	t->watch = loop_fd_free(t->watch);
	close(fd);
}

static void
ask(struct fixture *t, const char *request)
{
	receive(t, send_request(t, request));
}

static void
expect(const struct fixture *t, const char *text)
{
	if (strstr(t->got, text) == NULL)
		fail_msg("no `%s` in:\n%s", text, t->got);
}

static void
metrics(void **state)
{
	struct fixture *t = *state;

	ask(t, "GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
	assert_true(strncmp(t->got, "HTTP/1.1 200 ", 13) == 0);
	expect(t, "Content-Type: text/plain; version=0.0.4");
	expect(t, "# TYPE engine_test counter");
	expect(t, "engine_test{rank=\"7\",target=\"1\"} 42\n");
	expect(t, "\nprocess_resident_memory_bytes ");
	expect(t, "\nprocess_open_fds ");
	expect(t, "\nprocess_start_time_seconds ");
	expect(t, "\ndaos_test 1\n");
	assert_null(strstr(t->got, "rank=\"8\""));
}

static void
a_burst_of_scrapes_shares_its_work(void **state)
{
	struct fixture *t = *state;
	int             fds[8];
	unsigned        printed;

	for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
		fds[i] = send_request(t, "GET /metrics HTTP/1.0\r\n\r\n");
	for (size_t i = 0; i < ARRAY_SIZE(fds); i++) {
		receive(t, fds[i]);
		expect(t, "\ndaos_test 1\n");
	}
	printed = t->printed;
	assert_true(printed < ARRAY_SIZE(fds));
	metrics(state);
	assert_int_equal(t->printed, printed + 1);
}

static void
idle_connections_do_not_stop_scrapes(void **state)
{
	struct fixture *t = *state;
	int             idle[2200];
	size_t          n = MIN(ARRAY_SIZE(idle), (size_t)open_files_limit() * 6 / 10);

	loop_timer_start(t->limit, 2 * LIMIT_MS, 0); /* less than the idle timeout */
	for (size_t i = 0; i < n; i++) {
		idle[i] = connect_to(http_socket_port(t->fd));
		(void)loop_run_once(t->loop, false);
	}
	metrics(state);
	for (size_t i = 0; i < n; i++)
		close(idle[i]);
}

static void
requests(void **state)
{
	static const struct {
		const char *request, *status, *text;
	} rows[] = {
	    {"GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", "HTTP/1.1 200 ",
	     "<a href=\"/metrics\">"},
	    {"HEAD /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", "HTTP/1.1 200 ",
	     "Content-Length: "},
	    {"GET /readyz?exclude=leader HTTP/1.0\r\n\r\n", "HTTP/1.1 503 ", "[-]engines failed"},
	    {"GET /readyz?exclude=leader&verbose&exclude=engines HTTP/1.0\r\n\r\n", "HTTP/1.1 200 ",
	     "\r\n\r\n[+]running ok\n[+]database ok\nok\n"},
	    {"POST /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: "
	     "3\r\n\r\nabc",
	     "HTTP/1.1 405 ", "Allow: GET, HEAD"},
	};
	struct fixture *t = *state;

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		ask(t, rows[i].request);
		/* libmicrohttpd 0.9.72 answers with the version of the request. */
		if (strstr(rows[i].request, " HTTP/1.0") != NULL && str_starts(t->got, "HTTP/1.0 "))
			t->got[strlen("HTTP/1.")] = '1';
		if (strncmp(t->got, rows[i].status, strlen(rows[i].status)) != 0)
			fail_msg("%s -> %s", rows[i].request, t->got);
		expect(t, rows[i].text);
	}
}

/* The worker's result comes when there is nobody left to take it. */
static void
early_end(void **state)
{
	struct fixture *t = *state;

	t->end_at_scrape = true;
	ask(t, "GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n");
	assert_int_equal(t->asked, 1);
	assert_null(t->exporter);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(metrics, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(idle_connections_do_not_stop_scrapes, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(a_burst_of_scrapes_shares_its_work, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(requests, set_up, tear_down),
	    cmocka_unit_test_setup_teardown(early_end, set_up, tear_down),
	};

	return cmocka_run_group_tests_name("exporter", tests, NULL, NULL);
}
