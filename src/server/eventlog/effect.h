/* Whether an answered request may have changed anything. No I/O. */
#pragma once

#include "admin/events.pb-c.h"
#include "rpc/policy.h"
#include "rpc/rpc.h"

#define SRV_EFFECT_SUBJECTS 256
#define SRV_EFFECT_SETTINGS 4096

/* The last change of each pool, and of all else, as checksums. Zeroed before its first use. */
struct srv_effects {
	uint32_t last[SRV_EFFECT_SUBJECTS];
	uint32_t settings[SRV_EFFECT_SETTINGS]; /* the ACL and each property of a pool */
	uint32_t collection; /* the caller, arguments and result of the last support_collect_log */
	uint64_t collection_ms; /* its time */
};

struct srv_outcome {
	const struct rpc_policy *policy;      /* of its method */
	const Admin__Event      *event;       /* with its result */
	uint32_t                 request_crc; /* from srv_effect_checksum() */
	bool                     db_changed;  /* between request and answer; true in doubt */
	const struct rpc_status *status;      /* either this or resp is NULL */
	const ProtobufCMessage  *resp;
};

uint32_t srv_effect_checksum(const ProtobufCMessage *m);
/* True in doubt. */
bool srv_effect_judge(struct srv_effects *effects, const struct srv_outcome *o);
/* Whether the request is a later one of a command that copies data out, and is recorded already. */
bool srv_effect_continues(struct srv_effects *effects, const Admin__Event *e,
			  const ProtobufCMessage *resp, uint64_t now_ms);
