/*
 * Upstream's engine changes the map at once, and starts the rebuild some seconds later. Until then
 * it reports how the previous one ended. After the data has moved it changes the map again, and
 * stays busy while it reclaims space. A failed drain, extension or reintegration is reverted.
 */
#include "control/pool/rebuild_progress.h"

#include "common/der.h"

static enum ctl_rebuild_verdict
judge_at_goal(struct ctl_rebuild_progress *p, const struct ctl_rebuild_sample *s)
{
	bool changed_nothing = s->version == p->version_before;

	if (p->version_at_goal == 0)
		p->version_at_goal = s->version;
	/* A newer map belongs to a later change. A failure now is not one of moving this data. */
	if (!s->is_busy || changed_nothing || s->version != p->version_at_goal || s->status != 0)
		return CTL_REBUILD_DONE;
	return CTL_REBUILD_RUNS;
}

/* The engine cancels a rebuild with this status when the map changes, and starts it again. */
static bool
is_restart(const struct ctl_rebuild_sample *s)
{
	return s->is_busy && s->status == -DER_STALE;
}

enum ctl_rebuild_verdict
ctl_rebuild_judge(struct ctl_rebuild_progress *p, const struct ctl_rebuild_sample *s)
{
	/* A request that has left the map as it was has queued no rebuild either. */
	if (s->status == 0 || (s->is_busy && p->was_idle) || s->version == p->version_before)
		p->is_current = true;
	p->was_idle |= !s->is_busy;
	if (p->is_current && s->status != 0 && !is_restart(s))
		p->last_failure = s->status;
	p->was_repeated |= p->is_current && s->status != 0 && s->n_moving > 0;
	p->n_ended = p->is_current && !s->is_busy && s->status != 0 ? p->n_ended + 1 : 0;

	if (s->n_moving == 0 && s->n_astray == 0)
		return judge_at_goal(p, s);
	if (s->n_moving == 0)
		return p->last_failure != 0 && p->last_failure != -DER_OP_CANCELED
			   ? CTL_REBUILD_FAILED
			   : CTL_REBUILD_UNDONE;
	if (is_restart(s))
		return CTL_REBUILD_RUNS;
	if (s->is_busy)
		return s->status == 0 || s->status == -DER_OP_CANCELED ? CTL_REBUILD_RUNS
								       : CTL_REBUILD_RETRIES;
	if (s->status == 0 || !p->is_current)
		return CTL_REBUILD_NOT_BEGUN;
	if (p->n_ended < CTL_REBUILD_CONFIRMATIONS && s->version != p->version_before)
		return CTL_REBUILD_RUNS;
	return s->status == -DER_OP_CANCELED ? CTL_REBUILD_STOPPED : CTL_REBUILD_FAILED;
}
