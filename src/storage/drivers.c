/* The state of the drives is read when it is needed, so that no reexec or hotplug can outdate it. */
#include "storage/drivers.h"

#include <unistd.h>

#include "common/log.h"
#include "common/str.h"
#include "device/iommu.h"
#include "device/pci.h"
#include "storage_private.h"

static struct dev_env
env_of(const struct stor_host *h)
{
	return (struct dev_env){.root = h->hw != NULL ? h->hw->root : NULL};
}

/* The device that has the driver. */
static bool
parse_endpoint(const char *text, struct pci_addr *ret)
{
	struct pci_addr addr;

	if (pci_addr_parse(text, &addr, NULL) < 0)
		return false;
	if (!pci_addr_vmd(&addr, ret))
		*ret = addr;
	return true;
}

int
stor_find_vmds(const struct stor_host *h, struct pci_set *out)
{
	struct dev_env env = env_of(h);

	return dev_vmds_read(&env, out);
}

bool
stor_is_on_vmd(const struct stor_host *h, const char *pci_addr)
{
	_cleanup_(pci_set_fini) struct pci_set vmds = PCI_SET_INIT;
	struct pci_addr                        endpoint;

	return parse_endpoint(pci_addr, &endpoint) && stor_find_vmds(h, &vmds) == 0 &&
	       pci_set_has(&vmds, &endpoint);
}

bool
stor_has_user_driver(const struct stor_host *h, const char *pci_addr)
{
	struct dev_env  env = env_of(h);
	struct pci_addr endpoint;
	char            text[PCI_ADDR_TEXT_MAX], driver[32];

	if (!parse_endpoint(pci_addr, &endpoint))
		return false;
	dev_driver_read(&env, pci_addr_format(&endpoint, text), driver, sizeof(driver));
	return dev_is_user_driver(driver);
}

static int
check_access(const char *path, unsigned namespace_id, void *arg)
{
	return access(path, R_OK | W_OK) == 0 ? 0 : -errno;
}

static bool
is_present(const struct stor_host *h, const char *pci_addr)
{
	struct pci_addr addr;

	return pci_addr_parse(pci_addr, &addr, NULL) == 0 && hw_has_drive_at(h->hw, &addr);
}

int
stor_check_drives_present(const struct stor_host *h, unsigned idx, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf missing = STRBUF_INIT;
	size_t                               n       = 0;

	for (size_t i = 0; i < h->engines[idx].n_bdevs; i++) {
		const struct stor_tier *t = &h->engines[idx].bdevs[i];

		for (size_t d = 0; t->class == STOR_CLASS_NVME && d < t->n_devices; d++)
			if (!is_present(h, t->devices[d]))
				strbuf_addf(&missing, "%s%s", n++ > 0 ? " " : "", t->devices[d]);
	}
	if (n == 0)
		return 0;
	return fault_set(f, FAULT_BDEV_NOT_FOUND, "NVMe SSD%s [%s] not found", n > 1 ? "s" : "",
			 strbuf_str(&missing));
}

bool
stor_drive_is_unprepared(const struct stor_host *h, const char *pci_addr)
{
	if (!h->prep.spdk)
		return hw_nvme_each_block(h->hw, pci_addr, check_access, NULL) == -EACCES;
	return is_present(h, pci_addr) && !stor_has_user_driver(h, pci_addr);
}

/* ---- IOMMU groups ---- */

/* Adds the devices that get vfio-pci for an engine. Without memory, a notice may be missing. */
static void
add_endpoints(const struct stor_host *h, unsigned idx, struct pci_set *out)
{
	struct pci_addr endpoint;

	for (size_t i = 0; !h->prep.disable_vfio && i < h->engines[idx].n_bdevs; i++) {
		const struct stor_tier *t = &h->engines[idx].bdevs[i];

		for (size_t d = 0; t->class == STOR_CLASS_NVME && d < t->n_devices; d++)
			if (parse_endpoint(t->devices[d], &endpoint))
				(void)pci_set_add(out, &endpoint);
	}
}

static void
compare_groups(const struct stor_host *h, unsigned first, unsigned second)
{
	_cleanup_(pci_set_fini) struct pci_set firsts = PCI_SET_INIT, seconds = PCI_SET_INIT;
	struct dev_env                         env = env_of(h);
	char                                   a[PCI_ADDR_TEXT_MAX], b[PCI_ADDR_TEXT_MAX];

	add_endpoints(h, first, &firsts);
	add_endpoints(h, second, &seconds);
	vec_foreach (&seconds, y) {
		int64_t group = dev_iommu_group(&env, pci_addr_format(y, b));

		vec_foreach (&firsts, x) {
			if (group < 0 || dev_iommu_group(&env, pci_addr_format(x, a)) != group)
				continue;
			log_notice(
			    "engines %u and %u cannot both start: %s and %s are in IOMMU group "
			    "%lld, which only one process can open; put both into the "
			    "bdev_list of one engine, or enable ACS in the firmware",
			    first, second, a, b, (long long)group);
			break;
		}
	}
}

void
stor_warn_of_shared_groups(const struct stor_host *h)
{
	for (unsigned second = 1; second < h->n_engines; second++)
		for (unsigned first = 0; first < second; first++)
			compare_groups(h, first, second);
}

void
stor_warn_of_foreign_members(const struct stor_host *h, unsigned idx)
{
	_cleanup_(pci_set_fini) struct pci_set own = PCI_SET_INIT, all = PCI_SET_INIT;
	struct dev_env                         env = env_of(h);
	char                                   text[PCI_ADDR_TEXT_MAX];

	add_endpoints(h, idx, &own);
	for (unsigned i = 0; i < h->n_engines; i++)
		add_endpoints(h, i, &all);
	vec_foreach (&own, endpoint) {
		struct fault f = FAULT_INIT;

		if (dev_iommu_check(&env, pci_addr_format(endpoint, text), &all, &f) < 0)
			log_notice("engine %u may not start: %s; %s", idx, f.description,
				   f.resolution);
	}
}
