/* The leader's operations, as scenarios for sweep.h. */
#include "admin/address.pb-c.h"
#include "admin/pools.pb-c.h"
#include "harness/release.h"
#include "server/mgmt/join_replace.h"

#include "pool_mocks.h"

/* ---- one pool ---- */

static void
request_destroy(bool force)
{
	Mgmt__PoolDestroyReq req = MGMT__POOL_DESTROY_REQ__INIT;

	req.id        = TEXT(TANK);
	req.force     = force;
	req.recursive = force;
	srv_pool_destroy_request(&world.call, &req.base, &cluster.pools);
}

static void
destroy_pool(void)
{
	cluster_begin();
	request_destroy(false);
}

static void
destroy_unlisted_pool(void)
{
	cluster_begin();
	cluster.is_listed = false;
	request_destroy(true);
}

static void
clean_returned_rank(void)
{
	cluster_begin();
	cluster.is_listed  = false;
	cluster.left_ranks = "1";
	srv_pool_check_left(&cluster.pools);
}

static Mgmt__PoolProperty
label_property(const char *label)
{
	Mgmt__PoolProperty p = MGMT__POOL_PROPERTY__INIT;

	p.number     = pool_prop_find(POOL_PROP_LABEL)->number;
	p.value_case = MGMT__POOL_PROPERTY__VALUE_STRVAL;
	p.strval     = TEXT(label);
	return p;
}

static void
send_creation(void (*handler)(struct rpc_call *, const ProtobufCMessage *, void *),
	      struct rpc_call *call)
{
	Mgmt__PoolCreateReq req   = MGMT__POOL_CREATE_REQ__INIT;
	Mgmt__PoolProperty  label = label_property("tank"), *list = &label;
	uint64_t            tier_bytes[] = {1024 * MIB, 0};

	req.uuid         = TEXT(TANK);
	req.properties   = &list;
	req.n_properties = 1;
	req.tier_bytes   = tier_bytes;
	req.n_tier_bytes = ARRAY_SIZE(tier_bytes);
	handler(call, &req.base, &cluster.pools);
}

static void
request_create(struct rpc_call *call)
{
	send_creation(srv_pool_create_request, call);
}

static void
plan_pool(void)
{
	cluster_begin();
	cluster.is_listed = false;
	send_creation(srv_pool_create_plan, &world.call);
}

static void
create_pool(void)
{
	cluster_begin();
	cluster.is_listed   = false;
	cluster.has_storage = false;
	request_create(&world.call);
}

static void
create_limited(bool has_storage)
{
	cluster_begin();
	cluster.prefix      = "ta";
	cluster.is_listed   = false;
	cluster.has_storage = has_storage;
	request_create(&world.call);
}

static void
create_pool_with_a_prefix(void)
{
	create_limited(false);
}

static void
create_unlisted_pool_with_a_prefix(void)
{
	create_limited(true);
}

/* Both were admitted, and the pool has got its label since. */
static void
create_renamed_pool_with_a_prefix(void)
{
	static struct rpc_call earlier;

	earlier = (struct rpc_call){0};
	cluster_begin();
	request_create(&earlier);
	cluster.prefix = "job-";
	request_create(&world.call);
}

static void
destroy_renamed_pool_with_a_prefix(void)
{
	cluster_begin();
	cluster.prefix = "job-";
	request_destroy(false);
}

static void
create_refused_pool(void)
{
	create_pool();
	cluster.engine_status = -DER_NOSPACE;
}

static void
create_pool_without_engine(void)
{
	create_pool();
	cluster.create_error = -EAGAIN;
}

static void
create_pool_with_unknown_result(void)
{
	create_pool();
	cluster.create_error = -EPIPE;
}

static void
create_left_over_pool(void)
{
	cluster_begin();
	cluster.tank.state = SYS_POOL_CREATING;
	request_create(&world.call);
}

static void
create_existing_pool_between_others(void)
{
	static struct rpc_call others[2];

	memset(others, 0, sizeof(others));
	cluster_begin();
	request_create(&others[0]);
	request_create(&world.call);
	request_create(&others[1]);
}

