/* Whether a host would work with the installed files, and trust no more and no less than before. */
#pragma once

#include <sys/stat.h>

#include "bundle/bundle.h"

/* 1 if the text of a ca_cert names other keys than the bundle's; a renewed CA does not. -ENOMEM. */
int bundle_changes_ca(const struct bundle *b, const char *old, size_t old_len);
/*
 * For a configuration that stays. Fails if it turns TLS off, and gives a notice if it names other
 * certificate files than those below dir.
 */
int bundle_check_kept_config(const struct bundle *b, const char *dir, const char *path,
			     const char *text, bundle_notice_cb notice, struct fault *f);
/* By the mode alone: whether the user can read the file, or read and search the directory. */
bool bundle_user_can_read(uid_t uid, const struct stat *st);
