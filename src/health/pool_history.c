/* Derives a pool's failures from successive views of its map. */
#include "health/pool_history.h"

#include "health/health_private.h"
#include "health/rank_sets.h"
#include "health/releases.h"

struct view {
	struct rank_set excluded, unrebuilt;
	struct rank_set returning; /* stored among the unrebuilt ones */
	struct rank_set unadded;   /* the excluded ranks that never had data; not stored */
};

static void
view_fini(struct view *view)
{
	rank_set_fini(&view->excluded);
	rank_set_fini(&view->unrebuilt);
	rank_set_fini(&view->returning);
	rank_set_fini(&view->unadded);
}

static int
store(char **field, const struct rank_set *set)
{
	char *text = rank_set_text(set);

	if (text == NULL)
		return -ENOMEM;
	if (*field != protobuf_c_empty_string)
		free(*field);
	*field = text;
	return 0;
}

/* Adds a failure to those that were not acknowledged yet. */
static int
note(Health__PoolFailure **slot, const struct rank_set *ranks, size_t domains,
     const struct health_observation *o)
{
	_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT;

	if (*slot == NULL) {
		*slot = malloc(sizeof(**slot));
		if (*slot == NULL)
			return -ENOMEM;
		health__pool_failure__init(*slot);
	}
	(*slot)->time_ms = o->time_ms;
	(*slot)->domains = MAX((*slot)->domains, (uint32_t)domains);
	(*slot)->rd_fac  = o->status->rd_fac;
	return health_ranks_parse(&all, (*slot)->ranks)
		   ?: rank_set_merge(&all, ranks) ?: store(&(*slot)->ranks, &all);
}

static bool
may_have_containers(const Health__PoolStatus *status)
{
	return !status->has_containers || status->containers > 0;
}

/*
 * Only a rank that has newly failed makes a failure, so an acknowledgement lasts through the rebuild.
 * A pool is degraded without such a rank if its reintegration began before it was seen.
 */
static int
note_seen(Health__PoolHistory *history, const struct view *before, const struct view *now,
	  const struct health_observation *o)
{
	bool   is_new  = o->status->degraded && !history->degraded;
	size_t domains = 0;
	int    r;

	rank_set_foreach(&now->unrebuilt, rank) is_new =
	    is_new || !rank_set_has(&before->unrebuilt, (uint32_t)rank);
	if (!is_new)
		return 0;
	r = health_count_domains(&now->unrebuilt, o->domain_of, o->arg, &domains);
	if (r < 0)
		return r;
	domains = MAX(domains, (size_t)1);
	if (domains > o->status->rd_fac)
		return note(&history->exceeded, &now->unrebuilt, domains, o);
	if (o->vouched != NULL && !rank_set_empty(o->vouched) &&
	    health_ranks_within(&now->unrebuilt, o->vouched))
		return 0;
	if (may_have_containers(o->status))
		return note(&history->tolerated, &now->unrebuilt, domains, o);
	return 0;
}

/* Ranks that have left the pool since the last view, without a known drain and already rebuilt. */
static int
note_unseen(Health__PoolHistory *history, const struct view *before, const struct view *now,
	    const struct rank_set *drained, const struct health_observation *o)
{
	_cleanup_(rank_set_fini) struct rank_set unseen  = RANK_SET_INIT;
	size_t                                   domains = 0;
	int                                      r       = rank_set_copy(&unseen, &now->excluded)
		    ?: health_ranks_remove(&unseen, &before->excluded)
		    ?: health_ranks_remove(&unseen, &now->unrebuilt)
		    ?: health_ranks_remove(&unseen, drained)
		    ?: health_ranks_remove(&unseen, &now->unadded);

	if (r < 0 || rank_set_empty(&unseen) || !may_have_containers(o->status))
		return r;
	return health_count_domains(&unseen, o->domain_of, o->arg, &domains)
		   ?: note(&history->unseen, &unseen, domains, o);
}

