/*
 * A request to the management service as an operation: tries (attempt.c) with pauses in
 * between, under one deadline. What to do after a failure is decided in retry.c.
 */
#include "transport/ms.h"

#include <stdio.h>
#include <string.h>

#include "common/address.h"
#include "common/deadline.h"
#include "mgmt/mgmt.pb-c.h"
#include "rpc/message.h"
#include "transport/attempt.h"
#include "transport/internal.h"
#include "transport/message.h"
#include "transport/unowned.h"

struct ctl_ms_call {
	struct ctl_client  *client;
	struct ctl_ms_opts  opts;
	char               *method;
	ProtobufCMessage   *req; /* own copy */
	struct ctl_plan     plan;
	uint64_t            deadline_ms; /* on the loop's clock */
	struct loop_timer  *deadline;
	struct loop_timer  *pause;
	struct ctl_attempt *attempt;
	bool                own_hosts;          /* the request named its hosts */
	unsigned            candidates_version; /* of the client, when the plan was made */
	struct ctl_change   change;
	struct rpc_status   last; /* the failure of the previous try */
	struct ctl_unowned  unowned;
};

static int try_start(struct ctl_ms_call *call);
static int plan_candidates(struct ctl_client *c, struct ctl_plan *plan, unsigned retry);

/* ---- end ---- */

static void
call_free(struct ctl_ms_call *call)
{
	ctl_unowned_remove(&call->unowned);
	(void)ctl_attempt_cancel(call->attempt);
	(void)loop_timer_free(call->deadline);
	(void)loop_timer_free(call->pause);
	rpc_status_fini(&call->last);
	ctl_change_fini(&call->change);
	ctl_message_free(call->req);
	ctl_plan_fini(&call->plan);
	free(call->method);
	free(call);
}

struct ctl_ms_call *
ctl_ms_cancel(struct ctl_ms_call *call)
{
	if (call != NULL)
		call_free(call);
	return NULL;
}

static void
call_finish(struct ctl_ms_call *call, const struct rpc_status *status, const ProtobufCMessage *resp)
{
	call->attempt = ctl_attempt_cancel(call->attempt);
	call->opts.cb(status, resp, call->opts.arg);
	call_free(call);
}

const struct ctl_change *
ctl_ms_change(const struct ctl_ms_call *call)
{
	return &call->change;
}

void
ctl_ms_abort(struct ctl_ms_call *call, const struct rpc_status *status)
{
	call_finish(call, status, NULL);
}

static void
fail_unowned(struct ctl_unowned *u, const struct rpc_status *status)
{
	call_finish(container_of(u, struct ctl_ms_call, unowned), status, NULL);
}

static void
call_finish_error(struct ctl_ms_call *call, int err)
{
	struct rpc_status s = RPC_STATUS_INIT;

	rpc_status_set(&s, RPC_UNKNOWN, "%s: %s", call->method, strerror(-err));
	call_finish(call, &s, NULL);
	rpc_status_fini(&s);
}

static void
call_finish_timeout(struct ctl_ms_call *call)
{
	struct rpc_status                    s     = RPC_STATUS_INIT;
	_cleanup_(strbuf_fini) struct strbuf hosts = STRBUF_INIT;
	char                                 text[1024];
	const struct rpc_status             *last =
            call->attempt != NULL ? ctl_attempt_best(call->attempt) : &call->last;
	bool told = last != NULL && last->code != RPC_OK && last->code != RPC_DEADLINE_EXCEEDED;

	for (size_t i = 0; i < call->plan.n_hosts; i++)
		strbuf_addf(&hosts, "%s%s", i == 0 ? "" : ",", call->plan.hosts[i]);
	ctl_status_timeout(&s, call->method, strbuf_str(&hosts), call->opts.total_ms,
			   told ? rpc_status_format(last, text, sizeof(text)) : NULL);
	call_finish(call, &s, NULL);
	rpc_status_fini(&s);
}

static void
on_deadline(struct loop_timer *t, void *arg)
{
	call_finish_timeout(arg);
}

/* ---- one try ---- */

