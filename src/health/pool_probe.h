/*
 * The requests that give a pool's facts, one after the other. The caller sends them, to an engine or
 * to a server. Space comes last because that query waits for every rank of the pool.
 */
#pragma once

#include "common/ranks.h"
#include "common/util.h"
#include "health/facts.pb-c.h"
#include "health/pool_usage.h"
#include "health/rebuild_activity.h"
#include "mgmt/pool.pb-c.h"

#define HEALTH_POOL_TIERS 2

/* What a probe asks for besides the map and the rebuild. */
enum health_pool_facts {
	HEALTH_POOL_PROPERTIES = 1U << 0,
	HEALTH_POOL_CONTAINERS = 1U << 1, /* their number; the pool's service reads each of them */
	HEALTH_POOL_SPACE      = 1U << 2,
	/* Which disabled ranks are partly in use, also after one has not answered. */
	HEALTH_POOL_ALL_TARGETS = 1U << 3,
	/* The same, and then which targets are in use on those of them that run. */
	HEALTH_POOL_TARGET_INDEXES = 1U << 4,
};

struct health_pool_probe;

struct health_pool_request {
	const char                       *method;  /* of MgmtSvc */
	const ProtobufCMessage           *message; /* valid until the next call on the probe */
	const ProtobufCMessageDescriptor *response;
	uint32_t survey_version; /* if not 0, the answer holds while the map has this version */
};

/* Copies its arguments. Without service ranks, the receiver of the requests must fill them in. */
int health_pool_probe_new(const char *sys, const char *uuid, const uint32_t *service_ranks,
			  size_t n, struct health_pool_probe **ret);
struct health_pool_probe *health_pool_probe_free(struct health_pool_probe *p);
/* Adds to what is asked, at any time. facts is a mask of enum health_pool_facts. */
void health_pool_probe_want(struct health_pool_probe *p, unsigned facts);
/* Before the first request. Only this project's leader needs svc_rf, to plan a removal. */
void health_pool_probe_omit_svc_rf(struct health_pool_probe *p);
/* Tells which ranks can be asked about their targets and their space. */
void health_pool_probe_ranks_run(struct health_pool_probe *p, health_rank_runs_fn fn,
				 const void *arg);
/* Before the first request: also asks whether these ranks are being reintegrated. -ENOMEM. */
int health_pool_probe_returning(struct health_pool_probe *p, const struct rank_set *ranks);
/* Returns false when no request is left. It repeats the request until that is answered or has failed. */
bool health_pool_probe_next(struct health_pool_probe *p, struct health_pool_request *ret);
void health_pool_probe_answer(struct health_pool_probe *p, const ProtobufCMessage *response);
/* After the answer with the map: earlier answers show that the rebuild keeps failing with this error. */
void health_pool_probe_keeps_failing(struct health_pool_probe *p, int32_t error);
/* Likewise: what earlier answers show of the rebuild's activity. */
void health_pool_probe_activity(struct health_pool_probe             *p,
				const struct health_rebuild_activity *a, uint64_t now_ms);
/* The current request failed. That ends the probe, unless it was for disabled targets or containers. */
void health_pool_probe_fail(struct health_pool_probe *p, const char *cause);
/* Sets the status and the error of a pool to what is known so far. Both stay the probe's. */
void health_pool_probe_result(struct health_pool_probe *p, Health__Pool *pool);

/* What the leader's decisions need besides the status. */
struct health_pool_details {
	uint32_t version, rd_fac, self_heal;
	uint64_t rebuilt; /* objects and records, by the present rebuild */
	bool     busy;    /* a rebuild runs, is queued or is delayed, or a rank returns */
	struct rank_set
	    not_down; /* disabled ranks that are known to have no target in state down */
};
/* The probe's. NULL unless it has the map and any wanted properties, and has not failed. */
const struct health_pool_details *health_pool_probe_details(const struct health_pool_probe *p);
/* The status, once the map and its disabled targets are known. Else NULL. */
const Health__PoolStatus *health_pool_probe_map(const struct health_pool_probe *p);
