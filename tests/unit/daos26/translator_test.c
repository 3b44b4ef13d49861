/* What recordings cannot show: a server that changes its version, and the rarer states of a pool. */
#include "daos26/daos26.h"

#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "common/version.h"
#include "ctl/ctl.pb-c.h"
#include "mgmt/mgmt.pb-c.h"
#include "mock_server.h"
#include "rpc/message.h"
#include "rpc/policy.h"

#define MGMT         (&mgmt__mgmt_svc__descriptor)
#define CTL          (&ctl__ctl_svc__descriptor)
#define TARGET(name) MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__##name
#define MASK_ENABLED 0x04U
#define MASK_HEALTH  0x1aU /* rebuild, disabled and dead ranks */
#define OLD_DONE     1

/* The pool has three ranks with two targets each. */
static struct world {
	struct loop        *loop;
	struct rpc_io      *io;
	struct rpc_server  *server;
	struct rpc_channel *channel;
	struct daos26      *translator;

	const char                            *version, *disabled_ranks, *dead_ranks;
	Mgmt__PoolQueryTargetInfo__TargetState states[3][2];
	uint32_t                               disabled_targets, map_changes;
	struct strbuf                          calls;

	bool              done;
	struct rpc_status status;
	void             *resp;
} w;

static bool
check_version(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	const char  *sent = rpc_call_header(call, "x-daos-version");
	struct fault f    = FAULT_INIT;

	strbuf_addf(&w.calls, "%s/%.3s ", rpc_call_method(call)->name, sent);
	if (strncmp(sent, w.version, 4) == 0)
		return true;
	if (str_eq(w.version, "2.0.3"))
		(void)fault_set(&f, FAULT_SERVER_WRONG_SYSTEM,
				"request system does not match running system (a-%s != a)", sent);
	else if (str_eq(w.version, "2.4.0"))
		(void)fault_set(&f, FAULT_SERVER_NO_COMPATIBILITY_INSECURE,
				"versions 2.4.0 and %s are not compatible in insecure mode", sent);
	else
		(void)fault_set(&f, FAULT_SERVER_INCOMPATIBLE_COMPONENTS,
				"components server:%s and admin:%s are not compatible", w.version,
				sent);
	rpc_call_fail_fault(call, &f);
	return false;
}

static void
answer_empty(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	const ProtobufCMessageDescriptor *type = rpc_call_method(call)->output;
	_cleanup_(freep) void            *resp = malloc(type->sizeof_message);

	protobuf_c_message_init(type, resp);
	rpc_call_reply(call, resp);
}

static void
answer_pool(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	uint64_t                     mask    = ((const Mgmt__PoolQueryReq *)req)->query_mask;
	Mgmt__PoolQueryResp          resp    = MGMT__POOL_QUERY_RESP__INIT;
	Mgmt__PoolRebuildStatus      rebuild = MGMT__POOL_REBUILD_STATUS__INIT;
	uint8_t                      text[16];
	ProtobufCMessageUnknownField dead = {21, PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
					     strlen(w.dead_ranks) + 1, text};

	text[0] = (uint8_t)strlen(w.dead_ranks);
	memcpy(text + 1, w.dead_ranks, text[0]);
	resp.base.unknown_fields   = &dead;
	resp.base.n_unknown_fields = 1;
	rebuild.state              = OLD_DONE;
	resp.rebuild               = &rebuild;
	resp.query_mask            = mask;
	resp.total_engines         = 3;
	resp.total_targets         = 6;
	resp.disabled_targets      = w.disabled_targets;
	resp.version               = w.map_changes > 0 ? w.map_changes-- : 0;
	if (mask & MASK_ENABLED)
		resp.enabled_ranks = TEXT("[0]");
	else
		resp.disabled_ranks = TEXT(w.disabled_ranks);
	rpc_call_reply(call, &resp.base);
}

static void
answer_targets(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	uint32_t                  rank = ((const Mgmt__PoolQueryTargetReq *)req)->rank;
	Mgmt__PoolQueryTargetResp resp = MGMT__POOL_QUERY_TARGET_RESP__INIT;
	Mgmt__PoolQueryTargetInfo infos[2], *list[] = {&infos[0], &infos[1]};

	strbuf_addf(&w.calls, "rank%u ", rank);
	for (size_t i = 0; i < ARRAY_SIZE(infos); i++) {
		mgmt__pool_query_target_info__init(&infos[i]);
		infos[i].state = w.states[rank][i];
	}
	resp.infos   = list;
	resp.n_infos = ARRAY_SIZE(list);
	rpc_call_reply(call, &resp.base);
}

