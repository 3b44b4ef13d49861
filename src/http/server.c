/*
 * libmicrohttpd without threads of its own, driven through its epoll descriptor. A connection whose
 * request is not answered in the callback is suspended until it is.
 */
#include "http/http.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>

#include "common/open_files.h"
#include "common/str.h"
#include "http/library_private.h"

#define DEFAULT_CONNECTIONS    1024
#define DEFAULT_IDLE_TIMEOUT_S 30

struct peer {
	TAILQ_ENTRY(peer) link;
	int  fd;
	bool evicted; /* shut down, and no longer in the list */
};

enum request_state {
	REQUEST_READING,
	REQUEST_IN_CALLBACK,
	REQUEST_DEFERRED, /* the connection is suspended */
	REQUEST_ANSWERED,
};

/* Freed when both the library and the user have finished with it. */
struct http_request {
	LIST_ENTRY(http_request) link; /* while deferred, and the server lives */
	enum request_state     state;
	struct http_server    *server;     /* NULL: freed while the request was deferred */
	struct MHD_Connection *connection; /* NULL: the library has finished */
	const char            *method;
	const char            *path;
	unsigned               status;
	struct MHD_Response   *response; /* NULL in state ANSWERED: close the connection */
};

struct http_server {
	struct http_server_opts opts;
	struct MHD_Daemon      *daemon;
	struct loop_fd         *watch;
	struct loop_timer      *timer;
	bool                    resumed; /* since the library's last round began */
	LIST_HEAD(, http_request) deferred;
	TAILQ_HEAD(, peer) peers; /* the least recently used first */
	unsigned n_peers;
};

static void
run(struct http_server *s)
{
	unsigned long long ms;

	s->resumed = false;
	(void)http_mhd.run(s->daemon);
	if (s->resumed)
		return; /* the timer is set for another round */
	if (http_mhd.get_timeout(s->daemon, &ms) == MHD_YES)
		loop_timer_start(s->timer, ms, 0);
	else
		loop_timer_stop(s->timer);
}

static void
on_ready(struct loop_fd *w, int fd, int events, int error, void *arg)
{
	run(arg);
}

static void
on_timer(struct loop_timer *t, void *arg)
{
	run(arg);
}

/* ---- connections ---- */

/* Keeps a place free for the next connection by closing the least recently used one. */
static void
on_connection(void *arg, struct MHD_Connection *c, void **context,
	      enum MHD_ConnectionNotificationCode code)
{
	struct http_server *s    = arg;
	struct peer        *peer = *context;

	if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
		if (peer != NULL && !peer->evicted) {
			TAILQ_REMOVE(&s->peers, peer, link);
			s->n_peers--;
		}
		free(peer);
		return;
	}
	*context = peer = calloc(1, sizeof(*peer));
	if (peer == NULL)
		return; /* only the idle timeout closes it */
	peer->fd = http_mhd.get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	TAILQ_INSERT_TAIL(&s->peers, peer, link);
	if (++s->n_peers <= s->opts.max_connections)
		return;
	peer = TAILQ_FIRST(&s->peers);
	TAILQ_REMOVE(&s->peers, peer, link);
	s->n_peers--;
	peer->evicted = true;
	(void)shutdown(peer->fd, SHUT_RDWR); /* the library notices, and closes it */
}

