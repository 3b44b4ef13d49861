/* `daos_agent support collect-log`: logs and facts of a client host. Blocking. */
#pragma once

#include "support/support.h"

/*
 * Collects into the folder of the options and shows its progress on standard output. A step that
 * fails is logged, and ends the collection only with stop_on_error. `log_file` may be NULL.
 */
int sup_collect_agent(const struct sup_options *o, const char *config_file, const char *log_file,
		      struct fault *f);
