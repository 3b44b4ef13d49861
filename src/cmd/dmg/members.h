/* The members of a system as JSON, for dmg system query and the console. */
#pragma once

#include "cli/json.h"

/* `data` is a struct daosctl_system_query_resp. */
void dmg_json_members(struct cli_json *j, const void *data);
