/* Lays out the fixes of one health report, for the terminal and for the console. */
#pragma once

#include <daos_control/system_health.h>

#include "common/diagnostic.h"
#include "common/vec.h"

struct dmg_given_text {
	const char                          *text; /* in the report */
	size_t                               len;
	const struct daosctl_health_problem *problem; /* that has it in full */
};

struct dmg_given {
	VEC(struct dmg_given_text) list;
};

struct dmg_fixes {
	const struct daosctl_health_report *report;
	bool                                in_full; /* repeat the steps that were given */
	struct dmg_given                    whole, steps, commands;
};

/*
 * Appends the fix of a problem. It only refers to a fix, a step or a command that an earlier call
 * has given. If the problem has a cause, no command of it that destroys or stops stands out.
 */
void dmg_fixes_add(struct dmg_fixes *fixes, const struct diag_layout *layout, size_t index);
void dmg_fixes_fini(struct dmg_fixes *fixes);
