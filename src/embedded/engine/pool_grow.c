/*
 * Extension and reintegration, at the pool's leader: shards are made first, then the map changes. Before that the service's state says
 * which ranks get shards (poolsvc/rules.h), so that those of a request that was broken off are found and removed, by this leader or
 * the next (pool_settle.c).
 */
#include <stdio.h>
#include <string.h>

#include "embedded/pool_ext.h"
#include "engine/elog.h"
#include "engine/pool_call.h"

#define MAKE_MS   120000 /* reserving space may have to write it */
#define PROBE_MS  20000
#define ANSWER_MS (PROBE_MS + MAKE_MS + 10000)

/* What a request knows beside its message. */
struct growth {
	struct engine   *e;
	struct uuid      pool;
	uint64_t         begun_ms; /* 0: not begun */
	uint64_t         tier_bytes[PS_TIERS];
	struct ps_places places; /* of an extension */
	size_t           n;
	uint32_t        *ranks;
	uint32_t        *n_targets;
	struct rank_set  empty;       /* ranks that have no shards of the pool */
	bool             accept_loss; /* of the values that such a rank held */
	char             lost[PS_HOLDERS_TEXT_MAX]; /* whose values were given up; "": none */
};

/* However the request ended: what it has left, if anything, can go now. */
static void
growth_free(void *extra)
{
	struct growth      *g = extra;
	struct eng_replica *r = eng_replica_find(g->e, g->pool.s);

	if (r != NULL && g->begun_ms != 0 && r->growing_ms == g->begun_ms) {
		r->growing_ms = 0;
		eng_replica_heal(r);
	}
	ps_places_fini(&g->places);
	rank_set_fini(&g->empty);
	free(g->ranks);
	free(g->n_targets);
	free(g);
}

static struct growth *
growth_new(struct eng_pool_call *c, size_t n)
{
	struct growth *g = calloc(1, sizeof(*g));

	if (g == NULL)
		return NULL;
	*g            = (struct growth){.e         = c->e,
					.pool      = c->pool,
					.n         = n,
					.ranks     = calloc(n + 1, sizeof(*g->ranks)),
					.n_targets = calloc(n + 1, sizeof(*g->n_targets))};
	c->extra      = g;
	c->free_extra = growth_free;
	return g->ranks != NULL && g->n_targets != NULL ? g : NULL;
}

/* ---- the map ---- */

/* A loss is recorded before empty shards are created, because they would hide it. */
static int32_t
begin(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	struct growth *g = ((struct eng_pool_call *)arg)->extra;

	rank_set_foreach(&g->empty, rank)
	{
		struct ps_selection sel    = {.rank = (uint32_t)rank};
		int32_t             status = ps_rule_record_loss(s, e, sel.rank, g->accept_loss);

		if (status < 0)
			return status;
		if (!ps_holds_values(s, &sel, g->lost))
			g->lost[0] = '\0';
	}
	return ps_rule_growth_begin(s, e, g->begun_ms, g->ranks, g->n);
}

static int32_t
extend(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const struct growth *g      = ((struct eng_pool_call *)arg)->extra;
	int32_t              status = ps_rule_extend(s, e, &g->places, g->n_targets);

	return status == 0 ? ps_rule_growth_end(s, e, g->begun_ms) : status;
}

static int32_t
reintegrate(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const struct growth      *g   = ((struct eng_pool_call *)arg)->extra;
	const Mgmt__PoolReintReq *m   = MSG(arg, Mgmt__PoolReintReq);
	const struct ps_selection sel = {
	    .rank = m->rank, .targets = m->target_idx, .n = m->n_target_idx};
	int32_t status = ps_rule_change_map(s, e, PS_MAP_REINTEGRATE, &sel, 0, false);

	return status == 0 ? ps_rule_growth_end(s, e, g->begun_ms) : status;
}

/* Ranks that are there again, or new, get replicas of the service if some are missing, when the call ends. */
static void
extended(struct eng_pool_call *c)
{
	const Mgmt__PoolExtendReq *m    = MSG(c, Mgmt__PoolExtendReq);
	Mgmt__PoolExtendResp       resp = MGMT__POOL_EXTEND_RESP__INIT;

	resp.n_tier_bytes = m->n_tier_bytes;
	resp.tier_bytes   = m->tier_bytes;
	eng_pool_reply(c, &resp.base);
}

