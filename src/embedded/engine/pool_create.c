/*
 * PoolCreate: shards on all ranks, then the pool's service, then a look at what there is now. All of it or nothing: after a failure
 * every rank removes what it made for this, and only that.
 */
#include <string.h>

#include "common/sorted.h"
#include "common/str.h"
#include "embedded/pool_ext.h"
#include "engine/elog.h"
#include "engine/pool_call.h"

#define MAKE_MS   120000 /* reserving space may have to write it */
#define FOUND_MS  60000
#define REMOVE_MS 60000

#define QUERY_SPACE_AND_RANKS 0x5 /* bits of PoolQuery */

struct creation {
	struct engine       *e;
	struct drpc_call    *call;
	Mgmt__PoolCreateReq *msg;
	struct ps_places     places;
	struct ps_pool       pool;
	uint32_t            *ranks; /* in the order of places */
	uint32_t             replicas[PS_REPLICAS_MAX];
	size_t               n_replicas;
	uint32_t             random;
	int32_t              status;
	uint64_t             begun_ms;
	struct eng_notes     notes;
};

void
eng_pool_memory(uint64_t bytes[PS_TIERS], float mem_ratio)
{
	if (mem_ratio > 0 && mem_ratio < 1)
		bytes[0] = (uint64_t)((double)bytes[0] * (double)mem_ratio);
}

static void
creation_free(struct creation *c)
{
	if (c->msg != NULL)
		mgmt__pool_create_req__free_unpacked(c->msg, NULL);
	ps_places_fini(&c->places);
	ps_pool_fini(&c->pool);
	eng_notes_fini(&c->notes);
	free(c->ranks);
	free(c);
}

/* ---- the end ---- */

static void
finish(struct creation *c, Mgmt__PoolCreateResp *resp)
{
	if (resp->status == 0)
		eng_log(mgmt, INFO, "pool %s: created on %zu ranks with label %s", c->pool.uuid.s,
			c->places.list.n, c->pool.props.label);
	else
		eng_log(mgmt, ERROR, "pool %s: not created: %s %s", c->msg->uuid,
			der_name(resp->status), c->notes.why.description);
	eng_notes_attach(&c->notes, &resp->base);
	drpc_call_reply(c->call, &resp->base);
	pool_ext_clear(&resp->base);
	creation_free(c);
}

static void
finish_status(struct creation *c, int32_t status)
{
	Mgmt__PoolCreateResp resp = MGMT__POOL_CREATE_RESP__INIT;

	resp.status = status;
	finish(c, &resp);
}

static void
undone(const struct eng_answer *answers, size_t n, void *arg)
{
	struct creation *c = arg;

	for (size_t i = 0; i < n; i++)
		if (answers[i].status != 0)
			eng_log(mgmt, ERROR, "pool %s: rank %u keeps what it made: %s",
				c->pool.uuid.s, answers[i].rank, der_name(answers[i].status));
	finish_status(c, c->status);
}

static void
undo(struct creation *c, int32_t status)
{
	Eng__ShardReq req = ENG__SHARD_REQ__INIT;

	c->status    = status;
	req.op       = ENG__SHARD_OP__SHARD_DESTROY;
	req.undo     = true;
	req.begun_ms = c->begun_ms;
	req.pool     = c->pool.uuid.s;
	if (eng_ask_ranks(c->e, c->ranks, c->places.list.n, &req, REMOVE_MS, undone, c) < 0)
		undone(NULL, 0, c);
}

/* ---- a look at it ---- */

static int32_t
fill_response(struct creation *c, const Mgmt__PoolQueryResp *q, struct rank_set *ranks,
	      Mgmt__PoolCreateResp *resp)
{
	if (rank_set_parse(ranks, q->enabled_ranks, NULL) < 0 ||
	    rank_set_array(ranks, &resp->tgt_ranks, &resp->n_tgt_ranks) < 0)
		return -DER_NOMEM;
	if (resp->n_tgt_ranks != c->places.list.n || q->n_tier_stats != PS_TIERS ||
	    q->active_targets != q->total_targets)
		return -DER_TGT_CREATE;
	for (size_t i = 0; i < PS_TIERS; i++)
		resp->tier_bytes[i] = q->tier_stats[i]->total / resp->n_tgt_ranks;
	resp->mem_file_bytes = q->mem_file_bytes / resp->n_tgt_ranks;
	resp->svc_ldr        = q->svc_ldr;
	return 0;
}

