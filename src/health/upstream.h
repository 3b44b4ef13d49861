/*
 * Systems that run upstream's server. It reports no facts about its host, and lacks the commands
 * that this project has added. Release 0.1.0 reports none either, and is treated the same.
 */
#pragma once

#include <stdbool.h>

#include "common/advice.h"
#include "health/facts.pb-c.h"

struct health_run;

/* The condition of a yes that rests on facts which such a server does not report. */
#define HEALTH_STOP_UNCHECKED "STOP_UNCHECKED"

#define HEALTH_FOLLOW_MIGRATION "follow docs/migration.md, or for release 0.1.0 docs/upgrade.md"
#define HEALTH_FOLLOW_FROM_2_6  "follow docs/from-2.6.md"

#define HEALTH_FOLLOW_STOP "follow \"Stop ranks without an exclusion\" in docs/trial.md"

/* A part of a step, and what replaces it. The rest of the step keeps its conditions and warnings. */
struct health_equivalent {
	const char        *ours, *upstream;
	enum advice_action action; /* ADVICE_NONE: that of the step stays */
};

/* Whether the management service runs such a server, as far as any server has answered. */
bool health_service_is_upstream(const struct health_run *run);
/* Whether any host does. */
bool health_has_upstream_host(const struct health_run *run);
/* The release of a host's server, if it is this project's and too old to work with; else NULL. */
const char *health_outdated_release(const Health__Host *host);
/* A host whose server runs, but refuses our version of DAOS; or NULL. */
const Health__Host *health_find_incompatible(const struct health_run *run);
/* Leaves only steps that work with the system's servers. Call it after the last change of a step. */
void health_adapt_advice(struct health_run *run);
/* Adds a condition for each thing that the stop depends on, and that the servers do not report. */
void health_warn_of_unreported(struct health_run *run, const bool *stop);
