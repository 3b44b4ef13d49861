/* The advice for a server that lacks a request. Private to this module. */
#pragma once

#include "common/marks.h"

/* A refusal does not tell upstream's server from an older release of this one. */
#define CTL_UNSUPPORTED_ADVICE                                                                     \
	"if the servers are upstream's, move to this project's (docs/migration.md); otherwise "    \
	"upgrade all servers"
#define CTL_FIX_UNSUPPORTED MARK_FIX CTL_UNSUPPORTED_ADVICE
