/* Builds the requests for a pool's facts and converts the answers. */
#include "health/pool_probe.h"

#include <stdio.h>

#include "common/der.h"
#include "common/pool_prop.h"
#include "common/str.h"
#include "common/vec.h"
#include "embedded/pool_ext.h"

/* Bits of query_mask. */
#define QUERY_SPACE    0x01U
#define QUERY_REBUILD  0x02U
#define QUERY_ENABLED  0x04U
#define QUERY_DISABLED 0x08U
#define QUERY_DEAD     0x10U

enum step {
	STEP_MAP,
	STEP_RD_FAC,
	STEP_SPACE,
	STEP_DONE,
};

struct health_pool_probe {
	enum step step;
	bool      has_status;
	char     *error;
	VEC(char *) texts; /* what the messages below point to */

	Mgmt__PoolQueryReq   query;
	Mgmt__PoolGetPropReq get_prop;
	Mgmt__PoolProperty   rd_fac, *properties[1];
	Health__PoolStatus   status;
	Health__PoolTier     tiers[HEALTH_POOL_TIERS], *tier_list[HEALTH_POOL_TIERS];
	uint32_t             service_ranks[];
};

/* NULL without memory. */
static char *
keep(struct health_pool_probe *p, const char *text)
{
	char *copy = strdup(text);

	if (copy != NULL && vec_push(&p->texts, copy) == 0)
		return copy;
	free(copy);
	return NULL;
}

int
health_pool_probe_new(const char *sys, const char *uuid, const uint32_t *service_ranks, size_t n,
		      struct health_pool_probe **ret)
{
	struct health_pool_probe *p = calloc(1, sizeof(*p) + n * sizeof(*service_ranks));

	if (p == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		p->service_ranks[i] = service_ranks[i];
	mgmt__pool_query_req__init(&p->query);
	mgmt__pool_get_prop_req__init(&p->get_prop);
	mgmt__pool_property__init(&p->rd_fac);
	health__pool_status__init(&p->status);
	p->query.sys = p->get_prop.sys = keep(p, sys);
	p->query.id = p->get_prop.id = keep(p, uuid);
	p->query.svc_ranks = p->get_prop.svc_ranks = p->service_ranks;
	p->query.n_svc_ranks = p->get_prop.n_svc_ranks = n;

	p->rd_fac.number         = pool_prop_find("rd_fac")->number;
	p->properties[0]         = &p->rd_fac;
	p->get_prop.properties   = p->properties;
	p->get_prop.n_properties = 1;
	if (p->query.sys == NULL || p->query.id == NULL) {
		health_pool_probe_free(p);
		return -ENOMEM;
	}
	*ret = p;
	return 0;
}

struct health_pool_probe *
health_pool_probe_free(struct health_pool_probe *p)
{
	if (p == NULL)
		return NULL;
	vec_foreach (&p->texts, text)
		free(*text);
	vec_fini(&p->texts);
	free(p);
	return NULL;
}

bool
health_pool_probe_next(struct health_pool_probe *p, struct health_pool_request *ret)
{
	p->query.query_mask = p->step == STEP_SPACE
				  ? QUERY_SPACE
				  : QUERY_REBUILD | QUERY_ENABLED | QUERY_DISABLED | QUERY_DEAD;
	if (p->step == STEP_RD_FAC)
		*ret = (struct health_pool_request){false, &p->get_prop.base,
						    &mgmt__pool_get_prop_resp__descriptor};
	else
		*ret = (struct health_pool_request){true, &p->query.base,
						    &mgmt__pool_query_resp__descriptor};
	return p->step != STEP_DONE;
}

void
health_pool_probe_fail(struct health_pool_probe *p, const char *cause)
{
	p->error = keep(p, cause);
	p->step  = STEP_DONE;
}

static Health__PoolStatus__Rebuild
rebuild_state(const Mgmt__PoolRebuildStatus *rebuild)
{
	if (rebuild->status == -DER_OP_CANCELED)
		return HEALTH__POOL_STATUS__REBUILD__STOPPED;
	if (rebuild->status != 0)
		return HEALTH__POOL_STATUS__REBUILD__FAILED;
	return rebuild->state == MGMT__POOL_REBUILD_STATUS__STATE__BUSY
		   ? HEALTH__POOL_STATUS__REBUILD__BUSY
		   : HEALTH__POOL_STATUS__REBUILD__IDLE;
}

static void
take_map(struct health_pool_probe *p, const Mgmt__PoolQueryResp *resp)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext    = NULL;
	Health__PoolStatus                                *status = &p->status;
	const Embedded__PoolValues                        *values;

