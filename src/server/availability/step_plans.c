/* PlanSteps: a forecast, of which nothing is stored. A large plan takes too long for the state loop. */
#include "loop/job.h"
#include "maintenance/steps.h"
#include "rpc/message.h"
#include "server/availability/availability_private.h"
#include "server/health/health.h"

struct op {
	struct srv_availability *s;
	struct rpc_call         *call;
	struct rank_set          ranks;
	struct health_step_rules rules;
	Health__SystemFacts     *facts; /* a copy */
	struct health_steps      steps;
	int                      error;
};

static void
op_free(struct op *op)
{
	if (op->facts != NULL)
		health__system_facts__free_unpacked(op->facts, NULL);
	health_steps_fini(&op->steps);
	rank_set_fini(&op->ranks);
	free(op);
}

static void
op_fail(struct op *op, int err, const struct fault *f)
{
	srv_availability_finish(op->s, op->call, err, f);
	op_free(op);
}

static Admin__StopReason *
describe_refusal(const struct health_problem *p, Admin__StopReason *row)
{
	if (p == NULL)
		return NULL;
	admin__stop_reason__init(row);
	row->id      = TEXT(p->id);
	row->summary = p->summary;
	row->pool    = p->pool;
	return row;
}

static int
reply(const struct op *op)
{
	size_t                                n = op->steps.list.n, n_hosts = 0;
	_cleanup_(freep) Admin__PlannedStep  *rows = calloc(n + 1, sizeof(*rows));
	_cleanup_(freep) Admin__PlannedStep **list = calloc(n + 1, sizeof(Admin__PlannedStep *));
	_cleanup_(freep) char             **hosts  = calloc(op->facts->n_hosts + 1, sizeof(*hosts));
	_cleanup_(freep) Admin__StopReason *refusals = calloc(n + 1, sizeof(*refusals));
	Admin__PlanStepsResp                resp     = ADMIN__PLAN_STEPS_RESP__INIT;
	int r = rows != NULL && list != NULL && hosts != NULL && refusals != NULL ? 0 : -ENOMEM;

	resp.steps = list;
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct health_planned_step *step = &op->steps.list.v[i];

		admin__planned_step__init(&rows[i]);
		rows[i].addresses   = &hosts[n_hosts];
		rows[i].n_addresses = step->hosts.n;
		vec_foreach (&step->hosts, index)
			hosts[n_hosts++] = op->facts->hosts[*index]->address;
		rows[i].fault_domain = step->fault_domain;
		rows[i].ranks        = rank_set_wire_text(&step->ranks);
		rows[i].refusal      = describe_refusal(step->refusal, &refusals[i]);
		list[resp.n_steps++] = &rows[i];
		r                    = rows[i].ranks != NULL ? 0 : -ENOMEM;
	}
	if (r == 0)
		rpc_call_reply(op->call, &resp.base);
	for (size_t i = 0; i < resp.n_steps; i++)
		free(rows[i].ranks);
	return r;
}

static void
plan_steps(void *arg)
{
	struct op *op = arg;

	op->error = health_plan_steps(op->facts, &op->ranks, op->rules, &op->steps);
}

static void
on_planned(void *arg)
{
	struct op *op = arg;
	int        r  = op->error ?: reply(op);

	/* The database may be closed by now. */
	if (r < 0)
		srv_call_fail(op->call, r, NULL);
	op_free(op);
}

static void
on_facts(const Health__SystemFacts *facts, void *arg)
{
	struct op *op = arg;
	int        r  = -ECANCELED;

	if (facts != NULL && srv_availability_db(op->s) != NULL &&
	    !srv_call_is_abandoned(op->call)) {
		op->facts = rpc_message_copy(&facts->base);
		r = op->facts != NULL ? loop_job_submit(op->s->loop, plan_steps, on_planned, op)
				      : -ENOMEM;
	}
	if (r < 0)
		op_fail(op, r, NULL);
}

void
srv_plan_steps(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__PlanStepsReq *req = (const Admin__PlanStepsReq *)msg;
	struct op                 *op  = calloc(1, sizeof(*op));
	struct fault               f   = FAULT_INIT;
	int                        r;

	if (op == NULL) {
		srv_availability_finish(arg, call, -ENOMEM, NULL);
		return;
	}
	op->s     = arg;
	op->call  = call;
	op->rules = (struct health_step_rules){req->drain     ? HEALTH_FOR_DRAIN
					       : req->degrade ? HEALTH_FOR_DEGRADE
							      : HEALTH_FOR_HOLD,
					       req->allow_unavailable, req->max_hosts,
					       .judges_single_hosts = true};
	if (req->max_hosts == 0 || req->max_hosts > HEALTH_STEP_HOSTS_MAX)
		r = fault_plain(&f, -EINVAL, "a step has 1 to %d hosts", HEALTH_STEP_HOSTS_MAX);
	else
		r = rank_set_parse(&op->ranks, req->ranks, &f)
			?: srv_health_collect(op->s->deps.health,
					      (struct srv_health_scope){&op->ranks}, on_facts, op);
	if (r < 0)
		op_fail(op, r, &f);
}
