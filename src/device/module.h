/*
 * The module with spdk.c: where it is, and loading it.
 */
#pragma once

#include "common/version.h"
#include "session.h"

/* Its name has the version: a helper takes only the module that it was built with. */
#define DEV_MODULE_FILE      "daos_helper_spdk-" DAOS_VERSION ".so"
#define DEV_MODULE_INSTALLED DEV_MODULE_DIR "/" DEV_MODULE_FILE
#define DEV_MODULE_SYMBOL    "dev_spdk" /* const struct dev_user_ops */

bool dev_module_exists(void);
/*
 * Any thread. Loads it at the first call, for good. -EPERM when others than root could change what is installed,
 * -ELIBACC when SPDK's libraries are not as they were when it was built.
 */
int dev_module_load(const struct dev_user_ops **ret, struct fault *f);
/*
 * The same errors, for a request that is about to touch drives. 0 without a module, and for a
 * test's `env`. It does not start SPDK.
 */
int dev_module_check(const struct dev_env *env, struct fault *f);
/*
 * Loads that file and resolves all its symbols, or fails with -ELIBACC. That also detects another
 * version of SPDK, whose libraries have their major and minor ABI version in their names.
 */
int dev_module_open(const char *path, const struct dev_user_ops **ret, struct fault *f);

/* Whether a file and all directories above it are root's, and writable for nobody else. */
bool dev_only_root_changes(const char *path);
