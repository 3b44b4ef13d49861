/*
 * PoolQuery and PoolQueryTarget: the map from the service's state, the space from the ranks. A rank that does not answer is
 * missing from the space and from the number of active targets; the answer comes all the same. Targets that say they have lost
 * their part of the pool are taken out of the map first.
 */
#include "common/marks.h"
#include "common/str.h"
#include "engine/elog.h"
#include "engine/pool_call.h"
#include "engine/pool_values.h"

/* Bits of the request (wire-drpc.md §5). */
enum query_bit {
	QUERY_SPACE    = 0x1,
	QUERY_REBUILD  = 0x2,
	QUERY_ENABLED  = 0x4,
	QUERY_DISABLED = 0x8,
	QUERY_DEAD     = 0x10,
};

#define IN(state) (1U << (state))
#define SERVING   (IN(PS_TARGET_UP_IN) | IN(PS_TARGET_DRAIN))

#define QUERY(c) ((const Mgmt__PoolQueryReq *)(c)->msg)

/* Space of all targets that answered, by tier. */
struct space {
	Mgmt__StorageUsageStats tier[PS_TIERS];
	uint32_t                n_targets;
};

static void
add_target(struct space *s, const Eng__TargetSpace *t)
{
	for (size_t i = 0; i < PS_TIERS; i++) {
		Mgmt__StorageUsageStats *to = &s->tier[i];

		to->total += t->total[i];
		to->free += t->free[i];
		to->min = s->n_targets == 0 ? t->free[i] : MIN(to->min, t->free[i]);
		to->max = MAX(to->max, t->free[i]);
	}
	s->n_targets++;
}

static bool
has_space(const Eng__TargetSpace *t)
{
	return t->lost == 0 && t->n_total == PS_TIERS && t->n_free == PS_TIERS;
}

static void
add_space(const struct ps_map *m, const struct eng_answer *answers, size_t n, struct space *s)
{
	for (size_t i = 0; i < PS_TIERS; i++) {
		mgmt__storage_usage_stats__init(&s->tier[i]);
		s->tier[i].media_type = (Mgmt__StorageMediaType)i;
	}
	for (size_t i = 0; i < n; i++) {
		const struct ps_rank *r = ps_map_rank(m, answers[i].rank);

		if (answers[i].status != 0 || r == NULL)
			continue;
		for (size_t t = 0; t < r->targets.n && t < answers[i].resp->n_targets; t++) {
			const Eng__TargetSpace *ts = answers[i].resp->targets[t];

			if ((IN(r->targets.v[t].state) & SERVING) != 0 && has_space(ts))
				add_target(s, ts);
		}
	}
	for (size_t i = 0; i < PS_TIERS && s->n_targets > 0; i++)
		s->tier[i].mean = s->tier[i].free / s->n_targets;
}

/* `[0-3,5]`; `[]` for none. NULL without memory. Takes the set. */
static char *
ranks_text_take(struct rank_set *set)
{
	_cleanup_(freep) char *text = rank_set_text(set);

	rank_set_fini(set);
	return text != NULL ? str_format("[%s]", text) : NULL;
}

static char *
map_ranks_text(const struct ps_map *m, bool enabled)
{
	struct rank_set set;

	return ps_map_ranks(m, enabled, &set) == 0 ? ranks_text_take(&set) : NULL;
}

/* Ranks in use that failure detection holds dead. */
static char *
dead_ranks_text(const struct engine *e, const struct ps_map *m)
{
	struct rank_set set = RANK_SET_INIT;

	vec_foreach (&m->ranks, r) {
		if (!r->dead && eng_rank_is_dead(e, r->rank) && rank_set_add(&set, r->rank) < 0) {
			rank_set_fini(&set);
			return NULL;
		}
	}
	return ranks_text_take(&set);
}

static void
fill_map(const struct ps_pool *p, Mgmt__PoolQueryResp *resp)
{
	resp->version       = p->map.version;
	resp->total_engines = (uint32_t)p->map.ranks.n;
	resp->total_targets = (uint32_t)ps_map_n_targets(&p->map);
	resp->disabled_targets =
	    (uint32_t)ps_map_count(&p->map, IN(PS_TARGET_DOWN) | IN(PS_TARGET_DOWN_OUT));
	resp->pool_layout_ver    = (uint32_t)p->props.number[PS_PROP_GLOBAL_VERSION];
	resp->upgrade_layout_ver = PS_LAYOUT_VERSION;
}

