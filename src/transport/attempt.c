/*
 * Each host of an attempt is a target. Callbacks only record what happened to a target; advance()
 * then decides what to start and when to end.
 *
 * A read may be at several hosts at once. A change is at one host at a time, and goes only to a host
 * that has just shown that it reads its connection. So a host that already hangs never gets it. If the
 * change names a pool by its label, that host is also asked for the UUID; see change.h.
 */
#include "transport/attempt.h"

#include <stdio.h>
#include <string.h>

#include "common/deadline.h"
#include "mgmt/mgmt.pb-c.h"
#include "rpc/message.h"
#include "rpc/policy.h"
#include "rpc/reuse.h"
#include "transport/internal.h"
#include "transport/leader_watch.h"
#include "transport/message.h"
#include "transport/survey.h"

#define TARGETS_MAX   32
#define STRAGGLER_MS  150 /* how much slower than the best answer a better one may be */
#define REPEAT_MIN_MS 250
#define REPEAT_MAX_MS 2000
#define ENGINE_MS     2000 /* for a host that is up to get an answer from the engines */
#define SEARCH_MS     500  /* of silence, before the whole host list is searched */

enum target_state {
	TARGET_SPARE,
	TARGET_NEW,
	TARGET_CHECKING, /* a change waits for a sign of life, and for its pool */
	TARGET_READY,    /* a change waits for its turn */
	TARGET_SENT,
	TARGET_ANSWERED,
};

struct target {
	struct ctl_attempt *attempt;
	char               *host;
	char                peer[24]; /* its numeric address, once connected */
	enum target_state   state;
	struct ctl_kept    *kept;
	struct rpc_channel *channel; /* owned unless kept */
	struct rpc_request *check, *request;
	bool                alive; /* the check has succeeded */
	bool                reconnected;
	struct uuid         pool; /* that has the change's label there; may be empty */
	uint64_t            started_ms, answered_ms;
	struct rpc_status   status; /* the latest, if answered_ms is not 0 */
};

struct ctl_attempt {
	struct ctl_client       *client;
	struct ctl_attempt_opts  opts;
	enum rpc_retry           retry;
	bool                     calls_ranks;
	struct target           *targets[TARGETS_MAX];
	size_t                   n_targets;
	struct loop_timer       *timer;
	struct ctl_leader_watch *watch; /* while a change is at a host */
	struct ctl_survey       *host_search;
	bool                     has_searched, all_down;
	bool                     found_server; /* a host is up, whatever it has answered */
	uint64_t                 begin_ms, hedge_ms, repeat_ms;
	struct target           *final;  /* its answer ends the attempt at once */
	struct target           *winner; /* the success with the highest data version */
	ProtobufCMessage        *resp;   /* a copy of the winner's */
	bool                     must_stop;
	bool                     compares; /* a server's data may be old, so all hosts are asked */
};

static void start_target(struct target *t);
static void advance(struct ctl_attempt *a);

static uint64_t
now_ms(const struct ctl_attempt *a)
{
	return MAX(loop_now_ms(ctl_client_loop(a->client)), 1U);
}

static bool
is_change(const struct ctl_attempt *a)
{
	return a->retry != RPC_RETRY_PARALLEL;
}

static bool
is_pending(const struct target *t)
{
	return t->state > TARGET_NEW && t->state < TARGET_ANSWERED;
}

static struct target *
first_in_state(const struct ctl_attempt *a, enum target_state state)
{
	for (size_t i = 0; i < a->n_targets; i++)
		if (a->targets[i]->state == state)
			return a->targets[i];
	return NULL;
}

static struct target *
best_target(const struct ctl_attempt *a)
{
	struct target *best = NULL;

	if (a->final != NULL || a->winner != NULL)
		return a->final != NULL ? a->final : a->winner;
	for (size_t i = 0; i < a->n_targets; i++) {
		struct target *t = a->targets[i];

		if (t->answered_ms != 0 && (best == NULL || ctl_status_weight(&t->status) >
								ctl_status_weight(&best->status)))
			best = t;
	}
	return best;
}

const struct rpc_status *
ctl_attempt_best(const struct ctl_attempt *a)
{
	const struct target *best = best_target(a);

	return best != NULL ? &best->status : NULL;
}

/* ---- targets ---- */

