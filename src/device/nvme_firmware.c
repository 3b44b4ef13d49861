/*
 * Firmware of drives: which one runs, and putting another there.
 */
#include <stdio.h>
#include <string.h>

#include "claim.h"
#include "common/fs.h"
#include "common/str.h"
#include "nvme.h"
#include "parallel.h"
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
		_cleanup_(freep) char **present = calloc(req->devices.n, sizeof(*present));
		size_t                  n       = 0;

		r = present != NULL ? 0 : -ENOMEM;
		for (size_t i = 0; r == 0 && i < req->devices.n; i++) {
			dev_drives one = {0};

			if (dev_drives_select(env, &req->devices.v[i], 1, &one, NULL) == 0)
				present[n++] = req->devices.v[i];
			vec_fini(&one);
		}
		if (n > 0)
			r = dev_drives_select(env, present, n, ret, f);
	} else if (r < 0 && f != NULL) {
		*f = absent;
	}
	return r;
}

/* The drives of a request while they are open. Until selection_finish(), row i belongs to job i. */
struct selection {
	const struct pbin_firmware_req *req;
	struct pbin_nvme_firmware_resp *resp;
	dev_drives                      drives;
	struct dev_batch                batch;
};

static void
selection_fini(struct selection *s)
{
	dev_batch_fini(&s->batch);
	vec_fini(&s->drives);
}

/* A drive that does not answer may be one that the filters mean. */
static bool
is_selected(const struct selection *s, size_t index)
{
	const struct pbin_nvme_ctrlr *device = &s->resp->results.v[index].device;

	return pbin_nvme_failed(device) ||
	       (matches(s->req->model, device->model) && matches(s->req->revision, device->fw_rev));
}

static int
selection_describe(const struct dev_batch *b, size_t index, void *arg)
{
	const struct selection *s = arg;

	return dev_drive_describe(b->env, &b->jobs[index], &s->resp->results.v[index].device);
}

/* A query leaves out drives that are missing. An update fails for them. */
static int
selection_open(const struct dev_env *env, enum dev_access access, struct selection *s,
	       struct fault *f)
{
	int r;

	if (has_duplicates(s->req))
		return fault_set(f, FAULT_BDEV_DUPLICATES_IN_DEVICE_LIST,
				 "duplicates in NVMe device list");
	r = find_drives(env, s->req, access == DEV_ACCESS_READ, &s->drives, f);
	if (r == 0)
		r = vec_reserve(&s->resp->results, s->drives.n);
	if (r == 0)
		r = dev_batch_init(&s->batch, env, &s->drives);
	if (r < 0)
		return r;
	while (s->resp->results.n < s->batch.n)
		s->resp->results.v[s->resp->results.n++] = (struct pbin_nvme_firmware_result){0};
	dev_batch_open(&s->batch, access);
	dev_batch_run(&s->batch, "reading", selection_describe, s);
	for (size_t i = 0; r == 0 && i < s->batch.n; i++) {
		const struct dev_job *j = &s->batch.jobs[i];

		if (j->err < 0 && j->fault.set)
			r = dev_drive_describe_failure(j->drive, &j->fault,
						       &s->resp->results.v[i].device);
		else
			r = j->err;
	}
	return r;
}

/* Keeps the rows of the drives that fit the request. */
static void
selection_finish(const struct selection *s)
{
	size_t n = 0;

	for (size_t i = 0; i < s->resp->results.n; i++) {
		if (is_selected(s, i))
			s->resp->results.v[n++] = s->resp->results.v[i];
		else
			pbin_fini(&PBIN_NVME_CTRLR, &s->resp->results.v[i].device);
	}
	s->resp->results.n = n;
}

int
dev_nvme_firmware_query(const struct dev_env *env, const struct pbin_firmware_req *req,
			struct pbin_nvme_firmware_resp *resp, struct fault *f)
{
	_cleanup_(selection_fini) struct selection s = {.req = req, .resp = resp};
	int r = selection_open(env, DEV_ACCESS_READ, &s, f);

