/* What dmg knows beyond a host that plans or refuses a format: its address, and the pools' labels. */
#pragma once

#include "dmg.h"

/*
 * A host does not know by which address dmg reaches it, so its advice has `-l HOST`. Returns a copy
 * of the text that names `hosts` instead, if that is one host. NULL without memory.
 */
char *dmg_with_own_host(const char *text, const char *hosts);
/* Like show_plan(), with that address, and with the label of each pool that the system lists. */
void dmg_add_format_plan(struct cli_call *call, const struct daosctl_plan_resp *plan,
			 struct strbuf *out);
