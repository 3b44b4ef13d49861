/* Prints the plans of control/system/dry_runs.h. */
#include "dry_runs.h"

#include "admin/reports.pb-c.h"
#include "common/escape.h"
#include "common/host_names.h"
#include "control/pool/pool_plan.h"
#include "control/request.h"
#include "control/system/dry_runs.h"
#include "plan/plan.pb-c.h"
#include "show/message_json.h"

static int
add_table(const struct cli_table *t, struct strbuf *out)
{
	int r;

	if (cli_table_rows(t) == 0)
		return 0;
	r = cli_table_print(t, 0, out);
	strbuf_add_char(out, '\n');
	return r;
}

/* ---- drain ---- */

static int
describe_drain(const Admin__DrainDryRun *plan, struct strbuf *out)
{
	static const char *const                     titles[] = {"Pool", "Ranks"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));
	_cleanup_(freep) char *all                     = dmg_ranks_text(plan->ranks, plan->n_ranks);

	if (t == NULL || all == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < plan->n_pools; i++) {
		const Admin__DrainedPool *pool  = plan->pools[i];
		_cleanup_(freep) char    *ranks = dmg_ranks_text(pool->ranks, pool->n_ranks);

		if (ranks == NULL)
			return -ENOMEM;
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", pool->id);
		cli_table_cell(t, 1, "%s", ranks);
	}
	if (add_table(t, out) < 0)
		return -ENOMEM;
	strbuf_addf(out, "Would drain rank%s %s from ", plan->n_ranks == 1 ? "" : "s", all);
	dmg_add_count(out, plan->n_pools, "pool");
	strbuf_add(out, "; nothing was changed\n");
	return 0;
}

static void
warn_of_problems(const Admin__DrainDryRun *plan)
{
	for (size_t i = 0; i < plan->n_problems; i++) {
		_cleanup_(strbuf_fini) struct strbuf line = STRBUF_INIT;
		const Admin__DrainProblem           *p    = plan->problems[i];

		escape_addf(&line, "pool %s", p->pool);
		if (!str_empty(p->ranks))
			escape_addf(&line, " (ranks %s)", p->ranks);
		escape_addf(&line, ": %s\n", p->summary);
		cli_notice_lines(strbuf_str(&line));
	}
}

int
dmg_preview_drain(struct cli_call *call, struct daosctl_rank_filter filter, struct cli_error *e)
{
	_cleanup_(ctl_reply_freep) ProtobufCMessage *plan = NULL;
	_cleanup_(strbuf_fini) struct strbuf         out  = STRBUF_INIT;
	struct daosctl_error                         error;
	int r = ctl_drain_plan(dmg_control(call), filter, &plan, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	if (describe_drain((const Admin__DrainDryRun *)plan, &out) < 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	warn_of_problems((const Admin__DrainDryRun *)plan);
	cli_print_envelope(call, show_message_json, plan, NULL);
	return dmg_print_text(call, &out, e);
}

/* ---- erase ---- */

static int
describe_erase(const Admin__EraseDryRun *plan, struct strbuf *out)
{
	static const char *const                     titles[] = {"Pool", "UUID"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));
	_cleanup_(freep) char *ranks                   = dmg_ranks_text(plan->ranks, plan->n_ranks);
	_cleanup_(freep) char *hosts                   = host_names_text(plan->hosts);

	if (t == NULL || ranks == NULL || hosts == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < plan->n_pools; i++) {
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", plan->pools[i]->label);
		cli_table_cell(t, 1, "%s", plan->pools[i]->uuid);
	}
	if (add_table(t, out) < 0)
		return -ENOMEM;
	strbuf_add(out, "Would erase the system database and ");
	dmg_add_count(out, plan->n_pools, "pool");
	if (plan->n_ranks > 0)
		escape_addf(out, ", with rank%s %s on %s", plan->n_ranks == 1 ? "" : "s", ranks,
			    hosts);
	strbuf_add(out, "; nothing was changed\n");
	return 0;
}

/* The plan is also printed while ranks run, so that nobody has to stop a system to see it. */
int
dmg_preview_erase(struct cli_call *call, struct cli_error *e)
{
	_cleanup_(ctl_reply_freep) ProtobufCMessage *plan = NULL;
	_cleanup_(strbuf_fini) struct strbuf         out  = STRBUF_INIT;
	struct daosctl_error                         error;
	int r = ctl_erase_plan(dmg_control(call), &plan, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	if (describe_erase((const Admin__EraseDryRun *)plan, &out) < 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	r = dmg_print_text(call, &out, e);
	if (r != 0)
		return r;
	r = ctl_erase_check(dmg_control(call), &error);
	if (r != 0)
		(void)dmg_error(e, r, &error);
	cli_print_envelope(call, show_message_json, plan, e);
	return r;
}

/* ---- the destruction of a pool ---- */

int
dmg_preview_destruction(struct cli_call *call, const struct daosctl_pool_destroy_req *req,
			struct cli_error *e)
{
	_cleanup_(ctl_reply_freep) ProtobufCMessage *reply = NULL;
	_cleanup_(strbuf_fini) struct strbuf         out   = STRBUF_INIT;
	const Plan__PoolDestruction                 *plan;
	struct daosctl_error                         error;
	int r = ctl_pool_destroy_plan(dmg_control(call), req, &reply, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	plan = (const Plan__PoolDestruction *)reply;
	escape_addf(&out, "Would destroy pool %s (%s)%s; nothing was changed\n",
		    str_empty(plan->label) ? "without a label" : plan->label, plan->uuid,
		    req->recursive ? " with any containers and their data" : "");
	cli_print_envelope(call, show_message_json, reply, NULL);
	return dmg_print_text(call, &out, e);
}