static void
reintegrate_rank(void)
{
	Mgmt__PoolReintReq req = MGMT__POOL_REINT_REQ__INIT;

	cluster_begin();
	req.id   = TEXT("tank");
	req.rank = 2;
	srv_pool_forward(&world.call, &req.base, &cluster.pools);
}

/* The engine reports success, but its map keeps the rank. */
static void
exclude_draining_rank(void)
{
	Mgmt__PoolExcludeReq req = MGMT__POOL_EXCLUDE_REQ__INIT;

	cluster_begin();
	cluster.excludes_drained_rank = true;
	req.id                        = TEXT("tank");
	req.rank                      = 1;
	srv_pool_forward(&world.call, &req.base, &cluster.pools);
}

static void
request_properties(void)
{
	Mgmt__PoolSetPropReq req   = MGMT__POOL_SET_PROP_REQ__INIT;
	Mgmt__PoolProperty   first = label_property("a"), last = label_property("b"), scrub;
	Mgmt__PoolProperty  *list[] = {&first, &scrub, &last};

	check(srv_pool_prop_make(pool_prop_find("scrub"), "off", &scrub) == 0);
	req.id           = TEXT("tank");
	req.properties   = list;
	req.n_properties = ARRAY_SIZE(list);
	srv_pool_set_prop(&world.call, &req.base, &cluster.pools);
}

static void
set_pool_properties(void)
{
	cluster_begin();
	request_properties();
}

static void
rename_pool_again(void)
{
	cluster_begin();
	cluster.tank.is_renamed = true;
	request_properties();
}

static void
import_pool_under_an_outdated_label(void)
{
	Admin__PoolImportReq req = ADMIN__POOL_IMPORT_REQ__INIT;

	cluster_begin();
	cluster.is_listed   = false;
	cluster.lists_other = true;
	req.id              = TEXT(TANK);
	req.label           = cluster.other.label;
	srv_pool_import(&world.call, &req.base, &cluster.pools);
}

/* For an operation that reports to a callback. */
static void
answer(const struct rpc_status *failed)
{
	Mgmt__DaosResp resp = MGMT__DAOS_RESP__INIT;

	if (failed != NULL)
		rpc_call_fail(&world.call, failed);
	else
		rpc_call_reply(&world.call, &resp.base);
}

static void
on_extended(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	answer(failed);
}

static void
request_extension(uint32_t *ranks, size_t n, bool is_dry_run)
{
	Mgmt__PoolExtendReq  req = MGMT__POOL_EXTEND_REQ__INIT;
	struct srv_pool_opts o   = {.method  = "PoolExtend",
				    .req     = &req.base,
				    .time_ms = srv_call_time_ms(&world.call),
				    .caller  = &world.call,
				    .cb      = on_extended};

	o.is_dry_run = is_dry_run;
	cluster_begin();
	req.id      = TEXT("tank");
	req.ranks   = ranks;
	req.n_ranks = n;
	check(srv_pool_call(&cluster.pools, &o, &(struct rpc_status)RPC_STATUS_INIT) == 0);
}

static void
extend_pool(void)
{
	request_extension((uint32_t[]){2}, 1, false);
}

/* The map has rank 2, as after a failed extension, and lacks rank 3. */
static void
extend_pool_again_and_further(void)
{
	request_extension((uint32_t[]){2, 3}, 2, false);
}

static void
plan_extension(void)
{
	request_extension((uint32_t[]){2}, 1, true);
}

static void
extend_to_further_rank(void)
{
	extend_pool();
	cluster.adds_further_rank = true;
}

static void
on_relisted(const struct uuid *pool, const struct rpc_status *failed, void *arg)
{
	answer(failed);
}

static void
relist_pool(void)
{
	struct rank_range        first = {0, 0};
	struct srv_pool_location found = {.service = {&first, 1, 1}};

	cluster_begin();
	cluster.is_listed = false;
	check(srv_pool_relist(&cluster.pools, cluster.tank.uuid, &found, on_relisted, NULL) == 0);
}

/* ---- the system, with two pools ---- */

static void
system_begin(void)
{
	cluster_begin();
	cluster.lists_other = true;
}

