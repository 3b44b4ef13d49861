/* Makes refusals that have upstream's words clear to people. JSON and pipes still get those words. */
#pragma once

#include "cli/cli.h"

/* The `explain` of dmg's cli_app. It may ask the servers, for a short time. */
void dmg_explain(struct cli_call *call, struct cli_error *e);
