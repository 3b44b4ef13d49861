/*
 * Block devices of class nvme, and the table of all classes. Drives are examined and erased by the
 * privileged helper, all of a tier at the same time.
 */
#include <string.h>

#include "common/pci.h"
#include "common/str.h"
#include "pbin/messages.h"
#include "pbin/pbin.h"
#include "storage/device.h"
#include "storage/drivers.h"
#include "storage_private.h"

/* There, not in use, and with a driver that lets the helper look at it. */
static int
nvme_check(const struct stor_host *h, const struct stor_tier *t, const char *device,
	   struct fault *f)
{
	struct pbin_bdev_scan_req  req = {
	     .forwarded = true, .vmd_enabled = h->prep.vmd_prepared, .for_format = true};
	struct pbin_bdev_scan_resp resp;
	int                        r = vec_push(&req.devices, (char *)(uintptr_t)device);

	if (r == 0)
		r = h->ops->helper(h->ops, PBIN_HELPER, PBIN_BDEV_SCAN, &PBIN_BDEV_SCAN_REQ, &req,
				   &PBIN_BDEV_SCAN_RESP, &resp, f);
	if (r == 0)
		pbin_fini(&PBIN_BDEV_SCAN_RESP, &resp);
	vec_fini(&req.devices);
	return r;
}

bool
stor_drive_is(const char *listed, const char *result)
{
	struct pci_addr a, b, vmd;

	if (pci_addr_parse(listed, &a, NULL) < 0 || pci_addr_parse(result, &b, NULL) < 0)
		return str_eq(listed, result);
	return pci_addr_compare(&a, &b) == 0 ||
	       (pci_addr_vmd(&b, &vmd) && pci_addr_compare(&a, &vmd) == 0);
}

static void
take_result(const struct pbin_bdev_format_resp *resp, const char *device, struct fault *f)
{
	bool found = false;

	vec_foreach (&resp->devices, row) {
		if (!stor_drive_is(device, row->device))
			continue;
		found = true;
		if (row->error != NULL && !f->set)
			pbin_fault_get(row->error, f);
	}
	if (!found)
		(void)fault_set(f, FAULT_BDEV_FORMAT_FAILURE,
				"NVMe format failed on \"%s\": the helper gave no result for it",
				device); /* the fault is the result */
}

static int
nvme_format_tier(const struct stor_host *h, const struct stor_tier *t, struct fault *results,
		 struct fault *f)
{
	struct pbin_bdev_format_resp resp;
	struct pbin_bdev_format_req  req = {.forwarded        = true,
					    .properties.class = (char *)(uintptr_t) "nvme",
					    .properties.tier  = t->number,
					    .properties.roles = t->role_bits,
					    .owner_uid        = h->uid,
					    .owner_gid        = h->gid,
					    .hostname         = h->hostname,
					    .vmd_enabled      = h->prep.vmd_prepared};
	size_t                       n   = t->n_devices;
	int                          r   = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		if (!results[i].set)
			r = vec_push(&req.properties.devices, t->devices[i]);
	}
	if (r == 0 && req.properties.devices.n > 0) {
		r = h->ops->helper(h->ops, PBIN_HELPER, PBIN_BDEV_FORMAT, &PBIN_BDEV_FORMAT_REQ,
				   &req, &PBIN_BDEV_FORMAT_RESP, &resp, f);
		for (size_t i = 0; r == 0 && i < n; i++) {
			if (!results[i].set)
				take_result(&resp, t->devices[i], &results[i]);
			/* It was in use at the server's start. A failure is the drive's result. */
			if (!results[i].set && stor_drive_is_unprepared(h, t->devices[i]))
				(void)stor_nvme_rebind(h, t->devices[i], &results[i]);
		}
		if (r == 0)
			pbin_fini(&PBIN_BDEV_FORMAT_RESP, &resp);
	}
	vec_fini(&req.properties.devices);
	return r;
}

static int
unknown_refuse(const struct stor_host *h, const struct stor_tier *t, const char *device,
	       struct fault *f)
{
	return fault_set(f, FAULT_BDEV_FORMAT_UNKNOWN_CLASS,
			 "format of %s: bdev class is not known", device);
}

const struct stor_bdev_provider        stor_bdev_nvme    = {.check       = nvme_check,
							    .format_tier = nvme_format_tier};
static const struct stor_bdev_provider stor_bdev_unknown = {.check  = unknown_refuse,
							    .format = unknown_refuse};

const struct stor_bdev_provider *
stor_bdev_provider(enum stor_class c)
{
	switch (c) {
	case STOR_CLASS_FILE:
		return &stor_bdev_file;
	case STOR_CLASS_KDEV:
		return &stor_bdev_kdev;
	case STOR_CLASS_NVME:
		return &stor_bdev_nvme;
	default:
		return &stor_bdev_unknown;
	}
}
