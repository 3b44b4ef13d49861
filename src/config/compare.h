/* Differences between two configurations of a server. */
#pragma once

#include "common/str.h"
#include "config/config.h"

/* The text that cfg was loaded from; borrowed. Empty for one that was not loaded. */
const char *cfg_server_text(const struct cfg_server *cfg, size_t *ret_len);
/*
 * Appends the keys that differ and need a restart of the engines, as "port, engines[0].targets".
 * Both configurations must be as loaded, without derived values. Returns 0 or -ENOMEM.
 */
int cfg_server_restart_keys(const struct cfg_server *a, const struct cfg_server *b,
			    struct strbuf *out);
