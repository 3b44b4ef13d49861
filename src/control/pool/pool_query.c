/*
 * What a pool says about itself: state, space, rebuild, targets.
 */
#include <daos_control/pool.h>
#include <math.h>
#include <string.h>

#include "common/der.h"
#include "common/foreign_phrases.h"
#include "control/control_private.h"
#include "control/pool/pool_answer.h"
#include "control/pool/pool_notes.h"
#include "control/pool/pool_wire.h"
#include "transport/message.h"

#define NO_UUID "00000000-0000-0000-0000-000000000000"

/* What `memory` of a struct daosctl_pool points to, once the pool has answered. */
struct pool_memory {
	struct ctl_arena                 *arena; /* has this too; NULL if the pool does not own it */
	const Mgmt__PoolQueryResp        *answer;
	const struct daosctl_pool_values *values;
};

/* ---- answers ---- */

static const char *
media_name(Mgmt__StorageMediaType type)
{
	static const char *const names[] = {"scm", "nvme"};

	return (unsigned)type < ARRAY_SIZE(names) ? names[type] : "unknown";
}

/* How far the fullest and the emptiest target are apart, in per cent of a target. */
static uint32_t
imbalance(const Mgmt__StorageUsageStats *m, uint32_t targets)
{
	double v = 100 * ((double)(m->max - m->min) / ((double)m->total / (double)targets));

	return isfinite(v) && v < (double)UINT32_MAX ? (uint32_t)v : 0;
}

static const struct daosctl_pool_tier *
take_tiers(struct ctl_arena *a, const Mgmt__PoolQueryResp *m)
{
	struct daosctl_pool_tier *v = ctl_arena_alloc(a, m->n_tier_stats, sizeof(*v));

	for (size_t i = 0; v != NULL && i < m->n_tier_stats; i++) {
		const Mgmt__StorageUsageStats *x = m->tier_stats[i];

		v[i] = (struct daosctl_pool_tier){.media     = media_name(x->media_type),
						  .total     = x->total,
						  .free      = x->free,
						  .min       = x->min,
						  .max       = x->max,
						  .mean      = x->mean,
						  .imbalance = imbalance(x, m->active_targets)};
	}
	return v;
}

/* A state with the status in mind; both as upstream's programs call them. */
static const char *
derived_state(int state, int32_t status)
{
	bool canceled = status == -DER_OP_CANCELED;

	if (status == 0)
		return NULL;
	switch (state) {
	case MGMT__POOL_REBUILD_STATUS__STATE__IDLE:
		return canceled ? "stopped" : "failed";
	case MGMT__POOL_REBUILD_STATUS__STATE__DONE:
		return "failed";
	default:
		return canceled ? "stopping" : "failing";
	}
}

static int
take_rebuild(struct ctl_arena *a, const Mgmt__PoolRebuildStatus *m, struct daosctl_pool *ret)
{
	static const char *const     names[] = {"busy", "idle", "done"}; /* by number */
	struct daosctl_pool_rebuild *r;
	const char                  *derived;

	if (m == NULL)
		return 0;
	if ((unsigned)m->state >= ARRAY_SIZE(names)) /* further ones are derived on this side */
		return -EBADMSG;
	r = ctl_arena_alloc(a, 1, sizeof(*r));
	if (r == NULL)
		return -ENOMEM;
	derived      = derived_state((int)m->state, m->status);
	*r           = (struct daosctl_pool_rebuild){.status        = m->status,
						     .state         = names[m->state],
						     .derived_state = derived ? derived : names[m->state],
						     .objects       = m->objects,
						     .records       = m->records,
						     .degraded      = m->degraded};
	ret->rebuild = r;
	return 0;
}

static int
keep_answer(struct ctl_arena *a, const Mgmt__PoolQueryResp *m, struct daosctl_pool *p)
{
	struct pool_memory *memory = ctl_arena_alloc(a, 1, sizeof(*memory));

	if (memory == NULL)
		return -ENOMEM;
	memory->answer = ctl_message_copy_to(a, &m->base);
	if (memory->answer == NULL)
		return -ENOMEM;
	p->memory = memory;
	return ctl_pool_take_values(a, &m->base, &memory->values);
}

const Mgmt__PoolQueryResp *
ctl_pool_answer(const struct daosctl_pool *p)
{
	static const Mgmt__PoolQueryResp none   = MGMT__POOL_QUERY_RESP__INIT;
	const struct pool_memory        *memory = p->memory;

	return memory != NULL ? memory->answer : &none;
}

const struct daosctl_pool_values *
daosctl_pool_get_values(const struct daosctl_pool *p)
{
	const struct pool_memory *memory = p->memory;

	return memory != NULL ? memory->values : NULL;
}

