/*
 * What the files about persistent memory share. Only these include libndctl.
 */
#pragma once

#include <ndctl/libndctl.h>
#include <linux/ndctl.h>
#include <uuid/uuid.h>

#include "pmem_state.h"

/* Whether regions of a module are made with ipmctl: Intel's modules. */
bool dev_pmem_is_managed(struct ndctl_dimm *d);
/* Whether a module reports critical or fatal health. */
bool dev_pmem_is_unhealthy(struct ndctl_dimm *d);
/* The running firmware as text; "" when the module does not tell, NULL without memory. */
char *dev_pmem_firmware_revision(struct ndctl_dimm *d);
/* Whether a region is persistent memory on the chosen socket (none set: any). */
bool dev_pmem_region_wanted(struct ndctl_region *r, const struct pbin_opt_int *socket);
int  dev_pmem_module_socket(struct ndctl_dimm *d);
int  dev_pmem_region_socket(struct ndctl_region *r);
void dev_pmem_region_describe(struct ndctl_region *r, struct pmem_region *ret);
/* Appends the namespaces that hold something. */
int dev_pmem_namespaces_read(struct ndctl_region *region, struct pbin_scm_scan_resp *resp);

/* Makes an fsdax namespace; returns 0 or a negative errno. */
int dev_pmem_namespace_create(struct ndctl_region *r, uint64_t size_bytes);
/* Removes all namespaces of a region. */
int dev_pmem_namespaces_remove(struct ndctl_region *r);
