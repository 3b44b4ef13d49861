/*
 * Work of this room that needs root, done by the privileged helper for a server that is not root.
 * All BLOCKING; errors are the helper's faults.
 */
#pragma once

#include "storage_private.h"

/* Whether there is a helper that can be used: before anything is changed. */
int stor_helper_check(const struct stor_host *h, struct fault *f);

/* Unmounts, erases and mounts what an engine's SCM is, and gives it to the server's user. */
int stor_helper_scm_format(const struct stor_host *h, const struct stor_engine *e, struct fault *f);
int stor_helper_scm_check(const struct stor_host *h, const struct stor_engine *e,
			  bool *ret_formatted, bool *ret_mountable, struct fault *f);
int stor_helper_scm_mount(const struct stor_host *h, const struct stor_engine *e, struct fault *f);
int stor_helper_scm_unmount(const struct stor_host *h, const struct stor_engine *e,
			    struct fault *f);

/* Formats control metadata; a device of its own is mounted afterwards. */
int stor_helper_meta_format(const struct stor_host *h, struct fault *f);
int stor_helper_meta_check(const struct stor_host *h, bool *ret_needs, struct fault *f);
int stor_helper_meta_mount(const struct stor_host *h, struct fault *f);
int stor_helper_meta_unmount(const struct stor_host *h, struct fault *f);

/* Asks whether the installed helper is ours or upstream's. */
int stor_helper_is_ours(const struct stor_host *h, bool *ret, struct fault *f);
