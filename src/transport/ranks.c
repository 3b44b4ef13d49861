/*
 * Rank operations: ranks are grouped by host, each host gets one request, and every rank gets one
 * result. A host that refuses while it compares its copy of the database is asked again.
 */
#include <stdio.h>
#include <string.h>

#include "common/deadline.h"
#include "common/foreign_phrases.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "ctl/ctl.pb-c.h"
#include "plan/plan.pb-c.h"
#include "transport/internal.h"
#include "transport/unowned.h"

/* A stop has two steps, and often a start comes after it. */
#define KEEP_MS 30000

#define RETRY_PAUSE_MS 250
#define RETRY_LIMIT_MS 30000 /* after the first round */

#define STATE_UNRESPONSIVE "unresponsive"
#define STATE_UNKNOWN      "unknown"

static const struct {
	const char *method, *action;
} ops[_CTL_RANKS_OP_MAX] = {
    [CTL_RANKS_PREP_SHUTDOWN] = {"PrepShutdownRanks", "prep shutdown"},
    [CTL_RANKS_STOP]          = {"StopRanks", "stop"},
    [CTL_RANKS_START]         = {"StartRanks", "start"},
    [CTL_RANKS_RESET_FORMAT]  = {"ResetFormatRanks", "reset format"},
    [CTL_RANKS_STOP_PLAN]     = {"StopRanksPlan", "stop"},
};

/* A host with its ranks: targets first .. first + n. */
struct rank_host {
	size_t        first, n;
	Ctl__RanksReq req;
	char         *ranks;
	bool          is_done; /* false: the next round asks it */
};

struct ctl_ranks_call {
	struct ctl_client       *client;
	struct ctl_ranks_opts    opts;
	struct ctl_arena        *arena;
	struct ctl_rank_target  *targets; /* by host, then rank */
	struct rank_host        *hosts;
	size_t                   n_hosts;
	struct ctl_rank_result  *results; /* as targets; action NULL: none yet */
	uint64_t                 start_ms, retry_end_ms;
	struct loop_timer       *pause;
	struct ctl_unowned       unowned; /* listed during the pause */
	/* The hosts of the current round. */
	size_t                  *asked; /* indexes into hosts */
	const char             **addresses;
	const ProtobufCMessage **reqs;
};

const char *
ctl_rank_op_method(enum ctl_rank_op op)
{
	return op < _CTL_RANKS_OP_MAX ? ops[op].method : NULL;
}

const char *
ctl_rank_op_action(enum ctl_rank_op op)
{
	return op < _CTL_RANKS_OP_MAX ? ops[op].action : NULL;
}

static void
call_free(struct ctl_ranks_call *call)
{
	for (size_t i = 0; call->hosts != NULL && i < call->n_hosts; i++)
		free(call->hosts[i].ranks);
	ctl_unowned_remove(&call->unowned);
	(void)loop_timer_free(call->pause);
	(void)ctl_arena_free(call->arena);
	free(call->asked);
	free(call->targets);
	free(call->hosts);
	free(call->addresses);
	free(call->reqs);
	free(call->results);
	free(call);
}

static int
by_host(const void *a, const void *b)
{
	const struct ctl_rank_target *x = a, *y = b;
	int                           d = strcmp(x->addr, y->addr);

	return d != 0 ? d : (x->rank > y->rank) - (x->rank < y->rank);
}

static int
by_rank(const void *a, const void *b)
{
	const struct ctl_rank_result *x = a, *y = b;

	return (x->rank > y->rank) - (x->rank < y->rank);
}

static void
set_failed(struct ctl_ranks_call *call, size_t i, const char *state, const char *msg)
{
	call->results[i] = (struct ctl_rank_result){
	    .rank    = call->targets[i].rank,
	    .errored = true,
	    .action  = ctl_rank_op_action(call->opts.op),
	    .msg     = msg,
	    .state   = state,
	    .addr    = call->targets[i].addr,
	};
}

/* A server that hangs reads the request when it continues, also after the connection was closed. */
static bool
may_be_pending(const struct rpc_status *status)
{
	return status->code == RPC_DEADLINE_EXCEEDED || status->cause == RPC_CAUSE_SILENT_SERVER;
}