/* Finds the target of a host, or adds it. NULL: there is no room. */
static struct target *
add_target(struct ctl_attempt *a, const char *host, enum target_state state)
{
	struct target *t;

	for (size_t i = 0; i < a->n_targets; i++)
		if (str_eq(a->targets[i]->host, host) || str_eq(a->targets[i]->peer, host))
			return a->targets[i];
	t = a->n_targets < TARGETS_MAX ? calloc(1, sizeof(*t)) : NULL;
	if (t != NULL)
		t->host = strdup(host);
	if (t == NULL || t->host == NULL) {
		free(t);
		return NULL;
	}
	t->attempt                 = a;
	t->state                   = state;
	a->targets[a->n_targets++] = t;
	return t;
}

static void
cancel_requests(struct target *t)
{
	if (t->check != NULL)
		rpc_request_cancel(TAKE_PTR(t->check));
	if (t->request != NULL)
		rpc_request_cancel(TAKE_PTR(t->request));
}

/* The target is done; the caller sets its status. */
static void
end_target(struct target *t)
{
	struct ctl_attempt *a = t->attempt;

	if (t->state == TARGET_SENT)
		a->watch = ctl_leader_watch_free(a->watch);
	cancel_requests(t);
	t->state       = TARGET_ANSWERED;
	t->answered_ms = now_ms(a);
}

static void
fail_target(struct target *t, int err)
{
	end_target(t);
	rpc_status_set(&t->status, RPC_UNAVAILABLE, "unable to send %s to %s: %s",
		       t->attempt->opts.method, t->host, strerror(-err));
	t->status.local = true;
}

static void
start_all(struct ctl_attempt *a, enum target_state state)
{
	for (struct target *t; (t = first_in_state(a, state)) != NULL;)
		start_target(t);
}

/* Goes to a host that an answer has named. Returns false if it has answered already. */
static bool
follow(struct ctl_attempt *a, const char *host)
{
	struct target *t = str_empty(host) ? NULL : add_target(a, host, TARGET_NEW);

	if (t != NULL && t->state <= TARGET_NEW) {
		a->hedge_ms = now_ms(a) + CTL_HEDGE_MS;
		start_target(t);
	}
	return t != NULL && is_pending(t);
}

/* ---- answers ---- */

/* A host got a change, and nobody knows what became of it. The target has its status. */
static void
note_lost_change(struct target *t)
{
	struct ctl_attempt *a = t->attempt;

	ctl_change_note(a->opts.change, &t->status);
	a->must_stop = a->retry == RPC_RETRY_ONCE || !ctl_change_is_exact(a->opts.change);
	if (!a->must_stop)
		return;
	a->final = t;
	if (t->status.cause == RPC_CAUSE_LEADER_LOST)
		ctl_status_interrupted(&t->status, t->host);
}

static void
react_to_failure(struct target *t)
{
	struct ctl_attempt      *a = t->attempt;
	const struct rpc_status *s = &t->status;
	size_t                   n = a->opts.impatient ? 0 : s->n_replicas;
	bool followed = ctl_status_weight(s) == CTL_WEIGHT_LEADER && follow(a, s->leader_hint);

	for (size_t i = 0, at = ctl_client_random(a->client, (uint32_t)MAX(n, 1)); i < n; i++) {
		const char *replica = s->replicas[(at + i) % n];

		(void)add_target(a, replica, TARGET_NEW); /* a full list is enough */
		if (!followed && s->detail == RPC_DETAIL_NOT_REPLICA)
			followed = follow(a, replica);
	}
	if (!followed)
		start_all(a, TARGET_NEW);
}

static void
record_failure(struct target *t, const struct rpc_status *status)
{
	struct ctl_attempt *a          = t->attempt;
	bool                had_change = is_change(a) && t->state == TARGET_SENT;
	enum ctl_weight     weight     = ctl_status_weight(status);

	if (!ctl_status_is_connection(status) && !(status->local && ctl_status_may_pass(status)))
		a->found_server = true;
	end_target(t);
	if (status->code == RPC_DEADLINE_EXCEEDED)
		ctl_status_timeout(&t->status, a->opts.method, t->host, a->opts.limit_ms, NULL);
	else if (rpc_status_copy(&t->status, status) < 0)
		fail_target(t, -ENOMEM);
	if (had_change && (weight <= CTL_WEIGHT_SLOW || status->cause == RPC_CAUSE_LEADER_LOST))
		note_lost_change(t);
	else if (had_change)
		ctl_change_note(a->opts.change, status);
	if (had_change && weight == CTL_WEIGHT_REFUSED && !ctl_status_is_mismatch(status))
		a->final = t;
	if (a->final == NULL && a->winner == NULL)
		react_to_failure(t);
}

