/* Drives that join a tier while the server runs. */
#pragma once

#include "storage/storage.h"

/*
 * BLOCKING. StorageNvmeAddDevice: a drive joins a tier (its index in the engine's storage list; -1: the first
 * bdev tier), and daos_nvme.conf is written anew. *ret_added tells whether the request itself was
 * fine: an error without it is one of the request (no such engine, tier or address), an error with it
 * one of writing. The configuration file stays as it is: the drive is to be added there too. One
 * call at a time for a host. With upstream's engine, the drive takes the place of the tier's only
 * empty slot. With is_running, the engine's drives are not opened.
 */
int stor_nvme_add_device(struct stor_host *h, unsigned engine_idx, bool is_running, int tier_idx,
			 const char *pci_addr, bool *ret_added, struct fault *f);

/* The drives of a tier that stor_nvme_add_device() has changed. They are borrowed. */
struct stor_changed_tier {
	unsigned number;
	char   **drives;
	size_t   n_drives;
};

/* No I/O. The engine's nth such tier, counted from 0; false if it has no more. */
bool stor_nvme_changed_tier(const struct stor_host *h, unsigned engine_idx, size_t nth,
			    struct stor_changed_tier *ret);
/* No I/O. Takes it over after a reexec, before another thread reads the host. */
int stor_nvme_restore_tier(struct stor_host *h, unsigned engine_idx,
			   const struct stor_changed_tier *from);
