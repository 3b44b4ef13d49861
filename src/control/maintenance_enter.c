/* Takes hosts out of service: for maintenance, with or without a drain, or for good. */
#include <daos_control/pool.h>
#include <daos_control/replicas.h>

#include "control/planned_work.h"

#define TRIES 8 /* while other reservations change */

struct entry {
	struct ctl_work                       w;
	const struct daosctl_maintenance_req *req;
	struct daosctl_health_report         *reasons;
	bool                                  removal;
	VEC(char *) names; /* the hosts that get a reservation */
	VEC(Admin__PoolRanks *) disabled;
};

static void
entry_fini(struct entry *x)
{
	vec_fini(&x->names);
	vec_fini(&x->disabled);
	ctl_work_fini(&x->w);
}

/* ---- judging ---- */

/* The ids to leave out of the answer of ok-to-stop. */
static const char *
irrelevant_reasons(const struct entry *x, Admin__Reservation__Phase phase)
{
	if (phase == ADMIN__RESERVATION__PHASE__DRAINING)
		return x->removal ? "STOP_MS_QUORUM,STOP_POOL_REDUNDANCY," HEALTH_STOP_CONTAINERS
				  : "STOP_POOL_REDUNDANCY," HEALTH_STOP_CONTAINERS;
	return x->removal ? "STOP_MS_QUORUM," HEALTH_STOP_CONTAINERS : HEALTH_STOP_CONTAINERS;
}

static int
accept_report(struct entry *x, int r, struct health_report *report, const char *ignore)
{
	if (r == 0) {
		daosctl_health_report_fini(x->reasons);
		r = ctl_export_report(report, ignore, x->reasons);
		health_report_fini(report);
	}
	if (r != 0)
		return ctl_work_errno(&x->w, r);
	if (x->reasons->status == DAOSCTL_HEALTH_ERROR)
		return ctl_error_set(x->w.e, -EBUSY, "the system cannot spare %s", x->req->hosts);
	return 0;
}

/* A renewal of hosts that are already down takes nothing more from the system. */
static bool
is_down_already(const struct ctl_work *w, Admin__Reservation__Phase phase)
{
	for (size_t i = 0; i < w->facts->n_hosts; i++) {
		const Admin__Reservation *r =
		    w->chosen[i] ? health_host_reservation(w->facts, i) : NULL;

		if (w->chosen[i] && (r == NULL || r->phase != phase))
			return false;
	}
	for (size_t i = 0; i < w->facts->n_ranks; i++)
		if (w->chosen[w->facts->ranks[i]->host] &&
		    str_eq(w->facts->ranks[i]->state, "joined"))
			return false;
	return true;
}

static int
judge(struct entry *x, Admin__Reservation__Phase phase)
{
	const struct ctl_work *w      = &x->w;
	bool                   drains = phase == ADMIN__RESERVATION__PHASE__DRAINING;
	struct health_report   report;
	int                    r = 0;

	if (drains)
		r = accept_report(x, health_ok_to_drain(w->facts, w->chosen, x->removal, &report),
				  &report, NULL);
	if (r != 0 || (!x->removal && (x->req->force || is_down_already(w, phase))))
		return r;
	return accept_report(x, health_ok_to_stop(w->facts, w->chosen, &report), &report,
			     irrelevant_reasons(x, phase));
}

/* ---- reserving ---- */

static bool
has_ranks(const Health__SystemFacts *facts, size_t host)
{
	for (size_t i = 0; i < facts->n_ranks; i++)
		if (facts->ranks[i]->host == host)
			return true;
	return false;
}

/* A host stays drained until it leaves maintenance. Returns whether any is. */
static bool
is_drained(const struct ctl_work *w)
{
	for (size_t i = 0; i < w->facts->n_hosts; i++) {
		const Admin__Reservation *r =
		    w->chosen[i] ? health_host_reservation(w->facts, i) : NULL;

		if (r != NULL && (r->phase == ADMIN__RESERVATION__PHASE__DRAINING ||
				  r->phase == ADMIN__RESERVATION__PHASE__DRAINED))
			return true;
	}
	return false;
}

static int
list_names(struct entry *x)
{
	const Health__SystemFacts *facts = x->w.facts;
	int                        r     = 0;

	for (size_t i = 0; r == 0 && i < facts->n_hosts; i++)
		if (x->w.chosen[i] &&
		    (has_ranks(facts, i) ||
		     (!x->removal && facts->hosts[i]->role == HEALTH__HOST__ROLE__VOTER)))
			r = vec_push(&x->names, ctl_readonly(ctl_arena_text(
						    x->w.memory, facts->hosts[i]->address)));
	if (r == 0 && x->names.n == 0 && !x->removal)
		return ctl_error_set(x->w.e, -ENOENT, "%s has neither a rank nor a vote",
				     x->req->hosts);
	return ctl_work_errno(&x->w, r);
}

