/* The part of a takeover's preview that says how the system will behave differently. */
#pragma once

#include "common/str.h"
#include "config/config.h"

/* For the configuration of a replica, and the programs of this host. It blocks. */
void ds_add_takeover_changes(const struct cfg_server *cfg, struct strbuf *out);