static int
set_up(void **state)
{
	static const struct rpc_method_handler handlers[] = {{"LeaderQuery", answer_empty},
							     {"SystemQuery", answer_empty},
							     {"SystemStop", answer_empty},
							     {"PoolQuery", answer_pool},
							     {"PoolQueryTarget", answer_targets}};
	struct rpc_server_opts  server  = {.address = "127.0.0.1", .gate = check_version};
	struct rpc_channel_opts channel = {.host = "127.0.0.1", .component = SEC_COMPONENT_ADMIN};

	w = (struct world){.version = "2.6.5", .disabled_ranks = "[]", .dead_ranks = "[]"};
	assert_int_equal(loop_new(&w.loop) ?: rpc_io_new(w.loop, 0, &w.io), 0);
	assert_int_equal(rpc_server_new(w.io, &server, &w.server, NULL), 0);
	assert_int_equal(rpc_server_add_service(w.server, MGMT, handlers, ARRAY_SIZE(handlers)), 0);
	assert_int_equal(rpc_server_add_service(w.server, CTL, NULL, 0), 0);
	assert_int_equal(rpc_server_start(w.server), 0);
	channel.port = rpc_server_port(w.server);
	assert_int_equal(daos26_new(w.io, &w.translator), 0);
	assert_int_equal(rpc_channel_new(w.io, &channel, &w.channel), 0);
	return 0;
}

static void
forget_call(void)
{
	if (w.resp != NULL)
		protobuf_c_message_free_unpacked(TAKE_PTR(w.resp), NULL);
	rpc_status_fini(&w.status);
	strbuf_reset(&w.calls);
	w.done = false;
}

static int
tear_down(void **state)
{
	forget_call();
	rpc_channel_free(w.channel);
	(void)mock_server_end(w.server, w.loop);
	rpc_io_free(w.io);
	daos26_free(w.translator);
	loop_free(w.loop);
	strbuf_fini(&w.calls);
	return 0;
}

static void
on_reply(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	assert_int_equal(rpc_status_copy(&w.status, status), 0);
	w.resp = resp != NULL ? rpc_message_copy(resp) : NULL;
	w.done = true;
}

/* Without req, it sends an empty one. Returns what the server got. */
static const char *
call(const ProtobufCServiceDescriptor *service, const char *method, const void *req)
{
	const ProtobufCMessageDescriptor *type =
	    protobuf_c_service_descriptor_get_method_by_name(service, method)->input;
	_cleanup_(freep) void *empty = malloc(type->sizeof_message);

	forget_call();
	protobuf_c_message_init(type, empty);
	assert_int_equal(
	    rpc_channel_call(w.channel, service, method, req ?: empty, 0, on_reply, NULL, NULL), 0);
	while (!w.done)
		loop_run_once(w.loop, true);
	return strbuf_str(&w.calls);
}

static const Mgmt__PoolQueryResp *
query_pool(uint64_t mask)
{
	Mgmt__PoolQueryReq req = MGMT__POOL_QUERY_REQ__INIT;

	req.query_mask = mask;
	(void)call(MGMT, "PoolQuery", &req);
	return w.resp;
}

static bool
was_asked(const char *text)
{
	return strstr(strbuf_str(&w.calls), text) != NULL;
}

static void
a_current_server_gets_each_call_once(void **state)
{
	w.version = DAOS_VERSION;
	assert_string_equal(call(MGMT, "SystemQuery", NULL), "SystemQuery/2.8 ");
	assert_string_equal(call(MGMT, "SystemStop", NULL), "SystemStop/2.8 ");
	assert_null(daos26_version(w.translator, NULL));
}

static void
a_read_corrects_what_was_learned(void **state)
{
	assert_string_equal(call(MGMT, "SystemQuery", NULL), "SystemQuery/2.8 SystemQuery/2.6 ");
	assert_string_equal(call(MGMT, "SystemQuery", NULL), "SystemQuery/2.6 ");
	assert_string_equal(daos26_version(w.translator, NULL), "2.6.5");
	assert_null(daos26_version(w.translator, "other:1"));
	w.version = DAOS_VERSION;
	assert_string_equal(call(MGMT, "SystemQuery", NULL), "SystemQuery/2.6 SystemQuery/2.8 ");
	assert_int_equal(w.status.code, RPC_OK);
	assert_string_equal(call(MGMT, "SystemQuery", NULL), "SystemQuery/2.8 ");
	assert_null(daos26_version(w.translator, NULL));
}

