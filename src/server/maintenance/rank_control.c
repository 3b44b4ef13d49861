/*
 * Stops and starts the ranks of reservations. Engines are killed, as by dmg system stop. Upstream's
 * engine closes its containers on SIGINT while it still takes requests, and those then fail with
 * DER_NO_HDL. Clients repeat requests to an engine that is gone.
 */
#include "common/str.h"
#include "control/fanout.h"
#include "server/group/group.h"
#include "server/maintenance/maintenance_private.h"
#include "server/mgmt/rank_results.h"

#define STOP_MS  30000
#define START_MS 180000

#define MAY_RUN                                                                                    \
	(SYS_MEMBERS_AVAILABLE | SYS_MEMBER_STARTING | SYS_MEMBER_STOPPING |                       \
	 SYS_MEMBER_CHECKER_STARTED)

enum step { STEP_STOP, STEP_START };

struct control {
	struct srv_maintenance *s;
	struct rank_set         ranks;
	enum step               step;
	bool                    restart;
	struct srv_rank_results results;
	struct fault            fault; /* of the step's first rank that failed */
	sys_done_cb             cb;
	void                   *arg;
};

static void run_step(struct control *c, enum step step);

static void
finish(struct control *c, int err, const struct fault *f)
{
	c->cb(err, f, c->arg);
	srv_rank_results_fini(&c->results);
	rank_set_fini(&c->ranks);
	free(c);
}

static void
on_recorded(int err, const struct fault *f, void *arg)
{
	struct control *c = arg;

	if (err < 0) {
		finish(c, err, f);
	} else if (c->fault.set) {
		finish(c, -EIO, &c->fault);
	} else if (c->step != STEP_START && c->restart) {
		run_step(c, STEP_START);
	} else {
		finish(c, 0, NULL);
	}
}

static void
on_results(const struct ctl_rank_result *results, size_t n, void *arg)
{
	struct control *c  = arg;
	struct sys_db  *db = srv_db_get(c->s->deps.database);
	int             r  = db != NULL ? 0 : -ECANCELED;

	for (size_t i = 0; r == 0 && i < n; i++) {
		if (results[i].errored && !c->fault.set)
			(void)fault_plain(&c->fault, -EIO, "rank %u at %s did not %s: %s",
					  results[i].rank, results[i].addr,
					  c->step == STEP_START ? "start" : "stop", results[i].msg);
		r = srv_rank_results_add(&c->results, &results[i]);
	}
	if (r == 0)
		r = srv_rank_results_store(&c->results, db, false, on_recorded, c);
	if (r < 0)
		finish(c, r, NULL);
}

static int
send_step(struct control *c, const struct sys_db *db)
{
	static const uint64_t                    limits_ms[] = {STOP_MS, START_MS};
	_cleanup_(freep) struct ctl_rank_target *targets =
	    calloc(rank_set_count(&c->ranks) + 1, sizeof(*targets));
	unsigned states = c->step == STEP_START ? ~(unsigned)SYS_MEMBER_ADMIN_EXCLUDED : MAY_RUN;
	struct ctl_ranks_opts opts = {.op =
					  c->step == STEP_START ? CTL_RANKS_START : CTL_RANKS_STOP,
				      .targets     = targets,
				      .force       = true,
				      .deadline_ms = limits_ms[c->step],
				      .on_done     = on_results,
				      .arg         = c};

	if (targets == NULL)
		return -ENOMEM;
	for (uint64_t rank = 0; rank_set_next(&c->ranks, &rank); rank++) {
		const struct sys_member *m = sys_db_member(db, (uint32_t)rank);

		if (m != NULL && (m->state & states) != 0)
			targets[opts.n_targets++] = (struct ctl_rank_target){m->rank, m->addr};
	}
	if (opts.n_targets == 0) /* an empty change keeps the callback asynchronous */
		return srv_rank_results_store(&c->results, srv_db_get(c->s->deps.database), false,
					      on_recorded, c);
	return ctl_ranks_start(c->s->deps.client, &opts, NULL);
}

