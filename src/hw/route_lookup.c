/* Sends RTM_GETROUTE and decodes its answer. The kernel answers within the call, so nothing waits. */
#include "hw/route_lookup_private.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <string.h>

#define MESSAGE_BYTES 8192 /* the kernel's limit for one route */

struct answer {
	struct hw_route route;
	struct hw_ip    source;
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

static int
note_gateway(const struct nlattr *a, void *arg)
{
	struct hw_route *route = arg;

	route->has_gateway |=
	    mnl_attr_get_type(a) == RTA_GATEWAY || mnl_attr_get_type(a) == RTA_VIA;
	return MNL_CB_OK;
}

static void
add_link(struct hw_route *route, int index)
{
	if (route->n_links < HW_ROUTE_MAX_LINKS)
		route->links[route->n_links++] = index;
}

static void
add_next_hops(struct hw_route *route, const struct rtnexthop *hop, int left)
{
	for (; left >= (int)sizeof(*hop) && RTNH_OK(hop, left); hop = RTNH_NEXT(hop)) {
		(void)mnl_attr_parse_payload(RTNH_DATA(hop), hop->rtnh_len - sizeof(*hop),
					     note_gateway, route);
		add_link(route, hop->rtnh_ifindex);
		left -= RTNH_ALIGN(hop->rtnh_len);
	}
}

static int
read_attribute(const struct nlattr *a, void *arg)
{
	struct answer *answer = arg;
	uint16_t       type = mnl_attr_get_type(a), size = mnl_attr_get_payload_len(a);

	if (type == RTA_TABLE)
		answer->route.table = mnl_attr_get_u32(a);
	if (type == RTA_PRIORITY)
		answer->route.metric = mnl_attr_get_u32(a);
	if (type == RTA_OIF)
		add_link(&answer->route, (int)mnl_attr_get_u32(a));
	if (type == RTA_MULTIPATH)
		add_next_hops(&answer->route, mnl_attr_get_payload(a), size);
	if (type == RTA_PREFSRC && size <= sizeof(answer->source.bytes)) {
		answer->source.family = size == sizeof(struct in_addr) ? AF_INET : AF_INET6;
		memcpy(answer->source.bytes, mnl_attr_get_payload(a), size);
	}
	return note_gateway(a, &answer->route);
}

static int
read_route(const struct nlmsghdr *header, void *arg)
{
	const struct rtmsg *m      = mnl_nlmsg_get_payload(header);
	struct answer      *answer = arg;

	if (m->rtm_type != RTN_UNICAST && m->rtm_type != RTN_LOCAL)
		return MNL_CB_OK;
	answer->route.prefix_bits = m->rtm_dst_len;
	answer->route.is_local    = m->rtm_type == RTN_LOCAL;
	return mnl_attr_parse(header, sizeof(*m), read_attribute, answer);
}

static int
ask(struct mnl_socket *s, const struct hw_route_query *query, unsigned flags, struct answer *answer)
{
	_Alignas(struct nlmsghdr) char buf[MESSAGE_BYTES];
	struct nlmsghdr               *header = mnl_nlmsg_put_header(buf);
	struct rtmsg                  *m      = mnl_nlmsg_put_extra_header(header, sizeof(*m));
	size_t                         size   = hw_ip_size(query->to);
	ssize_t                        n;

	header->nlmsg_type  = RTM_GETROUTE;
	header->nlmsg_flags = NLM_F_REQUEST;
	*m                  = (struct rtmsg){.rtm_family  = query->to->family,
					     .rtm_dst_len = (uint8_t)(size * 8),
					     .rtm_flags   = flags};
	if (query->to->family == AF_INET) /* otherwise it calls every table "main" */
		m->rtm_flags |= RTM_F_LOOKUP_TABLE;
	mnl_attr_put(header, RTA_DST, size, query->to->bytes);
	if (query->from != NULL) {
		m->rtm_src_len = m->rtm_dst_len;
		mnl_attr_put(header, RTA_SRC, size, query->from->bytes);
	}
	if (query->index != 0)
		mnl_attr_put_u32(header, RTA_OIF, (uint32_t)query->index);
	n = mnl_socket_sendto(s, header, header->nlmsg_len);
	if (n >= 0)
		n = mnl_socket_recvfrom(s, buf, sizeof(buf));
	if (n < 0)
		return -errno;
	/* Each kind of route that rejects packets has an errno of its own, so every refusal means "no route". */
	(void)mnl_cb_run(buf, (size_t)n, 0, 0, read_route, answer);
	return 0;
}

int
hw_route_lookup(struct mnl_socket *s, const struct hw_route_query *query, struct hw_route *ret)
{
	struct answer answer = {0};
	int           r      = ask(s, query, RTM_F_FIB_MATCH, &answer);

	*ret = answer.route;
	return r;
}

int
hw_route_source(struct mnl_socket *s, const struct hw_ip *to, struct hw_ip *ret)
{
	struct answer answer = {0};
	int           r      = ask(s, &(struct hw_route_query){.to = to}, 0, &answer);

	*ret = answer.source;
	return r;
}