static void
reply_query(struct eng_pool_call *c, const struct eng_answer *answers, size_t n)
{
	struct eng_replica      *r       = eng_pool_leader(c);
	Mgmt__PoolQueryResp      resp    = MGMT__POOL_QUERY_RESP__INIT;
	Mgmt__PoolRebuildStatus  rebuild = MGMT__POOL_REBUILD_STATUS__INIT;
	struct space             space   = {0};
	Mgmt__StorageUsageStats *tiers[] = {&space.tier[0], &space.tier[1]};
	_cleanup_(freep) char   *enabled = NULL, *disabled = NULL, *dead = NULL;
	const struct ps_map     *m;
	uint64_t                 mask;
	int                      affected = -ENOMEM;

	if (r == NULL)
		return;
	m    = &ps_svc_state(r->svc)->pool.map;
	mask = QUERY(c)->query_mask;
	add_space(m, answers, (mask & QUERY_SPACE) != 0 ? n : 0, &space);
	fill_map(&ps_svc_state(r->svc)->pool, &resp);
	rebuild.state    = MGMT__POOL_REBUILD_STATUS__STATE__IDLE;
	resp.uuid        = c->pool.s;
	resp.query_mask  = mask;
	resp.rebuild     = &rebuild;
	resp.active_targets = space.n_targets;
	resp.tier_stats     = tiers;
	resp.n_tier_stats   = PS_TIERS;
	resp.mem_file_bytes = space.tier[0].total;
	resp.svc_ldr        = c->e->group.rank;
	resp.svc_reps       = QUERY(c)->svc_ranks;
	resp.n_svc_reps     = QUERY(c)->n_svc_ranks;
	if ((mask & QUERY_ENABLED) != 0)
		resp.enabled_ranks = enabled = map_ranks_text(m, true);
	if ((mask & QUERY_DISABLED) != 0)
		resp.disabled_ranks = disabled = map_ranks_text(m, false);
	if ((mask & QUERY_DEAD) != 0)
		resp.dead_ranks = dead = dead_ranks_text(c->e, m);
	if (resp.enabled_ranks != NULL && resp.disabled_ranks != NULL && resp.dead_ranks != NULL)
		affected = eng_values_attach(ps_svc_state(r->svc), answers, n, &resp);
	rebuild.degraded = (mask & QUERY_REBUILD) != 0 && affected > 0;
	if (affected < 0)
		eng_pool_reply_status(c, -DER_NOMEM);
	else
		eng_pool_reply(c, &resp.base);
}

/* ---- targets that have lost their storage ---- */

/* Of one rank. */
struct lost {
	uint32_t rank;
	uint32_t n;
	uint32_t targets[];
};

/* One target's storage is damaged, or the rank has nothing of the pool any more. */
static bool
is_lost(const struct eng_answer *a, uint32_t target)
{
	if (a->status != 0)
		return a->status == -DER_NONEXIST;
	return target < a->resp->n_targets && a->resp->targets[target]->lost != 0;
}

/* Of the first rank that has some in use; NULL: of none, or no memory. */
static struct lost *
find_lost(const struct ps_map *m, const struct eng_answer *answers, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct ps_rank *r = ps_map_rank(m, answers[i].rank);
		struct lost          *l;

		if (r == NULL)
			continue;
		l = calloc(1, sizeof(*l) + r->targets.n * sizeof(l->targets[0]));
		if (l == NULL)
			return NULL;
		l->rank = r->rank;
		for (uint32_t t = 0; t < r->targets.n; t++)
			if (is_lost(&answers[i], t) && (IN(r->targets.v[t].state) & SERVING) != 0)
				l->targets[l->n++] = t;
		if (l->n > 0)
			return l;
		free(l);
	}
	return NULL;
}

/* However many hosts fail: what is lost cannot be used, whether the map says so or not. */
static int32_t
exclude_lost(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	struct lost          *l   = ((struct eng_pool_call *)arg)->extra;
	const struct ps_rank *r   = ps_map_rank(&s->pool.map, l->rank);
	struct ps_selection   sel = {.rank = l->rank, .targets = l->targets, .n = l->n};

	if (r == NULL || (IN(r->targets.v[l->targets[0]].state) & SERVING) == 0)
		l->n = 0; /* another query was faster */
	if (l->n == 0)
		return 0;
	return ps_rule_change_map(s, e, PS_MAP_EXCLUDE, &sel, SIZE_MAX, false);
}

