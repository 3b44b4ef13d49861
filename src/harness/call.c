/*
 * dRPC calls to engines. Each instance has a queue before the calls it is given at once; a call
 * checks the instance's state when its turn comes, not when it is made. A harness call
 * is a sequence of instance calls that moves on while instances cannot take it.
 *
 * An engine gets one request about drives at a time. Upstream's engine yields while it holds SPDK's
 * PCI mutex, so a second request can deadlock it. The engine cannot cancel a request, so one that its
 * caller has given up keeps its turn until the engine answers or exits.
 * See DEFECT_DRIVE_LIST_DEADLOCK.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/deadline.h"
#include "common/log.h"
#include "common/message_bytes.h"
#include "harness/harness_private.h"

/* What a call is for. */
enum purpose {
	TO_ENGINE, /* this one */
	TO_ANY,    /* whichever can: part of a harness call */
	TO_SET_UP, /* allowed before the engine is ready */
};

struct har_call {
	struct har_instance              *i; /* NULL for a harness call, which owns `inner` */
	struct har_harness               *h;
	enum drpc_mgmt_method             method;
	void                             *body;
	size_t                            body_len;
	uint64_t                          deadline_ms; /* loop time; 0: none */
	enum purpose                      purpose;
	bool                              cancelled;
	bool                              posted;
	bool                              released; /* see har_call_release_place() */
	har_reply_cb                      cb;
	void                             *arg;
	struct drpc_request              *request;
	struct loop_timer                *deadline; /* of a request about drives */

	/* an end that was decided here, on its way through the loop */
	int          err;
	struct fault f;

	/* harness calls */
	size_t           next; /* index of the instance to try */
	struct har_call *inner;
};

static void pump(struct har_instance *i);
static void try_next(struct har_call *c);

static struct har_call *
call_free(struct har_call *c)
{
	(void)loop_timer_free(c->deadline);
	free(c->body);
	free(c);
	return NULL;
}

static int
call_new(struct har_harness *h, enum drpc_mgmt_method method, const ProtobufCMessage *body,
	 uint64_t timeout_ms, har_reply_cb cb, void *arg, struct har_call **ret)
{
	struct har_call *c = calloc(1, sizeof(*c));

	if (c == NULL)
		return -ENOMEM;
	c->h      = h;
	c->method = method;
	c->cb     = cb;
	c->arg    = arg;
	if (timeout_ms != 0 && timeout_ms != UINT64_MAX)
		c->deadline_ms = loop_now_ms(h->loop) + timeout_ms;
	if (body != NULL) {
		c->body = message_pack(body, &c->body_len);
		if (c->body == NULL) {
			call_free(c);
			return -ENOMEM;
		}
	}
	*ret = c;
	return 0;
}

static uint64_t
time_left(const struct har_call *c)
{
	uint64_t now = loop_now_ms(c->h->loop);

	if (c->deadline_ms == 0)
		return UINT64_MAX;
	return deadline_left_ms(c->deadline_ms, now);
}

/* ---- calls to one instance ---- */

static bool
is_about_drives(const struct har_call *c)
{
	return c->method == DRPC_MGMT_SMD_DEVS || c->method == DRPC_MGMT_SMD_POOLS ||
	       c->method == DRPC_MGMT_BIO_HEALTH || c->method == DRPC_MGMT_LED_MANAGE ||
	       c->method == DRPC_MGMT_SET_FAULTY || c->method == DRPC_MGMT_REPLACE_STORAGE;
}

static bool
is_query(const struct har_call *c)
{
	return c->method == DRPC_MGMT_PING_RANK || c->method == DRPC_MGMT_SMD_DEVS ||
	       c->method == DRPC_MGMT_BIO_HEALTH || c->method == DRPC_MGMT_POOL_QUERY ||
	       c->method == DRPC_MGMT_POOL_GET_PROP || c->method == DRPC_MGMT_POOL_QUERY_TARGET ||
	       c->method == DRPC_MGMT_POOL_GET_ACL || c->method == DRPC_MGMT_LIST_CONTAINERS ||
	       c->method == DRPC_MGMT_GROUP_STATUS_GET;
}

static bool
has_drive_request(const struct har_instance *i)
{
	vec_foreach (&i->running, c)
		if (is_about_drives(*c))
			return true;
	return false;
}

