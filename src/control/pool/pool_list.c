/*
 * The list of pools, and what each says about itself: the pools are asked at the same time, a window of them at any
 * moment, so that one that does not answer holds up nobody.
 */
#include <daos_control/health.h>
#include <daos_control/pool.h>
#include <string.h>

#include "common/unknown_space.h"
#include "control/control_private.h"
#include "control/monitor.h"
#include "control/pool/pool_wire.h"

#define WINDOW 32 /* pools asked at the same time */

/* A pool whose space is not known is asked for the rest, but a client may have locked it. */
#define REST_MASK (DAOSCTL_POOL_REBUILD | DAOSCTL_POOL_DISABLED_ENGINES | DAOSCTL_POOL_DEAD_ENGINES)
#define REST_MS   1000

/* ---- the list ---- */

static int
by_label(const void *a, const void *b)
{
	const struct daosctl_pool *x = a, *y = b;
	int                        d = strcmp(x->label, y->label);

	return d != 0 ? d : strcmp(x->uuid, y->uuid);
}

static int
take_list(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__ListPoolsResp                   *m   = (const Mgmt__ListPoolsResp *)message;
	struct daosctl_pool_list                    *ret = arg;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a   = NULL;
	struct daosctl_pool                         *v;
	int                                          r = ctl_arena_new(&a);

	if (r != 0)
		return r;
	v = ctl_arena_alloc(a, m->n_pools, sizeof(*v));
	for (size_t i = 0; v != NULL && i < m->n_pools; i++) {
		const Mgmt__ListPoolsResp__Pool *p = m->pools[i];

		v[i] = (struct daosctl_pool){
		    .uuid             = ctl_arena_text(a, p->uuid),
		    .label            = ctl_arena_text(a, p->label),
		    .state            = ctl_arena_text(a, p->state),
		    .svc_ranks        = ctl_arena_ranks(a, p->svc_reps, p->n_svc_reps),
		    .n_svc_ranks      = p->n_svc_reps,
		    .self_heal        = "",
		    .system_self_heal = "",
		};
	}
	*ret = (struct daosctl_pool_list){.v = v, .n = m->n_pools};
	return ctl_arena_hand_over(&a, &ret->memory);
}

void
daosctl_pool_list_fini(struct daosctl_pool_list *r)
{
	(void)ctl_arena_free(r->memory);
	*r = (struct daosctl_pool_list){0};
}

/* ---- queries ---- */

struct queries {
	struct daosctl      *c;
	struct ctl_arena    *arena;
	struct daosctl_pool *v;
	size_t               n, next; /* pools; the next one to ask */
	size_t               active;
	bool                 done;
	struct query        *started; /* latest first */
	struct ctl_monitor   monitor;
	struct rpc_status    cause; /* ends all queries: a permanent one, or no quorum */
};

struct query {
	struct queries      *all;
	struct daosctl_pool *pool;
	struct ctl_ms_call  *call; /* NULL once it has ended */
	struct query        *next;
};

static void ask(struct queries *q, struct daosctl_pool *p);
static void ask_next(struct queries *q);

static bool
lacks_only_space(const struct rpc_status *status)
{
	return rpc_status_has_fault(status, FAULT_SERVER_POOL_INVALID_RANKS) &&
	       strstr(status->fault.description, UNKNOWN_SPACE_TEXT) != NULL;
}

static const char *
error_text(struct queries *q, const struct rpc_status *status)
{
	const struct ctl_monitor *m = &q->monitor;
	struct daosctl_error      e;

	ctl_error_from_ms(&e, status, &(struct ctl_sync_opts){0});
	if (lacks_only_space(status))
		return ctl_arena_text(q->arena, e.brief);
	if (e.fault_code != FAULT_CLIENT_RPC_TIMEOUT)
		return ctl_arena_text(q->arena, e.text);
	if (m->diagnosis.outlook != CTL_OUTLOOK_HEALTHY)
		return ctl_arena_text(q->arena, m->diagnosis.text);
	return ctl_arena_take(
	    q->arena, str_format("request timed out after %d s%s%s", DAOSCTL_POOL_LIST_MS / 1000,
				 m->absence.text[0] != '\0' ? ": " : "", m->absence.text));
}