static int
list_disabled(struct entry *x)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct ctl_work                         *w     = &x->w;
	int                                      r     = 0;

	x->disabled.n = 0;
	for (size_t i = 0; r == 0 && i < w->facts->n_pools; i++) {
		const Health__Pool *pool = w->facts->pools[i];
		Admin__PoolRanks   *row;

		r = health_ranks_among(pool->status != NULL ? pool->status->disabled_ranks : "",
				       &w->ranks, &ranks);
		if (r != 0 || rank_set_empty(&ranks))
			continue;
		row = ctl_arena_alloc(w->memory, 1, sizeof(*row));
		if (row == NULL)
			return ctl_work_errno(w, -ENOMEM);
		admin__pool_ranks__init(row);
		row->uuid  = ctl_readonly(ctl_arena_text(w->memory, pool->uuid));
		row->ranks = ctl_readonly(ctl_work_ranks_text(w, &ranks));
		r          = vec_push(&x->disabled, row);
	}
	return ctl_work_errno(w, r ?: ctl_arena_error(w->memory));
}

static int
send_reservation(struct entry *x, Admin__Reservation__Phase phase)
{
	Admin__ReserveReq req = ADMIN__RESERVE_REQ__INIT;
	int               r   = list_disabled(x);

	req.kind =
	    x->removal ? ADMIN__RESERVATION__KIND__REMOVAL : ADMIN__RESERVATION__KIND__MAINTENANCE;
	req.phase       = phase;
	req.addresses   = x->names.v;
	req.n_addresses = x->names.n;
	req.reason      = ctl_readonly(x->req->reason);
	req.duration_s  = x->req->duration_s;
	req.force       = x->req->force;
	req.disabled    = x->disabled.v;
	req.n_disabled  = x->disabled.n;
	return r == 0 && x->names.n > 0 ? ctl_work_reserve(&x->w, req) : r;
}

/* The reservation is stored only if no other one has changed since the view that was judged. */
static int
reserve(struct entry *x, Admin__Reservation__Phase phase)
{
	int r = -ESTALE;

	for (unsigned i = 0; r == -ESTALE && i < TRIES; i++) {
		r = i > 0 ? ctl_work_look(&x->w, true) : 0;
		if (r == 0)
			r = judge(x, phase);
		if (r == 0)
			r = send_reservation(x, phase);
	}
	return r;
}

/* ---- steps ---- */

static int
drain_pool(struct ctl_work *w, const Health__Pool *pool)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct daosctl_pool_ranks_req            req   = {.pool = pool->uuid};
	int r = health_ranks_among(pool->status != NULL ? pool->status->enabled_ranks : "",
				   &w->ranks, &ranks);

	if (r != 0 || rank_set_empty(&ranks))
		return ctl_work_errno(w, r);
	req.ranks = ctl_work_ranks_text(w, &ranks);
	return ctl_work_change_pool(w, DAOSCTL_POOL_DRAIN, pool, &req);
}

static int
drain(struct entry *x)
{
	struct ctl_work *w = &x->w;
	int              r = reserve(x, ADMIN__RESERVATION__PHASE__DRAINING);

	if (r != 0)
		return r;
	r = ctl_work_look(w, true); /* a pool may have been created before the reservation */
	for (size_t i = 0; r == 0 && i < w->facts->n_pools; i++)
		r = drain_pool(w, w->facts->pools[i]);
	if (r == 0)
		r = ctl_work_await(w, &w->ranks, HEALTH_GOAL_DRAINED);
	if (r == 0)
		r = reserve(x, ADMIN__RESERVATION__PHASE__DRAINED);
	if (r != 0)
		ctl_error_append(w->e,
				 "the hosts stay reserved: repeat the command, or undo it with "
				 "dmg system maintenance exit");
	return r;
}

static bool
leads(const Health__Host *host)
{
	return host->facts != NULL && host->facts->database != NULL &&
	       host->facts->database->is_leader;
}

/* A leader needs an engine of its own. NULL: the leader stays, or no replica can take over. */
static const Health__Host *
choose_leader(const struct ctl_work *w)
{
	const Health__Host *best       = NULL;
	bool                must_leave = false;

	for (size_t i = 0; i < w->facts->n_hosts; i++) {
		const Health__Host *host = w->facts->hosts[i];

		must_leave |= w->chosen[i] && leads(host);
		if (w->chosen[i] || host->role != HEALTH__HOST__ROLE__VOTER ||
		    host->facts == NULL || host->facts->database == NULL ||
		    host->facts->database->state != HEALTH__DATABASE__STATE__RUNNING ||
		    health_host_reservation(w->facts, i) != NULL)
			continue;
		for (size_t k = 0; k < host->facts->n_engines; k++)
			if (host->facts->engines[k]->state == HEALTH__ENGINE__STATE__READY)
				best = host;
		best = best != NULL ? best : host;
	}
	return must_leave ? best : NULL;
}

static int
move_leadership(struct ctl_work *w)
{
	const Health__Host                *next = choose_leader(w);
	struct daosctl_replica_change_resp resp;
	int                                r;

	if (next == NULL)
		return 0;
	ctl_work_say(w, "Moving the leadership to %s", next->address);
	r = daosctl_replica_transfer(w->c, next->address, &resp, w->e);
	if (r == 0)
		daosctl_replica_change_resp_fini(&resp);
	return r;
}

