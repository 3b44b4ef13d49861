/*
 * Requests on several pools, one after the other. A step that has to fail, because its pool or its
 * rank is down, fails at once, so that it does not use up the time of the others.
 */
#include <stdio.h>
#include <string.h>

#include "common/der.h"
#include "control/ms.h"
#include "rpc/message.h"
#include "server/pools/pool_private.h"

#define REPLY_MS 1000 /* of the caller's time, kept for the reply */

struct srv_walk {
	struct srv_pools    *s;
	struct srv_walk_opts o;
	uint64_t             deadline_ms; /* loop time */
	VEC(struct srv_walk_step) steps;
	size_t at;
};

static void next_step(void *arg);

struct srv_walk *
srv_walk_new(struct srv_pools *s, const struct srv_walk_opts *o)
{
	struct srv_walk *w   = calloc(1, sizeof(*w));
	uint64_t         now = loop_now_ms(s->loop);

	if (w != NULL)
		*w = (struct srv_walk){.s           = s,
				       .o           = *o,
				       .deadline_ms = now + o->time_ms -
						      MIN(o->time_ms / 10, (uint64_t)REPLY_MS)};
	return w;
}

struct srv_walk *
srv_walk_free(struct srv_walk *w)
{
	if (w == NULL)
		return NULL;
	vec_foreach (&w->steps, step) {
		free(step->pool);
		protobuf_c_message_free_unpacked(step->req, NULL);
	}
	vec_fini(&w->steps);
	free(w);
	return NULL;
}

int
srv_walk_add(struct srv_walk *w, const char *method, const char *pool, uint32_t rank,
	     const ProtobufCMessage *req)
{
	struct srv_walk_step step = {
	    .method = method, .pool = strdup(pool), .rank = rank, .req = rpc_message_copy(req)};

	if (step.pool != NULL && step.req != NULL && srv_pool_name_by_uuid(w->s, step.req) == 0 &&
	    vec_push(&w->steps, step) == 0)
		return 0;
	free(step.pool);
	if (step.req != NULL)
		protobuf_c_message_free_unpacked(step.req, NULL);
	return -ENOMEM;
}

static void
finish(struct srv_walk *w, const struct rpc_status *failed)
{
	w->o.done(failed, w->o.arg);
	(void)srv_walk_free(w); /* always NULL */
}

static void
step_ended(struct srv_walk *w, const struct rpc_status *failed, const ProtobufCMessage *resp)
{
	const struct srv_walk_step *step = &w->steps.v[w->at++];
	struct rpc_status           st   = RPC_STATUS_INIT;
	int                         r    = w->o.each(step, failed, resp, w->o.arg);

	if (r == 0)
		r = loop_post(w->s->loop, next_step, w);
	if (r == 0)
		return;
	if (failed != NULL) {
		finish(w, failed);
	} else {
		struct fault f = FAULT_INIT;

		srv_error_status(r, &f, &st);
		finish(w, &st);
		rpc_status_fini(&st);
	}
}

static void
answered(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	step_ended(arg, failed, resp);
}

static void
relayed(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	step_ended(arg, status->code != RPC_OK ? status : NULL, resp);
}

/* Through the management service, which repeats what is busy, and goes on when the leader changes. */
static int
relay(struct srv_walk *w, const struct srv_walk_step *step, uint64_t time_ms)
{
	struct ctl_ms_opts o = {.method   = step->method,
				.req      = step->req,
				.total_ms = MIN(time_ms, SRV_POOL_TIME_MS),
				.retry    = CTL_RETRY_POOL,
				.cb       = relayed,
				.arg      = w};

	return ctl_ms_call(w->s->client, &o, NULL);
}

