/*
 * One getifaddrs() gives the state of all interfaces. Netlink only says when to read it again, so a
 * notification that is lost in an overrun costs nothing.
 */
#include "agent/links_private.h"

#include <assert.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "hw/net_address.h"

struct agent_link_watch {
	int                 fd;
	struct loop_fd     *changes;
	agent_link_watch_cb cb;
	void               *arg;
};

/* What one address says about its interface. */
static enum agent_link_state
state_of(const struct ifaddrs *a)
{
	struct sockaddr_in6 in6;

	if (a->ifa_addr->sa_family == AF_INET6) {
		memcpy(&in6, a->ifa_addr, sizeof(in6));
		/* Every interface that is up has such an address, also the bond below a VLAN. */
		if (IN6_IS_ADDR_LINKLOCAL(&in6.sin6_addr))
			return AGENT_LINK_NO_ADDRESS;
		if (hw_address_is_absent(a->ifa_addr)) /* it is still tentative */
			return AGENT_LINK_DOWN;
	} else if (a->ifa_addr->sa_family != AF_INET) {
		return AGENT_LINK_NO_ADDRESS;
	}
	return (a->ifa_flags & IFF_RUNNING) != 0 ? AGENT_LINK_UP : AGENT_LINK_DOWN;
}

static size_t
position(const struct agent_links *links, const char *name)
{
	size_t i = 0;

	while (i < links->v.n && !str_eq(links->v.v[i].name, name))
		i++;
	return i;
}

static int
add_entry(struct agent_links *links, const struct ifaddrs *a)
{
	size_t                i = position(links, a->ifa_name);
	struct agent_link    *link;
	enum agent_link_state state;
	struct sockaddr_ll    hardware;

	if (i == links->v.n) {
		struct agent_link first = {.state = AGENT_LINK_NO_ADDRESS};

		(void)snprintf(first.name, sizeof(first.name), "%s", a->ifa_name);
		if (vec_push(&links->v, first) < 0)
			return -ENOMEM;
	}
	if (a->ifa_addr == NULL)
		return 0;
	assert(links->v.v != NULL);
	link  = &links->v.v[i];
	state = state_of(a);
	if (state > link->state)
		link->state = state;
	if (a->ifa_addr->sa_family == AF_PACKET) {
		memcpy(&hardware, a->ifa_addr, sizeof(hardware));
		link->index = hardware.sll_ifindex;
		link->type  = hardware.sll_hatype;
	}
	return 0;
}

int
agent_links_read(struct agent_links *ret)
{
	struct agent_links links = {0};
	struct ifaddrs    *list;
	int                r = 0;

	if (getifaddrs(&list) != 0)
		return errno > 0 ? -errno : -EIO;
	for (const struct ifaddrs *a = list; r == 0 && a != NULL; a = a->ifa_next)
		r = add_entry(&links, a);
	freeifaddrs(list);
	vec_foreach (&links.v, link)
		link->route_index = link->index ?: (int)if_nametoindex(link->name);
	if (r < 0)
		agent_links_fini(&links);
	else
		*ret = links;
	return r;
}

void
agent_links_fini(struct agent_links *links)
{
	vec_fini(&links->v);
}

const struct agent_link *
agent_links_find(const struct agent_links *links, const char *name)
{
	size_t i = position(links, name);

	return i < links->v.n ? &links->v.v[i] : NULL;
}

static void
on_change(struct loop_fd *changes, int fd, int events, int error, void *arg)
{
	const struct agent_link_watch *w = arg;

	hw_address_watch_drain(fd);
	if (error != 0) /* an overrun of the socket has stopped the watch */
		(void)loop_fd_want(changes, LOOP_READABLE);
	w->cb(w->arg);
}

static int
join_groups(int fd)
{
	static const int groups[] = {RTNLGRP_LINK, RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV6_ROUTE,
				     RTNLGRP_IPV4_RULE, RTNLGRP_IPV6_RULE};

	for (size_t i = 0; i < ARRAY_SIZE(groups); i++)
		if (setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &groups[i],
			       sizeof(groups[i])) != 0)
			return -errno;
	return 0;
}

int
agent_link_watch_new(struct loop *loop, agent_link_watch_cb cb, void *arg,
		     struct agent_link_watch **ret)
{
	struct agent_link_watch *w = calloc(1, sizeof(*w));
	int                      r;

	if (w == NULL)
		return -ENOMEM;
	*w = (struct agent_link_watch){.fd = hw_address_watch_open(), .cb = cb, .arg = arg};
	r  = w->fd < 0 ? w->fd : join_groups(w->fd);
	if (r == 0)
		r = loop_fd_new(loop, w->fd, on_change, w, &w->changes);
	if (r == 0)
		r = loop_fd_want(w->changes, LOOP_READABLE);
	if (r < 0)
		(void)agent_link_watch_free(w);
	else
		*ret = w;
	return r;
}

struct agent_link_watch *
agent_link_watch_free(struct agent_link_watch *w)
{
	if (w == NULL)
		return NULL;
	(void)loop_fd_free(w->changes);
	closep(&w->fd);
	free(w);
	return NULL;
}
