/*
 * Reads a pool's layouts, the state of its upgrade, its space and the faults of its engines. Only the
 * faults need more than upstream's requests. upgrade_space.c judges the space.
 */
#include "control/pool/upgrade.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/deadline.h"
#include "common/der.h"
#include "common/error_cause.h"
#include "common/names.h"
#include "control/control_private.h"
#include "control/health/health_collect.h"
#include "control/pool/pool_wire.h"
#include "control/pool/rebuild_wait.h"
#include "health/fault_gate.h"
#include "health/pool_usage.h"
#include "loop/loop.h"

#define POLL_MS      1000ULL
#define QUERY_MIN_MS 2000ULL
#define QUERY_MAX_MS 60000ULL

/* No dmg has a name for this property. A corrected engine answers with the newest for any pool. */
#define PROP_OBJECT_LAYOUT   20
#define NEWEST_OBJECT_LAYOUT 2

/* The latest answers of a pool. */
struct reader {
	struct daosctl          *c;
	const char              *name;
	struct uuid              uuid;
	uint64_t                 end_ms; /* UINT64_MAX: none */
	struct rpc_status        status;
	struct ctl_arena        *memory;
	struct daosctl_pool      pool;
	enum pool_upgrade_status upgrade;
	bool                     has_old_objects;
	struct rank_set          ranks, used_ranks; /* if the query asked for them */
};

static void
reader_fini(struct reader *x)
{
	rpc_status_fini(&x->status);
	x->memory = ctl_arena_free(x->memory);
	rank_set_fini(&x->ranks);
	rank_set_fini(&x->used_ranks);
}

static uint64_t
time_left_ms(const struct reader *x)
{
	return deadline_left_ms(x->end_ms, loop_now_ms(x->c->loop));
}

static char *
id_of(const struct reader *x)
{
	return ctl_readonly(str_empty(x->uuid.s) ? x->name : x->uuid.s);
}

static int
ask(struct reader *x, const char *method, const ProtobufCMessage *req, ctl_take_fn take,
    struct daosctl_error *e)
{
	uint64_t limit_ms = MIN(MAX(time_left_ms(x), QUERY_MIN_MS), QUERY_MAX_MS);

	rpc_status_fini(&x->status);
	return ctl_ms_sync(x->c,
			   &(struct ctl_sync_opts){.method        = method,
						   .req           = req,
						   .retry         = CTL_RETRY_POOL,
						   .total_ms      = limit_ms,
						   .take          = take,
						   .arg           = x,
						   .plain_contact = true,
						   .ret_status    = &x->status},
			   e);
}

static int
take_pool(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__PoolQueryResp *m      = (const Mgmt__PoolQueryResp *)message;
	const Health__PoolStatus   status = health_status_of_query(m);
	struct reader             *x      = arg;
	int                        r;

	x->memory = ctl_arena_free(x->memory);
	x->pool   = (struct daosctl_pool){.uuid = ""};
	r         = ctl_arena_new(&x->memory);
	r         = r ?: ctl_pool_take(x->memory, m, &x->pool);
	r         = r ?: health_pool_ranks(&status, &x->ranks);
	r         = r ?: health_used_ranks(&status, &x->used_ranks);
	r         = r ?: ctl_arena_error(x->memory);
	if (r != 0)
		return r;
	(void)uuid_read(x->pool.uuid, &x->uuid); /* else the name must do */
	return x->pool.rebuild != NULL && x->pool.newest_layout > 0 ? 0 : -EBADMSG;
}

/* For the space, every rank must answer. */
static int
read_pool(struct reader *x, uint64_t more, struct daosctl_error *e)
{
	Mgmt__PoolQueryReq m = MGMT__POOL_QUERY_REQ__INIT;

	m.id         = id_of(x);
	m.query_mask = DAOSCTL_POOL_REBUILD | more;
	return ask(x, "PoolQuery", &m.base, take_pool, e);
}