static void
drain_rank(void)
{
	Mgmt__SystemDrainReq req = MGMT__SYSTEM_DRAIN_REQ__INIT;

	system_begin();
	req.ranks = TEXT("2");
	srv_system_drain(&world.call, &req.base, &cluster.pools);
}

static bool
has_drained_all(void)
{
	Mgmt__SystemDrainResp *resp =
	    mgmt__system_drain_resp__unpack(NULL, world.call.reply_len, world.call.reply);
	bool has_failure = false;

	for (size_t i = 0; i < resp->n_responses; i++)
		has_failure |= resp->responses[i]->results[0]->errored;
	mgmt__system_drain_resp__free_unpacked(resp, NULL);
	return !has_failure;
}

static void
start_rebuilds(void)
{
	Mgmt__SystemRebuildManageReq req = MGMT__SYSTEM_REBUILD_MANAGE_REQ__INIT;

	system_begin();
	req.op_code = 1;
	srv_system_rebuild_manage(&world.call, &req.base, &cluster.pools);
}

static bool
has_started_all(void)
{
	Mgmt__SystemRebuildManageResp *resp =
	    mgmt__system_rebuild_manage_resp__unpack(NULL, world.call.reply_len, world.call.reply);
	bool has_failure = false;

	for (size_t i = 0; i < resp->n_results; i++)
		has_failure |= resp->results[i]->errored;
	mgmt__system_rebuild_manage_resp__free_unpacked(resp, NULL);
	return !has_failure;
}

static void
clean_up_machine(void)
{
	Mgmt__SystemCleanupReq req = MGMT__SYSTEM_CLEANUP_REQ__INIT;

	system_begin();
	req.machine = TEXT("client");
	srv_system_cleanup(&world.call, &req.base, &cluster.pools);
}

static void
set_system_property(void)
{
	Mgmt__SystemSetPropReq                  req = MGMT__SYSTEM_SET_PROP_REQ__INIT;
	Mgmt__SystemSetPropReq__PropertiesEntry entry, *list = &entry;

	system_begin();
	mgmt__system_set_prop_req__properties_entry__init(&entry);
	entry.key        = TEXT("pool_scrub_thresh");
	entry.value      = TEXT("3");
	req.properties   = &list;
	req.n_properties = 1;
	srv_system_set_prop(&world.call, &req.base, &cluster.mgmt);
}

static void
evaluate_self_heal(void)
{
	Mgmt__SystemSelfHealEvalReq req = MGMT__SYSTEM_SELF_HEAL_EVAL_REQ__INIT;

	system_begin();
	srv_system_self_heal_eval(&world.call, &req.base, &cluster.mgmt);
}

static void
set_address(void)
{
	Admin__SetAddressReq req = ADMIN__SET_ADDRESS_REQ__INIT;

	system_begin();
	req.old_address = mock.members[3].addr;
	req.new_address = TEXT("10.0.0.9:10001");
	srv_set_address(&world.call, &req.base, &cluster.mgmt);
}

static void
on_replacement_checked(const struct fault *refusal, void *arg)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;

	if (refusal != NULL)
		rpc_status_from_fault(&status, refusal);
	answer(refusal != NULL ? &status : NULL);
}

static void
request_replacement(uint32_t rank)
{
	static const Mgmt__JoinReq  req = MGMT__JOIN_REQ__INIT;
	struct srv_replacement_opts o   = {.call = &world.call,
					   .req  = &req,
					   .addr = mock.members[rank].addr,
					   .rank = rank,
					   .cb   = on_replacement_checked};

	system_begin();
	check(srv_join_check_replacement(&cluster.mgmt, &o) == 0);
}

static void
replace_unused_rank(void)
{
	request_replacement(3);
}

static void
replace_partly_used_rank(void)
{
	request_replacement(2);
}

static void
replace_rank_of_silent_pools(void)
{
	request_replacement(3);
	cluster.engine_status = -DER_TIMEDOUT;
}

MOCK(const char *, har_harness_release, struct har_harness *h)
{
	return "";
}

MOCK(size_t, har_harness_count, const struct har_harness *h)
{
	return 1;
}

struct relay {
	sys_done_cb cb;
	void       *arg;
};

