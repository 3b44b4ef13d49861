/* Brings hosts back from maintenance, and lists the reservations. */
#include "control/maintenance/maintenance_exit.h"

#include "common/marks.h"
#include "control/maintenance/planned_work.h"
#include "health/default_class.h"
#include "health/fault_gate.h"
#include "health/pool_history.h"
#include "health/pool_usage.h"

#define BOOT_MS      60000 /* from a host that answers ssh to a server that listens */
#define BOOT_POLL_MS 1000

struct exit_work {
	struct ctl_work w;
	VEC(char *) names;
	VEC(char *) absent; /* the names of the hosts that stay in maintenance for now */
	VEC(const Admin__Reservation *) reserved; /* copies in w.memory */
	struct rank_set ranks;                    /* that are to run */
	struct rank_set admin_excluded;           /* excluded by an administrator */
	struct rank_set unreserved;               /* those of hosts that are not in maintenance */
	struct rank_set reserved_ranks;           /* those of them that this command starts */
	bool            has_work;                 /* the leader still works towards a stop */
};

static void
exit_work_fini(struct exit_work *x)
{
	vec_fini(&x->names);
	vec_fini(&x->absent);
	vec_fini(&x->reserved);
	rank_set_fini(&x->ranks);
	rank_set_fini(&x->unreserved);
	rank_set_fini(&x->admin_excluded);
	rank_set_fini(&x->reserved_ranks);
	ctl_work_fini(&x->w);
}

static int
add_reservation(struct exit_work *x, const Admin__Reservation *from, bool is_absent)
{
	struct ctl_collection into = {.memory = x->w.memory};
	Admin__Reservation   *copy = ctl_collection_copy(&into, &from->base);

	if (copy == NULL)
		return -ENOMEM;
	x->has_work |= copy->drive;
	if (is_absent)
		return vec_push(&x->absent, copy->name);
	return vec_push(&x->names, copy->name) ?: vec_push(&x->reserved, copy);
}

static int
refuse_absent(struct exit_work *x)
{
	return ctl_error_set(
	    x->w.e, -EHOSTUNREACH,
	    "%s does not answer and stays in maintenance%s%s; " MARK_FIX
	    "on that host, start the server: %s. If that runs, find the cause: %s. " MARK_OR
	    "With --force its ranks count as failed, which loses any data that has no other copy",
	    x->absent.v[0], x->absent.n > 1 ? ", like the other silent hosts" : "",
	    x->names.n > 0 ? ", while the hosts that answer return to service" : "",
	    CMD("systemctl start daos_server"), CMD("dmg system health --verbose"));
}

static int
find_reservations(struct exit_work *x, bool force)
{
	const Health__SystemFacts *facts = x->w.facts;
	int                        r     = 0;

	for (size_t i = 0; r == 0 && i < facts->n_hosts; i++) {
		const Admin__Reservation *reserved =
		    x->w.chosen[i] ? health_host_reservation(facts, i) : NULL;

		if (reserved == NULL)
			continue;
		r = add_reservation(x, reserved,
				    !force && facts->hosts[i]->contact ==
						  HEALTH__HOST__CONTACT__UNREACHABLE);
	}
	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++) {
		const Health__Rank *rank = facts->ranks[i];

		if (!x->w.chosen[rank->host])
			continue;
		if (str_eq(rank->state, "adminexcluded")) {
			r = rank_set_add(&x->admin_excluded, rank->rank);
			continue;
		}
		r = rank_set_add(&x->ranks, rank->rank);
		if (r == 0 && health_host_reservation(facts, rank->host) == NULL)
			r = rank_set_add(&x->unreserved, rank->rank);
		else if (r == 0 &&
			 facts->hosts[rank->host]->contact != HEALTH__HOST__CONTACT__UNREACHABLE)
			r = rank_set_add(&x->reserved_ranks, rank->rank);
	}
	return ctl_work_errno(&x->w, r);
}

