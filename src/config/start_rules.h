/* For a server that asks whether it could start again with another configuration. */
#pragma once

#include "config/config.h"

/* cfg_server_validate(), and then what a start would notice only at its later steps. */
int cfg_server_validate_start(struct cfg_server *cfg, struct cfg_problems *problems);
