/* dmg pool import. */
#pragma once

#include "dmg.h"

struct dmg_pool_import_args {
	const char *uuid, *label;
};

extern const struct cli_option dmg_pool_import_options[];
extern const struct cli_word   dmg_pool_import_words[];

int dmg_pool_import(struct cli_call *call, void *args, struct cli_error *e);
