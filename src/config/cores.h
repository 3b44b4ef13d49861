/* Predicts the cores that upstream's engine takes on a host. No I/O. */
#pragma once

#include "common/numa_layout.h"
#include "common/str.h"
#include "config/config.h"

/*
 * -ENODEV if the engine would exit for lack of cores. The host's processors are the upper bound if the
 * layout is not known.
 */
int cfg_cores_check(const struct cfg_engine *engine, const struct numa_layout *layout,
		    long n_processors, struct fault *f);
/* Adds a line if the engine would get the cores of another node, and one if an earlier engine has them too. */
void cfg_cores_add_notes(const struct cfg_server *cfg, size_t index,
			 const struct numa_layout *layout, struct strbuf *notes);
