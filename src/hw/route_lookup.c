/* Sends RTM_GETROUTE and decodes its answer. The kernel answers within the call, so nothing waits. */
#include "hw/route_lookup_private.h"

#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <string.h>

#define ANSWER_BYTES 8192 /* the kernel's limit for one route */

struct request {
	struct nlmsghdr header;
	struct rtmsg    route;
	uint8_t         attributes[3 * RTA_SPACE(sizeof(struct in6_addr))];
};

size_t
hw_ip_size(const struct hw_ip *ip)
{
	return ip->family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr);
}

bool
hw_route_has_link(const struct hw_route *route, int index)
{
	for (size_t i = 0; i < route->n_links; i++)
		if (route->links[i] == index)
			return true;
	return false;
}

bool
hw_route_is_same(const struct hw_route *a, const struct hw_route *b)
{
	return a->table == b->table && a->metric == b->metric && a->prefix_bits == b->prefix_bits &&
	       a->has_gateway == b->has_gateway && a->n_links == b->n_links &&
	       memcmp(a->links, b->links, a->n_links * sizeof(a->links[0])) == 0;
}

/* ---- the question ---- */

static void
add_attribute(struct request *q, unsigned short type, const void *value, size_t size)
{
	const struct rtattr a  = {.rta_len = (unsigned short)RTA_LENGTH(size), .rta_type = type};
	uint8_t            *at = (uint8_t *)q + q->header.nlmsg_len;

	memcpy(at, &a, sizeof(a));
	memcpy(at + RTA_LENGTH(0), value, size);
	q->header.nlmsg_len += RTA_SPACE(size);
}

static int
send_query(int fd, const struct hw_route_query *query, unsigned flags)
{
	size_t         size = hw_ip_size(query->to);
	struct request q    = {.header = {.nlmsg_len   = offsetof(struct request, attributes),
					  .nlmsg_type  = RTM_GETROUTE,
					  .nlmsg_flags = NLM_F_REQUEST},
			       .route  = {.rtm_family  = query->to->family,
					  .rtm_dst_len = (uint8_t)(size * 8),
					  .rtm_flags   = flags}};

	add_attribute(&q, RTA_DST, query->to->bytes, size);
	if (query->from != NULL) {
		q.route.rtm_src_len = q.route.rtm_dst_len;
		add_attribute(&q, RTA_SRC, query->from->bytes, size);
	}
	if (query->index != 0)
		add_attribute(&q, RTA_OIF, &query->index, sizeof(query->index));
	if (query->to->family == AF_INET) /* otherwise it calls every table "main" */
		q.route.rtm_flags |= RTM_F_LOOKUP_TABLE;
	return send(fd, &q, q.header.nlmsg_len, 0) < 0 ? -errno : 0;
}

/* ---- the answer ---- */

static void
copy_value(const struct rtattr *a, void *target, size_t size)
{
	if (RTA_PAYLOAD(a) == size)
		memcpy(target, RTA_DATA(a), size);
}

static void
add_next_hops(struct hw_route *route, const struct rtattr *multipath)
{
	const struct rtnexthop *hop  = RTA_DATA(multipath);
	int                     left = (int)RTA_PAYLOAD(multipath);

	for (; left >= (int)sizeof(*hop) && RTNH_OK(hop, left); hop = RTNH_NEXT(hop)) {
		int rest = hop->rtnh_len - (int)sizeof(*hop);

		for (const struct rtattr *a = RTNH_DATA(hop); RTA_OK(a, rest);
		     a                      = RTA_NEXT(a, rest))
                        route->has_gateway |= a->rta_type == RTA_GATEWAY || a->rta_type == RTA_VIA;
		if (route->n_links < HW_ROUTE_MAX_LINKS)
			route->links[route->n_links++] = hop->rtnh_ifindex;
		left -= RTNH_ALIGN(hop->rtnh_len);
	}
}

static void
decode(const struct nlmsghdr *header, struct hw_route *route, struct hw_ip *source)
{
	const struct rtmsg *m    = NLMSG_DATA(header);
	int                 left = (int)RTM_PAYLOAD(header);

	if (m->rtm_type != RTN_UNICAST && m->rtm_type != RTN_LOCAL)
		return;
	route->prefix_bits = m->rtm_dst_len;
	route->is_local    = m->rtm_type == RTN_LOCAL;
	for (const struct rtattr *a = RTM_RTA(m); RTA_OK(a, left); a = RTA_NEXT(a, left)) {
		if (a->rta_type == RTA_TABLE) {
			copy_value(a, &route->table, sizeof(route->table));
		} else if (a->rta_type == RTA_PRIORITY) {
			copy_value(a, &route->metric, sizeof(route->metric));
		} else if (a->rta_type == RTA_GATEWAY || a->rta_type == RTA_VIA) {
			route->has_gateway = true;
		} else if (a->rta_type == RTA_OIF && route->n_links < HW_ROUTE_MAX_LINKS) {
			copy_value(a, &route->links[route->n_links++], sizeof(route->links[0]));
		} else if (a->rta_type == RTA_MULTIPATH) {
			add_next_hops(route, a);
		} else if (a->rta_type == RTA_PREFSRC) {
			source->family = m->rtm_family;
			copy_value(a, source->bytes, hw_ip_size(source));
		}
	}
}

/* Each kind of route that rejects packets has an errno of its own, so every refusal means "no route". */
static int
ask(int fd, const struct hw_route_query *query, unsigned flags, struct hw_route *route,
    struct hw_ip *source)
{
	union {
		struct nlmsghdr header;
		uint8_t         bytes[ANSWER_BYTES];
	} answer;
	ssize_t size;
	int     r = send_query(fd, query, flags);

	if (r < 0)
		return r;
	size = recv(fd, &answer, sizeof(answer), MSG_TRUNC | MSG_DONTWAIT);
	if (size < 0)
		return -errno;
	if (size > ANSWER_BYTES || !NLMSG_OK(&answer.header, size))
		return -EMSGSIZE;
	*route  = (struct hw_route){0};
	*source = (struct hw_ip){0};
	if (answer.header.nlmsg_type == RTM_NEWROUTE &&
	    answer.header.nlmsg_len >= NLMSG_SPACE(sizeof(struct rtmsg)))
		decode(&answer.header, route, source);
	return 0;
}

int
hw_route_socket(void)
{
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

	return fd < 0 ? -errno : fd;
}

int
hw_route_lookup(int fd, const struct hw_route_query *query, struct hw_route *ret)
{
	return ask(fd, query, RTM_F_FIB_MATCH, ret, &(struct hw_ip){0});
}

int
hw_route_source(int fd, const struct hw_ip *to, struct hw_ip *ret)
{
	return ask(fd, &(struct hw_route_query){.to = to}, 0, &(struct hw_route){0}, ret);
}
