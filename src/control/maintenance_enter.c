/* Has the leader take hosts out of service: for maintenance, or for good. */
#include <daos_control/replicas.h>

#include "control/planned_work.h"

#define TRIES 8 /* while other reservations change */

struct entry {
	struct ctl_work                       w;
	const struct daosctl_maintenance_req *req;
	struct daosctl_health_report         *reasons;
	bool                                  removal;
	Admin__Reservation                    like; /* the treatment and the options */
	VEC(char *) names;                          /* the hosts that get a reservation */
	VEC(Admin__PoolRanks *) disabled;
};

static void
entry_fini(struct entry *x)
{
	vec_fini(&x->names);
	vec_fini(&x->disabled);
	ctl_work_fini(&x->w);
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

/* A host stays drained, or degraded, until it leaves maintenance. */
static int
choose_treatment(struct entry *x, unsigned flags)
{
	const struct ctl_work *w      = &x->w;
	bool                   drains = x->removal || x->req->drain, degraded = true;
	size_t                 n_drained = 0;

	for (size_t i = 0; i < w->facts->n_hosts; i++) {
		const Admin__Reservation *r =
		    w->chosen[i] ? health_host_reservation(w->facts, i) : NULL;

		n_drained += r != NULL && reservation_is_drain(r);
		degraded &= !w->chosen[i] || (r != NULL && reservation_is_degraded(r));
		if (r != NULL && reservation_is_reintegrating(r))
			return ctl_error_set(w->e, -EBUSY,
					     "%s is being reintegrated; wait for that with dmg "
					     "system maintenance exit",
					     r->name);
	}
	if (!drains && n_drained > 0 && n_drained < w->addresses.n)
		return ctl_error_set(w->e, -EINVAL,
				     "only some of %s are drained; name the others in a command of "
				     "their own, or add --drain",
				     w->hosts);
	drains |= n_drained > 0;
	if (drains && (flags & DAOSCTL_DEGRADE) != 0)
		return ctl_error_set(w->e, -EINVAL, "--degrade does not apply to a drain");
	admin__reservation__init(&x->like);
	x->like.kind =
	    x->removal ? ADMIN__RESERVATION__KIND__REMOVAL : ADMIN__RESERVATION__KIND__MAINTENANCE;
	x->like.phase =
	    drains ? ADMIN__RESERVATION__PHASE__DRAINING : ADMIN__RESERVATION__PHASE__DOWN;
	x->like.degrade           = !drains && (degraded || (flags & DAOSCTL_DEGRADE) != 0);
	x->like.force             = x->req->force || (flags & DAOSCTL_FORCE) != 0;
	x->like.allow_unavailable = (flags & DAOSCTL_ALLOW_UNAVAILABLE) != 0;
	x->like.drive             = ctl_work_is_driven(w);
	return drains || x->like.degrade ? ctl_work_require_driver(&x->w) : 0;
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
send_reservation(struct entry *x)
{
	Admin__ReserveReq req = ADMIN__RESERVE_REQ__INIT;
	int               r   = list_disabled(x);

	req.kind              = x->like.kind;
	req.phase             = x->like.phase;
	req.degrade           = x->like.degrade;
	req.force             = x->like.force;
	req.drive             = x->like.drive;
	req.allow_unavailable = x->like.allow_unavailable;
	req.addresses         = x->names.v;
	req.n_addresses       = x->names.n;
	req.reason            = ctl_readonly(x->req->reason);
	req.duration_s        = x->req->duration_s;
	req.disabled          = x->disabled.v;
	req.n_disabled        = x->disabled.n;
	return r == 0 && x->names.n > 0 ? ctl_work_reserve(&x->w, req) : r;
}

/* The reservation is stored only if no other one has changed since the view that was judged. */
static int
reserve(struct entry *x)
{
	int r = -ESTALE;

	for (unsigned i = 0; r == -ESTALE && i < TRIES; i++) {
		r = i > 0 ? ctl_work_poll(&x->w, true) : 0;
		if (r == 0)
			r = ctl_work_judge(&x->w, &x->like, x->reasons);
		if (r == 0)
			r = send_reservation(x);
	}
	return r;
}

static void
announce(struct entry *x)
{
	_cleanup_(strbuf_fini) struct strbuf pools = STRBUF_INIT;
	size_t                               n     = ctl_work_name_pools(&x->w, &pools);
	const char                          *noun  = n == 1 ? "pool" : "pools";

	if (n == 0)
		return;
	if (reservation_is_drain(&x->like))
		ctl_work_say(&x->w, "Drain: ranks %s leave %s %s",
			     ctl_work_ranks_text(&x->w, &x->w.ranks), noun, strbuf_str(&pools));
	else if (x->like.degrade)
		ctl_work_say(&x->w,
			     "Degrade: %s %s will do without the ranks. --degrade is your word "
			     "that no container there has less redundancy than its pool; such a "
			     "container loses its data",
			     noun, strbuf_str(&pools));
	else
		ctl_work_say(
		    &x->w,
		    "Hold: %s %s will take no new client until dmg system maintenance exit, and "
		    "I/O that needs the ranks waits; --degrade or --drain keeps pools open",
		    noun, strbuf_str(&pools));
}

/* ---- the leadership ---- */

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

/* ---- following the leader ---- */

static bool
is_gone(const Admin__Reservation *r)
{
	return r == NULL || (reservation_is_ending(r) && str_empty(r->error));
}

static int
watch_hosts(const Admin__ReservationsResp *list, void *arg)
{
	struct entry             *x      = arg;
	const Admin__Reservation *failed = NULL;

	vec_foreach (&x->names, name) {
		const Admin__Reservation *r = ctl_find_reservation(list, *name);

		if (r != NULL && r->drive) {
			ctl_progress_set(x->w.c, ctl_reservation_activity(r));
			return 1;
		}
	}
	vec_foreach (&x->names, name) {
		const Admin__Reservation *r = ctl_find_reservation(list, *name);

		if (r != NULL && !str_empty(r->note))
			ctl_work_say(&x->w, "Note: %s", r->note);
		if (is_gone(r) && (r != NULL || !x->removal))
			return ctl_error_set(
			    x->w.e, -ECANCELED,
			    "the reservation of %s has ended meanwhile; see dmg system events",
			    *name);
		if (r != NULL && !str_empty(r->error) &&
		    (failed == NULL || !reservation_is_ending(r)))
			failed = r;
	}
	if (failed == NULL)
		return 0;
	return ctl_error_set(x->w.e, reservation_is_ending(failed) ? -EBUSY : -EREMOTEIO, "%s",
			     failed->error);
}

static int
take_out(struct entry *x)
{
	struct ctl_work *w = &x->w;
	int              r;

	announce(x);
	r = reserve(x);
	if (r != 0)
		return r;
	r = move_leadership(w);
	if (r == 0 && !rank_set_empty(&w->ranks) && !reservation_is_drain(&x->like))
		ctl_work_say(w, "Stopping ranks %s", ctl_work_ranks_text(w, &w->ranks));
	if (r == 0)
		r = x->like.drive ? ctl_work_watch(w, watch_hosts, x)
				  : ctl_work_stop(w, x->names.v, x->names.n);
	if (r != 0 && r != -ECANCELED && r != -EBUSY)
		ctl_error_append(w->e, "the hosts stay reserved: repeat the command, or undo it "
				       "with dmg system maintenance exit");
	return r;
}

static int
begin(struct entry *x, unsigned flags)
{
	int r;

	*x->reasons  = (struct daosctl_health_report){0};
	x->w.on_step = x->req->on_step;
	x->w.arg     = x->req->arg;
	r            = ctl_work_begin(&x->w, x->req->hosts != NULL ? x->req->hosts : "", true);
	return r ?: list_names(x) ?: choose_treatment(x, flags);
}

static int
report_conditions(struct entry *x)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	int                                                r      = 0;

	if (health_purpose_of(&x->like) == HEALTH_FOR_HOLD)
		r = health_may_reboot(x->w.facts, x->w.chosen, &report);
	if (r == 0 && report.problems.n > 0)
		r = ctl_export_report(&report, NULL, x->reasons);
	return ctl_work_errno(&x->w, r);
}

int
daosctl_maintenance_enter_with(struct daosctl *c, const struct daosctl_maintenance_req *req,
			       unsigned flags, struct daosctl_health_report *ret_reasons,
			       struct daosctl_error *e)
{
	_cleanup_(entry_fini) struct entry x = {
	    .w = {.c = c, .e = e}, .req = req, .reasons = ret_reasons};

	return begin(&x, flags) ?: take_out(&x) ?: report_conditions(&x);
}

int
daosctl_maintenance_enter(struct daosctl *c, const struct daosctl_maintenance_req *req,
			  struct daosctl_health_report *ret_reasons, struct daosctl_error *e)
{
	return daosctl_maintenance_enter_with(c, req, 0, ret_reasons, e);
}

/* ---- removal ---- */

/* The leader has removed the hosts with ranks. Dead replicas go first: the quorum never needs them. */
static int
remove_replicas_without_ranks(struct ctl_work *w, bool answering)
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
		if (r == 0)
			daosctl_replica_change_resp_fini(&resp);
	}
	return r;
}

