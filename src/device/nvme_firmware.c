/*
 * Firmware of drives: which one runs, and putting another there.
 */
#include <stdio.h>
#include <string.h>

#include "claim.h"
#include "common/fs.h"
#include "common/str.h"
#include "nvme.h"
#include "session.h"

#define IMAGE_MAX (256 * MIB)
#define FWUG_UNIT 4096
#define FWUG_ANY  0xff

#define COMMIT_STATUS(code) (NVME_SCT_CMD_SPECIFIC << 8 | (code))
#define STATUS_MASK         0x7ff
#define AFI_NEXT_SLOT       0x70 /* the slot that the next reset activates; 0: none */

/* ---- selection ---- */

static bool
has_duplicates(const struct pbin_firmware_req *req)
{
	for (size_t i = 0; i < req->devices.n; i++) {
		for (size_t k = i + 1; k < req->devices.n; k++) {
			if (str_eq(req->devices.v[i], req->devices.v[k]))
				return true;
		}
	}
	return false;
}

static bool
matches(const char *filter, const char *value)
{
	return str_empty(filter) || str_eq_nocase(filter, value);
}

/* The drives at the requested addresses; `missing_ok`: those of them that are there. */
static int
find_drives(const struct dev_env *env, const struct pbin_firmware_req *req, bool missing_ok,
	    dev_drives *ret, struct fault *f)
{
	struct fault absent = FAULT_INIT;
	int          r      = dev_drives_select(env, req->devices.v, req->devices.n, ret, &absent);

	if (r < 0 && missing_ok && absent.code == FAULT_BDEV_NOT_FOUND) {
		r = 0;
		for (size_t i = 0; r == 0 && i < req->devices.n; i++) {
			dev_drives one = {0};

			if (dev_drives_select(env, &req->devices.v[i], 1, &one, NULL) == 0 &&
			    one.n > 0)
				r = vec_push(ret, one.v[0]);
			vec_fini(&one);
		}
	} else if (r < 0 && f != NULL) {
		*f = absent;
	}
	return r;
}

/* A row and a drive for each that fits the request. */
static int
select_drives(const struct dev_env *env, const struct pbin_firmware_req *req, bool missing_ok,
	      struct pbin_nvme_firmware_resp *resp, dev_drives *ret, struct fault *f)
{
	dev_drives all = {0};
	int        r;

	if (has_duplicates(req))
		return fault_set(f, FAULT_BDEV_DUPLICATES_IN_DEVICE_LIST,
				 "duplicates in NVMe device list");
	r = find_drives(env, req, missing_ok, &all, f);
	if (r == 0)
		r = vec_reserve(&resp->results, all.n);
	if (r == 0)
		r = vec_reserve(ret, all.n);
	vec_foreach (&all, d) {
		struct pbin_nvme_firmware_result *row;
		struct fault                      why = FAULT_INIT;

		if (r < 0)
			break;
		if (req->devices.n == 0 && !dev_drive_is_reachable(env, d))
			continue;
		row  = &resp->results.v[resp->results.n++];
		*row = (struct pbin_nvme_firmware_result){0};
		r    = dev_drive_describe(env, d, &row->device, &why);
		if (r < 0 && why.set)
			r = dev_drive_describe_failure(d, &why, &row->device);
		if (r == 0 && (why.set || (matches(req->model, row->device.model) &&
					   matches(req->revision, row->device.fw_rev)))) {
			ret->v[ret->n++] = *d;
		} else if (r == 0) {
			pbin_fini(&PBIN_NVME_CTRLR, &row->device);
			resp->results.n--;
		}
	}
	vec_fini(&all);
	return r;
}

int
dev_nvme_firmware_query(const struct dev_env *env, const struct pbin_firmware_req *req,
			struct pbin_nvme_firmware_resp *resp, struct fault *f)
{
	dev_drives chosen = {0};
	int        r      = select_drives(env, req, true, resp, &chosen, f);

	vec_fini(&chosen);
	return r;
}

/* ---- update ---- */

static int
download(const struct dev_session *c, uint8_t fwug, char *image, size_t len)
{
	size_t piece = (size_t)FWUG_UNIT * (fwug == 0 || fwug == FWUG_ANY ? 1 : fwug);
	int    r     = 0;

	for (size_t at = 0; r == 0 && at < len; at += piece)
		r = dev_firmware_download(c, at, image + at, MIN(piece, len - at));
	return r;
}

