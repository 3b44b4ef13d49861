/* Records the outcomes of requests. Only the next step draws conclusions. */
#include <assert.h>

#include "server/absence/machine_private.h"

void
avail_pool_map_fini(struct avail_pool_map *map)
{
	vec_foreach (&map->partial, row)
		free(row->indexes);
	vec_fini(&map->partial);
	rank_set_fini(&map->disabled);
	rank_set_fini(&map->used);
	rank_set_fini(&map->values);
	rank_set_fini(&map->rebuilt_ranks);
	rank_set_fini(&map->returning);
}

/* ---- hosts ---- */

struct view {
	struct rank_set listed, running, dead;
	bool            complete; /* every engine of the group has answered */
};

static void
view_fini(struct view *v)
{
	rank_set_fini(&v->listed);
	rank_set_fini(&v->running);
	rank_set_fini(&v->dead);
}

static int
add_engine(struct view *v, const struct sys_members *ms, const struct sys_engine_view *engine)
{
	const struct sys_member *m = sys_members_by_rank(ms, engine->rank);
	int                      r = m != NULL ? rank_set_add(&v->listed, m->rank) : 0;

	if (m == NULL || (m->state & SYS_MEMBERS_AVAILABLE) == 0)
		return r;
	v->complete &= engine->answered;
	if (r == 0 && engine->answered)
		r = rank_set_add(&v->running, m->rank) ?: rank_set_merge(&v->dead, &engine->dead);
	return r;
}

static int
record_faults(struct avail_hosts *h, const struct sys_engine_view *engine)
{
	struct avail_engine_kind added = {.absent_faults =
					      engine->absent_faults & ENGINE_FAULTS_ALL};

	vec_foreach (&h->kinds, kind)
		if (kind->absent_faults == added.absent_faults)
			return rank_set_add(&kind->ranks, engine->rank);
	return vec_push(&h->kinds, added)
		   ?: rank_set_add(&h->kinds.v[h->kinds.n - 1].ranks, engine->rank);
}

void
avail_forget_faults(struct avail_hosts *h)
{
	vec_foreach (&h->kinds, kind)
		rank_set_fini(&kind->ranks);
	vec_fini(&h->kinds);
}

uint32_t
avail_faults_of(const struct avail_step *s, const struct rank_set *ranks)
{
	uint32_t faults = 0;

	if (!health_ranks_within(ranks, &s->a->hosts.listed))
		return ENGINE_FAULTS_ALL;
	vec_foreach (&s->a->hosts.kinds, kind)
		if (avail_overlap(ranks, &kind->ranks))
			faults |= ENGINE_FAULTS_ALL & ~kind->absent_faults;
	return faults;
}

static int
find_unpolled(struct rank_set *ret, const struct sys_members *ms, const struct sys_host_view *hosts,
	      size_t n)
{
	int r = 0;

	rank_set_fini(ret);
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; r == 0 && hosts[i].state == SYS_REPLY_LEGACY && k < ms->n; k++)
			if (str_eq(ms->v[k]->addr, hosts[i].addr))
				r = rank_set_add(ret, ms->v[k]->rank);
	return r;
}

static void
take_map_poll(struct avail_hosts *h, const struct view *v, int r, uint64_t now_ms)
{
	rank_set_fini(&h->map_dead);
	h->map_has_spread =
	    r == 0 && rank_set_intersect(&v->dead, &v->running, &h->map_dead) == 0 && v->complete;
	h->map_polls++;
	h->map_epoch = h->request_epoch;
	h->map_ms    = now_ms;
}

void
avail_hosts_polled(struct avail *a, const struct sys_members *ms, const struct sys_host_view *hosts,
		   size_t n, uint64_t now_ms)
{
	_cleanup_(view_fini) struct view v = {.complete = true};
	struct avail_hosts              *h = &a->hosts;
	int                              r = 0;

	assert(h->in_flight);
	h->in_flight = false;
	h->ended_ms  = now_ms;
	if (h->request != AVAIL_POLL_MAP) {
		rank_set_fini(&h->measured);
		rank_set_fini(&h->uncommitted);
		avail_forget_faults(h);
	}
	for (size_t i = 0; i < n; i++)
		vec_foreach (&hosts[i].engines, engine) {
			if (r == 0)
				r = add_engine(&v, ms, engine);
			if (r == 0 && h->request != AVAIL_POLL_MAP)
				r = record_faults(h, engine);
			if (r == 0 && h->request == AVAIL_POLL_WRITES)
				r = avail_record_writes(a, engine, now_ms);
		}
	if (h->request == AVAIL_POLL_MAP) {
		take_map_poll(h, &v, r, now_ms);
		return;
	}
	view_fini(&(struct view){h->listed, h->running, h->dead});
	h->listed     = v.listed;
	h->running    = v.running;
	h->dead       = v.dead;
	h->known      = r == 0 && find_unpolled(&h->unpolled, ms, hosts, n) == 0;
	h->has_writes = h->request == AVAIL_POLL_WRITES;
	h->epoch      = h->request_epoch;
	v             = (struct view){0};
}

int
avail_suspect_outage(struct avail *a, const struct sys_members *ms, bool awaited)
{
	int r = vec_reserve(&a->before_outage, ms->n);

	a->outage_is_certain = awaited;
	a->before_outage.n   = 0;
	for (size_t i = 0; r == 0 && i < ms->n; i++)
		if ((ms->v[i]->state & SYS_MEMBERS_AVAILABLE) != 0)
			a->before_outage.v[a->before_outage.n++] =
			    (struct avail_incarnation){ms->v[i]->rank, ms->v[i]->incarnation};
	return r;
}

