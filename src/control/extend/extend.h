/* For dmg: daosctl_system_extend() with progress, and with a wait for the rebuilds. */
#pragma once

#include <daos_control/pool.h>

struct ctl_extend_opts {
	bool     wait;
	uint64_t timeout_ms; /* of the wait; 0: none */
	/* Gets a short description of the progress. May be NULL. */
	void (*on_progress)(const char *text);
};

/* A pool whose rebuild was not seen to end has an error. It keeps its status unless it took the extension back. */
int ctl_system_extend(struct daosctl *c, const struct daosctl_system_extend_req *req,
		      const struct ctl_extend_opts *opts, struct daosctl_extension *ret,
		      struct daosctl_error *e);
