/* The PCI buses on which an engine takes new drives: the entry hotplug_busid_range of its daos_nvme.conf. */
#pragma once

#include "common/pci.h"

struct stor_engine;
struct stor_host;

/* Without entries, the file has no such method, and the engine takes drives on every bus. */
struct stor_range {
	bool             is_list; /* else one object, whose buses count in every domain */
	size_t           n;
	struct pci_buses v[PCI_HOTPLUG_RANGES_MAX];
};

/* What an existing daos_nvme.conf says. */
struct stor_range_record {
	struct stor_range range;
	struct pci_set    drives; /* they can differ from bdev_list after nvme-add-device */
};

/*
 * BLOCKING (reads sysfs). The range of an engine, as a list or as one object; see README.md.
 * `record` is NULL if the file is written anew. 0 or -ENOMEM.
 */
int stor_range_choose(const struct stor_host *h, const struct stor_engine *e, bool is_list,
		      const struct stor_range_record *record, struct stor_range *ret);
/* A drive of the engine on whose bus it would ignore a new one, or NULL. */
const char *stor_range_find_missed(const struct stor_engine *e, const struct stor_range *range);
/* As in "the list 0000:3b-3c, 0001:3b", for the log. */
void stor_range_describe(const struct stor_range *range, char *buf, size_t size);
