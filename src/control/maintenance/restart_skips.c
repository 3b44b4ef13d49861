/* Names the ranks that a rolling restart skips, with one warning for each reason. */
#include "control/maintenance/restart_skips.h"

#include "health/rank_sets.h"

enum skip { SKIP_DRAINED, SKIP_ADMIN_EXCLUDED, SKIP_EXCLUDED, SKIP_DOWN, SKIP_REMOVED, SKIP_NONE };

static const char *const reasons[SKIP_NONE] = {
    [SKIP_DRAINED] = "drained and in maintenance; see " CMD_NAME("dmg system maintenance list"),
    [SKIP_ADMIN_EXCLUDED] = "excluded by an administrator",
    [SKIP_EXCLUDED]       = "failed and excluded; see " CMD_NAME("dmg system health"),
    [SKIP_DOWN]           = "not running; see " CMD_NAME("dmg system health"),
    [SKIP_REMOVED]        = "removed from the system",
};

bool
ctl_rank_is_in_step(Admin__Reservation *const *list, size_t n, uint32_t rank)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	for (size_t i = 0; i < n; i++)
		if (reservation_is_step(list[i]) &&
		    rank_set_parse(&ranks, list[i]->ranks, NULL) == 0 && rank_set_has(&ranks, rank))
			return true;
	return false;
}

static int
find_drained(Admin__Reservation *const *list, size_t n, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	int                                      r     = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		if (reservation_takes_host(list[i]) && reservation_is_drained(list[i]))
			r = rank_set_parse(&ranks, list[i]->ranks, NULL)
				?: rank_set_merge(ret, &ranks);
	return r;
}

static enum skip
skip_of(const struct ctl_work *w, const struct daosctl_member *m, const struct rank_set *drained)
{
	if (rank_set_has(drained, m->rank))
		return SKIP_DRAINED;
	if (m->state == DAOSCTL_STATE_ADMIN_EXCLUDED)
		return SKIP_ADMIN_EXCLUDED;
	if (m->state == DAOSCTL_STATE_EXCLUDED)
		return SKIP_EXCLUDED;
	return rank_set_has(&w->ranks, m->rank) ? SKIP_NONE : SKIP_DOWN;
}

int
ctl_work_find_skips(struct ctl_work *w, const struct rank_set *ranks,
		    const struct daosctl_system_query_resp *members,
		    Admin__Reservation *const *list, size_t n, struct rank_set *skipped)
{
	_cleanup_(rank_set_fini) struct rank_set drained = RANK_SET_INIT, all = RANK_SET_INIT;
	struct rank_set                          found[SKIP_NONE] = {0};
	int r = find_drained(list, n, &drained) ?: rank_set_copy(&found[SKIP_REMOVED], ranks);

	for (size_t i = 0; r == 0 && i < members->n_members; i++) {
		const struct daosctl_member *m    = &members->members[i];
		enum skip                    skip = skip_of(w, m, &drained);

		if (!rank_set_has(ranks, m->rank))
			continue;
		r = rank_set_del(&found[SKIP_REMOVED], m->rank);
		if (r == 0 && skip != SKIP_NONE &&
		    (skip != SKIP_EXCLUDED || !ctl_rank_is_in_step(list, n, m->rank)))
			r = rank_set_add(&found[skip], m->rank);
	}
	for (size_t i = 0; i < SKIP_NONE; i++) {
		r = r ?: rank_set_merge(&all, &found[i]) ?: health_ranks_remove(&found[i], skipped);
		if (r == 0 && !rank_set_empty(&found[i]))
			ctl_work_warn(w, "Skipping ranks %s: %s", ctl_work_ranks_text(w, &found[i]),
				      reasons[i]);
		rank_set_fini(&found[i]);
	}
	rank_set_fini(skipped);
	return r ?: rank_set_copy(skipped, &all);
}
