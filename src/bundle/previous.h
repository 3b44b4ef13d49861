/* The bundles that a directory has already. They say which system new ones must fit. */
#pragma once

#include "bundle/bundle.h"
#include "config/config.h"

struct bundle_previous {
	struct bundle      bundles[_BUNDLE_ROLE_MAX]; /* without texts if the file is missing */
	struct cfg_server *server;                    /* NULL: there is no server.bundle */
	char              *servers;                   /* a host list; NULL: not known */
};

/* Call bundle_previous_fini() also after a failure. */
int  bundle_previous_read(const char *dir, struct bundle_previous *p, struct fault *f);
void bundle_previous_fini(struct bundle_previous *p);
