/* The leader's part in an upgrade of the engines. absence/upgrade_rules.h has the rules. */
#pragma once

#include "common/engine_program.h"
#include "server/availability/availability_private.h"

struct ctl_rank_target;

/* For both, cb runs once, later, if the result is 1. With 0 the caller goes on at once. */

/* Checks the pools, and stores that no rank may join. A dry run stores nothing. */
int srv_upgrade_before_stop(struct srv_availability *s, bool ignore_pools, bool dry_run,
			    sys_done_cb cb, void *arg);
/* If an upgrade awaits any of the ranks, checks that they get one release, and admits that. */
int srv_upgrade_before_start(struct srv_availability *s, const struct ctl_rank_target *targets,
			     size_t n, sys_done_cb cb, void *arg);

/* m is NULL for an engine without a rank. -EHOSTDOWN: the engine must wait for the start. */
int srv_upgrade_admit_join(struct srv_availability *s, const Mgmt__JoinReq *req,
			   const struct sys_member *m, struct fault *f);
/* The release of a joining engine; "" if it is not known. */
void srv_join_release(const Mgmt__JoinReq *req, char ret[ENGINE_VERSION_SIZE]);
