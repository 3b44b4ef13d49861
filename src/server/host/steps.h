/*
 * The steps with which a server compares its configuration with this host. A start and
 * `config check --with-hardware` go through the same list. Blocking.
 */
#pragma once

#include "config/problem.h"
#include "server/host/host.h"

/* Completes host->cfg and fills the other facts from host->ifs. Stops at the first error. */
int srv_host_prepare(struct srv_host *host, struct fault *f);
/*
 * The same steps, and all of them; each error goes to `report`. The configuration
 * has passed cfg_server_check(). Returns 0 unless the host cannot be examined at all.
 */
int srv_host_check(struct cfg_server *cfg, void (*report)(const struct fault *f, void *arg),
		   void              *arg);
/* One of them, which a start leaves to the engine. Its configuration must not be completed yet. */
int srv_check_rdma_device(const struct cfg_engine *e, size_t index, const struct hw_netif *nif,
			  struct fault *f);

/*
 * Adds a problem for each file or directory that the server would fail to open. Nothing is
 * created. Unless the file is meant for `this_host`, they are notices. 0 or -ENOMEM.
 */
int srv_check_resources(const struct cfg_server *cfg, bool this_host,
			struct cfg_problems *problems);