const char *
ctl_pool_state(const Mgmt__PoolQueryResp *m)
{
	static const char *const names[] = {"Creating", "Ready", "Destroying", "TargetsExcluded",
					    "Unknown"};

	if (m->total_targets == 0)
		return "Unknown";
	if (m->status == 0)
		return m->disabled_targets > 0 ? "TargetsExcluded" : "Ready";
	return (unsigned)m->state < ARRAY_SIZE(names) ? names[m->state] : "Unknown";
}

const uint32_t *
ctl_arena_ranks(struct ctl_arena *a, const uint32_t *v, size_t n)
{
	uint32_t *copy = ctl_arena_alloc(a, n, sizeof(*copy));

	if (copy != NULL)
		memcpy(copy, v, n * sizeof(*copy));
	return copy;
}

/* A set that the answer has, even an empty one; NULL for one it has not. */
static const char *
take_set(struct ctl_arena *a, const char *text)
{
	return str_empty(text) ? NULL : ctl_arena_text(a, text);
}

int
ctl_pool_take(struct ctl_arena *a, const Mgmt__PoolQueryResp *m, struct daosctl_pool *p)
{
	if (!str_empty(m->uuid))
		p->uuid = ctl_arena_text(a, m->uuid);
	if (!str_empty(m->label))
		p->label = ctl_arena_text(a, m->label);
	if (m->n_svc_reps > 0) {
		p->svc_ranks   = ctl_arena_ranks(a, m->svc_reps, m->n_svc_reps);
		p->n_svc_ranks = p->svc_ranks != NULL ? m->n_svc_reps : 0;
	}
	p->query_mask       = m->query_mask;
	p->state            = ctl_pool_state(m);
	p->total_targets    = m->total_targets;
	p->active_targets   = m->active_targets;
	p->disabled_targets = m->disabled_targets;
	p->total_engines    = m->total_engines;
	p->version          = m->version;
	p->svc_leader       = m->svc_ldr;
	p->tiers            = take_tiers(a, m);
	p->n_tiers          = p->tiers != NULL ? m->n_tier_stats : 0;
	p->enabled_ranks    = take_set(a, m->enabled_ranks);
	p->disabled_ranks   = take_set(a, m->disabled_ranks);
	p->dead_ranks       = take_set(a, m->dead_ranks);
	p->layout           = m->pool_layout_ver;
	p->newest_layout    = m->upgrade_layout_ver;
	p->mem_file_bytes   = m->mem_file_bytes;
	p->md_on_ssd        = m->md_on_ssd_active;
	p->self_heal        = ctl_arena_text(a, m->self_heal_policy);
	p->system_self_heal = ctl_arena_text(a, m->sys_self_heal_policy);
	return take_rebuild(a, m->rebuild, p) ?: keep_answer(a, m, p);
}

int
ctl_pool_init(struct daosctl_pool *ret, const Mgmt__PoolQueryResp *m)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
	struct daosctl_pool                          p = {.uuid = NO_UUID, .label = ""};
	int r = ctl_arena_new(&a) ?: ctl_pool_take(a, m, &p) ?: ctl_arena_error(a);

	if (r != 0)
		return r;
	((struct pool_memory *)p.memory)->arena = TAKE_PTR(a);
	*ret                                    = p;
	return 0;
}

static int
take_query(const ProtobufCMessage *message, void *arg)
{
	return ctl_pool_init(arg, (const Mgmt__PoolQueryResp *)message);
}

void
daosctl_pool_fini(struct daosctl_pool *p)
{
	const struct pool_memory *memory = p->memory;

	if (memory != NULL)
		(void)ctl_arena_free(memory->arena);
	*p = (struct daosctl_pool){0};
}

/* ---- query ---- */

/* The policy is a property, which an older pool may lack; then its default holds. */
static int
add_self_heal(struct daosctl *c, struct daosctl_pool *p, struct daosctl_error *e)
{
	struct daosctl_pool_props props;
	struct daosctl_error      inner;
	struct ctl_arena         *a    = ((struct pool_memory *)p->memory)->arena;
	const char               *text = POOL_SELF_HEAL_DEFAULT;
	int r = daosctl_pool_get_props(c, p->uuid, "self_heal", &props, &inner);

	if (r != 0) {
		(void)ctl_error_set(e, r, "pool get-prop self_heal failed: PoolGetProp: %s",
				    inner.text);
		if (e != NULL) {
			e->fault_code  = inner.fault_code;
			e->daos_status = inner.daos_status;
			memcpy(e->resolution, inner.resolution, sizeof(e->resolution));
		}
		return r;
	}
	if (props.n > 0 && !str_eq(props.v[0].text, FOREIGN_PROP_NOT_SET))
		text = props.v[0].text;
	p->self_heal = ctl_arena_text(a, text);
	daosctl_pool_props_fini(&props);
	return ctl_arena_error(a) == 0 ? 0 : ctl_error_set(e, -ENOMEM, "out of memory");
}

