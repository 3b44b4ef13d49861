/*
 * PoolReintegrate, as far as health/fault_gate.h allows it. The leader asks the rank's host about its
 * drives and its engine's faults first. If either matters, it reads the pool's map and leader.
 *
 * Upstream's engine accepts a target without storage, and no query of the pool shows a drive. So only
 * the host can tell, and it gets as much time as the request has.
 */
#include <stdio.h>

#include "common/der.h"
#include "common/str.h"
#include "control/call.h"
#include "control/delay.h"
#include "embedded/pool_ext.h"
#include "harness/embedded.h"
#include "health/drive_targets.h"
#include "health/fault_gate.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"
#include "rpc/message.h"
#include "server/pools/pool_private.h"

#define RETRY_MS    500
#define REPLY_MS    5000 /* of the request's time, kept to say why it has failed */
#define OPTIONAL_MS 1000 /* for a host whose answer only improves a refusal */

struct reintegration {
	struct srv_pools    *s;
	struct srv_pool_opts o;
	Mgmt__PoolReintReq  *req;
	uint64_t             start_ms;
	bool                 is_embedded; /* it has no faults, even if its host does not say so */
	Health__HostFactsReq facts_req;

	struct health_gate_input      state;
	bool                          may_skip; /* it was sent with a warning */
	struct health_blocked_targets blocked;
	char                          drive[UUID_TEXT_LEN + 1];
	struct strbuf                 left_out; /* why targets stay out; empty: none do */
};

static void ask_host(void *arg);

static void
reintegration_free(struct reintegration *x)
{
	mgmt__pool_reint_req__free_unpacked(x->req, NULL);
	health_blocked_targets_fini(&x->blocked);
	strbuf_fini(&x->left_out);
	free(x);
}

static void
finish(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	struct reintegration   *x       = arg;
	char                   *warning = TEXT(strbuf_str(&x->left_out));
	Embedded__PoolExtension ext     = EMBEDDED__POOL_EXTENSION__INIT;
	struct uuid             pool;

	/* A request that has timed out can still take effect. */
	if (x->may_skip && (failed == NULL || failed->cause == RPC_CAUSE_SILENT_POOL) &&
	    uuid_read(x->req->id, &pool) == 0)
		srv_pool_warn_of_skips(x->s, &pool, x->req->rank, resp);
	ext.warnings   = &warning;
	ext.n_warnings = 1;
	if (failed == NULL && x->left_out.len > 0) {
		(void)marks_strip(warning);
		(void)pool_ext_add(resp, &ext); /* the answer matters more */
	}
	x->o.cb(failed, resp, x->o.arg);
	reintegration_free(x);
}

static void
refuse(struct reintegration *x, int32_t status, const char *reason)
{
	_cleanup_(rpc_status_fini) struct rpc_status failed = RPC_STATUS_INIT;

	rpc_status_from_daos_reason(&failed, status, reason);
	finish(&failed, NULL, x);
}

static bool
is_leading(const struct reintegration *x)
{
	return !x->s->host->stopping && srv_db_if_leading(x->s->database) != NULL;
}

static uint64_t
time_left_ms(const struct reintegration *x)
{
	uint64_t spent_ms = loop_now_ms(x->s->loop) - x->start_ms;

	return spent_ms < x->o.time_ms ? x->o.time_ms - spent_ms : 1;
}

static uint64_t
time_for_host_ms(const struct reintegration *x)
{
	uint64_t left_ms = time_left_ms(x), kept_ms = MIN(x->o.time_ms / 10, (uint64_t)REPLY_MS);

	return left_ms > kept_ms ? left_ms - kept_ms : 1;
}

static bool
is_abandoned(const struct reintegration *x)
{
	return x->o.caller != NULL && srv_call_is_abandoned(x->o.caller);
}

static void
send_to_pool(struct reintegration *x)
{
	_cleanup_(rpc_status_fini) struct rpc_status failed = RPC_STATUS_INIT;
	struct srv_pool_opts                         o      = x->o;

	o.req     = &x->req->base;
	o.time_ms = time_left_ms(x);
	o.cb      = finish;
	o.arg     = x;
	if (!is_leading(x))
		refuse(x, -DER_AGAIN, "the leader has changed");
	else if (is_abandoned(x))
		refuse(x, -DER_CANCELED, "the caller has given up");
	else if (srv_pool_send(x->s, &o, &failed) < 0)
		finish(&failed, NULL, x);
	else
		x->may_skip = health_gate_decide(x->state).verdict == HEALTH_GATE_WARN;
}

/* ---- choosing the targets ---- */

