/* StorageNvmeAddDevice: changes the drives of a tier while the server runs, and across a reexec. */
#include "storage/add_device.h"

#include <string.h>

#include "common/pci.h"
#include "common/str.h"
#include "storage_private.h"

static struct stor_tier *
find_tier(struct stor_engine *e, int tier_idx)
{
	for (size_t t = 0; t < e->n_bdevs; t++) {
		if (tier_idx == -1 || (int)e->bdevs[t].number == tier_idx)
			return &e->bdevs[t];
	}
	return NULL;
}

/* The entry of the only slot without a drive, or NULL. Upstream's engine does not start with one. */
static char **
find_only_empty_slot(const struct stor_host *h, const struct stor_tier *t)
{
	char **found = NULL;

	for (size_t i = 0; i < t->n_devices; i++) {
		struct pci_addr addr;

		if (pci_addr_parse(t->devices[i], &addr, NULL) < 0 || hw_has_drive_at(h->hw, &addr))
			continue;
		if (found != NULL)
			return NULL;
		found = &t->devices[i];
	}
	return found;
}

/*
 * Readers on other threads see the list with or without the new device: it is written first and
 * counted afterwards.
 */
static int
add_to_tier(const struct stor_host *h, struct stor_tier *t, const char *addr, struct fault *f)
{
	size_t n        = t->n_devices;
	char **replaced = h->prep.spdk ? find_only_empty_slot(h, t) : NULL;
	char  *copy;

	for (size_t i = 0; i < n; i++) {
		if (str_eq(t->devices[i], addr))
			return 0; /* repeated: only the file is written again */
	}
	if (n == t->cap_devices)
		return fault_plain(
		    f, -ENOSPC,
		    "tier %u has had %u devices added: add them to the configuration and "
		    "restart daos_server in maintenance (docs/maintenance.md)",
		    t->number, STOR_TIER_SPARE);
	copy = strdup(addr);
	if (copy == NULL)
		return -ENOMEM;
	t->is_changed = true;
	if (replaced != NULL) {
		t->devices[--t->cap_devices] =
		    __atomic_exchange_n(replaced, copy, __ATOMIC_RELEASE);
		t->n_replaced++;
		return 0;
	}
	t->devices[n] = copy;
	t->n_devices  = n + 1;
	return 0;
}

int
stor_nvme_add_device(struct stor_host *h, unsigned engine_idx, bool is_running, int tier_idx,
		     const char *pci_addr, bool *ret_added, struct fault *f)
{
	struct stor_tier *t;
	char              addr[PCI_ADDR_TEXT_MAX];
	int               r;

	*ret_added = false;
	if (engine_idx >= h->n_engines)
		return fault_plain(f, -ENOENT, "engine with index %u not found", engine_idx);
	t = find_tier(&h->engines[engine_idx], tier_idx);
	if (t == NULL && tier_idx == -1)
		r = fault_plain(f, -ENOENT, "no bdev storage tiers in config");
	else if (t == NULL)
		r = fault_plain(f, -ENOENT, "bdev storage tier with index %d not found in config",
				tier_idx);
	else if (t->class != STOR_CLASS_NVME)
		r = fault_plain(f, -EINVAL, "tier %u is of class %s, not nvme", t->number,
				stor_class_name(t->class));
	else
		r = stor_nvme_find(h, pci_addr, addr, f);
	/* A refused VMD must not stay in the tier, or every later drive would be refused too. */
	if (r == 0 && is_running)
		r = stor_vmd_check_recorded(h, &h->engines[engine_idx], addr, f);
	if (r == 0)
		r = add_to_tier(h, t, addr, f);
	*ret_added = r == 0;
	if (r == 0) {
		r = is_running ? stor_engine_conf_update(h, &h->engines[engine_idx], f)
			       : stor_engine_conf_write(h, &h->engines[engine_idx], f);
		if (r < 0)
			fault_wrap(f, "write nvme config for engine %u", engine_idx);
	} else {
		fault_wrap(f, "engine %u", engine_idx);
	}
	return r;
}

bool
stor_nvme_changed_tier(const struct stor_host *h, unsigned engine_idx, size_t nth,
		       struct stor_changed_tier *ret)
{
	const struct stor_engine *e    = &h->engines[engine_idx];
	size_t                    seen = 0;

	for (size_t i = 0; i < e->n_bdevs; i++) {
		const struct stor_tier *t = &e->bdevs[i];

		seen += t->is_changed;
		if (seen > nth) {
			*ret = (struct stor_changed_tier){t->number, t->devices, t->n_devices};
			return true;
		}
	}
	return false;
}

int
stor_nvme_restore_tier(struct stor_host *h, unsigned engine_idx,
		       const struct stor_changed_tier *from)
{
	struct stor_tier *t = find_tier(&h->engines[engine_idx], (int)from->number);

	if (t == NULL || t->class != STOR_CLASS_NVME || from->n_drives < t->n_devices ||
	    from->n_drives > t->cap_devices)
		return -EINVAL;
	for (size_t i = 0; i < from->n_drives; i++) {
		char *copy = strdup(from->drives[i]);

		if (copy == NULL)
			return -ENOMEM;
		free(t->devices[i]);
		t->devices[i] = copy;
		if (i == t->n_devices)
			t->n_devices++;
	}
	t->is_changed = true;
	return 0;
}
