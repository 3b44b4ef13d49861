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

struct cfg_agent;

/*
 * The text with those top-level scalars and lists rewritten in which `want` differs from it.
 * -EINVAL: it cannot be edited by lines.
 */
int cfg_control_edit(const char *text, const struct cfg_control *want, char **ret);
int cfg_agent_edit(const char *text, const struct cfg_agent *want, char **ret);
