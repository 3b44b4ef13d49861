/* What `config check` says about the faults of upstream's engine. */
#pragma once

#include "config/config.h"

/* Adds notices for an ignored result file, an uncorrected engine and batched commits. 0 or -ENOMEM. */
int ds_check_engine_faults(const struct cfg_server *cfg, struct cfg_problems *problems);
