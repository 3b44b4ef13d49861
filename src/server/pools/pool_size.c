/*
 * How much a new pool takes of each rank (ms-pools.md §4). Pure.
 */
#include "common/size.h"
#include "server/pools/pool_private.h"

/* What a target needs to work. */
#define SCM_MIN_BYTES  (16 * MIB)
#define NVME_MIN_BYTES (1 * GIB)

static int
too_small(struct fault *f, enum fault_code code, const char *tier, uint64_t min_target,
	  uint64_t min_total, uint64_t min_tier)
{
	char target[SIZE_TEXT_MAX], total[SIZE_TEXT_MAX], part[SIZE_TEXT_MAX];
	int  r = fault_set(f, code, "requested %s capacity %stoo small (min %s per target)", tier,
                          code == FAULT_SERVER_POOL_SCM_TOO_SMALL ? "is " : "",
			   size_format_iec(min_target, target));

	fault_resolve(f, "ask for a pool of at least %s, of which %s are %s",
		      size_format_iec(min_total + MIB, total),
		      size_format_iec(min_tier + MIB, part), tier);
	return r;
}

static int
check_minimum(const struct srv_size_env *env, const Mgmt__PoolCreateReq *req, struct fault *f)
{
	uint64_t targets = (uint64_t)env->targets * req->n_ranks;
	uint64_t scm = targets * SCM_MIN_BYTES, nvme = targets * NVME_MIN_BYTES;
	uint64_t total = scm + (req->tier_bytes[1] > 0 ? nvme : 0);

	if (req->tier_bytes[0] < env->targets * SCM_MIN_BYTES)
		return too_small(f, FAULT_SERVER_POOL_SCM_TOO_SMALL, "SCM", SCM_MIN_BYTES, total,
				 scm);
	if (req->tier_bytes[1] > 0 && req->tier_bytes[1] < env->targets * NVME_MIN_BYTES)
		return too_small(f, FAULT_SERVER_POOL_NVME_TOO_SMALL, "NVMe", NVME_MIN_BYTES, total,
				 nvme);
	return 0;
}

static int
split_total(const struct srv_size_env *env, Mgmt__PoolCreateReq *req)
{
	double    all[SYS_POOL_TIERS] = {1, 0};
	double   *ratio               = env->has_bdevs ? req->tier_ratio : all;
	uint64_t *bytes               = calloc(SYS_POOL_TIERS, sizeof(*bytes));

	if (bytes == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < SYS_POOL_TIERS; i++) {
		double tier = (double)req->total_bytes * ratio[i];

		/* A ratio outside of 0 to 1 must not leave the range of the type. */
		if (tier >= 0 && tier < (double)UINT64_MAX)
			bytes[i] = (uint64_t)tier / req->n_ranks;
	}
	free(req->tier_bytes);
	req->tier_bytes   = bytes;
	req->n_tier_bytes = SYS_POOL_TIERS;
	return 0;
}

int
srv_pool_size(const struct srv_size_env *env, Mgmt__PoolCreateReq *req, struct fault *f)
{
	char text[SIZE_TEXT_MAX];
	int  r = 0;

	if (!env->has_engines)
		return fault_plain(f, -ENODEV, "harness has no managed instances");
	if (!env->md_on_ssd && req->mem_ratio > 0)
		return fault_set(f, FAULT_SERVER_POOL_MEM_RATIO_NO_ROLES,
				 "pool create request contains MD-on-SSD parameters but MD-on-SSD "
				 "has not been enabled");
	if (env->md_on_ssd && req->mem_ratio == 0)
		req->mem_ratio = 1;
	if (req->n_tier_bytes == SYS_POOL_TIERS && req->n_tier_ratio == 0 &&
	    req->total_bytes == 0) {
		if (!env->has_bdevs && req->tier_bytes[1] > 0)
			return fault_plain(f, -EINVAL,
					   "%s NVMe requested for pool but config has zero bdevs",
					   size_format_iec(req->tier_bytes[1], text));
	} else if (req->n_tier_bytes == 0 && req->n_tier_ratio == SYS_POOL_TIERS &&
		   req->total_bytes > 0) {
		r = split_total(env, req);
	} else {
		return fault_plain(
		    f, -EINVAL,
		    "unexpected pool create params in request: a total with %d ratios, or "
		    "bytes for %d tiers, are needed",
		    SYS_POOL_TIERS, SYS_POOL_TIERS);
	}
	if (r == 0 && env->targets == 0)
		return fault_plain(f, -EINVAL, "zero target count");
	if (r == 0)
		r = check_minimum(env, req, f);
	if (r < 0)
		return r;
	req->total_bytes  = 0;
	req->n_tier_ratio = 0;
	req->num_ranks    = 0;
	return 0;
}