/* Upstream's engine sends zeros for what was not asked. */
static void
omit_space(struct daosctl_pool *p)
{
	p->n_tiers        = 0;
	p->active_targets = p->total_targets - p->disabled_targets;
}

static void
answered(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct query        *query = arg;
	struct queries      *q     = query->all;
	struct daosctl_pool *p     = query->pool;
	struct daosctl_pool  full  = *p;
	int                  r     = 0;
	bool                 first = p->error == NULL;

	if (status->code == RPC_OK)
		r = ctl_pool_take(q->arena, (const Mgmt__PoolQueryResp *)resp, &full);
	if (!first)
		omit_space(&full);
	if (status->code != RPC_OK)
		p->error = first ? error_text(q, status) : p->error;
	else if (r != 0)
		p->error = ctl_arena_text(q->arena, "the answer cannot be read");
	else if (!str_eq(full.uuid, p->uuid))
		p->error = ctl_arena_text(q->arena, "the server's answer names another pool");
	else
		*p = full;
	q->monitor.progressed |= status->code == RPC_OK;
	query->call = NULL;
	q->active--;
	if (first && p->error != NULL && lacks_only_space(status))
		ask(q, p);
	ask_next(q);
}

static void
retried(const struct rpc_status *status, const char *host, uint64_t delay_ms, void *arg)
{
	struct query *query = arg;

	ctl_monitor_retry(&query->all->monitor, status, host);
}

static void
ask(struct queries *q, struct daosctl_pool *p)
{
	Mgmt__PoolQueryReq m = MGMT__POOL_QUERY_REQ__INIT; /* the service knows what is wanted */
	struct query      *query = ctl_arena_alloc(q->arena, 1, sizeof(*query));
	uint64_t           limit = p->error != NULL ? REST_MS : DAOSCTL_POOL_LIST_MS;
	int                r     = -ENOMEM;

	if (p->error != NULL)
		m.query_mask = REST_MASK;
	if (q->cause.code != RPC_OK) {
		p->error = error_text(q, &q->cause);
		return;
	}
	if (query != NULL) {
		*query     = (struct query){.all = q, .pool = p, .next = q->started};
		q->started = query;
		m.id       = ctl_readonly(p->uuid);
		r          = ctl_ms_call(q->c->client,
					 &(struct ctl_ms_opts){.method   = "PoolQuery",
							       .req      = &m.base,
							       .retry    = CTL_RETRY_POOL,
							       .total_ms = limit,
							       .cb       = answered,
							       .on_retry = retried,
							       .arg      = query},
					 &query->call);
	}
	if (r != 0)
		p->error = ctl_arena_text(q->arena, strerror(-r));
	else
		q->active++;
}

static void
ask_next(struct queries *q)
{
	while (q->active < WINDOW && q->next < q->n) {
		struct daosctl_pool *p = &q->v[q->next++];

		if (str_eq(p->state, "Ready"))
			ask(q, p);
	}
	q->done = q->active == 0;
}

static int
by_uuid(const void *a, const void *b)
{
	return strcmp(((const struct daosctl_pool *)a)->uuid,
		      ((const struct daosctl_pool *)b)->uuid);
}

static bool
has_error(const struct queries *q)
{
	for (size_t i = 0; i < q->n; i++)
		if (q->v[i].error != NULL)
			return true;
	return false;
}

/*
 * A pool that was destroyed after the first list has failed with any of several errors, so a second
 * list tells. Without that the errors stay.
 */
