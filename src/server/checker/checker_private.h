/* The checker keeps its state in the system database, so this holds only its dependencies. */
#pragma once

#include "harness/harness.h"
#include "mgmt/mgmt.pb-c.h"
#include "server/checker/check_store.h"
#include "server/checker/checker.h"
#include "server/db/db.h"
#include "server/request/call.h"
#include "server/request/message.h"

struct srv_checker {
	/* Borrowed. */
	struct ctl_client       *client;
	struct har_harness      *harness;
	struct srv_db           *database;
	struct srv_pools        *pools;
	struct srv_availability *availability;
};

/* ---- mgmt_check.c ---- */

/* Fault 1102 unless the checker is enabled, 1101 unless all members run in its mode or are set aside. */
int srv_checker_ready(const struct srv_checker *s, struct fault *f);
/* Writes c, then ends the call with resp, which is copied. c stays the caller's. */
void srv_checker_commit(struct srv_checker *s, struct rpc_call *call,
			const struct srv_checker_change *c, const ProtobufCMessage *resp);

/* ---- handlers ---- */
void srv_checker_engine_repair(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_checker_disable(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_checker_enable(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_checker_engine_report(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_checker_get_policy(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_checker_query(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_checker_repair(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_checker_set_policy(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_checker_start(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_checker_stop(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_upcall_check_report(struct drpc_call *call, void *arg);
