/* dmg system status. */
#pragma once

#include "control/health/overview.h"
#include "dmg.h"

int dmg_system_status(struct cli_call *call, void *args, struct cli_error *e);
/*
 * At most 24 lines, whatever the size of the system, unless the gravest problem alone needs more room.
 * Only a command, or a word of that problem, can be wider than `width`.
 */
void dmg_add_status(struct strbuf *out, const struct ctl_overview *o, unsigned width);

#define DMG_CAPACITY_LINES (1 + CTL_TIERS)
/*
 * A line about the pools' space: first how many pools the figures leave out, then each tier. Returns
 * false if that line does not apply. It does not escape.
 */
bool dmg_add_capacity(struct strbuf *out, const struct ctl_overview *o, size_t line);
