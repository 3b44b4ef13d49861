/*
 * States of persistent memory; pure rules (storage.md §3.1).
 */
#pragma once

#include "common/vec.h"
#include "device/device.h"

#define PMEM_NAMESPACES_MAX 4 /* in a region */

struct pmem_region {
	char     name[32]; /* "region0" */
	int      socket;
	uint64_t size;
	uint64_t available;
	uint64_t align;       /* of namespace sizes; 0 when the kernel does not report it */
	unsigned ways;        /* number of interleaved modules */
	bool     interleaved; /* over all of its modules; a single module counts as that */
	bool     healthy;
	bool     persistent; /* its memory mode is one we can use */
};

typedef VEC(struct pmem_region) pmem_regions;

/*
 * The state of a host with these regions, and the socket it is about when it is one's. A region that
 * cannot be used decides before one with free capacity.
 */
struct pbin_scm_socket dev_pmem_state(const struct pmem_region *regions, size_t n);
/* Fault 212 for the states that a person has to change first; 0 for all others. */
int dev_pmem_state_check(const struct pbin_scm_socket *s, struct fault *f);
/* Bytes of each of `count` namespaces in a region; 0 unless the region is free. */
uint64_t dev_pmem_namespace_size(const struct pmem_region *r, unsigned count);
/* Fault 213 unless, after a prepare, no capacity is free and there are as many namespaces as wanted. */
int dev_pmem_verify(const struct pbin_scm_socket *s, size_t want, size_t have, struct fault *f);

/*
 * Fault 213 for a namespace without dax: modules come with such ones. Those of `found` are asked for in
 * /sys/class/block.
 */
int dev_pmem_check_dax(const struct dev_env *env, const struct pbin_scm_scan_resp *found,
		       struct fault *f);

/*
 * Which modules a firmware request is about: `chosen` gets an entry a module. Fault 209 for a module
 * named twice, 210 when none is left.
 */
int dev_pmem_select(const struct pbin_scm_module *modules, size_t n,
		    const struct pbin_firmware_req *req, bool *chosen, struct fault *f);
