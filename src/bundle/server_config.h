/* A server's configuration is the system's settings, from the bundle, and a host's engines. */
#pragma once

#include "bundle/bundle.h"
#include "config/config.h"

void bundle_server_freep(struct cfg_server **cfg);
/* `name` stands for the file in faults. */
int bundle_server_parse(const char *name, const char *text, struct cfg_server **ret,
			struct fault *f);
/* Whether the name, the port, the replicas and the paths of the certificates are equal. */
bool bundle_server_same_system(const struct cfg_server *a, const struct cfg_server *b);
/* Gives cfg these settings of `system`. 0 or -ENOMEM. */
int bundle_server_set_system(struct cfg_server *cfg, const struct cfg_server *system);
/* Gives the interface to the engines that have none; NULL: the one that leads to the first replica. */
int bundle_server_set_iface(struct cfg_server *cfg, const char *iface, struct fault *f);
/* Parses and validates. ret may be NULL. */
int bundle_server_validate(const char *name, const char *text, struct cfg_server **ret,
			   struct fault *f);
