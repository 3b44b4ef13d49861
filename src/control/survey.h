/* Asks servers, and the replicas that they name, for their state. */
#pragma once

#include "control/client.h"
#include "control/diagnosis.h"
#include "health/health.pb-c.h"

struct ctl_survey_opts {
	const char *first; /* becomes hosts[0]; may be NULL */
	/* Start with `first` alone, and ask no further if it has a leader. */
	bool        only_if_leaderless;
	const bool *stop; /* abandons the survey when it turns true; may be NULL */
};

/* Runs the client's loop, so it must not be called from a callback. Empty without memory. */
void ctl_survey_run(struct ctl_client *c, const struct ctl_survey_opts *opts,
		    struct ctl_survey *ret);
void ctl_survey_fini(struct ctl_survey *s);

/* Why an engine will not become ready without an administrator; NULL if it is or may. Borrowed. */
const char *ctl_engine_down_cause(const Health__Engine *engine);
