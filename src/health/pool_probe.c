/* Builds the requests for a pool's facts and converts the answers. */
#include "health/pool_probe.h"

#include <stdio.h>

#include "common/der.h"
#include "common/pool_prop.h"
#include "common/ranks.h"
#include "common/str.h"
#include "common/vec.h"
#include "embedded/pool_ext.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"
#include "health/target_survey.h"

/* Bits of query_mask. */
#define QUERY_SPACE    0x01U
#define QUERY_REBUILD  0x02U
#define QUERY_ENABLED  0x04U
#define QUERY_DISABLED 0x08U
#define QUERY_DEAD     0x10U

/* Bits of the pool property self_heal. */
#define HEAL_EXCLUDE 0x1U
#define HEAL_REBUILD 0x6U /* at once or delayed */
#define HEAL_DELAY   0x4U

#define TARGET_STATE(name) MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__##name

enum step {
	STEP_NONE, /* between two requests */
	STEP_MAP,
	STEP_TARGETS,
	STEP_RETURNING,
	STEP_PROPERTIES,
	STEP_CONTAINERS,
	STEP_SPACE,
};

/* The last one is asked only of a pool with an old layout. */
enum {
	RD_FAC,
	SPACE_RB,
	SELF_HEAL,
	LABEL,
	REINTEGRATION,
	SERVICE_RANKS,
	SVC_RF,
	UPGRADE,
	PROPERTIES
};

struct health_pool_probe {
	enum step            step;
	unsigned             wanted, asked; /* enum health_pool_facts */
	bool                 has_status, has_properties, has_ended;
	bool                 has_down; /* targets in that state */
	struct health_survey survey;
	health_rank_runs_fn  runs;
	const void          *runs_arg;
	struct rank_set      returning; /* not examined yet */
	VEC(Admin__RankTargets *) partial_targets;
	struct health_pool_details details;
	char                      *error;
	VEC(char *) texts; /* what the messages below point to */

	Mgmt__PoolQueryReq       query;
	Mgmt__PoolQueryTargetReq targets, first_target;
	uint32_t                 target_zero;
	Mgmt__PoolGetPropReq     get_prop;
	Mgmt__ListContReq        containers;
	Mgmt__PoolProperty       properties[PROPERTIES], *property_list[PROPERTIES];
	bool                     omits_svc_rf;
	Health__PoolStatus       status;
	Health__PoolTier         tiers[HEALTH_POOL_TIERS], *tier_list[HEALTH_POOL_TIERS];
	uint32_t                 service_ranks[];
};

/* NULL without memory. */
static char *
keep(struct health_pool_probe *p, const char *text)
{
	char *copy = strdup(text);

	return vec_push_take(&p->texts, copy) == 0 ? copy : NULL;
}

int
health_pool_probe_new(const char *sys, const char *uuid, const uint32_t *service_ranks, size_t n,
		      struct health_pool_probe **ret)
{
	/* The leader compares the label and the service ranks with its record. */
	static const char *const  names[PROPERTIES] = {"rd_fac", "space_rb",      "self_heal",
						       "label",  "reintegration", "svc_list",
						       "svc_rf", "upgrade_status"};
	struct health_pool_probe *p = calloc(1, sizeof(*p) + n * sizeof(*service_ranks));

