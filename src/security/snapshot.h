/* Carries the files that a server has loaded across an exec(). */
#pragma once

#include "security/security.h"

/*
 * A file in memory with the CAs, certificate and key that are in use; borrowed until the next
 * reload. Later releases read it. Negative if there is none.
 */
int sec_tls_snapshot_fd(const struct sec_tls *tls);
/* sec_tls_load() for a server, from such a file. A reload reads the files that t names. */
int sec_tls_load_snapshot(const struct cfg_transport *t, int fd, struct sec_tls **ret,
			  struct fault *f);
