/*
 * Collects the facts without GetSystemFacts, for a management service that runs upstream's server or
 * an older release: members and pools from one replica, then each host and each pool.
 */
#include <ctype.h>
#include <string.h>

#include "control/health/health_collect.h"
#include "control/server_version.h"
#include "health/daos26.h"
#include "health/pool_probe.h"
#include "mgmt/mgmt.pb-c.h"
#include "transport/call.h"
#include "transport/survey.h"

#define HOSTS_AT_ONCE   32 /* also the number of members that is asked without a refresh */
#define POOLS_AT_ONCE   8
#define PROBE_MS        1500
#define POOL_REQUEST_MS 8000

struct task {
	struct fallback          *owner;
	size_t                    index;  /* of the host or the pool */
	struct ctl_survey        *survey; /* of one host */
	struct health_pool_probe *pool_probe;
	struct ctl_call          *call;
};

struct fallback {
	struct ctl_collection *x;
	struct ctl_client     *client;
	Health__SystemFacts   *facts;
	Mgmt__SystemQueryResp *members;
	Mgmt__ListPoolsResp   *pools;
	size_t                 n_hosts_running, n_pools_running;
	bool                   changed;
};

static int
call_source(struct fallback *f, const char *method, const ProtobufCMessage *req, uint64_t limit_ms,
	    rpc_reply_cb cb, struct task *task)
{
	return ctl_call_start(
	    f->client,
	    &(struct ctl_call_opts){.address  = f->facts->source,
				    .service  = &mgmt__mgmt_svc__descriptor,
				    .method   = method,
				    .req      = req,
				    .limit_ms = MIN(limit_ms, ctl_collection_left_ms(f->x)),
				    .keep_ms  = ctl_client_keep_ms(f->client),
				    .cb       = cb,
				    .arg      = task},
	    &task->call);
}

/* ---- the database ---- */

static void
on_listing(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct task     *task = arg;
	struct fallback *f    = task->owner;

	task->call = NULL;
	f->changed = true;
	if (resp != NULL && resp->descriptor == &mgmt__system_query_resp__descriptor)
		f->members = ctl_collection_copy(f->x, resp);
	else if (resp != NULL)
		f->pools = ctl_collection_copy(f->x, resp);
}

static void
read_database(struct fallback *f)
{
	Mgmt__SystemQueryReq query   = MGMT__SYSTEM_QUERY_REQ__INIT;
	Mgmt__ListPoolsReq   list    = MGMT__LIST_POOLS_REQ__INIT;
	struct task          tasks[] = {{.owner = f}, {.owner = f}};
	uint64_t             limit   = ctl_collection_left_ms(f->x) * 2 / 3 + 1;

	query.sys = list.sys = ctl_readonly(ctl_client_sys(f->client));
	query.state_mask     = UINT16_MAX; /* all states */
	/* A listing that is missing is reported as such. */
	(void)call_source(f, "SystemQuery", &query.base, limit, on_listing, &tasks[0]);
	(void)call_source(f, "ListPools", &list.base, limit, on_listing, &tasks[1]);
	while (tasks[0].call != NULL || tasks[1].call != NULL)
		(void)loop_run_once(ctl_client_loop(f->client), true);
	f->facts->has_database = f->members != NULL && f->pools != NULL;
	if (f->members != NULL)
		f->facts->self_heal = f->members->sys_self_heal_policy;
}

/* Returns the index of the host, which is added if it is new. rows has room for all. */
static uint32_t
find_host(Health__SystemFacts *facts, Health__Host *rows, const char *address)
{
	size_t i = facts->n_hosts;

	while (i > 0) /* the ranks of a host are usually neighbours */
		if (str_eq(facts->hosts[--i]->address, address))
			return (uint32_t)i;
	i = facts->n_hosts++;
	health__host__init(&rows[i]);
	rows[i].address = ctl_readonly(address);
	facts->hosts[i] = &rows[i];
	return (uint32_t)i;
}

static int
compare_members(const void *a, const void *b)
{
	uint32_t x = (*(Mgmt__SystemMember *const *)a)->rank;
	uint32_t y = (*(Mgmt__SystemMember *const *)b)->rank;

	return (x > y) - (x < y);
}