	if (p == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		p->service_ranks[i] = service_ranks[i];
	mgmt__pool_query_req__init(&p->query);
	mgmt__pool_get_prop_req__init(&p->get_prop);
	mgmt__pool_query_target_req__init(&p->targets);
	mgmt__list_cont_req__init(&p->containers);
	health__pool_status__init(&p->status);
	p->query.sys = p->get_prop.sys = p->targets.sys = p->containers.sys = keep(p, sys);
	p->query.id = p->get_prop.id = p->targets.id = p->containers.id = keep(p, uuid);
	p->query.svc_ranks = p->get_prop.svc_ranks = p->service_ranks;
	p->targets.svc_ranks = p->containers.svc_ranks = p->service_ranks;
	p->query.n_svc_ranks = p->get_prop.n_svc_ranks = n;
	p->targets.n_svc_ranks = p->containers.n_svc_ranks = n;

	for (size_t i = 0; i < PROPERTIES; i++) {
		mgmt__pool_property__init(&p->properties[i]);
		p->properties[i].number = pool_prop_find(names[i])->number;
		p->property_list[i]     = &p->properties[i];
	}
	p->get_prop.properties   = p->property_list;
	p->get_prop.n_properties = UPGRADE;
	if (p->query.sys == NULL || p->query.id == NULL) {
		health_pool_probe_free(p);
		return -ENOMEM;
	}
	*ret = p;
	return 0;
}

struct health_pool_probe *
health_pool_probe_free(struct health_pool_probe *p)
{
	if (p == NULL)
		return NULL;
	vec_free_all(&p->texts);
	vec_free_all(&p->partial_targets);
	health_survey_fini(&p->survey);
	rank_set_fini(&p->returning);
	rank_set_fini(&p->details.not_down);
	free(p->targets.targets);
	free(p);
	return NULL;
}

void
health_pool_probe_want(struct health_pool_probe *p, unsigned facts)
{
	p->wanted |= facts;
}

void
health_pool_probe_omit_svc_rf(struct health_pool_probe *p)
{
	p->omits_svc_rf          = true;
	p->property_list[SVC_RF] = &p->properties[UPGRADE];
	p->get_prop.n_properties = SVC_RF;
}

void
health_pool_probe_ranks_run(struct health_pool_probe *p, health_rank_runs_fn fn, const void *arg)
{
	p->runs     = fn;
	p->runs_arg = arg;
}

int
health_pool_probe_returning(struct health_pool_probe *p, const struct rank_set *ranks)
{
	return rank_set_copy(&p->returning, ranks);
}

/* Sets the rank of the next request for targets, if one is needed for these facts. */
static bool
choose_disabled_rank(struct health_pool_probe *p, unsigned facts)
{
	unsigned goals = p->has_down && !p->status.single_copy ? HEALTH_SURVEY_DOWN : 0;

	if ((facts & HEALTH_POOL_ALL_TARGETS) != 0)
		goals |= HEALTH_SURVEY_PARTIAL;
	if ((facts & HEALTH_POOL_TARGET_INDEXES) != 0)
		goals |= HEALTH_SURVEY_INDEXES;
	return health_survey_next(&p->survey, goals, &p->returning, &p->targets.rank);
}

/* Those that are wholly in use need only a look at one target. */
static bool
choose_returning_rank(struct health_pool_probe *p)
{
	_cleanup_(rank_set_fini) struct rank_set whole = RANK_SET_INIT;

	if (rank_set_empty(&p->returning) || p->details.busy || p->status.single_copy ||
	    health_whole_ranks(&p->status, &whole) < 0)
		return false;
	rank_set_foreach(&p->returning, rank)
	{
		if (!rank_set_has(&whole, (uint32_t)rank))
			continue;
		p->first_target           = p->targets;
		p->first_target.rank      = (uint32_t)rank;
		p->first_target.targets   = &p->target_zero;
		p->first_target.n_targets = 1;
		return true;
	}
	return false;
}

/* Requests that wait for a rank that has just failed come last. */
static enum step
choose_step(struct health_pool_probe *p)
{
	static const struct {
		unsigned  fact;
		enum step step;
	} order[]     = {{HEALTH_POOL_PROPERTIES, STEP_PROPERTIES},
			 {HEALTH_POOL_CONTAINERS, STEP_CONTAINERS},
			 {HEALTH_POOL_TARGET_INDEXES, STEP_TARGETS},
			 {HEALTH_POOL_SPACE, STEP_SPACE}};
	unsigned left = p->wanted & ~p->asked;

	if (p->status.single_copy)
		left &= ~(unsigned)HEALTH_POOL_CONTAINERS;
	if (p->has_ended)
		return STEP_NONE;
	if (!p->has_status)
		return STEP_MAP;
	if (choose_disabled_rank(p, p->wanted & HEALTH_POOL_ALL_TARGETS))
		return STEP_TARGETS;
	if (choose_returning_rank(p))
		return STEP_RETURNING;
	for (size_t i = 0; i < ARRAY_SIZE(order); i++) {
		if ((left & order[i].fact) == 0)
			continue;
		if (order[i].step != STEP_TARGETS) {
			p->asked |= order[i].fact;
			return order[i].step;
		}
		if (choose_disabled_rank(p, order[i].fact))
			return STEP_TARGETS;
	}
	return STEP_NONE;
}

/* The receiver may be upstream's server or an earlier release, which pass such a query on. */
static void
fail_if_rank_is_down(struct health_pool_probe *p)
{
	_cleanup_(rank_set_fini) struct rank_set down = RANK_SET_INIT;
	char                                     cause[32];

	if (p->status.single_copy ||
	    health_blocking_ranks(&p->status, p->runs, p->runs_arg, &down) < 0 ||
	    rank_set_empty(&down))
		return;
	(void)snprintf(cause, sizeof(cause), "rank %u is down", down.v[0].lo);
	health_pool_probe_fail(p, cause);
}

bool
health_pool_probe_next(struct health_pool_probe *p, struct health_pool_request *ret)
{
	if (p->step == STEP_NONE) {
		p->step = choose_step(p);
		if (p->step == STEP_SPACE)
			fail_if_rank_is_down(p);
	}
	p->query.query_mask = p->step == STEP_SPACE
				  ? QUERY_SPACE
				  : QUERY_REBUILD | QUERY_ENABLED | QUERY_DISABLED | QUERY_DEAD;
	if (p->step == STEP_RETURNING) {
		*ret = (struct health_pool_request){"PoolQueryTarget", &p->first_target.base,
						    &mgmt__pool_query_target_resp__descriptor};
	} else if (p->step == STEP_TARGETS) {
		*ret = (struct health_pool_request){"PoolQueryTarget", &p->targets.base,
						    &mgmt__pool_query_target_resp__descriptor,
						    p->status.single_copy ? 0 : p->details.version};
	} else if (p->step == STEP_PROPERTIES) {
		*ret = (struct health_pool_request){"PoolGetProp", &p->get_prop.base,
						    &mgmt__pool_get_prop_resp__descriptor};
	} else if (p->step == STEP_CONTAINERS) {
		*ret = (struct health_pool_request){"ListContainers", &p->containers.base,
						    &mgmt__list_cont_resp__descriptor};
	} else {
		*ret = (struct health_pool_request){"PoolQuery", &p->query.base,
						    &mgmt__pool_query_resp__descriptor};
	}
	return p->step != STEP_NONE;
}

void
health_pool_probe_fail(struct health_pool_probe *p, const char *cause)
{
	if (p->step != STEP_TARGETS && p->step != STEP_CONTAINERS) {
		p->error     = keep(p, cause);
		p->has_ended = true;
	}
	if (p->step == STEP_TARGETS && ((p->wanted & HEALTH_POOL_ALL_TARGETS) == 0 ||
					rank_set_del(&p->survey.unasked, p->targets.rank) < 0))
		rank_set_fini(&p->survey.unasked);
	p->step = STEP_NONE;
}

/* The state is busy for as long as the engine has a retry queued. No retry finds more space. */
static Health__PoolStatus__Rebuild
rebuild_state(const Mgmt__PoolRebuildStatus *rebuild)
{
	if (rebuild->status == -DER_OP_CANCELED)
		return HEALTH__POOL_STATUS__REBUILD__STOPPED;
	if (rebuild->state == MGMT__POOL_REBUILD_STATUS__STATE__BUSY &&
	    rebuild->status != -DER_NOSPACE)
		return HEALTH__POOL_STATUS__REBUILD__BUSY;
	return rebuild->status != 0 ? HEALTH__POOL_STATUS__REBUILD__FAILED
				    : HEALTH__POOL_STATUS__REBUILD__IDLE;
}

static int
keep_ranks(struct health_pool_probe *p, const struct rank_set *ranks, char **field)
{
	_cleanup_(freep) char *text = rank_set_wire_text(ranks);
	char                  *kept = text != NULL ? keep(p, text) : NULL;

	if (kept == NULL)
		return -ENOMEM;
	*field = kept;
	return 0;
}

/* Copies what the survey has found so far to the status and the details. */
static int
publish_survey(struct health_pool_probe *p)
{
	const struct health_survey *s = &p->survey;
	bool knows_down = !p->status.single_copy && (!p->has_down || rank_set_empty(&s->open));
	int  r          = keep_ranks(p, &s->partial, &p->status.partial_ranks)
			      ?: rank_set_merge(&p->details.not_down, &s->not_down);

	if (r == 0 && knows_down && p->has_down)
		r = keep_ranks(p, &s->down, &p->status.unrebuilt_ranks);
	p->status.has_partial_ranks   = r == 0;
	p->status.has_unrebuilt_ranks = r == 0 && knows_down;
	p->status.partial_targets     = p->partial_targets.v;
	p->status.n_partial_targets   = p->partial_targets.n;
	return r;
}

/* Only a degraded pool has targets in state down. */
static int
begin_survey(struct health_pool_probe *p, uint32_t n_ranks)
{
	uint32_t rank;
	int      r = health_survey_init(&p->survey, &p->status,
                                   n_ranks > 0 ? p->status.total_targets / n_ranks
						    : health_targets_per_rank(&p->status),
					p->runs, p->runs_arg);

	p->has_down = p->status.degraded && p->status.disabled_targets > 0;
	if (r == 0 && !rank_set_empty(&p->survey.unasked)) {
		p->targets.targets = calloc(p->survey.targets, sizeof(*p->targets.targets));
		if (p->targets.targets == NULL)
			return -ENOMEM;
		for (uint32_t i = 0; i < p->survey.targets; i++)
			p->targets.targets[p->targets.n_targets++] = i;
	}
	if (r == 0 && !p->has_down &&
	    !health_survey_next(&p->survey, HEALTH_SURVEY_PARTIAL, &p->returning, &rank))
		r = rank_set_copy(&p->details.not_down, &p->survey.open);
	return r ?: publish_survey(p);
}

static int
add_partial_targets(struct health_pool_probe *p, const struct rank_set *in_use)
{
	Admin__RankTargets *row = malloc(sizeof(*row));

	if (row != NULL) {
		admin__rank_targets__init(row);
		row->rank = p->targets.rank;
		if (keep_ranks(p, in_use, &row->targets) == 0 &&
		    vec_push(&p->partial_targets, row) == 0)
			return 0;
	}
	free(row);
	return -ENOMEM;
}

static bool
has_returning_target(const Mgmt__PoolQueryTargetResp *resp)
{
	for (size_t i = 0; i < resp->n_infos; i++)
		if (resp->infos[i]->state == TARGET_STATE(UP))
			return true;
	return false;
}

/*
 * The status describes the pool without its new ranks. The engine reports the failure of their
 * extension until the next rebuild, although no work is left.
 */
static int
set_new_rank_apart(struct health_pool_probe *p)
{
	_cleanup_(rank_set_fini) struct rank_set disabled = RANK_SET_INIT;
	Health__PoolStatus                      *status   = &p->status;
	int r = rank_set_parse(&disabled, status->disabled_ranks, NULL)
		    ?: health_ranks_remove(&disabled, &p->survey.new_ranks)
		    ?: keep_ranks(p, &p->survey.new_ranks, &status->new_ranks)
		    ?: keep_ranks(p, &disabled, &status->disabled_ranks);

	if (r < 0)
		return r;
	status->total_targets -= MIN(status->total_targets, p->survey.targets);
	if (status->rebuild == HEALTH__POOL_STATUS__REBUILD__FAILED && !status->degraded &&
	    !status->rebuild_keeps_failing && !p->details.busy)
		status->rebuild = HEALTH__POOL_STATUS__REBUILD__IDLE;
	return 0;
}

static void
take_targets(struct health_pool_probe *p, const Mgmt__PoolQueryTargetResp *resp)
{
	_cleanup_(rank_set_fini) struct rank_set in_use = RANK_SET_INIT;
	int r = health_survey_answer(&p->survey, p->targets.rank, resp, &in_use);

	if (r == 0 && !rank_set_empty(&in_use))
		r = add_partial_targets(p, &in_use);
	if (r == 0 && rank_set_has(&p->survey.new_ranks, p->targets.rank))
		r = set_new_rank_apart(p);
	if (rank_set_has(&p->returning, p->targets.rank) && !p->status.single_copy)
		p->details.busy |= has_returning_target(resp);
	if (publish_survey(p) < 0 || r < 0)
		health_pool_probe_fail(p, "the targets are not known");
}

/* A reintegration is reported as a rebuild only some seconds after it was accepted. */
static void
take_returning(struct health_pool_probe *p, const Mgmt__PoolQueryTargetResp *resp)
{
	p->details.busy = has_returning_target(resp);
	if (rank_set_del(&p->returning, p->first_target.rank) < 0)
		health_pool_probe_fail(p, strerror(ENOMEM));
}

static void
take_map(struct health_pool_probe *p, const Mgmt__PoolQueryResp *resp)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext    = NULL;
	Health__PoolStatus                                *status = &p->status;
	const Embedded__PoolValues                        *values;