static void
explain(struct reintegration *x, const struct rank_set *targets)
{
	_cleanup_(rank_set_fini) struct rank_set faulty = RANK_SET_INIT;
	_cleanup_(freep) char                   *text   = rank_set_text(targets);

	strbuf_addf(&x->left_out, "targets %s of rank %u stay out, because ", text ?: "?",
		    x->req->rank);
	if (x->blocked.all || rank_set_intersect(targets, &x->blocked.faulty, &faulty) < 0 ||
	    !rank_set_empty(&faulty))
		strbuf_addf(&x->left_out, "drive %s is faulty or gone", x->drive);
	else
		strbuf_add(&x->left_out, "the engine started while their drive was faulty");
	strbuf_add(&x->left_out, "; " MARK_FIX "the next step is in: " CMD("dmg system health"));
}

/* Sets *ret to the requested targets that can return, or to none if the request must be refused. */
static int
choose_targets(struct reintegration *x, const Health__PoolStatus *status, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set out = RANK_SET_INIT, left_out = RANK_SET_INIT,
						 returning = RANK_SET_INIT;
	uint32_t n                                         = health_targets_per_rank(status);
	int      r                                         = x->req->n_target_idx > 0 || n == 0
								 ? rank_set_add_array(&left_out, x->req->target_idx, x->req->n_target_idx)
								 : rank_set_add_range(&left_out, 0, n - 1);

	if (r == 0)
		r = health_out_targets(status, x->req->rank, &out)
			?: rank_set_copy(ret, &left_out) ?: health_remove_blocked(ret, &x->blocked)
			?: health_ranks_remove(&left_out, ret)
			?: rank_set_intersect(ret, &out, &returning);
	if (r < 0 || rank_set_empty(&left_out))
		return r;
	explain(x, &left_out);
	/* An administrator who names targets gets all of them or none. */
	if (rank_set_empty(&returning) || (x->o.caller != NULL && x->req->n_target_idx > 0))
		rank_set_fini(ret);
	return strbuf_error(&x->left_out);
}

static int
set_targets(Mgmt__PoolReintReq *req, const struct rank_set *targets)
{
	free(TAKE_PTR(req->target_idx));
	req->n_target_idx = 0;
	return rank_set_array(targets, &req->target_idx, &req->n_target_idx);
}

/* ---- the verdict on the map ---- */

/* True when in doubt. */
static bool
returns_any_target(const Mgmt__PoolReintReq *req, const Health__PoolStatus *status)
{
	_cleanup_(rank_set_fini) struct rank_set out = RANK_SET_INIT;

	if (health_out_targets(status, req->rank, &out) < 0)
		return true;
	for (size_t i = 0; i < req->n_target_idx; i++)
		if (rank_set_has(&out, req->target_idx[i]))
			return true;
	return req->n_target_idx == 0 && !rank_set_empty(&out);
}

/* The rank is no longer drained on purpose, so health must report it, with the way on. */
static void
refuse_leader(struct reintegration *x)
{
	struct uuid pool;

	if (is_leading(x) && x->s->on_map_request != NULL && uuid_read(x->req->id, &pool) == 0)
		x->s->on_map_request(&pool, x->req->rank, false, x->s->on_map_request_arg);
	refuse(x, SRV_POOL_RANK_LEADS,
	       "the rank leads the pool, and its uncorrected engine would skip objects");
}

static void
check_leader(const Health__PoolStatus *status, void *arg)
{
	struct reintegration *x = arg;

	if (status != NULL) {
		bool returns = returns_any_target(x->req, status);

		x->state.leads_pool = returns && health_leads_refill(status, x->req->rank);
		/* A rebuild can be that of an earlier request, whose answer was lost. */
		if (x->o.is_no_op != NULL)
			*x->o.is_no_op =
			    !returns && status->rebuild == HEALTH__POOL_STATUS__REBUILD__IDLE;
	}
	if (health_gate_decide(x->state).verdict <= HEALTH_GATE_WARN)
		send_to_pool(x);
	else if (status == NULL)
		refuse(x, -DER_UNREACH, "the pool does not say which rank leads it");
	else
		refuse_leader(x);
}

static void
on_map(const Health__PoolStatus *status, void *arg)
{
	_cleanup_(rank_set_fini) struct rank_set targets = RANK_SET_INIT;
	struct reintegration                    *x       = arg;

	if (status == NULL || choose_targets(x, status, &targets) < 0 ||
	    (x->left_out.len > 0 && set_targets(x->req, &targets) < 0))
		refuse(x, -DER_UNREACH,
		       "the rank has a faulty drive, and the pool does not say which targets are "
		       "out; " MARK_FIX "find the cause: " CMD("dmg system health"));
	else if (x->left_out.len > 0 && rank_set_empty(&targets))
		refuse(x, -DER_NVME_IO, strbuf_str(&x->left_out));
	else
		check_leader(status, x);
}

/* ---- asking the host ---- */

