/* Output about pools on the embedded engine. Nothing here prints anything for another engine. */
#pragma once

#include "pool.h"

/* Prints the engine's warnings on standard error from now on. */
void dmg_show_pool_warnings(struct daosctl *c);
/* The "values" key of a pool. */
void dmg_json_pool_values(struct cli_json *j, const struct daosctl_pool *p);
/* The health lines of `pool query`. Returns false for a pool on another engine. */
bool dmg_add_pool_values(struct strbuf *out, const struct daosctl_pool *p);
/* One warning for the pools that have lost values, and one for those with unavailable ones. */
void dmg_warn_pool_values(const struct daosctl_pool *const *pools, size_t n);
