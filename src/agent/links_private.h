/* The state of this host's network interfaces, and notice of its changes. */
#pragma once

#include <net/if.h>

#include "common/vec.h"
#include "loop/loop.h"

/* In ascending order of usefulness. */
enum agent_link_state {
	AGENT_LINK_ABSENT,
	AGENT_LINK_NO_ADDRESS,
	AGENT_LINK_DOWN, /* has an address, but is set down or has no carrier */
	AGENT_LINK_UP,
};

struct agent_link {
	char     name[IFNAMSIZ];
	int      index;       /* the kernel's; 0 for an alias, or without a hardware address */
	int      route_index; /* the same, but also known in those cases */
	uint32_t type;        /* ARP hardware type; 0 if the index is */
	enum agent_link_state state;
};

struct agent_links {
	VEC(struct agent_link) v;
};

/* Asks the kernel. 0 or a negative errno. */
int                      agent_links_read(struct agent_links *ret);
void                     agent_links_fini(struct agent_links *links);
const struct agent_link *agent_links_find(const struct agent_links *links, const char *name);

struct agent_link_watch;
typedef void (*agent_link_watch_cb)(void *arg);

/* Calls back whenever a link, an address, a route or a routing rule may have changed. */
int                      agent_link_watch_new(struct loop *loop, agent_link_watch_cb cb, void *arg,
					      struct agent_link_watch **ret);
struct agent_link_watch *agent_link_watch_free(struct agent_link_watch *w);