static bool
has_listed_drives(const Health__HostFacts *facts, uint32_t rank)
{
	bool is_ready = false;

	for (size_t i = 0; i < facts->n_engines; i++)
		is_ready |= facts->engines[i]->rank == rank &&
			    facts->engines[i]->state == HEALTH__ENGINE__STATE__READY;
	for (size_t i = 0; i < facts->n_engine_errors; i++)
		if (facts->engine_errors[i]->rank == rank)
			return false;
	return is_ready;
}

static bool
is_starting(const Health__HostFacts *facts, uint32_t rank)
{
	for (size_t i = 0; i < facts->n_engines; i++)
		if (facts->engines[i]->rank == rank)
			return facts->engines[i]->state != HEALTH__ENGINE__STATE__STOPPED &&
			       facts->engines[i]->state != HEALTH__ENGINE__STATE__FAILED;
	return false;
}

static void
wait_or_refuse(struct reintegration *x, const Health__HostFacts *facts)
{
	bool may_pass = facts != NULL && is_starting(facts, x->req->rank);
	char reason[200];

	/* An engine that moves data can be too busy to list its drives. */
	if (may_pass && time_for_host_ms(x) > RETRY_MS && !is_abandoned(x) &&
	    ctl_delay(x->s->client, RETRY_MS, ask_host, x) == 0)
		return;
	(void)marks_snprintf(
	    reason, sizeof(reason),
	    "rank %u %s; " MARK_FIX "find the cause: " CMD("dmg system health"), x->req->rank,
	    facts == NULL ? "may have a faulty drive, and its server does not answer"
	    : may_pass    ? "has not listed its drives"
			  : "does not run");
	refuse(x, -DER_UNREACH, reason);
}

/* Until the map shows otherwise, the rank counts as the pool's leader. `facts` may be NULL. */
static void
check_faults(struct reintegration *x, const Health__HostFacts *facts)
{
	int                r = health_find_blocked_targets(facts, x->req->rank, &x->blocked);
	struct health_gate gate;

	x->state = (struct health_gate_input){
	    .work                = HEALTH_WORK_RETURN,
	    .is_forced           = x->o.caller != NULL,
	    .rank_faults         = x->is_embedded ? 0 : health_engine_faults(facts, x->req->rank),
	    .has_blocked_targets = r < 0 || health_blocks_any(&x->blocked),
	    .leads_pool          = true};
	gate = health_gate_decide(x->state);
	if (x->blocked.device != NULL)
		(void)snprintf(x->drive, sizeof(x->drive), "%s", TAKE_PTR(x->blocked.device)->uuid);
	if (gate.omits_blocked) {
		if (r < 0 || srv_pool_read_map(x->s, x->req->id, time_left_ms(x), on_map, x) < 0)
			on_map(NULL, x);
	} else if (gate.verdict == HEALTH_GATE_GO ||
		   srv_pool_read_map(x->s, x->req->id, time_left_ms(x) / 2 + 1, check_leader, x) <
		       0) {
		check_leader(NULL, x);
	}
}

static void
on_facts(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	const Health__HostFacts *facts = (const Health__HostFacts *)resp;
	struct reintegration    *x     = arg;

	/* Upstream's server tells only administrators. */
	if (facts != NULL ? has_listed_drives(facts, x->req->rank)
			  : status->code == RPC_UNIMPLEMENTED || x->is_embedded)
		check_faults(x, facts);
	else
		wait_or_refuse(x, facts);
}

static void
ask_host(void *arg)
{
	struct reintegration    *x = arg;
	const struct sys_member *m =
	    is_leading(x) ? sys_db_member(srv_db_get(x->s->database), x->req->rank) : NULL;
	struct ctl_call_opts opts = {.address  = m != NULL ? m->addr : NULL,
				     .service  = &health__facts_svc__descriptor,
				     .method   = "GetHostFacts",
				     .req      = &x->facts_req.base,
				     .limit_ms = x->is_embedded ? OPTIONAL_MS : time_for_host_ms(x),
				     .cb       = on_facts,
				     .arg      = x};

	if (m == NULL)
		send_to_pool(x); /* which refuses it */
	else if (ctl_call_start(x->s->client, &opts, NULL) < 0)
		wait_or_refuse(x, NULL);
}

int
srv_pool_reintegrate(struct srv_pools *s, const struct srv_pool_opts *o)
{
	const struct har_instance *engine = srv_ready_engine(s);
	struct reintegration      *x      = calloc(1, sizeof(*x));

	if (x == NULL)
		return -ENOMEM;
	x->s           = s;
	x->o           = *o;
	x->start_ms    = loop_now_ms(s->loop);
	x->req         = rpc_message_copy(o->req);
	x->is_embedded = engine != NULL && har_embedded_owns_storage(engine);
	health__host_facts_req__init(&x->facts_req);
	if (x->req == NULL || srv_pool_name_by_uuid(s, &x->req->base) < 0 ||
	    ctl_delay(s->client, 0, ask_host, x) < 0) {
		reintegration_free(x);
		return -ENOMEM;
	}
	return 0;
}
