/* What the daemon itself needs of resume.c. */
#pragma once

#include <signal.h>

#include "server/daemon/handover.h"
#include "server/daemon/resume.h"

struct srv_resume {
	Handover__State *state;
	char             failure[1024]; /* see srv_resume_failure() */
	bool             after_crash;
};

/* Blocks the signals that the server handles, so that they wait for the next program. */
void srv_resume_block_signals(sigset_t *ret_before);
/* Completes the configuration and the facts of a host whose engines already run. */
int srv_resume_prepare_host(const struct srv_resume *r, struct srv_host *host, struct fault *f);
/* Takes over the engines and opens the database. */
int srv_resume_modules(const struct srv_resume *r, struct srv_modules *m, struct fault *f);
/* The start has succeeded: ends the fallback, closes unclaimed descriptors, unblocks SIGHUP. */
void srv_resume_commit(void);
