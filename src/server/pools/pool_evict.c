/*
 * MgmtSvc.PoolEvict. Agents report the handles of each client that ended by itself, hundreds at once
 * when a job ends: such requests are collected, for a moment and while the pool is at the ones before, and
 * become one dRPC, whose answer all of them get. Every other eviction goes its way at once.
 */
#include <string.h>

#include "common/log.h"
#include "rpc/message.h"
#include "server/pools/pool_private.h"

#define COLLECT_MS  250
#define HANDLES_MAX 16384 /* in one dRPC, which an engine passes on in a message of 1 MiB */

/* Requests for one pool. */
struct srv_eviction {
	struct srv_pools   *s;
	Mgmt__PoolEvictReq *req; /* of the first, with the handles of all */
	VEC(struct rpc_call *) calls;
	bool running;
	bool has_bad_handle;
};

static bool
has_bad_handle(const Mgmt__PoolEvictReq *req)
{
	struct uuid handle;

	for (size_t i = 0; i < req->n_handles; i++)
		if (uuid_from_text(req->handles[i], &handle) < 0)
			return true;
	return false;
}

static struct srv_eviction *
find(const struct srv_pools *s, const char *id, bool running)
{
	vec_foreach (&s->evictions, e) {
		if ((*e)->running == running && str_eq((*e)->req->id, id))
			return *e;
	}
	return NULL;
}

static void
wake(struct srv_pools *s, uint64_t ms)
{
	s->evict_soon = true;
	loop_timer_start(s->evict_timer, ms, 0);
}

/* Out of the list, and gone. */
static void
eviction_free(struct srv_eviction *e)
{
	struct srv_pools *p = e->s;
	size_t            i = 0;

	while (i < p->evictions.n && p->evictions.v[i] != e)
		i++;
	if (i < p->evictions.n)
		vec_remove(&p->evictions, i);
	if (e->req != NULL)
		mgmt__pool_evict_req__free_unpacked(e->req, NULL);
	vec_fini(&e->calls);
	free(e);
}

static void
evicted(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	struct srv_eviction *e = arg;
	struct srv_pools    *s = e->s;

	vec_foreach (&e->calls, call) {
		if (failed != NULL)
			rpc_call_fail(*call, failed);
		else
			rpc_call_reply(*call, resp);
	}
	eviction_free(e);
	if (s->evictions.n > 0) /* some may have waited for this one */
		wake(s, 0);
}

static void
start(struct srv_eviction *e)
{
	struct rpc_status    failed = RPC_STATUS_INIT;
	struct srv_pool_opts o      = {.method  = "PoolEvict",
				       .req     = &e->req->base,
				       .time_ms = SRV_POOL_TIME_MS,
				       .cb      = evicted,
				       .arg     = e};

	e->running = true;
	if (!srv_db_is_leading(e->s->database))
		srv_db_status(e->s->database, -EAGAIN, NULL, &failed);
	else
		(void)srv_pool_call(e->s, &o, &failed); /* failed tells */
	if (failed.code != RPC_OK)
		evicted(&failed, NULL, e);
	rpc_status_fini(&failed);
}

static void
collected(struct loop_timer *t, void *arg)
{
	struct srv_pools *s = arg;

	s->evict_soon = false;
	for (size_t i = s->evictions.n; i > 0; i--) { /* start() may remove the one it gets */
		struct srv_eviction *e = s->evictions.v[i - 1];

		if (!e->running && find(s, e->req->id, true) == NULL)
			start(e);
	}
}

/* Moves the handles of one request to another. */
static int
merge(Mgmt__PoolEvictReq *to, Mgmt__PoolEvictReq *from)
{
	char **all = realloc(to->handles, (to->n_handles + from->n_handles + 1) * sizeof(*all));

	if (all == NULL)
		return -ENOMEM;
	memcpy(all + to->n_handles, from->handles, from->n_handles * sizeof(*all));
	to->handles = all;
	to->n_handles += from->n_handles;
	from->n_handles = 0;
	return 0;
}

static int
collect(struct srv_pools *s, struct rpc_call *call, Mgmt__PoolEvictReq *req)
{
	struct srv_eviction *e = find(s, req->id, false);
	int                  r = 0;

	if (s->evict_timer == NULL)
		r = loop_timer_new(s->loop, collected, s, &s->evict_timer);
	if (r < 0)
		return r;
	if (e != NULL) {
		r = vec_reserve(&e->calls, e->calls.n + 1);
		if (r == 0)
			r = merge(e->req, req);
		if (r == 0) {
			e->calls.v[e->calls.n++] = call;
			mgmt__pool_evict_req__free_unpacked(req, NULL);
			log_debug("pool %s: %zu requests to end handles are collected", e->req->id,
				  e->calls.n);
		}
		return r;
	}
	e = calloc(1, sizeof(*e));
	if (e == NULL)
		return -ENOMEM;
	e->s = s;
	r    = vec_push(&e->calls, call);
	if (r == 0)
		r = vec_push(&s->evictions, e);
	if (r < 0) {
		vec_fini(&e->calls);
		free(e);
		return r;
	}
	e->req            = req;
	e->has_bad_handle = has_bad_handle(req);
	if (!s->evict_soon)
		wake(s, COLLECT_MS);
	return 0;
}

static bool
can_be_merged(const struct srv_pools *s, const Mgmt__PoolEvictReq *req)
{
	const struct srv_eviction *e = find(s, req->id, false);

	if (req->n_handles == 0 || req->n_svc_ranks > 0)
		return false;
	/* An engine refuses all handles of a request for one that it cannot read. */
	return e == NULL || (has_bad_handle(req) == e->has_bad_handle &&
			     req->n_handles + e->req->n_handles <= HANDLES_MAX);
}

void
srv_pool_evict(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__PoolEvictReq *req = (const Mgmt__PoolEvictReq *)msg;
	Mgmt__PoolEvictReq       *copy;
	struct fault              f = FAULT_INIT;

	/* The check of a limited certificate would not outlast the collection. */
	if (!can_be_merged(arg, req) || srv_scope_of(call) != NULL) {
		srv_pool_forward(call, msg, arg);
		return;
	}
	copy = rpc_message_copy(msg);
	if (copy != NULL) {
		/* only what is about handles is merged */
		if (srv_set_text(&copy->machine, "") == 0 && collect(arg, call, copy) == 0)
			return;
		mgmt__pool_evict_req__free_unpacked(copy, NULL);
	}
	srv_call_fail(call, -ENOMEM, &f);
}
