/* State of the maintenance module. */
#pragma once

#include "server/db/db.h"
#include "server/host/host.h"
#include "server/maintenance/maintenance.h"
#include "server/request/call.h"
#include "system/reservation.h"

#define TEXT(s) ((char *)(uintptr_t)(s)) /* protobuf-c has no const fields */

/* Times are on the loop's clock. */
struct srv_settling {
	struct srv_witnesses *poll;
	uint32_t              digest;   /* of the reservations that the polls are about */
	uint64_t              since_ms; /* 0: nothing settles */
	unsigned              quiet_polls;
	struct rank_set       dead; /* according to any engine, in the last poll */
};

struct srv_pool_heal {
	struct rank_set handled; /* excluded ranks that no pool uses any more */
	struct rank_set ranks;   /* of the running pass */
	VEC(struct srv_pool_exclusion) exclusions;
	uint64_t due_ms;       /* 0: no pass is planned */
	unsigned resume_tries; /* left for telling the pools that they may exclude again */
	bool     running;
	bool     failed;     /* some pool of the running pass */
	bool     pool_heals; /* the policy of the pool that is being asked */
};

struct srv_pool_exclusion {
	struct uuid pool;
	uint32_t    rank;
};

struct srv_maintenance {
	struct srv_maintenance_deps deps;
	struct loop                *loop;
	struct loop_timer          *timer;
	bool                        busy; /* the timer's change is under way */
	bool                        started_overdue;
	struct rank_set             changing; /* ranks that StopReserved works on */
	struct srv_settling         settling;
	struct srv_pool_heal        heal;
};

/* ---- module.c ---- */

/* NULL unless this server leads. */
struct sys_db *srv_maintenance_db(const struct srv_maintenance *s);

/* ---- reserve.c ---- */

void srv_list_reservations(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_reserve(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_release(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* Ends a call with the present reservations, or with the error of a change. */
void srv_maintenance_finish(struct srv_maintenance *s, struct rpc_call *call, int err,
			    const struct fault *f);

/* ---- rank_control.c ---- */

void srv_stop_reserved(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* Asks the hosts to start the ranks that are not excluded by an administrator. */
int srv_maintenance_start(struct srv_maintenance *s, const struct rank_set *ranks, sys_done_cb cb,
			  void *arg);

/* ---- remove_host.c ---- */

void srv_remove_host(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- expiry.c ---- */

void srv_maintenance_tick(struct loop_timer *t, void *arg);

/* ---- settle.c ---- */

/* Call it once a second. True when the engines agree that the running ones of `ranks` are alive. */
bool srv_settle_step(struct srv_maintenance *s, const struct rank_set *ranks, uint32_t digest);
void srv_settle_reset(struct srv_maintenance *s);

/* ---- pool_heal.c ---- */

/* Call it once a second. Returns whether work is left. */
bool srv_pool_heal_step(struct srv_maintenance *s, bool suspended);
/* The suspension has ended. */
void srv_pool_heal_resume(struct srv_maintenance *s);
void srv_pool_heal_fini(struct srv_maintenance *s);
