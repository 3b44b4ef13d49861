/*
 * Relates containers to the targets they are placed on, and guards map changes that affect values.
 */
#include "poolsvc/placement.h"

#include <stdio.h>

const char *
ps_cont_name(const struct ps_cont *c)
{
	return c->label[0] != '\0' ? c->label : c->uuid.s;
}

int
ps_cont_ranks(const struct ps_map *m, const struct ps_cont *c, struct rank_set *ranks)
{
	vec_foreach (&c->targets, number) {
		uint32_t rank, index;

		if (ps_map_target(m, *number, &rank, &index) != NULL &&
		    rank_set_add(ranks, rank) < 0)
			return -ENOMEM;
	}
	return 0;
}

static bool
is_selected(const struct ps_selection *sel, uint32_t rank, uint32_t index)
{
	return rank == sel->rank && (sel->n == 0 || rank_is_among(index, sel->targets, sel->n));
}

static bool
is_placed_on(const struct ps_map *m, const struct ps_cont *c, const struct ps_selection *sel)
{
	if (c->destroying)
		return false;
	vec_foreach (&c->targets, number) {
		uint32_t rank, index;

		if (ps_map_target(m, *number, &rank, &index) != NULL &&
		    is_selected(sel, rank, index))
			return true;
	}
	return false;
}

bool
ps_holds_values(const struct ps_state *s, const struct ps_selection *sel,
		char text[PS_HOLDERS_TEXT_MAX])
{
	const char *first = "";
	size_t      n     = 0;

	vec_foreach (&s->conts, c) {
		if (!is_placed_on(&s->pool.map, c, sel))
			continue;
		if (n++ == 0)
			first = ps_cont_name(c);
	}
	if (n > 1)
		(void)snprintf(text, PS_HOLDERS_TEXT_MAX, "container %s and %zu more", first,
			       n - 1);
	else
		(void)snprintf(text, PS_HOLDERS_TEXT_MAX, "container %s", first);
	return n > 0;
}

int32_t
ps_selection_check(const struct ps_map *m, const struct ps_selection *sel, struct fault *why)
{
	const struct ps_rank *rank = ps_map_rank(m, sel->rank);

	if (rank == NULL)
		return fault_plain(why, -DER_NONEXIST, "rank %u is not part of the pool",
				   sel->rank);
	for (size_t i = 0; i < sel->n; i++)
		if (sel->targets[i] >= rank->targets.n)
			return fault_plain(why, -DER_NONEXIST,
					   "rank %u has no target %u; its last target is %zu",
					   sel->rank, sel->targets[i], rank->targets.n - 1);
	return 0;
}

static bool
selects_last_targets(const struct ps_map *m, const struct ps_selection *sel)
{
	bool any = false;

	vec_foreach (&m->ranks, rank) {
		for (uint32_t i = 0; i < rank->targets.n; i++) {
			if (!ps_target_serves(&rank->targets.v[i]))
				continue;
			if (!is_selected(sel, rank->rank, i))
				return false;
			any = true;
		}
	}
	return any;
}

int32_t
ps_rule_drain(const struct ps_state *s, struct ps_edit *e, const struct ps_selection *sel)
{
	char    holders[PS_HOLDERS_TEXT_MAX];
	int32_t status = ps_selection_check(&s->pool.map, sel, e->why);

	if (status < 0)
		return status;
	if (ps_holds_values(s, sel, holders))
		return fault_plain(e->why, -DER_NOTSUPPORTED,
				   "rank %u holds values of %s. The embedded engine keeps one copy "
				   "of each value and "
				   "cannot move it: copy the values to another pool and destroy "
				   "their containers first",
				   sel->rank, holders);
	if (selects_last_targets(&s->pool.map, sel))
		return fault_plain(e->why, -DER_RF,
				   "rank %u has the pool's last targets in use; extend or destroy "
				   "the pool instead",
				   sel->rank);
	return ps_rule_change_map(s, e, PS_MAP_DRAIN, sel, 0, false);
}

int32_t
ps_rule_exclude(const struct ps_state *s, struct ps_edit *e, const struct ps_selection *sel,
		size_t max_failed, bool force)
{
	int32_t status = ps_selection_check(&s->pool.map, sel, e->why);

	if (status < 0)
		return status;
	if (!force && selects_last_targets(&s->pool.map, sel))
		return fault_plain(
		    e->why, -DER_RF,
		    "rank %u has the pool's last targets in use; --force excludes it anyway",
		    sel->rank);
	status =
	    ps_rule_change_map(s, e, PS_MAP_EXCLUDE, sel, force ? SIZE_MAX : max_failed, false);
	if (status == -DER_RF)
		return fault_plain(e->why, status,
				   "values would be unavailable in more than %zu fault domains "
				   "(DAOS_POOL_RF); --force excludes rank %u anyway",
				   max_failed, sel->rank);
	return status;
}

static int32_t
add_lost_rank(struct ps_edit *e, const struct ps_cont *c, uint32_t rank)
{
	struct ps_cont             changed = *c; /* borrows all but the ranks */
	_cleanup_(freep) uint32_t *ranks   = calloc(c->lost_ranks.n + 1, sizeof(*ranks));

	if (ranks == NULL)
		return -DER_NOMEM;
	for (size_t i = 0; i < c->lost_ranks.n; i++)
		ranks[i] = c->lost_ranks.v[i];
	ranks[changed.lost_ranks.n++] = rank;
	changed.lost_ranks.v          = ranks;
	return ps_edit_put_cont(e, &changed);
}

int32_t
ps_rule_record_loss(const struct ps_state *s, struct ps_edit *e, uint32_t rank, bool accepted)
{
	const struct ps_selection sel   = {.rank = rank};
	const char               *label = s->pool.props.label;
	char                      holders[PS_HOLDERS_TEXT_MAX];
	int32_t                   status = 0;

	if (!accepted && ps_holds_values(s, &sel, holders))
		return fault_plain(
		    e->why, -DER_DATA_LOSS,
		    "rank %u is empty but held the only copy of values of %s. Restore its storage "
		    "or, if that is gone for good, accept that pool %s has lost them with "
		    "`" CMD_HARM(REINTEGRATE,
				 "dmg pool reintegrate " ARG " --ranks %u --force") "`",
		    rank, holders, label[0] != '\0' ? label : s->pool.uuid.s, s->pool.uuid.s, rank);
	vec_foreach (&s->conts, c)
		if (status == 0 && is_placed_on(&s->pool.map, c, &sel) &&
		    !rank_is_among(rank, c->lost_ranks.v, c->lost_ranks.n))
			status = add_lost_rank(e, c, rank);
	return status;
}
