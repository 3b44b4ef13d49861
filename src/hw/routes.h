/* Which interfaces lead to some addresses, as the kernel answers. Nothing is sent to them. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "common/vec.h"

struct hw_ip {
	uint8_t family; /* AF_INET or AF_INET6 */
	uint8_t bytes[16];
};

struct hw_ips {
	VEC(struct hw_ip) v;
};

/* Of "ofi+tcp://10.0.0.1:31416" or "ofi+tcp://[fd00::1]:31416". False if the URI has no IP address. */
bool hw_ip_of_uri(const char *uri, struct hw_ip *ret);

struct hw_link_indexes {
	VEC(int) v;
};

/*
 * Adds the interfaces that lead to any of the peers. For each peer, those are:
 * - the ones of the route that the kernel takes, or of the next best if that has no carrier, and the
 *   one that has its source address;
 * - each one whose own address or name selects a table that sends by it;
 * - each one with a route that is as specific. Through a gateway, it must also have the same metric,
 *   unless the interface is in the network of the source address.
 * If one of them is in the peer's network, those that need a gateway are left out. An interface that has
 * only link-local addresses leads only to such peers. Peers in one /24 or /64 for which the kernel takes
 * the same route count as one. 0 or a negative errno.
 */
int  hw_routes_find_links(const struct hw_ips *peers, struct hw_link_indexes *links);
bool hw_link_indexes_has(const struct hw_link_indexes *links, int index);
