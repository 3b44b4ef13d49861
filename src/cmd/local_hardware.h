/* Commands about this host that daos_server and daos_agent share. Both ask daos_hwprobe. */
#pragma once

#include "cli/cli.h"

/* Prints the fabric interfaces of a provider, or of all if it is NULL. */
int local_hardware_print_fabric(struct cli_call *call, const char *provider, struct fault *f);
/* Writes the topology to a file, or to standard output if `output` is NULL or "stdout". */
int local_hardware_dump_topology(struct cli_call *call, const char *output, struct fault *f);
