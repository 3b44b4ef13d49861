/*
 * Erasing drives. Each has a thread, so that the slowest decides how long it takes.
 *
 * Format NVM is not used: it can outlast every caller, and on some drives it also erases namespaces
 * that are attached to other controllers, which no check on this host can see.
 */
#include <pthread.h>
#include <string.h>

#include "claim.h"
#include "common/str.h"
#include "module.h"
#include "nvme.h"
#include "session.h"

#define DISCARD_LIMIT_S 30 /* a drive; dmg waits 5 minutes for all tiers of a host */

struct job {
	const struct dev_env   *env;
	const struct dev_drive *drive;
	pthread_t               thread;
	bool                    started;
	struct fault            fault;
};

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

static int
format_drive(const struct dev_env *env, const struct dev_drive *d, struct fault *f)
{
	_cleanup_(dev_claim_release) struct dev_claim   claim = {.writable = true};
	_cleanup_(dev_session_close) struct dev_session c     = DEV_SESSION_INIT;
	struct fault                                    why   = FAULT_INIT;
	struct nvme_ns_list                             list  = {0};
	size_t                                          n     = 0;
	int r = claim_for_format(env, d, &claim, f);

	if (r < 0)
		return r;
	if (dev_session_open(env, d, &c, &why) < 0)
		return refused(d, &why, f);
	r = dev_list_namespaces(&c, &list);
	while (n < ARRAY_SIZE(list.ns) && list.ns[n] != 0)
		n++;
	if (r == 0 && n == 0)
		return failed(d, "it has no namespace", f);
	if (r == 0 && c.user == NULL && claim.blocks.n < n)
		return failed(d, "one of its namespaces has no block device", f);
	for (size_t i = 0; r == 0 && c.user != NULL && i < n; i++)
		r = zero_ends(&c, le32toh(list.ns[i]));
	for (size_t i = 0; r == 0 && i < claim.blocks.n; i++) {
		blk_discard(claim.blocks.v[i].fd, DISCARD_LIMIT_S / (unsigned)claim.blocks.n);
		r = blk_zero_ends(claim.blocks.v[i].fd);
	}
	return r == 0 ? 0 : failed(d, dev_result_text(r), f);
}

/* ---- all of them ---- */

static void *
run_job(void *arg)
{
	struct job *j = arg;

	(void)format_drive(j->env, j->drive, &j->fault); /* the fault tells */
	return NULL;
}

/* The vector has room. */
static int
add_result(const struct job *j, struct pbin_bdev_format_resp *resp)
{
	struct pbin_bdev_format_result row = {.device    = strdup(j->drive->text),
					      .formatted = !j->fault.set};
	int                            r   = row.device ? 0 : -ENOMEM;

	if (r == 0 && j->fault.set)
		r = pbin_fault_new(&j->fault, &row.error);
	if (r < 0)
		free(row.device);
	else
		resp->devices.v[resp->devices.n++] = row;
	return r;
}

int
dev_nvme_format(const struct dev_env *env, const struct pbin_bdev_tier *tier,
		struct pbin_bdev_format_resp *resp, struct fault *f)
{
	dev_drives  drives = {0};
	struct job *jobs;
	int         r;

	if (tier->devices.n == 0)
		return 0; /* nothing named is nothing touched */
	/* Also for drives of the kernel: they may be there only because the prepare has failed. */
	r = dev_module_check(env, f);
	if (r == 0)
		r = dev_drives_select(env, tier->devices.v, tier->devices.n, &drives, f);
	if (r < 0)
		return r;
	jobs = calloc(drives.n, sizeof(*jobs));
	if (jobs == NULL || vec_reserve(&resp->devices, drives.n) < 0)
		r = -ENOMEM;
	for (size_t i = 0; r == 0 && i < drives.n; i++) {
		jobs[i]         = (struct job){.env = env, .drive = &drives.v[i]};
		jobs[i].started = pthread_create(&jobs[i].thread, NULL, run_job, &jobs[i]) == 0;
		if (!jobs[i].started)
			(void)run_job(&jobs[i]); /* no thread: one after the other */
	}
	for (size_t i = 0; jobs != NULL && i < drives.n; i++) {
		if (jobs[i].started)
			(void)pthread_join(jobs[i].thread,
					   NULL); /* a thread of ours, joined once */
		if (r == 0)
			r = add_result(&jobs[i], resp);
	}
	free(jobs);
	vec_fini(&drives);
	return r;
}
