/* Has the leader take hosts out of service: for maintenance, or for good. */
#include "control/maintenance/maintenance_enter.h"

#include <daos_control/health.h>
#include <daos_control/replicas.h>

#include "control/dry_run.h"
#include "control/maintenance/planned_work.h"

#define TRIES 8 /* while other reservations change */

/* ---- submitting ---- */

/*
 * Otherwise no leader would answer, or it lacks a reason against the stop that only the client has:
 * other hosts in its host list.
 */
static bool
leader_can_judge(const Health__SystemFacts *facts)
{
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__HostFacts *host = facts->hosts[i]->facts;

		if (host != NULL && host->database != NULL && host->database->is_leader)
			return !facts->checker_enabled && facts->n_unknown_hosts == 0;
	}
	return false;
}

/* The reservation is stored only if no other one has changed since the view that was judged. */
static int
judge_and_reserve(struct ctl_work *w, const Admin__ReserveReq *req)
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
	if (r == 0)
		r = ctl_work_decide(w, &a.decision);
	if (r != 0 || a.next_leader == NULL || is_dry_run)
		return r;
	r = daosctl_replica_transfer(w->c, a.next_leader, &resp, w->e);
	if (r == 0)
		daosctl_replica_change_resp_fini(&resp);
	return r;
}

static Admin__ReserveReq
make_request(struct ctl_work *w, const struct daosctl_maintenance_req *asked,
	     Admin__Reservation__Kind kind, unsigned flags)
{
	Admin__ReserveReq req = ADMIN__RESERVE_REQ__INIT;

	req.kind = kind;
	req.phase =
	    asked->drain ? ADMIN__RESERVATION__PHASE__DRAINING : ADMIN__RESERVATION__PHASE__DOWN;
	req.degrade           = (flags & DAOSCTL_DEGRADE) != 0;
	req.force             = asked->force || (flags & DAOSCTL_FORCE) != 0;
	req.allow_unavailable = (flags & DAOSCTL_ALLOW_UNAVAILABLE) != 0;
	req.addresses         = w->addresses.v;
	req.n_addresses       = w->addresses.n;
	req.hosts             = ctl_readonly(w->hosts);
	req.login             = ctl_readonly(ctl_work_login(w));
	req.reason            = ctl_readonly(asked->reason ?: "");
	req.duration_s        = asked->duration_s;
	return req;
}

static int
submit(struct ctl_work *w, const struct daosctl_maintenance_req *asked,
       Admin__Reservation__Kind kind, unsigned flags)
{
	Admin__ReserveReq req = make_request(w, asked, kind, flags);
	int               r   = -ESTALE;

	if (asked->drain && (flags & DAOSCTL_DEGRADE) != 0)
		return ctl_error_set(w->e, -EINVAL, "--degrade does not apply to a drain");
	if (leader_can_judge(w->facts))
		return ctl_work_submit(w, "EnterMaintenance", &req.base);
	for (unsigned i = 0; r == -ESTALE && i < TRIES; i++)
		r = judge_and_reserve(w, &req);
	return r;
}

