/*
 * HTTP 1.0: the server closes when the page is complete, and sends it in one piece.
 */
#include "control/host/http.h"

#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "common/clock.h"
#include "common/marks.h"

#define ADDRESS_MS 2000 /* for an address of a name that has further ones */

/* Until the socket is ready for `events` or the time is over. */
static int
wait_for(int fd, short events, uint64_t end_ms)
{
	struct pollfd p = {.fd = fd, .events = events};

	for (;;) {
		uint64_t now = clock_ms(CLOCK_MONOTONIC);
		int      n   = now < end_ms ? poll(&p, 1, (int)MIN(end_ms - now, 60000)) : 0;

		if (n > 0)
			return 0;
		if (n < 0 && errno != EINTR)
			return -errno;
		if (clock_ms(CLOCK_MONOTONIC) >= end_ms)
			return -ETIMEDOUT;
	}
}

static int
connect_to(const struct addrinfo *a, uint64_t end_ms, int *ret)
{
	_cleanup_(closep) int fd =
	    socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof(int);
	int       r, error = 0;

	if (fd < 0)
		return -errno;
	if (connect(fd, a->ai_addr, a->ai_addrlen) != 0 && errno != EINPROGRESS)
		return -errno;
	r = wait_for(fd, POLLOUT, end_ms);
	if (r == 0 && getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) != 0)
		r = -errno;
	if (r == 0 && error != 0)
		r = -error;
	if (r == 0) {
		*ret = fd;
		fd   = -EBADF;
	}
	return r;
}

static int
open_host(const char *host, uint16_t port, uint64_t end_ms, int *ret, struct fault *f)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo      *list  = NULL;
	char                  service[8];
	int                   r;

	(void)snprintf(service, sizeof(service), "%u", port);
	r = getaddrinfo(host, service, &hints, &list);
	if (r != 0)
		return fault_plain(f, -EHOSTUNREACH, "host %s is not known: %s", host,
				   gai_strerror(r));
	r = -EHOSTUNREACH;
	for (const struct addrinfo *a = list; r != 0 && a != NULL; a = a->ai_next)
		r = connect_to(a,
			       a->ai_next != NULL
				   ? MIN(end_ms, clock_ms(CLOCK_MONOTONIC) + ADDRESS_MS)
				   : end_ms,
			       ret);
	freeaddrinfo(list);
	return r == 0 ? 0
		      : fault_plain(f, r, "no connection to %s:%u: %s", host, port, strerror(-r));
}

static int
send_all(int fd, const char *s, uint64_t end_ms)
{
	size_t left = strlen(s);
	int    r    = 0;

	while (r == 0 && left > 0) {
		ssize_t n = send(fd, s, left, MSG_NOSIGNAL);

		if (n >= 0) {
			s += n;
			left -= (size_t)n;
		} else if (errno == EAGAIN) {
			r = wait_for(fd, POLLOUT, end_ms);
		} else if (errno != EINTR) {
			r = -errno;
		}
	}
	return r;
}

static int
receive_all(int fd, size_t max_bytes, uint64_t end_ms, struct strbuf *ret)
{
	char buf[16384];

	while (ret->len <= max_bytes) {
		ssize_t n = recv(fd, buf, sizeof(buf), 0);
		int     r = 0;

		if (n == 0)
			return strbuf_error(ret);
		if (n > 0)
			strbuf_add_len(ret, buf, (size_t)n);
		else if (errno == EAGAIN)
			r = wait_for(fd, POLLIN, end_ms);
		else if (errno != EINTR)
			r = -errno;
		if (r != 0)
			return r;
	}
	return -E2BIG;
}

int
http_split(char *answer, size_t len, unsigned *ret_status, char **ret_body)
{
	char    *body = strstr(answer, "\r\n\r\n");
	char    *line = answer;
	uint64_t size;

	if (!str_starts(answer, "HTTP/1.") || body == NULL || strlen(answer) != len ||
	    sscanf(answer, "HTTP/1.%*1[01] %3u", ret_status) != 1 || *ret_status > 999) /* it takes a sign */
		return -EBADMSG;
	*body = '\0';
	body += 4;
	while ((line = strstr(line, "\r\n")) != NULL) {
		size_t n = strcspn(line += 2, "\r");
		char   value[24];

		if (strncasecmp(line, "content-length:", 15) != 0 || n - 15 >= sizeof(value))
			continue;
		(void)snprintf(value, sizeof(value), "%.*s", (int)(n - 15), line + 15);
		if (str_to_u64(str_trim(value), 10, &size) != 0 || strlen(body) < size)
			return -EBADMSG;
	}
	*ret_body = body;
	return 0;
}

int
http_get(const char *host, uint16_t port, const char *path, uint64_t limit_ms, size_t max_bytes,
	 struct strbuf *ret, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf answer = STRBUF_INIT;
	_cleanup_(freep) char               *request =
	    str_format("GET /%s HTTP/1.0\r\nHost: %s:%u\r\n\r\n", path, host, port);
	_cleanup_(closep) int fd     = -EBADF;
	uint64_t              end_ms = clock_ms(CLOCK_MONOTONIC) + limit_ms;
	unsigned              status = 0;
	char                 *body   = NULL;
	int                   r;

	if (request == NULL)
		return -ENOMEM;
	r = open_host(host, port, end_ms, &fd, f);
	if (r != 0)
		return r;
	r = send_all(fd, request, end_ms);
	if (r == 0)
		r = receive_all(fd, max_bytes, end_ms, &answer);
	if (r == 0)
		r = answer.len > 0 ? http_split(answer.s, answer.len, &status, &body) : -EBADMSG;
	if (r != 0)
		return fault_plain(f, r, "no page from http://%s:%u/%s: %s", host, port, path,
				   strerror(-r));
	if (status < 200 || status > 299)
		return fault_plain(f, -ENOENT, "HTTP response error: %u from http://%s:%u/%s",
				   status, host, port, path);
	strbuf_add(ret, marks_defuse(body));
	return strbuf_error(ret);
}
