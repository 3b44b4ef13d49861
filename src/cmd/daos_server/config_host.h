/* The parts of `config check --with-hardware` that need the engine programs or the storage. */
#pragma once

#include "cli/cli.h"
#include "config/config.h"
#include "config/problem.h"

/* srv_check_ports() for the engine programs of this host. */
int ds_check_ports(const struct cfg_server *cfg, struct cfg_problems *problems);
/*
 * Completes cfg as a start does, and prints what this host lacks for it. A format is predicted only
 * if `passed` says that no error was found so far, because it would repeat them.
 */
int ds_check_hardware(const char *path, struct cfg_server *cfg, bool passed, struct cli_error *e);
