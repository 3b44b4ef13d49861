/* Where daos_control.yml is, if the caller names none. Implemented in control.c. */
#pragma once

#include "common/str.h"

#define CFG_CONTROL_VARIABLE "DAOS_CONTROL_CONFIG" /* dmg reads it; the library does not */

/* The first default file that exists, in fresh memory. -ENOENT or -ENOMEM. home may be NULL. */
int cfg_control_find(const char *home, char **ret);
/* Appends the paths of all default files, for a message. */
void cfg_control_add_places(struct strbuf *out, const char *home);
