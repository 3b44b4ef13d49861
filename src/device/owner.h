/*
 * Reversible changes of the owner of device files. `name` is a path below /dev.
 */
#pragma once

#include <sys/types.h>

#include "device/device.h"

/* Records the present owner and changes it. A missing file is no error. */
int dev_owner_set(const struct dev_env *env, const char *name, uid_t uid, gid_t gid);

/* Undoes dev_owner_set(). A file that it did not change, or that has a new owner, is left alone. */
int dev_owner_restore(const struct dev_env *env, const char *name);
