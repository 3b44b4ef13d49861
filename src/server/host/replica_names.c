/*
 * Names in mgmt_svc_replicas. The lowest address of a name identifies the replica. Loopback
 * addresses come last, because other hosts do not see them. A server refuses to start where this
 * rule would make it disagree with the others.
 */
#include "server/host/replica_names.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "common/address.h"
#include "common/str.h"
#include "common/version.h"

#define LOOPBACK_PENALTY (1ULL << 32)

bool
srv_ip_is_loopback(const char *ip)
{
	return str_starts(ip, "127.");
}

static struct in_addr
address_of(const struct addrinfo *info)
{
	return ((const struct sockaddr_in *)info->ai_addr)->sin_addr;
}

/* Whether this server is known by the address. */
static bool
is_own(const struct cfg_server *cfg, const struct hw_netifs *ifs, struct in_addr ip)
{
	if (!str_empty(cfg->control_addr))
		return inet_addr(cfg->control_addr) == ip.s_addr;
	return hw_netifs_find_addr(ifs, ip) != NULL;
}

/* Lower is better. A sole replica may keep its own loopback address: no peer has to agree. */
static uint64_t
order_of(const struct cfg_server *cfg, const struct hw_netifs *ifs, struct in_addr ip)
{
	uint64_t order = ntohl(ip.s_addr);

	if (order >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET ||
	    (cfg->mgmt_svc_replicas.n == 1 && order == INADDR_LOOPBACK && is_own(cfg, ifs, ip)))
		return order;
	return order + LOOPBACK_PENALTY;
}

static int
refuse(struct fault *f, const char *host, const char *ip, const char *why, const char *detail)
{
	int r = fault_set(f, FAULT_SERVER_CONFIG_BAD_MGMT_SVC_REPLICAS,
			  "mgmt_svc_replicas: %s resolves to %s, %s %s", host, ip, why, detail);

	fault_resolve(
	    f,
	    "in mgmt_svc_replicas of all servers, replace %s with the address at which the "
	    "other hosts reach that replica, or correct the name in /etc/hosts or DNS",
	    host);
	return r;
}

/* The chosen address is not this server's: neither may the name mean this server. */
static int
check_other_host(const struct cfg_server *cfg, const struct hw_netifs *ifs, const char *host,
		 const struct addrinfo *list, const char *chosen, struct fault *f)
{
	char own[INET_ADDRSTRLEN];

	if (srv_ip_is_loopback(chosen) && str_empty(cfg->control_addr))
		return 0; /* all of 127.0.0.0/8 is this host */
	for (; list != NULL; list = list->ai_next) {
		struct in_addr ip = address_of(list);

		if (is_own(cfg, ifs, ip) && inet_ntop(AF_INET, &ip, own, sizeof(own)) != NULL)
			return refuse(f, host, chosen,
				      "the lowest of several addresses, but this server has", own);
	}
	if (srv_ip_is_loopback(chosen) && !srv_ip_is_loopback(cfg->control_addr) &&
	    !str_eq(host, chosen))
		return refuse(f, host, chosen, "a loopback address, but control_addr is",
			      cfg->control_addr);
	return 0;
}

static int
add_alias(struct srv_net *net, const char *ip, uint32_t port, struct in_addr other)
{
	struct srv_alias alias;

	(void)snprintf(alias.replica, sizeof(alias.replica), "%s:%u", ip, port);
	(void)inet_ntop(AF_INET, &other, alias.ip, sizeof(alias.ip)); /* it fits */
	return vec_push(&net->aliases, alias);
}

int
srv_replica_resolve(const struct cfg_server *cfg, const struct hw_netifs *ifs, size_t idx,
		    struct srv_net *net, char **ret, struct fault *f)
{
	const char            *entry = cfg->mgmt_svc_replicas.v[idx];
	_cleanup_(freep) char *host  = address_host_dup(entry);
	struct addrinfo        hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
	struct addrinfo       *list  = NULL;
	uint16_t               port;
	struct in_addr         best;
	char                   ip[INET_ADDRSTRLEN];
	int                    r = 0;

	if (host == NULL)
		return -ENOMEM;
	if (address_port_or(entry, DAOS_DEFAULT_PORT, &port) < 0 ||
	    getaddrinfo(host, NULL, &hints, &list) != 0)
		return fault_set(f, FAULT_SERVER_CONFIG_BAD_MGMT_SVC_REPLICAS,
				 "mgmt_svc_replicas: %s does not resolve to an IPv4 address", host);
	best = address_of(list);
	for (const struct addrinfo *i = list->ai_next; i != NULL; i = i->ai_next)
		if (order_of(cfg, ifs, address_of(i)) < order_of(cfg, ifs, best))
			best = address_of(i);
	(void)inet_ntop(AF_INET, &best, ip, sizeof(ip)); /* it fits */
	if (port == cfg->port && !is_own(cfg, ifs, best))
		r = check_other_host(cfg, ifs, host, list, ip, f);
	for (const struct addrinfo *i = list; r == 0 && i != NULL; i = i->ai_next)
		if (address_of(i).s_addr != best.s_addr)
			r = add_alias(net, ip, port, address_of(i));
	freeaddrinfo(list);
	if (r < 0)
		return r;
	*ret = str_format("%s:%u", ip, port);
	return *ret == NULL ? -ENOMEM : 0;
}

static bool
is_other_machine(const struct hw_netifs *ifs, const char *addr)
{
	char ip[INET_ADDRSTRLEN];

	(void)address_host_copy(addr, ip, sizeof(ip)); /* it is resolved */
	return !srv_ip_is_loopback(ip) &&
	       hw_netifs_find_addr(ifs, (struct in_addr){inet_addr(ip)}) == NULL;
}

int
srv_replicas_check_resolved(const struct cfg_server *cfg, const struct hw_netifs *ifs,
			    char *const *addrs, struct fault *f)
{
	const struct cfg_list *names = &cfg->mgmt_svc_replicas;

	for (size_t i = 0; i < names->n; i++) {
		for (size_t k = 0; k < names->n; k++) {
			if (k < i && str_eq(addrs[i], addrs[k]))
				return refuse(f, names->v[i], addrs[i], "and so does", names->v[k]);
			/* A numeric entry is at least the same on every server. */
			if (srv_ip_is_loopback(addrs[i]) && !srv_ip_is_loopback(names->v[i]) &&
			    is_other_machine(ifs, addrs[k]))
				return refuse(f, names->v[i], addrs[i],
					      "a loopback address that is unreachable for replica",
					      names->v[k]);
		}
	}
	return 0;
}
