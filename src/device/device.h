/*
 * The host's drives and persistent memory as they really are. Only the privileged helper links this
 * room: it needs root, and libnvme, libndctl.
 *
 * Each function answers one request of the helper's protocol (pbin/messages.h). Answers are zeroed
 * before and released with pbin_fini() by the caller, also after a failure. `env` may be NULL: the
 * machine itself, with what this build has.
 */
#pragma once

#include "pbin/messages.h"

struct dev_user_ops;

struct dev_env {
	const char *root; /* put before /sys, /proc, /dev, /run and /var; NULL = none */
	/*
	 * Runs a program to its end; what it printed in *ret_out (fresh memory, may be NULL). 0, -ENOENT
	 * when there is no such program, -EIO when it failed. NULL: really.
	 */
	int (*run)(char *const *argv, char **ret_out);
	/* How drives with a driver for user space are reached (session.h); NULL: not at all. */
	const struct dev_user_ops *user;
	unsigned                   late_wait_ms; /* for late controllers; 0: DEV_LATE_WAIT_MS */
};

/* ---- drives ---- */

/*
 * Identity, health, link and namespaces of NVMe drives. Fault 304 when requested ones are missing. A
 * drive that does not answer is listed with its error (pbin_nvme_failed()), unless it is the only one
 * requested: then its error is the result.
 */
int dev_nvme_scan(const struct dev_env *env, const struct pbin_bdev_scan_req *req,
		  struct pbin_bdev_scan_resp *resp, struct fault *f);

/*
 * Erases drives, all at the same time: each namespace is discarded and both of its ends are zeroed.
 * A drive in use (claim.h) is refused. What happened to each is in the answer, fault 302 or nothing.
 */
int dev_nvme_format(const struct dev_env *env, const struct pbin_bdev_tier *tier,
		    struct pbin_bdev_format_resp *resp, struct fault *f);

/*
 * Hugepages and drivers: a prepare, a reset or a clean-up (storage.md §6). Drives and VMDs in
 * use are left alone and listed in the answer.
 */
int dev_nvme_prepare(const struct dev_env *env, const struct pbin_bdev_prepare_req *req,
		     struct pbin_bdev_prepare_resp *resp, struct fault *f);

/* Selection by address, model and revision: faults 304, 305, 306. */
int dev_nvme_firmware_query(const struct dev_env *env, const struct pbin_firmware_req *req,
			    struct pbin_nvme_firmware_resp *resp, struct fault *f);
/*
 * Downloads the image to all selected drives at once and activates it by a controller reset. Errors are a
 * drive's own; firmware that is staged but does not run yet is one.
 */
int dev_nvme_firmware_update(const struct dev_env *env, const struct pbin_firmware_req *req,
			     struct pbin_nvme_firmware_resp *resp, struct fault *f);

/* ---- persistent memory ---- */

int dev_pmem_scan(const struct dev_env *env, const struct pbin_scm_scan_req *req,
		  struct pbin_scm_scan_resp *resp, struct fault *f);
/* Regions and fsdax namespaces made, or removed: what is done in which state is storage.md §3.1. */
int dev_pmem_prepare(const struct dev_env *env, const struct pbin_scm_prepare_req *req,
		     struct pbin_scm_prepare_resp *resp, struct fault *f);

/*
 * Selection by UID, part number and revision: fault 209, and for an update 210. Errors of a module are in
 * its row.
 */
int dev_pmem_firmware_query(const struct dev_env *env, const struct pbin_firmware_req *req,
			    struct pbin_scm_firmware_resp *resp, struct fault *f);
int dev_pmem_firmware_update(const struct dev_env *env, const struct pbin_firmware_req *req,
			     struct pbin_scm_firmware_resp *resp, struct fault *f);