/* Whether a rank with targets out has one out that was in use when the reservation was made. */
static int
has_lost_targets(const Admin__PoolRanks *before, const Health__PoolStatus *status, uint32_t rank)
{
	_cleanup_(rank_set_fini) struct rank_set out = RANK_SET_INIT, lost = RANK_SET_INIT;
	struct rank_range                        range  = {rank, rank};
	struct rank_set                          one    = {&range, 1, 1};
	const char                              *in_use = reservation_targets_before(before, rank);
	int                                      r;

	if (in_use == NULL) /* it was wholly in, or wholly out */
		return health_ranks_among(before != NULL ? before->ranks : "", &one, &out)
			   ?: rank_set_empty(&out);
	if (str_empty(in_use) || health_out_targets(status, rank, &out) < 0)
		return health_out_among(status, &one, &lost) ?: !rank_set_empty(&lost);
	r = health_ranks_among(in_use, &out, &lost);
	return r ?: !rank_set_empty(&lost);
}

/* The ranks that have left the pool since the reservation was made, wholly or in part. */
static int
add_departed_ranks(const struct exit_work *x, const Admin__Reservation *reserved,
		   const Health__Pool *pool, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set own = RANK_SET_INIT, ranks = RANK_SET_INIT;
	const Admin__PoolRanks *before = reservation_disabled_before(reserved, pool->uuid);
	int                     r      = health_ranks_among(reserved->ranks, &x->w.ranks, &own)
					     ?: health_ranks_among(pool->status->disabled_ranks, &own, &ranks);

	for (uint64_t rank = 0; r == 0 && rank_set_next(&ranks, &rank); rank++) {
		r = has_lost_targets(before, pool->status, (uint32_t)rank);
		if (r > 0)
			r = rank_set_add(ret, (uint32_t)rank);
	}
	return r;
}

static void
announce_start(struct exit_work *x)
{
	for (size_t i = 0; i < x->w.facts->n_hosts; i++)
		if (x->w.chosen[i] && health_host_reservation(x->w.facts, i) == NULL)
			ctl_work_warn(&x->w, "%s is not in maintenance",
				      x->w.facts->hosts[i]->address);
	if (!rank_set_empty(&x->admin_excluded))
		ctl_work_warn(&x->w,
			      "Ranks %s are not started: an administrator has excluded them; to "
			      "undo that, run " CMD_NAME("dmg system clear-exclude"),
			      ctl_work_ranks_text(&x->w, &x->admin_excluded));
	if (!rank_set_empty(&x->reserved_ranks))
		ctl_work_say(&x->w, "Starting ranks %s",
			     ctl_work_ranks_text(&x->w, &x->reserved_ranks));
}

/* The first host whose pools have excluded its ranks, and that has an engine without storage. */
static const char *
host_to_replace(const struct ctl_work *w)
{
	for (size_t i = 0; i < w->facts->n_hosts; i++) {
		const Health__HostFacts  *host = w->facts->hosts[i]->facts;
		const Admin__Reservation *r =
		    w->chosen[i] ? health_host_reservation(w->facts, i) : NULL;

		if (r == NULL || host == NULL || !reservation_has_left_pools(r))
			continue;
		for (size_t k = 0; k < host->n_engines; k++)
			if (host->engines[k]->state == HEALTH__ENGINE__STATE__UNFORMATTED)
				return w->facts->hosts[i]->address;
	}
	return NULL;
}

static void
advise_on_failed_start(struct ctl_work *w, size_t n_hosts)
{
	const char *host    = host_to_replace(w);
	const char *outcome = n_hosts > 1 ? "the hosts whose ranks do not start stay in maintenance"
					  : "the hosts stay in maintenance";

	if (host != NULL) {
		_cleanup_(freep) char *advice = str_format(
		    "check that the storage of %s is mounted. " MARK_OR
		    "If it is lost for good, as after the reboot of a host whose pools were only "
		    "on a ramdisk: " CMD_HARM(REPLACE_RANKS,
					      "dmg storage format --replace -l " HOST_ARG
					      " --wait") ". Then repeat the command",
		    host, host);

		ctl_error_advise(w->e, ADVICE(MOUNT_STORAGE, .hosts = host));
		ctl_error_advise(w->e, ADVICE(REPLACE_RANKS, .hosts = host));
		ctl_work_explain(w, outcome, advice);
	} else {
		ctl_work_explain(
		    w, outcome,
		    "to repair the ranks, see: " CMD(
			"dmg system health --verbose") ". Then repeat the command. " MARK_OR
						       "With --force the ranks count as failed, "
						       "which loses any data that has no other "
						       "copy");
	}
}

