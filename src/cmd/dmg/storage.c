/*
 * dmg storage: scan and format.
 */
#include <daos_control/health.h>
#include <string.h>

#include "common/advice.h"
#include "control/storage/format.h"
#include "dmg.h"
#include "format_plan.h"

typedef void (*print_fn)(const struct daosctl_storage_resp *r, struct strbuf *out);

/* Errors first, then what the hosts that answered have. */
static int
show(struct cli_call *call, const struct daosctl_storage_resp *resp, print_fn print,
     struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	int                                  r   = dmg_host_errors(e, &resp->errors);

	if (call->json) {
		cli_print_envelope(call, show_storage_json, resp, e);
		return r;
	}
	dmg_print_host_errors(&resp->errors);
	print(resp, &out);
	if (strbuf_error(&out) != 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	cli_print(call, strbuf_str(&out));
	return r;
}

int
dmg_storage_scan(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_scan_args *a = args;
	struct daosctl_storage_resp resp;
	struct daosctl_error        error;
	int                         r;

	if (a->verbose && a->health)
		return cli_error_set(e, -EINVAL, "cannot use --verbose with --nvme-health");
	r = daosctl_storage_scan(dmg_control(call),
				 &(struct daosctl_storage_scan_req){
				     .basic = !a->verbose && !a->health, .health = a->health},
				 &resp, &error);
	if (r != 0)
		return dmg_error(e, r, &error);
	r = show(call, &resp,
		 a->health ? show_health : (a->verbose ? show_scan_verbose : show_scan), e);
	daosctl_storage_resp_fini(&resp);
	return r;
}

/*
 * Scripts match the refusal's code, but its cause and advice would mislead. Only health knows whether
 * an engine is down on purpose, so the advice of the wait is left out too.
 */
static int
refuse_repetition(int refused, const struct daosctl_error *refusal,
		  const struct daosctl_error *waited, struct cli_error *e)
{
	int           len    = (int)diag_verdict_length(waited->text);
	struct strbuf advice = STRBUF_INIT;

	(void)cli_error_set(e, refused, "%s; %.*s", refusal->text, len, waited->text);
	cli_error_reword(e, "nothing was formatted, because the system runs already, but %.*s", len,
			 waited->text);
	e->is_searched = true;
	e->resolution  = str_format("find the cause: " CMD("dmg system health"));
	advice_list_add(&advice, ADVICE(INSPECT));
	e->advice = strbuf_take(&advice);
	return refused;
}

/*
 * The outcome of a format that has failed with r. One with --wait may be repeated, and then waits for
 * the earlier one. If an engine will not join as it is, the refusal stands.
 */
static int
settle_refusal(struct cli_call *call, const struct dmg_format_args *a,
	       const struct daosctl_storage_format_req *req, const struct daosctl_error *refusal,
	       int refused, struct cli_error *e)
{
	struct daosctl_error error;
	int                  r;

	if (!a->wait.is_wanted || a->force ||
	    refusal->fault_code != FAULT_CLIENT_FORMAT_RUNNING_SYSTEM)
		return dmg_error(e, refused, refusal);
	daosctl_set_timeout(dmg_control(call), a->wait.timeout_ms);
	r = ctl_format_await_earlier(dmg_control(call), req, &error);
	if (r != 0)
		return r == -ETIMEDOUT ? dmg_error(e, r, &error)
				       : refuse_repetition(refused, refusal, &error, e);
	cli_print_notice("nothing was formatted: these hosts are formatted already, and keep their data");
	return 0;
}

/* r is the outcome so far. */
static int
show_format_plan(struct cli_call *call, const struct daosctl_plan_resp *plan, int r,
		 struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct daosctl_error                 error;

	r = r ?: dmg_host_errors(e, &plan->errors);
	if (r == 0 && ctl_format_check_plan(plan, &error) != 0)
		r = dmg_error(e, -EREMOTEIO, &error);
	if (call->json) {
		cli_print_envelope(call, show_plan_json, plan, e);
		return r;
	}
	dmg_print_host_errors(&plan->errors);
	dmg_add_format_plan(call, plan, &out);
	cli_print(call, strbuf_str(&out));
	return strbuf_error(&out) != 0 ? cli_error_set(e, -ENOMEM, "out of memory") : r;
}

/* What the hosts have found is also shown for a system that runs. Steps that cannot run are not. */
static int
preview_format(struct cli_call *call, const struct dmg_format_args *a,
	       const struct daosctl_storage_format_req *req, struct cli_error *e)
{
	struct daosctl_plan_resp plan;
	struct daosctl_error     error;
	bool                     has_steps = false;
	int r = ctl_format_plan(dmg_control(call), req, &plan, &has_steps, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	if (has_steps || plan.errors.n == 0)
		r = ctl_format_check(dmg_control(call), req, &error);
	if (r != 0)
		r = settle_refusal(call, a, req, &error, r, e);
	if (r == 0 && has_steps)
		ctl_format_warn_of_targets(dmg_control(call), NULL, 0);
	if (r == 0 || !has_steps)
		r = show_format_plan(call, &plan, r, e);
	daosctl_plan_resp_fini(&plan);
	return r;
}

int
dmg_storage_format(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_format_args *a     = args;
	bool                          named = !str_empty(a->hosts);
	struct daosctl_storage_resp   resp;
	struct daosctl_error          error;
	int                           r, late = 0;
	const struct daosctl_storage_format_req req = {
	    .reformat = a->force, .replace = a->replace, .check_hosts = named};

	if (a->replace && a->force)
		return dmg_incompatible(e, "replace", "force");
	if (a->replace && a->new_rank)
		return dmg_incompatible(e, "replace", "new-rank");
	if (a->replace && (!named || daosctl_host_count(dmg_control(call)) != 1))
		return cli_error_set(
		    e, -EINVAL, "command expects a single host in hostlist if replace option used");
	if (a->discard_database && !a->force)
		return cli_error_set(e, -EINVAL, "--discard-database needs --force");
	if (a->engine.set && !a->replace)
		return cli_error_set(e, -EINVAL, "--engine-idx needs --replace");
	r = a->engine.set ? ctl_format_select_engine(dmg_control(call), a->engine.v, &error) : 0;
	if (r != 0)
		return dmg_error(e, r, &error);
	daosctl_set_discard_database(dmg_control(call), a->discard_database);
	ctl_format_want_new_ranks(dmg_control(call), a->new_rank);
	if (a->dry_run)
		return preview_format(call, a, &req, e);
	r = daosctl_storage_format(dmg_control(call), &req, &resp, &error);
	if (r != 0) {
		r = settle_refusal(call, a, &req, &error, r, e);
		if (r == 0)
			cli_print_envelope(call, show_storage_json,
					   &(struct daosctl_storage_resp){0}, NULL);
		return r;
	}
	daosctl_set_timeout(dmg_control(call), a->wait.timeout_ms);
	if (a->wait.is_wanted && resp.errors.n == 0)
		late = daosctl_storage_format_wait(dmg_control(call), &req, &resp, &error);
	if (late != 0)
		(void)dmg_error(e, late, &error);
	r = show(call, &resp, a->verbose ? show_format_verbose : show_format, e);
	daosctl_storage_resp_fini(&resp);
	return r != 0 ? r : late;
}
