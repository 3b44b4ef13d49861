/*
 * Erasing drives. They are claimed, opened, erased and shut down together, so that the slowest
 * decides how long it takes.
 *
 * Format NVM is not used: it can outlast every caller, and on some drives it also erases namespaces
 * that are attached to other controllers, which no check on this host can see.
 */
#include <string.h>

#include "claim.h"
#include "common/str.h"
#include "module.h"
#include "nvme.h"
#include "session.h"

#define DISCARD_LIMIT_S 30 /* a drive; dmg waits 5 minutes for the whole host */

static int
failed(const struct dev_drive *d, const char *why, struct fault *f)
{
	return fault_set(f, FAULT_BDEV_FORMAT_FAILURE, "NVMe format failed on \"%s\": %s", d->text,
			 why);
}

/* ---- one drive ---- */

static int
refused(const struct dev_drive *d, const struct fault *why, struct fault *f)
{
	int r = failed(d, why->description, f);

	if (fault_has_resolution(why))
		fault_resolve(f, "%s", why->resolution);
	return r;
}

static int
claim_for_format(const struct dev_env *env, const struct dev_drive *d, struct dev_claim *claim,
		 struct fault *f)
{
	struct fault why = FAULT_INIT;

	return dev_claim_drive(env, d, BLK_PROTECT_VOLUMES, claim, &why) < 0 ? refused(d, &why, f)
									     : 0;
}

int
dev_drive_check_format(const struct dev_env *env, const struct dev_drive *d, struct fault *f)
{
	_cleanup_(dev_claim_release) struct dev_claim claim = {0};

	return claim_for_format(env, d, &claim, f);
}

/* What blk_zero_ends() does, for a namespace without a block device. */
static int
zero_ends(const struct dev_session *c, uint32_t nsid)
{
	struct nvme_id_ns ns   = {0};
	int               r    = dev_identify(c, NVME_IDENTIFY_CNS_NS, nsid, &ns);
	uint64_t          size = dev_namespace_bytes(&ns), len = MIN(size, BLK_ZERO_BYTES);

	if (r == 0)
		r = size > 0 ? c->user->zero(c->ctrl, nsid, 0, len) : -ENOMEDIUM;
	return r != 0 ? r : c->user->zero(c->ctrl, nsid, size - len, len);
}

/* The argument of both steps holds a claim for each job. */
static int
format_claim(const struct dev_batch *b, size_t index, void *claims)
{
	struct dev_claim *claim = (struct dev_claim *)claims + index;
	struct dev_job   *j     = &b->jobs[index];

	claim->writable = true;
	return claim_for_format(b->env, j->drive, claim, &j->fault);
}

static int
format_erase(const struct dev_batch *b, size_t index, void *claims)
{
	const struct dev_claim   *claim = (struct dev_claim *)claims + index;
	const struct dev_drive   *d     = b->jobs[index].drive;
	const struct dev_session *c     = &b->jobs[index].session;
	struct fault             *f     = &b->jobs[index].fault;
	struct nvme_ns_list       list  = {0};
	size_t                    n     = 0;
	int                       r     = dev_list_namespaces(c, &list);

	while (n < ARRAY_SIZE(list.ns) && list.ns[n] != 0)
		n++;
	if (r == 0 && n == 0)
		return failed(d, "it has no namespace", f);
	if (r == 0 && c->user == NULL && claim->blocks.n < n)
		return failed(d, "one of its namespaces has no block device", f);
	for (size_t i = 0; r == 0 && c->user != NULL && i < n; i++)
		r = zero_ends(c, le32toh(list.ns[i]));
	for (size_t i = 0; r == 0 && i < claim->blocks.n; i++) {
		blk_discard(claim->blocks.v[i].fd, DISCARD_LIMIT_S / (unsigned)claim->blocks.n);
		r = blk_zero_ends(claim->blocks.v[i].fd);
	}
	return r == 0 ? 0 : failed(d, dev_result_text(r), f);
}

/* ---- all of them ---- */

/* The vector has room. */
static int
add_result(const struct dev_job *j, struct pbin_bdev_format_resp *resp)
{
	struct pbin_bdev_format_result row = {.device    = strdup(j->drive->text),
					      .formatted = j->err == 0};
	struct fault                   f   = j->fault;
	int                            r   = row.device ? 0 : -ENOMEM;

	if (j->err < 0 && !f.set)
		(void)failed(j->drive, strerror(-j->err), &f);
	else if (j->err < 0 && f.code != FAULT_BDEV_FORMAT_FAILURE) /* it could not be opened */
		(void)refused(j->drive, &j->fault, &f);
	if (r == 0 && j->err < 0)
		r = pbin_fault_new(&f, &row.error);
	if (r < 0)
		free(row.device);
	else
		resp->devices.v[resp->devices.n++] = row;
	return r;
}

static int
format_all(const struct dev_env *env, const dev_drives *drives, struct pbin_bdev_format_resp *resp)
{
	_cleanup_(freep) struct dev_claim         *claims = calloc(drives->n, sizeof(*claims));
	_cleanup_(dev_batch_fini) struct dev_batch batch  = {0};
	int                                        r      = 0;

	if (claims == NULL || vec_reserve(&resp->devices, drives->n) < 0 ||
	    dev_batch_init(&batch, env, drives) < 0)
		return -ENOMEM;
	dev_batch_run(&batch, "checking", format_claim, claims);
	dev_batch_open(&batch, DEV_ACCESS_WRITE);
	dev_batch_run(&batch, "erasing", format_erase, claims);
	for (size_t i = 0; i < batch.n; i++) {
		dev_claim_release(&claims[i]);
		r = r ?: add_result(&batch.jobs[i], resp);
	}
	return r;
}

int
dev_nvme_format(const struct dev_env *env, const struct pbin_bdev_tier *tier,
		struct pbin_bdev_format_resp *resp, struct fault *f)
{
	dev_drives drives = {0};
	int        r;

	if (tier->devices.n == 0)
		return 0; /* nothing named is nothing touched */
	/* Also for drives of the kernel: they may be there only because the prepare has failed. */
	r = dev_module_check(env, f);
	if (r == 0)
		r = dev_drives_select(env, tier->devices.v, tier->devices.n, &drives, f);
	if (r == 0)
		r = format_all(env, &drives, resp);
	vec_fini(&drives);
	return r;
}
