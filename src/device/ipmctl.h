/*
 * The program ipmctl, which tells the firmware of Intel's modules what regions to make at the next boot.
 */
#pragma once

#include "device/device.h"

/* Fault 1 when it is not installed, 2 for releases that do damage. */
int dev_ipmctl_check(const struct dev_env *env, struct fault *f);
/*
 * Deletes what waits for a reboot, or (create) has all capacity of a socket (not set: of all) made into
 * interleaved regions.
 */
int dev_ipmctl_goal(const struct dev_env *env, const struct pbin_opt_int *socket, bool create,
		    struct fault *f);
/*
 * Whether the modules of a socket hold a region, or a part of one, whatever the kernel sees. Returns 1, 0 or a
 * negative errno.
 */
int dev_ipmctl_has_region(const struct dev_env *env, int socket, struct fault *f);