static int
add_hosts_and_ranks(struct fallback *f, const char *const *voters, size_t n_voters)
{
	struct ctl_arena    *memory = f->x->memory;
	Health__SystemFacts *facts  = f->facts;
	size_t               n      = facts->has_database ? f->members->n_members : 0;
	Health__Host        *hosts  = ctl_arena_alloc(memory, n + n_voters + 1, sizeof(*hosts));
	Health__Rank        *ranks  = ctl_arena_alloc(memory, n + 1, sizeof(*ranks));

	facts->hosts = ctl_arena_alloc(memory, n + n_voters + 2, sizeof(Health__Host *));
	facts->ranks = ctl_arena_alloc(memory, n + 1, sizeof(Health__Rank *));
	if (hosts == NULL || ranks == NULL || facts->hosts == NULL || facts->ranks == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n_voters; i++)
		hosts[find_host(facts, hosts, voters[i])].role = HEALTH__HOST__ROLE__VOTER;
	/* A server that is starting may not name the replicas. */
	if (n_voters == 0)
		hosts[find_host(facts, hosts, facts->source)].role = HEALTH__HOST__ROLE__VOTER;
	if (n > 1)
		qsort(f->members->members, n, sizeof(Mgmt__SystemMember *), compare_members);
	for (size_t i = 0; i < n; i++) {
		const Mgmt__SystemMember *member = f->members->members[i];

		health__rank__init(&ranks[i]);
		ranks[i].rank                  = member->rank;
		ranks[i].host                  = find_host(facts, hosts, member->addr);
		ranks[i].state                 = member->state;
		ranks[i].fault_domain          = member->fault_domain;
		facts->ranks[facts->n_ranks++] = &ranks[i];
		for (char *c = member->state; *c != '\0'; c++)
			*c = (char)tolower((unsigned char)*c);
		facts->checker_enabled |= str_eq(member->state, "checkerstarted");
	}
	return 0;
}

static int
add_pools(struct fallback *f)
{
	size_t        n     = f->facts->has_database ? f->pools->n_pools : 0;
	Health__Pool *pools = ctl_arena_alloc(f->x->memory, n + 1, sizeof(*pools));

	f->facts->pools = ctl_arena_alloc(f->x->memory, n + 1, sizeof(Health__Pool *));
	if (pools == NULL || f->facts->pools == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const Mgmt__ListPoolsResp__Pool *listed = f->pools->pools[i];

		health__pool__init(&pools[i]);
		pools[i].uuid                        = listed->uuid;
		pools[i].label                       = listed->label;
		pools[i].state                       = listed->state;
		pools[i].service_ranks               = listed->svc_reps;
		pools[i].n_service_ranks             = listed->n_svc_reps;
		f->facts->pools[f->facts->n_pools++] = &pools[i];
	}
	return 0;
}

/* ---- hosts and pools ---- */

static void
on_host(struct ctl_survey *survey, const struct ctl_host_state *h, void *arg)
{
	struct task     *task = arg;
	struct fallback *f    = task->owner;
	Health__Host    *host = ctl_collection_copy(f->x, &h->health.base);

	task->survey = ctl_survey_free(survey);
	f->n_hosts_running--;
	f->changed = true;
	if (host == NULL)
		return;
	host->role                   = f->facts->hosts[task->index]->role;
	f->facts->hosts[task->index] = host;
}

static void
start_host(struct fallback *f, struct task *task, size_t index)
{
	const Health__Host    *host    = f->facts->hosts[index];
	bool                   replica = host->role != HEALTH__HOST__ROLE__MEMBER;
	const char            *address = host->address;
	struct ctl_survey_opts opts = {.question = replica ? CTL_ASK_FACTS_OR_ROLE : CTL_ASK_FACTS,
				       .limit_ms = f->x->refresh ? 2 * PROBE_MS : PROBE_MS,
				       .keep_ms  = replica ? ctl_client_keep_ms(f->client) : 0,
				       .on_host  = on_host,
				       .arg      = task};

	*task = (struct task){.owner = f, .index = index};
	if (ctl_survey_start(f->client, &opts, &address, 1, &task->survey, NULL) == 0)
		f->n_hosts_running++;
}

static void continue_pool(struct task *task);

static void
on_pool(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct task         *task = arg;
	struct daosctl_error e;

	task->call = NULL;
	task->owner->n_pools_running--;
	task->owner->changed = true;
	if (resp != NULL) {
		health_pool_probe_answer(task->pool_probe, resp);
	} else {
		ctl_error_from_status(&e, status);
		health_pool_probe_fail(task->pool_probe, e.brief);
	}
	continue_pool(task);
}

static void
continue_pool(struct task *task)
{
	struct health_pool_request request;

	if (health_pool_probe_next(task->pool_probe, &request) &&
	    call_source(task->owner, request.method, request.message, POOL_REQUEST_MS, on_pool,
			task) == 0)
		task->owner->n_pools_running++;
}

static void
start_pool(struct fallback *f, struct task *task, size_t index)
{
	const Health__Pool *pool = f->facts->pools[index];

	*task = (struct task){.owner = f, .index = index};
	if (str_eq(pool->state, "Ready") &&
	    health_pool_probe_new(ctl_client_sys(f->client), pool->uuid, NULL, 0,
				  &task->pool_probe) == 0) {
		health_pool_probe_omit_svc_rf(task->pool_probe);
		health_pool_probe_want(task->pool_probe,
				       HEALTH_POOL_PROPERTIES | HEALTH_POOL_TARGET_INDEXES |
					   HEALTH_POOL_SPACE |
					   (f->x->refresh ? HEALTH_POOL_CONTAINERS : 0));
		continue_pool(task);
	}
}

