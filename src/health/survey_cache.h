/*
 * A pool's answers about the targets of its disabled ranks. Each change of a target's state raises
 * the version of the pool's map, so later probes need not ask again until then.
 */
#pragma once

#include "common/vec.h"
#include "health/pool_probe.h"

struct health_surveyed_rank {
	uint32_t          rank;
	ProtobufCMessage *response;
};

/* All zeroes is empty. */
struct health_survey_cache {
	uint32_t version;
	VEC(struct health_surveyed_rank) ranks;
};

void health_survey_cache_fini(struct health_survey_cache *c);
/* The answer to a probe's request, borrowed; or NULL. */
const ProtobufCMessage *health_survey_cache_find(const struct health_survey_cache *c,
						 const struct health_pool_request *request);
/* Copies the answer to any request of a probe, if it can be used again. */
void health_survey_cache_add(struct health_survey_cache       *c,
			     const struct health_pool_request *request,
			     const ProtobufCMessage           *response);
