/*
 * The methods whose requests name a path or a user, each confined to what the calling user may ask
 * for. They have the signature of pbin_method.run; `arg` is the struct pbin_user.
 */
#pragma once

#include "common/fault.h"

typedef int helper_method_fn(const void *req, void *resp, void *arg, struct fault *f);

helper_method_fn helper_scm_mount, helper_scm_unmount, helper_scm_format, helper_scm_check;
helper_method_fn helper_meta_mount, helper_meta_unmount, helper_meta_format, helper_meta_check;
helper_method_fn helper_bdev_prepare, helper_bdev_format, helper_write_config, helper_read_config;
helper_method_fn helper_nvme_update, helper_scm_update;
