/*
 * What the firmware tells of memory modules, in the kernel's /sys/firmware/dmi/entries.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "device/device.h"

/* Part number of the module with this handle (ndctl's physical id), without blanks at its ends; "" when it is not told. NULL: no memory. */
char *dev_smbios_part_number(const struct dev_env *env, uint16_t handle);
/* The size of that module in bytes; 0 when it is not known. */
uint64_t dev_smbios_size(const struct dev_env *env, uint16_t handle);
