/* Changes to a configuration file that keep its comments and its layout. */
#pragma once

#include "config/config.h"

/*
 * The text that cfg was loaded from, with the keys rewritten that have changed since. `always` ends
 * with NULL, and names top-level keys to write even if they have their defaults. A text that cannot
 * be edited by lines, such as one in braces, is printed anew, as is a cfg without a text.
 * Returns 0 or -ENOMEM.
 */
int cfg_server_edit(const struct cfg_server *cfg, const char *const *always, char **ret);
