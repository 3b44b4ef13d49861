/* The check of a join that replaces a rank: no pool may use that rank any more. */
#pragma once

#include "server/mgmt/mgmt_private.h"

/* All borrowed until cb runs. */
struct srv_replacement_opts {
	const struct rpc_call *call;
	const Mgmt__JoinReq   *req;
	const char            *addr; /* of the joining server */
	uint32_t               rank;
	/* refusal is NULL if the join may go on. After FAULT_SERVER_DATA_PLANE_NOT_STARTED, its server repeats it. */
	void (*cb)(const struct fault *refusal, void *arg);
	void *arg;
};

/* cb runs once, possibly inside this call. If this fails, cb never runs. */
int srv_join_check_replacement(struct srv_mgmt *s, const struct srv_replacement_opts *o);
