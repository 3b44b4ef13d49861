/*
 * EnterMaintenance and ExitMaintenance: what the leader does around a change of the reservations.
 * Nothing of that is stored. The client repeats the request on the next leader.
 */
#include <stdio.h>

#include "health/rank_sets.h"
#include "maintenance/admission.h"
#include "rpc/message.h"
#include "server/availability/availability_private.h"
#include "server/eventlog/eventlog.h"
#include "server/health/health.h"
#include "server/pools/pool_erasure.h"
#include "server/pools/pools.h"
#include "server/releases/releases.h"

struct op {
	struct srv_availability *s;
	struct rpc_call         *call;
	ProtobufCMessage        *req;      /* a copy */
	Admin__Decision         *decision; /* a copy; NULL: there is none yet */
	char                     next_leader[SYS_ADDR_SIZE];
	struct rank_set          ranks;     /* that an exit starts */
	struct rank_set          returning; /* that it reintegrates */
	struct sys_reservations  table;
	char                    *notice;
	Admin__ReleaseReq        release; /* of the hosts that are back; owns only its array */
	char                    *error;   /* why others are not */
};

static void
op_free(struct op *op)
{
	protobuf_c_message_free_unpacked(op->req, NULL);
	if (op->decision != NULL)
		admin__decision__free_unpacked(op->decision, NULL);
	rank_set_fini(&op->ranks);
	rank_set_fini(&op->returning);
	sys_reservations_fini(&op->table);
	free(op->notice);
	free(op->release.names);
	free(op->error);
	free(op);
}

/* Ends the call if it fails. */
static struct op *
op_new(struct srv_availability *s, struct rpc_call *call, const ProtobufCMessage *req)
{
	struct op *op = malloc(sizeof(*op));

	if (op != NULL)
		*op = (struct op){s, call, rpc_message_copy(req)};
	if (op != NULL && op->req != NULL)
		return op;
	free(op);
	srv_availability_finish(s, call, -ENOMEM, NULL);
	return NULL;
}

/* error is NULL for a success. */
static void
op_reply(struct op *op, const char *error)
{
	Admin__Decision resp = ADMIN__DECISION__INIT;

	if (op->decision != NULL)
		resp = *op->decision;
	if (op->notice != NULL) {
		resp.notes   = &op->notice;
		resp.n_notes = 1;
	}
	if (error != NULL) {
		resp.error        = TEXT(error);
		resp.error_number = EREMOTEIO;
	}
	rpc_call_reply(op->call, &resp.base);
	op_free(op);
}

static void
op_finish(int err, const struct fault *f, void *arg)
{
	struct op *op = arg;

	if (err == 0) {
		op_reply(op, NULL);
		return;
	}
	srv_availability_finish(op->s, op->call, err, f);
	op_free(op);
}

/* ---- enter ---- */

/* The hosts are reserved, so the client must not repeat the request on the next leader. */
static void
on_transferred(int err, const struct fault *f, void *arg)
{
	op_reply(arg, err == -EAGAIN        ? NULL
		      : f != NULL && f->set ? f->description
					    : strerror(-err));
}

static void
on_reserved(int err, const struct fault *f, void *arg)
{
	struct op *op = arg;

	if (err < 0 || op->next_leader[0] == '\0' || srv_availability_db(op->s) == NULL ||
	    srv_call_is_dry_run(op->call)) {
		op_finish(err, f, op);
		return;
	}
	srv_eventlog_note(
	    op->s->deps.eventlog, "replica_transfer", SRV_SEV_NOTICE,
	    "the leadership moves to %s, because the leader's host goes out of service",
	    op->next_leader);
	err = srv_db_transfer(op->s->deps.database, op->next_leader, on_transferred, op);
	if (err < 0)
		on_transferred(err, NULL, op);
}

static void
on_facts(const Health__SystemFacts *facts, void *arg)
{
	_cleanup_(health_admission_fini) struct health_admission a  = {0};
	struct op                                               *op = arg;
	int                                                      r =
            facts == NULL || srv_availability_db(op->s) == NULL || srv_call_is_abandoned(op->call)
								     ? -ECANCELED
								     : health_admit(facts, (const Admin__ReserveReq *)op->req, &a);

	if (r == 0) {
		op->decision = rpc_message_copy(&a.decision.base);
		r            = op->decision != NULL ? 0 : -ENOMEM;
	}
	if (r < 0 || a.decision.granted == NULL) {
		op_finish(r, NULL, op);
		return;
	}
	(void)snprintf(op->next_leader, sizeof(op->next_leader), "%s", a.next_leader ?: "");
	if (a.granted.n_addresses > 0)
		srv_store_reservation(op->s, op->call, &a.granted, on_reserved, op);
	else
		on_reserved(0, NULL, op);
}

