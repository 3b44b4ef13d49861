/* Acts on the addresses that this host gets after the server has started. */
#pragma once

#include "server/engines/engines.h"
#include "server/host/host.h"

struct srv_address_watch;

struct srv_address_watch_deps {
	const struct srv_host *host;
	struct srv_engines    *engines;
	loop_fn                start_over; /* the host has turned out to be a replica */
	void                  *arg;
};

/* The first turn of the loop also examines what has changed before this call. */
int                       srv_address_watch_new(const struct srv_address_watch_deps *deps,
						struct srv_address_watch           **ret);
struct srv_address_watch *srv_address_watch_free(struct srv_address_watch *w);