	if (resp->rebuild == NULL || pool_ext_read(&resp->base, &ext) < 0) {
		health_pool_probe_fail(p, "the pool's answer is incomplete");
		return;
	}
	values                   = ext != NULL ? ext->values : NULL;
	status->total_targets    = resp->total_targets;
	status->disabled_targets = resp->disabled_targets;
	status->enabled_ranks    = keep(p, resp->enabled_ranks);
	status->disabled_ranks   = keep(p, resp->disabled_ranks);
	status->dead_ranks       = keep(p, resp->dead_ranks);
	status->rebuild          = rebuild_state(resp->rebuild);
	status->degraded         = resp->rebuild->degraded;
	status->single_copy      = values != NULL;
	if (values != NULL && values->unavailable != NULL)
		status->unavailable_ranks = keep(p, values->unavailable->ranks);
	if (values != NULL && values->lost != NULL)
		status->lost_ranks = keep(p, values->lost->ranks);
	p->has_status = status->enabled_ranks != NULL && status->disabled_ranks != NULL &&
			status->dead_ranks != NULL && status->unavailable_ranks != NULL &&
			status->lost_ranks != NULL;
	p->step = status->single_copy ? STEP_SPACE : STEP_RD_FAC;
}

static void
take_rd_fac(struct health_pool_probe *p, const Mgmt__PoolGetPropResp *resp)
{
	for (size_t i = 0; i < resp->n_properties; i++) {
		const Mgmt__PoolProperty *prop = resp->properties[i];

		if (prop->number == p->rd_fac.number &&
		    prop->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL) {
			p->status.has_rd_fac = true;
			p->status.rd_fac     = (uint32_t)prop->numval;
		}
	}
	p->step = STEP_SPACE;
}

static void
take_space(struct health_pool_probe *p, const Mgmt__PoolQueryResp *resp)
{
	p->status.tiers = p->tier_list;
	for (size_t i = 0; i < MIN(resp->n_tier_stats, (size_t)HEALTH_POOL_TIERS); i++) {
		const Mgmt__StorageUsageStats *from = resp->tier_stats[i];
		Health__PoolTier              *tier = &p->tiers[i];

		if (from->total == 0)
			continue;
		health__pool_tier__init(tier);
		tier->nvme                        = i > 0;
		tier->total_bytes                 = from->total;
		tier->free_bytes                  = from->free;
		tier->min_target_free_bytes       = from->min;
		tier->mean_target_free_bytes      = from->mean;
		p->tier_list[p->status.n_tiers++] = tier;
	}
	p->step = STEP_DONE;
}

void
health_pool_probe_answer(struct health_pool_probe *p, const ProtobufCMessage *response)
{
	const Mgmt__PoolGetPropResp *props = (const Mgmt__PoolGetPropResp *)response;
	const Mgmt__PoolQueryResp   *query = (const Mgmt__PoolQueryResp *)response;
	int32_t status                     = p->step == STEP_RD_FAC ? props->status : query->status;

	if (status != 0)
		health_pool_probe_fail(p, der_name(status));
	else if (p->step == STEP_MAP)
		take_map(p, query);
	else if (p->step == STEP_RD_FAC)
		take_rd_fac(p, props);
	else
		take_space(p, query);
}

void
health_pool_probe_result(struct health_pool_probe *p, Health__Pool *pool)
{
	pool->status = p->has_status ? &p->status : NULL;
	if (p->error != NULL)
		pool->error = p->error;
}