/* ---- pools ---- */

/* NULL: the pool has gone meanwhile. */
static struct avail_pool *
end_request(struct avail *a, const struct uuid *uuid, uint64_t now_ms)
{
	struct avail_pool *p = avail_find_pool(a, uuid);

	if (p == NULL || !p->in_flight)
		return NULL;
	p->in_flight = false;
	p->ended_ms  = now_ms;
	if (p->served_epoch != p->request_epoch)
		p->served = 0;
	if ((p->served & 1U << p->request) == 0 && p->query_failures == 0 &&
	    p->request != AVAIL_POOL_RESUME)
		a->advanced_ms = now_ms;
	p->served_epoch = p->request_epoch;
	p->served |= 1U << p->request;
	return p;
}

void
avail_pool_queried(struct avail *a, const struct uuid *pool, struct avail_pool_map *map,
		   uint64_t now_ms)
{
	struct avail_pool *p = end_request(a, pool, now_ms);

	if (p != NULL) {
		p->asked          = true;
		p->query_failures = map != NULL ? 0 : p->query_failures + 1;
	}
	if (map == NULL)
		return;
	if (p == NULL) {
		avail_pool_map_fini(map);
		return;
	}
	if (p->known && (p->map.version != map->version || p->map.rebuilt != map->rebuilt))
		p->progress_ms = now_ms;
	/* A pool can give up its drains when a rank or a drive fails, so they are requested again. */
	p->had_failure |=
	    map->degraded || rank_set_count(&map->used) < rank_set_count(&p->map.used);
	if (p->had_failure && !map->busy && !map->degraded) {
		p->had_failure   = false;
		p->drained_epoch = 0;
	}
	if (map->only_map) {
		map->rd_fac    = p->map.rd_fac;
		map->self_heal = p->map.self_heal;
	} else {
		p->properties_ms = now_ms;
	}
	avail_pool_map_fini(&p->map);
	p->map   = *map;
	p->known = true;
	p->stale = false;
	p->epoch = p->request_epoch;
	*map     = (struct avail_pool_map){0};
}

void
avail_pool_changed(struct avail *a, const struct uuid *pool, const char *error, uint64_t now_ms)
{
	struct avail_pool *p = end_request(a, pool, now_ms);

	if (p == NULL)
		return;
	/*
	 * No map changes with `exclude` alone. But after a failure an earlier request may yet arrive,
	 * and a degraded stop needs a new map right before it excludes.
	 */
	if (error == NULL && p->request == AVAIL_POOL_SET_POLICY && p->change_failures == 0 &&
	    !p->degraded && (p->map.self_heal ^ p->sent_self_heal) == AVAIL_HEAL_EXCLUDE) {
		p->map.self_heal = p->sent_self_heal;
		p->stale         = false;
	}
	free(p->error);
	p->error           = error != NULL ? strdup(error) : NULL;
	p->changed_ms      = now_ms;
	p->change_failures = error != NULL ? p->change_failures + 1 : 0;
	p->resumed |= error == NULL && p->request == AVAIL_POOL_RESUME;
	p->rebuilding |= error == NULL && p->request == AVAIL_POOL_REBUILD;
	if (error == NULL && p->request == AVAIL_POOL_DRAIN)
		p->drained_epoch = p->request_epoch;
	/* Without memory the request is repeated, which is harmless. */
	if (error == NULL && p->request == AVAIL_POOL_REINTEGRATE)
		(void)rank_set_add(&p->accepted, p->offered_rank);
}

void
avail_pool_declined(struct avail *a, const struct uuid *pool, enum avail_decline why,
		    uint64_t now_ms)
{
	struct avail_pool *p = avail_find_pool(a, pool);

	avail_pool_changed(a, pool, NULL, now_ms);
	if (p != NULL)
		(void)rank_set_add(&p->declined, p->offered_rank);
	if (p != NULL && why != AVAIL_DECLINE_DRIVES) {
		(void)rank_set_add(&p->withheld, p->offered_rank);
		p->why_withheld = why;
	}
}

/* ---- ranks ---- */

void
avail_ranks_changed(struct avail *a, uint64_t id, const char *error, const struct rank_set *silent)
{
	vec_foreach (&a->progress, p) {
		if (p->request != id)
			continue;
		p->error = error != NULL ? strdup(error) : NULL;
		p->answered =
		    (error == NULL || p->error != NULL) && rank_set_copy(&p->silent, silent) == 0;
		if (!p->answered) { /* no memory: the request is repeated */
			free(TAKE_PTR(p->error));
			p->request = 0;
		}
		a->epoch++;
	}
}

void
avail_repeat_request(struct avail *a, uint64_t id)
{
	vec_foreach (&a->progress, p)
		if (p->request == id)
			p->request = 0;
}

int
avail_step_chosen(struct avail *a, uint64_t id, const struct rank_set *ranks)
{
	vec_foreach (&a->progress, p)
		if (p->request == id && rank_set_copy(&p->chosen, ranks) < 0)
			return -ENOMEM;
	return 0;
}

void
avail_judged(struct avail *a, uint64_t id, enum avail_verdict verdict, const char *why,
	     uint64_t now_ms)
{
	vec_foreach (&a->progress, p) {
		if (p->request != id)
			continue;
		free(p->error);
		p->error       = strdup(why);
		p->verdict     = p->error != NULL ? verdict : AVAIL_WAIT;
		p->answered    = true;
		p->answered_ms = now_ms;
	}
}
