/* The names of the configured host list, for common/host_names.h. */
#pragma once

#include <stddef.h>

struct daosctl;
struct hostset;

/*
 * Enables host names for this process. When a text first needs one, the names of the host list are
 * looked up for a fraction of a second; a host whose lookup is late keeps its address. The context
 * must outlive the last such text.
 */
void ctl_use_host_names(struct daosctl *c);

/* Adds each `ip:port` that these `host:port` resolve to; none if a lookup takes seconds. */
int ctl_add_host_addresses(const char *const *hosts, size_t n, struct hostset *out);