static void
run_step(struct control *c, enum step step)
{
	struct sys_db *db = srv_maintenance_db(c->s);
	int            r;

	c->step  = step;
	c->fault = (struct fault)FAULT_INIT;
	srv_rank_results_clear(&c->results);
	r = db != NULL ? send_step(c, db) : -ECANCELED;
	if (r < 0)
		finish(c, r, NULL);
}

/* If it returns 0, cb runs, perhaps inside this call. */
static int
begin(struct control from, const struct rank_set *ranks)
{
	struct control *c = malloc(sizeof(*c));

	if (c == NULL)
		return -ENOMEM;
	*c = from;
	if (rank_set_copy(&c->ranks, ranks) < 0) {
		free(c);
		return -ENOMEM;
	}
	run_step(c, from.step);
	return 0;
}

int
srv_maintenance_start(struct srv_maintenance *s, const struct rank_set *ranks, sys_done_cb cb,
		      void *arg)
{
	return begin((struct control){.s = s, .step = STEP_START, .cb = cb, .arg = arg}, ranks);
}

/* ---- StopReserved ---- */

struct request {
	struct srv_maintenance *s;
	struct rpc_call        *call;
	struct rank_set         ranks;
	bool                    drained;
};

static void
on_stopped(int err, const struct fault *f, void *arg)
{
	struct request *q = arg;

	for (uint64_t rank = 0; rank_set_next(&q->ranks, &rank); rank++)
		if (rank_set_del(&q->s->changing, (uint32_t)rank) < 0)
			rank_set_fini(&q->s->changing);
	if (q->drained && srv_maintenance_db(q->s) != NULL)
		srv_group_update(q->s->deps.group, true); /* they leave the engines' group */
	srv_maintenance_finish(q->s, q->call, err, f);
	rank_set_fini(&q->ranks);
	free(q);
}

/* A repeated restart leaves out the ranks that are already back. */
static int
add_ranks(struct request *q, const struct sys_reservation *reserved, bool restart)
{
	const struct sys_db *db = srv_db_get(q->s->deps.database);
	int                  r  = 0;

	q->drained |= reserved->msg->phase == ADMIN__RESERVATION__PHASE__DRAINED;
	for (uint64_t rank = 0; r == 0 && rank_set_next(&reserved->ranks, &rank); rank++) {
		const struct sys_member *m = sys_db_member(db, (uint32_t)rank);

		if (rank_set_has(&q->s->changing, (uint32_t)rank))
			return -EBUSY;
		if (m != NULL && (!restart || sys_reservation_protects(reserved, m)))
			r = rank_set_add(&q->ranks, m->rank);
	}
	return r;
}

static int
select_ranks(struct request *q, const Admin__StopReservedReq *req, struct fault *f)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int r = sys_reservations_read(srv_db_get(q->s->deps.database), &table);

	for (size_t i = 0; r == 0 && i < req->n_names; i++) {
		const struct sys_reservation *reserved =
		    sys_reservations_find(&table, req->names[i]);

		if (reserved != NULL && reserved->msg->kind <= ADMIN__RESERVATION__KIND__RESTART &&
		    (reserved->msg->phase == ADMIN__RESERVATION__PHASE__DOWN ||
		     reserved->msg->phase == ADMIN__RESERVATION__PHASE__DRAINED))
			r = add_ranks(q, reserved, req->restart);
		else if (!req->restart)
			r = fault_plain(f, -ENOENT,
					"%.64s is not reserved, so its ranks keep running",
					req->names[i]);
	}
	return r;
}

void
srv_stop_reserved(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__StopReservedReq *req = (const Admin__StopReservedReq *)msg;
	struct request               *q   = calloc(1, sizeof(*q));
	struct fault                  f   = FAULT_INIT;
	int                           r;

	if (q == NULL) {
		srv_maintenance_finish(arg, call, -ENOMEM, NULL);
		return;
	}
	*q = (struct request){.s = arg, .call = call};
	r  = select_ranks(q, req, &f);
	if (r < 0) {
		rank_set_fini(&q->ranks);
		q->drained = false;
	}
	if (r == 0)
		r = rank_set_merge(&q->s->changing, &q->ranks);
	if (r == 0)
		r = begin(
		    (struct control){.s = arg, .restart = req->restart, .cb = on_stopped, .arg = q},
		    &q->ranks);
	if (r < 0)
		on_stopped(r, &f, q);
}