/* Takes a call out of those that run. */
static void
end_running(struct har_instance *i, const struct har_call *c)
{
	size_t k = 0;

	while (k < i->running.n && i->running.v[k] != c)
		k++;
	assert(k < i->running.n);
	vec_remove(&i->running, k);
}

/* A call that ran ends; the next one may begin. */
static void
finish(struct har_call *c, int err, const struct fault *f, const void *body, size_t len)
{
	struct har_instance *i = c->i;

	end_running(i, c);
	if (!c->cancelled)
		c->cb(err, f, body, len, c->arg);
	call_free(c);
	pump(i);
}

static void
finish_posted(void *arg)
{
	struct har_call *c = arg;

	if (c->i == NULL) { /* the instance is gone */
		call_free(c);
		return;
	}
	finish(c, c->err, &c->f, NULL, 0);
}

/* Ends a running call with a fault decided here; never from inside the function that started it.
 */
static void
fail_later(struct har_call *c, int err)
{
	c->err      = err;
	c->posted   = true;
	c->deadline = loop_timer_free(c->deadline);
	if (loop_post(c->h->loop, finish_posted, c) < 0) {
		log_debug("engine %u: a dRPC call was lost for lack of memory", c->i->idx);
		end_running(c->i, c);
		call_free(c);
	}
}

static int
not_started(struct fault *f)
{
	fault_set(f, FAULT_SERVER_DATA_PLANE_NOT_STARTED,
		  "DAOS I/O Engine instance not started or not responding on dRPC");
	return -EAGAIN;
}

static void
describe_timeout(const struct har_call *c, struct fault *f)
{
	fault_plain(f, -ETIMEDOUT, "engine %u gave no answer to dRPC method %d in time", c->i->idx,
		    (int)c->method);
}

static void
replied(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	struct har_call *c = arg;
	struct fault     f = FAULT_INIT;

	c->request = NULL;
	/* Another engine can repeat a query whose engine has exited. */
	if (err == -ECONNREFUSED || err == -ENOENT ||
	    (err == -ECONNRESET && c->purpose == TO_ANY && is_query(c)))
		err = not_started(&f);
	else if (err == -ETIMEDOUT)
		describe_timeout(c, &f);
	else if (err < 0)
		fault_plain(&f, err, "dRPC method %d of engine %u failed: %s", (int)c->method,
			    c->i->idx, strerror(-err));
	else if (status != DRPC__STATUS__SUCCESS)
		err = fault_plain(&f, -EREMOTEIO, "engine %u answered dRPC method %d with %s",
				  c->i->idx, (int)c->method, drpc_status_name(status));
	finish(c, err, err < 0 ? &f : NULL, body, len);
}

static void
start(struct har_call *c)
{
	struct har_instance  *i    = c->i;
	uint64_t              left = time_left(c);
	struct drpc_call_opts opts;
	int                   r;

	if (left == 0) {
		fail_later(c, fault_plain(&c->f, -ETIMEDOUT,
					  "no time left for dRPC method %d of engine %u",
					  (int)c->method, i->idx));
		return;
	}
	if (i->child == NULL || (c->purpose == TO_ANY && i->given_up)) {
		fail_later(c, not_started(&c->f));
		return;
	}
	if (!i->notify.set || (c->purpose != TO_SET_UP && i->state != HAR_STATE_READY && !i->was_ready)) {
		fail_later(c, fault_plain(&c->f, -EAGAIN, "engine not ready yet"));
		return;
	}
	opts = (struct drpc_call_opts){
	    .path       = i->notify.drpc_path,
	    .module     = DRPC_MODULE_MGMT,
	    .method     = c->method,
	    .sequence   = 1,
	    .packed     = {.len = c->body_len, .data = c->body},
	    .timeout_ms = left == UINT64_MAX || c->deadline != NULL ? 0 : left,
	};
	r = drpc_call_start(c->h->loop, &opts, replied, c, &c->request);
	if (r == -ECONNREFUSED || r == -ENOENT)
		fail_later(c, not_started(&c->f));
	else if (r < 0)
		fail_later(c, fault_plain(&c->f, r, "dRPC method %d of engine %u failed: %s",
					  (int)c->method, i->idx, strerror(-r)));
}

static size_t
places_taken(const struct har_instance *i)
{
	size_t n = 0;

	vec_foreach (&i->running, c)
		n += !(*c)->released;
	return n;
}