static void
host_failed(struct ctl_ranks_call *call, const struct rank_host *h, const struct rpc_status *status)
{
	char        text[1600];
	const char *msg;

	if (ctl_status_is_other_system(status)) /* a rank's result has no field for a resolution */
		(void)marks_strip(marks_snprintf(text, sizeof(text), "%s (%s)",
						 status->fault.description,
						 status->fault.resolution));
	else
		(void)rpc_status_format(status, text, sizeof(text));
	if (may_be_pending(status) && call->opts.op != CTL_RANKS_STOP_PLAN)
		(void)snprintf(text + strlen(text), sizeof(text) - strlen(text),
			       "; the host may still carry out the request");
	msg = ctl_arena_text(call->arena, text);
	for (size_t i = h->first; i < h->first + h->n; i++)
		set_failed(call, i, STATE_UNRESPONSIVE, msg);
}

static void
host_answered(struct ctl_ranks_call *call, const struct rank_host *h, const Ctl__RanksResp *resp)
{
	for (size_t k = 0; k < resp->n_results; k++) {
		const Shared__RankResult *r = resp->results[k];

		for (size_t i = h->first; i < h->first + h->n; i++) {
			if (call->targets[i].rank != r->rank || call->results[i].action != NULL)
				continue;
			call->results[i] = (struct ctl_rank_result){
			    .rank    = r->rank,
			    .errored = r->errored,
			    .action  = str_empty(r->action) ? ctl_rank_op_action(call->opts.op)
							    : ctl_arena_text(call->arena, r->action),
			    .msg     = ctl_arena_text(call->arena, r->msg),
			    .state   = ctl_arena_text(call->arena, r->state),
			    .addr    = call->targets[i].addr,
			};
		}
	}
	for (size_t i = h->first; i < h->first + h->n; i++)
		if (call->results[i].action == NULL)
			set_failed(call, i, STATE_UNKNOWN, FOREIGN_NO_RESULT);
	for (size_t i = h->first; call->opts.on_answer != NULL && i < h->first + h->n; i++)
		call->opts.on_answer(call->targets[i].rank, call->opts.answer_arg);
}

/* The host has done nothing, and accepts the request once it follows the caller's database. */
static bool
is_passing_refusal(const struct rpc_status *status)
{
	return status->code != RPC_OK && strstr(status->message ?: "", FOREIGN_RAFT_UNAVAILABLE) != NULL;
}

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct ctl_ranks_call *call = arg;
	struct rank_host      *h    = &call->hosts[call->asked[index]];

	h->is_done = !is_passing_refusal(status);
	memset(&call->results[h->first], 0, h->n * sizeof(*call->results));
	if (status->code != RPC_OK)
		host_failed(call, h, status);
	else
		host_answered(call, h, (const Ctl__RanksResp *)resp);
}

static void
finish(struct ctl_ranks_call *call)
{
	ctl_unowned_remove(&call->unowned);
	qsort(call->results, call->opts.n_targets, sizeof(*call->results), by_rank);
	call->opts.on_done(call->results, call->opts.n_targets, call->opts.arg);
	call_free(call);
}

static uint64_t
now_ms(const struct ctl_ranks_call *call)
{
	return loop_now_ms(ctl_client_loop(call->client));
}

static void on_round_done(void *arg);

static int
start_round(struct ctl_ranks_call *call)
{
	struct ctl_fanout_opts opts = {
	    .service    = call->opts.op == CTL_RANKS_STOP_PLAN ? &plan__plan_svc__descriptor : NULL,
	    .method     = ctl_rank_op_method(call->opts.op),
	    .reqs       = call->reqs,
	    .hosts      = call->addresses,
	    .keep_ms    = KEEP_MS,
	    .idempotent = call->opts.op == CTL_RANKS_START,
	    .on_result  = on_result,
	    .on_done    = on_round_done,
	    .arg        = call,
	};

	if (call->opts.deadline_ms > 0)
		opts.deadline_ms =
		    deadline_limit_ms(call->start_ms + call->opts.deadline_ms, now_ms(call));
	for (size_t i = 0; i < call->n_hosts; i++) {
		if (call->hosts[i].is_done)
			continue;
		call->asked[opts.n_hosts]       = i;
		call->reqs[opts.n_hosts]        = &call->hosts[i].req.base;
		call->addresses[opts.n_hosts++] = call->targets[call->hosts[i].first].addr;
	}
	return ctl_fanout_start(call->client, &opts, NULL, NULL);
}

