/* HealthSvc: reports the state of this host's engines and database, and why they failed. */
#pragma once

#include "harness/harness.h"
#include "rpc/rpc.h"

/* The latest failure of one component; empty when there is none. */
struct srv_cause {
	char text[1600];
};

struct srv_health {
	struct srv_cause database;
	struct srv_cause engines[HAR_INSTANCES_MAX];
};

void srv_cause_set(struct srv_cause *cause, const char *text);
/* Records the description and the resolution. NULL clears the cause. */
void srv_cause_set_fault(struct srv_cause *cause, const struct fault *f);

void srv_host_status(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
