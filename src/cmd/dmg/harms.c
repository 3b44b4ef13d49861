/* Prints the findings of control/health/harms.h, each with the safe way to do the same. */
#include "harms.h"

#include <unistd.h>

#include "control/health/harms.h"

/* Returns whether there is a harm to report. */
static bool
find(struct cli_call *call, struct ctl_harm_query query, struct ctl_harms *h)
{
	ctl_find_harms(dmg_control(call), &query, h);
	if (h->is_unchecked)
		cli_notice("it could not be checked whether this harms pools");
	return h->lines.len > 0;
}

void
dmg_warn_of_stop(struct cli_call *call, struct daosctl_rank_filter filter, bool is_dry_run)
{
	_cleanup_(ctl_harms_fini) struct ctl_harms h = {0};

	if ((str_empty(filter.ranks) && str_empty(filter.hosts)) ||
	    !find(call, (struct ctl_harm_query){CTL_CHANGE_STOP, .filter = filter}, &h))
		return;
	cli_notice(
	    "ranks %s count as failed after about 20 seconds, which leads to their exclusion",
	    h.ranks);
	cli_notice_lines(strbuf_str(&h.lines));
	if (!is_dry_run)
		cli_notice("to avoid that, start them again at once: " CMD(
			       "dmg system start --ranks " OPT_ARG),
			   h.ranks);
	cli_notice("to stop hosts without an exclusion: " CMD_HARM(
		       ENTER_MAINTENANCE, "dmg system maintenance enter " HOST_ARG),
		   h.hosts);
}

void
dmg_warn_of_forced_exit(struct cli_call *call, const char *hosts)
{
	_cleanup_(ctl_harms_fini) struct ctl_harms h = {0};

	if (str_empty(hosts) ||
	    !find(call, (struct ctl_harm_query){CTL_CHANGE_FORCED_EXIT, .filter.hosts = hosts}, &h))
		return;
	cli_notice("ranks %s count as failed unless they start now, which leads to their exclusion",
		   h.ranks);
	cli_notice_lines(strbuf_str(&h.lines));
	cli_notice("without --force, the hosts stay in maintenance until their ranks run: " CMD(
		       "dmg system maintenance exit " HOST_ARG),
		   h.hosts);
}

void
dmg_warn_of_pool_exclusion(struct cli_call *call, const char *pool, const char *ranks)
{
	_cleanup_(ctl_harms_fini) struct ctl_harms h = {0};

	if (!find(call,
		  (struct ctl_harm_query){CTL_CHANGE_POOL_EXCLUSION, pool, .filter.ranks = ranks},
		  &h))
		return;
	cli_notice_lines(strbuf_str(&h.lines));
	if (h.cannot_drain)
		cli_notice(
		    "to keep the values of targets that still work, first copy them to a pool "
		    "on other ranks");
	else
		cli_notice("for targets that still work, " CMD_NAME(
		    "dmg pool drain") " moves their data first");
}

void
dmg_warn_of_drain(struct cli_call *call, struct daosctl_rank_filter filter)
{
	_cleanup_(ctl_harms_fini) struct ctl_harms h = {0};

	if (!find(call, (struct ctl_harm_query){CTL_CHANGE_DRAIN, .filter = filter}, &h))
		return;
	cli_notice_lines(strbuf_str(&h.lines));
	cli_notice("the drain is requested all the same; for work on the hosts, the pools can keep "
		   "their ranks and wait for them: " CMD_HARM(
		       ENTER_MAINTENANCE, "dmg system maintenance enter " HOST_ARG),
		   h.hosts);
}

int
dmg_warn_of_reintegration(struct cli_call *call, const char *pool,
			  struct daosctl_rank_filter filter, bool is_dry_run, struct cli_error *e)
{
	_cleanup_(ctl_harms_fini) struct ctl_harms h = {0};
	bool asks = !is_dry_run && !call->json && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
	bool loses =
	    find(call, (struct ctl_harm_query){CTL_CHANGE_REINTEGRATION, pool, filter, asks}, &h);

	cli_notice_lines(strbuf_str(&h.doubts));
	if (!loses || !asks) {
		cli_notice_lines(strbuf_str(&h.lines));
		return 0;
	}
	cli_print(call, strbuf_str(&h.lines));
	return cli_confirm("Are you sure you want to continue?", e);
}
