/*
 * Asks each pool of an engine for its leader, if health/fault_gate.h needs that. This host may have
 * no database, so the query names the engine's own rank as the pool's service. A follower redirects
 * the query, and a rank without a replica answers DER_NOTREPLICA.
 */
#include "server/ctl/leader_check.h"

#include "common/der.h"
#include "common/marks.h"
#include "harness/faults.h"
#include "harness/harness.h"
#include "health/fault_gate.h"
#include "mgmt/pool.pb-c.h"

#define QUERY_MS      30000
#define QUERY_REBUILD 0x02U /* a bit of query_mask for which no other rank must answer */

struct leader_check {
	struct har_instance    *engine;
	const Ctl__SmdPoolResp *pools;
	size_t                  at;
	srv_leader_check_cb     cb;
	void                   *arg;
};

static int ask_pool(struct leader_check *c);

static bool
may_return(struct har_instance *engine, bool leads_pool)
{
	struct health_gate_input in = {.work        = HEALTH_WORK_RETURN,
				       .rank_faults = har_instance_faults(engine)->left,
				       .leads_pool  = leads_pool};

	return health_gate_decide(in).verdict == HEALTH_GATE_GO;
}

/* resp is NULL if there was no answer. */
static int
judge(const struct leader_check *c, const Mgmt__PoolQueryResp *resp, struct fault *f)
{
	uint32_t rank     = har_instance_rank(c->engine);
	bool     is_known = resp != NULL && (resp->status == 0 || resp->status == -DER_NOTREPLICA ||
                                         resp->status == -DER_NONEXIST);

	if (may_return(c->engine, !is_known || (resp->status == 0 && resp->svc_ldr == rank)))
		return 0;
	return fault_plain(
	    f, -EBUSY,
	    "nothing was replaced: rank %u %s pool %s%s, and its uncorrected engine would lose "
	    "data; " MARK_FIX "the next step is in: " CMD(
		"dmg system health --refresh") ". " MARK_OR "If the old drive still works, follow "
					       "\"Return a drive\" in docs/repair.md",
	    rank, is_known ? "leads" : "may lead", c->pools->pools[c->at]->uuid,
	    is_known ? "" : ", which does not answer");
}

static void
on_answer(int err, const struct fault *cause, const void *body, size_t len, void *arg)
{
	struct leader_check *c = arg;
	struct fault         f = FAULT_INIT;
	Mgmt__PoolQueryResp *resp =
	    err == 0 ? mgmt__pool_query_resp__unpack(NULL, len, body) : NULL;
	int r = judge(c, resp, &f);

	mgmt__pool_query_resp__free_unpacked(resp, NULL);
	if (r == 0 && ++c->at < c->pools->n_pools) {
		r = ask_pool(c);
		if (r == 0)
			return;
	}
	c->cb(r, &f, c->arg);
	free(c);
}

static int
ask_pool(struct leader_check *c)
{
	Mgmt__PoolQueryReq req  = MGMT__POOL_QUERY_REQ__INIT;
	uint32_t           rank = har_instance_rank(c->engine);

	req.id          = c->pools->pools[c->at]->uuid;
	req.svc_ranks   = &rank;
	req.n_svc_ranks = 1;
	req.query_mask  = QUERY_REBUILD;
	return har_instance_call(c->engine, DRPC_MGMT_POOL_QUERY, &req.base, QUERY_MS, on_answer, c,
				 NULL);
}

int
srv_leader_check(struct har_instance *engine, const Ctl__SmdPoolResp *pools, srv_leader_check_cb cb,
		 void *arg)
{
	struct leader_check *c;
	int                  r;

	if (may_return(engine, true) || pools == NULL || pools->n_pools == 0)
		return 0;
	c = malloc(sizeof(*c));
	if (c == NULL)
		return -ENOMEM;
	*c = (struct leader_check){.engine = engine, .pools = pools, .cb = cb, .arg = arg};
	r  = ask_pool(c);
	if (r < 0)
		free(c);
	return r < 0 ? r : 1;
}
