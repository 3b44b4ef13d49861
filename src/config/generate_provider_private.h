/* Which fabric providers `config generate` prefers. No I/O. */
#pragma once

#include "config/generate.h"

bool cfg_provider_is_candidate(const struct cfg_gen_opts *opts, const char *provider);
/* Lower is better. The ratings of several interfaces can be added. */
uint64_t cfg_provider_rate(const struct cfg_gen_if *x);
/* Adds a line if the administrator must know something about the chosen provider. */
void cfg_provider_add_notes(const struct cfg_gen_opts *opts, const char *provider,
			    struct strbuf *notes);