/* A connection that was kept may have ended unnoticed, so it says nothing about the host. */
static bool
reconnect(struct target *t, const struct rpc_request *r, const struct rpc_status *status)
{
	if (t->reconnected || !rpc_request_reused_connection(r) ||
	    ctl_status_weight(status) != CTL_WEIGHT_CONNECTION)
		return false;
	t->reconnected = true;
	cancel_requests(t);
	start_target(t);
	return true;
}

/* Followers of upstream's server answer from their own copy, however old it is. */
static void
compare_versions(struct ctl_attempt *a)
{
	const ProtobufCMethodDescriptor *method =
	    protobuf_c_service_descriptor_get_method_by_name(a->opts.service, a->opts.method);

	if (protobuf_c_message_descriptor_get_field_by_name(method->output, "data_version") == NULL)
		return;
	a->compares = true;
	start_all(a, TARGET_NEW);
}

static uint64_t
time_left_ms(const struct ctl_attempt *a)
{
	uint64_t end = a->begin_ms + a->opts.limit_ms, now = now_ms(a);

	return deadline_limit_ms(end, now);
}

/* After a refusal, or without such a pool, the change goes with its label and gets its own answer. */
static void
on_pools_listed(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct target *t = arg;

	t->request = NULL;
	if (ctl_status_weight(status) >= CTL_WEIGHT_REFUSED) {
		t->pool  = ctl_change_find_pool(t->attempt->opts.change,
						(const Mgmt__ListPoolsResp *)resp);
		t->alive = true;
		t->state = TARGET_READY;
	} else {
		record_failure(t, status);
	}
	advance(t->attempt);
}

static void
list_pools(struct target *t)
{
	Mgmt__ListPoolsReq req = MGMT__LIST_POOLS_REQ__INIT;
	int                r;

	req.sys  = ctl_readonly(ctl_client_sys(t->attempt->client));
	t->alive = false; /* nobody waits for a host that hangs now */
	r        = rpc_channel_call(t->channel, &mgmt__mgmt_svc__descriptor, "ListPools", &req.base,
				    time_left_ms(t->attempt), on_pools_listed, t, &t->request);
	if (r < 0)
		fail_target(t, r);
}

static void
on_checked(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct target            *t = arg;
	const struct rpc_request *r = TAKE_PTR(t->check);

	t->alive = status->code == RPC_OK;
	t->attempt->found_server |= t->alive;
	if (t->alive)
		(void)snprintf(t->peer, sizeof(t->peer), "%s", rpc_request_peer(r));
	if (t->state != TARGET_CHECKING) { /* a read, whose request shares a failure of the check */
		if (t->alive && !rpc_request_server_is_current(r))
			compare_versions(t->attempt);
		return;
	}
	if (t->alive && ctl_change_needs_pool(t->attempt->opts.change))
		list_pools(t);
	else if (t->alive)
		t->state = TARGET_READY;
	else if (!reconnect(t, r, status))
		record_failure(t, status);
	advance(t->attempt);
}

static void
finish(struct ctl_attempt *a, const ProtobufCMessage *resp)
{
	const struct target      *best = best_target(a);
	const char               *unreachable[TARGETS_MAX];
	struct ctl_attempt_result result = {.status      = &best->status,
					    .resp        = resp,
					    .host        = best->host,
					    .unreachable = unreachable,
					    .must_stop   = a->must_stop,
					    .all_down    = a->all_down && !a->found_server};

	for (size_t i = 0; i < a->n_targets; i++) {
		const struct target *t = a->targets[i];

		if (t->answered_ms != 0 && ctl_status_weight(&t->status) <= CTL_WEIGHT_SLOW)
			unreachable[result.n_unreachable++] = t->host;
		if (is_pending(t) || (t->answered_ms != 0 && ctl_status_may_pass(&t->status)))
			result.has_undecided = true;
	}
	a->opts.on_done(&result, a->opts.arg);
	ctl_attempt_cancel(a);
}

