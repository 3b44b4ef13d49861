/* dmg system mute, unmute and list-mutes. */
#pragma once

#include <daos_control/mutes.h>

#include "dmg.h"

struct dmg_mute_args {
	struct daosctl_mute_filter filter;
	uint32_t                   duration_s;
	const char                *reason;
};

extern const struct cli_option dmg_mute_options[];
extern const struct cli_option dmg_unmute_options[];
extern const struct cli_word   dmg_mute_words[];

int dmg_system_mute(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_unmute(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_list_mutes(struct cli_call *call, void *args, struct cli_error *e);
