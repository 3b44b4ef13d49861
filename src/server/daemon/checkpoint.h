/*
 * Keeps the crash handler supplied with the state and the descriptors that a reexec would hand over,
 * and the watchdog with beats.
 */
#pragma once

#include "server/daemon/reexec.h"

struct srv_checkpoint;

/* Writes the first checkpoint. The deps are copied. */
int srv_checkpoint_new(const struct srv_reexec_deps *deps, const struct srv_reexec *reexec,
		       struct srv_checkpoint **ret, struct fault *f);
/* Writes one now. Accepts NULL. */
void srv_checkpoint_write(struct srv_checkpoint *c);
/*
 * The shutdown has begun, and no further checkpoint is written. A crash now ends the process, or
 * with `again` starts it anew. Accepts NULL.
 */
void srv_checkpoint_close(struct srv_checkpoint *c, bool again);
/* Call it before the modules are detached. Accepts NULL. */
struct srv_checkpoint *srv_checkpoint_free(struct srv_checkpoint *c);