/* Before any other stop the leader judges the pools again. A drain or a dry run has this verdict alone. */
static int
collect_facts(struct op *op)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	const Admin__ReserveReq                 *req   = (const Admin__ReserveReq *)op->req;
	const struct sys_db                     *db    = srv_availability_db(op->s);
	struct sys_members      ms    = db != NULL ? sys_db_members(db) : (struct sys_members){0};
	struct srv_health_scope scope = {
	    .ranks          = &ranks,
	    .is_preliminary = req->kind == ADMIN__RESERVATION__KIND__MAINTENANCE && !req->force &&
			      req->phase == ADMIN__RESERVATION__PHASE__DOWN &&
			      !srv_call_is_dry_run(op->call)};
	int r = 0;

	for (size_t i = 0; r == 0 && i < ms.n; i++)
		for (size_t k = 0; r == 0 && k < req->n_addresses; k++)
			if (str_eq(ms.v[i]->addr, req->addresses[k]))
				r = rank_set_add(&ranks, ms.v[i]->rank);
	return r ?: srv_health_collect(op->s->deps.health, scope, on_facts, op);
}

void
srv_enter_maintenance(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct op   *op = op_new(arg, call, req);
	struct fault f  = FAULT_INIT;
	int          r;

	if (op == NULL)
		return;
	r = avail_check_reserve((const Admin__ReserveReq *)req, &f) ?: collect_facts(op);
	if (r < 0)
		op_finish(r, &f, op);
}

/* ---- exit ---- */

static void
refuse_exit(struct op *op, int err, const struct fault *f)
{
	struct fault refusal = FAULT_INIT;

	if ((err == -EXDEV || err == -EPERM) && f != NULL) {
		refusal = *f;
		fault_wrap(&refusal, "the hosts stay in maintenance");
	}
	op_finish(err, &refusal, op);
}

static void
on_released(int err, const struct fault *f, void *arg)
{
	struct op *op = arg;

	if (err == 0 && op->error != NULL)
		op_reply(op, op->error);
	else
		op_finish(err, f, op);
}

static void
on_erasure_checked(int err, const struct fault *f, const char *notice, void *arg)
{
	struct op *op = arg;

	if (err < 0) {
		refuse_exit(op, err, f);
		return;
	}
	if (!str_empty(notice))
		op->notice = strdup(notice); /* the answer matters more */
	if (op->release.n_names == 0)
		on_released(0, NULL, op);
	else
		srv_store_release(op->s, &op->release, on_released, op);
}

/* The maintenance does not put back the ranks that a pool had wholly out before it. */
static int
omit_earlier_exclusions(const struct uuid *pool, struct rank_set *ranks, void *arg)
{
	_cleanup_(rank_set_fini) struct rank_set out = RANK_SET_INIT;
	const struct op                         *op  = arg;
	int                                      r   = 0;

	vec_foreach (&op->table.list, reserved)
		for (size_t i = 0; r == 0 && i < reserved->msg->n_disabled_before; i++) {
			const Admin__PoolRanks *row = reserved->msg->disabled_before[i];

			if (!str_eq(row->uuid, pool->s))
				continue;
			r = health_ranks_among(row->ranks, &reserved->ranks, &out);
			for (size_t k = 0; r == 0 && k < row->n_in_use; k++)
				r = rank_set_del(&out, row->in_use[k]->rank);
			r = r ?: health_ranks_remove(ranks, &out);
		}
	return r;
}

/* If a release is not known, the leader repeats each reintegration until it is. */
static void
on_releases_checked(int err, const struct fault *f, void *arg)
{
	struct op *op = arg;

	if (err == 0 || err == -EHOSTUNREACH)
		err = srv_pools_check_erasure(
		    op->s->deps.pools, &(struct srv_erasure){.step  = HEALTH_BY_MAINTENANCE_END,
							     .ranks = &op->returning,
							     .limit = omit_earlier_exclusions,
							     .cb    = on_erasure_checked,
							     .arg   = op});
	if (err < 0)
		refuse_exit(op, err, f);
}

