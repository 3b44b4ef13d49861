/*
 * Each round asks the replicas whether they have a database and, unless they have none, the leader.
 * Rounds are repeated, because the replicas of a new system are formatted at the same time.
 */
#include "server/ctl/release.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "admin/address.pb-c.h"
#include "common/advice.h"
#include "common/foreign_phrases.h"
#include "common/log.h"
#include "common/str.h"
#include "control/fanout.h"
#include "control/retry.h"
#include "harness/superblock.h"
#include "loop/job.h"
#include "replicas/replicas.pb-c.h"
#include "server/ctl/ctl_private.h"
#include "server/request/call.h"

#define STATUS_MS   3000
#define LEADER_MS   30000 /* it queries the pools */
#define PATIENCE_MS 10000 /* for an election, or a replica that is starting */
#define PAUSE_MS    500
#define REPLY_MS    10000 /* of the caller's time, kept for the last round and the refusal */

struct srv_inquiry {
	struct srv_ctl            *s;
	struct stor_format_req     req;
	struct stor_question       question;
	uint32_t                   kept[STOR_MAX_ENGINES]; /* the ranks that this host still has */
	size_t                     n_kept;
	bool                       lacks_superblock; /* of the first engine */
	Replicas__ReplicaStatusReq status_req;
	size_t                     n_asked, n_blank;
	bool                       has_database; /* a replica has one, or cannot tell yet */
	enum srv_release_wait      wait;
	const struct rpc_call     *caller;
	bool                       has_told; /* that it waits */
	uint64_t                   end_ms;
	struct loop_timer         *timer;
	struct ctl_fanout         *fanout;
	struct ctl_ms_call        *call;
	struct srv_release_answer  answer;
	srv_release_cb             cb;
	void                      *arg;
};

static void
finish(struct srv_inquiry *q, enum stor_release release)
{
	for (size_t i = 0; i < q->s->inquiries.n; i++)
		if (q->s->inquiries.v[i] == q)
			vec_remove(&q->s->inquiries, i);
	(void)loop_timer_free(q->timer); /* all three return NULL */
	(void)ctl_fanout_cancel(q->fanout);
	(void)ctl_ms_cancel(q->call);
	stor_names_fini(&q->question.pools);
	q->answer.release = release;
	q->cb(&q->answer, q->arg);
	free(q);
}

/* As in server/db/begin.c, a format of the first replica does that while the others are down. */
static bool
starts_new_system(const struct srv_inquiry *q)
{
	const struct srv_net *net = &q->s->host->net;

	return !q->req.replace && !q->has_database && q->n_blank > 0 && net->configured.n > 0 &&
	       str_eq(net->configured.v[0], net->replica_addr);
}

/* Hosts boot in any order, so the replicas of a new host may come minutes later. */
static bool
waits_longer(const struct srv_inquiry *q)
{
	return q->wait == SRV_RELEASE_WITH_CALLER && !starts_new_system(q) &&
	       rpc_call_time_left_ms(q->caller) > REPLY_MS;
}

static bool
is_abandoned(const struct srv_inquiry *q)
{
	return q->s->host->stopping ||
	       (q->wait == SRV_RELEASE_WITH_CALLER && srv_call_is_abandoned(q->caller));
}

static void
repeat(struct srv_inquiry *q, const char *why)
{
	bool is_automatic = q->wait == SRV_RELEASE_FOR_EVER;
	bool is_late      = !is_automatic && loop_now_ms(q->s->loop) >= q->end_ms;

	(void)marks_snprintf(q->answer.reason, sizeof(q->answer.reason),
			     "the management service does not say whether a pool needs it: %s",
			     why);
	if (is_abandoned(q)) {
		finish(q, STOR_RELEASE_SILENT);
		return;
	}
	if (is_late && !waits_longer(q)) {
		finish(q, starts_new_system(q) ? STOR_RELEASE_NO_SYSTEM : STOR_RELEASE_SILENT);
		return;
	}
	if (!q->has_told && (is_automatic || is_late))
		log_notice("%s waits for the replicas, because a device is not blank: %s",
			   is_automatic ? "--auto-format" : "the format", why);
	q->has_told = is_automatic || is_late;
	loop_timer_start(q->timer, PAUSE_MS, 0);
}

