/*
 * The dRPC server: a listener, its sessions, and the calls they have in flight. A session is in one
 * of three states: reading, serving one call, or sending its answer; it reads again only when the
 * answer is out. A call holds its session weakly: when the session ends first, the answer goes
 * nowhere. At its limit of sessions a private server stops accepting, and callers wait in the backlog.
 */
#include "drpc/drpc.h"

#include <assert.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/socket.h>

#include "common/log.h"
#include "common/message_bytes.h"
#include "common/message_marks.h"
#include "common/open_files.h"
#include "common/vec.h"
#include "drpc/hold.h"
#include "drpc/server_private.h"
#include "drpc/server_socket.h"
#include "drpc/socket_private.h"

#define DEFAULT_MAX_SESSIONS     16384
#define DEFAULT_WRITE_TIMEOUT_MS 30000
#define READS_PER_EVENT          16  /* then other descriptors of the loop have their turn */
#define ACCEPT_PAUSE_MS          100 /* after running out of descriptors */
/* A public server empties the queue of its listener quickly: one user may have filled it. */
#define PUBLIC_ACCEPTS_PER_EVENT 1024
#define BODY_TAG                 0x1a /* field 3 of drpc.Response, length-delimited */
#define VARINT_MAX_BYTES         10

/* ---- sessions ---- */

/* A public server is never full: a new session displaces another one, or is refused. */
static bool
is_full(const struct drpc_server *s)
{
	return !s->is_public && s->n_sessions >= s->opts.max_sessions;
}

static void
update_listener(struct drpc_server *s)
{
	bool accepts = !s->paused && !is_full(s) && !loop_timer_active(s->accept_pause);

	/* This fails only for a descriptor that is closing. */
	(void)loop_fd_want(s->watch, accepts ? LOOP_READABLE : 0);
}

static void
session_await_call(struct drpc_session *s)
{
	if (s->server->is_public)
		loop_timer_start(s->stalled, s->server->public_opts.idle_timeout_ms, 0);
}

void
drpc_session_free(struct drpc_session *s)
{
	bool was_full = is_full(s->server);

	if (s->call != NULL)
		s->call->session = NULL;
	if (s->user != NULL)
		drpc_user_remove_session(s);
	LIST_REMOVE(s, link);
	s->server->n_sessions--;
	if (was_full)
		update_listener(s->server);
	loop_fd_free(s->watch);
	loop_timer_free(s->stalled);
	closep(&s->fd);
	drpc_assembler_reset(&s->in);
	drpc_output_reset(&s->out);
	free(s);
}

/* Ends a session that an error of reading or writing stopped. */
static void
session_fail(struct drpc_session *s, int err)
{
	if (err == -EPROTO || err == -EMSGSIZE || err == -ETIMEDOUT)
		s->server->counters.broken++;
	if (err != -ENOTCONN)
		log_debug("dRPC session on %s closed: %s", s->server->path, strerror(-err));
	drpc_session_free(s);
}

static void
session_set_state(struct drpc_session *s, enum session_state state)
{
	static const int wanted[] = {
	    [SESSION_READING] = LOOP_READABLE,
	    [SESSION_SERVING] = 0,
	    [SESSION_SENDING] = LOOP_WRITABLE,
	};

	if (s->state == state)
		return;
	s->state = state;
	if (state == SESSION_SENDING)
		loop_timer_start(s->stalled, s->server->opts.write_timeout_ms, 0);
	else
		loop_timer_stop(s->stalled);
	(void)loop_fd_want(s->watch,
			   wanted[state]); /* fails only for a descriptor that is closing */
}

/*
 * Sends what is queued. Returns 0 also when the peer has to read first; on error the session is
 * still there.
 */
static int
session_flush(struct drpc_session *s)
{
	int r = (s->is_bare ? drpc_socket_flush_bare : drpc_socket_flush)(s->fd, &s->out);

	if (r == -EAGAIN) {
		session_set_state(s, SESSION_SENDING);
		return 0;
	}
	if (r == 0) {
		session_set_state(s, SESSION_READING);
		session_await_call(s);
	}
	return r == -EPIPE || r == -ECONNRESET ? -ENOTCONN : r;
}

static void
session_stalled(struct loop_timer *t, void *arg)
{
	session_fail(arg, -ETIMEDOUT);
}

/* ---- calls ---- */

static struct drpc_call *
call_free(struct drpc_call *c)
{
	if (c->session != NULL)
		c->session->call = NULL;
	if (c->server != NULL) {
		c->server->n_held -= c->held;
		LIST_REMOVE(c, link);
	}
	if (c->msg != NULL)
		drpc__call__free_unpacked(c->msg, NULL);
	free(c);
	return NULL;
}