static void
lost_excluded(int32_t status, void *arg)
{
	struct eng_pool_call *c = arg;
	const struct lost    *l = c->extra;

	if (status == 0 && l->n > 0)
		eng_log(mgmt, ERROR,
			"pool %s: rank %u has lost or damaged storage (see its log), targets taken "
			"out: %u; `" CMD_NAME(
			    "dmg pool reintegrate") "` takes them back when that is mended",
			c->pool.s, l->rank, l->n);
	c->count = status != 0; /* once more, but then as it is */
	free(c->extra);
	c->extra = NULL;
	c->method->serve(c);
}

/* Whether there were such targets; then the request begins anew, with a map that knows. */
static bool
take_out_lost(struct eng_pool_call *c, const struct eng_answer *answers, size_t n)
{
	struct eng_replica *r = eng_replica_find(c->e, c->pool.s);

	if (c->count > 0 || r == NULL || r->svc == NULL || !ps_svc_is_leader(r->svc))
		return false;
	c->extra      = find_lost(&ps_svc_state(r->svc)->pool.map, answers, n);
	c->free_extra = free;
	return c->extra != NULL &&
	       ps_svc_change(r->svc, "exclude lost targets", exclude_lost, lost_excluded, c) == 0;
}

/* ---- the pool ---- */

static void
warn_about_devices(struct eng_pool_call *c, const struct eng_answer *a)
{
	size_t n = 0;

	for (size_t t = 0; a->status == 0 && t < a->resp->n_targets; t++)
		n += a->resp->targets[t]->device_unavailable;
	if (n > 0)
		eng_notes_warn(
		    &c->notes,
		    "rank %u: the device of %zu of its targets is missing or faulty; see `" CMD(
			"dmg storage query list-devices") "`",
		    a->rank, n);
}

static void
space_known(const struct eng_answer *answers, size_t n, void *arg)
{
	struct eng_pool_call *c = arg;

	if (take_out_lost(c, answers, n))
		return;
	for (size_t i = 0; i < n; i++)
		if (answers[i].status != 0)
			eng_log(mgmt, INFO, "pool %s: space of rank %u is not known: %s", c->pool.s,
				answers[i].rank, der_name(answers[i].status));
	for (size_t i = 0; i < n; i++)
		warn_about_devices(c, &answers[i]);
	reply_query(c, answers, n);
}

/* Ranks with targets in use or with values, that are not known to be dead. */
static uint32_t *
serving_ranks(const struct engine *e, const struct ps_map *m, size_t *ret_n)
{
	uint32_t *v = malloc((m->ranks.n + 1) * sizeof(*v));

	*ret_n = 0;
	vec_foreach (&m->ranks, r) {
		bool serves = false;

		vec_foreach (&r->targets, t)
			serves |= (IN(t->state) & (SERVING | IN(PS_TARGET_DOWN))) != 0;
		if (v != NULL && serves && !eng_rank_is_dead(e, r->rank))
			v[(*ret_n)++] = r->rank;
	}
	return v;
}

static void
ask_space(struct eng_pool_call *c, const uint32_t *ranks, size_t n, eng_answers_cb cb)
{
	Eng__ShardReq req = ENG__SHARD_REQ__INIT;

	req.op   = ENG__SHARD_OP__SHARD_QUERY;
	req.pool = c->pool.s;
	if (ranks == NULL || eng_ask_ranks(c->e, ranks, n, &req, ENG_RANKS_MS, cb, c) < 0)
		eng_pool_reply_status(c, -DER_NOMEM);
}

static void
query(struct eng_pool_call *c)
{
	struct eng_replica        *r     = eng_pool_leader(c);
	_cleanup_(freep) uint32_t *ranks = NULL;
	size_t                     n;

	if (r == NULL)
		return;
	/* Health needs the ranks too, if there are values. */
	if ((QUERY(c)->query_mask & QUERY_SPACE) == 0 &&
	    ((QUERY(c)->query_mask & QUERY_REBUILD) == 0 || ps_svc_state(r->svc)->conts.n == 0)) {
		reply_query(c, NULL, 0);
		return;
	}
	ranks = serving_ranks(c->e, &ps_svc_state(r->svc)->pool.map, &n);
	ask_space(c, ranks, n, space_known);
}