	if (resp->rebuild == NULL || pool_ext_read(&resp->base, &ext) < 0) {
		health_pool_probe_fail(p, "the pool's answer is incomplete");
		return;
	}
	values                   = ext != NULL ? ext->values : NULL;
	status->total_targets    = resp->total_targets;
	status->disabled_targets = resp->disabled_targets;
	status->enabled_ranks    = keep(p, resp->enabled_ranks);
	status->disabled_ranks   = keep(p, resp->disabled_ranks);
	status->dead_ranks       = keep(p, resp->dead_ranks);
	status->rebuild          = rebuild_state(resp->rebuild);
	status->rebuild_error    = resp->rebuild->status;
	status->rebuilt_objects  = resp->rebuild->objects;
	status->degraded         = resp->rebuild->degraded;
	status->single_copy      = values != NULL;
	status->has_leader       = true;
	status->leader           = resp->svc_ldr;
	status->layout           = resp->pool_layout_ver;
	status->newest_layout    = resp->upgrade_layout_ver;
	if (status->layout < status->newest_layout)
		p->get_prop.n_properties = PROPERTIES - (p->omits_svc_rf ? 1 : 0);
	if (values != NULL)
		status->used_ranks = keep(p, values->used_ranks);
	if (values != NULL && values->unavailable != NULL)
		status->unavailable_ranks = keep(p, values->unavailable->ranks);
	if (values != NULL && values->lost != NULL)
		status->lost_ranks = keep(p, values->lost->ranks);
	p->has_status = status->enabled_ranks != NULL && status->disabled_ranks != NULL &&
			status->dead_ranks != NULL && status->unavailable_ranks != NULL &&
			status->lost_ranks != NULL && status->used_ranks != NULL;
	p->has_ended       = !p->has_status;
	p->details.version = resp->version;
	p->details.rebuilt = resp->rebuild->objects + resp->rebuild->records;
	p->details.busy    = resp->rebuild->state == MGMT__POOL_REBUILD_STATUS__STATE__BUSY;
	if (p->has_status && begin_survey(p, resp->total_engines) < 0)
		health_pool_probe_fail(p, "the pool's ranks cannot be read");
}

