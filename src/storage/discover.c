/*
 * The scan of a host whose configuration names no drive, from which a configuration is generated.
 * Our helper reads drives through the kernel's driver. Upstream's helper has only SPDK, so the drives
 * that are unused and blank first get a user-space driver.
 */
#include <string.h>

#include "by_helper.h"
#include "common/log.h"
#include "common/str.h"
#include "pbin/in_use.h"
#include "storage/checked_call.h"
#include "storage/device.h"
#include "storage/drivers.h"
#include "storage_private.h"

/* Adds the unused VMDs, or else the unused drives, that still lack a user-space driver. */
static int
find_unbound(const struct stor_host *h, bool vmds, struct pci_set *out, struct fault *f)
{
	_cleanup_(pci_set_fini) struct pci_set unused = PCI_SET_INIT;
	struct pbin_bdev_prepare_req all = {.block_list = h->prep.block_list, .enable_vmd = vmds};
	struct pbin_in_use_req       req = {.prepare = &all};
	struct pbin_in_use_resp      found;
	char                         text[PCI_ADDR_TEXT_MAX];
	int                          r;

	r = h->ops->helper(h->ops, PBIN_HELPER, PBIN_IN_USE, &PBIN_IN_USE_REQ, &req,
			   &PBIN_IN_USE_RESP, &found, f);
	if (r < 0)
		return r;
	vec_foreach (&found.skipped, why)
		log_notice("the scan leaves out a device: %s", *why);
	r = pci_set_parse(&unused, found.unused ?: "", ' ', f);
	for (size_t i = 0; r == 0 && i < unused.n; i++)
		if (!stor_has_user_driver(h, pci_addr_format(&unused.v[i], text)))
			r = pci_set_add(out, &unused.v[i]);
	pbin_fini(&PBIN_IN_USE_RESP, &found);
	return r;
}

static bool
has_hugepages(const struct stor_host *h)
{
	struct hw_mem mem;
	bool          has;

	if (hw_mem_read_totals(h->hw, &mem, NULL) < 0)
		return false;
	has = mem.hugepages_total > 0;
	hw_mem_fini(&mem);
	return has;
}

static int
bind_unused(const struct stor_host *h, bool with_vmds, struct fault *f)
{
	_cleanup_(pci_set_fini) struct pci_set unbound = PCI_SET_INIT;
	_cleanup_(freep) char                 *list    = NULL;
	struct fault                           why     = FAULT_INIT;
	int                                    r       = find_unbound(h, false, &unbound, f);

	if (r == 0 && with_vmds)
		r = find_unbound(h, true, &unbound, f);
	if (r < 0 || (unbound.n == 0 && has_hugepages(h)))
		return r;
	list = pci_set_text(&unbound, ' ');
	if (list == NULL)
		return -ENOMEM;
	r = stor_nvme_bind(h, list, &why);
	if (r == -EBUSY) {
		log_notice("the scan leaves out a device: %s", why.description);
		return 0;
	}
	if (r < 0 && f != NULL)
		*f = why;
	return r;
}

int
stor_nvme_discover(const struct stor_host *h, struct pbin_bdev_scan_resp *ret, struct fault *f)
{
	_cleanup_(pci_set_fini) struct pci_set vmds    = PCI_SET_INIT;
	struct pbin_bdev_scan_req              req     = {.forwarded = true};
	bool                                   is_ours = false;
	char                                   text[PCI_ADDR_TEXT_MAX];
	int                                    r = h->prep.vmd ? stor_find_vmds(h, &vmds) : 0;

	memset(ret, 0, sizeof(*ret));
	if (r < 0 || (vmds.n == 0 && hw_count_nvme(h->hw) == 0))
		return r;
	r = stor_helper_is_ours(h, &is_ours, f);
	if (r == 0 && !is_ours)
		r = bind_unused(h, vmds.n > 0, f);
	if (r < 0)
		return r;
	vec_foreach (&vmds, vmd)
		req.vmd_enabled |= stor_has_user_driver(h, pci_addr_format(vmd, text));
	return h->ops->helper(h->ops, PBIN_HELPER, PBIN_BDEV_SCAN, &PBIN_BDEV_SCAN_REQ, &req,
			      &PBIN_BDEV_SCAN_RESP, ret, f);
}