static void
mark_used(struct http_server *s, struct MHD_Connection *c)
{
	struct peer *peer =
	    http_mhd.get_connection_info(c, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;

	if (peer == NULL || peer->evicted)
		return;
	TAILQ_REMOVE(&s->peers, peer, link);
	TAILQ_INSERT_TAIL(&s->peers, peer, link);
}

/* ---- requests ---- */

static void
request_free(struct http_request *req)
{
	if (req->response != NULL)
		http_mhd.destroy_response(req->response);
	free(req);
}

static enum MHD_Result
on_request(void *arg, struct MHD_Connection *c, const char *url, const char *method,
	   const char *version, const char *upload, size_t *upload_size, void **context)
{
	struct http_server  *s   = arg;
	struct http_request *req = *context;

	if (req == NULL) { /* the head; the call that may answer comes next */
		mark_used(s, c);
		*context = req = calloc(1, sizeof(*req));
		if (req == NULL)
			return MHD_NO;
		req->server     = s;
		req->connection = c;
		return MHD_YES;
	}
	if (*upload_size > 0) {
		*upload_size = 0;
		return MHD_YES;
	}
	if (req->state == REQUEST_READING) {
		req->state  = REQUEST_IN_CALLBACK;
		req->method = method;
		req->path   = url;
		s->opts.on_request(req, s->opts.arg);
	}
	if (req->state == REQUEST_IN_CALLBACK) {
		req->state = REQUEST_DEFERRED;
		LIST_INSERT_HEAD(&s->deferred, req, link);
		http_mhd.suspend_connection(c);
		return MHD_YES;
	}
	if (req->response == NULL)
		return MHD_NO;
	return http_mhd.queue_response(c, req->status, req->response);
}

static void
on_completed(void *arg, struct MHD_Connection *c, void **context,
	     enum MHD_RequestTerminationCode why)
{
	struct http_request *req = *context;

	*context = NULL;
	if (req == NULL)
		return;
	if (req->state == REQUEST_DEFERRED)
		req->connection = NULL; /* http_respond() frees it */
	else
		request_free(req);
}

const char *
http_request_method(const struct http_request *req)
{
	assert(req->state == REQUEST_IN_CALLBACK);
	return req->method;
}

const char *
http_request_path(const struct http_request *req)
{
	assert(req->state == REQUEST_IN_CALLBACK);
	return req->path;
}

static const char *
lookup(const struct http_request *req, enum MHD_ValueKind kind, const char *name)
{
	const char *value = NULL;

	assert(req->state == REQUEST_IN_CALLBACK);
	if (http_mhd.lookup_connection_value_n(req->connection, kind, name, strlen(name), &value,
					       NULL) != MHD_YES)
		return NULL;
	return value != NULL ? value : "";
}

const char *
http_request_query(const struct http_request *req, const char *name)
{
	return lookup(req, MHD_GET_ARGUMENT_KIND, name);
}

struct value_list {
	const char  *name;
	const char **values;
	size_t       n, max;
};

static enum MHD_Result
collect_value(void *arg, enum MHD_ValueKind kind, const char *name, const char *value)
{
	struct value_list *list = arg;

	if (list->n < list->max && str_eq_nocase(name, list->name))
		list->values[list->n++] = value != NULL ? value : "";
	return MHD_YES;
}

size_t
http_request_query_all(const struct http_request *req, const char *name, const char **values,
		       size_t max)
{
	struct value_list list = {.name = name, .values = values, .max = max};

	assert(req->state == REQUEST_IN_CALLBACK);
	(void)http_mhd.get_connection_values(req->connection, MHD_GET_ARGUMENT_KIND, collect_value,
					     &list);
	return list.n;
}

const char *
http_request_header(const struct http_request *req, const char *name)
{
	return lookup(req, MHD_HEADER_KIND, name);
}

/* ---- responses ---- */

static struct MHD_Response *
build_response(const struct http_response *from)
{
	/* The library's interface is not const; it copies. */
	struct MHD_Response *r = http_mhd.create_response_from_buffer(
	    from->body_len, (void *)(uintptr_t)from->body, MHD_RESPMEM_MUST_COPY);
	bool ok = r != NULL;

	if (ok && from->content_type != NULL)
		ok = http_mhd.add_response_header(r, MHD_HTTP_HEADER_CONTENT_TYPE,
						  from->content_type) == MHD_YES;
	for (size_t i = 0; ok && i < from->n_headers; i++)
		ok = http_mhd.add_response_header(r, from->headers[i].name,
						  from->headers[i].value) == MHD_YES;
	if (ok || r == NULL)
		return r;
	http_mhd.destroy_response(r);
	return NULL;
}

void
http_respond(struct http_request *req, const struct http_response *response)
{
	struct http_server *s        = req->server;
	bool                deferred = req->state == REQUEST_DEFERRED;

	assert(deferred || req->state == REQUEST_IN_CALLBACK);
	if (deferred && s != NULL)
		LIST_REMOVE(req, link);
	if (req->connection == NULL) {
		request_free(req);
		return;
	}
	assert(s != NULL);
	req->state    = REQUEST_ANSWERED;
	req->status   = response->status;
	req->response = build_response(response);
	if (!deferred)
		return;
	/* The caller may be in another request's callback, where the library must not be run. */
	http_mhd.resume_connection(req->connection);
	s->resumed = true;
	loop_timer_start(s->timer, 0, 0);
}

static struct http_response
text_response(unsigned status, const char *text)
{
	return (struct http_response){.status       = status,
				      .content_type = "text/plain; charset=utf-8",
				      .body         = text,
				      .body_len     = strlen(text)};
}

void
http_respond_text(struct http_request *req, unsigned status, const char *text)
{
	struct http_response response = text_response(status, text);

	http_respond(req, &response);
}

bool
http_reject_unless_get(struct http_request *req)
{
	static const struct http_header allow  = {MHD_HTTP_HEADER_ALLOW, "GET, HEAD"};
	const char                     *method = http_request_method(req);
	struct http_response            response;

	if (str_eq(method, MHD_HTTP_METHOD_GET) || str_eq(method, MHD_HTTP_METHOD_HEAD))
		return false;
	response           = text_response(MHD_HTTP_METHOD_NOT_ALLOWED, "only GET and HEAD\n");
	response.headers   = &allow;
	response.n_headers = 1;
	http_respond(req, &response);
	return true;
}

/* ---- start and stop ---- */

static int
start_daemon(struct http_server *s, struct loop *l, struct fault *f)
{
	const union MHD_DaemonInfo *info;
	int                         fd = fcntl(s->opts.fd, F_DUPFD_CLOEXEC, 3);
	int                         r;

	if (fd < 0) {
		r = errno;
		return fault_plain(f, -r, "cannot start the HTTP server: %s", strerror(r));
	}
	/* The library owns the duplicate now. Its connection limit includes evicted connections. */
	s->daemon = http_mhd.start_daemon(
	    MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL, on_request, s,
	    MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT, 2 * s->opts.max_connections,
	    MHD_OPTION_NOTIFY_CONNECTION, on_connection, s, MHD_OPTION_CONNECTION_TIMEOUT,
	    s->opts.idle_timeout_s, MHD_OPTION_NOTIFY_COMPLETED, on_completed, s, MHD_OPTION_END);
	if (s->daemon == NULL)
		return fault_plain(f, -ENOMEM, "cannot start the HTTP server");
	info = http_mhd.get_daemon_info(s->daemon, MHD_DAEMON_INFO_EPOLL_FD);
	if (info == NULL)
		return fault_plain(f, -ELIBACC, HTTP_LIBRARY " was built without epoll");
	r = loop_fd_new(l, info->epoll_fd, on_ready, s, &s->watch);
	if (r == 0)
		r = loop_timer_new(l, on_timer, s, &s->timer);
	return r < 0 ? r : loop_fd_want(s->watch, LOOP_READABLE);
}

int
http_server_new(struct loop *l, const struct http_server_opts *opts, struct http_server **ret,
		struct fault *f)
{
	uint64_t            limit = opts->max_connections ?: DEFAULT_CONNECTIONS;
	struct http_server *s;
	int                 r = http_library_load(f);

	if (r < 0)
		return r;
	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return -ENOMEM;
	TAILQ_INIT(&s->peers);
	LIST_INIT(&s->deferred);
	s->opts                 = *opts;
	s->opts.max_connections = (unsigned)MIN(open_files_limit() / 4, limit);
	s->opts.idle_timeout_s  = opts->idle_timeout_s ?: DEFAULT_IDLE_TIMEOUT_S;
	r                       = start_daemon(s, l, f);
	if (r < 0) {
		http_server_free(s);
		return r;
	}
	*ret = s;
	return 0;
}

struct http_server *
http_server_free(struct http_server *s)
{
	struct http_request *req;

	if (s == NULL)
		return NULL;
	s->watch = loop_fd_free(s->watch);
	s->timer = loop_timer_free(s->timer);
	/* The library does not stop while connections are suspended. */
	LIST_FOREACH(req, &s->deferred, link)
	{
		req->server = NULL;
		if (req->connection != NULL)
			http_mhd.resume_connection(req->connection);
	}
	if (s->daemon != NULL)
		http_mhd.stop_daemon(s->daemon);
	free(s);
	return NULL;
}
