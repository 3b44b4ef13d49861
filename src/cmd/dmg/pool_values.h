/* Output about pools on the embedded engine. Nothing here prints anything for another engine. */
#pragma once

#include "common/name_list.h"
#include "pool.h"

struct dmg_folded_warning {
	char            *text;   /* about the first pool */
	struct name_list others; /* pools with the same warning */
};

struct dmg_folded_warnings {
	VEC(struct dmg_folded_warning) v;
	bool shows_all;
};

/* Prints the engine's warnings on standard error from now on. */
void dmg_show_pool_warnings(struct daosctl *c);
/* Around a request for all pools: warnings that differ only in their pool become one notice. */
void dmg_fold_pool_warnings(const struct cli_call *call, struct dmg_folded_warnings *folded);
void dmg_print_folded_warnings(const struct cli_call *call, struct dmg_folded_warnings *folded);
/* The "values" key of a pool. */
void dmg_json_pool_values(struct cli_json *j, const struct daosctl_pool *p);
/* The health lines of `pool query`. Returns false for a pool on another engine. */
bool dmg_add_pool_values(struct strbuf *out, const struct daosctl_pool *p);
/* One warning for the pools that have lost values, and one for those with unavailable ones. */
void dmg_warn_pool_values(const struct daosctl_pool *const *pools, size_t n);
