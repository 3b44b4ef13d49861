/*
 * Several real daos_engine processes in one group, with this test in the place of their servers. Each rank is on a host of its
 * own.
 */
#pragma once

#include "engine_fixture.h"
#include "mgmt/pool.pb-c.h"

#define RANKS     3
#define POOL_UUID "aaaaaaaa-0000-4000-8000-000000000001"

struct cluster {
	struct host *hosts[RANKS];
	uint32_t     version;
	uint32_t first_port; /* 0: each takes one that is free, and another one after a restart */
};

/* Runs every host's part of the test once; each has a timer that ends the waiting. */
static inline void
cluster_turn(struct cluster *c)
{
	for (int i = 0; i < RANKS; i++)
		(void)loop_run_once(c->hosts[i]->loop, true);
}

#define cluster_until(c, condition)                                                                \
	do {                                                                                       \
		uint64_t _end = monotonic_us() + 60000000;                                         \
		while (!(condition)) {                                                             \
			if (monotonic_us() > _end)                                                 \
				fail_msg("waited in vain for %s", #condition);                     \
			cluster_turn(c);                                                           \
		}                                                                                  \
	} while (0)

/* Everyone gets the map; a server would tell one engine, which tells the others. */
static inline void
cluster_update_group(struct cluster *c)
{
	Mgmt__GroupUpdateReq         req = MGMT__GROUP_UPDATE_REQ__INIT;
	Mgmt__GroupUpdateReq__Engine engines[RANKS], *list[RANKS];

	for (uint32_t i = 0; i < RANKS; i++) {
		if (c->hosts[i]->exited)
			continue;
		engines[i] = (Mgmt__GroupUpdateReq__Engine)MGMT__GROUP_UPDATE_REQ__ENGINE__INIT;
		engines[i].rank        = i;
		engines[i].uri         = c->hosts[i]->uri;
		engines[i].incarnation = c->hosts[i]->incarnation;
		list[req.n_engines++]  = &engines[i];
	}
	req.map_version = ++c->version;
	req.engines     = list;
	for (uint32_t i = 0; i < RANKS; i++)
		if (!c->hosts[i]->exited)
			assert_int_equal(host_mgmt(c->hosts[i], DRPC_MGMT_GROUP_UPDATE, &req.base),
					 0);
}

static inline void
cluster_start_rank(struct cluster *c, uint32_t i)
{
	struct host *h      = c->hosts[i];
	unsigned     before = h->notifies;
	char         env[64];

	(void)snprintf(env, sizeof(env), "D_PORT=%u", c->first_port > 0 ? c->first_port + i : 0);
	host_start(h, "-t 2", env);
	turn_until(h, h->notifies > before || h->exited);
	assert_false(h->exited);
	assert_int_equal(host_set_rank(h, i, MAX(c->version, 1U)), 0);
	assert_int_equal(host_mgmt(h, DRPC_MGMT_SET_UP, NULL), 0);
}

static inline void
cluster_kill(struct cluster *c, uint32_t i)
{
	assert_int_equal(loop_child_kill(c->hosts[i]->child, SIGKILL), 0);
	turn_until(c->hosts[i], c->hosts[i]->exited);
}

static inline struct cluster *
cluster_new(uint32_t first_port)
{
	struct cluster *c = calloc(1, sizeof(*c));

	c->first_port = first_port;
	for (uint32_t i = 0; i < RANKS; i++) {
		c->hosts[i] = host_new();
		cluster_start_rank(c, i);
	}
	cluster_update_group(c);
	return c;
}

static inline void
cluster_free(struct cluster *c)
{
	for (int i = 0; i < RANKS; i++) {
		if (!c->hosts[i]->exited)
			host_stop(c->hosts[i]);
		host_free(c->hosts[i]);
	}
	free(c);
}

/* ---- calls ---- */

/* An answer of any type, as the caller knows it. The events that the engine reports meanwhile are taken. */
static inline void *
cluster_call(struct cluster *c, uint32_t rank, int32_t method, const ProtobufCMessage *req,
	     const ProtobufCMessageDescriptor *type)
{
	struct host          *h    = c->hosts[rank];
	struct answer         a    = {0};
	struct drpc_call_opts opts = {.path       = h->socket,
				      .module     = DRPC_MODULE_MGMT,
				      .method     = method,
				      .sequence   = 1,
				      .body       = req,
				      .timeout_ms = 60000};
	void                 *resp;

	assert_int_equal(drpc_call_start(h->loop, &opts, host_answered, &a, NULL), 0);
	cluster_until(c, a.done);
	assert_int_equal(a.err, 0);
	assert_int_equal(a.status, DRPC__STATUS__SUCCESS);
	resp = protobuf_c_message_unpack(type, NULL, a.len, a.body);
	assert_non_null(resp);
	return resp;
}

/* The status alone. */
static inline int32_t
cluster_status(struct cluster *c, uint32_t rank, int32_t method, const ProtobufCMessage *req)
{
	Mgmt__DaosResp *resp   = cluster_call(c, rank, method, req, &mgmt__daos_resp__descriptor);
	int32_t         status = resp->status;

	mgmt__daos_resp__free_unpacked(resp, NULL);
	return status;
}

static uint32_t all_ranks[RANKS] = {0, 1, 2};

static inline Mgmt__PoolCreateReq
pool_create_req(void)
{
	static uint32_t           tree[]  = {0, 2, 1, 3, 1, 2, 1, 1, 4, 1, 1, 6, 1, 0, 1, 2};
	static uint64_t           bytes[] = {64 * MIB, 0};
	static Mgmt__PoolProperty label, *props[] = {&label};
	Mgmt__PoolCreateReq       req = MGMT__POOL_CREATE_REQ__INIT;

	mgmt__pool_property__init(&label);
	label.number        = 1;
	label.value_case    = MGMT__POOL_PROPERTY__VALUE_STRVAL;
	label.strval        = (char *)"tank";
	req.uuid            = (char *)POOL_UUID;
	req.user            = (char *)"bob@";
	req.user_group      = (char *)"dev@";
	req.ranks           = all_ranks;
	req.n_ranks         = RANKS;
	req.fault_domains   = tree;
	req.n_fault_domains = ARRAY_SIZE(tree);
	req.tier_bytes      = bytes;
	req.n_tier_bytes    = ARRAY_SIZE(bytes);
	req.properties      = props;
	req.n_properties    = 1;
	return req;
}

static inline Mgmt__PoolQueryResp *
pool_query(struct cluster *c, uint32_t rank)
{
	Mgmt__PoolQueryReq req = MGMT__POOL_QUERY_REQ__INIT;

	req.id          = (char *)POOL_UUID;
	req.svc_ranks   = all_ranks;
	req.n_svc_ranks = RANKS;
	req.query_mask  = 0x1f;
	return cluster_call(c, rank, DRPC_MGMT_POOL_QUERY, &req.base,
			    &mgmt__pool_query_resp__descriptor);
}

static inline int32_t
pool_destroy(struct cluster *c, uint32_t rank)
{
	Mgmt__PoolDestroyReq req = MGMT__POOL_DESTROY_REQ__INIT;

	req.id          = (char *)POOL_UUID;
	req.svc_ranks   = all_ranks;
	req.n_svc_ranks = RANKS;
	return cluster_status(c, rank, DRPC_MGMT_POOL_DESTROY, &req.base);
}