static void
pump(struct har_instance *i)
{
	size_t k = 0;

	while (k < i->calls.n && places_taken(i) < HAR_CALLS_AT_ONCE) {
		struct har_call *c = i->calls.v[k];

		if (is_about_drives(c) && has_drive_request(i)) {
			k++;
			continue;
		}
		vec_remove(&i->calls, k);
		i->running.v[i->running.n++] = c; /* enqueue_take() made room */
		start(c);
	}
}

static void
on_drive_deadline(struct loop_timer *timer, void *arg)
{
	struct har_call *c      = arg;
	har_reply_cb     cb     = c->cb;
	void            *cb_arg = c->arg;
	struct fault     f      = FAULT_INIT;

	if (c->request != NULL)
		describe_timeout(c, &f);
	else
		fault_plain(
		    &f, -ETIMEDOUT,
		    "engine %u has not answered earlier requests, so dRPC method %d was not sent",
		    c->i->idx, (int)c->method);
	har_call_cancel(c);
	cb(-ETIMEDOUT, &f, NULL, 0, cb_arg);
}

/* Frees the call on failure. */
static int
enqueue_take(struct har_instance *i, enum purpose purpose, struct har_call *c, struct har_call **ret)
{
	int r = i->calls.n >= HAR_CALL_QUEUE_MAX
		    ? -ENOBUFS
		    : vec_reserve(&i->running, i->running.n + i->calls.n + 1);

	c->i       = i;
	c->purpose = purpose;
	if (r == 0 && is_about_drives(c) && c->deadline_ms != 0)
		r = loop_timer_new(c->h->loop, on_drive_deadline, c, &c->deadline);
	if (r == 0)
		r = vec_push(&i->calls, c);
	if (r < 0) {
		call_free(c);
		return r;
	}
	if (ret != NULL)
		*ret = c;
	if (c->deadline != NULL)
		loop_timer_start(c->deadline, time_left(c), 0);
	pump(i);
	return 0;
}

static int
instance_call(struct har_instance *i, enum purpose purpose, enum drpc_mgmt_method method,
	      const ProtobufCMessage *body, uint64_t timeout_ms, har_reply_cb cb, void *arg,
	      struct har_call **ret)
{
	struct har_call *c;
	int              r = call_new(i->h, method, body, timeout_ms, cb, arg, &c);

	return r < 0 ? r : enqueue_take(i, purpose, c, ret);
}

int
har_instance_call(struct har_instance *i, enum drpc_mgmt_method method,
		  const ProtobufCMessage *body, uint64_t timeout_ms, har_reply_cb cb, void *arg,
		  struct har_call **ret)
{
	return instance_call(i, TO_ENGINE, method, body, timeout_ms, cb, arg, ret);
}

int
har_instance_setup_call(struct har_instance *i, enum drpc_mgmt_method method,
			const ProtobufCMessage *body, uint64_t timeout_ms, har_reply_cb cb,
			void *arg)
{
	return instance_call(i, TO_SET_UP, method, body, timeout_ms, cb, arg, NULL);
}

void
har_instance_given_up(struct har_instance *i)
{
	i->given_up = true;
	vec_foreach (&i->running, p) {
		struct har_call *c = *p;

		if (c->purpose != TO_ANY || c->request == NULL)
			continue;
		drpc_request_cancel(c->request);
		c->request = NULL;
		fail_later(c, fault_plain(&c->f, -EHOSTDOWN,
					  "engine %u does not answer, and the other engines take it for dead", i->idx));
	}
}

/* Ends a call of an instance that goes away. */
static void
drop(struct har_call *c)
{
	struct fault f = FAULT_INIT;

	fault_plain(&f, -ECANCELED, "the server is shutting down");
	if (!c->cancelled)
		c->cb(-ECANCELED, &f, NULL, 0, c->arg);
	c->cancelled = true;
	c->i         = NULL;
	if (!c->posted) /* otherwise freed when the post arrives */
		call_free(c);
}

bool
har_calls_must_finish(const struct har_instance *i)
{
	vec_foreach (&i->running, c)
		if (is_about_drives(*c) ? !(*c)->cancelled : !is_query(*c))
			return true;
	vec_foreach (&i->calls, c)
		if (!is_query(*c))
			return true;
	return false;
}