static int
check_rank_runs(const struct srv_pools *s, uint32_t rank, struct rpc_status *ret)
{
	const struct sys_member *m = sys_db_member(srv_db_get(s->database), rank);
	char                     reason[160];

	if (m == NULL || m->state == SYS_MEMBER_JOINED || m->state == SYS_MEMBER_READY ||
	    m->state == SYS_MEMBER_STARTING)
		return 0;
	(void)marks_snprintf(reason, sizeof(reason),
			     "rank %u does not run (it is %s); " MARK_FIX
			     "start it: " CMD("dmg system start --ranks %u"),
			     rank, sys_member_state_name(m->state), rank);
	rpc_status_from_daos_reason(ret, -DER_UNREACH, reason);
	return -EHOSTUNREACH;
}

/* Fails, with the reason in *ret, if the step cannot succeed. */
static int
check_step(const struct srv_walk *w, const struct srv_walk_step *step, struct rpc_status *ret)
{
	const struct sys_pool *p = NULL;
	struct uuid            uuid;
	int                    r = 0;

	if (loop_now_ms(w->s->loop) >= w->deadline_ms) {
		rpc_status_set(ret, RPC_UNKNOWN, "no time was left for pool %s", step->pool);
		return -ETIMEDOUT;
	}
	if (srv_pool_resolve(w->s, step->pool, &uuid, ret) == 0)
		p = sys_db_pool(srv_db_get(w->s->database), &uuid);
	rpc_status_fini(ret); /* the call reports a pool that has gone */
	if (srv_pool_method_needs_running_rank(step->method))
		r = check_rank_runs(w->s, step->rank, ret);
	if (r == 0 && p != NULL && p->state == SYS_POOL_READY)
		r = srv_pool_check_quorum(w->s, p, ret);
	return r;
}

static void
start_step(struct srv_walk *w, const struct srv_walk_step *step)
{
	uint64_t             left   = w->deadline_ms - loop_now_ms(w->s->loop);
	struct rpc_status    failed = RPC_STATUS_INIT;
	struct srv_pool_opts o      = {
		 .method = step->method, .req = step->req, .time_ms = left, .cb = answered, .arg = w};
	int r = w->o.relayed ? relay(w, step, left) : srv_pool_call(w->s, &o, &failed);

	if (r < 0 && w->o.relayed)
		srv_error_status(r, &(struct fault)FAULT_INIT, &failed);
	if (r < 0)
		finish(w, &failed);
	rpc_status_fini(&failed);
}

static void
next_step(void *arg)
{
	struct srv_walk  *w      = arg;
	struct rpc_status failed = RPC_STATUS_INIT;
	struct fault      f      = FAULT_INIT;

	if (w->at == w->steps.n) {
		finish(w, NULL);
	} else if (w->s->host->stopping || srv_db_get(w->s->database) == NULL) {
		srv_error_status(fault_plain(&f, -ECANCELED, "the server is shutting down"), &f,
				 &failed);
		finish(w, &failed);
	} else if (check_step(w, &w->steps.v[w->at], &failed) < 0) {
		step_ended(w, &failed, NULL);
	} else {
		start_step(w, &w->steps.v[w->at]);
	}
	rpc_status_fini(&failed);
}

int
srv_walk_start_take(struct srv_walk *w)
{
	int r = loop_post(w->s->loop, next_step, w);

	if (r < 0)
		(void)srv_walk_free(w); /* always NULL */
	return r;
}

/* ---- the pools that can be asked ---- */

static int
compare_names(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

int
srv_pool_names(const struct srv_pools *s, const char ***ret, size_t *ret_n)
{
	struct sys_pools all   = sys_db_pools(srv_db_get(s->database));
	const char     **names = calloc(all.n + 1, sizeof(*names));
	size_t           n     = 0;

	if (names == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < all.n; i++) {
		if (all.v[i]->state == SYS_POOL_READY)
			names[n++] =
			    str_empty(all.v[i]->label) ? all.v[i]->uuid.s : all.v[i]->label;
	}
	qsort(names, n, sizeof(*names), compare_names);
	*ret   = names;
	*ret_n = n;
	return 0;
}