/* Queues the answer of the session's call. -ENOMEM leaves nothing queued. */
static int
session_answer(struct drpc_session *s, int64_t sequence, Drpc__Status status, const uint8_t *body,
	       size_t len)
{
	Drpc__Response resp = DRPC__RESPONSE__INIT;
	uint8_t       *packed;
	size_t         size;

	resp.sequence  = sequence;
	resp.status    = status;
	resp.body.data = (uint8_t *)body;
	resp.body.len  = len;
	packed         = message_pack(&resp.base, &size);
	if (packed == NULL)
		return -ENOMEM;
	drpc_output_begin_take(&s->out, packed, size);
	if (status != DRPC__STATUS__SUCCESS)
		s->server->counters.failed++;
	return 0;
}

/* Queues a successful answer whose body is `body` and then `tail`. */
static int
session_answer_with_tail(struct drpc_session *s, int64_t sequence, const uint8_t *body, size_t len,
			 struct drpc_blob *tail)
{
	Drpc__Response resp = DRPC__RESPONSE__INIT;
	uint8_t       *packed;
	size_t         size, rest;

	resp.sequence = sequence;
	packed = malloc(drpc__response__get_packed_size(&resp) + 1 + VARINT_MAX_BYTES + len);
	if (packed == NULL)
		return -ENOMEM;
	size           = drpc__response__pack(&resp, packed);
	packed[size++] = BODY_TAG;
	for (rest = len + tail->len; rest >= 0x80; rest >>= 7)
		packed[size++] = (uint8_t)(rest | 0x80);
	packed[size++] = (uint8_t)rest;
	if (len > 0)
		memcpy(packed + size, body, len);
	drpc_output_begin_with_tail(&s->out, packed, size + len, tail);
	return 0;
}

static void
call_finish(struct drpc_call *c, Drpc__Status status, const uint8_t *body, size_t len,
	    struct drpc_blob *tail)
{
	struct drpc_session *s           = c->session;
	bool                 dispatching = c->dispatching;
	int                  r;

	if (s == NULL) {
		call_free(c);
		return;
	}
	r = tail != NULL ? session_answer_with_tail(s, c->msg->sequence, body, len, tail)
			 : session_answer(s, c->msg->sequence, status, body, len);
	call_free(c);
	if (r == 0 && !dispatching)
		r = session_flush(s);
	if (r < 0 && !dispatching) /* while dispatching, serve_message() sends the answer or ends */
		session_fail(s, r);
}

void
drpc_call_fail(struct drpc_call *c, Drpc__Status status)
{
	assert(status != DRPC__STATUS__SUCCESS);
	call_finish(c, status, NULL, 0, NULL);
}

void
drpc_call_reply(struct drpc_call *c, const ProtobufCMessage *resp)
{
	drpc_call_reply_with_tail(c, resp, NULL);
}

void
drpc_call_reply_with_tail(struct drpc_call *c, const ProtobufCMessage *resp, struct drpc_blob *tail)
{
	size_t                    len = resp != NULL ? protobuf_c_message_get_packed_size(resp) : 0;
	_cleanup_(freep) uint8_t *body = NULL;

	if (len > 0) {
		body = malloc(len);
		if (body == NULL) {
			drpc_call_fail(c, DRPC__STATUS__FAILED_MARSHAL);
			return;
		}
		(void)protobuf_c_message_pack(resp, body);
	}
	call_finish(c, DRPC__STATUS__SUCCESS, body, len, tail);
}

void
drpc_call_reply_packed(struct drpc_call *c, const void *body, size_t len)
{
	call_finish(c, DRPC__STATUS__SUCCESS, body, len, NULL);
}

static bool
hold(struct drpc_call *c, uint64_t eighths)
{
	struct drpc_server *s = c->server;

	assert(c->dispatching && !c->held);
	c->held = s->n_held < s->opts.max_sessions * eighths / 8;
	s->n_held += c->held;
	return c->held;
}

bool
drpc_call_hold(struct drpc_call *c)
{
	return hold(c, 6);
}

bool
drpc_call_hold_essential(struct drpc_call *c)
{
	return hold(c, 7);
}

int32_t
drpc_call_method(const struct drpc_call *c)
{
	return c->msg->method;
}

const void *
drpc_call_body(const struct drpc_call *c, size_t *ret_len)
{
	*ret_len = c->msg->body.len;
	return c->msg->body.data;
}

ProtobufCMessage *
drpc_call_unpack(struct drpc_call *c, const ProtobufCMessageDescriptor *d)
{
	ProtobufCMessage *m =
	    protobuf_c_message_unpack(d, NULL, c->msg->body.len, c->msg->body.data);

	message_defuse(m);
	if (m == NULL)
		drpc_call_fail(c, DRPC__STATUS__FAILED_UNMARSHAL_PAYLOAD);
	return m;
}

/* ---- dispatch ---- */

