/*
 * The requests that give a pool's facts, one after the other. The caller sends them, to an engine or
 * to a server. Space comes last because that query waits for every rank of the pool.
 */
#pragma once

#include "common/util.h"
#include "health/facts.pb-c.h"
#include "mgmt/pool.pb-c.h"

#define HEALTH_POOL_TIERS 2

/* What a probe asks for besides the map and the rebuild. */
enum health_pool_facts {
	HEALTH_POOL_PROPERTIES = 1U << 0,
	HEALTH_POOL_CONTAINERS = 1U << 1, /* their number; the pool's service reads each of them */
	HEALTH_POOL_SPACE      = 1U << 2,
};

struct health_pool_probe;

struct health_pool_request {
	const char                       *method;  /* of MgmtSvc */
	const ProtobufCMessage           *message; /* valid until the next call on the probe */
	const ProtobufCMessageDescriptor *response;
};

/* Copies its arguments. Without service ranks, the receiver of the requests must fill them in. */
int health_pool_probe_new(const char *sys, const char *uuid, const uint32_t *service_ranks,
			  size_t n, struct health_pool_probe **ret);
struct health_pool_probe *health_pool_probe_free(struct health_pool_probe *p);
/* Adds to what is asked, at any time. facts is a mask of enum health_pool_facts. */
void health_pool_probe_want(struct health_pool_probe *p, unsigned facts);
/* Returns false when no request is left. It repeats the request until that is answered or has failed. */
bool health_pool_probe_next(struct health_pool_probe *p, struct health_pool_request *ret);
void health_pool_probe_answer(struct health_pool_probe *p, const ProtobufCMessage *response);
/* The current request failed. That ends the probe, unless it was for targets or containers. */
void health_pool_probe_fail(struct health_pool_probe *p, const char *cause);
/* Sets the status and the error of a pool to what is known so far. Both stay the probe's. */
void health_pool_probe_result(struct health_pool_probe *p, Health__Pool *pool);
