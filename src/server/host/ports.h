/* Predicts whether the server, its exporter and its engines can listen on this host. Blocking. */
#pragma once

#include "config/config.h"
#include "config/problem.h"

/*
 * Adds a problem for each TCP port that the configuration uses twice on one address, or that another
 * program has. is_upstream has an entry for each engine: whether it is upstream's, which takes a range
 * of ports. Returns 0 or -ENOMEM.
 */
int srv_check_ports(const struct cfg_server *cfg, const bool *is_upstream,
		    struct cfg_problems *problems);