static void
reintegrated(struct eng_pool_call *c)
{
	eng_pool_reply_status(c, 0);
}

/* ---- the shards ---- */

static void
shards_made(const struct eng_answer *answers, size_t n, void *arg)
{
	struct eng_pool_call *c      = arg;
	struct growth        *g      = c->extra;
	int32_t               status = eng_notes_from_answers(&c->notes, answers, n);

	for (size_t i = 0; i < n && status == 0; i++)
		g->n_targets[i] = answers[i].resp->target_count;
	if (status < 0)
		eng_pool_reply_status(c, status);
	else if (c->method->number == DRPC_MGMT_POOL_EXTEND)
		eng_pool_change(c, extend, extended);
	else
		eng_pool_change(c, reintegrate, reintegrated);
}

/* Only a reintegration can accept a loss, and it has one rank. */
static void
report_loss(struct eng_pool_call *c, const struct growth *g)
{
	char text[PS_HOLDERS_TEXT_MAX + 128];

	(void)snprintf(text, sizeof(text), "rank %u is reintegrated empty: its values of %s are lost",
		       g->ranks[0], g->lost);
	eng_log(mgmt, ERROR, "pool %s: %s", c->pool.s, text);
	eng_notes_warn(&c->notes, "%s", text);
	(void)eng_report_data_loss(c->e, c->pool.s, g->ranks[0], text); /* logged in any case */
}

static void
make_shards(struct eng_pool_call *c)
{
	struct growth *g   = c->extra;
	Eng__ShardReq  req = ENG__SHARD_REQ__INIT;

	if (g->lost[0] != '\0')
		report_loss(c, g);
	req.op           = ENG__SHARD_OP__SHARD_CREATE;
	req.begun_ms     = g->begun_ms;
	req.pool         = c->pool.s;
	req.tier_bytes   = g->tier_bytes;
	req.n_tier_bytes = PS_TIERS;
	if (eng_ask_ranks(c->e, g->ranks, g->n, &req, MAKE_MS, shards_made, c) < 0)
		eng_pool_reply_status(c, -DER_NOMEM);
}

/* ---- ranks that return ---- */

static int32_t
check_returning(struct eng_pool_call *c, const struct ps_rank *rank, const struct eng_answer *a)
{
	struct growth *g = c->extra;

	if (a->resp == NULL || (a->status != 0 && a->status != -DER_NONEXIST))
		return eng_notes_from_answers(&c->notes, a, 1);
	if (a->resp->target_count != rank->targets.n)
		return fault_plain(&c->notes.why, -DER_INVAL,
				   "rank %u has %u targets, but had %zu when it joined the pool; "
				   "correct `targets` in its configuration",
				   a->rank, a->resp->target_count, rank->targets.n);
	return a->status == 0 ? 0 : der_from_errno(rank_set_add(&g->empty, a->rank));
}

static void
shards_probed(const struct eng_answer *answers, size_t n, void *arg)
{
	struct eng_pool_call *c      = arg;
	struct eng_replica   *r      = eng_pool_leader(c);
	int32_t               status = 0;

	if (r == NULL)
		return;
	for (size_t i = 0; i < n && status == 0; i++) {
		const struct ps_rank *rank =
		    ps_map_rank(&ps_svc_state(r->svc)->pool.map, answers[i].rank);

		if (rank != NULL)
			status = check_returning(c, rank, &answers[i]);
	}
	if (status < 0)
		eng_pool_reply_status(c, status);
	else
		eng_pool_change(c, begin, make_shards);
}

/* Asks the ranks of the request that the pool already has whether their shards still exist. */
static void
probe_shards(struct eng_pool_call *c, const struct ps_map *map)
{
	const struct growth       *g     = c->extra;
	_cleanup_(freep) uint32_t *known = calloc(g->n, sizeof(*known));
	Eng__ShardReq              req   = ENG__SHARD_REQ__INIT;
	size_t                     n     = 0;

	for (size_t i = 0; known != NULL && i < g->n; i++)
		if (ps_map_rank(map, g->ranks[i]) != NULL)
			known[n++] = g->ranks[i];
	req.op   = ENG__SHARD_OP__SHARD_QUERY;
	req.pool = c->pool.s;
	if (known == NULL || eng_ask_ranks(c->e, known, n, &req, PROBE_MS, shards_probed, c) < 0)
		eng_pool_reply_status(c, -DER_NOMEM);
}