static void
take_properties(struct health_pool_probe *p, const Mgmt__PoolGetPropResp *resp)
{
	unsigned found = 0;

	for (size_t i = 0; i < resp->n_properties; i++) {
		const Mgmt__PoolProperty *prop = resp->properties[i];

		if (prop->number == p->properties[LABEL].number &&
		    prop->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL &&
		    !str_eq(prop->strval, POOL_LABEL_UNSET))
			p->status.label = keep(p, prop->strval) ?: p->status.label;
		if (prop->value_case != MGMT__POOL_PROPERTY__VALUE_NUMVAL)
			continue;
		if (prop->number == p->properties[SELF_HEAL].number) {
			p->status.excludes   = (prop->numval & HEAL_EXCLUDE) != 0;
			p->details.self_heal = (uint32_t)prop->numval;
			found |= 1U << SELF_HEAL;
		} else if (prop->number == p->properties[RD_FAC].number) {
			p->details.rd_fac = (uint32_t)prop->numval;
			found |= 1U << RD_FAC;
		} else if (prop->number == p->properties[SVC_RF].number) {
			p->status.wanted_service_replicas = 2 * (uint32_t)prop->numval + 1;
		}
		if (p->status.single_copy) {
			/* The embedded engine heeds only this flag. */
			if (prop->number == p->properties[SELF_HEAL].number)
				p->status.self_heal_off = (prop->numval & HEAL_EXCLUDE) == 0;
		} else if (prop->number == p->properties[RD_FAC].number) {
			p->status.has_rd_fac = true;
			p->status.rd_fac     = (uint32_t)prop->numval;
		} else if (prop->number == p->properties[REINTEGRATION].number) {
			p->status.reintegration = (Health__PoolStatus__Reintegration)prop->numval;
		} else if (prop->number == p->properties[UPGRADE].number) {
			p->status.upgrade = (Health__PoolStatus__Upgrade)prop->numval;
		} else if (prop->number == p->properties[SPACE_RB].number) {
			p->status.space_rb = (uint32_t)prop->numval;
		} else if (prop->number == p->properties[SELF_HEAL].number) {
			p->status.self_heal_off = (prop->numval & HEAL_EXCLUDE) == 0 ||
						  (prop->numval & HEAL_REBUILD) == 0;
			p->status.delays_rebuild = (prop->numval & HEAL_DELAY) != 0;
		}
	}
	p->has_properties = found == (1U << SELF_HEAL | 1U << RD_FAC);
}

