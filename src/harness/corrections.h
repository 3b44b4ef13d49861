/* Whether an engine would get the library of src/corrections, for callers without an engine. */
#pragma once

#include "common/engine_program.h"
#include "common/fault.h"

/* Behind a script, only the library can tell which engine runs. */
bool har_corrections_may_apply(const struct engine_program *program);
/* The library for this host's engines; the caller frees it. -ENOENT or -EINVAL, with a fault. */
int har_corrections_find_library(char **ret, struct fault *f);