static int
export_reasons(struct ctl_work *w, struct daosctl_health_report *ret)
{
	struct health_report report = {0};
	int                  r      = 0;

	for (size_t i = 0; r == 0 && i < w->decision->n_reasons; i++) {
		const Admin__StopReason *p = w->decision->reasons[i];
		size_t                   n = w->decision->n_reasons;

		r = vec_push(
		    &report.problems,
		    (struct health_problem){.id       = p->id,
					    .severity = MIN(p->severity, (uint32_t)HEALTH_ERROR),
					    .summary  = p->summary,
					    .hosts    = p->hosts,
					    .ranks    = p->ranks,
					    .pool     = p->pool,
					    .fix      = p->fix,
					    .advice   = p->advice,
					    .cause    = p->cause < n ? p->cause : HEALTH_NO_PROBLEM,
					    .similar_to = p->similar_to < n ? p->similar_to
									    : HEALTH_NO_PROBLEM});
	}
	if (r == 0 && report.problems.n > 0)
		r = ctl_export_report(&report, NULL, ret);
	vec_fini(&report.problems);
	return ctl_work_errno(w, r);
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
	struct ctl_work          *w       = arg;
	const Admin__ReserveReq  *granted = w->decision->granted;
	const Admin__Reservation *failed  = NULL;

	for (size_t i = 0; i < granted->n_addresses; i++) {
		const Admin__Reservation *r = ctl_find_reservation(list, granted->addresses[i]);

		if (r != NULL && r->drive) {
			ctl_show_reservation(w->c, r);
			return 1;
		}
	}
	for (size_t i = 0; i < granted->n_addresses; i++) {
		const Admin__Reservation *r = ctl_find_reservation(list, granted->addresses[i]);

		if (r != NULL && !str_empty(r->note))
			ctl_work_warn(w, "Note: %s", r->note);
		if (is_gone(r) && (r != NULL || granted->kind != ADMIN__RESERVATION__KIND__REMOVAL))
			return ctl_error_set(w->e, -ECANCELED,
					     "the maintenance of %s has ended meanwhile; " MARK_FIX
					     "find out why: " CMD("dmg system events"),
					     granted->addresses[i]);
		if (r != NULL && !str_empty(r->error) &&
		    (failed == NULL || !reservation_is_ending(r)))
			failed = r;
	}
	if (failed == NULL)
		return 0;
	return ctl_error_set(w->e, reservation_is_ending(failed) ? -EBUSY : -EREMOTEIO, "%s",
			     failed->error);
}

static void
advise_on_failed_stop(struct ctl_work *w)
{
	_cleanup_(freep) char *advice = str_format(
	    "repeat the command, or undo it: " CMD("dmg system maintenance exit " HOST_ARG),
	    w->hosts);

	ctl_work_explain(w, "the hosts stay in maintenance", advice);
}

/* The leader's text advises --allow-unavailable by the same rule. */
static int
report_refusal(struct ctl_work *w, bool is_hold)
{
	int  r                = ctl_work_outcome(w) ?: ctl_work_errno(w, -EBADMSG);
	bool only_unavailable = is_hold && w->decision->n_reasons > 0;

	for (size_t i = 0; only_unavailable && i < w->decision->n_reasons; i++) {
		const Admin__StopReason *p      = w->decision->reasons[i];
		struct health_problem    reason = {.id = p->id, .hosts = p->hosts};

		only_unavailable =
		    health_reason_override(HEALTH_FOR_HOLD, &reason) == HEALTH_OVERRIDE_UNAVAILABLE;
	}
	if (only_unavailable)
		ctl_error_advise(w->e, ADVICE(ENTER_MAINTENANCE, .hosts = w->hosts));
	return r;
}

static int
take_out(struct ctl_work *w, const struct daosctl_maintenance_req *req,
	 Admin__Reservation__Kind kind, unsigned flags, struct daosctl_health_report *ret_reasons)
{
	bool is_hold = kind == ADMIN__RESERVATION__KIND__MAINTENANCE && !req->drain &&
		       (flags & DAOSCTL_DEGRADE) == 0;
	int r = submit(w, req, kind, flags);

	if (r == 0 && w->decision->granted == NULL)
		return export_reasons(w, ret_reasons) ?: report_refusal(w, is_hold);
	if (w->c->is_dry_run) {
		if (r == 0)
			ctl_work_report_notes(w, false);
		return r ?: export_reasons(w, ret_reasons);
	}
	if (r == 0)
		r = ctl_work_outcome(w);
	if (r == 0)
		r = ctl_work_watch(w, watch_hosts, w);
	if (r != 0 && r != -ECANCELED && r != -EBUSY && w->decision != NULL)
		advise_on_failed_stop(w);
	return r ?: export_reasons(w, ret_reasons);
}

static int
begin(struct ctl_work *w, const struct daosctl_maintenance_req *req,
      struct daosctl_health_report *ret_reasons)
{
	*ret_reasons = (struct daosctl_health_report){0};
	w->on_step   = req->on_step;
	w->arg       = req->arg;
	return ctl_work_begin(w, req->hosts != NULL ? req->hosts : "", false);
}

