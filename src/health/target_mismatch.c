/*
 * Finds the ranks whose engine has another number of targets than a pool has for them, and withholds
 * the advice that would make such an engine abort. target_counts.h has the rule.
 */
#include <stdio.h>
#include <string.h>

#include "health/health_private.h"
#include "health/rank_sets.h"

#define WITHHELD                                                                                   \
	"an engine with the wrong number of targets would abort; see RANK_TARGETS_MISMATCH first"

/* The ranks whose engines have one number. */
struct group {
	uint32_t        targets;
	struct rank_set ranks;
	struct rank_set needed; /* those of them that a pool has with this number */
};

struct groups {
	VEC(struct group) list;
};

static void
groups_fini(struct groups *groups)
{
	vec_foreach (&groups->list, g) {
		rank_set_fini(&g->ranks);
		rank_set_fini(&g->needed);
	}
	vec_fini(&groups->list);
}

static struct group *
find_group(const struct groups *groups, uint32_t targets)
{
	vec_foreach (&groups->list, g)
		if (g->targets == targets)
			return g;
	return NULL;
}

static int
group_ranks(const struct health_run *run, struct groups *groups)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < run->facts->n_ranks; i++) {
		const Health__Engine *engine = health_rank_engine(run, run->facts->ranks[i]);

		if (engine == NULL || engine->targets == 0)
			continue;
		if (find_group(groups, engine->targets) == NULL)
			r = vec_push(&groups->list, (struct group){.targets = engine->targets});
		r = r ?: rank_set_add(&find_group(groups, engine->targets)->ranks, engine->rank);
	}
	return r;
}

/* 0 if it is not known. Other checks report a pool that does not answer. */
static uint32_t
targets_of(const Health__Pool *pool)
{
	return pool->status != NULL ? health_targets_per_rank(pool->status) : 0;
}

/* A rank that is out of the pool counts too, because it returns with the pool's number. */
static int
add_ranks_in_pool(const Health__Pool *pool, const struct group *g, struct rank_set *out)
{
	_cleanup_(rank_set_fini) struct rank_set own = RANK_SET_INIT, both = RANK_SET_INIT;

	return health_pool_ranks(pool->status, &own)
		   ?: rank_set_intersect(&own, &g->ranks, &both) ?: rank_set_merge(out, &both);
}

static void
withhold_from(struct health_run *run, struct health_item *item, size_t first)
{
	for (size_t i = first; i < HEALTH_MAX_STEPS; i++) {
		free(item->steps[i].text);
		item->steps[i] = (struct health_item_step){0};
	}
	item->steps[first].text = strdup(WITHHELD);
	if (item->steps[first].text == NULL)
		health_note_error(run, -ENOMEM);
	else
		item->steps[first].action = ADVICE_INSPECT;
}

/* In the findings about these ranks and this pool, or about no pool if pool_uuid is "". */
static void
withhold_return(struct health_run *run, const char *pool_uuid, const struct rank_set *ranks)
{
	vec_foreach (&run->items, item) {
		if (!str_eq(item->pool_uuid, pool_uuid) || !health_ranks_meet(&item->ranks, ranks))
			continue;
		for (size_t i = 0; i < HEALTH_MAX_STEPS; i++) {
			enum advice_action action = item->steps[i].action;

			if (action == ADVICE_START_RANKS || action == ADVICE_REINTEGRATE ||
			    action == ADVICE_REOPEN_CONTAINERS || action == ADVICE_EXTEND_POOL)
				withhold_from(run, item, i);
		}
	}
}

/* Adds the ranks whose hosts need an edit to *edited. */
static void
check_pool(struct health_run *run, const Health__Pool *pool, uint32_t targets,
	   const struct group *g, struct rank_set *edited)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	char                                     summary[HEALTH_TEXT_SIZE], edit[HEALTH_TEXT_SIZE];
	struct health_fix                        fix = FIX(EDIT_CONFIG, edit);

	health_note_error(run, add_ranks_in_pool(pool, g, &ranks));
	if (rank_set_empty(&ranks))
		return;
	(void)snprintf(summary, sizeof(summary),
		       "targets is %u for the engines of these ranks, but %u for the pool, so they "
		       "cannot serve it and can abort",
		       g->targets, targets);
	health_format_fix(edit, sizeof(edit),
			  "on {rank_hosts}, set targets to %u in daos_server.yml; "
			  "then " HEALTH_FIX_RESTART,
			  targets);
	if (health_ranks_meet(&ranks, &g->needed))
		fix = FIX(INSPECT, "other pools need the present number, so do not reintegrate "
				   "these ranks into this pool");
	else
		health_note_error(run, rank_set_merge(edited, &ranks));
	withhold_return(run, pool->uuid, &ranks);
	health_add(
	    run, HEALTH_RANK_TARGETS_MISMATCH,
	    (struct health_finding){.summary = summary, .fix = fix, .ranks = &ranks, .pool = pool});
}

void
health_check_targets(struct health_run *run)
{
	_cleanup_(groups_fini) struct groups     groups = {0};
	_cleanup_(rank_set_fini) struct rank_set edited = RANK_SET_INIT;
	const Health__SystemFacts               *facts  = run->facts;

	health_note_error(run, group_ranks(run, &groups));
	for (size_t i = 0; groups.list.n > 0 && i < facts->n_pools; i++) {
		struct group *g = find_group(&groups, targets_of(facts->pools[i]));

		if (g != NULL)
			health_note_error(run, add_ranks_in_pool(facts->pools[i], g, &g->needed));
	}
	for (size_t i = 0; groups.list.n > 0 && i < facts->n_pools; i++) {
		uint32_t targets = targets_of(facts->pools[i]);

		vec_foreach (&groups.list, g)
			if (targets != 0 && targets != g->targets)
				check_pool(run, facts->pools[i], targets, g, &edited);
	}
	if (!rank_set_empty(&edited))
		withhold_return(run, "", &edited);
}
