/*
 * Who the replicas of a pool's service are: as many as the pool's redundancy factor asks for, on ranks that are alive.
 *
 * One change at a time, each followed by a new look: add a replica while some are missing, then remove one on a dead
 * rank. A rank that had a replica before may still keep its files; these are removed before it gets a new one.
 */
#include <string.h>

#include "common/der.h"
#include "engine/elog.h"
#include "engine/pools.h"
#include "engine/ranks.h"

#define JOIN_MS 30000

/* One change under way. The replica may be gone when an answer comes. */
struct step {
	struct engine *e;
	struct uuid    pool;
	uint32_t       rank;
	bool           left; /* what the rank had before has been removed */
};

static void
step_end(struct step *s, bool go_on)
{
	struct eng_replica *r = eng_replica_find(s->e, s->pool.s);

	free(s);
	if (r == NULL)
		return;
	r->filling_up = false;
	if (go_on && r->svc != NULL && ps_svc_is_leader(r->svc)) {
		eng_replica_report(r);
		eng_replica_fill_up(r);
	}
}

static void
changed(int err, void *result, void *arg)
{
	struct step *s = arg;

	if (err < 0)
		eng_log(mgmt, INFO, "pool %s: replica on rank %u: %s", s->pool.s, s->rank,
			strerror(-err));
	step_end(s, err == 0);
}

/* ---- adding ---- */

static void ask_to_join(struct step *s);

static void
left(const struct eng_answer *answers, size_t n, void *arg)
{
	struct step *s = arg;

	s->left = true;
	if (answers[0].status == 0 && eng_replica_leading(s->e, s->pool.s) != NULL)
		ask_to_join(s);
	else
		step_end(s, false);
}

static void
joined(const struct eng_answer *answers, size_t n, void *arg)
{
	struct step        *s = arg;
	struct eng_replica *r = eng_replica_leading(s->e, s->pool.s);
	Eng__ShardReq       m = ENG__SHARD_REQ__INIT;
	char                address[ENG_ADDRESS_MAX];

	m.op   = ENG__SHARD_OP__SERVICE_LEAVE;
	m.pool = s->pool.s;
	if (r != NULL && answers[0].status == -DER_EXIST && !s->left &&
	    eng_ask_ranks(s->e, &s->rank, 1, &m, JOIN_MS, left, s) == 0)
		return;
	(void)eng_replica_address(s->rank, address);
	if (r == NULL || answers[0].status != 0 ||
	    rep_node_add_voter(ps_svc_node(r->svc), rep_id(address), address, changed, s) < 0)
		step_end(s, false);
}

static void
ask_to_join(struct step *s)
{
	Eng__ShardReq m = ENG__SHARD_REQ__INIT;

	m.op       = ENG__SHARD_OP__SERVICE_JOIN;
	m.pool     = s->pool.s;
	m.begun_ms = loop_wall_ms(s->e->loop);
	if (eng_ask_ranks(s->e, &s->rank, 1, &m, JOIN_MS, joined, s) < 0)
		step_end(s, false);
}

/* ---- choosing ---- */

static uint32_t
next_random(void *arg)
{
	uint32_t *x = arg;

	return *x = *x * 1664525U + 1013904223U;
}

struct members {
	uint32_t alive[PS_REPLICAS_MAX];
	size_t   n_alive;
	uint32_t dead; /* one of those on dead ranks */
	bool     has_dead;
};

static struct members
look(const struct eng_replica *r)
{
	const struct ps_map *m = &ps_svc_state(r->svc)->pool.map;
	struct members       v = {0};
	uint32_t             ranks[PS_REPLICAS_MAX];
	size_t               n = eng_replica_ranks(r, ranks);

	for (size_t i = 0; i < n; i++) {
		const struct ps_rank *rank = ps_map_rank(m, ranks[i]);

		if (rank != NULL && !rank->dead) {
			v.alive[v.n_alive++] = ranks[i];
		} else {
			v.dead     = ranks[i];
			v.has_dead = true;
		}
	}
	return v;
}

void
eng_replica_fill_up(struct eng_replica *r)
{
	const struct ps_pool *p      = &ps_svc_state(r->svc)->pool;
	struct members        v      = look(r);
	uint32_t              random = (uint32_t)loop_wall_ms(r->e->loop), new[PS_REPLICAS_MAX];
	uint32_t     wanted = ps_replicas_of_factor((uint32_t)p->props.number[PS_PROP_SVC_RF]);
	char         address[ENG_ADDRESS_MAX];
	struct step *s;

	if (r->filling_up || r->founding != NULL || p->closed)
		return;
	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return;
	*s            = (struct step){.e = r->e, .pool = r->pool};
	r->filling_up = true;
	if (v.n_alive < wanted &&
	    ps_choose_replicas(&p->map, v.alive, v.n_alive, v.n_alive + 1, next_random, &random,
			       new) == 1 &&
	    !eng_rank_is_dead(r->e, new[0])) {
		s->rank = new[0];
		ask_to_join(s);
		return;
	}
	s->rank = v.dead;
	if (!v.has_dead ||
	    rep_node_remove(ps_svc_node(r->svc), rep_id(eng_replica_address(v.dead, address)),
			    changed, s) < 0)
		step_end(s, false);
}
