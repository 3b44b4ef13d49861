/* `daos_server ms check-export`: whether upstream's server may start on this host. */
#pragma once

#include "daos_server.h"

/* args is a struct ds_ms_status_args. */
int ds_ms_check_export(struct cli_call *call, void *args, struct cli_error *e);
