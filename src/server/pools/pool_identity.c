/* The request for a pool's label and service ranks, and its answer. */
#include <stdio.h>

#include "common/names.h"
#include "server/pools/pool_private.h"

#define PROP_SERVICE_RANKS "svc_list"

void
srv_identity_request_init(const struct srv_pools *s, const struct uuid *pool, uint32_t *ranks,
			  size_t n, struct srv_identity_request *ret)
{
	mgmt__pool_property__init(&ret->label);
	mgmt__pool_property__init(&ret->service);
	ret->label.number   = pool_prop_find(POOL_PROP_LABEL)->number;
	ret->service.number = pool_prop_find(PROP_SERVICE_RANKS)->number;
	ret->list[0]        = &ret->label;
	ret->list[1]        = &ret->service;

	mgmt__pool_get_prop_req__init(&ret->req);
	ret->req.sys          = s->cfg->name;
	ret->req.id           = TEXT(pool->s);
	ret->req.svc_ranks    = ranks;
	ret->req.n_svc_ranks  = n;
	ret->req.properties   = ret->list;
	ret->req.n_properties = ARRAY_SIZE(ret->list);
}

/* "" if the answer lacks it. */
static const char *
text_property(const Mgmt__PoolGetPropResp *resp, const char *name)
{
	uint32_t number = pool_prop_find(name)->number;

	for (size_t i = 0; i < resp->n_properties; i++)
		if (resp->properties[i]->number == number &&
		    resp->properties[i]->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL)
			return resp->properties[i]->strval;
	return "";
}

struct srv_pool_identity
srv_pool_identity_of(const Mgmt__PoolGetPropResp *resp)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct srv_pool_identity                 own   = {0};
	const char                              *label = text_property(resp, POOL_PROP_LABEL);

	if (label_is_valid(label) && !str_eq(label, POOL_LABEL_UNSET))
		(void)snprintf(own.label, sizeof(own.label), "%s", label);
	if (rank_set_parse(&ranks, text_property(resp, PROP_SERVICE_RANKS), NULL) < 0 ||
	    rank_set_count(&ranks) > ARRAY_SIZE(own.replicas))
		return own;
	for (uint64_t rank = 0; rank_set_next(&ranks, &rank); rank++)
		own.replicas[own.n_replicas++] = (uint32_t)rank;
	return own;
}
