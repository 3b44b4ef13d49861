/*
 * Runs the in-use check before a request that could destroy data goes to upstream's helper. Our
 * helper checks for itself. The check needs root, so our helper in libexec runs it; where that is
 * not installed, this process does, and what it may not examine counts as in use.
 */
#include "storage/checked_call.h"

#include <string.h>
#include <sys/stat.h>

#include "common/str.h"
#include "device/in_use.h"
#include "device/iommu.h"
#include "device/late.h"
#include "storage_private.h"

#define NEEDS_OUR_HELPER                                                                           \
	"to check devices without root, install this daos_server's own " PBIN_HELPER               \
	" in libexec beside its bin directory"

/* ---- what a request endangers ---- */

/* A device that is mounted where it belongs holds the file system that the format replaces. */
static bool
describe_mkfs(const char *device, const char *target, struct pbin_in_use_req *ret)
{
	const struct stor_host host = {.ops = &stor_ops_system};
	struct stor_mount      mount;
	struct stat            st;

	if (str_empty(device) || stat(device, &st) != 0 || !S_ISBLK(st.st_mode))
		return false;
	if (stor_find_mount(&host, target, &mount) == 0 && mount.dev == st.st_rdev)
		return false;
	ret->device = (struct pbin_opt_int){.set = true, .value = (int64_t)st.st_rdev};
	return true;
}

static bool
describe_drives(char **addrs, size_t n, struct pbin_in_use_req *ret)
{
	ret->drives.v = addrs;
	ret->drives.n = n;
	return n > 0;
}

/* False if the request cannot destroy anything. *ret borrows from the request. */
static bool
describe(const char *method, void *req, struct pbin_in_use_req *ret)
{
	if (str_eq(method, PBIN_BDEV_PREPARE)) {
		ret->prepare = req;
		return !ret->prepare->clean_hugepages && !ret->prepare->clean_lockfiles;
	}
	if (str_eq(method, PBIN_BDEV_SCAN)) {
		struct pbin_bdev_scan_req *scan = req;

		return scan->for_format && describe_drives(scan->devices.v, scan->devices.n, ret);
	}
	if (str_eq(method, PBIN_BDEV_FORMAT)) {
		struct pbin_bdev_tier *tier = &((struct pbin_bdev_format_req *)req)->properties;

		return describe_drives(tier->devices.v, tier->devices.n, ret);
	}
	if (str_eq(method, PBIN_SCM_FORMAT)) {
		struct pbin_scm_format_req *scm = req;

		return scm->dcpm != NULL && describe_mkfs(scm->dcpm->device, scm->mountpoint, ret);
	}
	if (str_eq(method, PBIN_METADATA_FORMAT)) {
		struct pbin_meta_format_req *meta = req;

		return describe_mkfs(meta->device, meta->root_path, ret);
	}
	if (str_eq(method, PBIN_SCM_PREPARE)) {
		ret->pmem_reset = req;
		return ret->pmem_reset->reset;
	}
	return false;
}

/* ---- the check ---- */

static int
check_here(const struct pbin_in_use_req *req, struct pbin_in_use_resp *resp, struct fault *f)
{
	int r = dev_in_use(NULL, req, resp, f);

	if (geteuid() == 0)
		return r;
	if (r == -EBUSY)
		fault_resolve(f, "%s", NEEDS_OUR_HELPER);
	if (r == 0 && resp->skipped.n > 0) {
		char *longer = str_format("%s; " NEEDS_OUR_HELPER, resp->skipped.v[0]);

		if (longer == NULL)
			return -ENOMEM;
		free(resp->skipped.v[0]);
		resp->skipped.v[0] = longer;
	}
	return r;
}

static int
check(const struct pbin_in_use_req *req, struct pbin_in_use_resp *resp, struct fault *f)
{
	_cleanup_(freep) char *ours = pbin_find_in_libexec(PBIN_HELPER);
	struct pbin_opts opts = {.program = ours, .timeout_ms = PBIN_TIMEOUT_MS + DEV_LATE_WAIT_MS};

	if (ours == NULL)
		return check_here(req, resp, f);
	return pbin_call(&opts, PBIN_IN_USE, &PBIN_IN_USE_REQ, req, &PBIN_IN_USE_RESP, resp, f);
}

static int
move_skipped(struct pbin_in_use_resp *from, struct pbin_bdev_prepare_resp *to)
{
	int r = 0;

	vec_foreach (&from->skipped, why) {
		if (r == 0 && (r = vec_push(&to->skipped, *why)) == 0)
			*why = NULL;
	}
	return r;
}

