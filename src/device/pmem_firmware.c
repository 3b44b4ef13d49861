/*
 * Firmware of memory modules through libndctl: asked for, and sent in pieces. A new one runs after the
 * next power cycle. Modules that do not know these commands say so in their row.
 */
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/str.h"
#include "pmem.h"

#define IMAGE_MAX     (64 * MIB)
#define STATUS_STAGED 1

/* Bounds for the polling interval and the verification time that a module reports. */
#define POLL_MIN_US   1000U
#define POLL_MAX_US   500000U
#define VERIFY_MAX_US 120000000U

typedef int (*module_fn)(struct ndctl_dimm *d, const char *image, size_t len,
			 struct pbin_scm_firmware_result *row);

/* Product, revision, security revision and build, in binary-coded decimal: 01.02.00.5395. */
static char *
version_text(unsigned long long version)
{
	if (version == 0 || version == ULLONG_MAX)
		return strdup("");
	return str_format("%02llx.%02llx.%02llx.%04llx", version >> 32, version >> 24 & 0xff,
			  version >> 16 & 0xff, version & 0xffff);
}

/* ---- asking ---- */

char *
dev_pmem_firmware_revision(struct ndctl_dimm *d)
{
	struct ndctl_cmd  *cmd     = ndctl_dimm_cmd_new_fw_get_info(d);
	unsigned long long version = 0;

	if (cmd != NULL && ndctl_cmd_submit(cmd) >= 0)
		version = ndctl_cmd_fw_info_get_run_version(cmd);
	if (cmd != NULL)
		ndctl_cmd_unref(cmd);
	return version_text(version);
}

static int
query(struct ndctl_dimm *d, const char *image, size_t len, struct pbin_scm_firmware_result *row)
{
	struct ndctl_cmd *cmd = ndctl_dimm_cmd_new_fw_get_info(d);

	if (cmd == NULL || ndctl_cmd_submit(cmd) < 0) {
		row->error = strdup("the module does not tell its firmware");
	} else {
		unsigned long long next = ndctl_cmd_fw_info_get_updated_version(cmd);

		row->info = calloc(1, sizeof(*row->info));
		if (row->info != NULL)
			*row->info = (struct pbin_scm_firmware_info){
			    .active_version = version_text(ndctl_cmd_fw_info_get_run_version(cmd)),
			    .staged_version = version_text(next),
			    .image_max_size = ndctl_cmd_fw_info_get_storage_size(cmd),
			    .update_status  = next != 0 && next != ULLONG_MAX ? STATUS_STAGED : 0,
			};
	}
	if (cmd != NULL)
		ndctl_cmd_unref(cmd);
	return row->error || row->info ? 0 : -ENOMEM;
}

/* ---- updating ---- */

static bool
submit(struct ndctl_cmd *cmd)
{
	bool good = cmd != NULL && ndctl_cmd_submit(cmd) >= 0 &&
		    ndctl_cmd_fw_xlat_firmware_status(cmd) == FW_SUCCESS;

	if (cmd != NULL)
		ndctl_cmd_unref(cmd);
	return good;
}

/* A module verifies the image after the transfer has finished. Returns the error, or NULL. */
static const char *
await_verification(struct ndctl_cmd *start, unsigned poll_us, unsigned limit_us)
{
	struct ndctl_cmd *cmd    = ndctl_dimm_cmd_new_fw_finish_query(start);
	enum ND_FW_STATUS status = FW_EUNKNOWN;
	bool              staged;

	poll_us = MIN(MAX(poll_us, POLL_MIN_US), POLL_MAX_US);
	if (limit_us == 0 || limit_us > VERIFY_MAX_US)
		limit_us = VERIFY_MAX_US;
	for (unsigned waited_us = 0; cmd != NULL; waited_us += poll_us) {
		status = ndctl_cmd_submit(cmd) < 0 ? FW_EUNKNOWN
						   : ndctl_cmd_fw_xlat_firmware_status(cmd);
		if (status != FW_EBUSY || waited_us > limit_us)
			break;
		(void)usleep(poll_us);
	}
	staged = status == FW_SUCCESS && ndctl_cmd_fw_fquery_get_fw_rev(cmd) != 0;
	if (cmd != NULL)
		ndctl_cmd_unref(cmd);
	if (status == FW_EBADFW)
		return "the module rejected the image: verification failed";
	if (status == FW_EBUSY || status == FW_ENORES)
		return "the module did not verify the image in time";
	return staged ? NULL : "the module did not confirm that the image is staged";
}

