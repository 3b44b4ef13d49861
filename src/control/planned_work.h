/* What maintenance, removal and rolling restarts share. Private to this module. */
#pragma once

#include <daos_control/maintenance.h>

#include "control/health_collect.h"
#include "health/verdict.h"

struct ctl_work {
	struct daosctl       *c;
	struct daosctl_error *e;
	daosctl_step_fn       on_step;
	void                 *arg;
	const char           *hosts;  /* as the caller has named them */
	struct ctl_arena     *memory; /* lasts as long as the work */
	VEC(char *) addresses;        /* of the hosts that it is about; in memory */
	struct rank_set ranks;        /* of those hosts */

	/* The latest view of the system. */
	struct ctl_arena    *facts_memory;
	Health__SystemFacts *facts;
	bool                *chosen; /* by index in facts->hosts */

	/* The latest list of reservations that was watched. */
	struct ctl_arena        *list_memory;
	Admin__ReservationsResp *list;
};

/* w->c and w->e must be set. Takes the first view. hosts may be NULL. */
int  ctl_work_begin(struct ctl_work *w, const char *hosts, bool refresh);
void ctl_work_fini(struct ctl_work *w);
/* Replaces the view. */
int  ctl_work_poll(struct ctl_work *w, bool refresh);
void ctl_work_say(struct ctl_work *w, const char *fmt, ...) _printf_(2, 3);
/* Whether all replicas can drive the work. Those of release 0.3.0 only hold, for the whole system. */
bool ctl_work_is_driven(const struct ctl_work *w);
/* Fails unless they can. */
int ctl_work_require_driver(struct ctl_work *w);
/* Adds the names of the pools that use w->ranks, and returns their number. */
size_t ctl_work_name_pools(struct ctl_work *w, struct strbuf *out);
/*
 * Applies health_may_stop() with the options of `like`, and says each reason that they override.
 * -EBUSY: a reason stands. reasons may be NULL; the error then has the first.
 */
int ctl_work_judge(struct ctl_work *w, const Admin__Reservation *like,
		   struct daosctl_health_report *reasons);
/* Sets the error for an errno, unless r is 0. Returns r. */
int ctl_work_errno(struct ctl_work *w, int r);
/* A text that lasts as long as the work. */
const char *ctl_work_ranks_text(struct ctl_work *w, const struct rank_set *ranks);

/* Fills in hosts, owner and digest. -ESTALE: take a new view and judge it again. */
int ctl_work_reserve(struct ctl_work *w, Admin__ReserveReq req);
/* StopReserved and Release for the reservations with these names. */
int ctl_work_stop(struct ctl_work *w, char **names, size_t n);
int ctl_work_release(struct ctl_work *w, char **names, size_t n, bool force);
/* Gives fn the reservations again and again, until it returns 0 or an error. It returns 1 to go on. */
typedef int (*ctl_watch_fn)(const Admin__ReservationsResp *list, void *arg);
int ctl_work_watch(struct ctl_work *w, ctl_watch_fn fn, void *arg);
/* NULL: the list has none of that name. */
const Admin__Reservation *ctl_find_reservation(const Admin__ReservationsResp *list,
					       const char                    *name);
/* What the leader does for it, for the progress line. */
const char *ctl_reservation_activity(const Admin__Reservation *r);
/* Waits until the leader has removed these reservations. */
int ctl_work_await_release(struct ctl_work *w, char **names, size_t n);
/* Starts those of the ranks that no administrator has excluded, and waits until they have joined. */
int ctl_work_start(struct ctl_work *w, const struct rank_set *ranks);
/* Takes new views until the goal is reached. It gives up when nothing moves for a while. */
int ctl_work_await(struct ctl_work *w, const struct rank_set *ranks, enum health_goal goal);
/* One request to MaintenanceSvc. take may be NULL. */
int ctl_maintenance_call(struct daosctl *c, const char *method, const ProtobufCMessage *req,
			 ctl_take_fn take, void *arg, struct daosctl_error *e);
