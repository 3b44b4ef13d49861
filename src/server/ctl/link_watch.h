/*
 * Whether the PCIe links of drives became slower or narrower, or came back: each is held against what was seen of it
 * last. A link that is as good as it can be when first seen is no news.
 */
#pragma once

#include "common/vec.h"
#include "hw/hw.h"
#include "server/events/event.h"

struct srv_link_seen {
	char               pci_addr[24];
	struct hw_pci_link link;
};

struct srv_links {
	VEC(struct srv_link_seen) seen;
};

/* The event borrows its text for the call. */
typedef void (*srv_link_cb)(struct srv_event *e, void *arg);

/* Remembers how a drive's link is now; cb tells of a change of its speed, then of its width. */
void srv_links_see(struct srv_links *l, const char *pci_addr, const struct hw_pci_link *now,
		   srv_link_cb cb, void *arg);
void srv_links_fini(struct srv_links *l);
