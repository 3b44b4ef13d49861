/* Decides which configured path is which of the engine's devices. Blocking. */
#pragma once

#include "engine/devices.h"
#include "engine/sysdb.h"

/*
 * Gives each open device its UUID, labels those without a label, and saves `db`. `storage` is the
 * SCM mount.
 *
 * Afterwards devices->list holds only the engine's own devices, in the order of `db`. A device with
 * someone else's data is logged and closed without a write. devices->missing holds the devices that
 * were not found.
 *
 * -EEXIST: two paths have the same label, or a newly formatted engine finds another's label.
 */
int eng_devices_identify(struct eng_devices *devices, struct eng_sysdb *db, const char *storage,
			 uint64_t cluster_bytes, struct fault *f);
