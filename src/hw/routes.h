/* Which interfaces lead to some addresses, judged from the kernel's routes. Nothing is sent to them. */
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

/* A route with several next hops has an entry for each. */
struct hw_route {
	uint32_t     table;
	struct hw_ip destination;
	uint8_t      prefix_bits;
	bool         is_local; /* the destination is an address of the interface */
	int          index;    /* of the interface; 0 if the route rejects its packets */
	struct hw_ip source;   /* preferred; family 0 for none */
};

struct hw_routes {
	VEC(struct hw_route) v;
};

/* The routes of all tables. 0 or a negative errno. */
int  hw_routes_read(struct hw_routes *ret);
void hw_routes_fini(struct hw_routes *routes);

struct hw_link_indexes {
	VEC(int) v;
};

/*
 * Adds the interfaces that lead to any of the peers: in each table, those of the most specific routes,
 * whatever their metrics, and those that have these routes' source addresses. An interface that has
 * only link-local addresses leads only to such peers. 0 or -ENOMEM.
 */
int  hw_routes_find_links(const struct hw_routes *routes, const struct hw_ips *peers,
			  struct hw_link_indexes *links);
bool hw_link_indexes_has(const struct hw_link_indexes *links, int index);