static void
finish_pool(struct fallback *f, struct task *task)
{
	Health__Pool pool = *f->facts->pools[task->index], *copy;

	ctl_call_cancel(task->call);
	if (task->pool_probe == NULL)
		return;
	health_pool_probe_result(task->pool_probe, &pool);
	copy = ctl_collection_copy(f->x, &pool.base);
	if (copy != NULL) {
		health_daos26_read_policy(ctl_daos26_version(f->x->context, f->facts->source),
					  health_pool_probe_details(task->pool_probe),
					  copy->status);
		f->facts->pools[task->index] = copy;
	}
	health_pool_probe_free(task->pool_probe);
}

/* What is not reached in time stays unchecked. The replicas are the first hosts. */
static int
probe_all(struct fallback *f)
{
	size_t n_hosts =
	    f->x->refresh ? f->facts->n_hosts : MIN(f->facts->n_hosts, (size_t)HOSTS_AT_ONCE);
	size_t       n_pools = f->facts->n_pools;
	struct task *tasks   = ctl_arena_alloc(f->x->memory, n_hosts + n_pools + 1, sizeof(*tasks));
	size_t       next_host = 0, next_pool = 0;

	if (tasks == NULL)
		return -ENOMEM;
	while (ctl_collection_left_ms(f->x) > 1) {
		for (; next_host < n_hosts && f->n_hosts_running < HOSTS_AT_ONCE; next_host++)
			start_host(f, &tasks[next_host], next_host);
		for (; next_pool < n_pools && f->n_pools_running < POOLS_AT_ONCE; next_pool++)
			start_pool(f, &tasks[n_hosts + next_pool], next_pool);
		if (f->n_hosts_running + f->n_pools_running == 0)
			break;
		f->changed = false;
		(void)ctl_run_for(f->x->context, ctl_collection_left_ms(f->x), &f->changed);
	}
	for (size_t i = 0; i < next_host; i++)
		ctl_survey_free(tasks[i].survey);
	for (size_t i = 0; i < next_pool; i++)
		finish_pool(f, &tasks[n_hosts + i]);
	return ctl_arena_error(f->x->memory);
}

/* If no replica has shown which server the system runs, the source does. facts->hosts has room. */
static int
add_source(struct fallback *f)
{
	Health__SystemFacts *facts = f->facts;
	Health__Host        *host;

	for (size_t i = 0; i < facts->n_hosts; i++) {
		bool is_source = str_eq(facts->hosts[i]->address, facts->source);

		host = facts->hosts[i];
		if (is_source && host->contact == HEALTH__HOST__CONTACT__UNCHECKED)
			host->contact = HEALTH__HOST__CONTACT__UNSUPPORTED;
		if (is_source || (host->role != HEALTH__HOST__ROLE__MEMBER &&
				  host->contact == HEALTH__HOST__CONTACT__UNSUPPORTED))
			return 0;
	}
	host = ctl_arena_alloc(f->x->memory, 1, sizeof(*host));
	if (host == NULL)
		return -ENOMEM;
	health__host__init(host);
	host->address                  = facts->source;
	host->contact                  = HEALTH__HOST__CONTACT__UNSUPPORTED;
	facts->hosts[facts->n_hosts++] = host;
	return 0;
}

/* Of the hosts that were asked a question which DAOS 2.6 has: the replicas and the source. */
static int
add_versions(struct fallback *f)
{
	for (size_t i = 0; i < f->facts->n_hosts; i++) {
		Health__Host *host    = f->facts->hosts[i];
		const char   *version = ctl_daos26_version(f->x->context, host->address);

		if (version != NULL && host->contact == HEALTH__HOST__CONTACT__UNSUPPORTED)
			host->daos26_version = ctl_readonly(ctl_arena_text(f->x->memory, version));
	}
	return ctl_arena_error(f->x->memory);
}

int
ctl_collect_without_service(struct ctl_collection *x, const char *source, const char *const *voters,
			    size_t n_voters, Health__SystemFacts **ret)
{
	struct fallback f = {.x      = x,
			     .client = x->context->client,
			     .facts  = ctl_arena_alloc(x->memory, 1, sizeof(*f.facts))};
	int             r;

	if (f.facts == NULL)
		return -ENOMEM;
	health__system_facts__init(f.facts);
	f.facts->source  = ctl_readonly(source);
	f.facts->time_ms = loop_wall_ms(x->context->loop);
	read_database(&f);
	r = add_hosts_and_ranks(&f, voters, n_voters);
	if (r == 0)
		r = add_pools(&f);
	if (r == 0)
		r = probe_all(&f) ?: add_source(&f) ?: add_versions(&f);
	if (r == 0)
		*ret = f.facts;
	return r;
}
