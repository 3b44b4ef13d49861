/* dmg system backup. */
#pragma once

#include "dmg.h"

struct dmg_backup_args {
	const char *file;
};

extern const struct cli_word dmg_backup_words[];

int dmg_system_backup(struct cli_call *call, void *args, struct cli_error *e);