static void
on_pause_over(struct loop_timer *t, void *arg)
{
	struct ctl_ranks_call *call = arg;

	ctl_unowned_remove(&call->unowned);
	if (start_round(call) != 0)
		finish(call);
}

static void
abort_pause(struct ctl_unowned *u, const struct rpc_status *status)
{
	finish(container_of(u, struct ctl_ranks_call, unowned));
}

/* Retries take at most half of the caller's time, because the operation needs the rest. */
static bool
should_retry(struct ctl_ranks_call *call)
{
	if (call->retry_end_ms == 0)
		call->retry_end_ms = now_ms(call) + RETRY_LIMIT_MS;
	if (call->opts.deadline_ms > 0)
		call->retry_end_ms =
		    MIN(call->retry_end_ms, call->start_ms + call->opts.deadline_ms / 2);
	for (size_t i = 0; i < call->n_hosts; i++)
		if (!call->hosts[i].is_done)
			return now_ms(call) + RETRY_PAUSE_MS < call->retry_end_ms;
	return false;
}

static void
on_round_done(void *arg)
{
	struct ctl_ranks_call *call = arg;

	call->pause = loop_timer_free(call->pause);
	if (!should_retry(call) ||
	    loop_timer_new(ctl_client_loop(call->client), on_pause_over, call, &call->pause) != 0) {
		finish(call);
		return;
	}
	call->unowned.fail = abort_pause;
	ctl_unowned_add(call->client, &call->unowned);
	loop_timer_start(call->pause, RETRY_PAUSE_MS, 0);
}

/* One entry of hosts for each run of equal addresses in the sorted targets. */
static int
group_hosts(struct ctl_ranks_call *call)
{
	for (size_t i = 0; i < call->opts.n_targets;) {
		struct rank_host                        *h   = &call->hosts[call->n_hosts];
		_cleanup_(rank_set_fini) struct rank_set set = RANK_SET_INIT;
		int                                      r   = 0;

		h->first = i;
		while (r == 0 && i < call->opts.n_targets &&
		       str_eq(call->targets[i].addr, call->targets[h->first].addr))
			r = rank_set_add(&set, call->targets[i++].rank);
		h->n     = i - h->first;
		h->ranks = r == 0 ? rank_set_text(&set) : NULL;
		if (h->ranks == NULL)
			return -ENOMEM;
		h->req            = (Ctl__RanksReq)CTL__RANKS_REQ__INIT;
		h->req.force      = call->opts.force;
		h->req.check_mode = call->opts.check_mode;
		h->req.ranks      = h->ranks;
		call->n_hosts++;
	}
	return 0;
}

int
ctl_ranks_start(struct ctl_client *c, const struct ctl_ranks_opts *opts,
		struct ctl_ranks_call **ret)
{
	size_t                 n    = opts->n_targets;
	struct ctl_ranks_call *call = calloc(1, sizeof(*call));
	int                    r    = n > 0 ? 0 : -EINVAL;

	if (call == NULL)
		return -ENOMEM;
	call->client    = c;
	call->opts      = *opts;
	call->start_ms  = now_ms(call);
	call->asked     = calloc(MAX(n, 1), sizeof(*call->asked));
	call->targets   = calloc(MAX(n, 1), sizeof(*call->targets));
	call->hosts     = calloc(MAX(n, 1), sizeof(*call->hosts));
	call->addresses = calloc(MAX(n, 1), sizeof(*call->addresses));
	call->reqs      = calloc(MAX(n, 1), sizeof(*call->reqs));
	call->results   = calloc(MAX(n, 1), sizeof(*call->results));
	if (ctl_arena_new(&call->arena) != 0 || !call->targets || !call->hosts ||
	    !call->asked || !call->addresses || !call->reqs || !call->results)
		r = -ENOMEM;
	for (size_t i = 0; r == 0 && i < n; i++)
		call->targets[i] = (struct ctl_rank_target){
		    .rank = opts->targets[i].rank,
		    .addr = ctl_arena_text(call->arena, opts->targets[i].addr)};
	if (r == 0)
		r = ctl_arena_error(call->arena);
	if (r == 0) {
		qsort(call->targets, n, sizeof(*call->targets), by_host);
		r = group_hosts(call);
	}
	if (r == 0)
		r = start_round(call);
	if (r != 0) {
		call_free(call);
		return r;
	}
	if (ret != NULL)
		*ret = call;
	return 0;
}
