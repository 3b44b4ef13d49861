/* dmg system certificates. */
#pragma once

#include "dmg.h"

struct dmg_certificates_args {
	const char *hosts;
	const char *ca_path;
};

extern const struct cli_option dmg_certificates_options[];

int dmg_system_certificates(struct cli_call *call, void *args, struct cli_error *e);
