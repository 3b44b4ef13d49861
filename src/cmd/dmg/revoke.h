/* dmg system revoke. */
#pragma once

#include "dmg.h"

struct dmg_revoke_args {
	struct cli_words certificates;
	bool             list;
	bool             undo;
	bool             force;
};

extern const struct cli_option dmg_revoke_options[];
extern const struct cli_word   dmg_revoke_words[];

int dmg_system_revoke(struct cli_call *call, void *args, struct cli_error *e);
