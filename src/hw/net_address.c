/* The notifications of netlink are never parsed: a caller reads the addresses again. */
#include "hw/net_address.h"

#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "common/str.h"

bool
hw_address_is_absent(const struct sockaddr *address)
{
	_cleanup_(closep) int fd   = socket(address->sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	socklen_t             size = address->sa_family == AF_INET ? sizeof(struct sockaddr_in)
								   : sizeof(struct sockaddr_in6);

	return fd >= 0 && bind(fd, address, size) != 0 && errno == EADDRNOTAVAIL;
}

static enum hw_address
classify(const struct sockaddr *address)
{
	struct sockaddr_in6 in6;

	if (address->sa_family != AF_INET6)
		return address->sa_family == AF_INET ? HW_ADDRESS_IPV4 : HW_ADDRESS_NONE;
	memcpy(&in6, address, sizeof(in6));
	if (IN6_IS_ADDR_LINKLOCAL(&in6.sin6_addr) || hw_address_is_absent(address))
		return HW_ADDRESS_NONE;
	return HW_ADDRESS_IPV6;
}

/* eth0 has the addresses of eth0:1 too. */
static bool
is_label_of(const char *label, const char *name)
{
	return str_eq(label, name) || (str_starts(label, name) && label[strlen(name)] == ':');
}

int
hw_address_read(const char *name, enum hw_address *ret)
{
	struct ifaddrs *list;

	if (getifaddrs(&list) != 0)
		return -errno;
	*ret = HW_ADDRESS_NONE;
	for (const struct ifaddrs *a = list; a != NULL; a = a->ifa_next) {
		enum hw_address kind;

		if (a->ifa_addr == NULL || !is_label_of(a->ifa_name, name))
			continue;
		kind = classify(a->ifa_addr);
		*ret = MAX(*ret, kind);
	}
	freeifaddrs(list);
	return 0;
}

int
hw_address_watch_open(void)
{
	_cleanup_(closep) int fd =
	    socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
	struct sockaddr_nl groups = {.nl_family = AF_NETLINK,
				     .nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};

	if (fd < 0 || bind(fd, (struct sockaddr *)&groups, sizeof(groups)) != 0)
		return -errno;
	return TAKE_FD(fd);
}

void
hw_address_watch_drain(int fd)
{
	char byte;

	while (recv(fd, &byte, 1, 0) >= 0 || errno == ENOBUFS)
		continue;
}