/* What went wrong, or NULL. */
static const char *
send_image(struct ndctl_dimm *d, const char *image, size_t len)
{
	struct ndctl_cmd *info  = ndctl_dimm_cmd_new_fw_get_info(d), *start;
	unsigned          piece = 0, poll_us = 0, limit_us = 0;
	const char       *wrong = NULL;

	if (info != NULL && ndctl_cmd_submit(info) >= 0) {
		piece    = ndctl_cmd_fw_info_get_max_send_len(info);
		poll_us  = ndctl_cmd_fw_info_get_query_interval(info);
		limit_us = ndctl_cmd_fw_info_get_max_query_time(info);
	}
	if (info != NULL)
		ndctl_cmd_unref(info);
	if (piece == 0 || piece == UINT_MAX)
		return "the module takes no firmware";
	start = ndctl_dimm_cmd_new_fw_start_update(d);
	if (start == NULL || ndctl_cmd_submit(start) < 0 ||
	    ndctl_cmd_fw_xlat_firmware_status(start) != FW_SUCCESS)
		wrong = "the module refuses an update now";
	for (size_t at = 0; wrong == NULL && at < len; at += piece) {
		unsigned n = (unsigned)MIN(piece, len - at);

		if (!submit(ndctl_dimm_cmd_new_fw_send(start, (unsigned)at, n,
						       (void *)(uintptr_t)(image + at))))
			wrong = "the module did not take the whole image";
	}
	if (wrong == NULL && !submit(ndctl_dimm_cmd_new_fw_finish(start)))
		wrong = "the module refuses the image";
	else if (wrong == NULL)
		wrong = await_verification(start, poll_us, limit_us);
	else if (start != NULL)
		(void)submit(ndctl_dimm_cmd_new_fw_abort(start)); /* the first failure is told */
	if (start != NULL)
		ndctl_cmd_unref(start);
	return wrong;
}

static int
update(struct ndctl_dimm *d, const char *image, size_t len, struct pbin_scm_firmware_result *row)
{
	const char *wrong = send_image(d, image, len);

	row->error = strdup(wrong ? wrong : "");
	return row->error ? 0 : -ENOMEM;
}

/* ---- both ---- */

/* Modules are listed in the order in which the scan found them. */
static int
each_chosen(struct ndctl_ctx *ctx, struct pbin_scm_scan_resp *scan, const bool *chosen,
	    module_fn fn, const char *image, size_t len, struct pbin_scm_firmware_resp *resp)
{
	struct ndctl_bus  *bus;
	struct ndctl_dimm *d;
	size_t             i = 0;
	int                r = vec_reserve(&resp->results, scan->modules.n);

	ndctl_bus_foreach(ctx, bus)
	{
		ndctl_dimm_foreach(bus, d)
		{
			struct pbin_scm_firmware_result *row;

			if (r < 0 || i >= scan->modules.n || !chosen[i++])
				continue;
			row                    = &resp->results.v[resp->results.n++];
			*row                   = (struct pbin_scm_firmware_result){0};
			row->module            = scan->modules.v[i - 1];
			scan->modules.v[i - 1] = (struct pbin_scm_module){0}; /* the row's now */
			r                      = fn(d, image, len, row);
		}
	}
	return r;
}

static int
run(const struct dev_env *env, const struct pbin_firmware_req *req, module_fn fn, const char *image,
    size_t len, struct pbin_scm_firmware_resp *resp, struct fault *f)
{
	struct pbin_scm_scan_resp scan   = {0};
	struct pbin_scm_scan_req  all    = {0};
	_cleanup_(freep) bool    *chosen = NULL;
	struct ndctl_ctx         *ctx    = NULL;
	int                       r      = dev_pmem_scan(env, &all, &scan, f);

	if (r == 0 && scan.modules.n > 0) {
		struct fault why = FAULT_INIT;

		chosen = calloc(scan.modules.n, sizeof(*chosen));
		r      = chosen ? dev_pmem_select(scan.modules.v, scan.modules.n, req, chosen, &why)
				: -ENOMEM;
		/* A query of many hosts may name the modules of other hosts. */
		if (image == NULL && why.code == FAULT_SCM_NO_DEVICES_MATCH_FILTER)
			r = 0;
		else if (why.set && f != NULL)
			*f = why;
		if (r == 0)
			r = ndctl_new(&ctx);
		if (r == 0)
			r = each_chosen(ctx, &scan, chosen, fn, image, len, resp);
	} else if (r == 0 && len > 0) {
		r = fault_plain(f, -ENODEV, "no PMem modules");
	}
	if (ctx != NULL)
		ndctl_unref(ctx);
	pbin_fini(&PBIN_SCM_SCAN_RESP, &scan);
	return r;
}

int
dev_pmem_firmware_query(const struct dev_env *env, const struct pbin_firmware_req *req,
			struct pbin_scm_firmware_resp *resp, struct fault *f)
{
	return run(env, req, query, NULL, 0, resp, f);
}

int
dev_pmem_firmware_update(const struct dev_env *env, const struct pbin_firmware_req *req,
			 struct pbin_scm_firmware_resp *resp, struct fault *f)
{
	_cleanup_(freep) char *image = NULL;
	size_t                 len   = 0;
	int                    r;

	if (str_empty(req->path))
		return fault_plain(f, -EINVAL, "missing path to firmware file");
	r = fs_read_file(req->path, IMAGE_MAX, &image, &len);
	if (r < 0 || len == 0)
		return fault_plain(f, r < 0 ? r : -EINVAL, "firmware file %s: %s", req->path,
				   r < 0 ? strerror(-r) : "it is empty");
	return run(env, req, update, image, len, resp, f);
}