/* The pools wait for those ranks too, and this command does not start them. */
static int
note_awaited_ranks(struct exit_work *x)
{
	_cleanup_(rank_set_fini) struct rank_set awaited = RANK_SET_INIT, down = RANK_SET_INIT;
	const Health__SystemFacts               *facts = x->w.facts;
	int                                      r     = 0;

	for (size_t i = 0; r == 0 && i < facts->n_reservations; i++)
		if (reservation_is_power_on(facts->reservations[i]))
			r = rank_set_parse(&awaited, facts->reservations[i]->ranks, NULL);
	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++) {
		const Health__Rank *rank = facts->ranks[i];

		if (!x->w.chosen[rank->host] && rank_set_has(&awaited, rank->rank) &&
		    str_eq(rank->state, "stopped"))
			r = rank_set_add(&down, rank->rank);
	}
	if (r == 0 && !rank_set_empty(&down))
		ctl_work_warn(&x->w,
			      "The system was stopped: the pools of ranks %s lack them "
			      "until you run " CMD_NAME("dmg system start"),
			      ctl_work_ranks_text(&x->w, &down));
	return ctl_work_errno(&x->w, r);
}

static int
submit(struct exit_work *x, bool force)
{
	Admin__ReleaseReq req = ADMIN__RELEASE_REQ__INIT;
	int               r;

	req.force       = force;
	req.names       = x->names.v;
	req.n_names     = x->names.n;
	req.cancelled   = x->absent.v;
	req.n_cancelled = x->absent.n;
	req.ranks       = ctl_readonly(ctl_work_ranks_text(&x->w, &x->reserved_ranks));
	r               = ctl_work_errno(&x->w, ctl_arena_error(x->w.memory))
			      ?: ctl_work_submit(&x->w, "ExitMaintenance", &req.base);
	if (r == 0)
		r = ctl_work_outcome(&x->w);
	if (r != 0 && x->w.decision != NULL)
		advise_on_failed_start(&x->w, x->names.n);
	return r;
}

/*
 * Cancels the work for all hosts, and starts the ranks of those that answer. Their maintenance lasts
 * until the others have had their time, so that the pools take all back in one rebuild.
 */
static int
prepare(struct exit_work *x)
{
	struct daosctl_error *e = x->w.e, reported_later;
	int                   r = 0;

	vec_foreach (&x->names, name)
		r = r ?: ctl_work_errno(&x->w, vec_push(&x->absent, *name));
	x->names.n = 0;
	x->w.e     = &reported_later;
	if (r == 0)
		(void)submit(x, false);
	x->w.e = e;
	return r;
}

/* The hosts may still be booting, and one of them may have the only replica. */
static int
begin_after_boot(struct exit_work *x, const char *hosts)
{
	const struct exit_work blank  = *x;
	struct daosctl        *c      = x->w.c;
	uint64_t               end_ms = 0;

	for (bool is_prepared = false;;) {
		int r = ctl_work_begin(&x->w, hosts, false) ?: find_reservations(x, false);

		if (r != 0 ? r != -EHOSTUNREACH : x->absent.n == 0)
			return r;
		if (end_ms == 0) {
			end_ms =
			    loop_now_ms(c->loop) + MIN(c->timeout_ms ?: BOOT_MS, (uint64_t)BOOT_MS);
			ctl_work_say(&x->w, "Waiting for daos_server on %s", hosts);
		}
		if (loop_now_ms(c->loop) >= end_ms)
			return r;
		if (r == 0 && !is_prepared && (x->has_work || x->names.n > 0)) {
			r           = prepare(x);
			is_prepared = true;
			if (r != 0)
				return r;
		}
		(void)ctl_run_for(c, BOOT_POLL_MS, &(bool){false});
		exit_work_fini(x);
		*x = blank;
	}
}

