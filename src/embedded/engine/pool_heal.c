/*
 * What a pool's leader does by itself when ranks die: their targets are taken out of the map, when the system's policy and the
 * pool's say so; then the service fills its ranks up.
 */
#include <string.h>

#include "common/der.h"
#include "common/sysprop.h"
#include "engine/elog.h"
#include "engine/pools.h"
#include "engine/server_query.h"
#include "mgmt/system.pb-c.h"

#define POLICY_MS 10000
#define AGAIN_MS  2000

/* The replica may be gone when an answer comes. */
struct healing {
	struct engine *e;
	struct uuid    pool;
	uint32_t       rank;
};

static struct healing *
healing_new(const struct eng_replica *r, uint32_t rank)
{
	struct healing *h = malloc(sizeof(*h));

	if (h != NULL)
		*h = (struct healing){.e = r->e, .pool = r->pool, .rank = rank};
	return h;
}

/* ---- excluding ---- */

/* A leader without a majority may itself be cut off. It waits for the system to exclude the rank. */
static bool
must_exclude(const struct engine *e, const struct ps_rank *rank)
{
	return !rank->dead && eng_rank_is_dead(e, rank->rank) &&
	       (eng_group_find(&e->group, rank->rank) == NULL || swim_has_majority(e->swim));
}

static int32_t
exclude_dead(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const struct healing *h   = arg;
	struct ps_selection   sel = {.rank = h->rank};

	if ((s->pool.props.number[PS_PROP_SELF_HEAL] & PS_HEAL_EXCLUDE) == 0)
		return -DER_NO_PERM;
	return ps_rule_change_map(s, e, PS_MAP_EXCLUDE, &sel, h->e->env.pool_rf, true);
}

static void
excluded(int32_t status, void *arg)
{
	struct healing      h = *(struct healing *)arg;
	struct eng_replica *r = eng_replica_leading(h.e, h.pool.s);

	free(arg);
	if (status == 0)
		eng_log(mgmt, NOTE, "pool %s: dead rank %u is excluded", h.pool.s, h.rank);
	else if (status == -DER_RF)
		eng_log(mgmt, CRIT,
			"pool %s: dead rank %u stays in the pool: too many hosts would have lost "
			"data; bring it back",
			h.pool.s, h.rank);
	else
		eng_log(mgmt, INFO, "pool %s: dead rank %u stays in the pool: %s", h.pool.s, h.rank,
			der_name(status));
	if (status == 0 && r != NULL)
		eng_replica_fill_up(r);
}

void
eng_replica_exclude_dead(struct eng_replica *r)
{
	const struct ps_map *m = &ps_svc_state(r->svc)->pool.map;

	vec_foreach (&m->ranks, rank) {
		struct healing *h;

		if (!must_exclude(r->e, rank))
			continue;
		h = healing_new(r, rank->rank);
		if (h != NULL &&
		    ps_svc_change(r->svc, "exclude dead rank", exclude_dead, excluded, h) < 0)
			free(h);
	}
}

/* ---- the system's policy ---- */

static bool
policy_excludes(const void *body, size_t len)
{
	Mgmt__SystemGetPropResp *resp = mgmt__system_get_prop_resp__unpack(NULL, len, body);
	bool                     yes  = false;

	for (size_t i = 0; resp != NULL && i < resp->n_properties; i++)
		yes |= strcmp(resp->properties[i]->key, SYSPROP_SELF_HEAL) == 0 &&
		       sysprop_policy_has(resp->properties[i]->value, "pool_exclude");
	if (resp != NULL)
		mgmt__system_get_prop_resp__free_unpacked(resp, NULL);
	return yes;
}

static void
policy_known(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	struct healing      h = *(struct healing *)arg;
	struct eng_replica *r = eng_replica_leading(h.e, h.pool.s);

	free(arg);
	if (r == NULL)
		return;
	if (err < 0 || status != DRPC__STATUS__SUCCESS)
		loop_timer_start(r->heal_timer, AGAIN_MS, 0);
	else if (policy_excludes(body, len))
		eng_replica_exclude_dead(r);
}

static bool
has_dead_rank(const struct eng_replica *r)
{
	vec_foreach (&ps_svc_state(r->svc)->pool.map.ranks, rank)
		if (must_exclude(r->e, rank))
			return true;
	return false;
}

void
eng_replica_heal_now(struct loop_timer *t, void *replica)
{
	struct eng_replica    *r      = replica;
	Mgmt__SystemGetPropReq req    = MGMT__SYSTEM_GET_PROP_REQ__INIT;
	char                  *keys[] = {(char *)SYSPROP_SELF_HEAL};
	struct drpc_call_opts  opts   = {.path       = r->e->server_path,
					 .module     = DRPC_MODULE_SRV,
					 .method     = DRPC_SRV_GET_SYS_PROPS,
					 .body       = &req.base,
					 .timeout_ms = POLICY_MS};
	struct healing        *h;

	if (r->svc == NULL || !ps_svc_is_leader(r->svc))
		return;
	eng_replica_settle(r);
	if (!has_dead_rank(r)) {
		eng_replica_fill_up(r);
		return;
	}
	req.sys    = (char *)r->e->opts.group;
	req.keys   = keys;
	req.n_keys = 1;
	h          = healing_new(r, 0);
	if (h != NULL && eng_query_server(r->e->loop, &opts, policy_known, h) == 0)
		return;
	free(h);
	loop_timer_start(t, AGAIN_MS, 0);
}

void
eng_replica_heal(struct eng_replica *r)
{
	loop_timer_start(r->heal_timer, 0, 0);
}

void
eng_pools_rank_died(struct engine *e)
{
	vec_foreach (&e->pools->replicas, r)
		if ((*r)->svc != NULL && ps_svc_is_leader((*r)->svc))
			eng_replica_heal(*r);
}
