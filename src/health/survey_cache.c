/* Keeps the answers of a target survey for one version of a pool's map. */
#include "health/survey_cache.h"

#include "common/message_bytes.h"

static uint32_t
rank_of(const struct health_pool_request *request)
{
	return ((const Mgmt__PoolQueryTargetReq *)request->message)->rank;
}

void
health_survey_cache_fini(struct health_survey_cache *c)
{
	vec_foreach (&c->ranks, row)
		protobuf_c_message_free_unpacked(row->response, NULL);
	vec_fini(&c->ranks);
}

const ProtobufCMessage *
health_survey_cache_find(const struct health_survey_cache *c,
			 const struct health_pool_request *request)
{
	if (request->survey_version != c->version)
		return NULL;
	vec_foreach (&c->ranks, row)
		if (row->rank == rank_of(request))
			return row->response;
	return NULL;
}

/* Without memory, the next probe asks again. */
void
health_survey_cache_add(struct health_survey_cache *c, const struct health_pool_request *request,
			const ProtobufCMessage *response)
{
	struct health_surveyed_rank row;

	if (request->survey_version == 0 || health_survey_cache_find(c, request) != NULL ||
	    ((const Mgmt__PoolQueryTargetResp *)response)->status != 0)
		return;
	if (request->survey_version != c->version)
		health_survey_cache_fini(c);
	c->version   = request->survey_version;
	row.rank     = rank_of(request);
	row.response = message_repack(response, response->descriptor);
	if (row.response != NULL && vec_push(&c->ranks, row) < 0)
		protobuf_c_message_free_unpacked(row.response, NULL);
}