/* When to stop waiting for pending targets: 0 if there is none, UINT64_MAX for never. */
static uint64_t
end_of_waiting(const struct ctl_attempt *a)
{
	const struct target *best   = best_target(a);
	enum ctl_weight      weight = best != NULL ? ctl_status_weight(&best->status) : 0;
	uint64_t             end    = 0;

	for (size_t i = 0; i < a->n_targets; i++) {
		const struct target *t = a->targets[i];

		if (!is_pending(t))
			continue;
		if (weight < (a->opts.impatient ? CTL_WEIGHT_REPLICAS : CTL_WEIGHT_REFUSED) ||
		    (t->alive && (is_change(a) || weight < CTL_WEIGHT_REFUSED)))
			return UINT64_MAX;
		if ((weight == CTL_WEIGHT_DONE && !a->compares) ||
		    (weight == CTL_WEIGHT_REFUSED && !t->alive &&
		     !ctl_status_is_mismatch(&best->status)))
			end = MAX(end, t->started_ms + best->answered_ms - best->started_ms +
					   STRAGGLER_MS);
		else
			end = MAX(end, MAX(best->answered_ms, t->started_ms) + CTL_MS_GRACE_MS);
	}
	return end;
}

static void
record_success(struct target *t, const struct rpc_status *status, const ProtobufCMessage *resp)
{
	struct ctl_attempt *a       = t->attempt;
	const uint64_t     *version = ctl_message_data_version(resp);
	ProtobufCMessage   *copy    = NULL;

	end_target(t);
	rpc_status_fini(&t->status); /* which leaves RPC_OK */
	t->status.unconfirmed = status->unconfirmed;
	if (is_change(a))
		ctl_change_note(a->opts.change, &t->status);
	if (a->resp != NULL && *version <= *ctl_message_data_version(a->resp)) {
		advance(a);
		return;
	}
	a->winner = t;
	if (!is_change(a) && version != NULL && end_of_waiting(a) > now_ms(a))
		copy = rpc_message_copy(resp);
	if (copy == NULL) {
		finish(a, resp);
		return;
	}
	ctl_message_free(a->resp);
	a->resp = copy;
	advance(a);
}

static void
on_answer(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct target            *t = arg;
	const struct rpc_request *r = TAKE_PTR(t->request);

	if (status->code == RPC_OK) {
		record_success(t, status, resp);
		return;
	}
	if (is_change(t->attempt) && status->local && !rpc_request_may_have_run(r)) {
		t->attempt->watch = ctl_leader_watch_free(t->attempt->watch);
		t->state          = TARGET_CHECKING; /* as if it had not been sent */
	}
	if ((is_change(t->attempt) && t->state == TARGET_SENT) || !reconnect(t, r, status))
		record_failure(t, status);
	advance(t->attempt);
}

static void
on_leader_replaced(const char *leader, void *arg)
{
	struct target      *t         = arg;
	struct ctl_attempt *a         = t->attempt;
	struct target      *successor = add_target(a, leader, TARGET_NEW);

	ctl_status_abandoned(&t->status, t->host, leader);
	end_target(t); /* frees `leader` */
	note_lost_change(t);
	if (a->final == NULL && successor != NULL && !is_pending(successor))
		start_target(successor);
	advance(a);
}

/* ---- requests ---- */

static int
open_channel(struct target *t)
{
	struct ctl_client      *c    = t->attempt->client;
	struct rpc_channel_opts opts = ctl_client_channel(c);
	_cleanup_(freep) char  *name = NULL;
	int                     r    = ctl_client_split(c, t->host, &name, &opts.port);

	if (r < 0)
		return r;
	opts.host  = name;
	t->kept    = ctl_client_keep_ms(c) > 0 ? ctl_kept_take(c, name, opts.port) : NULL;
	t->channel = ctl_kept_channel(t->kept);
	return t->channel != NULL ? 0 : rpc_channel_new(ctl_client_io(c), &opts, &t->channel);
}

static void
send_request(struct target *t)
{
	struct ctl_attempt *a = t->attempt;
	const char         *others[TARGETS_MAX];
	int                 r;

	if (is_change(a))
		ctl_change_prepare(a->opts.change, &t->pool);
	r = rpc_channel_call(t->channel, a->opts.service, a->opts.method, a->opts.req,
			     time_left_ms(a), on_answer, t, &t->request);
	if (r < 0) {
		fail_target(t, r);
		return;
	}
	t->state = TARGET_SENT;
	if (!is_change(a))
		return;
	for (size_t i = 0; i < a->n_targets; i++)
		others[i] = a->targets[i]->host;
	/* Without memory for it, the request waits for its deadline. */
	a->watch = ctl_leader_watch_new(a->client, t->host, t->peer, others, a->n_targets,
					on_leader_replaced, t);
}