/* Upstream's server and 0.3.0 lack the method. 0.4.0 insists on a rank to replace. */
static bool
is_too_old(const struct srv_inquiry *q, const struct rpc_status *status, const char *text)
{
	return status->code == RPC_UNIMPLEMENTED ||
	       (q->question.n_engines == 0 && strstr(text, FOREIGN_NO_LOST_RANKS) != NULL);
}

static bool
advises(const struct fault *f, enum advice_action action)
{
	char               list[FAULT_ADVICE_SIZE], *cursor = list;
	struct advice_step step;

	memcpy(list, f->advice, sizeof(list));
	return advice_list_next(&cursor, &step) && step.action == action;
}

static void
leader_answered(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct srv_inquiry *q = arg;
	char                text[SRV_RELEASE_REASON_SIZE];

	q->call = NULL;
	if (status->code == RPC_OK) {
		finish(q, STOR_RELEASE_GRANTED);
		return;
	}
	(void)marks_snprintf(text, sizeof(text), "%s",
		       status->fault.set ? status->fault.description : status->message ?: "no answer");
	if (ctl_status_weight(status) != CTL_WEIGHT_REFUSED) {
		repeat(q, text);
		return;
	}
	(void)marks_snprintf(q->answer.reason, sizeof(q->answer.reason),
			     "the leader has not agreed: %s", text);
	q->answer.has_silent_pool = advises(&status->fault, ADVICE_START_RANKS);
	finish(q, is_too_old(q, status, text) ? STOR_RELEASE_NO_SYSTEM : STOR_RELEASE_DENIED);
}

/* The engine may still doubt its storage for a cause that has been removed since its start. */
static bool
is_unformatted(const struct srv_inquiry *q)
{
	return q->lacks_superblock &&
	       har_instance_state(har_harness_get(q->s->harness, 0)) == HAR_STATE_AWAIT_FORMAT;
}

static void
replica_answered(size_t index, const char *host, const struct rpc_status *status,
		 const ProtobufCMessage *resp, void *arg)
{
	const Replicas__ReplicaStatusResp *m = (const Replicas__ReplicaStatusResp *)resp;
	struct srv_inquiry                *q = arg;

	if (status->code != RPC_OK)
		return;
	/* This host's own copy, such as a restored one, is opened only after the format. */
	if (m->state == REPLICAS__STATE__EMPTY ||
	    (str_eq(host, q->s->host->net.replica_addr) && (m->awaits_format || is_unformatted(q))))
		q->n_blank++;
	else
		q->has_database = true;
}

static void
replicas_answered(void *arg)
{
	struct srv_inquiry        *q   = arg;
	Admin__CheckReplacementReq req = ADMIN__CHECK_REPLACEMENT_REQ__INIT;
	int                        r;

	q->fanout = NULL;
	if (!q->has_database && q->n_blank > q->n_asked / 2) {
		(void)snprintf(q->answer.reason, sizeof(q->answer.reason),
			       "there is no leader to release it");
		finish(q, STOR_RELEASE_NO_SYSTEM);
		return;
	}
	req.address      = (char *)(uintptr_t)q->s->host->net.control_addr; /* only packed */
	req.engines      = q->question.n_engines;
	req.kept_ranks   = q->kept;
	req.n_kept_ranks = q->n_kept;
	req.pools        = q->question.pools.list.v;
	req.n_pools      = q->question.pools.list.n;
	r                = ctl_ms_call(q->s->client,
				       &(struct ctl_ms_opts){.service  = &admin__address_svc__descriptor,
							     .method   = "CheckReplacement",
							     .req      = &req.base,
							     .total_ms = LEADER_MS,
							     .retry    = CTL_RETRY_NOT_UNAVAILABLE,
							     .cb       = leader_answered,
							     .arg      = q},
				       &q->call);
	if (r < 0)
		repeat(q, strerror(-r));
}

