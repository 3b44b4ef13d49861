/* The pool records, the engine and the hooks below the real pools module. Changes go to note_step(). */
#pragma once

#include "common/der.h"
#include "harness/embedded.h"
#include "server/poolquery/poolquery.h"
#include "server/pools/pool_private.h"

#include "sweep.h"

#define TANK "11111111-1111-4111-8111-111111111111"

static struct cluster {
	struct srv_pools pools;
	struct sys_pool  tank;
	bool             is_listed;
	bool             has_storage;
} cluster;

/* ---- the database ---- */

MOCK(struct sys_pools, sys_db_pools, const struct sys_db *db)
{
	static const struct sys_pool *const list[] = {&cluster.tank};

	check(db != NULL);
	return (struct sys_pools){list, cluster.is_listed};
}

MOCK(const struct sys_pool *, sys_db_pool, const struct sys_db *db, const struct uuid *uuid)
{
	struct sys_pools all = sys_db_pools(db);

	return sys_pools_by_uuid(&all, uuid);
}

MOCK(const struct sys_pool *, sys_db_pool_by_label, const struct sys_db *db, const char *label)
{
	struct sys_pools all = sys_db_pools(db);

	return sys_pools_by_label(&all, label);
}

MOCK(const char *, sys_db_attr, const struct sys_db *db, const char *key)
{
	check(db != NULL);
	return NULL;
}

MOCK(void, sys_db_attrs, const struct sys_db *db, const char *prefix, sys_attr_fn fn, void *arg)
{
	check(db != NULL);
}

struct change {
	const char         *effect;
	sys_done_cb         cb;
	void               *arg;
	bool                removes, sets_state;
	enum sys_pool_state state;
};

static void
apply_change(void *arg)
{
	_cleanup_(freep) struct change *c   = arg;
	struct fault                    why = FAULT_INIT;
	int                             err = commit_error();

	if (err < 0) {
		c->cb(fault_plain(&why, err, "%s", strerror(-err)), &why, c->arg);
		return;
	}
	note_step(c->effect);
	if (c->sets_state) {
		cluster.is_listed  = true;
		cluster.tank.state = c->state;
	}
	if (c->removes) {
		check(!cluster.has_storage);
		cluster.is_listed = false;
	}
	c->cb(0, &why, c->arg);
}

/* fn gets a copy of the data, and frees it. */
static int
post_copy(loop_fn fn, const void *data, size_t size)
{
	void *copy = malloc(size);

	if (copy == NULL)
		return -ENOMEM;
	return loop_post(NULL, fn, memcpy(copy, data, size));
}

static int
submit_change(const struct sys_db *db, struct change c)
{
	int r = commit_start_error(db);

	if (r < 0)
		return r;
	return post_copy(apply_change, &c, sizeof(c));
}

MOCK(int, sys_db_pool_update, struct sys_db *db, const struct uuid *uuid,
     const struct sys_pool_change *c, sys_done_cb cb, void *arg)
{
	const char *effect = c->set_state ? sys_pool_state_name(c->state) : "label";

	return submit_change(
	    db, (struct change){effect, cb, arg, .sets_state = c->set_state, .state = c->state});
}

MOCK(int, sys_db_pool_remove, struct sys_db *db, const struct uuid *uuid, sys_done_cb cb, void *arg)
{
	return submit_change(db, (struct change){"unlist", cb, arg, .removes = true});
}

MOCK(int, sys_db_set_attrs, struct sys_db *db, const struct sys_attr *attrs, size_t n,
     sys_done_cb cb, void *arg)
{
	return submit_change(db, (struct change){.effect = "attrs", .cb = cb, .arg = arg});
}

/* ---- the engine ---- */

struct engine_call {
	const ProtobufCMessageDescriptor *request;
	har_reply_cb                      cb;
	void                             *arg;
};

static void
engine_answers(void *arg)
{
	_cleanup_(freep) struct engine_call *c   = arg;
	struct fault                         why = FAULT_INIT;
	int                                  err = request_error();

	if (err < 0) {
		c->cb(fault_plain(&why, err, "%s", strerror(-err)), &why, NULL, 0, c->arg);
		return;
	}
	if (c->request == &mgmt__pool_destroy_req__descriptor) {
		check(!cluster.is_listed || cluster.tank.state == SYS_POOL_DESTROYING);
		cluster.has_storage = false;
		note_step("destroy");
	}
	c->cb(0, &why, "", 0, c->arg);
}

MOCK(int, har_harness_call, struct har_harness *h, enum drpc_mgmt_method method,
     const ProtobufCMessage *body, uint64_t timeout_ms, har_reply_cb cb, void *arg,
     struct har_call **ret)
{
	struct engine_call c = {body->descriptor, cb, arg};

	check(timeout_ms > 0);
	return post_copy(engine_answers, &c, sizeof(c));
}

MOCK(int, srv_pool_read_start, struct srv_poolquery *s, const ProtobufCMessage *req,
     uint64_t time_ms, har_reply_cb cb, void *arg, struct srv_pool_read **ret)
{
	return har_harness_call(NULL, DRPC_MGMT_POOL_QUERY, req, time_ms, cb, arg, NULL);
}

MOCK(struct har_instance *, srv_ready_engine, const struct srv_pools *s)
{
	return NULL;
}

MOCK(bool, har_embedded_owns_storage, const struct har_instance *i)
{
	return false;
}

MOCK(void, srv_leader_engine_failed, struct srv_group *s, const struct fault *f)
{
}

MOCK(bool, srv_group_update_pending, const struct srv_group *s)
{
	return false;
}

/* ---- the hooks ---- */

struct location_poll {
	srv_pool_located_cb cb;
	void               *arg;
};

/* Health ends its search without a result when the leadership ends. */
static void
hosts_report_files(void *arg)
{
	_cleanup_(freep) struct location_poll *p     = arg;
	struct rank_range                      first = {0, 0};
	struct rank_set ranks = {&first, cluster.has_storage && !mock.is_not_leading, 1};

	p->cb(&(struct srv_pool_location){ranks, ranks}, p->arg);
}

static int
locate_pool(const struct uuid *pool, srv_pool_located_cb cb, void *cb_arg, void *arg)
{
	struct location_poll p = {cb, cb_arg};

	return post_copy(hosts_report_files, &p, sizeof(p));
}

/* ---- the module ---- */

/* Pool tank is ready, and rank 3 is out of the group. */
static void
pools_begin(void)
{
	static uint32_t service[] = {0};

	cluster = (struct cluster){
	    .pools       = {.cfg    = &world.cfg,
			    .host   = &world.host,
			    .runner = &world.runner,
			    .locate = locate_pool},
	    .tank        = {.uuid       = {TANK},
			    .label      = TEXT("tank"),
			    .state      = SYS_POOL_READY,
			    .replicas   = service,
			    .n_replicas = 1,
			    .ranks      = TEXT("0-2")},
	    .is_listed   = true,
	    .has_storage = true,
	};
	mock.members[3].state = SYS_MEMBER_EXCLUDED;
	check(srv_pools_init(&cluster.pools) == 0);
}

static void
pools_end(void)
{
	check(cluster.pools.locks.n == 0 && cluster.pools.watches == NULL);
	srv_pools_detach(&cluster.pools);
}
