/* State of the module: the shell around the state machine. */
#pragma once

#include "server/availability/availability.h"
#include "mgmt/svc.pb-c.h"
#include "server/absence/commands.h"
#include "server/absence/failures.h"
#include "server/absence/machine.h"
#include "server/absence/reservations.h"
#include "server/db/db.h"
#include "server/events/event.h"
#include "server/host/host.h"
#include "server/pools/pools.h"
#include "server/request/call.h"
#include "server/request/resolve.h"

struct srv_exclusion_waiter {
	uint64_t    poll;
	sys_done_cb cb;
	void       *arg;
};

/* The shell around failures.h. */
struct srv_exclusion {
	struct avail_failures failures;
	struct loop_timer    *timer; /* of the next poll */
	VEC(struct srv_exclusion_waiter) waiters;
	uint64_t           completed_poll; /* the highest */
	size_t             commits;
	struct loop_timer *map_timer;
	bool     map_has_left;   /* an engine of another host has got the group map in this term */
	unsigned isolated_polls; /* in a row, that found the group map only on this host */
	bool     inheriting;     /* the new leader has not asked its own engine yet */
};

struct srv_map_delivery {
	struct srv_map_recipient *recipients; /* by rank */
	size_t                    n;
	struct srv_map_batch     *batch; /* NULL: none is under way */
	struct loop_timer        *timer; /* of the next batch */
	/*
	 * Ranks that lack the map, or got it so recently that a fault of their fabric would not
	 * show yet.
	 */
	struct rank_set unproven;
	VEC(struct srv_fabric_watch) watches; /* of the latest batch */
};

struct srv_poller {
	VEC(struct srv_rank_poll *) polls; /* that are under way */
	struct loop_timer *timer;          /* hands out their answers */
	uint64_t           next;           /* the number of the next poll */
};

/* Whether the engines have the present group map; see joins.c. Wall-clock times. */
struct srv_map_check {
	bool     polling;
	uint64_t begun_ms;
	uint64_t confirmed_ms; /* when the last successful poll began */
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
	bool                         adopts_release; /* see AVAIL_UPGRADE_ADOPT */
	struct srv_poller            poller;
	struct srv_exclusion         exclusion;
	struct srv_map_check         map_check;
	struct srv_map_delivery      delivery;
	VEC(struct srv_map_query *) map_queries;
};

/* ---- module.c ---- */

/* NULL unless this server leads. */
struct sys_db *srv_availability_db(const struct srv_availability *s);
/* The machine, if it is still the one of that term; else NULL. Schedules a step for its event. */
struct avail *srv_availability_wake(struct srv_availability *s, uint64_t term);

/* ---- poller.c ---- */

/* Runs once, later. poll is complete; NULL: this server no longer leads. */
typedef void (*srv_rank_poll_cb)(const struct avail_poll *poll, void *arg);
/* kind is one of AVAIL_POLL*. cb may be NULL. -EDESTADDRREQ: there is no host to ask. */
int srv_rank_poll(struct srv_availability *s, enum avail_request_kind kind, srv_rank_poll_cb cb,
		  void *arg);
/* A srv_writes_poll_fn on the module. */
int srv_poll_writes(srv_writes_cb cb, void *cb_arg, void *arg);
/* The polls with this callback go on without it. */
void srv_rank_polls_forget(struct srv_availability *s, srv_rank_poll_cb cb);
void srv_rank_polls_cancel(struct srv_availability *s);
void srv_rank_polls_deliver(struct loop_timer *t, void *arg);

/* ---- exclusion.c ---- */

int srv_exclusion_init(struct srv_availability *s);
/* The answers so far. */
void srv_exclusion_polled(struct srv_availability *s, const struct avail_poll *poll);
/* Forgets all reports. */
void srv_exclusion_reset(struct srv_availability *s);
/* These two and those of joins.c are the struct srv_rank_policy. cb may be NULL. */
int srv_rank_reported_dead(const struct srv_event *e, const char *legacy_ip, void *arg);
int srv_examine_ranks(const uint32_t *ranks, size_t n, sys_done_cb cb, void *cb_arg, void *arg);

