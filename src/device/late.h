/* Waits for controllers that the kernel is still starting, as after a power failure. */
#pragma once

#include "pci.h"

/* NVMe allows a controller 127.5 s to become ready. */
#define DEV_LATE_WAIT_MS 130000

/* Whether the kernel's driver has the drive, and cannot show its namespaces yet. */
bool dev_drive_is_late(const struct dev_env *env, const struct dev_drive *d);

/*
 * Waits for all late drives together, and then for their block devices. It considers the drives
 * that `allow` covers (empty: all) and `block` does not. One that stays late is no error here:
 * its claim fails.
 */
int dev_await_late_drives(const struct dev_env *env, const struct pci_set *allow,
			  const struct pci_set *block);
