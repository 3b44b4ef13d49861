/*
 * The plan of a storage format: lines of text from each host, equal ones folded.
 */
#include <daos_control/storage.h>

#include <string.h>

#include "control/control_private.h"
#include "control/storage/format.h"
#include "plan/plan.pb-c.h"

struct plans {
	struct ctl_fold *fold;
	bool             has_steps;
};

static void
take_plan(const char *host, const struct rpc_status *status, const ProtobufCMessage *message,
	  void *arg)
{
	const Plan__FormatPlanResp *m    = (const Plan__FormatPlanResp *)message;
	struct plans               *plans = arg;
	struct ctl_fold            *fold  = plans->fold;
	struct ctl_arena           *a    = ctl_fold_memory(fold);
	struct daosctl_host_plan    h    = {0};
	struct strbuf               key  = STRBUF_INIT;
	const char                **lines;

	if (status->code != RPC_OK) {
		ctl_fold_status(fold, host, status);
		return;
	}
	plans->has_steps |= m->content != PLAN__FORMAT_PLAN_RESP__CONTENT__FINDINGS;
	lines = ctl_arena_alloc(a, m->n_lines, sizeof(*lines));
	for (size_t i = 0; lines != NULL && i < m->n_lines; i++) {
		lines[i] = ctl_arena_text(a, m->lines[i]);
		strbuf_addf(&key, "%s\n", lines[i]);
	}
	h.lines   = lines;
	h.n_lines = lines ? m->n_lines : 0;
	ctl_fold_value(fold, host, &key, &h, sizeof(h));
}

static void
fill_entry(void *entry, const struct ctl_group *g)
{
	struct daosctl_host_plan *h = entry;

	*h         = *(const struct daosctl_host_plan *)g->value;
	h->hosts   = g->hosts;
	h->n_hosts = g->n_hosts;
	h->hash    = g->hash;
}

static int
finish(struct ctl_fold *fold, struct daosctl_plan_resp *ret)
{
	struct ctl_folded all;
	int r = ctl_fold_take_entries(fold, sizeof(*ret->hosts), fill_entry, &all);

	if (r == 0)
		*ret = (struct daosctl_plan_resp){
		    .errors = all.errors, .hosts = all.entries, .n_hosts = all.n, .memory = all.memory};
	return r;
}

int
ctl_format_plan(struct daosctl *c, const struct daosctl_storage_format_req *req,
		struct daosctl_plan_resp *ret, bool *ret_has_steps, struct daosctl_error *e)
{
	Plan__FormatPlanReq m    = PLAN__FORMAT_PLAN_REQ__INIT;
	struct plans        plans = {0};
	int                 r     = ctl_fold_new(&plans.fold);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	m.reformat = req->reformat;
	m.replace  = req->replace;
	if (c->format_has_engine) {
		m.selection_case = PLAN__FORMAT_PLAN_REQ__SELECTION_ENGINE_IDX;
		m.engine_idx     = c->format_engine;
	}
	r = ctl_hosts_sync(c, "StorageFormatPlan", &plan__plan_svc__descriptor, &m.base, NULL, 0,
			   take_plan, &plans, e);
	if (r == 0) {
		r = finish(plans.fold, ret);
		if (r != 0)
			(void)ctl_error_set(e, r,
					    "unable to read the answers to StorageFormatPlan");
	}
	(void)ctl_fold_free(plans.fold);
	*ret_has_steps = plans.has_steps;
	return r;
}

int
daosctl_storage_format_plan(struct daosctl *c, const struct daosctl_storage_format_req *req,
			    struct daosctl_plan_resp *ret, struct daosctl_error *e)
{
	struct daosctl_error why       = {0};
	bool                 has_steps = false;
	int                  r         = ctl_format_plan(c, req, ret, &has_steps, e);

	if (r != 0 || !has_steps)
		return r;
	r = ctl_format_check(c, req, &why);
	if (r == 0 || why.fault_code != FAULT_CLIENT_FORMAT_RUNNING_SYSTEM) {
		ctl_format_warn_of_targets(c, NULL, 0);
		return 0;
	}
	if (e != NULL)
		*e = why;
	daosctl_plan_resp_fini(ret);
	return r;
}

/* Servers of all releases write "engine N: refused: REASON". */
static bool
is_refusal(const char *line)
{
	return str_starts(line, "engine ") && str_starts(line + strcspn(line, ":"), ": refused: ");
}

int
ctl_format_check_plan(const struct daosctl_plan_resp *plan, struct daosctl_error *e)
{
	for (size_t i = 0; i < plan->n_hosts; i++)
		for (size_t k = 0; k < plan->hosts[i].n_lines; k++)
			if (is_refusal(plan->hosts[i].lines[k]))
				return ctl_error_set(e, -EREMOTEIO,
						     "the format would fail on %s, as its plan says",
						     plan->hosts[i].hosts);
	return 0;
}

void
daosctl_plan_resp_fini(struct daosctl_plan_resp *r)
{
	(void)ctl_arena_free(r->memory);
	*r = (struct daosctl_plan_resp){0};
}