static int
release(struct exit_work *x, bool force)
{
	int r = x->names.n > 0 || x->has_work ? submit(x, force) : 0;

	if (r == 0 && x->absent.n > 0)
		return refuse_absent(x);
	vec_foreach (&x->reserved, reserved)
		if (r == 0 && !force && (reservation_is_drain(*reserved) || (*reserved)->degrade) &&
		    !str_empty((*reserved)->ranks))
			ctl_work_say(&x->w, "Reintegrating ranks %s", (*reserved)->ranks);
	return r ?: ctl_work_await_release(&x->w, x->names.v, x->names.n);
}

/* Their reservation may have expired, and then no command has started them. */
static int
check_unreserved_run(struct exit_work *x)
{
	const Health__SystemFacts *facts = x->w.facts;

	for (size_t i = 0; i < facts->n_ranks; i++) {
		const Health__Rank *rank = facts->ranks[i];

		if (rank_set_has(&x->unreserved, rank->rank) && !str_eq(rank->state, "joined"))
			return ctl_error_set(
			    x->w.e, -ENOENT,
			    "%s is not in maintenance, and rank %u does not run; " MARK_FIX
			    "find the cause: " CMD("dmg system health"),
			    facts->hosts[rank->host]->address, rank->rank);
	}
	return 0;
}

static int
remove_ranks(struct exit_work *x, const char *text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	return ctl_work_errno(&x->w, rank_set_parse(&ranks, text, NULL)
					 ?: health_ranks_remove(&x->ranks, &ranks)
					 ?: health_ranks_remove(&x->w.ranks, &ranks));
}

/* The last step of a removal cannot be cancelled once it has begun. */
static int
check_still_members(struct exit_work *x, struct ctl_exit_result *result)
{
	int r = 0;

	vec_foreach (&x->reserved, reserved) {
		const Health__SystemFacts *facts;
		bool                       is_member = str_empty((*reserved)->ranks);

		if (r != 0 || (*reserved)->kind != ADMIN__RESERVATION__KIND__REMOVAL)
			continue;
		r     = ctl_work_poll(&x->w, false);
		facts = x->w.facts;
		for (size_t i = 0; r == 0 && i < facts->n_ranks; i++)
			is_member |=
			    str_eq(facts->hosts[facts->ranks[i]->host]->address, (*reserved)->name);
		if (r != 0 || is_member)
			continue;
		ctl_work_warn(&x->w,
			      "The removal of %s had finished; only a forced format adds it again",
			      (*reserved)->name);
		result->has_removed = true;
		r                   = remove_ranks(x, (*reserved)->ranks);
	}
	return r;
}

/* Without a reservation, only a drain by command says that the pool lacks a rank on purpose. */
static int
add_lost_ranks(const struct exit_work *x, const Health__Pool *pool, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT, drained = RANK_SET_INIT;
	int r = health_ranks_among(pool->status->disabled_ranks, &x->unreserved, &ranks);

	if (r == 0 && pool->history != NULL)
		r = health_history_drained_by_command(pool->history, &drained);
	for (uint64_t rank = 0; r == 0 && rank_set_next(&ranks, &rank); rank++)
		if (!rank_set_has(&drained, (uint32_t)rank))
			r = rank_set_add(ret, (uint32_t)rank);
	return r;
}

static const char *
why_left_out(const struct ctl_work *w, const Health__Pool *pool, const struct rank_set *ranks)
{
	if (pool->status == NULL || !rank_set_has(ranks, pool->status->leader) ||
	    health_return_verdict(w->facts, pool, pool->status->leader) == HEALTH_GATE_GO)
		return "";
	return ", and cannot take its leader back, whose uncorrected engine would skip objects";
}

