/* Applies the leader's rule for a step, health_may_stop(), to steps that have not begun. */
#include "control/maintenance/restart_checks.h"

#include <string.h>

/* With only_start, the only reasons are ranks that could not start again. */
static int
check_ranks(struct ctl_work *w, Admin__Reservation like, const struct rank_set *ranks,
	    bool only_start)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	_cleanup_(strbuf_fini) struct strbuf               text   = STRBUF_INIT;
	int                                                r;

	memset(w->chosen, 0, w->facts->n_hosts * sizeof(*w->chosen));
	for (size_t i = 0; i < w->facts->n_ranks; i++)
		w->chosen[w->facts->ranks[i]->host] |=
		    rank_set_has(ranks, w->facts->ranks[i]->rank);
	like.ranks = ctl_readonly(ctl_work_ranks_text(w, ranks));
	r          = health_may_stop(w->facts, w->chosen, health_purpose_of(&like), &report);
	vec_foreach (&report.problems, p) {
		if (health_reason_passes(&like, p) || (only_start && !health_prevents_start(p)))
			continue;
		health_describe_reason(&text, p);
		r = ctl_error_set(w->e, -EBUSY, "%s; " MARK_FIX "%s", strbuf_str(&text), p->fix);
		ctl_error_advise_all(w->e, p->advice);
		return r;
	}
	return ctl_work_errno(w, r);
}

static Admin__Reservation
as_hold(const Admin__Reservation *like)
{
	Admin__Reservation hold = *like;

	hold.degrade = hold.drain = false;
	return hold;
}

int
ctl_restart_check_ready(struct ctl_work *w, const Admin__Reservation *like)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	int                                  r   = check_ranks(w, as_hold(like), &w->ranks, false);

	if (r == 0)
		r = ctl_work_errno(w,
				   health_progress(w->facts, &w->ranks, HEALTH_GOAL_WHOLE, &why));
	if (r >= HEALTH_STALLED)
		return ctl_error_set(w->e, -EBUSY,
				     "%s; " MARK_FIX "find the cause: " CMD("dmg system health"),
				     strbuf_str(&why));
	if (r == HEALTH_IN_PROGRESS)
		ctl_work_warn(w, "The restart has to wait: %s", strbuf_str(&why));
	return r;
}

int
ctl_restart_check_steps(struct ctl_work *w, const Admin__Reservation *like,
			const struct daosctl_restart_step *steps, size_t n)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	int                                      r     = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = ctl_work_errno(w, rank_set_parse(&ranks, steps[i].ranks, NULL))
			?: check_ranks(w, *like, &ranks, false);
	return r;
}

/* The verdict on a drain or a degraded stop depends on how the present step ends. */
int
ctl_restart_check_remainder(struct ctl_work *w, const Admin__Reservation *like,
			    const struct rank_set *ranks, bool has_later_step)
{
	return check_ranks(w, as_hold(like), ranks,
			   !has_later_step || like->degrade || like->drain);
}