/* A rank that is taken back before its rebuild has ended lacks its data, but the map no longer names it. */
static int
add_returning(const struct view *before, struct view *now)
{
	_cleanup_(rank_set_fini) struct rank_set returning = RANK_SET_INIT;

	return rank_set_copy(&returning, &before->returning)
		   ?: rank_set_merge(&returning, &before->unrebuilt)
		   ?: health_ranks_remove(&returning, &now->excluded)
		   ?: rank_set_merge(&now->unrebuilt, &returning);
}

static int
parse_stored(const Health__PoolHistory *history, struct view *ret)
{
	int r = health_ranks_parse(&ret->excluded, history->excluded_ranks)
		    ?: health_ranks_parse(&ret->returning, history->unrebuilt_ranks);

	return r
		   ?: rank_set_intersect(&ret->returning, &ret->excluded, &ret->unrebuilt)
		   ?: health_ranks_remove(&ret->returning, &ret->excluded);
}

/* An unrebuilt rank that the map does not exclude is being taken back. */
static int
note_move(Health__PoolHistory *history, const struct view *now, const Health__PoolStatus *status)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT;
	bool returns = !health_ranks_within(&now->unrebuilt, &now->excluded);
	int  r       = health_pool_has_move(status, returns) ? health_used_ranks(status, &used) : 0;

	return r ?: store(&history->moving_ranks, &used);
}

/* An engine that restarts before its extension has ended knows only the earlier ranks again. */
static int
note_addition(Health__PoolHistory *history, const struct health_observation *o)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	Health__PoolAddition                    *a     = history->addition;
	int                                      r;

	if (a == NULL)
		return 0;
	if (!a->is_moving && !(o->status->fills_targets && str_empty(history->returned_ranks)))
		return 0;
	if (!a->is_moving && !health_pool_has_move(o->status, true))
		return 0;
	a->is_moving = health_pool_has_move(o->status, true);
	r            = health_ranks_parse(&ranks, a->ranks);
	rank_set_foreach(&ranks, rank)
	{
		a->incarnation = MAX(a->incarnation, o->incarnation_of((uint32_t)rank, o->arg));
	}
	return r;
}

int
health_history_observe(Health__PoolHistory *history, const struct health_observation *o)
{
	_cleanup_(view_fini) struct view         before = {0}, now = {0};
	_cleanup_(rank_set_fini) struct rank_set drained = RANK_SET_INIT;
	int r = parse_stored(history, &before)
		    ?: health_ranks_parse(&drained, history->drained_ranks)
		    ?: health_ranks_parse(&now.excluded, o->status->disabled_ranks)
		    ?: health_ranks_parse(&now.unadded, o->status->new_ranks)
		    ?: rank_set_merge(&now.excluded, &now.unadded)
		    ?: health_ranks_parse(&now.unrebuilt, o->status->unrebuilt_ranks);

	if (r == 0)
		r = note_seen(history, &before, &now, o)
			?: note_unseen(history, &before, &now, &drained, o)
			?: health_ranks_remove(&drained, &now.unrebuilt);
	if (r == 0 && o->status->degraded)
		r = add_returning(&before, &now);
	if (r < 0)
		return r;
	history->degraded = o->status->degraded;
	return note_move(history, &now, o->status)
		   ?: note_addition(history, o)
		   ?: store(&history->excluded_ranks, &now.excluded)
		   ?: store(&history->unrebuilt_ranks, &now.unrebuilt)
		   ?: store(&history->drained_ranks, &drained);
}

static int
set_rank(char **field, uint32_t rank, bool is_in)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	int                                      r     = health_ranks_parse(&ranks, *field);

	if (r == 0)
		r = is_in ? rank_set_add(&ranks, rank) : rank_set_del(&ranks, rank);
	return r < 0 ? r : store(field, &ranks);
}