static const struct module *
find_module(struct drpc_server *s, int32_t id)
{
	vec_foreach (&s->modules, m)
		if (m->id == id)
			return m;
	return NULL;
}

/* A module has one entry for each owner of its methods. */
static const struct drpc_method *
find_method(struct drpc_server *s, int32_t module, int32_t method, void **ret_arg)
{
	vec_foreach (&s->modules, m) {
		for (size_t i = 0; m->id == module && i < m->n_methods; i++) {
			if (m->methods[i].method == method) {
				*ret_arg = m->arg;
				return &m->methods[i];
			}
		}
	}
	return NULL;
}

static void
dispatch(struct drpc_server *s, struct drpc_call *c)
{
	void                     *arg = NULL;
	const struct drpc_method *m   = find_method(s, c->msg->module, c->msg->method, &arg);

	if (m != NULL)
		m->fn(c, arg);
	else if (find_module(s, c->msg->module) != NULL)
		drpc_call_fail(c, DRPC__STATUS__UNKNOWN_METHOD);
	else
		drpc_call_fail(c, DRPC__STATUS__UNKNOWN_MODULE);
}

/* Makes the call that arrived and serves it. On error the session is still there. */
static int
serve_message(struct drpc_session *s)
{
	struct drpc_server *server = s->server;
	struct drpc_call   *c      = calloc(1, sizeof(*c));
	int                 r;

	if (c == NULL)
		return -ENOMEM;
	server->counters.calls++;
	*c = (struct drpc_call){.server = server, .session = s, .dispatching = true, .peer = s->peer};
	LIST_INSERT_HEAD(&server->calls, c, link);
	c->msg = drpc__call__unpack(NULL, s->in.len, s->in.data);
	s->is_bare = c->is_bare = s->in.is_bare;
	drpc_assembler_reset(&s->in);
	s->call = c;
	if (c->msg == NULL) {
		r = session_answer(s, -1, DRPC__STATUS__FAILED_UNMARSHAL_CALL, NULL, 0);
		call_free(c);
		return r < 0 ? r : session_flush(s);
	}
	dispatch(server, c);
	if (s->call != NULL) { /* answered later */
		s->call->dispatching = false;
		session_set_state(s, SESSION_SERVING);
		return 0;
	}
	return s->out.active ? session_flush(s) : -ENOMEM;
}

static void
session_read(struct drpc_session *s)
{
	int reads = s->server->is_public ? 1 : READS_PER_EVENT;

	for (int i = 0; i < reads && s->state == SESSION_READING; i++) {
		bool complete = false;
		int  r        = drpc_socket_read(s->fd, &s->in, &complete);

		if (r == -EAGAIN)
			return;
		if (r == 0 && complete)
			r = serve_message(s);
		if (r < 0) {
			session_fail(s, r == -ECONNRESET ? -ENOTCONN : r);
			return;
		}
	}
}

static void
session_ready(struct loop_fd *w, int fd, int events, int error, void *arg)
{
	struct drpc_session *s = arg;
	int                  r;

	if (s->state == SESSION_READING) {
		session_read(s);
	} else if (s->state == SESSION_SENDING) {
		r = session_flush(s);
		if (r < 0)
			session_fail(s, r);
	}
}

/* ---- listener ---- */

static int
session_new(struct drpc_server *server, int fd, const struct ucred *peer)
{
	struct drpc_session *s = calloc(1, sizeof(*s));
	int                  r;

	if (s == NULL)
		return -ENOMEM;
	*s = (struct drpc_session){.server = server, .fd = fd, .state = SESSION_READING, .peer = *peer};
	s->in.max_bytes    = server->opts.max_message_bytes;
	s->in.accepts_bare = server->is_public;
	r                  = loop_timer_new(server->loop, session_stalled, s, &s->stalled);
	if (r == 0)
		r = loop_fd_new(server->loop, fd, session_ready, s, &s->watch);
	if (r == 0)
		r = loop_fd_want(s->watch, LOOP_READABLE);
	if (r == 0 && server->is_public)
		r = drpc_user_add_session(s);
	if (r < 0) {
		loop_fd_free(s->watch);
		loop_timer_free(s->stalled);
		free(s);
		return r;
	}
	LIST_INSERT_HEAD(&server->sessions, s, link);
	server->n_sessions++;
	server->counters.sessions++;
	session_await_call(s);
	return 0;
}

static void
accept_again(struct loop_timer *t, void *arg)
{
	update_listener(arg);
}