static int
stop_ranks(struct entry *x)
{
	if (rank_set_empty(&x->w.ranks))
		return 0;
	ctl_work_say(&x->w, "Stopping ranks %s", ctl_work_ranks_text(&x->w, &x->w.ranks));
	return ctl_work_stop(&x->w, x->names.v, x->names.n, false);
}

/* With self-healing off, the pools never do it. The hosts are out of service all the same. */
static void
await_service_replicas(struct ctl_work *w)
{
	struct daosctl_error *caller = w->e, error;

	w->e = &error;
	if (ctl_work_await(w, &w->ranks, HEALTH_GOAL_RELEASED) != 0)
		ctl_work_say(w, "Not finished: %s", error.brief);
	w->e = caller;
}

static int
begin(struct entry *x)
{
	int r;

	*x->reasons  = (struct daosctl_health_report){0};
	x->w.on_step = x->req->on_step;
	x->w.arg     = x->req->arg;
	r            = ctl_work_begin(&x->w, x->req->hosts != NULL ? x->req->hosts : "", true);
	return r == 0 ? list_names(x) : r;
}

int
daosctl_maintenance_enter(struct daosctl *c, const struct daosctl_maintenance_req *req,
			  struct daosctl_health_report *ret_reasons, struct daosctl_error *e)
{
	_cleanup_(entry_fini) struct entry x = {
	    .w = {.c = c, .e = e}, .req = req, .reasons = ret_reasons};
	int r = begin(&x);

	bool drains = r == 0 && (req->drain || is_drained(&x.w));

	if (r == 0)
		r = drains ? drain(&x) : reserve(&x, ADMIN__RESERVATION__PHASE__DOWN);
	if (r == -EBUSY && !drains)
		ctl_error_append(e, "--force accepts the outage, and loses no data");
	if (r != 0)
		return r;
	if (!drains)
		ctl_work_warn_of_stale_reads(&x.w);
	r = move_leadership(&x.w);
	if (r == 0)
		r = stop_ranks(&x);
	if (r == 0 && drains)
		await_service_replicas(&x.w);
	if (r != 0)
		ctl_error_append(e,
				 "the hosts are reserved: repeat the command, or undo it with dmg "
				 "system maintenance exit");
	return r;
}

/* ---- removal ---- */

/* Dead replicas go first, so that the quorum never needs them. */
static int
remove_replicas(struct ctl_work *w, bool answering, size_t *voters)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < w->facts->n_hosts; i++) {
		const Health__Host                *host = w->facts->hosts[i];
		struct daosctl_replica_change_resp resp;

		if (!w->chosen[i] || host->role == HEALTH__HOST__ROLE__MEMBER ||
		    (host->contact == HEALTH__HOST__CONTACT__ANSWERED) != answering)
			continue;
		ctl_work_say(w, "Removing the replica %s", host->address);
		r = daosctl_replica_remove(w->c, host->address, &resp, w->e);
		if (r == 0) {
			*voters = resp.n_voters;
			daosctl_replica_change_resp_fini(&resp);
		}
	}
	return r;
}

static int
shrink_replica_set(struct ctl_work *w)
{
	size_t voters = 0;
	int    r      = remove_replicas(w, false, &voters) ?: remove_replicas(w, true, &voters);

	if (r == 0 && voters % 2 != 0)
		ctl_work_say(w, "Update mgmt_svc_replicas on all hosts, and access_points");
	else if (r == 0 && voters > 0)
		ctl_work_say(
		    w,
		    "%zu replicas remain, and survive no more failures than %zu: add one with "
		    "dmg system replica add. Until then leave mgmt_svc_replicas as it is: it "
		    "needs an odd number of hosts",
		    voters, voters - 1);
	return r;
}

static int
remove_members(struct entry *x)
{
	Admin__RemoveHostReq req = ADMIN__REMOVE_HOST_REQ__INIT;
	int                  r   = 0;

	for (size_t i = 0; r == 0 && i < x->names.n; i++) {
		req.address = x->names.v[i];
		ctl_work_say(&x->w, "Removing the ranks of %s from the system", req.address);
		r = ctl_maintenance_call(x->w.c, "RemoveHost", &req.base, NULL, NULL, x->w.e);
	}
	return r;
}

int
daosctl_system_remove(struct daosctl *c, const struct daosctl_maintenance_req *req,
		      struct daosctl_health_report *ret_reasons, struct daosctl_error *e)
{
	_cleanup_(entry_fini) struct entry x = {
	    .w = {.c = c, .e = e}, .req = req, .reasons = ret_reasons, .removal = true};
	int r = begin(&x);

	if (r == 0)
		r = drain(&x);
	if (r != 0)
		return r;
	r = move_leadership(&x.w) ?: shrink_replica_set(&x.w);
	if (r == 0)
		r = stop_ranks(&x);
	if (r == 0) {
		await_service_replicas(&x.w);
		r = remove_members(&x);
	}
	if (r != 0)
		ctl_error_append(e, "the hosts are drained: repeat the command to finish");
	return r;
}
