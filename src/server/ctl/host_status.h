/* The state of this host's engines and database, for other modules. */
#pragma once

#include "health/health.pb-c.h"

struct srv_ctl;

typedef void (*srv_host_status_fn)(const Health__HostStatusResp *status, void *arg);

/* Calls fn before it returns. The status is valid during the call. */
void srv_ctl_describe_host(struct srv_ctl *s, srv_host_status_fn fn, void *arg);
