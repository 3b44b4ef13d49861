/*
 * What requests that were broken off have left, at the pool's leader: shards of ranks that did not come into the map, and data of
 * containers that are being destroyed. One thing at a time is removed where it is, then forgotten in the service's state; then it looks
 * again. Ranks that are away have their turn when the group changes.
 */
#include <string.h>

#include "engine/elog.h"
#include "engine/pool_call.h"

#define AGAIN_MS 2000

/* The replica may be gone when an answer comes. */
struct settling {
	struct engine *e;
	struct uuid    pool;
	uint64_t       begun_ms; /* a request to grow, or */
	struct uuid    cont;     /* a container */
	VEC(uint32_t) ranks;
};

static void
end(struct settling *s, uint64_t again_ms)
{
	struct eng_replica *r = eng_replica_find(s->e, s->pool.s);

	if (r != NULL) {
		r->settling = false;
		loop_timer_start(r->heal_timer, again_ms, 0);
	}
	vec_fini(&s->ranks);
	free(s);
}

static void
settled(int32_t status, void *arg)
{
	end(arg, status == 0 ? 0 : AGAIN_MS);
}

/* ---- shards ---- */

static bool
can_be_undone(const struct eng_replica *r, const struct ps_growing *g)
{
	return g->begun_ms != r->growing_ms && !eng_rank_is_dead(r->e, g->rank);
}

static int32_t
forget_growth(const struct ps_state *state, struct ps_edit *e, void *arg)
{
	const struct settling *s = arg;

	return ps_rule_growth_forget(state, e, s->ranks.v, s->ranks.n);
}

static void
shards_removed(const struct eng_answer *answers, size_t n, void *arg)
{
	struct settling    *s = arg;
	struct eng_replica *r = eng_replica_leading(s->e, s->pool.s);

	s->ranks.n = 0;
	for (size_t i = 0; i < n; i++) {
		if (answers[i].status == 0)
			s->ranks.v[s->ranks.n++] = answers[i].rank;
		else
			eng_debug(mgmt, MGMT, "pool %s: rank %u keeps shards nobody uses: %s",
				  s->pool.s, answers[i].rank, der_name(answers[i].status));
	}
	if (r == NULL || s->ranks.n == 0 ||
	    ps_svc_change(r->svc, "forget growth", forget_growth, settled, s) < 0)
		end(s, AGAIN_MS);
}

/* From here on no leader can bring these ranks into the map. */
static void
given_up(int32_t status, void *arg)
{
	struct settling    *s   = arg;
	struct eng_replica *r   = eng_replica_leading(s->e, s->pool.s);
	Eng__ShardReq       req = ENG__SHARD_REQ__INIT;

	if (status == 0 && r != NULL) {
		vec_foreach (&ps_svc_state(r->svc)->growing, g)
			if (g->begun_ms == s->begun_ms && can_be_undone(r, g))
				(void)vec_push(&s->ranks, g->rank); /* without memory: later */
	}
	req.op       = ENG__SHARD_OP__SHARD_DESTROY;
	req.undo     = true;
	req.begun_ms = s->begun_ms;
	req.pool     = s->pool.s;
	if (s->ranks.n == 0 ||
	    eng_ask_ranks(s->e, s->ranks.v, s->ranks.n, &req, ENG_REMOVE_MS, shards_removed, s) < 0)
		end(s, AGAIN_MS);
}

static int32_t
give_up(const struct ps_state *state, struct ps_edit *e, void *arg)
{
	return ps_rule_growth_give_up(state, e, ((const struct settling *)arg)->begun_ms);
}

/* ---- containers ---- */

static int32_t
forget_cont(const struct ps_state *state, struct ps_edit *e, void *arg)
{
	return ps_rule_cont_destroy_finish(state, e, ((const struct settling *)arg)->cont.s);
}

static void
data_removed(const struct eng_answer *answers, size_t n, void *arg)
{
	struct settling    *s = arg;
	struct eng_replica *r = eng_replica_leading(s->e, s->pool.s);

	if (r == NULL || eng_answers_status(answers, n) < 0 ||
	    ps_svc_change(r->svc, "forget container", forget_cont, settled, s) < 0)
		end(s, AGAIN_MS);
}

/* ---- what there is to do ---- */

static const struct ps_growing *
find_growth(const struct eng_replica *r)
{
	vec_foreach (&ps_svc_state(r->svc)->growing, g)
		if (can_be_undone(r, g))
			return g;
	return NULL;
}

static bool
ranks_are_alive(const struct eng_replica *r, const struct ps_cont *c)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	bool alive = ps_cont_ranks(&ps_svc_state(r->svc)->pool.map, c, &ranks) == 0;

	rank_set_foreach(&ranks, rank) alive = alive && !eng_rank_is_dead(r->e, (uint32_t)rank);
	return alive;
}

static const struct ps_cont *
find_cont(const struct eng_replica *r)
{
	const struct ps_state *state = ps_svc_state(r->svc);

	vec_foreach (&state->conts, c)
		if (c->destroying && ranks_are_alive(r, c))
			return c;
	return NULL;
}

void
eng_replica_settle(struct eng_replica *r)
{
	const struct ps_growing *growth = find_growth(r);
	const struct ps_cont    *cont   = find_cont(r);
	struct settling         *s;
	int                      err;

	if (r->settling || (growth == NULL && cont == NULL))
		return;
	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return;
	*s          = (struct settling){.e = r->e, .pool = r->pool};
	r->settling = true;
	if (growth != NULL) {
		s->begun_ms = growth->begun_ms;
		err         = ps_svc_change(r->svc, "give up growth", give_up, given_up, s);
	} else {
		s->cont = cont->uuid;
		err     = eng_remove_cont(r, &s->cont, data_removed, s);
	}
	if (err < 0)
		end(s, AGAIN_MS);
}