/*
 * Chooses the hosts whose maintenance ends, each on its own, and the ranks that this reintegrates.
 * A rank that has started but not joined would not be reintegrated, so the client asks again.
 */
static int
choose_hosts(struct op *op, const struct sys_db *db, const struct rank_set *failed)
{
	const Admin__ReleaseReq *req     = (const Admin__ReleaseReq *)op->req;
	struct sys_members       members = sys_db_members(db);
	int                      r       = sys_reservations_read(db, &op->table);

	op->release         = *req;
	op->release.n_names = 0;
	op->release.names   = calloc(req->n_names + 1, sizeof(*req->names));
	if (op->release.names == NULL)
		return -ENOMEM;
	if (r == 0 && !req->force)
		r = health_ranks_remove(&op->ranks, failed)
			?: avail_ranks_run(&members, &op->ranks) ? 0
								 : -ESTALE;
	for (size_t i = 0; r == 0 && i < req->n_names; i++) {
		const struct sys_reservation *found =
		    sys_reservations_find(&op->table, req->names[i]);

		if (found == NULL || (!req->force && health_ranks_meet(&found->ranks, failed)))
			continue;
		op->release.names[op->release.n_names++] = req->names[i];
		if (!req->force && reservation_has_left_pools(found->msg))
			r = rank_set_merge(&op->returning, &found->ranks);
	}
	return r;
}

/*
 * Only a running engine shows its release for certain, so the checks follow the start. After a forced
 * end, each reintegration still passes both.
 */
static void
on_started(int err, const char *error, const struct rank_set *failed, void *arg)
{
	struct op           *op = arg;
	const struct sys_db *db = srv_availability_db(op->s);
	int                  r  = db == NULL || srv_lacks_leadership(err) ? -ECANCELED : 0;

	if (r == 0 && error != NULL && !((const Admin__ReleaseReq *)op->req)->force) {
		op->error = strdup(error);
		if (err < 0 || op->error == NULL) {
			op_reply(op, error);
			return;
		}
	}
	r = r ?: choose_hosts(op, db, failed);
	if (r == 0 && !rank_set_empty(&op->returning))
		r = srv_releases_check(srv_pools_releases(op->s->deps.pools),
				       (struct srv_move){.ranks = &op->returning},
				       on_releases_checked, op);
	if (r < 0 || rank_set_empty(&op->returning))
		on_erasure_checked(r, NULL, "", op);
}

static void
on_cancelled(int err, const struct fault *why, void *arg)
{
	_cleanup_(rank_set_fini) struct rank_set named = RANK_SET_INIT;
	struct op                               *op    = arg;
	const struct sys_db                     *db    = srv_availability_db(op->s);
	struct sys_members ms = db != NULL ? sys_db_members(db) : (struct sys_members){0};
	struct fault       f  = FAULT_INIT;
	int                r;

	if (err < 0 || db == NULL) {
		op_finish(err ?: -ECANCELED, why, op);
		return;
	}
	r = rank_set_parse(&named, ((const Admin__ReleaseReq *)op->req)->ranks, &f);
	for (size_t i = 0; r == 0 && i < ms.n; i++)
		if (rank_set_has(&named, ms.v[i]->rank) &&
		    ms.v[i]->state != SYS_MEMBER_ADMIN_EXCLUDED)
			r = rank_set_add(&op->ranks, ms.v[i]->rank);
	if (r == 0 && rank_set_empty(&op->ranks))
		on_started(0, NULL, &(struct rank_set){0}, op);
	else if (r == 0)
		r = srv_start_reserved(op->s, &op->ranks, on_started, op);
	if (r < 0)
		op_finish(r, &f, op);
}

/* The cancellation comes first, so that it holds whatever fails or takes long afterwards. */
void
srv_exit_maintenance(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct op *op = op_new(arg, call, msg);

	if (op == NULL)
		return;
	if (srv_availability_db(arg) == NULL)
		op_finish(-ECANCELED, NULL, op);
	else
		srv_store_cancellation(arg, (const Admin__ReleaseReq *)op->req, on_cancelled, op);
}
