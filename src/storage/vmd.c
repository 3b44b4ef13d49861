/*
 * Volume management devices in daos_nvme.conf: a configuration names a VMD, SPDK needs the drives behind it.
 */
#include <string.h>

#include "common/pci.h"
#include "common/str.h"
#include "storage/device.h"
#include "storage/drivers.h"
#include "storage/nvme_conf_compare.h"
#include "storage_private.h"

/* The drives that were found behind a VMD, or the address itself. */
static int
add_behind(const struct pci_addr *addr, const pbin_nvme_ctrlrs *scanned, struct pci_set *all)
{
	size_t before = all->n;
	int    r      = 0;

	vec_foreach (scanned, c) {
		struct pci_addr drive, vmd;

		if (r == 0 && c->pci_addr && pci_addr_parse(c->pci_addr, &drive, NULL) == 0 &&
		    pci_addr_vmd(&drive, &vmd) && pci_addr_compare(&vmd, addr) == 0)
			r = pci_set_add(all, &drive);
	}
	return r == 0 && all->n == before ? pci_set_add(all, addr) : r;
}

/* Gives a tier a list of its own, to be freed with free_devices(). */
static int
expand(struct stor_tier *t, const pbin_nvme_ctrlrs *scanned)
{
	struct pci_set all    = PCI_SET_INIT;
	char         **listed = t->devices;
	size_t         n      = t->n_devices;
	int            r      = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct pci_addr addr;

		r = pci_addr_parse(listed[i], &addr, NULL);
		if (r == 0)
			r = add_behind(&addr, scanned, &all);
	}
	t->n_devices = 0;
	t->devices   = calloc(MAX(all.n, 1), sizeof(*t->devices));
	if (t->devices == NULL)
		r = -ENOMEM;
	for (size_t i = 0; r == 0 && i < all.n; i++) {
		char text[PCI_ADDR_TEXT_MAX];

		t->devices[i] = strdup(pci_addr_format(&all.v[i], text));
		if (t->devices[i] == NULL)
			r = -ENOMEM;
		else
			t->n_devices++;
	}
	pci_set_fini(&all);
	return r;
}

static void
free_devices(struct stor_tier *t)
{
	str_list_free(t->devices, t->n_devices);
}

int
stor_vmd_conf_write(const struct stor_host *h, const struct stor_engine *e,
		    const struct pbin_bdev_scan_resp *found, struct fault *f)
{
	_cleanup_(freep) struct stor_tier *tiers = calloc(MAX(e->n_bdevs, 1), sizeof(*tiers));
	struct stor_engine                 own   = *e;
	size_t                             n     = 0;
	int                                r     = tiers ? 0 : -ENOMEM;

	for (; r == 0 && n < e->n_bdevs; n++) {
		tiers[n] = e->bdevs[n];
		if (tiers[n].class == STOR_CLASS_NVME)
			r = expand(&tiers[n], &found->ctrlrs);
	}
	own.bdevs    = tiers;
	own.conf.vmd = true;
	if (r == 0)
		r = stor_nvme_conf_write(h, &own, f);
	for (size_t i = 0; i < n; i++) {
		if (tiers[i].class == STOR_CLASS_NVME)
			free_devices(&tiers[i]);
	}
	return r;
}

int
stor_engine_conf_write(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	bool                       engines[STOR_MAX_ENGINES] = {false};
	struct pbin_bdev_scan_resp found;
	int                        r;

	if (!h->prep.vmd_prepared || !stor_uses_nvme(h, e->idx))
		return stor_nvme_conf_write(h, e, f);
	engines[e->idx] = true;
	r               = stor_nvme_scan_engines(h, engines, &found, f);
	if (r < 0)
		return r;
	r = stor_vmd_conf_write(h, e, &found, f);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &found);
	return r;
}

#define IN_MAINTENANCE                                                                             \
	MARK_FIX "repeat the command while the host is in maintenance (docs/maintenance.md)"

int
stor_vmd_check_recorded(const struct stor_host *h, const struct stor_engine *e, const char *device,
			struct fault *f)
{
	struct pci_addr addr;

	if (h->prep.vmd_prepared && pci_addr_parse(device, &addr, NULL) == 0 && !addr.behind_vmd &&
	    stor_is_on_vmd(h, device) && !stor_nvme_conf_names(e->nvme_conf, device))
		return fault_plain(f, -EBUSY,
				   "the drives behind VMD %s cannot be scanned while the engine "
				   "runs; " IN_MAINTENANCE,
				   device);
	return 0;
}

static int
check_vmds_are_recorded(const struct stor_host *h, const struct stor_engine *e,
			const struct stor_tier *t, struct fault *f)
{
	int r = 0;

	for (size_t d = 0; r == 0 && t->class == STOR_CLASS_NVME && d < t->n_devices; d++)
		r = stor_vmd_check_recorded(h, e, t->devices[d], f);
	return r;
}

int
stor_engine_conf_update(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	struct pbin_bdev_scan_resp recorded = {0};
	int                        r        = 0;

	if (!h->prep.vmd_prepared)
		return stor_nvme_conf_write(h, e, f);
	for (size_t t = 0; r == 0 && t < e->n_bdevs; t++)
		r = check_vmds_are_recorded(h, e, &e->bdevs[t], f);
	if (r == 0)
		r = stor_nvme_conf_read_drives(e->nvme_conf, &recorded);
	if (r == -EBADMSG)
		r = fault_plain(f, r, "%s cannot be read; " IN_MAINTENANCE, e->nvme_conf);
	if (r == 0)
		r = stor_vmd_conf_write(h, e, &recorded, f);
	pbin_fini(&PBIN_BDEV_SCAN_RESP, &recorded);
	return r;
}
