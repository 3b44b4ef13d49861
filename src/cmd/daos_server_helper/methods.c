/*
 * Methods of the protocol and who does them: the device room for real hardware, the storage room for
 * file systems and files.
 */
#include "methods.h"

#include "device/device.h"
#include "device/in_use.h"
#include "guarded.h"

/* A function of a room in the shape of a method. */
#define METHOD(name, call)                                                                         \
	static int name(const void *req, void *resp, void *arg, struct fault *f)                   \
	{                                                                                          \
		return call;                                                                       \
	}

METHOD(scm_scan, dev_pmem_scan(NULL, req, resp, f))
METHOD(scm_prepare, dev_pmem_prepare(NULL, req, resp, f))
METHOD(bdev_scan, dev_nvme_scan(NULL, req, resp, f))
METHOD(in_use, dev_in_use(NULL, req, resp, f))
METHOD(nvme_query, dev_nvme_firmware_query(NULL, req, resp, f))
METHOD(scm_query, dev_pmem_firmware_query(NULL, req, resp, f))

const struct pbin_method helper_methods[] = {
    {PBIN_METADATA_MOUNT, &PBIN_META_MOUNT_REQ, &PBIN_MOUNT_RESP, helper_meta_mount},
    {PBIN_METADATA_UNMOUNT, &PBIN_META_MOUNT_REQ, &PBIN_MOUNT_RESP, helper_meta_unmount},
    {PBIN_METADATA_FORMAT, &PBIN_META_FORMAT_REQ, &PBIN_NOTHING, helper_meta_format},
    {PBIN_METADATA_CHECK, &PBIN_META_FORMAT_REQ, &PBIN_BOOL_RESP, helper_meta_check},
    {PBIN_SCM_MOUNT, &PBIN_SCM_MOUNT_REQ, &PBIN_MOUNT_RESP, helper_scm_mount},
    {PBIN_SCM_UNMOUNT, &PBIN_SCM_MOUNT_REQ, &PBIN_MOUNT_RESP, helper_scm_unmount},
    {PBIN_SCM_FORMAT, &PBIN_SCM_FORMAT_REQ, &PBIN_SCM_FORMAT_RESP, helper_scm_format},
    {PBIN_SCM_CHECK, &PBIN_SCM_FORMAT_REQ, &PBIN_SCM_FORMAT_RESP, helper_scm_check},
    {PBIN_SCM_SCAN, &PBIN_SCM_SCAN_REQ, &PBIN_SCM_SCAN_RESP, scm_scan},
    {PBIN_SCM_PREPARE, &PBIN_SCM_PREPARE_REQ, &PBIN_SCM_PREPARE_RESP, scm_prepare},
    {PBIN_BDEV_PREPARE, &PBIN_BDEV_PREPARE_REQ, &PBIN_BDEV_PREPARE_RESP, helper_bdev_prepare},
    {PBIN_BDEV_SCAN, &PBIN_BDEV_SCAN_REQ, &PBIN_BDEV_SCAN_RESP, bdev_scan},
    {PBIN_BDEV_FORMAT, &PBIN_BDEV_FORMAT_REQ, &PBIN_BDEV_FORMAT_RESP, helper_bdev_format},
    {PBIN_BDEV_WRITE_CONFIG, &PBIN_BDEV_WRITE_CONFIG_REQ, &PBIN_NOTHING, helper_write_config},
    {PBIN_BDEV_READ_CONFIG, &PBIN_BDEV_READ_CONFIG_REQ, &PBIN_NOTHING, helper_read_config},
    {PBIN_IN_USE, &PBIN_IN_USE_REQ, &PBIN_IN_USE_RESP, in_use},
};
const size_t helper_n_methods = ARRAY_SIZE(helper_methods);

const struct pbin_method helper_firmware_methods[] = {
    {PBIN_SCM_FIRMWARE_QUERY, &PBIN_SCM_FIRMWARE_REQ, &PBIN_SCM_FIRMWARE_RESP, scm_query},
    {PBIN_SCM_FIRMWARE_UPDATE, &PBIN_SCM_FIRMWARE_REQ, &PBIN_SCM_FIRMWARE_RESP, helper_scm_update},
    {PBIN_NVME_FIRMWARE_QUERY, &PBIN_NVME_FIRMWARE_REQ, &PBIN_NVME_FIRMWARE_RESP, nvme_query},
    {PBIN_NVME_FIRMWARE_UPDATE, &PBIN_NVME_FIRMWARE_REQ, &PBIN_NVME_FIRMWARE_RESP, helper_nvme_update},
};
const size_t helper_n_firmware_methods = ARRAY_SIZE(helper_firmware_methods);