	if (r == 0)
		selection_finish(&s);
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
activate(const struct dev_env *env, const struct dev_drive *d, const struct dev_session *c,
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
	r = dev_controller_reset(c);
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
update(const struct dev_env *env, const struct dev_job *j, char *image, size_t len)
{
	const struct dev_drive   *d  = j->drive;
	const struct dev_session *c  = &j->session;
	struct nvme_id_ctrl       id = {0};
	int                       r  = dev_identify(c, NVME_IDENTIFY_CNS_CTRL, 0, &id);

	if (r == 0)
		r = download(c, id.fwug, image, len);
	if (r != 0)
		return str_format("firmware download to %s failed: %s", d->text,
				  dev_result_text(r));
	r = dev_firmware_commit(c, NVME_FW_COMMIT_CA_REPLACE_AND_ACTIVATE);
	switch (r > 0 ? r & STATUS_MASK : r) {
	case 0:
	case COMMIT_STATUS(NVME_SC_FW_NEEDS_RESET):
		return activate(env, d, c, &id);
	case COMMIT_STATUS(NVME_SC_FW_NEEDS_CONV_RESET):
		return staged(d, "it needs a conventional reset", "");
	case COMMIT_STATUS(NVME_SC_FW_NEEDS_SUBSYS_RESET):
		return staged(d, "it needs an NVM subsystem reset or a power cycle", "");
	default:
		return str_format("firmware commit on %s failed: %s", d->text, dev_result_text(r));
	}
}

struct update {
	struct selection selection;
	char            *image;
	size_t           len;
};

static bool
is_same_drive(const struct selection *s, size_t a, size_t b)
{
	const struct pbin_nvme_ctrlr *x = &s->resp->results.v[a].device;
	const struct pbin_nvme_ctrlr *y = &s->resp->results.v[b].device;

	return s->batch.jobs[a].err == 0 && s->batch.jobs[b].err == 0 &&
	       str_eq(x->model, y->model) && str_eq(x->serial, y->serial);
}

/*
 * The controllers of one drive, such as its two ports, share their firmware, and NVMe forbids
 * downloads that overlap. So the job of the first controller updates them all in turn.
 */
static void
update_drive(size_t index, void *arg)
{
	const struct update    *u = arg;
	const struct selection *s = &u->selection;

	for (size_t i = 0; i < s->batch.n; i++) {
		if (!is_same_drive(s, i, index) || !is_selected(s, i))
			continue;
		if (i < index)
			return;
		s->resp->results.v[i].error =
		    update(s->batch.env, &s->batch.jobs[i], u->image, u->len);
	}
}

static const char *
update_name(size_t index, void *arg)
{
	return ((const struct update *)arg)->selection.drives.v[index].text;
}

static int
update_all(struct update *u, struct fault *f)
{
	struct pbin_nvme_firmware_resp *resp = u->selection.resp;

	dev_parallel("updating firmware", u->selection.batch.n, update_drive, update_name, u);
	selection_finish(&u->selection);
	if (resp->results.n == 0)
		return fault_set(f, FAULT_BDEV_NO_DEVICES_MATCH_FILTER,
				 "no NVMe device controllers matched the filter criteria");
	vec_foreach (&resp->results, row) {
		if (pbin_nvme_failed(&row->device))
			row->error = strdup(row->device.info);
		if (row->error == NULL)
			return -ENOMEM;
	}
	return 0;
}

int
dev_nvme_firmware_update(const struct dev_env *env, const struct pbin_firmware_req *req,
			 struct pbin_nvme_firmware_resp *resp, struct fault *f)
{
	struct update u = {.selection = {.req = req, .resp = resp}};
	int           r;

	if (str_empty(req->path))
		return fault_plain(f, -EINVAL, "missing path to firmware file");
	r = fs_read_file(req->path, IMAGE_MAX, &u.image, &u.len);
	if (r < 0 || u.len == 0 || u.len % 4 != 0)
		r = fault_plain(f, r < 0 ? r : -EINVAL, "firmware file %s: %s", req->path,
				r < 0 ? strerror(-r) : "its size is not a multiple of 4 bytes");
	if (r == 0)
		r = selection_open(env, DEV_ACCESS_WRITE, &u.selection, f);
	if (r == 0)
		r = update_all(&u, f);
	selection_fini(&u.selection);
	free(u.image);
	return r;
}
