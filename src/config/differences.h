/* The settings in which two configurations differ, with their values and what applies each. */
#pragma once

#include "common/vec.h"
#include "config/config.h"

/* What a running program needs to use a change. The least disruptive comes first. */
enum cfg_apply {
	CFG_APPLY_NONE,
	CFG_APPLY_RELOAD,
	CFG_APPLY_REEXEC,
	CFG_APPLY_RESTART_ENGINES, /* after a reexec */
	CFG_APPLY_RESTART,         /* of the server or the agent */
	CFG_APPLY_RESTART_SYSTEM,  /* of all servers at once */
	CFG_APPLY_FORMAT,          /* a restart is not enough for formatted storage */
	_CFG_APPLY_MAX
};

struct cfg_difference {
	char          *key;            /* "engines[0].targets" */
	char          *before, *after; /* one line of YAML, without secrets; NULL: not set */
	enum cfg_apply apply;
};

struct cfg_differences {
	VEC(struct cfg_difference) list;
};

struct cfg_agent;

const char *cfg_apply_name(enum cfg_apply apply);

/* From a to b, both as loaded. They append to *d, and return 0 or -ENOMEM. */
int  cfg_server_differences(const struct cfg_server *a, const struct cfg_server *b,
			    struct cfg_differences *d);
int  cfg_control_differences(const struct cfg_control *a, const struct cfg_control *b,
			     struct cfg_differences *d);
int  cfg_agent_differences(const struct cfg_agent *a, const struct cfg_agent *b,
			   struct cfg_differences *d);
void cfg_differences_fini(struct cfg_differences *d);
