/*
 * Asks the kernel as `ip route get` does, so its rules, tables and metrics decide. One answer names only
 * one of several ports into a fabric, so the question is repeated for each address of this host.
 */
#include "hw/routes.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <string.h>

#include "hw/route_lookup_private.h"

struct own_address {
	int          index; /* of the interface */
	bool         has_carrier;
	struct hw_ip ip, mask;
};

struct examined_peer {
	struct hw_ip    ip;
	struct hw_route taken;
};

struct search {
	struct mnl_socket *netlink;
	VEC(struct own_address) addresses;
	VEC(struct examined_peer) examined;
	/* For the present peer: the interfaces in its network, and those that need a gateway. */
	struct hw_link_indexes direct, routed;
};

/* ---- addresses ---- */

bool
hw_ip_of_uri(const char *uri, struct hw_ip *ret)
{
	const char  *host = strrchr(uri, '/');
	struct hw_ip ip   = {0};
	char         text[INET6_ADDRSTRLEN];
	size_t       len;

	host      = host != NULL ? host + 1 : uri;
	ip.family = host[0] == '[' ? AF_INET6 : AF_INET;
	host += ip.family == AF_INET6;
	len = strcspn(host, ip.family == AF_INET6 ? "]%" : ":");
	if (len >= sizeof(text))
		return false;
	memcpy(text, host, len);
	text[len] = '\0';
	if (inet_pton(ip.family, text, ip.bytes) != 1)
		return false;
	*ret = ip;
	return true;
}

static bool
is_link_local(const struct hw_ip *ip)
{
	if (ip->family == AF_INET)
		return ip->bytes[0] == 169 && ip->bytes[1] == 254;
	return ip->bytes[0] == 0xfe && (ip->bytes[1] & 0xc0) == 0x80;
}

static bool
is_in_network(const struct own_address *own, const struct hw_ip *ip)
{
	for (size_t i = 0; i < sizeof(ip->bytes); i++)
		if (((own->ip.bytes[i] ^ ip->bytes[i]) & own->mask.bytes[i]) != 0)
			return false;
	return own->ip.family == ip->family;
}

/* Family 0 if it is no IP address. */
static struct hw_ip
ip_of(const struct sockaddr *a)
{
	struct hw_ip ip = {0};
	size_t       at;

	if (a == NULL || (a->sa_family != AF_INET && a->sa_family != AF_INET6))
		return ip;
	ip.family = (uint8_t)a->sa_family;
	at        = ip.family == AF_INET ? offsetof(struct sockaddr_in, sin_addr)
					 : offsetof(struct sockaddr_in6, sin6_addr);
	memcpy(ip.bytes, (const uint8_t *)a + at, hw_ip_size(&ip));
	return ip;
}

static int
read_addresses(struct search *s)
{
	struct ifaddrs *list;
	int             r = 0;

	if (getifaddrs(&list) != 0)
		return errno > 0 ? -errno : -EIO;
	for (const struct ifaddrs *a = list; r == 0 && a != NULL; a = a->ifa_next) {
		struct own_address own = {.ip = ip_of(a->ifa_addr), .mask = ip_of(a->ifa_netmask)};

		if (own.ip.family == 0 || (a->ifa_flags & IFF_UP) == 0)
			continue;
		own.index       = (int)if_nametoindex(a->ifa_name);
		own.has_carrier = (a->ifa_flags & IFF_RUNNING) != 0;
		r               = vec_push(&s->addresses, own);
	}
	freeifaddrs(list);
	return r;
}

/* A link-local address can have a default route, but no router forwards its packets. */
static bool
can_send_to(const struct own_address *own, const struct hw_ip *peer)
{
	return own->ip.family == peer->family && (is_link_local(peer) || !is_link_local(&own->ip));
}

/* ---- interfaces ---- */

bool
hw_link_indexes_has(const struct hw_link_indexes *links, int index)
{
	vec_foreach (&links->v, known)
		if (*known == index)
			return true;
	return false;
}

static int
add_link(struct hw_link_indexes *links, int index)
{
	return hw_link_indexes_has(links, index) ? 0 : vec_push(&links->v, index);
}

/* A default route without a gateway, such as a tunnel's, says nothing about the peer's network. */
static bool
is_direct(const struct hw_route *route)
{
	return !route->has_gateway && route->prefix_bits > 0;
}

static int
add_candidate(struct search *s, const struct hw_route *route, int index)
{
	return add_link(is_direct(route) ? &s->direct : &s->routed, index);
}

/* Whether the route of a port is as good as the one that the kernel takes from `source`. */
static bool
is_as_good(const struct hw_route *route, const struct own_address *own,
	   const struct hw_route *taken, const struct hw_ip *source)
{
	if (taken->is_local)
		return is_direct(route);
	if (route->prefix_bits != taken->prefix_bits || route->has_gateway != taken->has_gateway)
		return false;
	return is_direct(route) || is_in_network(own, source) ||
	       (route->table == taken->table && route->metric == taken->metric);
}

