/* Compares the configured devices of an engine with those that its format recorded. */
#pragma once

#include "common/fault.h"

struct cfg_engine;
struct stor_host;

/*
 * BLOCKING. -EINVAL if bdev_list and daos_nvme.conf name different files or kernel devices.
 * A daos_nvme.conf that cannot be read, or that the site maintains, is not compared.
 */
int stor_nvme_conf_compare(const struct stor_host *h, unsigned idx, const struct cfg_engine *cfg,
			   struct fault *f);
