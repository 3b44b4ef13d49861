/*
 * Requests on several pools, one after the other.
 */
#include <string.h>

#include "common/der.h"
#include "control/ms.h"
#include "server/pools/pool_private.h"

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
	struct srv_walk *w = calloc(1, sizeof(*w));

	if (w != NULL)
		*w = (struct srv_walk){
		    .s = s, .o = *o, .deadline_ms = loop_now_ms(s->loop) + o->time_ms};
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
	    .method = method, .pool = strdup(pool), .rank = rank, .req = srv_dup_message(req)};

	if (step.pool != NULL && step.req != NULL && vec_push(&w->steps, step) == 0)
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

static void
next_step(void *arg)
{
	struct srv_walk            *w    = arg;
	uint64_t                    now  = loop_now_ms(w->s->loop);
	uint64_t                    left = w->deadline_ms > now ? w->deadline_ms - now : 0;
	const struct srv_walk_step *step;
	struct rpc_status           failed = RPC_STATUS_INIT;
	struct fault                f      = FAULT_INIT;
	int                         r      = 0;

	if (w->at == w->steps.n) {
		finish(w, NULL);
		return;
	}
	step = &w->steps.v[w->at];
	if (w->s->host->stopping || srv_db_get(w->s->database) == NULL) {
		r = fault_plain(&f, -ECANCELED, "the server is shutting down");
	} else if (left == 0) {
		r = fault_plain(&f, -ETIMEDOUT, "no time was left for pool %s", step->pool);
	} else if (w->o.relayed) {
		r = relay(w, step, left);
	} else {
		struct srv_pool_opts o = {.method  = step->method,
					  .req     = step->req,
					  .time_ms = left,
					  .cb      = answered,
					  .arg     = w};

		/* A service known to be away has answered; otherwise nobody could be asked. */
		if (srv_pool_call(w->s, &o, &failed) < 0) {
			if (failed.detail == RPC_DETAIL_DAOS_STATUS &&
			    failed.daos_status == -DER_NO_SERVICE)
				step_ended(w, &failed, NULL);
			else
				finish(w, &failed);
		}
	}
	if (r < 0) {
		srv_error_status(r, &f, &failed);
		finish(w, &failed);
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
