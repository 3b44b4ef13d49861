/* Changes the drivers of drives and VMDs. The caller has claimed them. */
#pragma once

#include "pci.h"

struct dev_binding {
	char         kernel[32]; /* its directory below /sys/bus/pci/devices */
	const char  *driver;
	bool         is_vmd;
	int          err; /* the result, with the fault */
	struct fault fault;
};

typedef VEC(struct dev_binding) dev_bindings;

/*
 * Gives each device its driver, all drives at once, and waits for the results. A device that
 * refuses its driver goes back to the kernel's. Fails only before anything is changed: -ENODEV if
 * the kernel lacks a driver.
 */
int dev_bind_all(const struct dev_env *env, dev_bindings *bindings, struct fault *f);
