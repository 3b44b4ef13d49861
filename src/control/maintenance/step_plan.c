/* Asks the leader for the steps of planned work. */
#include "control/maintenance/step_plan.h"

#include "control/maintenance/planned_work.h"

struct answer {
	struct ctl_collection into;
	Admin__PlanStepsResp *resp;
};

static int
copy_answer(const ProtobufCMessage *msg, void *arg)
{
	struct answer *a = arg;

	a->resp = ctl_collection_copy(&a->into, msg);
	return a->resp != NULL ? 0 : -ENOMEM;
}

int
ctl_work_plan_steps(struct ctl_work *w, const struct rank_set *ranks, unsigned flags,
		    uint32_t max_hosts, const Admin__PlanStepsResp **ret)
{
	Admin__PlanStepsReq req = ADMIN__PLAN_STEPS_REQ__INIT;
	struct answer       a   = {.into = {.memory = w->memory}};
	int                 r;

	req.ranks             = ctl_readonly(ctl_work_ranks_text(w, ranks));
	req.max_hosts         = max_hosts;
	req.drain             = (flags & DAOSCTL_DRAIN) != 0;
	req.degrade           = (flags & DAOSCTL_DEGRADE) != 0;
	req.allow_unavailable = (flags & DAOSCTL_ALLOW_UNAVAILABLE) != 0;
	r                     = ctl_work_errno(w, ctl_arena_error(w->memory))
				    ?: ctl_maintenance_call(w->c, "PlanSteps", &req.base, copy_answer, &a, w->e);
	if (r == 0)
		*ret = a.resp;
	return r;
}

int
ctl_maintenance_plan(struct daosctl *c, const char *hosts, unsigned flags, uint32_t max_hosts,
		     ProtobufCMessage **ret, struct daosctl_error *e)
{
	_cleanup_(ctl_work_fini) struct ctl_work w = {.c = c, .e = e};
	const Admin__PlanStepsResp              *resp;
	int                                      r = ctl_work_begin(&w, hosts, false);

	for (size_t i = 0; r == 0 && hosts == NULL && i < w.facts->n_ranks; i++)
		r = ctl_work_errno(&w, rank_set_add(&w.ranks, w.facts->ranks[i]->rank));
	if (r == 0)
		r = ctl_work_plan_steps(&w, &w.ranks, flags, max_hosts, &resp);
	return r ?: ctl_work_errno(&w, ctl_take_reply(&resp->base, ret));
}
