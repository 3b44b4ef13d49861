/* Group updates: the leader sends the list of members to the engines. */
#pragma once

#include "common/fault.h"
#include "loop/loop.h"
#include "mgmt/svc.pb-c.h"

struct har_harness;
struct srv_db;
struct srv_engines;
struct srv_group;
struct srv_host;

/* All borrowed. */
struct srv_group_deps {
	const struct srv_host *host;
	struct srv_engines    *engines;
	struct har_harness    *harness;
	struct srv_db         *database;
};

int srv_group_new(const struct srv_group_deps *deps, struct srv_group **ret);
/* Call it before the loop is freed, and srv_group_free() after. Both accept NULL. */
void              srv_group_detach(struct srv_group *s);
struct srv_group *srv_group_free(struct srv_group *s);

/* Requests an update. forced raises the map version first. */
void srv_group_update(struct srv_group *s, bool forced);
/* Whether group updates are held back until all members have joined again. */
bool srv_group_update_paused(const struct srv_group *s);
/* Whether an update is wanted or running. */
bool srv_group_update_pending(const struct srv_group *s);
/* The request of an update. Its URIs are borrowed until the database changes. */
struct srv_group_map {
	Mgmt__GroupUpdateReq          req;
	Mgmt__GroupUpdateReq__Engine *engines;
};
/* The map that the leader's engine has accepted. -EAGAIN: an update is due. -ENOMEM. */
int  srv_group_map_get(const struct srv_group *s, struct srv_group_map *ret);
void srv_group_map_fini(struct srv_group_map *map);
/* fn runs each time an engine has accepted an update. */
int srv_group_subscribe(struct srv_group *s, loop_fn fn, void *arg);
/* Engines of any host have joined: requests an update. */
void srv_leader_engines_joined(struct srv_group *s);
/*
 * A call to the engines of this host failed. If none of them runs, leadership is transferred to a
 * replica whose host has a running engine.
 */
void srv_leader_engine_failed(struct srv_group *s, const struct fault *f);
/* The same at once, for an engine of this host that cannot start until another has asked the pools. */
void srv_leader_needs_other_engine(struct srv_group *s);
