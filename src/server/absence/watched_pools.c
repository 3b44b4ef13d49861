/*
 * Sorts the pools into two lists. The rules see only the watched pools: those that may use a reserved
 * or an absent rank, or whose self_heal is saved. The others are bystanders. They get no query, so work
 * on one host costs in proportion to that host's pools.
 */
#include "server/absence/machine_private.h"

static void
pool_fini(struct avail_pool *p)
{
	avail_pool_map_fini(&p->map);
	rank_set_fini(&p->unused);
	rank_set_fini(&p->accepted);
	rank_set_fini(&p->declined);
	rank_set_fini(&p->withheld);
	vec_fini(&p->updates);
	free(p->error);
}

/* Keeps what does not depend on the pool's answers. */
static void
forget_answers(struct avail_pool *p)
{
	struct avail_pool next = {.uuid       = p->uuid,
				  .stored     = p->stored,
				  .unused     = p->unused,
				  .resumed    = p->resumed,
				  .changed_ms = p->changed_ms,
				  .change_failures =
				      p->request == AVAIL_POOL_RESUME ? p->change_failures : 0,
				  .request = p->request};

	if (p->in_flight)
		return;
	p->unused = (struct rank_set)RANK_SET_INIT;
	pool_fini(p);
	*p = next;
}

void
avail_forget_pools(struct avail *a)
{
	vec_foreach (&a->pools, p)
		forget_answers(p);
}

void
avail_free_pools(struct avail *a)
{
	vec_foreach (&a->pools, p)
		pool_fini(p);
	vec_foreach (&a->bystanders, p)
		pool_fini(p);
	vec_fini(&a->pools);
	vec_fini(&a->bystanders);
}

static int
compare_pool(const void *uuid, const void *element)
{
	return strcmp(((const struct uuid *)uuid)->s, ((const struct avail_pool *)element)->uuid.s);
}

static struct avail_pool *
find_in(const struct avail_pool *pools, size_t n, const struct uuid *uuid)
{
	return n > 0 ? bsearch(uuid, pools, n, sizeof(*pools), compare_pool) : NULL;
}

struct avail_pool *
avail_find_pool(const struct avail *a, const struct uuid *uuid)
{
	return find_in(a->pools.v, a->pools.n, uuid)
		   ?: find_in(a->bystanders.v, a->bystanders.n, uuid);
}

/* A place in a sorted list of the previous step. */
struct cursor {
	struct avail_pool *v;
	size_t             n, at;
};

/* Moves the pool to *ret, if the list has it. The entries before it are pools that are gone. */
static bool
take_pool(struct cursor *c, const struct uuid *uuid, struct avail_pool *ret)
{
	for (; c->at < c->n && strcmp(c->v[c->at].uuid.s, uuid->s) < 0; c->at++)
		pool_fini(&c->v[c->at]);
	if (c->at == c->n || !str_eq(c->v[c->at].uuid.s, uuid->s))
		return false;
	*ret = c->v[c->at++];
	return true;
}

static void
drop_rest(struct cursor *c)
{
	for (; c->at < c->n; c->at++)
		pool_fini(&c->v[c->at]);
	free(c->v);
}

/* The plan of a rolling restart names all its ranks, but only its step takes any away. */
static void
find_reserved(struct avail_step *s, struct rank_set *out)
{
	vec_foreach (&s->items, x)
		if (x->msg->kind != AVAIL_KIND(ROLLING_RESTART) || s->lists_targets)
			avail_check(s, rank_set_merge(out, &x->ranks));
}

/* No command gives an absent rank to a pool, so an answer holds for as long as the rank is absent. */
static void
update_unused(struct avail_step *s, struct avail_pool *p, const struct rank_set *absent)
{
	struct rank_set unused = RANK_SET_INIT;

	if (avail_pool_is_current(s->a, p) && !avail_overlap(&p->map.used, absent))
		avail_intersect(s, &s->a->absences.ranks, &s->outside, &unused);
	avail_intersect(s, &p->unused, &s->outside, &unused);
	rank_set_fini(&p->unused);
	p->unused = unused;
}

static bool
is_watched(struct avail_step *s, const struct avail_pool *p, const struct rank_set *reserved,
	   const struct rank_set *absent)
{
	const struct rank_set *extent = p->stored->extent;
	AVAIL_RANKS(ranks);

	if (extent == NULL || p->stored->saved != NULL || avail_overlap(reserved, extent))
		return true;
	if (p->in_flight && p->request != AVAIL_POOL_RESUME)
		return true;
	avail_intersect(s, absent, extent, &ranks);
	return s->error != 0 || !health_ranks_within(&ranks, &p->unused);
}

void
avail_match_pools(struct avail_step *s)
{
	struct avail        *a     = s->a;
	struct cursor        old[] = {{a->pools.v, a->pools.n}, {a->bystanders.v, a->bystanders.n}};
	__typeof__(a->pools) watched         = {0};
	__typeof__(a->bystanders) bystanders = {0};
	AVAIL_RANKS(reserved);
	AVAIL_RANKS(absent);

	find_reserved(s, &reserved);
	avail_check(s, rank_set_merge(&absent, &s->outside)
			   ?: rank_set_merge(&absent, &a->hosts.dead)
			   ?: rank_set_merge(&absent, &a->absences.ranks)
			   ?: vec_reserve(&watched, s->in->n_pools)
			   ?: vec_reserve(&bystanders, s->in->n_pools));
	if (s->error != 0) {
		vec_fini(&watched);
		vec_fini(&bystanders);
		return;
	}
	for (size_t i = 0; i < s->in->n_pools; i++) {
		const struct avail_stored_pool *stored = &s->in->pools[i];
		struct avail_pool               p      = {.uuid = stored->uuid};

		/* No pause has refused anything to a pool that was created after it. */
		if (!take_pool(&old[0], &stored->uuid, &p) &&
		    !take_pool(&old[1], &stored->uuid, &p))
			p.resumed = a->paused_ms != 0 && stored->created_ms > a->paused_ms;
		p.stored = stored;
		update_unused(s, &p, &absent);
		if (is_watched(s, &p, &reserved, &absent)) {
			watched.v[watched.n++] = p;
		} else {
			forget_answers(&p);
			bystanders.v[bystanders.n++] = p;
		}
	}
	drop_rest(&old[0]);
	drop_rest(&old[1]);
	a->pools      = watched;
	a->bystanders = bystanders;
}
