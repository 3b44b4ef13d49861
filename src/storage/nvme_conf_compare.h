/* Compares the configured devices of an engine with those that its format recorded. */
#pragma once

#include "common/fault.h"

struct cfg_engine;
struct pbin_bdev_scan_resp;
struct stor_engine;
struct stor_host;

/*
 * BLOCKING. -EINVAL if bdev_list and daos_nvme.conf name different files or kernel devices.
 * A daos_nvme.conf that cannot be read, or that the site maintains, is not compared.
 */
int stor_nvme_conf_compare(const struct stor_host *h, unsigned idx, const struct cfg_engine *cfg,
			   struct fault *f);
/*
 * BLOCKING. For the start of an engine with a superblock: -EINVAL if its daos_nvme.conf would make it
 * use a device that the configuration does not give to it. A device that only bdev_list has does no harm.
 */
int stor_nvme_conf_check_devices(const struct stor_host *h, const struct stor_engine *e,
				 struct fault *f);
/* BLOCKING. Whether a daos_nvme.conf names this entry of a bdev_list. path may be NULL. */
bool stor_nvme_conf_names(const char *path, const char *device);
/* BLOCKING. Adds the NVMe drives of a daos_nvme.conf to `out`, with only their addresses. */
int stor_nvme_conf_read_drives(const char *path, struct pbin_bdev_scan_resp *out);