/* ---- requests ---- */

/* 0: nothing is in the way; -DER_AGAIN: soon; -DER_UNREACH: a rank is away that has to remove something first. */
static int32_t
check_ranks(const struct eng_replica *r, const struct growth *g)
{
	int32_t status = r->growing_ms != 0 ? -DER_AGAIN : 0;

	vec_foreach (&ps_svc_state(r->svc)->growing, left) {
		for (size_t i = 0; i < g->n; i++) {
			if (g->ranks[i] != left->rank)
				continue;
			if (eng_rank_is_dead(r->e, left->rank))
				return -DER_UNREACH;
			status = -DER_AGAIN;
		}
	}
	return status;
}

/* The call has its growth, with ranks. */
static void
grow(struct eng_pool_call *c, const uint64_t *tier_bytes, size_t n_tiers, float mem_ratio)
{
	struct growth      *g = c->extra;
	struct eng_replica *r = eng_pool_leader(c);
	int32_t             status;

	if (r == NULL)
		return;
	status = g->n == 0 || n_tiers == 0 || n_tiers > PS_TIERS ? -DER_INVAL : check_ranks(r, g);
	if (status == -DER_AGAIN) {
		eng_pool_ask_again(c);
	} else if (status < 0) {
		eng_pool_reply_status(c, status);
	} else {
		memcpy(g->tier_bytes, tier_bytes, n_tiers * sizeof(*tier_bytes));
		eng_pool_memory(g->tier_bytes, mem_ratio);
		g->begun_ms = loop_wall_ms(c->e->loop);
		vec_foreach (&ps_svc_state(r->svc)->growing, other)
			g->begun_ms = MAX(g->begun_ms, other->begun_ms + 1); /* it is a name, too */
		r->growing_ms = g->begun_ms;
		probe_shards(c, &ps_svc_state(r->svc)->pool.map);
	}
}

static void
serve_extend(struct eng_pool_call *c)
{
	const Mgmt__PoolExtendReq *m = MSG(c, Mgmt__PoolExtendReq);
	struct ps_places           places;
	struct growth             *g;
	int32_t status = ps_places_parse(m->fault_domains, m->n_fault_domains, &places);

	if (status < 0) {
		eng_pool_reply_status(c, status);
		return;
	}
	g = growth_new(c, places.list.n);
	if (g == NULL) {
		ps_places_fini(&places);
		eng_pool_reply_status(c, -DER_NOMEM);
		return;
	}
	g->places = places;
	for (size_t i = 0; i < g->n; i++)
		g->ranks[i] = places.list.v[i].rank;
	grow(c, m->tier_bytes, m->n_tier_bytes, m->mem_ratio);
}

static void
serve_reintegrate(struct eng_pool_call *c)
{
	const Mgmt__PoolReintReq *m = MSG(c, Mgmt__PoolReintReq);
	const struct ps_selection sel = {
	    .rank = m->rank, .targets = m->target_idx, .n = m->n_target_idx};
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext = NULL;
	struct eng_replica                                *r   = eng_pool_leader(c);
	struct growth                                     *g;
	int32_t                                            status;

	if (r == NULL)
		return;
	g      = growth_new(c, 1);
	status = g == NULL ? -DER_NOMEM : der_from_errno(pool_ext_read(&m->base, &ext));
	if (status == 0)
		status = ps_selection_check(&ps_svc_state(r->svc)->pool.map, &sel, &c->notes.why);
	if (status != 0) {
		eng_pool_reply_status(c, status);
		return;
	}
	g->ranks[0]    = m->rank;
	g->accept_loss = ext != NULL && ext->accept_data_loss;
	grow(c, m->tier_bytes, m->n_tier_bytes, m->mem_ratio);
}

const struct eng_pool_method eng_pool_grow_methods[] = {
    {DRPC_MGMT_POOL_EXTEND, &mgmt__pool_extend_req__descriptor, serve_extend, .time_ms = ANSWER_MS},
    {DRPC_MGMT_POOL_REINTEGRATE, &mgmt__pool_reint_req__descriptor, serve_reintegrate,
     .time_ms = ANSWER_MS},
    {0},
};