/* A pool that has excluded a rank and rebuilt looks whole, but data with one copy is gone. */
static int
check_still_in_pools(struct exit_work *x)
{
	struct ctl_work *w = &x->w;
	int              r = 0;

	for (size_t i = 0; r == 0 && i < w->facts->n_pools; i++) {
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
		const Health__Pool                      *pool  = w->facts->pools[i];

		/* Nothing has waited for the pools of the ranks that an administrator has excluded. */
		if (pool->status == NULL && !rank_set_empty(&x->admin_excluded) &&
		    !str_eq(pool->state, "Destroying") && !pool->in_progress)
			return ctl_error_set(
			    w->e, -EREMOTEIO,
			    "pool %s does not answer, and may need ranks %s; " MARK_FIX
			    "find the cause: " CMD("dmg system health"),
			    str_empty(pool->label) ? pool->uuid : pool->label,
			    ctl_work_ranks_text(w, &x->admin_excluded));
		/* The pool is about to exclude those. */
		if (pool->status != NULL)
			r = ctl_work_errno(
			    w, health_used_among(pool->status, &x->admin_excluded, &ranks));
		if (r == 0 && pool->status != NULL)
			r = ctl_work_errno(w, add_lost_ranks(x, pool, &ranks));
		vec_foreach (&x->reserved, reserved)
			if (r == 0 && pool->status != NULL)
				r = ctl_work_errno(w,
						   add_departed_ranks(x, *reserved, pool, &ranks));
		if (r == 0 && !rank_set_empty(&ranks))
			r = ctl_error_set(w->e, -EREMOTEIO,
					  "pool %s has excluded ranks %s%s; " MARK_FIX
					  "find the cause: " CMD("dmg system health"),
					  str_empty(pool->label) ? pool->uuid : pool->label,
					  ctl_work_ranks_text(w, &ranks),
					  why_left_out(w, pool, &ranks));
	}
	return r;
}

/* Such a pool has rebuilt their data, so it is whole without them. */
static int
note_earlier_exclusions(struct exit_work *x)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < x->w.facts->n_pools; i++) {
		_cleanup_(rank_set_fini) struct rank_set ranks   = RANK_SET_INIT,
							 drained = RANK_SET_INIT;
		const Health__Pool *pool                         = x->w.facts->pools[i];

		if (pool->status != NULL)
			r = health_ranks_among(pool->status->disabled_ranks, &x->ranks, &ranks);
		if (r == 0 && pool->history != NULL)
			r = health_history_drained_by_command(pool->history, &drained);
		if (r != 0 || rank_set_empty(&ranks))
			continue;
		if (health_ranks_within(&ranks, &drained))
			ctl_work_warn(&x->w,
				      "Ranks %s stay out of pool %s, because a command has drained "
				      "them; " CMD_NAME("dmg pool reintegrate") " takes them back",
				      ctl_work_ranks_text(&x->w, &ranks),
				      str_empty(pool->label) ? pool->uuid : pool->label);
		else
			ctl_work_warn(&x->w,
				      "Pool %s had excluded targets of ranks %s before the "
				      "maintenance; " CMD_NAME(
					  "dmg system health") " says how to reintegrate them",
				      str_empty(pool->label) ? pool->uuid : pool->label,
				      ctl_work_ranks_text(&x->w, &ranks));
	}
	return ctl_work_errno(&x->w, r);
}

static void
warn_of_wrong_blocks(struct ctl_work *w)
{
	for (size_t i = 0; i < w->facts->n_pools; i++) {
		const Health__Pool *pool = w->facts->pools[i];

		if (pool->history != NULL && pool->history->wrong_blocks != NULL)
			ctl_work_warn(w,
				      "Pool %s may have wrong blocks, because uncorrected engines "
				      "moved data that clients overwrote; " CMD_NAME(
					  "dmg system health") " names the check",
				      str_empty(pool->label) ? pool->uuid : pool->label);
	}
}

int
ctl_maintenance_exit(struct daosctl *c, const struct daosctl_maintenance_req *req,
		     struct ctl_exit_result *ret, struct daosctl_error *e)
{
	_cleanup_(exit_work_fini) struct exit_work x = {
	    .w = {
		.c = c, .e = e, .on_step = req->on_step, .arg = req->arg, .follows_removal = true}};
	const char *hosts = req->hosts ?: "";
	int r = req->force ? ctl_work_begin(&x.w, hosts, false) ?: find_reservations(&x, true)
			   : begin_after_boot(&x, hosts);