static char *
staged(const struct dev_drive *d, const char *why, const char *detail)
{
	return str_format("firmware on %s is staged but not active: %s%s; reboot the host safely "
			  "(docs/maintenance.md)",
			  d->text, why, detail);
}

/* Resets the controller and checks that the new firmware runs. Returns the error text. */
static char *
activate(const struct dev_env *env, const struct dev_drive *d, struct dev_session *c,
	 const struct nvme_id_ctrl *before)
{
	_cleanup_(dev_claim_release) struct dev_claim claim = {0};
	struct fault                                  why   = FAULT_INIT;
	struct nvme_firmware_slot                     slots = {0};
	struct nvme_id_ctrl                           after = {0};
	int                                           r;

	/* a session through SPDK is exclusive already */
	if (c->user == NULL && dev_claim_drive(env, d, BLK_PROTECT_NOTHING, &claim, &why) < 0)
		return staged(d, "it needs a controller reset, but ", why.description);
	r = dev_controller_reset(d, c);
	if (r != 0)
		return staged(d, "the controller reset failed: ", dev_result_text(r));
	r = dev_identify(c, NVME_IDENTIFY_CNS_CTRL, 0, &after);
	if (r == 0 && memcmp(before->fr, after.fr, sizeof(after.fr)) == 0)
		r = dev_firmware_slot_log(c, &slots); /* the image may have the same revision */
	if (r != 0)
		return str_format("drive %s does not answer after its firmware update: %s", d->text,
				  dev_result_text(r));
	return (slots.afi & AFI_NEXT_SLOT) != 0
		   ? staged(d, "a controller reset did not activate it", "")
		   : strdup("");
}

static char *
update(const struct dev_env *env, const struct dev_drive *d, char *image, size_t len)
{
	_cleanup_(dev_session_close) struct dev_session c  = DEV_SESSION_INIT;
	struct fault                                    f  = FAULT_INIT;
	struct nvme_id_ctrl                             id = {0};
	int                                             r  = dev_session_open(env, d, &c, &f);

	if (r < 0)
		return strdup(f.set ? f.description : strerror(-r));
	r = dev_identify(&c, NVME_IDENTIFY_CNS_CTRL, 0, &id);
	if (r == 0)
		r = download(&c, id.fwug, image, len);
	if (r != 0)
		return str_format("firmware download to %s failed: %s", d->text,
				  dev_result_text(r));
	r = dev_firmware_commit(&c, NVME_FW_COMMIT_CA_REPLACE_AND_ACTIVATE);
	switch (r > 0 ? r & STATUS_MASK : r) {
	case 0:
	case COMMIT_STATUS(NVME_SC_FW_NEEDS_RESET):
		return activate(env, d, &c, &id);
	case COMMIT_STATUS(NVME_SC_FW_NEEDS_CONV_RESET):
		return staged(d, "it needs a conventional reset", "");
	case COMMIT_STATUS(NVME_SC_FW_NEEDS_SUBSYS_RESET):
		return staged(d, "it needs an NVM subsystem reset or a power cycle", "");
	default:
		return str_format("firmware commit on %s failed: %s", d->text, dev_result_text(r));
	}
}

int
dev_nvme_firmware_update(const struct dev_env *env, const struct pbin_firmware_req *req,
			 struct pbin_nvme_firmware_resp *resp, struct fault *f)
{
	_cleanup_(freep) char *image  = NULL;
	dev_drives             chosen = {0};
	size_t                 len    = 0;
	int                    r;

	if (str_empty(req->path))
		return fault_plain(f, -EINVAL, "missing path to firmware file");
	r = fs_read_file(req->path, IMAGE_MAX, &image, &len);
	if (r < 0 || len == 0 || len % 4 != 0)
		return fault_plain(f, r < 0 ? r : -EINVAL, "firmware file %s: %s", req->path,
				   r < 0 ? strerror(-r) : "its size is not a multiple of 4 bytes");
	r = select_drives(env, req, false, resp, &chosen, f);
	if (r == 0 && chosen.n == 0)
		r = fault_set(f, FAULT_BDEV_NO_DEVICES_MATCH_FILTER,
			      "no NVMe device controllers matched the filter criteria");
	for (size_t i = 0; r == 0 && i < chosen.n; i++) {
		struct pbin_nvme_firmware_result *row = &resp->results.v[i];

		row->error = pbin_nvme_failed(&row->device) ? strdup(row->device.info)
							    : update(env, &chosen.v[i], image, len);
		r          = row->error ? 0 : -ENOMEM;
	}
	vec_fini(&chosen);
	return r;
}
