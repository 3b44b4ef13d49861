/*
 * Classifies each target from the pool map and its rank's answer, then finds the containers that
 * are placed on targets that cannot be read.
 */
#include "engine/pool_values.h"

#include "embedded/pool_ext.h"
#include "poolsvc/placement.h"

#define CONTAINERS_LISTED 256

enum health { HEALTH_READABLE, HEALTH_UNAVAILABLE, HEALTH_LOST };

struct target_health {
	uint32_t    rank;
	enum health health;
};

struct value_set {
	struct rank_set       ranks;
	const struct ps_cont *last; /* counted most recently */
	char                 *names[CONTAINERS_LISTED];
	uint32_t              count;
};

struct survey {
	VEC(struct target_health) targets; /* by target number */
	struct value_set unavailable, lost;
	struct rank_set  draining, used;
};

static void
survey_fini(struct survey *v)
{
	vec_fini(&v->targets);
	rank_set_fini(&v->unavailable.ranks);
	rank_set_fini(&v->lost.ranks);
	rank_set_fini(&v->draining);
	rank_set_fini(&v->used);
}

static const struct eng_answer *
find_answer(const struct eng_answer *answers, size_t n, uint32_t rank)
{
	for (size_t i = 0; answers != NULL && i < n; i++)
		if (answers[i].rank == rank)
			return &answers[i];
	return NULL;
}

static enum health
reported_health(const struct eng_answer *a, size_t index)
{
	const Eng__TargetSpace *target;

	if (a != NULL && a->status == -DER_NONEXIST)
		return HEALTH_LOST;
	if (a == NULL || a->status != 0 || index >= a->resp->n_targets)
		return HEALTH_UNAVAILABLE;
	target = a->resp->targets[index];
	/* A damaged file or a missing device can be restored. */
	return target->lost != 0 || target->device_unavailable ? HEALTH_UNAVAILABLE
							       : HEALTH_READABLE;
}

static int
survey_targets(struct survey *v, const struct ps_map *m, const struct eng_answer *answers, size_t n)
{
	vec_foreach (&m->ranks, rank) {
		const struct eng_answer *a = find_answer(answers, n, rank->rank);

		for (size_t i = 0; i < rank->targets.n; i++) {
			const struct ps_target *target = &rank->targets.v[i];
			struct target_health    t = {.rank = rank->rank, .health = HEALTH_READABLE};

			if (answers != NULL)
				t.health = reported_health(a, i);
			if (t.health == HEALTH_READABLE && !ps_target_serves(target))
				t.health = HEALTH_UNAVAILABLE;
			if (vec_push(&v->targets, t) < 0)
				return -ENOMEM;
			if (target->state == PS_TARGET_DRAIN &&
			    rank_set_add(&v->draining, rank->rank) < 0)
				return -ENOMEM;
		}
	}
	return 0;
}

static int
set_add(struct value_set *set, const struct ps_cont *c, uint32_t rank)
{
	if (set->last != c) {
		if (set->count < CONTAINERS_LISTED)
			set->names[set->count] = (char *)ps_cont_name(c);
		set->count++;
		set->last = c;
	}
	return rank_set_add(&set->ranks, rank);
}

static int
survey_container(struct survey *v, const struct ps_cont *c)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < c->lost_ranks.n; i++)
		r = set_add(&v->lost, c, c->lost_ranks.v[i]);
	for (size_t i = 0; r == 0 && i < c->targets.n; i++) {
		const struct target_health *t;

		if (c->targets.v[i] >= v->targets.n)
			continue;
		t = &v->targets.v[c->targets.v[i]];
		r = rank_set_add(&v->used, t->rank);
		if (r == 0 && t->health != HEALTH_READABLE)
			r = set_add(t->health == HEALTH_LOST ? &v->lost : &v->unavailable, c,
				    t->rank);
	}
	return r;
}

/* The caller frees the message's ranks, which are NULL without memory. */
static Embedded__ValueSet
set_message(struct value_set *set)
{
	Embedded__ValueSet m = EMBEDDED__VALUE_SET__INIT;

	m.ranks           = rank_set_text(&set->ranks);
	m.containers      = set->names;
	m.n_containers    = MIN(set->count, (uint32_t)CONTAINERS_LISTED);
	m.container_count = set->count;
	return m;
}

static int
attach(struct survey *v, Mgmt__PoolQueryResp *resp)
{
	Embedded__PoolExtension ext         = EMBEDDED__POOL_EXTENSION__INIT;
	Embedded__PoolValues    values      = EMBEDDED__POOL_VALUES__INIT;
	Embedded__ValueSet      unavailable = set_message(&v->unavailable);
	Embedded__ValueSet      lost        = set_message(&v->lost);
	int                     r           = -ENOMEM;

	values.copies         = 1;
	values.unavailable    = &unavailable;
	values.lost           = &lost;
	values.draining_ranks = rank_set_text(&v->draining);
	values.used_ranks     = rank_set_text(&v->used);
	ext.values            = &values;
	if (unavailable.ranks != NULL && lost.ranks != NULL && values.draining_ranks != NULL &&
	    values.used_ranks != NULL)
		r = pool_ext_add(&resp->base, &ext);
	free(unavailable.ranks);
	free(lost.ranks);
	free(values.draining_ranks);
	free(values.used_ranks);
	return r;
}

int
eng_values_attach(const struct ps_state *s, const struct eng_answer *answers, size_t n,
		  Mgmt__PoolQueryResp *resp)
{
	_cleanup_(survey_fini) struct survey v = {0};
	int                                  r = survey_targets(&v, &s->pool.map, answers, n);

	for (size_t i = 0; r == 0 && i < s->conts.n; i++)
		if (!s->conts.v[i].destroying)
			r = survey_container(&v, &s->conts.v[i]);
	if (r == 0)
		r = attach(&v, resp);
	return r < 0 ? r : v.unavailable.count + v.lost.count > 0;
}