static void
relay_answers(void *arg)
{
	_cleanup_(freep) struct relay *relay = arg;
	struct fault                   f     = FAULT_INIT;

	relay->cb(fault_plain(&f, -EBUSY, "a pool needs it"), &f, relay->arg);
}

static int
confirm_unused(uint32_t rank, sys_done_cb cb, void *cb_arg, void *arg)
{
	return post_copy(relay_answers, &(struct relay){cb, cb_arg}, sizeof(struct relay));
}

static void
replace_rank_of_only_replica(void)
{
	struct srv_net *net = &world.host.net;

	request_replacement(3);
	cluster.lacks_engine               = true;
	cluster.mgmt.policy.confirm_unused = confirm_unused;
	net->replicas.n                    = 1;
	(void)snprintf(net->control_addr, sizeof(net->control_addr), "%s", mock.members[3].addr);
}

#define CASE(start) #start, start, cluster_end
#define WALK(start) CASE(start), .leader_error = "the system database was closed"

static struct scenario scenarios[] = {
    {CASE(destroy_pool), .effects = "evict Destroying destroy attrs unlist"},
    {CASE(destroy_unlisted_pool), .effects = "destroy attrs"},
    {CASE(clean_returned_rank), .effects = "destroy attrs", .has_no_reply = true},
    {CASE(create_pool), .effects = "Creating create Ready"},
    {CASE(plan_pool), .effects = ""},
    {CASE(extend_pool), .effects = "history"},
    {CASE(extend_pool_again_and_further), .effects = "history history"},
    {CASE(plan_extension), .effects = ""},
    {CASE(extend_to_further_rank), .effects = "", .error = "pool tank"},
    {CASE(create_pool_with_a_prefix), .effects = "Creating create Ready"},
    {CASE(create_unlisted_pool_with_a_prefix), .effects = "", .error = "another pool has the UUID"},
    {CASE(create_renamed_pool_with_a_prefix), .effects = "", .error = "may not be changed"},
    {CASE(destroy_renamed_pool_with_a_prefix), .effects = "", .error = "may not be changed"},
    {CASE(create_refused_pool), .effects = "Creating attrs unlist", .error = "DER_NOSPACE"},
    {CASE(create_pool_without_engine), .effects = "Creating unlist", .error = "not started"},
    /* The absent rank 3 is none of this pool, so nothing is noted for its return. */
    {CASE(create_pool_with_unknown_result), .effects = "Creating Destroying destroy unlist",
     .error = "Broken pipe"},
    {CASE(create_left_over_pool), .effects = "Destroying destroy attrs unlist",
     .error = "DER_AGAIN"},
    {CASE(create_existing_pool_between_others), .effects = ""},
    {CASE(exclude_draining_rank), .effects = "history", .error = "nothing was excluded",
     .leader_error = "DER_AGAIN"},
    {CASE(reintegrate_rank), .effects = "history reintegrate", .leader_error = "DER_AGAIN"},
    {CASE(set_pool_properties), .effects = "set-prop label set-prop"},
    {CASE(rename_pool_again), .effects = "label set-prop label set-prop"},
    {CASE(import_pool_under_an_outdated_label), .effects = "label Ready set-prop"},
    {CASE(relist_pool), .effects = "Ready"},
    {WALK(drain_rank), .effects = "PoolDrain PoolDrain", .is_success = has_drained_all},
    {WALK(start_rebuilds), .effects = "PoolRebuildStart PoolRebuildStart",
     .is_success = has_started_all},
    {WALK(clean_up_machine), .effects = "evict evict"},
    {WALK(set_system_property), .effects = "attrs set-prop set-prop"},
    {WALK(evaluate_self_heal), .effects = "exclude PoolSelfHealEval PoolSelfHealEval"},
    {CASE(set_address), .effects = "move"},
    {WALK(replace_unused_rank), .effects = ""},
    {WALK(replace_partly_used_rank), .effects = "", .error = "rank 2 is enabled"},
    {WALK(replace_rank_of_silent_pools), .effects = "", .error = "does not answer"},
    {WALK(replace_rank_of_only_replica), .effects = "", .error = "a pool needs it"},
};

int
main(void)
{
	return sweep_all(scenarios, ARRAY_SIZE(scenarios));
}
