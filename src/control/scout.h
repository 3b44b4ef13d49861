/* Searches the whole host list for a server that runs, when the first few hosts do not answer. */
#pragma once

#include "control/client.h"

struct ctl_scout;

/* Runs once, and the scout is gone afterwards. host is borrowed; NULL: no server answered. */
typedef void (*ctl_scout_cb)(const char *host, void *arg);

/* Only connects to the client's hosts, so it needs no permission and causes no work there. */
int ctl_scout_start(struct ctl_client *c, ctl_scout_cb cb, void *arg, struct ctl_scout **ret);
/* Ends it without the callback. NULL is allowed; returns NULL. */
struct ctl_scout *ctl_scout_cancel(struct ctl_scout *s);
