/* Whether an interface has an address yet, and when that may have changed. */
#pragma once

#include <netinet/in.h>
#include <stdbool.h>

/* In ascending order of usefulness. A reexec hands these numbers over. */
enum hw_address {
	HW_ADDRESS_NONE, /* link-local and tentative IPv6 addresses do not count */
	HW_ADDRESS_IPV6,
	HW_ADDRESS_IPV4,
};

/* The best address that the interface or alias has now. 0 or a negative errno. */
int hw_address_read(const char *name, enum hw_address *ret);
/* True if a socket cannot be bound to the address, because this host does not have it yet. */
bool hw_address_is_absent(const struct sockaddr *address);

/* A descriptor that becomes readable when an address of this host changes, or a negative errno. */
int hw_address_watch_open(void);
/* Discards the pending notifications. */
void hw_address_watch_drain(int fd);