int
daosctl_pool_query(struct daosctl *c, const struct daosctl_pool_query_req *req,
		   struct daosctl_pool *ret, struct daosctl_error *e)
{
	Mgmt__PoolQueryReq  m    = MGMT__POOL_QUERY_REQ__INIT;
	uint64_t            mask = UINT64_MAX;
	struct daosctl_pool p;
	int                 r;

	mask &= ~(uint64_t)(req->health_only ? DAOSCTL_POOL_SPACE : DAOSCTL_POOL_DEAD_ENGINES);
	if (!req->enabled_ranks)
		mask &= ~(uint64_t)DAOSCTL_POOL_ENABLED_ENGINES;
	if (req->no_self_heal)
		mask &= ~(uint64_t)DAOSCTL_POOL_SELF_HEAL;
	m.id         = ctl_readonly(req->pool);
	m.query_mask = mask;
	r            = ctl_ms_sync(c,
				   &(struct ctl_sync_opts){.method = "PoolQuery",
							   .req    = &m.base,
							   .retry  = CTL_RETRY_POOL,
							   .take   = take_query,
							   .arg    = &p},
				   e);
	if (r != 0)
		return r;
	if (!req->no_self_heal)
		r = add_self_heal(c, &p, e);
	if (r != 0)
		daosctl_pool_fini(&p);
	else
		*ret = p;
	return r;
}

/* ---- targets ---- */

static void
take_target(struct ctl_arena *a, const Mgmt__PoolQueryTargetInfo *m,
	    struct daosctl_pool_target *ret)
{
	static const char *const  names[] = {"state_unknown", "down_out", "down", "up",
					     "up_in",         "new",      "drain"};
	struct daosctl_pool_tier *v       = ctl_arena_alloc(a, m->n_space, sizeof(*v));

	for (size_t i = 0; v != NULL && i < m->n_space; i++)
		v[i] = (struct daosctl_pool_tier){.media = media_name(m->space[i]->media_type),
						  .total = m->space[i]->total,
						  .free  = m->space[i]->free};
	*ret = (struct daosctl_pool_target){
	    .state   = (unsigned)m->state < ARRAY_SIZE(names) ? names[m->state] : "invalid",
	    .tiers   = v,
	    .n_tiers = v != NULL ? m->n_space : 0,
	};
}

static int
take_targets(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__PoolQueryTargetResp             *m = (const Mgmt__PoolQueryTargetResp *)message;
	struct daosctl_pool_targets                 *ret = arg;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a   = NULL;
	struct daosctl_pool_target                  *v;
	int                                          r = ctl_arena_new(&a);

	if (r != 0)
		return r;
	v = ctl_arena_alloc(a, m->n_infos, sizeof(*v));
	for (size_t i = 0; v != NULL && i < m->n_infos; i++)
		take_target(a, m->infos[i], &v[i]);
	*ret = (struct daosctl_pool_targets){.v = v, .n = m->n_infos};
	return ctl_arena_hand_over(&a, &ret->memory);
}

void
daosctl_pool_targets_fini(struct daosctl_pool_targets *t)
{
	(void)ctl_arena_free(t->memory);
	*t = (struct daosctl_pool_targets){0};
}

int
daosctl_pool_query_targets(struct daosctl *c, const char *pool, uint32_t rank,
			   const uint32_t *targets, size_t n, struct daosctl_pool_targets *ret,
			   struct daosctl_error *e)
{
	Mgmt__PoolQueryTargetReq    m = MGMT__POOL_QUERY_TARGET_REQ__INIT;
	struct daosctl_pool_targets resp;
	int                         r;

	if (n == 0)
		return ctl_error_set(e, -EINVAL, "no targets were named");
	m.id        = ctl_readonly(pool);
	m.rank      = rank;
	m.n_targets = n;
	m.targets   = (uint32_t *)(uintptr_t)targets; /* only read */
	r           = ctl_ms_sync(c,
				  &(struct ctl_sync_opts){.method        = "PoolQueryTarget",
							  .req           = &m.base,
							  .retry         = CTL_RETRY_POOL,
							  .plain_contact = true,
							  .take          = take_targets,
							  .arg           = &resp},
				  e);
	if (r == 0)
		*ret = resp;
	return r;
}
