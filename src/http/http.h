/*
 * A plain HTTP/1.1 server on the event loop. Call everything on the loop's thread.
 *
 * libmicrohttpd is loaded by the first http_server_new(). A program that serves no HTTP does not
 * pay for it or for GnuTLS, which it brings along.
 */
#pragma once

#include "common/fault.h"
#include "loop/loop.h"

struct http_request;
struct http_server;

/*
 * Opens a listening socket (close-on-exec) at a numeric IPv4 address. Port 0 picks a free port.
 * Returns -EINVAL, -EADDRINUSE, -EADDRNOTAVAIL, -EACCES and the like, with a plain fault.
 */
int http_listen(const char *ip, uint16_t port, int *ret_fd, struct fault *f);
/* The local port of a socket, or 0. */
uint16_t http_socket_port(int fd);

/*
 * Called for each complete request; a request body is discarded. Call http_respond() exactly once
 * for it, in the callback or at any later time. Do not free the server in the callback.
 */
typedef void (*http_request_cb)(struct http_request *req, void *arg);

struct http_server_opts {
	/* A listening socket. It stays the caller's: the server works on a duplicate. */
	int fd;
	/*
	 * Default 1024; never more than a quarter of the open-file limit. One more connection
	 * closes the least recently used one, so idle clients cannot lock others out.
	 */
	unsigned max_connections;
	/* Default 30. Time that a request waits for http_respond() does not count. */
	unsigned        idle_timeout_s;
	http_request_cb on_request;
	void           *arg;
};

/* Returns 0, -ENOMEM, or -ELIBACC with a plain fault when the library cannot be used. */
int http_server_new(struct loop *l, const struct http_server_opts *opts, struct http_server **ret,
		    struct fault *f);
/* Closes all connections. Unanswered requests stay valid and still need their http_respond(). */
struct http_server *http_server_free(struct http_server *s);

/* The next five may be called only in the request callback. The strings are valid during it. */
const char *http_request_method(const struct http_request *req);
/* Percent-decoded, without the query. */
const char *http_request_path(const struct http_request *req);
/* The decoded value of a query parameter: "" if it has no value, NULL if it is absent. */
const char *http_request_query(const struct http_request *req, const char *name);
/* The first `max` values of a query parameter that may be repeated. Returns how many. */
size_t http_request_query_all(const struct http_request *req, const char *name, const char **values,
			      size_t max);
/* The value of a header, or NULL. The name is case-insensitive. */
const char *http_request_header(const struct http_request *req, const char *name);

struct http_header {
	const char *name;
	const char *value;
};

struct http_response {
	unsigned                  status;
	const char               *content_type; /* may be NULL */
	const struct http_header *headers;
	size_t                    n_headers;
	const void               *body; /* not sent in answer to HEAD */
	size_t                    body_len;
};

/*
 * Copies the response, queues it and ends the life of `req`. If the client has gone the response is
 * dropped. If memory runs out or a header is invalid, the connection is closed.
 */
void http_respond(struct http_request *req, const struct http_response *response);
/* http_respond() with a text/plain body. */
void http_respond_text(struct http_request *req, unsigned status, const char *text);
/* Responds with status 405 and returns true unless the method is GET or HEAD. */
bool http_reject_unless_get(struct http_request *req);
