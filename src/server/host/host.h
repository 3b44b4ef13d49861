/*
 * Facts about this host that every module may read. After the start only two of them change: the
 * daemon sets `stopping`, and `net.replicas` is maintained by the db module on a replica and by
 * the discovery module elsewhere.
 */
#pragma once

#include <netinet/in.h>

#include "common/vec.h"
#include "config/config.h"
#include "hw/hw.h"
#include "loop/loop.h"
#include "system/member.h"

/* Who we are on the network. */
/* A further address of a replica's name. The replica's connections may come from it. */
struct srv_alias {
	char replica[SYS_ADDR_SIZE];
	char ip[INET_ADDRSTRLEN];
};

struct srv_net {
	char bind_ip[INET_ADDRSTRLEN];
	char control_addr[SYS_ADDR_SIZE]; /* advertised, "ip:port" */
	char replica_addr[SYS_ADDR_SIZE]; /* as the replica list has it, resolved */
	bool is_replica;
	bool is_bootstrap;
	VEC(char *)
	configured;           /* replicas, resolved "ip:port", in the order of the configuration */
	VEC(char *) replicas; /* the same with what was added and removed by command */
	VEC(struct srv_alias) aliases;
};

/* How this server was started. Its next start is expected to be the same. */
struct srv_invocation {
	const char *executable; /* this program's file, absolute */
	/* Applies the command line to a configuration as loaded. Any thread; NULL: there is none. */
	int (*apply_options)(struct cfg_server *cfg, const void *arg);
	const void *arg;
};

struct srv_host {
	struct loop       *loop;
	struct cfg_server *cfg;
	char               hostname[256];
	char              *fault_domain;
	struct hw_netifs   ifs; /* as of the start */
	struct srv_net     net;
	bool               stopping;

	struct srv_invocation invocation;
};

/* Whether fault_path or fault_cb gives the fault domain. Otherwise the host's name does. */
bool srv_host_has_configured_domain(const struct srv_host *host);
/*
 * The fault domain that the host's name gives now, in fresh memory, or NULL for host->fault_domain. A
 * host may have got its name only after the server's start.
 */
char *srv_host_present_domain(const struct srv_host *host);

int srv_net_init(struct srv_net *net, const struct cfg_server *cfg, const struct hw_netifs *ifs,
		 struct fault *f);
/* Replaces net->replicas; by the configured ones if n is 0. On failure the old ones stay. */
int  srv_net_learn_replicas(struct srv_net *net, const char *const *replicas, size_t n);
void srv_net_fini(struct srv_net *net);
bool srv_net_is_local(const struct hw_netifs *ifs, const char *ip);
/* Whether one of the configured replicas is this server, by the addresses in `ifs`. */
bool srv_net_finds_itself(const struct srv_net *net, const struct cfg_server *cfg,
			  const struct hw_netifs *ifs);
