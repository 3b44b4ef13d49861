/* One question to the kernel's routing, as `ip route get` asks it. */
#pragma once

#include <stddef.h>

#include "hw/routes.h"

#define HW_ROUTE_MAX_LINKS 64 /* next hops beyond these are left out */

struct mnl_socket;

struct hw_route_query {
	const struct hw_ip *to;
	const struct hw_ip *from;  /* NULL: any address */
	int                 index; /* of the interface to leave by; 0: any */
};

/* An entry of a routing table. All is zero if there is none, or if it rejects its packets. */
struct hw_route {
	uint32_t table, metric;
	uint8_t  prefix_bits;
	bool     is_local; /* the destination is an address of this host */
	bool     has_gateway;
	size_t   n_links;
	int      links[HW_ROUTE_MAX_LINKS]; /* the interfaces of its next hops */
};

size_t hw_ip_size(const struct hw_ip *ip);
bool   hw_route_has_link(const struct hw_route *route, int index);
bool   hw_route_is_same(const struct hw_route *a, const struct hw_route *b);

/* The route that such a packet would take. 0 or a negative errno. */
int hw_route_lookup(struct mnl_socket *s, const struct hw_route_query *query, struct hw_route *ret);
/* The address from which the kernel sends there; all zero without a route. 0 or a negative errno. */
int hw_route_source(struct mnl_socket *s, const struct hw_ip *to, struct hw_ip *ret);
