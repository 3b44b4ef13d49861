/* Which programs register their metrics: telemetry_enabled_procs and telemetry_disabled_procs. */
#pragma once

#include "config/agent.h"

struct agent_process_filter;

/* The key of the pattern that the configuration has, or NULL. */
const char *agent_process_filter_key(const struct cfg_agent *cfg);
/* *ret is NULL without a pattern. -EINVAL with a plain fault for a bad one. */
int agent_process_filter_new(const struct cfg_agent *cfg, struct agent_process_filter **ret,
			     struct fault *f);
struct agent_process_filter *agent_process_filter_free(struct agent_process_filter *filter);
/* A NULL filter admits all. */
bool agent_process_filter_admits(struct agent_process_filter *filter, const char *name);
