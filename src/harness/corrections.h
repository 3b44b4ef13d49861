/* Finds the library of src/corrections, for callers without an engine. */
#pragma once

#include "common/fault.h"

/* The library for this host's engines; the caller frees it. -ENOENT or -EINVAL, with a fault. */
int har_corrections_find_library(char **ret, struct fault *f);
