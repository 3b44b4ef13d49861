/* The steps of a sequence, as README.md lists them. */
#pragma once

#include <stdbool.h>

/* Returns false for an event that the engine refuses, that changes nothing, or that exceeds the redundancy. */
bool take_step(const char *step);
/* Lets the pool come to rest, rebuilds what was postponed, and returns the faults. */
unsigned conclude(void);
