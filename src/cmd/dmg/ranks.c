/*
 * dmg system: exclude, clear-exclude, erase.
 */
#include <string.h>

#include "admin/reports.pb-c.h"
#include "causes.h"
#include "common/advice.h"
#include "common/escape.h"
#include "common/foreign_phrases.h"
#include "common/ranks.h"
#include "control/dry_run.h"
#include "control/system/exclude.h"
#include "dmg.h"
#include "dry_runs.h"
#include "show/message_json.h"

/* `failed ranks 1-2`, or 0 when none failed. */
static int
failed_error(struct cli_error *e, const struct daosctl_rank_results *resp)
{
	_cleanup_(rank_set_fini) struct rank_set set = RANK_SET_INIT;

	if (str_empty(resp->failed_ranks))
		return 0;
	(void)rank_set_parse(&set, resp->failed_ranks, NULL); /* only for the plural */
	(void)cli_error_set(e, -EREMOTEIO, "failed rank%s %s", rank_set_count(&set) == 1 ? "" : "s",
			    resp->failed_ranks);
	e->cause = dmg_cause_of_ranks(resp);
	return -EREMOTEIO;
}

static void
print_message(const struct daosctl_rank_result *result)
{
	_cleanup_(freep) char *text = str_format("rank %u: %s", result->rank, result->msg);

	if (text != NULL)
		cli_print_problem(text);
}

/* ---- exclude ---- */

static int
show_excluded(struct cli_call *call, const struct daosctl_rank_results *resp, struct cli_error *e)
{
	_cleanup_(rank_set_fini) struct rank_set set  = RANK_SET_INIT;
	_cleanup_(strbuf_fini) struct strbuf     line = STRBUF_INIT;
	_cleanup_(freep) char                   *text = NULL;
	int                                      r    = failed_error(e, resp);

	if (call->json) {
		cli_print_envelope(call, dmg_json_rank_results, resp, e);
		return r;
	}
	for (size_t i = 0; i < resp->n; i++)
		if (str_eq(resp->v[i].msg, FOREIGN_RANK_UNCHANGED))
			print_message(&resp->v[i]);
		else if (rank_set_add(&set, resp->v[i].rank) != 0)
			return cli_error_set(e, -ENOMEM, "out of memory");
	text = rank_set_empty(&set) ? strdup("none") : rank_set_text(&set);
	escape_addf(&line, "updated ranks: %s\n", text == NULL ? "?" : text);
	cli_print(call, strbuf_str(&line));
	return r;
}

#define CHECK_IN_DRY_RUN_MS 15000
#define CHECK_MS            3000 /* a recovery meets hosts and pools that do not answer */