int
health_history_set_drained(Health__PoolHistory *history, uint32_t rank, bool drained)
{
	return set_rank(&history->drained_ranks, rank, drained);
}

int
health_history_set_maintenance(Health__PoolHistory *history, uint32_t rank, bool maintenance)
{
	return set_rank(&history->maintenance_ranks, rank, maintenance);
}

int
health_history_drained_by_command(const Health__PoolHistory *history, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set others = RANK_SET_INIT;

	return health_ranks_parse(ret, history->drained_ranks)
		   ?: health_ranks_parse(&others, history->maintenance_ranks) ?: health_ranks_remove(ret, &others);
}

int
health_history_add_return(Health__PoolHistory *history, uint32_t rank)
{
	return set_rank(&history->returned_ranks, rank, true);
}

/* One record serves all extensions: the ranks that have not restarted since theirs stay in it. */
int
health_history_add_extension(Health__PoolHistory *history, const struct rank_set *used,
			     const struct rank_set *added, health_incarnation_fn incarnation_of,
			     const void *arg)
{
	_cleanup_(rank_set_fini) struct rank_set before = RANK_SET_INIT, stale = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set known = RANK_SET_INIT, earlier = RANK_SET_INIT;
	Health__PoolAddition                    *a = history->addition;
	int                                      r;

	if (health_ranks_within(added, used))
		return 0;
	if (a == NULL) {
		a = history->addition = malloc(sizeof(*a));
		if (a == NULL)
			return -ENOMEM;
		health__pool_addition__init(a);
	}
	r = health_ranks_parse(&before, a->ranks) ?: health_ranks_parse(&known, a->earlier_ranks);
	for (uint64_t rank = 0; r == 0 && rank_set_next(&before, &rank); rank++)
		if (rank_set_has(used, (uint32_t)rank) &&
		    incarnation_of((uint32_t)rank, arg) <= a->incarnation)
			r = rank_set_add(&stale, (uint32_t)rank);
	if (r == 0)
		r = rank_set_empty(&stale) ? rank_set_copy(&earlier, used)
					   : rank_set_intersect(&known, used, &earlier);
	if (r == 0 &&
	    rank_set_empty(&earlier)) /* no removal can protect the stale ranks any more */
		r = rank_set_copy(&earlier, used) ?: health_ranks_remove(&earlier, &stale);
	for (uint64_t rank = 0; r == 0 && rank_set_next(added, &rank); rank++) {
		if (rank_set_has(used, (uint32_t)rank))
			continue;
		a->incarnation = MAX(a->incarnation, incarnation_of((uint32_t)rank, arg));
		r              = rank_set_add(&stale, (uint32_t)rank);
	}
	return r ?: store(&a->ranks, &stale)
		 ?: store(&a->earlier_ranks, &earlier)
		 ?: store(&history->returned_ranks, &(struct rank_set)RANK_SET_INIT);
}

int
health_history_add_risk(Health__PoolHistory *history, enum engine_fault fault,
			const struct rank_set *ranks, uint64_t time_ms)
{
	static const Health__PoolStatus unknown = HEALTH__POOL_STATUS__INIT;

	return note(fault == ENGINE_FAULT_SKIPPED_OBJECTS ? &history->skipped_objects
							  : &history->wrong_blocks,
		    ranks, 0, &(struct health_observation){.status = &unknown, .time_ms = time_ms});
}

bool
health_history_acknowledge(Health__PoolHistory *history)
{
	Health__PoolFailure **slots[] = {&history->exceeded, &history->tolerated, &history->unseen,
					 &history->skipped_objects, &history->wrong_blocks};
	bool                  any     = history->restored;

	history->restored = false;
	for (size_t i = 0; i < ARRAY_SIZE(slots); i++) {
		if (*slots[i] == NULL)
			continue;
		health__pool_failure__free_unpacked(*slots[i], NULL);
		*slots[i] = NULL;
		any       = true;
	}
	return any;
}