static void
looked(int32_t status, const void *body, size_t len, void *arg)
{
	struct creation     *c               = arg;
	Mgmt__PoolQueryResp *q               = NULL;
	Mgmt__PoolCreateResp resp            = MGMT__POOL_CREATE_RESP__INIT;
	uint64_t             bytes[PS_TIERS] = {0};
	struct rank_set      ranks           = RANK_SET_INIT;

	if (status == 0)
		q = mgmt__pool_query_resp__unpack(NULL, len, body);
	if (status == 0)
		status = q != NULL ? q->status : -DER_PROTO;
	resp.tier_bytes = bytes;
	if (status == 0)
		status = fill_response(c, q, &ranks, &resp);
	if (q != NULL)
		mgmt__pool_query_resp__free_unpacked(q, NULL);
	rank_set_fini(&ranks);
	if (status < 0) {
		free(resp.tgt_ranks);
		undo(c, status);
		return;
	}
	qsort(c->replicas, c->n_replicas, sizeof(*c->replicas), u32_order);
	resp.n_tier_bytes = PS_TIERS;
	resp.svc_reps     = c->replicas;
	resp.n_svc_reps   = c->n_replicas;
	eng_notes_warn_props(&c->notes, c->msg->properties, c->msg->n_properties);
	finish(c, &resp);
	free(resp.tgt_ranks);
}

static void
look(struct creation *c)
{
	Mgmt__PoolQueryReq      m = MGMT__POOL_QUERY_REQ__INIT;
	uint8_t                 buf[256];
	struct eng_pool_request q = {.pool        = c->pool.uuid.s,
				     .svc_ranks   = c->replicas,
				     .n_svc_ranks = c->n_replicas,
				     .method      = DRPC_MGMT_POOL_QUERY,
				     .body        = buf};
	int                     r;

	m.id          = c->pool.uuid.s;
	m.svc_ranks   = c->replicas;
	m.n_svc_ranks = c->n_replicas;
	m.query_mask  = QUERY_SPACE_AND_RANKS;
	q.len         = mgmt__pool_query_req__pack(&m, buf);
	r             = eng_ask_pool(c->e, &q, looked, c);
	if (r < 0)
		undo(c, der_from_errno(r));
}

/* ---- the service ---- */

static void
founded(const struct eng_answer *answers, size_t n, void *arg)
{
	struct creation *c      = arg;
	int32_t          status = answers[0].status;

	/* No rank had the pool before: this service is of the same request, and its engine ended before it answered. */
	if (status == -DER_EXIST)
		status = -DER_AGAIN;
	if (status != 0)
		undo(c, status);
	else
		look(c);
}

static uint32_t
next_random(void *arg)
{
	uint32_t *x = arg;

	*x ^= *x << 13;
	*x ^= *x >> 17;
	*x ^= *x << 5;
	return *x;
}

static int
pack_state(const struct creation *c, void **ret, size_t *ret_len)
{
	struct ps_edit e;
	int            r = ps_edit_begin(&e, loop_wall_ms(c->e->loop) * 1000000, "create");

	if (r < 0)
		return r;
	r = ps_edit_put_pool(&e, &c->pool) < 0 ? -ENOMEM : ps_command_pack(e.cmd, ret, ret_len);
	ps_edit_end(&e);
	return r;
}

static void
found(struct creation *c)
{
	uint32_t               wanted = (uint32_t)c->pool.props.number[PS_PROP_SVC_RF];
	Eng__ShardReq          req    = ENG__SHARD_REQ__INIT;
	_cleanup_(freep) void *state  = NULL;
	size_t                 len    = 0;
	int                    r      = pack_state(c, &state, &len);

	c->n_replicas  = ps_choose_replicas(&c->pool.map, NULL, 0, ps_replicas_of_factor(wanted),
					    next_random, &c->random, c->replicas);
	req.op         = ENG__SHARD_OP__SERVICE_FOUND;
	req.begun_ms   = c->begun_ms;
	req.pool       = c->pool.uuid.s;
	req.replicas   = c->replicas;
	req.n_replicas = c->n_replicas;
	req.state.data = state;
	req.state.len  = len;
	if (r == 0)
		r = eng_ask_ranks(c->e, c->replicas, 1, &req, FOUND_MS, founded, c);
	if (r < 0)
		undo(c, der_from_errno(r));
}

/* ---- the shards ---- */