/* The voters that remain; 0 if no replica is removed. */
static size_t
count_remaining_voters(const struct ctl_work *w)
{
	size_t voters  = 0;
	bool   shrinks = false;

	for (size_t i = 0; i < w->facts->n_hosts; i++) {
		shrinks |= w->chosen[i] && w->facts->hosts[i]->role != HEALTH__HOST__ROLE__MEMBER;
		voters += !w->chosen[i] && w->facts->hosts[i]->role == HEALTH__HOST__ROLE__VOTER;
	}
	return shrinks ? voters : 0;
}

static void
advise_on_replicas(struct ctl_work *w, size_t voters)
{
	if (voters % 2 != 0)
		ctl_work_say(w, "Update mgmt_svc_replicas on all hosts, and access_points");
	else if (voters > 0)
		ctl_work_say(
		    w,
		    "%zu replicas remain, and survive no more failures than %zu: add one with "
		    "dmg system replica add. Until then leave mgmt_svc_replicas as it is: it "
		    "needs an odd number of hosts",
		    voters, voters - 1);
}

/* A reservation is also gone when another administrator has ended it. */
static int
check_removed(struct ctl_work *w)
{
	for (size_t i = 0; i < w->facts->n_ranks; i++)
		if (rank_set_has(&w->ranks, w->facts->ranks[i]->rank))
			return ctl_error_set(
			    w->e, -ECANCELED,
			    "the removal was ended by another command; see dmg system events");
	return 0;
}

int
daosctl_system_remove(struct daosctl *c, const struct daosctl_maintenance_req *req,
		      struct daosctl_health_report *ret_reasons, struct daosctl_error *e)
{
	_cleanup_(entry_fini) struct entry x = {
	    .w = {.c = c, .e = e}, .req = req, .reasons = ret_reasons, .removal = true};
	int    r      = begin(&x, 0);
	size_t voters = r == 0 ? count_remaining_voters(&x.w) : 0;

	if (r == 0)
		r = take_out(&x) ?: ctl_work_poll(&x.w, false) ?: check_removed(&x.w);
	if (r == 0)
		r = remove_replicas_without_ranks(&x.w, false)
			?: remove_replicas_without_ranks(&x.w, true);
	if (r == 0)
		advise_on_replicas(&x.w, voters);
	return r;
}