static void
follow_candidates(struct ctl_ms_call *call)
{
	unsigned        version = ctl_client_candidates_version(call->client);
	struct ctl_plan plan;

	if (call->own_hosts || version == call->candidates_version ||
	    plan_candidates(call->client, &plan, call->opts.retry) < 0)
		return;
	plan.tries = call->plan.tries;
	ctl_plan_fini(&call->plan);
	call->plan               = plan;
	call->candidates_version = version;
}

static void
on_pause(struct loop_timer *t, void *arg)
{
	struct ctl_ms_call *call = arg;
	int                 r;

	follow_candidates(call);
	r = try_start(call);
	if (r != 0)
		call_finish_error(call, r);
}

bool
ctl_ms_is_paused(const struct ctl_ms_call *call)
{
	return loop_timer_active(call->pause);
}

void
ctl_ms_redirect(struct ctl_ms_call *call, const char *const *hosts, size_t n)
{
	ctl_plan_redirect(&call->plan, hosts, n);
	loop_timer_start(call->pause, 0, 0);
}

/* A connection error without a fault, such as a failed handshake, does not say where it happened. */
static void
call_finish_refused(struct ctl_ms_call *call, const struct rpc_status *status, const char *host)
{
	struct rpc_status s = RPC_STATUS_INIT;

	if (!status->local || status->code != RPC_UNAVAILABLE ||
	    status->detail != RPC_DETAIL_NONE || status->message == NULL || host == NULL) {
		call_finish(call, status, NULL);
		return;
	}
	rpc_status_set(&s, status->code, "%s (server %.*s)", status->message,
		       (int)address_host_len(host), host);
	s.local = true;
	call_finish(call, &s, NULL);
	rpc_status_fini(&s);
}

/* The failure of one host stands for all of them. */
static void
call_finish_all_down(struct ctl_ms_call *call, const struct rpc_status *status)
{
	struct rpc_status s   = RPC_STATUS_INIT;
	struct fault      f   = status->fault;
	size_t            len = strlen(f.description);

	(void)snprintf(f.description + len, sizeof(f.description) - len,
		       ", and none of the other %zu hosts of the list answers",
		       ctl_client_host_count(call->client) - 1);
	rpc_status_from_fault(&s, &f);
	s.code  = status->code;
	s.local = true;
	call_finish(call, &s, NULL);
	rpc_status_fini(&s);
}

static void
try_end(const struct ctl_attempt_result *result, void *arg)
{
	struct ctl_ms_call *call = arg;
	uint64_t            now  = loop_now_ms(ctl_client_loop(call->client));
	uint64_t            delay;

	call->attempt = NULL; /* gone after this */
	if (result->status->code == RPC_OK) {
		ctl_client_answered(call->client, result->host, !call->own_hosts);
		call_finish(call, result->status, result->resp);
		return;
	}
	(void)rpc_status_copy(&call->last, result->status); /* only improves a message */
	if (now >= call->deadline_ms) {
		call_finish_timeout(call);
		return;
	}
	for (size_t i = 0; i < result->n_unreachable; i++)
		ctl_plan_dead(&call->plan, result->unreachable[i]);
	if (!result->must_stop && result->has_undecided &&
	    ctl_plan_looks_further(&call->plan, result->status)) {
		ctl_plan_start_over(&call->plan);
	} else if (result->must_stop ||
		   ctl_plan_react(&call->plan, result->status) == CTL_VERDICT_STOP) {
		if (result->all_down && ctl_status_is_connection(result->status))
			call_finish_all_down(call, result->status);
		else
			call_finish_refused(call, result->status, result->host);
		return;
	}
	/* A pause beyond the deadline ends there. */
	delay =
	    ctl_retry_delay_ms(call->plan.tries - 1, ctl_client_random(call->client, UINT32_MAX));
	if (call->opts.on_retry != NULL)
		call->opts.on_retry(result->status, result->host, delay, call->opts.arg);
	loop_timer_start(call->pause, delay, 0);
}

static void
try_repeats(const struct rpc_status *best, const char *host, void *arg)
{
	struct ctl_ms_call *call = arg;

	if (call->opts.on_retry != NULL)
		call->opts.on_retry(best, host, 0, call->opts.arg);
}

