/*
 * The address of an entry of mgmt_svc_replicas. A replica is identified by one IPv4 address, and
 * every server must arrive at the same one without asking the others.
 */
#pragma once

#include <netinet/in.h>

#include "config/config.h"
#include "hw/hw.h"
#include "server/host/host.h"

bool srv_ip_is_loopback(const char *ip);
/*
 * Resolves entry idx to "ip:port" in fresh memory. Blocks. Raises fault 705 when the name has no
 * address, or when it means this host but the server would not recognize itself as that replica.
 * Adds the name's other addresses to net->aliases.
 */
int srv_replica_resolve(const struct cfg_server *cfg, const struct hw_netifs *ifs, size_t idx,
			struct srv_net *net, char **ret, struct fault *f);
/*
 * Checks the resolved entries, one for each configured entry, as a whole. Raises fault 705 when two
 * are the same, or when a loopback address stands beside addresses of other machines.
 */
int srv_replicas_check_resolved(const struct cfg_server *cfg, const struct hw_netifs *ifs,
				char *const *addrs, struct fault *f);
