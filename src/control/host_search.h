/* Searches the whole host list for a server that runs, when the first few hosts do not answer. */
#pragma once

#include "control/client.h"

struct ctl_host_search;

/* Runs once, and the search is gone afterwards. host is borrowed; NULL: no server answered. */
typedef void (*ctl_host_search_cb)(const char *host, void *arg);

/* Only connects to the client's hosts, so it needs no permission and causes no work there. */
int ctl_host_search_start(struct ctl_client *c, ctl_host_search_cb cb, void *arg,
			  struct ctl_host_search **ret);
/* Ends it without the callback. NULL is allowed; returns NULL. */
struct ctl_host_search *ctl_host_search_cancel(struct ctl_host_search *s);
