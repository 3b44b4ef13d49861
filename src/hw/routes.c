/*
 * Reads the routes with one netlink dump. The kernel's own lookup would name only one interface, but
 * hosts with several ports have equal routes, or a table for each port. Rules are not read: each table
 * is taken to serve its interfaces.
 */
#include "hw/routes.h"

#include <arpa/inet.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "common/str.h"

#define DUMP_BYTES 32768 /* the most that the kernel puts into one datagram */

/* ---- addresses ---- */

static size_t
ip_size(uint8_t family)
{
	return family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr);
}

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
covers(const struct hw_route *route, const struct hw_ip *ip)
{
	const uint8_t *own   = route->destination.bytes;
	size_t         whole = route->prefix_bits / 8U;
	unsigned       rest  = route->prefix_bits % 8U;

	return route->destination.family == ip->family && memcmp(own, ip->bytes, whole) == 0 &&
	       (rest == 0 || (own[whole] ^ ip->bytes[whole]) >> (8 - rest) == 0);
}

/* ---- reading ---- */

static void
copy_value(const struct rtattr *a, void *target, size_t size)
{
	if (RTA_PAYLOAD(a) == size)
		memcpy(target, RTA_DATA(a), size);
}

static int
add_next_hops(struct hw_routes *routes, struct hw_route route, const struct rtattr *multipath)
{
	const struct rtnexthop *hop  = RTA_DATA(multipath);
	int                     left = (int)RTA_PAYLOAD(multipath);

	for (; left >= (int)sizeof(*hop) && RTNH_OK(hop, left); hop = RTNH_NEXT(hop)) {
		route.index = hop->rtnh_ifindex;
		left -= RTNH_ALIGN(hop->rtnh_len);
		if (vec_push(&routes->v, route) < 0)
			return -ENOMEM;
	}
	return 0;
}

static int
add_route(struct hw_routes *routes, const struct nlmsghdr *header)
{
	const struct rtmsg  *m         = NLMSG_DATA(header);
	const struct rtattr *multipath = NULL;
	int                  left      = (int)RTM_PAYLOAD(header);
	size_t               size      = ip_size(m->rtm_family);
	struct hw_route      route     = {.table              = m->rtm_table,
					  .destination.family = m->rtm_family,
					  .prefix_bits        = m->rtm_dst_len,
					  .is_local           = m->rtm_type == RTN_LOCAL};

	if ((m->rtm_family != AF_INET && m->rtm_family != AF_INET6) || m->rtm_dst_len > size * 8 ||
	    (m->rtm_flags & RTM_F_CLONED) != 0)
		return 0;
	for (const struct rtattr *a = RTM_RTA(m); RTA_OK(a, left); a = RTA_NEXT(a, left)) {
		if (a->rta_type == RTA_TABLE) {
			copy_value(a, &route.table, sizeof(route.table));
		} else if (a->rta_type == RTA_DST) {
			copy_value(a, route.destination.bytes, size);
		} else if (a->rta_type == RTA_OIF) {
			copy_value(a, &route.index, sizeof(route.index));
		} else if (a->rta_type == RTA_MULTIPATH) {
			multipath = a;
		} else if (a->rta_type == RTA_PREFSRC) {
			route.source.family = m->rtm_family;
			copy_value(a, route.source.bytes, size);
		}
	}
	if (m->rtm_type != RTN_UNICAST && !route.is_local)
		route.index = 0;
	return multipath != NULL ? add_next_hops(routes, route, multipath)
				 : vec_push(&routes->v, route);
}