static void
drop_destroyed(struct queries *q, struct daosctl_pool_list *list)
{
	_cleanup_(daosctl_pool_list_fini) struct daosctl_pool_list now = {0};
	Mgmt__ListPoolsReq                                         m   = MGMT__LIST_POOLS_REQ__INIT;
	struct ctl_sync_opts                                       request = {.method = "ListPools",
									      .req    = &m.base,
									      .total_ms = REST_MS,
									      .take     = take_list,
									      .arg      = &now};
	struct daosctl_error                                       unused;

	if (!has_error(q) || ctl_ms_sync(q->c, &request, &unused) != 0)
		return;
	if (now.n > 1)
		qsort((void *)(uintptr_t)now.v, now.n, sizeof(*now.v), by_uuid);
	list->n = 0;
	for (size_t i = 0; i < q->n; i++) {
		struct daosctl_pool       *p = &q->v[i];
		const struct daosctl_pool *listed =
		    now.n > 0 ? bsearch(p, now.v, now.n, sizeof(*now.v), by_uuid) : NULL;

		if (p->error != NULL && listed != NULL && str_eq(listed->state, "Destroying")) {
			p->state = "Destroying";
			p->error = NULL;
		}
		if (p->error == NULL || listed != NULL)
			q->v[list->n++] = *p;
	}
	q->n = list->n;
}

/* Adds the cause to the first error; it would be the same for all pools. */
static void
explain_first_error(struct queries *q)
{
	struct daosctl_error e;

	for (size_t i = 0; i < q->n; i++) {
		if (q->v[i].error == NULL)
			continue;
		(void)ctl_error_set(&e, -EREMOTEIO, "%s", q->v[i].error);
		ctl_explain_refusal(q->c, &e);
		q->v[i].error = ctl_arena_text(q->arena, e.text);
		return;
	}
}

static void
keep_warning(const char *text, void *arg)
{
	strbuf_add(arg, text);
}

int
daosctl_pool_list(struct daosctl *c, bool query, struct daosctl_pool_list *ret,
		  struct daosctl_error *e)
{
	Mgmt__ListPoolsReq       m = MGMT__LIST_POOLS_REQ__INIT;
	struct daosctl_pool_list list;
	struct queries           q;
	struct ctl_sync_opts     request = {
		.method = "ListPools", .req = &m.base, .take = take_list, .arg = &list};
	daosctl_stale_fn on_stale = c->on_stale;
	void            *arg      = c->on_stale_arg;
	int              r;

	_cleanup_(strbuf_fini) struct strbuf warning = STRBUF_INIT;

	/* The warning waits, because the errors of the pools may name the same cause. */
	daosctl_on_stale_answer(c, on_stale != NULL ? keep_warning : NULL, &warning);
	r = ctl_ms_sync(c, &request, e);
	daosctl_on_stale_answer(c, on_stale, arg);
	if (r != 0)
		return r;
	q = (struct queries){.c     = c,
			     .arena = list.memory,
			     .v     = (struct daosctl_pool *)(uintptr_t)list.v, /* still ours */
			     .n     = query ? list.n : 0};
	if (q.n > 1)
		qsort(q.v, q.n, sizeof(*q.v), by_label);
	q.monitor = (struct ctl_monitor){.context = c, .method = "PoolQuery", .needs_quorum = true};
	ask_next(&q);
	if (!ctl_monitor_wait(&q.monitor, &q.done, &q.cause))
		for (struct query *x = q.started; x != NULL; x = x->next)
			if (x->call != NULL)
				ctl_ms_abort(x->call, &q.cause);
	if (q.cause.code == RPC_OK && warning.len > 0)
		on_stale(strbuf_str(&warning), arg);
	daosctl_on_stale_answer(c, NULL, NULL);
	if (q.cause.code == RPC_OK)
		drop_destroyed(&q, &list);
	daosctl_on_stale_answer(c, on_stale, arg);
	rpc_status_fini(&q.cause);
	explain_first_error(&q);
	if (ctl_arena_error(list.memory) != 0) {
		daosctl_pool_list_fini(&list);
		return ctl_error_set(e, -ENOMEM, "out of memory");
	}
	*ret = list;
	return 0;
}
