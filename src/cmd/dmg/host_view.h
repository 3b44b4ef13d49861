/* dmg system hosts. */
#pragma once

#include "dmg.h"

struct dmg_hosts_args {
	const char *hosts; /* NULL: all */
	bool        verbose;
};

extern const struct cli_option dmg_hosts_options[];
extern const struct cli_word   dmg_hosts_words[];

int dmg_system_hosts(struct cli_call *call, void *args, struct cli_error *e);