	if (r == 0)
		r = note_awaited_ranks(&x);
	if (r != 0)
		return r;
	*ret = (struct ctl_exit_result){.has_excluded = !rank_set_empty(&x.admin_excluded)};
	announce_start(&x);
	r = release(&x, req->force);
	if (r == 0 && !req->force)
		r = check_unreserved_run(&x);
	if (r != 0 || req->force)
		return r;
	r = check_still_members(&x, ret)
?: ctl_work_await(&x.w, &x.ranks, HEALTH_GOAL_WHOLE) ?: check_still_in_pools(&x);
	if (r != 0)
		ctl_work_explain(
		    &x.w, "the maintenance has ended, but the pools have not recovered", NULL);
	else
		warn_of_wrong_blocks(&x.w);
	ret->has_redundancy = r == 0 && health_pools_have_redundancy(x.w.facts);
	return r ?: note_earlier_exclusions(&x);
}

int
daosctl_maintenance_exit(struct daosctl *c, const struct daosctl_maintenance_req *req,
			 struct daosctl_error *e)
{
	struct ctl_exit_result unused;

	return ctl_maintenance_exit(c, req, &unused, e);
}

/* ---- list ---- */

static const char *
name_of(const char *const *names, size_t n, unsigned value)
{
	return value < n ? names[value] : "unknown";
}

const char *
ctl_reservation_kind(const Admin__Reservation *r)
{
	static const char *const kinds[] = {"maintenance", "removal", "restart", "power_on",
					    "rolling_restart"};

	return name_of(kinds, ARRAY_SIZE(kinds), r->kind);
}

const char *
ctl_reservation_state(const Admin__Reservation *r)
{
	static const char *const phases[] = {"reserved", "draining", "drained", "ending"};

	if (reservation_is_overdue(r))
		return "overdue";
	return reservation_is_degraded(r) ? "degraded"
					  : name_of(phases, ARRAY_SIZE(phases), r->phase);
}

static int
take_reservations(const ProtobufCMessage *msg, void *arg)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	const Admin__ReservationsResp               *resp   = (const Admin__ReservationsResp *)msg;
	struct daosctl_reservation                  *rows;

	if (ctl_arena_new(&memory) < 0)
		return -ENOMEM;
	rows = ctl_arena_alloc(memory, resp->n_reservations + 1, sizeof(*rows));
	for (size_t i = 0; rows != NULL && i < resp->n_reservations; i++) {
		const Admin__Reservation *r = resp->reservations[i];

		rows[i] = (struct daosctl_reservation){
		    .host     = ctl_arena_text(memory, reservation_is_for_host(r) ? r->name : ""),
		    .kind     = ctl_reservation_kind(r),
		    .state    = ctl_reservation_state(r),
		    .ranks    = ctl_arena_text(memory, r->ranks),
		    .owner    = ctl_arena_text(memory, r->owner),
		    .reason   = ctl_arena_text(memory, r->reason),
		    .begin_ms = r->begin_ms,
		    .end_ms   = reservation_is_plan(r) ? 0 : r->end_ms};
	}
	if (ctl_arena_error(memory) != 0)
		return -ENOMEM;
	*(struct daosctl_reservations *)arg =
	    (struct daosctl_reservations){rows, resp->n_reservations, TAKE_PTR(memory)};
	return 0;
}

int
daosctl_maintenance_list(struct daosctl *c, struct daosctl_reservations *ret,
			 struct daosctl_error *e)
{
	Admin__ListReservationsReq req = ADMIN__LIST_RESERVATIONS_REQ__INIT;

	return ctl_maintenance_call(c, "ListReservations", &req.base, take_reservations, ret, e);
}

void
daosctl_reservations_fini(struct daosctl_reservations *r)
{
	ctl_arena_free(r->memory);
	*r = (struct daosctl_reservations){0};
}
