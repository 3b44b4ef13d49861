/* The pause before another try, for an operation that nobody can cancel. */
#pragma once

#include "transport/client.h"

/*
 * Runs fn once after delay_ms, or earlier if the program fails its requests (unowned.h). fn must not
 * pause again without end. Returns 0 or -ENOMEM.
 */
int ctl_delay(struct ctl_client *c, uint64_t delay_ms, loop_fn fn, void *arg);