static int
try_start(struct ctl_ms_call *call)
{
	uint64_t now   = loop_now_ms(ctl_client_loop(call->client));
	uint64_t left  = deadline_limit_ms(call->deadline_ms, now);
	bool     plain = !call->own_hosts && !call->plan.pointed;

	return ctl_attempt_start(
	    call->client,
	    &(struct ctl_attempt_opts){
		.service =
		    call->opts.service != NULL ? call->opts.service : &mgmt__mgmt_svc__descriptor,
		.method    = call->method,
		.req       = call->req,
		.change    = &call->change,
		.first     = plain ? ctl_client_preferred(call->client) : NULL,
		.hosts     = (const char *const *)call->plan.hosts,
		.n_hosts   = call->plan.n_hosts,
		.spares    = (const char *const *)call->plan.start,
		.n_spares  = call->plan.n_start,
		.limit_ms  = call->opts.try_ms ? MIN(call->opts.try_ms, left) : left,
		.searches  = plain && ctl_client_host_count(call->client) > call->plan.n_start,
		.impatient = (call->opts.retry & CTL_RETRY_NOT_UNAVAILABLE) != 0,
		.on_repeat = try_repeats,
		.on_done   = try_end,
		.arg       = call,
	    },
	    &call->attempt);
}

/* ---- start ---- */

static size_t
count_candidates(const struct ctl_client *c)
{
	size_t n = ctl_client_host_count(c);

	while (ctl_client_candidate(c, n) != NULL)
		n++;
	return n;
}

/* Some different hosts of the client, in random order. */
static int
plan_candidates(struct ctl_client *c, struct ctl_plan *plan, unsigned retry)
{
	size_t                        n    = count_candidates(c);
	size_t                        want = MIN(n, ctl_client_candidates_max(c));
	const char                   *picked[CTL_MS_CANDIDATES_MAX];
	_cleanup_(freep) const char **all = calloc(MAX(n, 1), sizeof(*all));

	if (n == 0)
		return -EDESTADDRREQ;
	if (all == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		all[i] = ctl_client_candidate(c, i);
	for (size_t i = 0; i < want; i++) {
		size_t j = i + ctl_client_random(c, (uint32_t)(n - i));

		picked[i] = all[j];
		all[j]    = all[i];
	}
	return ctl_plan_init(plan, picked, want, retry);
}

int
ctl_ms_call(struct ctl_client *c, const struct ctl_ms_opts *opts, struct ctl_ms_call **ret)
{
	struct ctl_ms_call *call = calloc(1, sizeof(*call));
	struct loop        *loop = ctl_client_loop(c);
	int                 r    = ctl_client_check_method(c, opts->method, NULL);

	if (call == NULL)
		return -ENOMEM;
	call->client             = c;
	call->opts               = *opts;
	call->own_hosts          = opts->n_hosts > 0;
	call->candidates_version = ctl_client_candidates_version(c);
	if (call->opts.total_ms == 0)
		call->opts.total_ms = CTL_MS_TOTAL_MS;
	call->deadline_ms = loop_now_ms(loop) + call->opts.total_ms;
	call->method      = strdup(opts->method);
	call->req         = rpc_message_copy(opts->req);
	if (call->method == NULL || call->req == NULL)
		r = -ENOMEM;
	if (r == 0)
		r = ctl_message_set_sys(call->req, ctl_client_sys(c));
	if (r == 0)
		ctl_change_init(&call->change, call->req);
	if (r == 0 && opts->n_hosts > 0)
		r = ctl_plan_init(&call->plan, opts->hosts, opts->n_hosts, opts->retry);
	else if (r == 0)
		r = plan_candidates(c, &call->plan, opts->retry);
	if (r == 0)
		r = loop_timer_new(loop, on_deadline, call, &call->deadline);
	if (r == 0)
		r = loop_timer_new(loop, on_pause, call, &call->pause);
	if (r == 0)
		r = try_start(call);
	if (r != 0) {
		call_free(call);
		return r;
	}
	loop_timer_start(call->deadline, call->opts.total_ms, 0);
	call->unowned.fail = fail_unowned;
	if (ret != NULL) {
		*ret = call;
		ctl_owned_add(c, &call->unowned);
	} else {
		ctl_unowned_add(c, &call->unowned);
	}
	return 0;
}