static void
take_space(struct health_pool_probe *p, const Mgmt__PoolQueryResp *resp)
{
	p->status.tiers     = p->tier_list;
	p->status.md_on_ssd = resp->md_on_ssd_active;
	for (size_t i = 0; i < MIN(resp->n_tier_stats, (size_t)HEALTH_POOL_TIERS); i++) {
		const Mgmt__StorageUsageStats *from = resp->tier_stats[i];
		Health__PoolTier              *tier = &p->tiers[i];

		if (from->total == 0)
			continue;
		health__pool_tier__init(tier);
		tier->nvme                        = i > 0;
		tier->total_bytes                 = from->total;
		tier->free_bytes                  = from->free;
		tier->min_target_free_bytes       = from->min;
		tier->mean_target_free_bytes      = from->mean;
		p->tier_list[p->status.n_tiers++] = tier;
	}
}

static int32_t
status_of(const ProtobufCMessage *response)
{
	const ProtobufCFieldDescriptor *field =
	    protobuf_c_message_descriptor_get_field_by_name(response->descriptor, "status");
	int32_t status;

	memcpy(&status, (const char *)response + field->offset, sizeof(status));
	return status;
}

void
health_pool_probe_answer(struct health_pool_probe *p, const ProtobufCMessage *response)
{
	if (status_of(response) != 0) {
		health_pool_probe_fail(p, der_name(status_of(response)) ?: "an unknown error");
	} else if (p->step == STEP_MAP) {
		take_map(p, (const Mgmt__PoolQueryResp *)response);
	} else if (p->step == STEP_TARGETS) {
		take_targets(p, (const Mgmt__PoolQueryTargetResp *)response);
	} else if (p->step == STEP_RETURNING) {
		take_returning(p, (const Mgmt__PoolQueryTargetResp *)response);
	} else if (p->step == STEP_PROPERTIES) {
		take_properties(p, (const Mgmt__PoolGetPropResp *)response);
	} else if (p->step == STEP_CONTAINERS) {
		p->status.has_containers = true;
		p->status.containers     = ((const Mgmt__ListContResp *)response)->n_containers;
	} else {
		take_space(p, (const Mgmt__PoolQueryResp *)response);
	}
	p->step = STEP_NONE;
}

