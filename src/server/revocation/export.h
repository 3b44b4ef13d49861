/* Upstream's server has no list of revoked certificates. */
#pragma once

#include "common/fault.h"

struct cfg_server;
struct sys_image;

/* Fails if upstream's server could accept a certificate that this host or database has revoked. Blocks. */
int srv_revocation_check_export(const struct cfg_server *cfg, const struct sys_image *image,
				struct fault *f);
