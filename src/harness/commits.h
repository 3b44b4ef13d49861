/*
 * Whether a site has decided how upstream's engine commits. By default the engine commits in batches,
 * and a restart can then lose updates. Any value of the variable counts as a decision.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

struct cfg_engine;

bool har_commits_are_configured(const struct cfg_engine *engine);
/* By the environment of the process, which a wrapper script can change; else by its configuration. */
bool har_commits_are_chosen(pid_t pid, const struct cfg_engine *engine);
