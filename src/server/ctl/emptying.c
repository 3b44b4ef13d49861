/*
 * Nothing on disk records the consent: a format that is repeated after a crash asks again. If the engine
 * has lost its superblock by then, the leader judges every rank of the host that no other engine has.
 */
#include "server/ctl/emptying.h"

#include <stdio.h>

#include "admin/address.pb-c.h"
#include "common/advice.h"
#include "common/log.h"
#include "common/release.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/release.h"
#include "server/db/db.h"
#include "transport/ms.h"
#include "transport/retry.h"

#define ANSWER_MS   45000  /* the leader waits half a minute for a silent pool */
#define ELECTION_MS 10000  /* for a leader */
#define LEAVING_MS  60000  /* for the engines to declare the rank dead */
#define DROP_MS     120000 /* for the pools to do without it */
#define PAUSE_MS    1000

#define STAGE(name) ADMIN__CHECK_EMPTYING_REQ__STAGE__##name

int
srv_emptying_select(const struct srv_ctl *s, uint32_t index, struct stor_format_req *req,
		    struct fault *f)
{
	if (index == UINT32_MAX)
		return 0;
	if (index >= har_harness_count(s->harness))
		return fault_plain(f, -EINVAL, "engine instance %u not found", index);
	if (!req->replace || req->reformat)
		return fault_plain(f, -EINVAL, "--engine-idx needs --replace, without --force");
	req->empties_engine = true;
	req->engine_idx     = index;
	return 0;
}

static uint64_t
elapsed_ms(const struct srv_emptying *x)
{
	return loop_now_ms(x->s->loop) - x->since_ms;
}

int
srv_emptying_ask(struct srv_emptying *x, struct srv_op *op)
{
	uint32_t                kept[HAR_INSTANCES_MAX];
	Admin__CheckEmptyingReq req  = ADMIN__CHECK_EMPTYING_REQ__INIT;
	struct ctl_ms_opts      opts = {.service  = &admin__address_svc__descriptor,
					.method   = "CheckEmptying",
					.req      = &req.base,
					.try_ms   = ANSWER_MS,
					.total_ms = ANSWER_MS,
					.retry    = CTL_RETRY_NOT_UNAVAILABLE,
					.cb       = srv_op_on_reply,
					.arg      = op};

	if (!x->has_begun)
		x->since_ms = loop_now_ms(x->s->loop);
	x->has_begun    = true;
	x->req->release = STOR_RELEASE_SILENT;
	/* Otherwise only the start of the first engine would open it, and that may need this format. */
	srv_db_open_without_engine(x->s->database);
	req.address    = TEXT(x->s->host->net.control_addr);
	req.kept_ranks = kept;
	for (unsigned k = 0; k < har_harness_count(x->s->harness); k++) {
		uint32_t rank = har_instance_rank(har_harness_get(x->s->harness, k));

		if (k == x->req->engine_idx)
			req.rank = rank;
		else if (rank != DAOS_RANK_NIL)
			kept[req.n_kept_ranks++] = rank;
	}
	if (x->is_stopped)
		req.stage = elapsed_ms(x) < LEAVING_MS ? STAGE(LEAVING) : STAGE(STOPPED);
	return srv_op_wait(ctl_ms_call(x->s->client, &opts, &x->call));
}

/* The stop can cost a pool its leader, and the system too. */
static bool
may_pass(const struct srv_emptying *x, const struct rpc_status *failed)
{
	bool is_answer = ctl_status_weight(failed) == CTL_WEIGHT_REFUSED;

	if (!x->is_stopped)
		return !is_answer && elapsed_ms(x) < ELECTION_MS;
	return (!is_answer || srv_advises(&failed->fault, ADVICE_WAIT)) && elapsed_ms(x) < DROP_MS;
}

/* A fault without a code arrives as one text, with its actions beside it. */
void
srv_take_refusal(const struct rpc_status *refusal, struct fault *f)
{
	const char *text = srv_status_text(refusal);
	const char *fix  = strstr(text, "; " MARK_FIX);

	if (refusal->fault.set) {
		*f = refusal->fault;
		return;
	}
	(void)fault_plain(f, -EPERM, "%.*s",
			  (int)(fix != NULL ? (size_t)(fix - text) : strlen(text)), text);
	if (fix == NULL)
		return;
	fault_resolve(f, "%s", fix + strlen("; " MARK_FIX));
	memcpy(f->advice, refusal->fault.advice, sizeof(f->advice));
}

static void
explain(const struct rpc_status *failed, struct fault *f)
{
	if (failed->code == RPC_UNIMPLEMENTED) {
		(void)fault_plain(f, -ENOTSUP, "the leader is too old to judge the rank");
		fault_advise(f, ADVICE(INSPECT), RELEASE_UPGRADE_STOPPED);
	} else if (ctl_status_weight(failed) == CTL_WEIGHT_REFUSED) {
		srv_take_refusal(failed, f);
	} else {
		(void)fault_plain(f, -EIO, "no leader says whether a pool needs the engine: %s",
				  srv_status_text(failed));
		fault_advise(f, ADVICE(INSPECT),
			     "start the replicas, and repeat the format. This shows which are "
			     "down: " CMD("dmg system health"));
	}
	fault_wrap(f, "nothing was erased");
}

int
srv_emptying_take_answer(struct srv_emptying *x, struct srv_op *op,
			 const struct srv_outcome *outcome)
{
	const struct rpc_status *failed = outcome->failed;

	x->call = NULL;
	if (failed == NULL) {
		x->req->release = STOR_RELEASE_GRANTED;
		(void)snprintf(x->notice, sizeof(x->notice), "%s",
			       ((const Admin__CheckEmptyingResp *)outcome->value)->notice);
		return SRV_STEP_NEXT;
	}
	if (may_pass(x, failed)) {
		log_debug("the format of engine %u waits: %s", x->req->engine_idx,
			  srv_status_text(failed));
		return srv_op_repeat_after(op, PAUSE_MS);
	}
	explain(failed, &op->fault);
	return -EPERM;
}

void
srv_emptying_cancel(struct srv_emptying *x)
{
	x->call = ctl_ms_cancel(x->call);
}

void
srv_emptying_note_stop(struct srv_emptying *x)
{
	x->is_stopped = true;
	x->since_ms   = loop_now_ms(x->s->loop);
}