static void
ask_replicas(struct loop_timer *timer, void *arg)
{
	struct srv_inquiry    *q    = arg;
	const struct srv_net  *net  = &q->s->host->net;
	struct ctl_fanout_opts opts = {.service     = &replicas__replica_svc__descriptor,
				       .method      = "ReplicaStatus",
				       .req         = &q->status_req.base,
				       .hosts       = (const char *const *)net->replicas.v,
				       .n_hosts     = net->replicas.n,
				       .deadline_ms = STATUS_MS,
				       .on_result   = replica_answered,
				       .on_done     = replicas_answered,
				       .arg         = q};
	int                    r;

	q->n_asked      = net->replicas.n;
	q->n_blank      = 0;
	q->has_database = false;
	r               = ctl_fanout_start(q->s->client, &opts, &q->fanout, NULL);
	if (r < 0)
		repeat(q, strerror(-r));
}

static void
examine(void *arg)
{
	struct srv_inquiry   *q = arg;
	struct har_superblock sb;

	stor_format_question(q->s->storage, &q->req, &q->question);
	q->lacks_superblock = q->question.is_needed &&
			      access(stor_superblock_path(q->s->storage, 0), F_OK) != 0 &&
			      errno == ENOENT;
	for (unsigned i = 0; q->question.is_needed && i < stor_host_n_engines(q->s->storage); i++)
		if (har_superblock_read(stor_superblock_path(q->s->storage, i), &sb, NULL) == 0 &&
		    sb.valid_rank)
			q->kept[q->n_kept++] = sb.rank;
}

static void
examined(void *arg)
{
	struct srv_inquiry *q = arg;
	struct srv_ctl     *s = q->s;

	if (!q->question.is_needed || s->host->stopping ||
	    loop_timer_new(s->loop, ask_replicas, q, &q->timer) < 0 ||
	    vec_push(&s->inquiries, q) < 0) {
		finish(q, STOR_RELEASE_SILENT);
		return;
	}
	if (q->wait == SRV_RELEASE_FOR_EVER)
		srv_startup_send(s, SRV_BOOT_AUTO_FORMAT_WAITS);
	q->end_ms = loop_now_ms(s->loop) + PATIENCE_MS;
	loop_timer_start(q->timer, 0, 0);
}

void
srv_release_apply(const struct srv_release_answer *answer, struct stor_format_req *req)
{
	req->release         = answer->release;
	req->release_reason  = answer->reason;
	req->has_silent_pool = answer->has_silent_pool;
}

int
srv_release_ask(struct srv_ctl *s, const struct stor_format_req *req, enum srv_release_wait wait,
		const struct rpc_call *call, srv_release_cb cb, void *arg)
{
	struct srv_inquiry *q = malloc(sizeof(*q));
	int                 r;

	if (q == NULL)
		return -ENOMEM;
	*q                    = (struct srv_inquiry){.s          = s,
						     .req        = *req,
						     .status_req = REPLICAS__REPLICA_STATUS_REQ__INIT,
						     .wait       = wait,
						     .caller     = call,
						     .cb         = cb,
						     .arg        = arg};
	q->status_req.sys     = s->cfg->name;
	q->status_req.routine = true;
	r                     = loop_job_submit(s->loop, examine, examined, q);
	if (r < 0)
		free(q);
	return r;
}

void
srv_release_end_all(struct srv_ctl *s)
{
	while (s->inquiries.n > 0)
		finish(s->inquiries.v[0], STOR_RELEASE_SILENT);
}
