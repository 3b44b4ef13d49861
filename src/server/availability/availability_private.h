/* State of the module: the shell around the state machine. */
#pragma once

#include "server/availability/availability.h"
#include "server/availability/machine.h"
#include "server/db/db.h"
#include "server/host/host.h"
#include "server/request/call.h"

#define TEXT(s) ((char *)(uintptr_t)(s)) /* protobuf-c has no const fields */

#define SRV_NOT_RESERVED "%.64s is not reserved, so its ranks keep running"

struct srv_stop_watcher {
	struct rpc_call        *call;
	Admin__StopReservedReq *req;
};

struct srv_availability {
	struct srv_availability_deps deps;
	struct loop                 *loop;
	struct loop_timer           *timer;
	uint64_t                     due_ms;  /* of the timer */
	struct avail                *machine; /* NULL: this server does not lead */
	uint64_t                     term;    /* outcomes of earlier machines are dropped */
	unsigned                     storing; /* changes that the next step must see */
	bool                         ranks_ran;
	struct srv_witnesses        *poll;
	VEC(struct srv_stop_watcher) watchers;
};

/* ---- module.c ---- */

/* NULL unless this server leads. */
struct sys_db *srv_availability_db(const struct srv_availability *s);
/* The machine, if it is still the one of that term; else NULL. Schedules a step for its event. */
struct avail *srv_availability_wake(struct srv_availability *s, uint64_t term);

/* ---- driver.c ---- */

void srv_availability_step(struct loop_timer *t, void *arg);
/* The callback of a change that was counted in `storing`. */
void srv_availability_stored(int err, const struct fault *f, void *arg);

/* ---- *_requests.c: the machine gets each outcome, also a failed start ---- */

void srv_request_pool(struct srv_availability *s, const struct avail_request *request);
void srv_request_ranks(struct srv_availability *s, const struct avail_request *request);
void srv_request_host(struct srv_availability *s, const struct avail_request *request);

/* ---- reserve.c ---- */

void srv_list_reservations(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_reserve(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_release(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_stop_reserved(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* Ends a call with the present reservations, or with the error of a change. */
void srv_availability_finish(struct srv_availability *s, struct rpc_call *call, int err,
			     const struct fault *f);

/* ---- stop_watch.c ---- */

/* Answers the call when the stop has ended. Takes req, also if it fails. */
int srv_stop_watch(struct srv_availability *s, struct rpc_call *call, Admin__StopReservedReq *req);
/* table NULL: this server no longer leads, so the callers must ask the next leader. */
void srv_stop_watch_answer(struct srv_availability *s, const struct sys_reservations *table);

/* ---- remove_host.c ---- */

void srv_remove_host(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
