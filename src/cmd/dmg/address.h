/* dmg system set-address, whose arguments are a struct daosctl_set_address_req, and set-uuid. */
#pragma once

#include <daos_control/address.h>

#include "dmg.h"

extern const struct cli_option dmg_address_options[];
extern const struct cli_word   dmg_address_words[];

int dmg_system_set_address(struct cli_call *call, void *args, struct cli_error *e);

struct dmg_uuid_args {
	const char *rank;
	const char *uuid;
};

extern const struct cli_word dmg_uuid_words[];

int dmg_system_set_uuid(struct cli_call *call, void *args, struct cli_error *e);
