/* The pool commands that take --ranks, with --rank-hosts turned into those ranks first. */
#pragma once

#include "dmg.h"

int dmg_hosts_create(struct cli_call *call, void *args, struct cli_error *e);
int dmg_hosts_extend(struct cli_call *call, void *args, struct cli_error *e);
int dmg_hosts_exclude(struct cli_call *call, void *args, struct cli_error *e);
int dmg_hosts_drain(struct cli_call *call, void *args, struct cli_error *e);
int dmg_hosts_reintegrate(struct cli_call *call, void *args, struct cli_error *e);