/* Returns 1 if more datagrams follow. */
static int
read_datagram(int fd, struct nlmsghdr *buffer, struct hw_routes *routes)
{
	ssize_t left = recv(fd, buffer, DUMP_BYTES, MSG_TRUNC);
	int     r    = 0;

	if (left < 0)
		return errno == EINTR ? 1 : -errno;
	if (left == 0 || left > DUMP_BYTES)
		return -EMSGSIZE;
	for (struct nlmsghdr *h = buffer; r == 0 && NLMSG_OK(h, left); h = NLMSG_NEXT(h, left)) {
		if (h->nlmsg_type == NLMSG_DONE)
			return 0;
		if (h->nlmsg_type == NLMSG_ERROR)
			return -EIO;
		if (h->nlmsg_type == RTM_NEWROUTE &&
		    h->nlmsg_len >= NLMSG_SPACE(sizeof(struct rtmsg)))
			r = add_route(routes, h);
	}
	return r ?: 1;
}

int
hw_routes_read(struct hw_routes *ret)
{
	const struct {
		struct nlmsghdr header;
		struct rtmsg    all_families;
	} request                                = {.header = {.nlmsg_len   = sizeof(request),
							       .nlmsg_type  = RTM_GETROUTE,
							       .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP}};
	_cleanup_(freep) struct nlmsghdr *buffer = malloc(DUMP_BYTES);
	_cleanup_(closep) int fd     = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	struct hw_routes      routes = {0};
	int                   r      = 1;

	if (fd < 0 || send(fd, &request, sizeof(request), 0) < 0)
		return -errno;
	if (buffer == NULL)
		return -ENOMEM;
	while (r > 0)
		r = read_datagram(fd, buffer, &routes);
	if (r < 0)
		hw_routes_fini(&routes);
	else
		*ret = routes;
	return r;
}

void
hw_routes_fini(struct hw_routes *routes)
{
	vec_fini(&routes->v);
}

/* ---- judging ---- */

bool
hw_link_indexes_has(const struct hw_link_indexes *links, int index)
{
	vec_foreach (&links->v, known)
		if (*known == index)
			return true;
	return false;
}

/* Such an interface can have a default route, but no router forwards its packets. */
static bool
has_only_link_local(const struct hw_routes *routes, int index, uint8_t family)
{
	bool has_any = false;

	vec_foreach (&routes->v, route) {
		if (!route->is_local || route->index != index ||
		    route->destination.family != family)
			continue;
		if (!is_link_local(&route->destination))
			return false;
		has_any = true;
	}
	return has_any;
}

static int
add_link(const struct hw_routes *routes, const struct hw_ip *peer, int index,
	 struct hw_link_indexes *links)
{
	if (index == 0 || hw_link_indexes_has(links, index) ||
	    (!is_link_local(peer) && has_only_link_local(routes, index, peer->family)))
		return 0;
	return vec_push(&links->v, index);
}

/* A host that takes part in routing has its address on another interface than its routes. */
static int
add_links_of(const struct hw_routes *routes, const struct hw_route *route, const struct hw_ip *peer,
	     struct hw_link_indexes *links)
{
	int r = add_link(routes, peer, route->index, links);

	for (size_t i = 0; r == 0 && route->source.family != 0 && i < routes->v.n; i++)
		if (routes->v.v[i].is_local && covers(&routes->v.v[i], &route->source))
			r = add_link(routes, peer, routes->v.v[i].index, links);
	return r;
}

static bool
is_most_specific(const struct hw_routes *matches, const struct hw_route *route)
{
	vec_foreach (&matches->v, other)
		if (other->table == route->table && other->prefix_bits > route->prefix_bits)
			return false;
	return true;
}

int
hw_routes_find_links(const struct hw_routes *routes, const struct hw_ips *peers,
		     struct hw_link_indexes *links)
{
	_cleanup_(hw_routes_fini) struct hw_routes matches = {0};

	vec_foreach (&peers->v, peer) {
		matches.v.n = 0;
		vec_foreach (&routes->v, route)
			if (covers(route, peer) && vec_push(&matches.v, *route) < 0)
				return -ENOMEM;
		vec_foreach (&matches.v, route)
			if (is_most_specific(&matches, route) &&
			    add_links_of(routes, route, peer, links) < 0)
				return -ENOMEM;
	}
	return 0;
}
