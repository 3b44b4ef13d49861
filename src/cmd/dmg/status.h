/* dmg system status. */
#pragma once

#include "control/overview.h"
#include "dmg.h"

int dmg_system_status(struct cli_call *call, void *args, struct cli_error *e);
/* At most 24 lines, whatever the size of the system. Only a command can be wider than `width`. */
void dmg_add_status(struct strbuf *out, const struct ctl_overview *o, unsigned width);
