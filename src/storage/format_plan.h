/*
 * The plan of a format: all steps with their proofs, made before the first write. The format, its
 * dry run and `config check` all use it.
 */
#pragma once

#include "pbin/messages.h"
#include "storage_private.h"

struct stor_engine_plan {
	const struct stor_engine  *e;
	struct stor_scm_state      state;
	bool                       is_left_out;    /* the request names another engine */
	bool                       is_unformatted; /* it gets new devices and a new superblock */
	bool                       destroys;       /* the SCM steps remove data */
	bool                       lacks_cache;    /* stopped with MD-on-SSD; it has no steps */
	int                        err;            /* with `refusal`; it then has no steps */
	struct fault               refusal;
	struct stor_plan           scm;
	struct stor_plan           bdevs; /* the devices by tier, then daos_nvme.conf */
	bool                       has_checked_drives;
	struct pbin_bdev_scan_resp drives; /* as stor_nvme_check() has found them */
};

struct stor_format_plan {
	struct stor_plan        metadata;
	struct stor_engine_plan engines[STOR_MAX_ENGINES];
	struct stor_question    question;
};

enum stor_plan_mode {
	STOR_PLAN_FORMAT,   /* may mount formatted persistent memory, to look inside */
	STOR_PLAN_QUESTION, /* the same, but it leaves the drives alone */
	STOR_PLAN_PREVIEW,  /* checks all devices; a forced format will stop req->running */
	STOR_PLAN_OFFLINE,  /* a preview that leaves drives and the metadata device alone */
};

/* Blocks. Fails if nothing may be done on this host. Release *ret also then. */
int  stor_format_plan(const struct stor_host *h, const struct stor_format_req *req,
		      enum stor_plan_mode mode, struct stor_format_plan *ret, struct fault *f);
void stor_format_plan_fini(struct stor_format_plan *p);
