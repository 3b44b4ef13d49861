/*
 * A leader of release 0.4.0 has neither EnterMaintenance nor ExitMaintenance, so the client does
 * their steps. With a replica of release 0.3.0 it also requests the stop. Up to release 0.10.0, the
 * client judges a dry run in the same way.
 */
#include <daos_control/health.h>
#include <daos_control/replicas.h>

#include "control/maintenance/planned_work.h"

#define TRIES 8 /* while other reservations change */

/* The reservation is stored only if no other one has changed since the view that was judged. */
static int
try_enter(struct ctl_work *w, const Admin__ReserveReq *req)
{
	_cleanup_(health_admission_fini) struct health_admission a = {0};
	struct daosctl_replica_change_resp                       resp;
	bool                                                     is_dry_run = w->c->is_dry_run;
	int                                                      r = ctl_work_poll(w, true);

	/* The leader would judge them once more before the stop. */
	if (r == 0 && is_dry_run)
		r = ctl_work_errno(
		    w, ctl_settle_creations(w->c, w->facts_memory, w->facts, w->chosen));
	r = r ?: ctl_work_errno(w, health_admit(w->facts, req, &a));
	if (r == 0 && a.granted.n_addresses > 0)
		r = ctl_work_reserve(w, a.granted);
	if (r == 0 || (r == -EOPNOTSUPP && is_dry_run))
		r = ctl_work_decide(w, &a.decision);
	if (r != 0 || a.next_leader == NULL || is_dry_run)
		return r;
	r = daosctl_replica_transfer(w->c, a.next_leader, &resp, w->e);
	if (r == 0)
		daosctl_replica_change_resp_fini(&resp);
	return r;
}

int
ctl_older_enter(struct ctl_work *w, const Admin__ReserveReq *req)
{
	int r = -ESTALE;

	for (unsigned i = 0; r == -ESTALE && i < TRIES; i++)
		r = try_enter(w, req);
	return r;
}

int
ctl_older_stop(struct ctl_work *w, const Admin__ReserveReq *granted)
{
	Admin__StopReservedReq req = ADMIN__STOP_RESERVED_REQ__INIT;

	req.names   = granted->addresses;
	req.n_names = granted->n_addresses;
	return ctl_maintenance_call(w->c, "StopReserved", &req.base, NULL, NULL, w->e);
}

static int
start_ranks(struct ctl_work *w, const char *ranks)
{
	struct daosctl_system_start_req req = {.filter.ranks          = ranks,
					       .ignore_admin_excluded = true};
	struct daosctl_rank_results     results;
	int                             r = daosctl_system_start(w->c, &req, &results, w->e);

	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < results.n; i++)
		if (results.v[i].errored)
			r = ctl_error_set(w->e, -EREMOTEIO, "rank %u did not start: %s",
					  results.v[i].rank, results.v[i].msg);
	if (r == 0)
		r = daosctl_system_start_wait(w->c, &req, &results, w->e);
	daosctl_rank_results_fini(&results);
	return r;
}

int
ctl_older_exit(struct ctl_work *w, const Admin__ReleaseReq *req)
{
	Admin__Decision decision = ADMIN__DECISION__INIT;
	int             r        = str_empty(req->ranks) ? 0 : start_ranks(w, req->ranks);

	if (r == 0 || req->force)
		return ctl_maintenance_call(w->c, "Release", &req->base, NULL, NULL, w->e)
			   ?: ctl_work_decide(w, &decision);
	/* A decision means that the ranks are the cause. */
	return ctl_work_decide(w, &decision) ?: r;
}