int
daosctl_maintenance_enter_with(struct daosctl *c, const struct daosctl_maintenance_req *req,
			       unsigned flags, struct daosctl_health_report *ret_reasons,
			       struct daosctl_error *e)
{
	_cleanup_(ctl_work_fini) struct ctl_work w = {.c = c, .e = e};

	return begin(&w, req, ret_reasons)
		   ?: take_out(&w, req, ADMIN__RESERVATION__KIND__MAINTENANCE, flags, ret_reasons);
}

int
daosctl_maintenance_enter(struct daosctl *c, const struct daosctl_maintenance_req *req,
			  struct daosctl_health_report *ret_reasons, struct daosctl_error *e)
{
	return daosctl_maintenance_enter_with(c, req, 0, ret_reasons, e);
}

static int
check_only(struct ctl_work *w, const struct daosctl_maintenance_req *req,
	   Admin__Reservation__Kind kind, unsigned flags, struct daosctl_health_report *ret_reasons)
{
	int r = begin(w, req, ret_reasons);

	if (r != 0)
		return r;
	ctl_dry_run_begin(w->c);
	r = take_out(w, req, kind, flags, ret_reasons);
	(void)ctl_dry_run_end(w->c, r); /* a leader without the dry run has judged nothing */
	return r;
}

int
ctl_maintenance_check(struct daosctl *c, const struct daosctl_maintenance_req *req, unsigned flags,
		      struct daosctl_health_report *ret_reasons, struct daosctl_error *e)
{
	_cleanup_(ctl_work_fini) struct ctl_work w = {.c = c, .e = e};

	return check_only(&w, req, ADMIN__RESERVATION__KIND__MAINTENANCE, flags, ret_reasons);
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

/* Whether a host that stays may have a removed one in its mgmt_svc_replicas. */
static bool
may_list_removed_hosts(const struct ctl_work *w)
{
	for (size_t i = 0; i < w->facts->n_hosts; i++) {
		const Health__HostFacts *host = w->facts->hosts[i]->facts;

		if (w->chosen[i])
			continue;
		if (host == NULL || host->n_configured_replicas == 0)
			return true;
		for (size_t k = 0; k < host->n_configured_replicas; k++)
			vec_foreach (&w->addresses, address)
				if (str_eq(*address, host->configured_replicas[k]))
					return true;
	}
	return false;
}

static void
advise_on_replicas(struct ctl_work *w, size_t voters)
{
	if (voters == 1)
		ctl_work_warn(
		    w, "One replica remains, and management stops with it: add two with " CMD_NAME(
			   "dmg system replica add") ". mgmt_svc_replicas and access_points "
						     "can stay as they are until then");
	else if (voters % 2 != 0 && !may_list_removed_hosts(w))
		ctl_work_warn(w, "Check that no client has these hosts in access_points");
	else if (voters % 2 != 0)
		ctl_work_warn(
		    w, "Update mgmt_svc_replicas on all servers, and access_points on all clients");
	else if (voters > 0)
		ctl_work_warn(
		    w,
		    "%zu replicas remain, and the quorum is lost if %zu of them fail%s: add one "
		    "with " CMD_NAME(
			"dmg system replica add") ". Until then leave mgmt_svc_replicas as it is: "
						  "it needs an odd number of hosts",
		    voters, voters / 2, voters == 2 ? "s" : "");
}

static bool
are_ranks_gone(const struct ctl_work *w)
{
	for (size_t i = 0; i < w->facts->n_ranks; i++)
		if (rank_set_has(&w->ranks, w->facts->ranks[i]->rank))
			return false;
	return true;
}

/* Each host has its own work, so the failure of a removal can leave some of them removed. */
static void
report_removed(struct ctl_work *w)
{
	struct daosctl_error *e = w->e, ignored;
	bool                  is_known;

	w->e     = &ignored;
	is_known = ctl_work_poll(w, false) == 0 && w->facts->has_database;
	w->e     = e;
	vec_foreach (&w->addresses, address) {
		bool is_member = !is_known;

		for (size_t i = 0; is_known && i < w->facts->n_ranks; i++)
			is_member |=
			    str_eq(w->facts->hosts[w->facts->ranks[i]->host]->address, *address);
		if (!is_member)
			ctl_work_warn(w, "%s has no rank in the system any more", *address);
	}
}

static int
remove_ranks(struct ctl_work *w, const struct daosctl_maintenance_req *req,
	     struct daosctl_health_report *ret_reasons)
{
	int r = take_out(w, req, ADMIN__RESERVATION__KIND__REMOVAL, 0, ret_reasons);