void
har_calls_drop(struct har_instance *i)
{
	while (i->running.n > 0) {
		struct har_call *c = i->running.v[--i->running.n];

		if (c->request != NULL)
			drpc_request_cancel(c->request);
		drop(c);
	}
	while (i->calls.n > 0) {
		struct har_call *c = i->calls.v[0];

		vec_remove(&i->calls, 0);
		drop(c);
	}
	vec_fini(&i->running);
	vec_fini(&i->calls);
}

/* ---- calls to whichever instance can ---- */

static void
harness_finish(struct har_call *c, int err, const struct fault *f, const void *body, size_t len)
{
	if (!c->cancelled)
		c->cb(err, f, body, len, c->arg);
	call_free(c);
}

static void
harness_finish_posted(void *arg)
{
	struct har_call *c = arg;

	harness_finish(c, c->err, &c->f, NULL, 0);
}

static int
harness_fail_later(struct har_call *c, int err)
{
	int r = loop_post(c->h->loop, harness_finish_posted, c);

	c->err    = err;
	c->posted = r == 0;
	return r;
}

static void
tried(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct har_call *c = arg;

	c->inner = NULL;
	/* Of the reasons, an engine that does not run tells most: the caller may know a host where one does. */
	if (err == -EAGAIN && c->f.code != FAULT_SERVER_DATA_PLANE_NOT_STARTED)
		c->f = *f;
	if (err == -EAGAIN && c->next < c->h->n)
		try_next(c);
	else
		harness_finish(c, err, err == -EAGAIN ? &c->f : f, body, len);
}

static void
try_next(struct har_call *c)
{
	struct har_instance *i    = &c->h->instances[c->next++];
	uint64_t             left = time_left(c);
	struct har_call     *inner;
	int r = call_new(c->h, c->method, NULL, MAX(left, 1ULL), tried, c, &inner);

	if (r == 0 && c->body_len > 0) {
		inner->body     = malloc(c->body_len);
		inner->body_len = c->body_len;
		if (inner->body != NULL) {
			memcpy(inner->body, c->body, c->body_len);
		} else {
			call_free(inner);
			r = -ENOMEM;
		}
	}
	if (r == 0)
		r = enqueue_take(i, TO_ANY, inner, &c->inner);
	if (r < 0 && harness_fail_later(c, fault_plain(&c->f, r, "dRPC method %d: %s",
						       (int)c->method, strerror(-r))) < 0)
		call_free(c);
}

int
har_harness_call(struct har_harness *h, enum drpc_mgmt_method method, const ProtobufCMessage *body,
		 uint64_t timeout_ms, har_reply_cb cb, void *arg, struct har_call **ret)
{
	struct har_call *c;
	int              r;

	r = call_new(h, method, body, timeout_ms, cb, arg, &c);
	if (r < 0)
		return r;
	if (h->started && h->n > 0) {
		try_next(c);
	} else {
		fault_set(&c->f, FAULT_SERVER_HARNESS_NOT_STARTED,
			  "DAOS I/O Engine harness not started");
		r = harness_fail_later(c, -EAGAIN);
		if (r < 0) {
			call_free(c);
			return r;
		}
	}
	if (ret != NULL)
		*ret = c;
	return 0;
}

static void
instance_call_cancel(struct har_call *c)
{
	struct har_instance *i = c->i;
	size_t               k = 0;

	while (k < i->calls.n && i->calls.v[k] != c)
		k++;
	if (k < i->calls.n)
		vec_remove(&i->calls, k);
	else
		end_running(i, c);
	if (c->request != NULL)
		drpc_request_cancel(c->request);
	call_free(c);
	pump(i);
}

void
har_call_release_place(struct har_call *c)
{
	struct har_call *at_engine = c->inner != NULL ? c->inner : c;

	at_engine->released = true;
	if (at_engine->i != NULL)
		pump(at_engine->i);
}

void
har_call_cancel(struct har_call *c)
{
	if (c->posted) { /* its end is on its way and frees it */
		c->cancelled = true;
	} else if (c->request != NULL && is_about_drives(c)) {
		c->cancelled = true;
		c->deadline  = loop_timer_free(c->deadline);
	} else if (c->i != NULL) {
		instance_call_cancel(c);
	} else {
		if (c->inner != NULL)
			har_call_cancel(c->inner);
		call_free(c);
	}
}