/* ---- map_delivery.c ---- */

int  srv_map_delivery_init(struct srv_availability *s);
void srv_map_delivery_reset(struct srv_availability *s);

/* ---- rank_starts.c ---- */

struct ctl_ranks_opts;
/* As ctl_ranks_start(), with a deadline. A start also restarts running engines that must join again. */
int srv_change_ranks(struct srv_availability *s, const struct ctl_ranks_opts *opts);

/* ---- joins.c ---- */

int  srv_admit_join(const Mgmt__JoinReq *req, const char *addr, struct fault *f, void *arg);
void srv_exclude_superseded(const struct sys_join_outcome *outcomes, size_t n, void *arg);

/* ---- mgmt_*.c ---- */

void srv_system_exclude(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_system_start(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_system_stop(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_stop_for_upgrade(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_system_stop_plan(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- driver.c ---- */

/* Frees the machine. Its observations are lost, and the outcomes of its requests are dropped. */
void srv_availability_drop_machine(struct srv_availability *s);
void srv_availability_step(struct loop_timer *t, void *arg);
/* Answers a pool that asks whether it may exclude ranks. Part of the struct srv_rank_policy. */
bool srv_pools_may_exclude(void *arg);
/* The callback of a change that was counted in `storing`. */
void srv_availability_stored(int err, const struct fault *f, void *arg);
/* Both run avail_command_step() on the database; the second for the members of a selection. */
int srv_command_step(const struct srv_availability *s, const struct avail_command_event *e,
		     struct avail_command_actions *ret, struct fault *f);
int srv_command_step_on(const struct srv_availability *s, struct avail_command_event e,
			const struct srv_selection *sel, struct avail_command_actions *ret,
			struct fault *f);
/* The srv_pool_admit_fn. */
int srv_admit_pool_move(enum srv_pool_move move, struct rank_set *ranks, struct fault *f,
			void *arg);

/* ---- *_requests.c: the machine gets each outcome, also a failed start ---- */

void srv_request_pool(struct srv_availability *s, const struct avail_request *request);
/* Call it when the machine is gone. */
void srv_map_queries_cancel(struct srv_availability *s);
void srv_request_ranks(struct srv_availability *s, const struct avail_request *request);
/* Whether a write was refused because the leadership is moving or has moved. */
bool srv_lacks_leadership(int err);
/*
 * Starts ranks for an exit. error is NULL if none is in `failed`. err is that of storing the results.
 * If it returns 0, cb runs once.
 */
typedef void (*srv_started_cb)(int err, const char *error, const struct rank_set *failed,
			       void *arg);
int  srv_start_reserved(struct srv_availability *s, const struct rank_set *ranks, srv_started_cb cb,
			void *arg);
void srv_request_host(struct srv_availability *s, const struct avail_request *request);

/* ---- enter_exit.c ---- */

void srv_enter_maintenance(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_exit_maintenance(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- reserve.c ---- */

/* The changes of Reserve and Release. cb runs once, possibly inside the call. -ESTALE: another came between. */
void srv_store_reservation(struct srv_availability *s, struct rpc_call *call,
			   const Admin__ReserveReq *req, sys_done_cb cb, void *arg);
void srv_store_release(struct srv_availability *s, const Admin__ReleaseReq *req, sys_done_cb cb,
		       void *arg);
/* Likewise for avail_cancel(). -ESTALE also means that it is stored, but a stop is still under way. */
void srv_store_cancellation(struct srv_availability *s, const Admin__ReleaseReq *req,
			    sys_done_cb cb, void *arg);

void srv_list_reservations(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_reserve(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_release(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* Ends a call with the present reservations, or with the error of a change. */
void srv_availability_finish(struct srv_availability *s, struct rpc_call *call, int err,
			     const struct fault *f);

/* ---- step_plans.c ---- */

void srv_plan_steps(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- remove_host.c ---- */

void srv_remove_host(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