	/* The leader no longer knows the hosts that an earlier request has removed. */
	if (r != 0 && (w->was_repeated || w->joins_removal) && !rank_set_empty(&w->ranks) &&
	    ctl_work_poll(w, false) == 0 && w->facts->has_database && are_ranks_gone(w))
		return 0;
	if (r == 0)
		r = ctl_work_poll(w, false);
	/* A reservation is also gone when another administrator has ended it. */
	if (r == 0 && !are_ranks_gone(w))
		r = ctl_error_set(w->e, -ECANCELED,
				  "the removal was ended by another command; " MARK_FIX
				  "find out why: " CMD("dmg system events"));
	if ((r == -ECANCELED || r == -EBUSY || r == -EREMOTEIO) && w->list != NULL)
		report_removed(w);
	return r;
}

int
daosctl_system_remove(struct daosctl *c, const struct daosctl_maintenance_req *req,
		      struct daosctl_health_report *ret_reasons, struct daosctl_error *e)
{
	_cleanup_(ctl_work_fini) struct ctl_work w      = {.c = c, .e = e, .follows_removal = true};
	int                                      r      = begin(&w, req, ret_reasons);
	size_t                                   voters = r == 0 ? count_remaining_voters(&w) : 0;

	if (r == 0)
		r = remove_ranks(&w, req, ret_reasons);
	if (r == 0)
		r = remove_replicas_without_ranks(&w, false)
			?: remove_replicas_without_ranks(&w, true);
	if (r == 0)
		advise_on_replicas(&w, voters);
	return r;
}

static void
describe_removal(struct ctl_work *w)
{
	_cleanup_(strbuf_fini) struct strbuf pools = STRBUF_INIT;
	size_t                               n     = health_name_pools(w->facts, &w->ranks, &pools);
	size_t                               voters = count_remaining_voters(w);
	const char                          *ranks  = ctl_work_ranks_text(w, &w->ranks) ?: "?";

	if (n > 0)
		ctl_work_say(w, "Would drain pool%s %s", n == 1 ? "" : "s", strbuf_str(&pools));
	if (!rank_set_empty(&w->ranks))
		ctl_work_say(w, "Would stop and remove ranks %s", ranks);
	for (size_t i = 0; i < w->decision->n_notes; i++)
		if (str_starts(w->decision->notes[i], HEALTH_STEP_NOTE))
			ctl_work_say(w, "%s", w->decision->notes[i]);
	for (size_t i = 0; i < w->facts->n_hosts; i++)
		if (w->chosen[i] && w->facts->hosts[i]->role != HEALTH__HOST__ROLE__MEMBER)
			ctl_work_say(w, "Would remove the replica %s", w->facts->hosts[i]->address);
	if (voters > 0 && voters % 2 == 0)
		ctl_work_warn(
		    w, "%zu replicas would remain, and the quorum is lost if %zu of them fail%s",
		    voters, voters / 2, voters == 2 ? "s" : "");
}

int
ctl_removal_check(struct daosctl *c, const struct daosctl_maintenance_req *req,
		  struct daosctl_health_report *ret_reasons, struct daosctl_error *e)
{
	_cleanup_(ctl_work_fini) struct ctl_work w = {.c = c, .e = e, .follows_removal = true};
	int r = check_only(&w, req, ADMIN__RESERVATION__KIND__REMOVAL, 0, ret_reasons)
		    ?: ctl_work_poll(&w, false);

	if (r == 0)
		describe_removal(&w);
	return r;
}
