/*
 * The actions that an error advises, for programs. docs/health.md lists their names.
 *
 * The result has one line for each action: its name, hosts, ranks and pool, separated by tabs. The
 * actions are alternatives, the harmless one first. An empty target does not restrict the action, and
 * "?" stands for one that only the error's text names. The result is "" if nothing is advised.
 */
#pragma once

#include <daos_control/control.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The error must come from this library, or be a copy of one. The result points into it. */
const char *daosctl_error_advice(const struct daosctl_error *e);
/* The same for an entry of a response. The host "localhost" stands for the hosts of the entry. */
const char *daosctl_host_error_advice(const struct daosctl_host_error *e);

#ifdef __cplusplus
}
#endif
