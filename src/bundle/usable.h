/* Whether a host would work with the installed files, and trust no more and no less than before. */
#pragma once

#include <sys/stat.h>

#include "bundle/bundle.h"

/* How the bundle's CAs relate to those that a host trusts. A renewed CA is the same one. */
enum bundle_ca_change {
	BUNDLE_CA_FIRST, /* the host has no file, or a damaged one */
	BUNDLE_CA_SAME,
	BUNDLE_CA_OVERLAPPING,
	BUNDLE_CA_DISJOINT,
};

/* old is the text of the host's ca_cert, or NULL. 0 or -ENOMEM. */
int bundle_compare_cas(const struct bundle *b, const char *old, size_t old_len,
		       enum bundle_ca_change *ret);

/* A configuration that stays. */
struct bundle_kept {
	const char              *dir, *path, *text;
	const struct cfg_server *system; /* the bundle's configuration; NULL: not a server's */
	const char              *cert;   /* the host's present certificate, or NULL */
	size_t                   cert_len;
	bundle_notice_cb         notice;
};

/*
 * Fails if it turns TLS off, or would give another system a server key of the bundle's CA. Gives a
 * notice if it names other certificate files than those below dir, or other replicas.
 */
int bundle_check_kept_config(const struct bundle *b, const struct bundle_kept *k, struct fault *f);
/* By the mode alone: whether the user can read the file, or read and search the directory. */
bool bundle_user_can_read(uid_t uid, const struct stat *st);