static void
start_target(struct target *t)
{
	int r = t->channel != NULL ? 0 : open_channel(t);

	t->state      = TARGET_CHECKING;
	t->alive      = false;
	t->started_ms = now_ms(t->attempt);
	if (r == 0)
		r = rpc_channel_check(t->channel, on_checked, t, &t->check);
	if (r < 0)
		fail_target(t, r);
	else if (!is_change(t->attempt))
		send_request(t);
}

/* ---- decisions ---- */

/* While a host is silent, the others may elect a leader, finish their start or come back. */
static void
repeat_answered(struct ctl_attempt *a)
{
	const struct target *best  = best_target(a);
	bool                 quiet = false;

	for (size_t i = 0; i < a->n_targets; i++)
		quiet = quiet || (is_pending(a->targets[i]) && a->targets[i]->alive);
	if (!quiet && best != NULL && ctl_status_weight(&best->status) > CTL_WEIGHT_SLOW)
		a->opts.on_repeat(&best->status, best->host, a->opts.arg);
	for (size_t i = 0; i < a->n_targets; i++) {
		struct target *t = a->targets[i];

		if (t->state == TARGET_ANSWERED &&
		    (ctl_status_weight(&t->status) > CTL_WEIGHT_SLOW ||
		     t->status.fault.code == FAULT_CLIENT_CONNECTION_REFUSED))
			start_target(t);
	}
}

static void
expire_pending(struct ctl_attempt *a)
{
	for (size_t i = 0; i < a->n_targets; i++) {
		struct target *t = a->targets[i];

		if (!is_pending(t))
			continue;
		ctl_status_timeout(&t->status, a->opts.method, t->host, a->opts.limit_ms, NULL);
		if (is_change(a) && t->state == TARGET_SENT)
			note_lost_change(t);
		end_target(t);
	}
}

/* Every host would pass a read of a pool on to the same engines, so one that is up gets longer. */
static uint64_t
hedge_time_ms(const struct ctl_attempt *a)
{
	uint64_t ms = a->hedge_ms;

	for (size_t i = 0; a->calls_ranks && !is_change(a) && i < a->n_targets; i++) {
		const struct target *t = a->targets[i];

		if (is_pending(t) && t->answered_ms == 0 && t->started_ms < a->hedge_ms &&
		    (t->alive || (i == 0 && a->opts.first != NULL)))
			ms = MAX(ms, t->started_ms + ENGINE_MS);
	}
	return ms;
}

/* Starts whatever is due, and returns the next time at which something will be. */
static uint64_t
start_due(struct ctl_attempt *a, uint64_t now)
{
	const struct rpc_status *best = ctl_attempt_best(a);
	struct target           *t;

	while (is_change(a) && first_in_state(a, TARGET_SENT) == NULL &&
	       (t = first_in_state(a, TARGET_READY)) != NULL)
		send_request(t);
	if (a->winner != NULL || (is_change(a) && first_in_state(a, TARGET_SENT) != NULL))
		return UINT64_MAX;
	if (end_of_waiting(a) == 0)
		start_all(a, TARGET_NEW);
	if (end_of_waiting(a) == 0)
		return UINT64_MAX;
	if (now < hedge_time_ms(a))
		return hedge_time_ms(a);
	start_all(a, TARGET_NEW);
	start_all(a, TARGET_SPARE);
	if (a->opts.impatient || (best != NULL && ctl_status_weight(best) == CTL_WEIGHT_REFUSED))
		return UINT64_MAX;
	if (now >= a->repeat_ms) {
		repeat_answered(a);
		a->repeat_ms =
		    now + MIN(MAX((now - a->begin_ms) / 8, REPEAT_MIN_MS), REPEAT_MAX_MS);
	}
	return a->repeat_ms;
}

/* The search ends with the first server, or when all hosts have failed. */
static void
on_host_searched(struct ctl_survey *s, const struct ctl_host_state *h, void *arg)
{
	struct ctl_attempt *a     = arg;
	bool                found = h->contact == CTL_CONTACT_ALIVE;

	if (!found && !s->done)
		return;
	a->all_down = !found;
	if (found && !a->found_server) {
		ctl_client_prefer(a->client, h->host);
		(void)follow(a, h->host); /* or it has just been asked */
	}
	a->host_search = ctl_survey_free(s);
	advance(a);
}