/* A pool that lacks the property of the object layout is older than that property. */
static int
take_properties(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__PoolGetPropResp *m = (const Mgmt__PoolGetPropResp *)message;
	struct reader               *x = arg;

	x->has_old_objects = true;
	for (size_t i = 0; i < m->n_properties; i++) {
		const Mgmt__PoolProperty *p = m->properties[i];

		if (p->value_case != MGMT__POOL_PROPERTY__VALUE_NUMVAL)
			continue;
		if (p->number == PROP_OBJECT_LAYOUT)
			x->has_old_objects = p->numval < NEWEST_OBJECT_LAYOUT;
		else if (p->number == pool_prop_find("upgrade_status")->number &&
			 p->numval <= POOL_UPGRADE_FAILED)
			x->upgrade = (enum pool_upgrade_status)p->numval;
	}
	return 0;
}

static int
read_properties(struct reader *x, struct daosctl_error *e)
{
	const uint32_t numbers[] = {pool_prop_find("upgrade_status")->number, PROP_OBJECT_LAYOUT};
	Mgmt__PoolGetPropReq m   = MGMT__POOL_GET_PROP_REQ__INIT;
	Mgmt__PoolProperty   properties[ARRAY_SIZE(numbers)], *list[ARRAY_SIZE(numbers)];

	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
		mgmt__pool_property__init(&properties[i]);
		properties[i].number = numbers[i];
		list[i]              = &properties[i];
	}
	m.id           = id_of(x);
	m.properties   = list;
	m.n_properties = ARRAY_SIZE(numbers);
	return ask(x, "PoolGetProp", &m.base, take_properties, e);
}

static bool
is_upgraded(const struct reader *x)
{
	return x->pool.layout >= x->pool.newest_layout;
}

static bool
is_rebuilding(const struct reader *x)
{
	return str_eq(x->pool.rebuild->state, "busy");
}

/* ---- the plan ---- */

static void
plan_space(struct reader *x, struct ctl_upgrade_plan *plan)
{
	static const char *const names[2][2] = {{"SCM", "NVMe"}, {"metadata", "data"}};

	if (read_pool(x, DAOSCTL_POOL_SPACE, &plan->space_error) != 0)
		return;
	if (x->pool.n_tiers == 0 || x->pool.active_targets == 0) {
		(void)ctl_error_set(&plan->space_error, 0, "the pool reports none");
		return;
	}
	/* A rebuild frees what it has moved only at its end. That of a failed upgrade has shown the lack. */
	plan->space     = ctl_upgrade_judge_space(&x->pool, is_rebuilding(x) &&
								x->upgrade != POOL_UPGRADE_FAILED);
	plan->tier_name = names[x->pool.md_on_ssd][plan->space.tier > 0];
	plan->has_space = true;
}

/* An excluded rank upgrades its targets when it returns, but it may also be gone for good. */
static bool
are_engines_corrected(const struct reader *x)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory     = NULL;
	struct ctl_collection                        collection = {
				   .context = x->c, .refresh = true, .brief = true, .hosts_only = true};
	Health__SystemFacts *facts  = NULL;
	uint64_t             n_used = 0;

	if (rank_set_empty(&x->used_ranks) || ctl_arena_new(&memory) != 0)
		return false;
	collection.memory = memory;
	if (ctl_collect_facts(&collection, &facts) != 0)
		return false;
	for (size_t i = 0; i < facts->n_ranks; i++) {
		const Health__Rank      *rank = facts->ranks[i];
		const Health__HostFacts *host =
		    rank->host < facts->n_hosts ? facts->hosts[rank->host]->facts : NULL;
		bool is_used = rank_set_has(&x->used_ranks, rank->rank);

		if ((is_used || (host != NULL && rank_set_has(&x->ranks, rank->rank))) &&
		    (health_engine_faults(host, rank->rank) & ENGINE_FAULT_UPGRADES) != 0)
			return false;
		n_used += is_used;
	}
	return n_used == rank_set_count(&x->used_ranks);
}

int
ctl_upgrade_plan(struct daosctl *c, const char *pool, struct ctl_upgrade_plan *ret,
		 struct daosctl_error *e)
{
	_cleanup_(reader_fini) struct reader x = {.c = c, .name = pool, .end_ms = UINT64_MAX};
	int r = read_pool(&x, DAOSCTL_POOL_ENABLED_ENGINES | DAOSCTL_POOL_DISABLED_ENGINES, e);

