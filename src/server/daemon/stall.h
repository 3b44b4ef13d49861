/*
 * Acts for a state loop that a hung file system has blocked: it tells each caller which one that is,
 * and it ends a server that is to stop.
 */
#pragma once

#include "server/health/disk_set.h"

struct rpc_server;
struct srv_ctl;
struct srv_host;
struct srv_stall;
struct stor_host;

/* All borrowed, until srv_stall_detach(). */
struct srv_stall_deps {
	const struct srv_host  *host;
	const struct stor_host *storage;
	struct srv_ctl         *ctl;
	struct rpc_server      *rpc;
};

int srv_stall_new(const struct srv_stall_deps *deps, struct srv_stall **ret);
/* The shutdown now waits for jobs and workers, without a time limit of its own. */
void srv_stall_note_drain(struct srv_stall *s);
/*
 * Whether a hang ends a server that is to stop. is_stuck: for some seconds the loop has been silent,
 * or has waited only for workers.
 */
bool srv_stall_ends_stop(enum srv_disk_weight hang, bool is_stuck);
/* Call it before the loop is freed, and srv_stall_free() after the last file access. Both accept NULL. */
void              srv_stall_detach(struct srv_stall *s);
struct srv_stall *srv_stall_free(struct srv_stall *s);