/* ---- single targets ---- */

#define TARGETS(c) ((const Mgmt__PoolQueryTargetReq *)(c)->msg)

/* One target's part of the answer; everything in it lives in one piece of memory. */
struct target_info {
	Mgmt__PoolQueryTargetInfo info;
	Mgmt__StorageTargetUsage  usage[PS_TIERS];
	Mgmt__StorageTargetUsage *list[PS_TIERS];
};

static void
fill_target(struct target_info *to, const struct ps_target *t, const Eng__TargetSpace *space)
{
	mgmt__pool_query_target_info__init(&to->info);
	to->info.state   = (Mgmt__PoolQueryTargetInfo__TargetState)t->state;
	to->info.n_space = PS_TIERS;
	to->info.space   = to->list;
	for (size_t i = 0; i < PS_TIERS; i++) {
		to->list[i] = &to->usage[i];
		mgmt__storage_target_usage__init(&to->usage[i]);
		to->usage[i].media_type = (Mgmt__StorageMediaType)i;
		if (space == NULL || !ps_target_serves(t))
			continue;
		to->usage[i].total = space->total[i];
		to->usage[i].free  = space->free[i];
	}
}

static void
reply_targets(struct eng_pool_call *c, const Eng__ShardResp *space)
{
	struct eng_replica                          *r     = eng_pool_leader(c);
	Mgmt__PoolQueryTargetResp                    resp  = MGMT__POOL_QUERY_TARGET_RESP__INIT;
	_cleanup_(freep) struct target_info         *infos = NULL;
	_cleanup_(freep) Mgmt__PoolQueryTargetInfo **list  = NULL;
	const struct ps_rank                        *rank;
	size_t                                       n;

	if (r == NULL)
		return;
	n     = TARGETS(c)->n_targets;
	rank  = ps_map_rank(&ps_svc_state(r->svc)->pool.map, TARGETS(c)->rank);
	infos = calloc(n + 1, sizeof(*infos));
	list  = calloc(n + 1, sizeof(*list));
	if (infos == NULL || list == NULL)
		resp.status = -DER_NOMEM;
	for (size_t i = 0; i < n && resp.status == 0; i++) {
		uint32_t t = TARGETS(c)->targets[i];

		if (rank == NULL || t >= rank->targets.n) {
			struct ps_selection sel = {.rank = TARGETS(c)->rank, .targets = &t, .n = 1};

			resp.status =
			    ps_selection_check(&ps_svc_state(r->svc)->pool.map, &sel, &c->notes.why);
			break;
		}
		fill_target(&infos[i], &rank->targets.v[t],
			    space != NULL && t < space->n_targets && has_space(space->targets[t])
				? space->targets[t]
				: NULL);
		list[i] = &infos[i].info;
	}
	resp.infos   = list;
	resp.n_infos = resp.status == 0 ? n : 0;
	eng_pool_reply(c, &resp.base);
}

static void
target_space_known(const struct eng_answer *answers, size_t n, void *arg)
{
	struct eng_pool_call *c = arg;

	if (take_out_lost(c, answers, n))
		return;
	if (answers[0].status != 0)
		eng_pool_reply_status(c, eng_notes_from_answers(&c->notes, answers, n));
	else
		reply_targets(c, answers[0].resp);
}

static void
query_targets(struct eng_pool_call *c)
{
	struct eng_replica   *r = eng_pool_leader(c);
	const struct ps_rank *rank;
	bool                  in_use = false;

	if (r == NULL)
		return;
	rank = ps_map_rank(&ps_svc_state(r->svc)->pool.map, TARGETS(c)->rank);
	for (size_t i = 0; rank != NULL && i < TARGETS(c)->n_targets; i++) {
		uint32_t t = TARGETS(c)->targets[i];

		in_use |= t < rank->targets.n && ps_target_serves(&rank->targets.v[t]);
	}
	if (in_use)
		ask_space(c, &rank->rank, 1, target_space_known);
	else
		reply_targets(c, NULL);
}

const struct eng_pool_method eng_pool_query_methods[] = {
    {DRPC_MGMT_POOL_QUERY, &mgmt__pool_query_req__descriptor, query, NULL, NULL},
    {DRPC_MGMT_POOL_QUERY_TARGET, &mgmt__pool_query_target_req__descriptor, query_targets, NULL,
     NULL},
    {0},
};
