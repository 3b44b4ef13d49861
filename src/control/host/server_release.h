/* The release of this project that a server runs. */
#pragma once

#include "common/str.h"

struct daosctl;

/* Appends it, or nothing if the server does not answer or tell it: upstream's, and ours up to 0.5.0. */
void ctl_add_server_release(struct daosctl *c, const char *address, struct strbuf *out);