/* Starts or stops the search of the whole host list. Returns when it is due, if that is later. */
static uint64_t
steer_host_search(struct ctl_attempt *a, uint64_t now)
{
	struct ctl_survey_opts opts = {
	    .question = CTL_ASK_CONNECTION, .on_host = on_host_searched, .arg = a};

	if (a->found_server || a->winner != NULL || a->final != NULL ||
	    now >= a->begin_ms + a->opts.limit_ms) {
		a->host_search = ctl_survey_free(a->host_search);
	} else if (a->opts.searches && !a->has_searched) {
		if (now < a->begin_ms + SEARCH_MS && end_of_waiting(a) != 0)
			return a->begin_ms + SEARCH_MS;
		a->has_searched = true;
		(void)ctl_survey_start(a->client, &opts, NULL, 0, &a->host_search,
				       NULL); /* optional */
	}
	return UINT64_MAX;
}

static void
advance(struct ctl_attempt *a)
{
	uint64_t now = now_ms(a), limit = a->begin_ms + a->opts.limit_ms, next = limit, end;

	if (a->final == NULL && now >= limit)
		expire_pending(a);
	else if (a->final == NULL)
		next = start_due(a, now);
	end  = steer_host_search(a, now);
	next = MIN(next, end);
	end  = a->final != NULL ? 0 : a->host_search != NULL ? UINT64_MAX : end_of_waiting(a);
	if (end <= now)
		finish(a, a->resp);
	else
		loop_timer_start(a->timer, MIN(MIN(next, end), limit) - now, 0);
}

static void
on_timer(struct loop_timer *t, void *arg)
{
	advance(arg);
}

struct ctl_attempt *
ctl_attempt_cancel(struct ctl_attempt *a)
{
	if (a == NULL)
		return NULL;
	ctl_leader_watch_free(a->watch);
	ctl_survey_free(a->host_search);
	for (size_t i = 0; i < a->n_targets; i++) {
		struct target *t = a->targets[i];

		cancel_requests(t);
		if (t->kept != NULL)
			ctl_kept_return(a->client, t->kept, ctl_client_keep_ms(a->client));
		else
			rpc_channel_free(t->channel);
		rpc_status_fini(&t->status);
		free(t->host);
		free(t);
	}
	loop_timer_free(a->timer);
	ctl_message_free(a->resp);
	free(a);
	return NULL;
}

int
ctl_attempt_start(struct ctl_client *c, const struct ctl_attempt_opts *opts,
		  struct ctl_attempt **ret)
{
	const struct rpc_policy *policy = rpc_policy_by_name(opts->method);
	struct ctl_attempt      *a;

	if (policy == NULL || policy->retry == RPC_RETRY_DIRECT ||
	    protobuf_c_service_descriptor_get_method_by_name(opts->service, opts->method) == NULL)
		return -EINVAL;
	a = malloc(sizeof(*a));
	if (a == NULL)
		return -ENOMEM;
	*a             = (struct ctl_attempt){.client = c, .opts = *opts, .retry = policy->retry};
	a->calls_ranks = rpc_policy_has(policy, RPC_POLICY_CALLS_RANKS);
	a->begin_ms    = now_ms(a);
	a->hedge_ms    = a->begin_ms + CTL_HEDGE_MS;
	a->repeat_ms   = a->hedge_ms + REPEAT_MIN_MS;
	if (opts->first != NULL)
		(void)add_target(a, opts->first, TARGET_NEW); /* one of them is enough */
	for (size_t i = 0; i < opts->n_hosts; i++)
		(void)add_target(a, opts->hosts[i], TARGET_NEW);
	for (size_t i = 0; i < opts->n_spares; i++)
		(void)add_target(a, opts->spares[i], TARGET_SPARE);
	if (a->n_targets == 0 || loop_timer_new(ctl_client_loop(c), on_timer, a, &a->timer) < 0) {
		ctl_attempt_cancel(a);
		return -ENOMEM;
	}
	start_target(a->targets[0]);
	if (opts->first == NULL && rpc_policy_has(policy, RPC_POLICY_COMPARE))
		start_all(a, TARGET_NEW);
	loop_timer_start(a->timer,
			 is_pending(a->targets[0]) ? MIN(CTL_HEDGE_MS, opts->limit_ms) : 0, 0);
	*ret = a;
	return 0;
}
