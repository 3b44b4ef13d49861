/* Serves `daos_server reexec`: replaces this program while the engines keep running. */
#pragma once

#include "server/daemon/modules.h"

struct srv_reexec;

/* All borrowed. */
struct srv_reexec_deps {
	const struct srv_opts *opts;
	const struct srv_host *host;
	struct srv_modules    *modules;
	struct ctl_client     *client;
	struct rpc_server     *rpc;
	struct drpc_server    *drpc;
	int                    lock_fd;
};

/* Listens for the command. After a reexec, it also reports the outcome once the server serves. */
int srv_reexec_new(const struct srv_reexec_deps *deps, struct srv_reexec **ret);
/* From the gate. Returns true if the call now waits; it comes to the gate again later. */
bool srv_reexec_hold(struct srv_reexec *x, struct rpc_call *call);
/* Gives up a request and accepts no more. Call it before the listeners stop. Accepts NULL. */
void srv_reexec_stop(struct srv_reexec *x);
/* Tells a waiting command that the server starts over. Call it before srv_reexec_stop(). */
void srv_reexec_note_restart(struct srv_reexec *x);
/* Call it after loop_free(). Accepts NULL. */
struct srv_reexec *srv_reexec_free(struct srv_reexec *x);
