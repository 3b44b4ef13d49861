/* dmg system health and dmg system ok-to-stop. */
#pragma once

#include "dmg.h"

struct dmg_health_args {
	bool        watch, refresh;
	const char *ignore;
};

struct dmg_ok_to_stop_args {
	const char *hosts;
	bool        strict;
};

struct dmg_acknowledge_args {
	const char *pool;
};

extern const struct cli_option dmg_health_options[];
extern const struct cli_option dmg_ok_to_stop_options[];
extern const struct cli_word   dmg_ok_to_stop_words[];
extern const struct cli_word   dmg_acknowledge_words[];

int dmg_system_health(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_ok_to_stop(struct cli_call *call, void *args, struct cli_error *e);
int dmg_pool_acknowledge(struct cli_call *call, void *args, struct cli_error *e);
/* `{"status": …, "problems": […]}` of a struct daosctl_health_report. */
void dmg_json_health(struct cli_json *j, const void *data);