static void
a_change_is_refused_only_until_the_server_has_moved(void **state)
{
	assert_string_equal(call(MGMT, "SystemStop", NULL), "SystemStop/2.8 ");
	assert_non_null(strstr(w.status.fault.description, "runs DAOS 2.6.5"));
	assert_string_equal(call(MGMT, "SystemStop", NULL), "LeaderQuery/2.6 ");
	assert_non_null(strstr(w.status.fault.description, "nothing was changed"));
	w.version = DAOS_VERSION;
	assert_string_equal(call(MGMT, "SystemStop", NULL), "LeaderQuery/2.6 SystemStop/2.8 ");
	assert_int_equal(w.status.code, RPC_OK);
}

static void
no_method_that_the_history_records_reaches_a_known_server(void **state)
{
	(void)call(MGMT, "SystemQuery", NULL);
	for (const struct rpc_policy *p = rpc_policies; p < rpc_policies + rpc_policy_count; p++) {
		bool is_mgmt = str_starts(p->path, "/mgmt.");

		if (p->audit.scope == RPC_AUDIT_NONE || !(is_mgmt || str_starts(p->path, "/ctl.")))
			continue;
		assert_string_equal(call(is_mgmt ? MGMT : CTL, p->name, NULL), "LeaderQuery/2.6 ");
		assert_int_equal(w.status.fault.code, FAULT_SERVER_INCOMPATIBLE_COMPONENTS);
	}
}

static void
other_versions_are_named_and_not_imitated(void **state)
{
	static const char *const rows[][2] = {{"2.0.3", "runs DAOS 2.0 or older"},
					      {"2.2.0", "runs DAOS 2.2.0"},
					      {"2.4.0", "runs DAOS 2.4.0"},
					      {"3.0.1", "runs DAOS 3.0.1"}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		w.version = rows[i][0];
		assert_string_equal(call(MGMT, "SystemQuery", NULL), "SystemQuery/2.8 ");
		assert_int_equal(w.status.fault.code, FAULT_SERVER_INCOMPATIBLE_COMPONENTS);
		assert_non_null(strstr(w.status.fault.description, rows[i][1]));
	}
}

static void
a_pool_is_degraded_by_its_targets_whatever_the_rebuild_says(void **state)
{
	w.disabled_ranks   = "[1-2]";
	w.dead_ranks       = "[1]";
	w.disabled_targets = 3;
	w.states[1][0] = w.states[1][1] = w.states[2][0] = TARGET(DOWN_OUT);
	w.states[2][1]                                   = TARGET(UP_IN);
	assert_false(query_pool(MASK_HEALTH)->rebuild->degraded);
	w.states[1][1] = TARGET(DOWN);
	assert_true(query_pool(MASK_HEALTH)->rebuild->degraded);
	assert_string_equal(query_pool(MASK_HEALTH)->dead_ranks, "[1]");
	assert_int_equal(query_pool(MASK_HEALTH)->rebuild->state,
			 MGMT__POOL_REBUILD_STATUS__STATE__DONE);
}

static void
a_dead_rank_with_a_target_in_use_is_not_asked(void **state)
{
	w.disabled_ranks = w.dead_ranks = "[1]";
	w.disabled_targets              = 1;
	assert_true(query_pool(MASK_HEALTH)->rebuild->degraded);
	assert_false(was_asked("rank1"));
}

static void
both_lists_of_ranks_are_of_one_map(void **state)
{
	w.map_changes = 2;
	assert_int_equal(query_pool(MASK_HEALTH | MASK_ENABLED)->version, 0);
	assert_string_equal(query_pool(MASK_HEALTH | MASK_ENABLED)->enabled_ranks, "[0]");
	w.map_changes = 100;
	assert_null(query_pool(MASK_HEALTH | MASK_ENABLED));
}

static void
a_list_that_the_engine_has_cut_is_an_error(void **state)
{
	w.disabled_ranks = "[0,2,]";
	assert_null(query_pool(MASK_HEALTH));
	assert_non_null(strstr(w.status.message, "so long a list"));
}

static void
a_cut_list_of_dead_ranks_is_the_same_error(void **state)
{
	w.dead_ranks = "[0,2,]";
	assert_null(query_pool(MASK_HEALTH));
	assert_non_null(strstr(w.status.message, "so long a list"));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    CASE(a_current_server_gets_each_call_once),
	    CASE(a_read_corrects_what_was_learned),
	    CASE(a_change_is_refused_only_until_the_server_has_moved),
	    CASE(no_method_that_the_history_records_reaches_a_known_server),
	    CASE(other_versions_are_named_and_not_imitated),
	    CASE(a_pool_is_degraded_by_its_targets_whatever_the_rebuild_says),
	    CASE(a_dead_rank_with_a_target_in_use_is_not_asked),
	    CASE(a_cut_list_of_dead_ranks_is_the_same_error),
	    CASE(both_lists_of_ranks_are_of_one_map),
	    CASE(a_list_that_the_engine_has_cut_is_an_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
