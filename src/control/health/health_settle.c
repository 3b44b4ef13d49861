/*
 * Follows the pools that were changing when the facts were collected: it collects again, and takes
 * over only what became of them. Later pools are not added, so a stream of them cannot prolong the wait.
 */
#include "control/health/health_collect.h"
#include "health/rank_sets.h"
#include "maintenance/planned.h"

#define PAUSE_MIN_MS  50
#define PAUSE_MAX_MS  2000
#define ROUND_MIN_MS  500 /* a server keeps 300 ms of a request's time for its reply */
#define ROUND_MAX_MS  2700
#define UNREPORTED_MS 2000
#define CREATION_MS   (10 * 60 * 1000ULL) /* the leader's limit */

struct settling {
	struct daosctl      *context;
	struct ctl_arena    *memory; /* of the facts */
	Health__SystemFacts *facts;
	uint64_t             end_ms;
	VEC(Health__Pool *) pending; /* rows of the facts */
	/* `before` is the pool's former state, or NULL at the first look. */
	bool (*is_pending)(const struct settling *x, const Health__Pool *pool, const char *before);
	struct rank_set ranks;
};

static void
settling_fini(struct settling *x)
{
	vec_fini(&x->pending);
	rank_set_fini(&x->ranks);
}

static const Health__Pool *
find_pool(const Health__SystemFacts *facts, const char *uuid)
{
	for (size_t i = 0; i < facts->n_pools; i++)
		if (str_eq(facts->pools[i]->uuid, uuid))
			return facts->pools[i];
	return NULL;
}

static void
remove_pool(Health__SystemFacts *facts, const Health__Pool *pool)
{
	size_t kept = 0;

	for (size_t i = 0; i < facts->n_pools; i++)
		if (facts->pools[i] != pool)
			facts->pools[kept++] = facts->pools[i];
	facts->n_pools = kept;
}

static int
take_over(struct settling *x, const Health__SystemFacts *later)
{
	size_t kept = 0;

	vec_foreach (&x->pending, row) {
		const Health__Pool *found  = find_pool(later, (*row)->uuid);
		const char         *before = (*row)->state;

		if (found == NULL) {
			remove_pool(x->facts, *row);
			continue;
		}
		found = ctl_collection_copy(&(struct ctl_collection){.memory = x->memory},
					    &found->base);
		if (found == NULL)
			return -ENOMEM;
		**row = *found;
		if (x->is_pending(x, *row, before))
			x->pending.v[kept++] = *row;
	}
	x->pending.n = kept;
	return 0;
}

/* Without an answer from the same database, the pools stay as they were and the wait ends. */
static int
look_again(struct settling *x)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	struct ctl_collection                        again  = {
				    .context     = x->context,
				    .is_repeated = true,
				    .end_ms = MIN(x->end_ms, loop_now_ms(x->context->loop) + ROUND_MAX_MS)};
	Health__SystemFacts *later;
	int                  r = ctl_arena_new(&memory);

	again.memory = memory;
	if (r == 0)
		r = ctl_collect_facts(&again, &later);
	if (r != 0)
		return r;
	if (later->has_database && str_eq(later->source, x->facts->source))
		return take_over(x, later);
	x->pending.n = 0;
	return 0;
}

static int
settle(struct settling *x)
{
	uint64_t pause_ms = PAUSE_MIN_MS;
	int      r        = 0;

	for (size_t i = 0; r == 0 && i < x->facts->n_pools; i++)
		if (x->is_pending(x, x->facts->pools[i], NULL))
			r = vec_push(&x->pending, x->facts->pools[i]);
	while (r == 0 && x->pending.n > 0 &&
	       loop_now_ms(x->context->loop) + pause_ms + ROUND_MIN_MS <= x->end_ms) {
		(void)ctl_run_for(x->context, pause_ms, &(bool){false});
		pause_ms = MIN(pause_ms * 3 / 2, (uint64_t)PAUSE_MAX_MS);
		r        = look_again(x);
	}
	return r;
}

/* A pool without a whole answer may have just become ready, or is being destroyed. It gets one more look. */
static bool
may_be_changing(const struct settling *x, const Health__Pool *pool, const char *before)
{
	if (!str_eq(pool->state, "Ready"))
		return !pool->held;
	if (before != NULL && str_eq(before, "Ready"))
		return false;
	return pool->status == NULL || !str_empty(pool->error);
}

int
ctl_settle_unreported(struct ctl_collection *x, Health__SystemFacts *facts)
{
	_cleanup_(settling_fini) struct settling s = {
	    .context    = x->context,
	    .memory     = x->memory,
	    .facts      = facts,
	    .end_ms     = MIN(x->end_ms, loop_now_ms(x->context->loop) + UNREPORTED_MS),
	    .is_pending = may_be_changing};

	return settle(&s);
}

static bool
is_new_on_ranks(const struct settling *x, const Health__Pool *pool, const char *before)
{
	_cleanup_(rank_set_fini) struct rank_set common = RANK_SET_INIT;

	if (!pool->in_progress || str_eq(pool->state, "Destroying"))
		return false;
	return str_empty(pool->possible_ranks) ||
	       health_ranks_among(pool->possible_ranks, &x->ranks, &common) < 0 ||
	       !rank_set_empty(&common);
}

int
ctl_settle_creations(struct daosctl *c, struct ctl_arena *memory, Health__SystemFacts *facts,
		     const bool *hosts)
{
	_cleanup_(settling_fini) struct settling s = {.context = c,
						      .memory  = memory,
						      .facts   = facts,
						      .end_ms  = loop_now_ms(c->loop) +
								(c->timeout_ms ?: CREATION_MS),
						      .is_pending = is_new_on_ranks};
	int                                      r = 0;

	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++)
		if (facts->ranks[i]->host < facts->n_hosts && hosts[facts->ranks[i]->host])
			r = rank_set_add(&s.ranks, facts->ranks[i]->rank);
	if (r != 0 || rank_set_empty(&s.ranks))
		return r;
	ctl_progress_begin(c);
	ctl_progress_step(c, "a pool is being created on these hosts");
	r = settle(&s);
	ctl_progress_end(c);
	return r;
}