static int
add_unbound(char *prepared, struct pbin_bdev_prepare_resp *resp, struct fault *f)
{
	struct pbin_in_use_resp unbound = {0};
	int r = check(&(struct pbin_in_use_req){.for_spdk = prepared}, &unbound, f);

	if (r == 0)
		r = move_skipped(&unbound, resp);
	pbin_fini(&PBIN_IN_USE_RESP, &unbound);
	return r;
}

/* To SPDK, a drive with the kernel's driver is missing. */
static void
explain_missing_drives(const struct pbin_bdev_scan_req *req, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf list    = STRBUF_INIT;
	struct pbin_in_use_resp              unbound = {0};
	struct fault                         ignored = FAULT_INIT;

	vec_foreach (&req->devices, d)
		strbuf_addf(&list, "%s%s", list.len > 0 ? " " : "", *d);
	if (check(&(struct pbin_in_use_req){.for_spdk = list.s}, &unbound, &ignored) == 0 &&
	    unbound.skipped.n > 0) {
		struct fault missing = *f;

		(void)fault_plain(f, -ENODEV, "%s: %s", missing.description, unbound.skipped.v[0]);
	}
	pbin_fini(&PBIN_IN_USE_RESP, &unbound);
}

/*
 * A prepare names exactly the devices that were found unused. A reset keeps its allow list, because
 * only an empty one reaches the drives that a VMD left without a driver.
 */
static int
prepare_unused(const struct pbin_opts *o, const struct pbin_bdev_prepare_req *req,
	       struct pbin_in_use_resp *found, struct pbin_bdev_prepare_resp *resp, struct fault *f)
{
	struct pbin_bdev_prepare_req own    = *req;
	_cleanup_(freep) char       *block  = NULL;
	char                         none[] = STOR_NO_DRIVE;
	int                          r;

	if (!req->reset) {
		own.allow_list = str_empty(found->unused) ? none : found->unused;
	} else if (!str_empty(found->used)) {
		block = str_format("%s %s", found->used, req->block_list ?: "");
		if (block == NULL)
			return -ENOMEM;
		own.block_list = str_trim(block);
	}
	r = pbin_call(o, PBIN_BDEV_PREPARE, &PBIN_BDEV_PREPARE_REQ, &own, &PBIN_BDEV_PREPARE_RESP,
		      resp, f);
	if (r == 0)
		r = move_skipped(found, resp);
	if (r == 0 && !req->reset && !str_empty(found->unused))
		r = add_unbound(found->unused, resp, f);
	if (r < 0)
		pbin_fini(&PBIN_BDEV_PREPARE_RESP, resp);
	else
		resp->vmd_prepared |= found->vmd;
	return r;
}

static bool
binds_for_spdk(const struct pbin_bdev_prepare_req *req)
{
	return !req->reset && !req->keep_driver && !req->clean_hugepages && !req->clean_lockfiles;
}

static int
helper_is_ours(const struct pbin_opts *o, bool *ret, struct fault *f)
{
	struct pbin_nothing   none = {0};
	struct pbin_ping_resp ping;
	int r = pbin_call(o, PBIN_PING, &PBIN_NOTHING, &none, &PBIN_PING_RESP, &ping, f);

	if (r == 0) {
		*ret = ping.kernel_nvme;
		pbin_fini(&PBIN_PING_RESP, &ping);
	}
	return r;
}

int
stor_checked_call(const struct pbin_opts *o, const char *method,
		  const struct pbin_message *req_type, const void *req,
		  const struct pbin_message *resp_type, void *resp, struct fault *f)
{
	struct pbin_in_use_req  at_risk = {0};
	struct pbin_in_use_resp found   = {0};
	bool                    is_ours = false;
	bool                    safe    = !describe(method, (void *)(uintptr_t)req, &at_risk);
	int                     r       = safe ? 0 : helper_is_ours(o, &safe, f);

	memset(resp, 0, resp_type->size);
	if (str_eq(method, PBIN_IN_USE))
		return check(req, resp, f);
	if (r == 0 && !safe)
		r = check(&at_risk, &found, f);
	if (r == 0 && !safe && at_risk.prepare != NULL)
		r = prepare_unused(o, req, &found, resp, f);
	else if (r == 0)
		r = pbin_call(o, method, req_type, req, resp_type, resp, f);
	if (r == 0 && at_risk.prepare != NULL && binds_for_spdk(at_risk.prepare))
		dev_iommu_warn(NULL, at_risk.prepare->allow_list ?: "");
	if (r == -EREMOTEIO && f != NULL && str_eq(method, PBIN_BDEV_SCAN) &&
	    helper_is_ours(o, &is_ours, NULL) == 0 && !is_ours)
		explain_missing_drives(req, f);
	pbin_fini(&PBIN_IN_USE_RESP, &found);
	return r;
}
