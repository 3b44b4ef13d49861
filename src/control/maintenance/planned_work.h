/* What maintenance, removal and rolling restarts share. Private to this module. */
#pragma once

#include <daos_control/maintenance.h>

#include "control/health/health_collect.h"
#include "maintenance/admission.h"

struct ctl_work {
	struct daosctl       *c;
	struct daosctl_error *e;
	daosctl_step_fn       on_step;
	void                 *arg;
	const char           *hosts;  /* as the caller has named them */
	struct ctl_arena     *memory; /* lasts as long as the work */
	VEC(char *) addresses;        /* of the hosts that it is about; in memory */
	struct rank_set ranks;        /* of those hosts */
	/* The list of an unfinished removal may be given again, although some hosts are gone. */
	bool follows_removal;
	bool joins_removal; /* the leader is removing the chosen hosts already */

	/* The latest view of the system. */
	struct ctl_arena    *facts_memory;
	Health__SystemFacts *facts;
	bool                *chosen; /* by index in facts->hosts */

	Admin__Decision *decision;     /* in memory; NULL: there is none yet */
	bool             was_repeated; /* the latest reservation or submission; see change.h */

	/* The latest list of reservations that was watched. */
	struct ctl_arena        *list_memory;
	Admin__ReservationsResp *list;
};

/* w->c and w->e must be set. Takes the first view. hosts may be NULL. */
int  ctl_work_begin(struct ctl_work *w, const char *hosts, bool refresh);
void ctl_work_fini(struct ctl_work *w);
/* Replaces the view. */
int ctl_work_poll(struct ctl_work *w, bool refresh);
/* Reports progress, which a script does not get. */
void ctl_work_say(struct ctl_work *w, const char *fmt, ...) _printf_(2, 3);
/* Reports a risk, an override or something that is left undone. A script gets it too. */
void ctl_work_warn(struct ctl_work *w, const char *fmt, ...) _printf_(2, 3);
/* Reports the warnings among the notes of w->decision, and the others if `with_progress`. */
void ctl_work_report_notes(struct ctl_work *w, bool with_progress);
/* Says which hosts of w->ranks have an edit of their file that a restart of the engines will not apply. */
void ctl_work_warn_of_edits(struct ctl_work *w);
/* Sets the error for an errno, unless r is 0. Returns r. */
int ctl_work_errno(struct ctl_work *w, int r);
/* Turns the error into "outcome: error; advice". advice may be NULL. */
void ctl_work_explain(struct ctl_work *w, const char *outcome, const char *advice);
/* A text that lasts as long as the work. */
const char *ctl_work_ranks_text(struct ctl_work *w, const struct rank_set *ranks);

/* Fills in hosts, owner and digest. -ESTALE: take a new view and judge it again. */
int ctl_work_reserve(struct ctl_work *w, Admin__ReserveReq req);
/* Both set w->decision: to the leader's answer, or to a copy. */
int ctl_work_submit(struct ctl_work *w, const char *method, const ProtobufCMessage *req);
int ctl_work_decide(struct ctl_work *w, const Admin__Decision *decision);
/* Says the notes of w->decision, and returns its error. */
int ctl_work_outcome(struct ctl_work *w);
/* "user@host". It lasts as long as the work. */
const char *ctl_work_login(struct ctl_work *w);
/* Gives fn the reservations again and again, until it returns 0 or an error. It returns 1 to go on. */
typedef int (*ctl_watch_fn)(const Admin__ReservationsResp *list, void *arg);
int ctl_work_watch(struct ctl_work *w, ctl_watch_fn fn, void *arg);
/* NULL: the list has none of that name. */
const Admin__Reservation *ctl_find_reservation(const Admin__ReservationsResp *list,
					       const char                    *name);
/* As struct daosctl_reservation names them. */
const char *ctl_reservation_kind(const Admin__Reservation *r);
const char *ctl_reservation_state(const Admin__Reservation *r);
/* What the leader does for it, for the progress line. */
const char *ctl_reservation_activity(const Admin__Reservation *r);
/* Reports that as a step, or as trouble if the work has stalled. */
void ctl_show_reservation(struct daosctl *c, const Admin__Reservation *r);
/* Waits until the leader has removed these reservations. */
int ctl_work_await_release(struct ctl_work *w, char **names, size_t n);
/* Takes new views until the goal is reached. It times out if there is no progress. */
int ctl_work_await(struct ctl_work *w, const struct rank_set *ranks, enum health_goal goal);
/* One request to MaintenanceSvc. take may be NULL. */
int ctl_maintenance_call(struct daosctl *c, const char *method, const ProtobufCMessage *req,
			 ctl_take_fn take, void *arg, struct daosctl_error *e);

/* ---- step_plan.c ---- */

/* The flags are those of ctl_maintenance_plan(). *ret lasts as long as the work. */
int ctl_work_plan_steps(struct ctl_work *w, const struct rank_set *ranks, unsigned flags,
			uint32_t max_hosts, const Admin__PlanStepsResp **ret);