	*ret = (struct ctl_upgrade_plan){0};
	if (r != 0)
		return r;
	ret->uuid          = x.uuid;
	ret->layout        = x.pool.layout;
	ret->newest_layout = x.pool.newest_layout;
	if (is_upgraded(&x))
		return 0;
	r = read_properties(&x, e);
	if (r != 0)
		return r;
	ret->status       = x.upgrade;
	ret->copies_data  = x.has_old_objects;
	ret->is_corrected = !ret->copies_data && are_engines_corrected(&x);
	if (ret->copies_data && ret->status != POOL_UPGRADE_IN_PROGRESS)
		plan_space(&x, ret);
	return 0;
}

/* ---- the wait ---- */

/* The engine keeps the cause only as the status of the rebuild, and only until it restarts. */
static int
report_failure(struct reader *x, struct daosctl_error *e)
{
	int32_t cause     = read_pool(x, 0, e) == 0 ? x->pool.rebuild->status : 0;
	char    text[160] = "the engine logs name the cause";

	if (cause != 0)
		(void)der_format(cause, text, sizeof(text));
	(void)ctl_error_set(e, 0, "pool %s" CAUSE_TEXT_UPGRADE_FAILED ": %s", x->name, text);
	e->daos_status = cause;
	(void)marks_snprintf(e->resolution, sizeof(e->resolution),
			     "find the way back into the pool: " CMD("dmg system health"));
	return -EREMOTEIO;
}

static int
report_timeout(const struct ctl_upgrade_wait *req, struct daosctl_error *e)
{
	char limit[32];

	(void)ctl_error_set(e, 0, "pool %s" CAUSE_TEXT_UPGRADE_TIMEOUT "%s", req->name,
			    ctl_duration(req->timeout_ms, limit, sizeof(limit)));
	(void)marks_snprintf(
	    e->resolution, sizeof(e->resolution),
	    "the upgrade continues; wait again: " CMD("dmg pool upgrade " ARG " --wait"),
	    req->name);
	return -ETIMEDOUT;
}

/* Returns 0 once the wait has succeeded, -EAGAIN while it goes on, or another error with *e. */
static int
poll_pool(struct reader *x, const struct ctl_upgrade_wait *req, struct daosctl_error *e)
{
	char text[sizeof(e->brief) + LABEL_MAX + 32];
	int  r = read_pool(x, 0, e);

	if (r == 0 && !is_upgraded(x))
		r = read_properties(x, e);
	if (r != 0 && ctl_ends_pool_wait(r, &x->status, e))
		return r;
	if (r != 0) {
		(void)marks_snprintf(text, sizeof(text), "pool %s does not answer: %s", x->name,
				     e->brief);
		ctl_progress_set(x->c, text);
		return -EAGAIN;
	}
	ctl_progress_set(x->c, NULL);
	if (is_upgraded(x) &&
	    (!req->may_have_copies || !is_rebuilding(x) || x->pool.rebuild->status != 0))
		return 0;
	if (!is_upgraded(x) && x->upgrade == POOL_UPGRADE_FAILED)
		return report_failure(x, e);
	(void)snprintf(text, sizeof(text), "upgrading, %" PRIu64 " objects copied",
		       x->pool.rebuild->objects);
	req->on_progress(is_upgraded(x) ? "reclaiming space" : text);
	return -EAGAIN;
}

int
ctl_upgrade_wait(struct daosctl *c, const struct ctl_upgrade_wait *req, struct daosctl_error *e)
{
	_cleanup_(reader_fini) struct reader x = {.c = c, .name = req->name, .end_ms = UINT64_MAX};
	int                                  r;

	(void)uuid_read(req->uuid, &x.uuid); /* else the name must do */
	(void)loop_run_once(c->loop, false); /* for the clock */
	if (req->timeout_ms > 0)
		x.end_ms = loop_now_ms(c->loop) + req->timeout_ms;
	ctl_progress_begin(c);
	while ((r = poll_pool(&x, req, e)) == -EAGAIN && time_left_ms(&x) > 0)
		(void)ctl_run_for(c, MIN(time_left_ms(&x), POLL_MS), &(bool){false});
	ctl_progress_end(c);
	return r == -EAGAIN ? report_timeout(req, e) : r;
}