static void
shards_made(const struct eng_answer *answers, size_t n, void *arg)
{
	struct creation           *c         = arg;
	int32_t                    status    = eng_notes_from_answers(&c->notes, answers, n);
	_cleanup_(freep) uint32_t *n_targets = calloc(n + 1, sizeof(*n_targets));
	bool                       existed   = false;

	for (size_t i = 0; i < n; i++) {
		const Eng__ShardResp *resp = answers[i].resp;

		existed |= resp != NULL && resp->existed;
		if (resp != NULL && n_targets != NULL)
			n_targets[i] = resp->target_count;
	}
	if (existed)
		status = -DER_EXIST;
	if (status == 0)
		status = n_targets != NULL ? ps_pool_add_ranks(&c->pool, &c->places, n_targets)
					   : -DER_NOMEM;
	if (status < 0)
		undo(c, status);
	else
		found(c);
}

/* ---- the request ---- */

/* The ranks asked for are those of the tree, and all in the group. */
static int32_t
check_ranks(const struct creation *c)
{
	if (c->msg->n_ranks != c->places.list.n)
		return -DER_INVAL;
	for (size_t i = 0; i < c->msg->n_ranks; i++) {
		bool found_it = false;

		if (eng_group_uri(&c->e->group, c->msg->ranks[i]) == NULL)
			return -DER_OOG;
		vec_foreach (&c->places.list, p)
			found_it |= p->rank == c->msg->ranks[i];
		if (!found_it)
			return -DER_INVAL;
	}
	return 0;
}

static int32_t
check_request(struct creation *c)
{
	const Mgmt__PoolCreateReq             *m     = c->msg;
	_cleanup_(freep) struct ps_prop_value *props = calloc(m->n_properties + 1, sizeof(*props));
	struct ps_new_pool                     n     = {.uuid        = m->uuid,
							.owner       = m->user,
							.owner_group = m->user_group,
							.acl         = m->acl,
							.n_acl       = m->n_acl,
							.props       = props,
							.n_props     = m->n_properties,
							.n_replicas  = m->num_svc_reps,
							.why         = &c->notes.why};
	int32_t                                r;

	if (m->n_tier_bytes != PS_TIERS)
		return -DER_INVAL;
	memcpy(n.tier_bytes, m->tier_bytes, sizeof(n.tier_bytes));
	if (props == NULL)
		return -DER_NOMEM;
	if (eng_prop_values(m->properties, m->n_properties, props) < 0)
		return -DER_INVAL;
	r = ps_places_parse(m->fault_domains, m->n_fault_domains, &c->places);
	if (r == 0)
		r = check_ranks(c);
	return r == 0 ? ps_new_pool_check(&n, &c->places, &c->pool) : r;
}

static int32_t
start(struct creation *c)
{
	size_t        n               = c->places.list.n;
	Eng__ShardReq req             = ENG__SHARD_REQ__INIT;
	uint64_t      bytes[PS_TIERS] = {c->pool.tier_bytes[0], c->pool.tier_bytes[1]};

	c->ranks = calloc(n + 1, sizeof(*c->ranks));
	if (c->ranks == NULL)
		return -DER_NOMEM;
	for (size_t i = 0; i < n; i++)
		c->ranks[i] = c->places.list.v[i].rank;
	eng_pool_memory(bytes, c->msg->mem_ratio);
	req.op           = ENG__SHARD_OP__SHARD_CREATE;
	req.begun_ms     = c->begun_ms;
	req.pool         = c->pool.uuid.s;
	req.tier_bytes   = bytes;
	req.n_tier_bytes = PS_TIERS;
	return der_from_errno(eng_ask_ranks(c->e, c->ranks, n, &req, MAKE_MS, shards_made, c));
}

void
eng_handle_pool_create(struct drpc_call *call, void *arg)
{
	Mgmt__PoolCreateReq *m =
	    (Mgmt__PoolCreateReq *)drpc_call_unpack(call, &mgmt__pool_create_req__descriptor);
	struct creation *c;
	int32_t          status;

	if (m == NULL)
		return;
	c = calloc(1, sizeof(*c));
	if (c == NULL) {
		mgmt__pool_create_req__free_unpacked(m, NULL);
		drpc_call_fail(call, DRPC__STATUS__FAILURE);
		return;
	}
	c->e        = arg;
	c->call     = call;
	c->msg      = m;
	c->begun_ms = loop_wall_ms(c->e->loop);
	c->random   = (uint32_t)(c->begun_ms ^ (uint64_t)getpid() << 16) | 1;
	status      = check_request(c);
	if (status == 0)
		status = start(c);
	if (status < 0)
		finish_status(c, status);
}