void
health_pool_probe_result(struct health_pool_probe *p, Health__Pool *pool)
{
	pool->status = p->has_status ? &p->status : NULL;
	if (p->error != NULL)
		pool->error = p->error;
}

const struct health_pool_details *
health_pool_probe_details(const struct health_pool_probe *p)
{
	bool has_all =
	    (p->wanted & HEALTH_POOL_PROPERTIES) != 0 ? p->has_properties : p->has_status;

	return has_all && !p->has_ended ? &p->details : NULL;
}

void
health_pool_probe_keeps_failing(struct health_pool_probe *p, int32_t error)
{
	p->status.rebuild               = HEALTH__POOL_STATUS__REBUILD__FAILED;
	p->status.rebuild_error         = error;
	p->status.rebuild_keeps_failing = true;
}

void
health_pool_probe_activity(struct health_pool_probe *p, const struct health_rebuild_activity *a,
			   uint64_t now_ms)
{
	p->status.rebuild_unmoved_s = (uint32_t)(health_rebuild_unmoved_ms(a, now_ms) / 1000);
	p->status.rebuild_restarted = a->has_restarted;
	p->status.fills_targets     = a->fills_targets;
}

const Health__PoolStatus *
health_pool_probe_map(const struct health_pool_probe *p)
{
	if (!p->has_status || health_survey_seeks_new_ranks(&p->survey))
		return NULL;
	return p->status.single_copy || p->status.has_unrebuilt_ranks ? &p->status : NULL;
}