static void
listener_ready(struct loop_fd *w, int listen_fd, int events, int error, void *arg)
{
	struct drpc_server *s = arg;

	for (int i = 0; i < (s->is_public ? PUBLIC_ACCEPTS_PER_EVENT : READS_PER_EVENT); i++) {
		struct ucred peer = {.uid = (uid_t)-1, .gid = (gid_t)-1};
		int          fd   = accept4(listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

		if (fd < 0 &&
		    (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS)) {
			open_files_log_accept_error("dRPC socket", errno);
			loop_timer_start(s->accept_pause, ACCEPT_PAUSE_MS, 0);
			update_listener(s); /* it stays readable: do not spin */
			return;
		}
		if (fd < 0)
			return;
		if (!drpc_server_admit(s, fd, &peer)) {
			s->counters.refused++;
			close(fd);
		} else if (session_new(s, fd, &peer) < 0) {
			close(fd);
		} else if (is_full(s)) {
			update_listener(s);
			return;
		}
	}
}

int
drpc_listen(const char *path, int *ret_fd, struct fault *f)
{
	return drpc_socket_listen(path, ret_fd, f);
}

int
drpc_connect(const char *path, int *ret_fd)
{
	return drpc_socket_connect(path, ret_fd);
}

int
drpc_server_listen_fd(const struct drpc_server *s)
{
	return s->fd;
}

void
drpc_server_pause(struct drpc_server *s, bool paused)
{
	s->paused = paused;
	update_listener(s);
}

bool
drpc_server_is_idle(const struct drpc_server *s)
{
	return LIST_EMPTY(&s->sessions) && LIST_EMPTY(&s->calls);
}

int
drpc_server_new(struct loop *l, const struct drpc_server_opts *opts, struct drpc_server **ret,
		struct fault *f)
{
	int fd;
	int r = drpc_socket_listen(opts->path, &fd, f);

	if (r < 0)
		return r;
	r = drpc_server_new_take(l, opts, fd, ret, f);
	if (r < 0)
		(void)unlink(opts->path); /* a stale one is removed at the next start */
	return r;
}

int
drpc_server_new_take(struct loop *l, const struct drpc_server_opts *opts, int fd,
		     struct drpc_server **ret, struct fault *f)
{
	struct drpc_server *s = calloc(1, sizeof(*s));
	int                 r;

	if (s == NULL) {
		closep(&fd);
		return fault_plain(f, -ENOMEM, "socket %s: out of memory", opts->path);
	}
	*s = (struct drpc_server){.loop = l, .fd = fd, .opts = *opts};
	memcpy(s->path, opts->path,
	       strlen(opts->path) + 1); /* listening on it proves that it fits */
	s->opts.path = s->path;
	if (s->opts.max_sessions == 0)
		s->opts.max_sessions = (unsigned)MIN(open_files_limit() / 2, DEFAULT_MAX_SESSIONS);
	if (s->opts.max_message_bytes == 0)
		s->opts.max_message_bytes = DRPC_MAX_MESSAGE;
	if (s->opts.write_timeout_ms == 0)
		s->opts.write_timeout_ms = DEFAULT_WRITE_TIMEOUT_MS;
	r = loop_timer_new(l, accept_again, s, &s->accept_pause);
	if (r == 0)
		r = loop_fd_new(l, s->fd, listener_ready, s, &s->watch);
	if (r == 0)
		r = loop_fd_want(s->watch, LOOP_READABLE);
	if (r < 0) {
		drpc_server_free(s, false); /* it may be inherited, and still in use */
		return fault_plain(f, r, "socket %s: %s", opts->path, strerror(-r));
	}
	*ret = s;
	return 0;
}

int
drpc_server_add_module(struct drpc_server *s, int32_t module, const struct drpc_method *methods,
		       size_t n, void *arg)
{
	if (find_module(s, module) != NULL)
		return -EEXIST;
	return drpc_server_add_methods(s, module, methods, n, arg);
}

int
drpc_server_add_methods(struct drpc_server *s, int32_t module, const struct drpc_method *methods,
			size_t n, void *arg)
{
	void *owner;

	for (size_t i = 0; i < n; i++)
		if (find_method(s, module, methods[i].method, &owner) != NULL)
			return -EEXIST;
	return vec_push(
	    &s->modules,
	    (struct module){.id = module, .methods = methods, .n_methods = n, .arg = arg});
}

void
drpc_server_get_counters(const struct drpc_server *s, struct drpc_counters *ret)
{
	*ret = s->counters;
}

struct drpc_server *
drpc_server_free(struct drpc_server *s, bool unlink_path)
{
	struct drpc_call *c;

	if (s == NULL)
		return NULL;
	while (!LIST_EMPTY(&s->sessions))
		drpc_session_free(LIST_FIRST(&s->sessions));
	while ((c = LIST_FIRST(&s->calls)) != NULL) {
		assert(!c->dispatching);
		LIST_REMOVE(c, link);
		c->server = NULL;
	}
	loop_fd_free(s->watch);
	loop_timer_free(s->accept_pause);
	closep(&s->fd);
	if (unlink_path)
		(void)unlink(s->path); /* gone already is fine */
	vec_fini(&s->modules);
	free(s);
	return NULL;
}
