/*
 * What the host must offer for the configured devices.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/diagnostic.h"
#include "common/log.h"
#include "common/pci.h"
#include "server/host/preflight.h"
#include "server/host/steps.h"

static bool
has_drives(const struct cfg_server *cfg)
{
	for (size_t i = 0; i < cfg->n_engines; i++) {
		for (size_t t = 0; t < cfg->engines[i].n_storage; t++) {
			if (cfg->engines[i].storage[t].class == CFG_CLASS_NVME)
				return true;
		}
	}
	return false;
}

/* ---- what a host must have ---- */

#define LACKS_MAX 64

struct lacks {
	struct fault v[LACKS_MAX];
	size_t       n;
};

static struct fault *
next(struct lacks *l)
{
	return &l->v[l->n < LACKS_MAX - 1 ? l->n++
					  : l->n]; /* the last place holds whatever comes last */
}

/* Settings of the host that drives need. */
static void
find_settings(const struct cfg_server *cfg, struct lacks *l)
{
	bool thp = false;

	if (!has_drives(cfg) || cfg->disable_hugepages)
		return;
	if (!cfg->allow_thp && hw_thp_enabled(NULL, &thp) == 0 && thp)
		(void)fault_set(next(l), FAULT_SERVER_TRANSPARENT_HUGEPAGE_ENABLED,
				"transparent hugepage (THP) enabled on storage server, DAOS "
				"requires THP to be disabled");
	if (geteuid() == 0)
		return;
	if (cfg->disable_vfio)
		(void)fault_set(next(l), FAULT_SERVER_VFIO_DISABLED,
				"disable_vfio: true in config while running as non-root user with "
				"NVMe devices");
	if (!hw_iommu_present(NULL))
		(void)fault_set(
		    next(l), FAULT_SERVER_IOMMU_DISABLED,
		    "no IOMMU detected while running as non-root user with NVMe devices");
}

static bool
has_device(const char *name, bool drive)
{
	struct pci_addr a;
	struct stat     st;

	return drive ? pci_addr_parse(name, &a, NULL) == 0 && hw_has_drive_at(NULL, &a)
		     : stat(name, &st) == 0 && S_ISBLK(st.st_mode);
}

bool
srv_slot_is_empty(const struct cfg_tier *t, const char *slot)
{
	if (t->class == CFG_CLASS_FILE)
		return access(slot, F_OK) < 0 && errno == ENOENT;
	return !has_device(slot, t->class == CFG_CLASS_NVME);
}

/* Devices of a tier that are not there, or are something else. */
static void
find_missing(const struct cfg_tier *t, size_t engine, struct lacks *l)
{
	const struct cfg_list *devices = t->class == CFG_CLASS_DCPM ? &t->scm_list : &t->bdev_list;
	bool                   drives  = t->class == CFG_CLASS_NVME;

	if (!drives && t->class != CFG_CLASS_DCPM && t->class != CFG_CLASS_KDEV)
		return;
	for (size_t i = 0; i < devices->n; i++) {
		if (has_device(devices->v[i], drives))
			continue;
		(void)fault_plain(next(l), -ENODEV, "engine %zu: %s: this host has no %s %s",
				  engine, t->class == CFG_CLASS_DCPM ? "scm_list" : "bdev_list",
				  drives ? "drive" : "block device", devices->v[i]);
	}
}

int
srv_check_devices(const struct cfg_server *cfg, struct fault *f)
{
	struct lacks *l = calloc(1, sizeof(*l));
	int           r = l == NULL ? -ENOMEM : 0;

	if (l != NULL)
		find_settings(cfg, l);
	/* all at once: mending each may need a reboot */
	for (size_t i = 0; r == 0 && l->n > 1 && i < l->n; i++)
		log_error("%s: %s", l->v[i].description, l->v[i].resolution);
	if (r == 0 && l->n > 0) {
		*f = l->v[0];
		r  = -ENOTSUP;
	}
	free(l);
	return r;
}

static void
add_lack(const struct fault *f, void *arg)
{
	*next(arg) = *f;
}

int
srv_check_hardware(struct cfg_server *cfg, struct strbuf *out, size_t *ret_n)
{
	struct lacks *l = calloc(1, sizeof(*l));
	int           r = l == NULL ? -ENOMEM : srv_host_check(cfg, add_lack, l);

	if (r == 0)
		find_settings(cfg, l);
	for (size_t i = 0; r == 0 && i < cfg->n_engines; i++)
		for (size_t t = 0; t < cfg->engines[i].n_storage; t++)
			find_missing(&cfg->engines[i].storage[t], i, l);
	for (size_t i = 0; r == 0 && i < l->n; i++) {
		strbuf_add(out, "ERROR: ");
		diag_error(&(struct diag_layout){.out = out}, l->v[i].description, NULL,
			   fault_has_resolution(&l->v[i]) ? l->v[i].resolution : NULL);
	}
	*ret_n = r == 0 ? l->n : 0;
	free(l);
	return r;
}