/* Of the answer for an interface: a rule has selected another table for it. */
static bool
has_own_table(const struct hw_route *route, const struct hw_route *taken)
{
	return route->table != taken->table && route->table != RT_TABLE_MAIN &&
	       route->table != RT_TABLE_DEFAULT;
}

static int
examine_address(struct search *s, const struct hw_ip *peer, const struct own_address *own,
		const struct hw_route *taken, const struct hw_ip *source)
{
	struct hw_route_query from = {.to = peer, .from = &own->ip};
	struct hw_route_query by   = {.to = peer, .index = own->index};
	struct hw_route       route;
	int                   r;

	/* A host that takes part in routing has its address on another interface than its routes. */
	if (hw_route_has_link(taken, own->index) || memcmp(&own->ip, source, sizeof(*source)) == 0)
		return add_candidate(s, taken, own->index);
	r = hw_route_lookup(s->netlink, &from, &route);
	if (r < 0)
		return r;
	if (hw_route_has_link(&route, own->index))
		return add_candidate(s, &route, own->index);
	r = hw_route_lookup(s->netlink, &by, &route);
	if (r < 0)
		return r;
	if (hw_route_has_link(&route, own->index) &&
	    (has_own_table(&route, taken) || is_as_good(&route, own, taken, source)))
		return add_candidate(s, &route, own->index);
	return 0;
}

static bool
has_lost_carrier(const struct search *s, const struct hw_route *route)
{
	bool has_link = false;

	vec_foreach (&s->addresses, own) {
		if (!hw_route_has_link(route, own->index))
			continue;
		if (own->has_carrier)
			return false;
		has_link = true;
	}
	return has_link;
}

/* The kernel keeps a route without a carrier. Replaces it by the one that would follow, if any. */
static int
find_next_route(struct search *s, const struct hw_ip *peer, struct hw_route *taken,
		struct hw_ip *source)
{
	bool is_found = false;

	vec_foreach (&s->addresses, own) {
		struct hw_route route;
		int             r;

		if (!own->has_carrier || !can_send_to(own, peer))
			continue;
		r = hw_route_lookup(
		    s->netlink, &(struct hw_route_query){.to = peer, .index = own->index}, &route);
		if (r < 0)
			return r;
		if (!hw_route_has_link(&route, own->index))
			continue;
		if (is_found && (route.prefix_bits != taken->prefix_bits
				     ? route.prefix_bits < taken->prefix_bits
				     : route.metric >= taken->metric))
			continue;
		*taken   = route;
		*source  = own->ip;
		is_found = true;
	}
	return 0;
}

/* Thousands of ranks times the addresses would delay a client, so neighbours share their answer. */
static bool
has_examined_neighbour(const struct search *s, const struct hw_ip *peer,
		       const struct hw_route *taken)
{
	size_t network_bytes = peer->family == AF_INET ? 3 : 8;

	vec_foreach (&s->examined, other)
		if (other->ip.family == peer->family &&
		    memcmp(other->ip.bytes, peer->bytes, network_bytes) == 0 &&
		    hw_route_is_same(&other->taken, taken))
			return true;
	return false;
}

static int
examine_peer(struct search *s, const struct hw_ip *peer, struct hw_link_indexes *links)
{
	const struct hw_link_indexes *best;
	struct hw_route               taken;
	struct hw_ip                  source;
	int r = hw_route_lookup(s->netlink, &(struct hw_route_query){.to = peer}, &taken);

	if (r < 0 || has_examined_neighbour(s, peer, &taken))
		return r;
	if (vec_push(&s->examined, ((struct examined_peer){*peer, taken})) < 0)
		return -ENOMEM;
	s->direct.v.n = s->routed.v.n = 0;
	r                             = hw_route_source(s->netlink, peer, &source);
	if (r == 0 && has_lost_carrier(s, &taken))
		r = find_next_route(s, peer, &taken, &source);
	vec_foreach (&s->addresses, own)
		if (r == 0 && can_send_to(own, peer))
			r = examine_address(s, peer, own, &taken, &source);
	best = s->direct.v.n > 0 ? &s->direct : &s->routed;
	vec_foreach (&best->v, index)
		r = r ?: add_link(links, *index);
	return r;
}

static void
search_fini(struct search *s)
{
	if (s->netlink != NULL)
		(void)mnl_socket_close(s->netlink);
	vec_fini(&s->addresses);
	vec_fini(&s->examined);
	vec_fini(&s->direct.v);
	vec_fini(&s->routed.v);
}

int
hw_routes_find_links(const struct hw_ips *peers, struct hw_link_indexes *links)
{
	_cleanup_(search_fini) struct search s = {
	    .netlink = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC | SOCK_NONBLOCK)};
	int r = s.netlink == NULL ? -errno : read_addresses(&s);

	vec_foreach (&peers->v, peer)
		r = r ?: examine_peer(&s, peer, links);
	return r;
}
