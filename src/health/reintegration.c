/*
 * Replaces the advice to reintegrate ranks pool by pool with one dmg system reintegrate. That
 * command changes every pool that lacks the ranks, so it is advised only for ranks that each such
 * pool is advised to take back anyway.
 */
#include "health/closed_containers.h"
#include "health/health_private.h"
#include "health/rank_sets.h"

#define PAIRS_MAX 32768 /* of a pool and a rank, that the server accepts in one command */
#define CHECK_ALL_POOLS                                                                            \
	"in each pool that lacks the ranks, check each "                                           \
	"container on a client: " RUN_INSPECT_CONTAINERS_ALL                                       \
	". If one is closed, these ranks may have its only copy: " HEALTH_REOPEN_WITH(             \
	    RUN_POOL_KEEP_DATA_ANY)

/* The ranks that a pool is advised to take back now, indexed like the pools. */
struct advised {
	struct rank_set *of_pool;
	size_t           n;
};

static void
advised_fini(struct advised *advised)
{
	for (size_t i = 0; advised->of_pool != NULL && i < advised->n; i++)
		rank_set_fini(&advised->of_pool[i]);
	free(advised->of_pool);
}

/* A mute may mean that the pool is to do without the ranks. Sets *at as health_find_item_pool(). */
static bool
advises_return(const struct health_run *run, const struct health_item *item, size_t *at)
{
	struct health_item_step steps[HEALTH_MAX_STEPS];
	struct health_fix       fix;

	if (item->muted_until_ms != 0 || !health_find_item_pool(run->facts, item, at))
		return false;
	fix = health_fix_for_excluded(run->facts->pools[*at], true);
	for (size_t i = 0; i < HEALTH_MAX_STEPS; i++)
		steps[i] = (struct health_item_step){fix.steps[i].action, TEXT(fix.steps[i].text)};
	return health_steps_equal(item->steps, steps);
}

static bool
all_pools_answered(const Health__SystemFacts *facts)
{
	for (size_t i = 0; i < facts->n_pools; i++)
		if (facts->pools[i]->status == NULL)
			return false;
	return true;
}

/* Adds the ranks that the command would return to the pool, although nothing advises that. */
static void
add_unadvised(struct health_run *run, const Health__Pool *pool, const struct rank_set *advised,
	      struct rank_set *unadvised)
{
	_cleanup_(rank_set_fini) struct rank_set out = RANK_SET_INIT;

	health_note_error(run, health_ranks_add(&out, pool->status->disabled_ranks));
	/* It would fail for these. */
	health_note_error(run, health_ranks_add(&out, pool->status->new_ranks));
	if (pool->history != NULL) /* a drain that runs has not disabled them yet */
		health_note_error(run, health_ranks_add(&out, pool->history->drained_ranks));
	health_note_error(run,
			  health_ranks_remove(&out, advised) ?: rank_set_merge(unadvised, &out));
}

/* *ret stays empty unless the command replaces those of several pools. */
static void
choose_ranks(struct health_run *run, const struct advised *advised, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set unadvised = RANK_SET_INIT, common = RANK_SET_INIT;
	size_t                                   n_pools = 0, n_pairs = 0;

	for (size_t i = 0; i < advised->n; i++)
		add_unadvised(run, run->facts->pools[i], &advised->of_pool[i], &unadvised);
	for (size_t i = 0; i < advised->n; i++) {
		const struct rank_set *ranks = &advised->of_pool[i];

		n_pairs += rank_set_count(ranks);
		rank_set_fini(&common);
		health_note_error(run, rank_set_intersect(ranks, &unadvised, &common));
		if (rank_set_empty(ranks) || !rank_set_empty(&common))
			continue;
		health_note_error(run, rank_set_merge(ret, ranks));
		n_pools++;
	}
	if (n_pools < 2 || n_pairs > PAIRS_MAX)
		rank_set_fini(ret);
}

static void
replace_text(struct health_run *run, struct health_item_step *step, char *text)
{
	if (text == NULL) {
		health_note_error(run, -ENOMEM);
		return;
	}
	free(step->text);
	step->text = text;
}

/* The steps are those of health_fix_for_excluded(). Their actions stay limited to the line's pool. */
static void
advise_system_command(struct health_run *run, struct health_item *item, const char *ranks)
{
	char *command = str_format(CMD("dmg system reintegrate --ranks " OPT_ARG), ranks);

	if (command == NULL) {
		health_note_error(run, -ENOMEM);
	} else if (item->steps[0].action == ADVICE_REINTEGRATE) {
		replace_text(
		    run, &item->steps[0],
		    str_format("the ranks run, but pools have excluded them: %s", command));
	} else {
		replace_text(run, &item->steps[0], strdup(CHECK_ALL_POOLS));
		replace_text(run, &item->steps[1], str_format("Otherwise: %s", command));
	}
	free(command);
}

void
health_merge_reintegrations(struct health_run *run)
{
	_cleanup_(advised_fini) struct advised   advised = {.n = run->facts->n_pools};
	_cleanup_(rank_set_fini) struct rank_set ranks   = RANK_SET_INIT;
	_cleanup_(freep) char                   *text    = NULL;
	size_t                                   at      = 0;

	if (advised.n < 2 || run->items.n == 0 || !all_pools_answered(run->facts))
		return;
	advised.of_pool = calloc(advised.n, sizeof(*advised.of_pool));
	if (advised.of_pool == NULL) {
		health_note_error(run, -ENOMEM);
		return;
	}
	vec_foreach (&run->items, item)
		if (advises_return(run, item, &at))
			health_note_error(run, rank_set_merge(&advised.of_pool[at], &item->ranks));
	choose_ranks(run, &advised, &ranks);
	if (rank_set_empty(&ranks))
		return;
	text = rank_set_text(&ranks);
	health_note_error(run, text == NULL ? -ENOMEM : 0);
	vec_foreach (&run->items, item)
		if (text != NULL && advises_return(run, item, &at) &&
		    health_ranks_within(&item->ranks, &ranks))
			advise_system_command(run, item, text);
}
