/*
 * The actions that an error or a health report advises, for programs. docs/health.md lists their names.
 *
 * The result has one line for each action: its name, hosts, ranks and pool, separated by tabs. The
 * actions are alternatives, the harmless one first. An empty target does not restrict the action, and
 * "?" stands for one that only the error's text names. The result is "" if nothing is advised.
 */
#pragma once

#include <daos_control/control.h>
#include <daos_control/system_health.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The error must come from this library, or be a copy of one. The result points into it. */
const char *daosctl_error_advice(const struct daosctl_error *e);
/* The same for an entry of a response. The host "localhost" stands for the hosts of the entry. */
const char *daosctl_host_error_advice(const struct daosctl_host_error *e);
/* The same for the fix of report->problems[index]. */
const char *daosctl_health_advice(const struct daosctl_health_report *report, size_t index);

enum daosctl_goal {
	DAOSCTL_GOAL_RUNNING, /* the system with its data */
	DAOSCTL_GOAL_BLANK,   /* a new system; all pools are lost */
};

/*
 * While the management service does not work, a report names the next step towards each goal. Returns
 * its text and sets *ret_advice, or returns NULL if the report has none.
 */
const char *daosctl_health_next_step(const struct daosctl_health_report *report,
				     enum daosctl_goal goal, const char **ret_advice);

#ifdef __cplusplus
}
#endif
