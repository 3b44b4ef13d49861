/* The steps that maintenance, removal and rolling restarts share. Private to this module. */
#pragma once

#include <daos_control/maintenance.h>
#include <daos_control/pool.h>

#include "control/health_collect.h"
#include "health/planned.h"

struct ctl_work {
	struct daosctl       *c;
	struct daosctl_error *e;
	daosctl_step_fn       on_step;
	void                 *arg;
	struct ctl_arena     *memory; /* lasts as long as the work */
	VEC(char *) addresses;        /* of the hosts that it is about; in memory */
	struct rank_set ranks;        /* of those hosts */

	/* The latest view of the system. */
	struct ctl_arena    *facts_memory;
	Health__SystemFacts *facts;
	bool                *chosen; /* by index in facts->hosts */
};

/* w->c and w->e must be set. Takes the first view. hosts may be NULL. */
int  ctl_work_begin(struct ctl_work *w, const char *hosts, bool refresh);
void ctl_work_fini(struct ctl_work *w);
/* Replaces the view. */
int  ctl_work_look(struct ctl_work *w, bool refresh);
void ctl_work_say(struct ctl_work *w, const char *fmt, ...) _printf_(2, 3);
/* Says what readers may see if w->ranks restart while they hold data of upstream's engine. */
void ctl_work_warn_of_stale_reads(struct ctl_work *w);
/* Sets the error for an errno, unless r is 0. Returns r. */
int ctl_work_errno(struct ctl_work *w, int r);
/* A text that lasts as long as the work. */
const char *ctl_work_ranks_text(struct ctl_work *w, const struct rank_set *ranks);

/* Fills in hosts, owner and digest. -ESTALE: take a new view and judge it again. */
int ctl_work_reserve(struct ctl_work *w, Admin__ReserveReq req);
/* StopReserved and Release for the reservations with these names. */
int ctl_work_stop(struct ctl_work *w, char **names, size_t n, bool restart);
int ctl_work_release(struct ctl_work *w, char **names, size_t n);
/* Waits until the leader has removed these reservations. */
int ctl_work_await_release(struct ctl_work *w, char **names, size_t n);
/* Starts those of the ranks that no administrator has excluded, and waits until they have joined. */
int ctl_work_start(struct ctl_work *w, const struct rank_set *ranks);
/* Takes new views until the goal is reached. It gives up when nothing moves for a while. */
int ctl_work_await(struct ctl_work *w, const struct rank_set *ranks, enum health_goal goal);
/* One request to MaintenanceSvc. take may be NULL. */
int ctl_maintenance_call(struct daosctl *c, const char *method, const ProtobufCMessage *req,
			 ctl_take_fn take, void *arg, struct daosctl_error *e);
/* Drains or reintegrates ranks, and fails with the first rank that the pool refuses. */
int ctl_work_change_pool(struct ctl_work *w, enum daosctl_pool_ranks_op op,
			 const Health__Pool *pool, const struct daosctl_pool_ranks_req *req);