static int
preview_exclusion(struct cli_call *call, struct daosctl_rank_filter filter, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf     warning = STRBUF_INIT, line = STRBUF_INIT;
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	_cleanup_(freep) char                   *text  = NULL;
	_cleanup_(freep) uint32_t               *list  = NULL;
	Admin__ExclusionDryRun                   result = ADMIN__EXCLUSION_DRY_RUN__INIT;
	struct daosctl_error                     error;
	int r = ctl_exclusion_preview(dmg_control(call), filter, CHECK_IN_DRY_RUN_MS, &ranks,
				      &warning, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	text = rank_set_text(&ranks);
	if (text == NULL || strbuf_error(&warning) != 0 ||
	    rank_set_array(&ranks, &list, &result.n_ranks) < 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	result.dry_run = true;
	result.ranks   = list;
	cli_notice_lines(strbuf_str(&warning));
	cli_print_envelope(call, show_message_json, &result, NULL);
	strbuf_addf(&line, "Would exclude ranks %s; nothing was changed\n", text);
	return dmg_print_text(call, &line, e);
}

static void
warn_of_exclusion(struct cli_call *call, struct daosctl_rank_filter filter)
{
	_cleanup_(strbuf_fini) struct strbuf warning = STRBUF_INIT;

	ctl_exclusion_warning(dmg_control(call), filter, CHECK_MS, &warning);
	cli_notice_lines(strbuf_str(&warning));
}

static int
exclude(struct cli_call *call, const struct dmg_system_args *a, bool clear, struct cli_error *e)
{
	struct daosctl_rank_results resp;
	struct daosctl_error        error;
	int                         r = dmg_check_filter(a, e);

	if (r != 0)
		return r;
	if (str_empty(a->ranks) && str_empty(a->rank_hosts))
		return cli_error_set(e, -EINVAL, "no ranks or hosts specified");
	if (a->dry_run)
		return preview_exclusion(call, dmg_filter(a), e);
	if (!clear)
		warn_of_exclusion(call, dmg_filter(a));
	r = daosctl_system_exclude(
	    dmg_control(call),
	    &(struct daosctl_system_exclude_req){.filter = dmg_filter(a), .clear = clear}, &resp,
	    &error);
	if (r != 0)
		return dmg_error(e, r, &error);
	r = show_excluded(call, &resp, e);
	daosctl_rank_results_fini(&resp);
	return r;
}

int
dmg_system_exclude(struct cli_call *call, void *args, struct cli_error *e)
{
	return exclude(call, args, false, e);
}

int
dmg_system_clear_exclude(struct cli_call *call, void *args, struct cli_error *e)
{
	return exclude(call, args, true, e);
}

/* ---- erase ---- */

static void
print_partial_erase(const struct daosctl_rank_results *resp)
{
	_cleanup_(rank_set_fini) struct rank_set set   = RANK_SET_INIT;
	_cleanup_(freep) char                   *ranks = NULL;
	_cleanup_(freep) char                   *text  = NULL;

	for (size_t i = 0; i < resp->n; i++)
		if (!resp->v[i].errored && resp->v[i].state == DAOSCTL_STATE_AWAIT_FORMAT &&
		    rank_set_add(&set, resp->v[i].rank) != 0)
			return;
	if (rank_set_empty(&set))
		return;
	ranks = rank_set_text(&set);
	text = str_format("erased ranks: %s; " MARK_FIX "fix the failed ranks and repeat the erase",
			  ranks == NULL ? "?" : ranks);
	if (text != NULL)
		cli_print_notice(text);
}

/* The messages of the ranks have the text. */
static void
advise_on_silent_ranks(const struct daosctl_rank_results *resp, struct cli_error *e)
{
	_cleanup_(rank_set_fini) struct rank_set set   = RANK_SET_INIT;
	_cleanup_(freep) char                   *ranks = NULL;
	struct strbuf                            list  = STRBUF_INIT;

	for (size_t i = 0; i < resp->n; i++)
		if (resp->v[i].errored && resp->v[i].state == DAOSCTL_STATE_UNRESPONSIVE &&
		    rank_set_add(&set, resp->v[i].rank) != 0)
			return;
	ranks = rank_set_text(&set);
	if (str_empty(ranks))
		return;
	advice_list_add(&list, ADVICE(START_SERVER, .ranks = ranks));
	advice_list_add(&list, ADVICE(EXCLUDE_RANKS, .ranks = ranks));
	e->advice = strbuf_take(&list);
}

static int
erase(struct cli_call *call, bool is_dry_run, struct cli_error *e)
{
	struct daosctl_rank_results resp = {0};
	struct daosctl_error        error;
	int                         r;

	if (is_dry_run)
		ctl_dry_run_begin(dmg_control(call));
	r = daosctl_system_erase(dmg_control(call), &resp, &error);
	if (is_dry_run)
		r = ctl_dry_run_end(dmg_control(call), r);
	if (r != 0)
		return dmg_error(e, r, &error);
	for (size_t i = 0; i < resp.n; i++)
		if (resp.v[i].errored || resp.v[i].state == DAOSCTL_STATE_ADMIN_EXCLUDED)
			print_message(&resp.v[i]);
	r = failed_error(e, &resp);
	if (r != 0) {
		print_partial_erase(&resp);
		advise_on_silent_ranks(&resp, e);
	}
	daosctl_rank_results_fini(&resp);
	return r;
}

int
dmg_system_erase(struct cli_call *call, void *args, struct cli_error *e)
{
	int r;

	if (((const struct dmg_system_args *)args)->dry_run)
		return dmg_preview_erase(call, erase, e);
	r = erase(call, false, e);
	if (r == 0)
		cli_print_envelope(call, NULL, NULL, NULL);
	return r;
}
