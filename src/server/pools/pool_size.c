/*
 * How much a new pool takes of each rank (ms-pools.md §4), and whether it can have its ranks.
 */
#include <string.h>

#include "common/foreign_phrases.h"
#include "common/pool_shares.h"
#include "common/size.h"
#include "server/pools/pool_private.h"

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
	uint64_t scm = targets * POOL_SCM_MIN_BYTES, nvme = targets * POOL_NVME_MIN_BYTES;
	uint64_t total = scm + (req->tier_bytes[1] > 0 ? nvme : 0);

	if (req->tier_bytes[0] < env->targets * POOL_SCM_MIN_BYTES)
		return too_small(f, FAULT_SERVER_POOL_SCM_TOO_SMALL, "SCM", POOL_SCM_MIN_BYTES,
				 total, scm);
	if (req->tier_bytes[1] > 0 && req->tier_bytes[1] < env->targets * POOL_NVME_MIN_BYTES)
		return too_small(f, FAULT_SERVER_POOL_NVME_TOO_SMALL, "NVMe", POOL_NVME_MIN_BYTES,
				 total, nvme);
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

/* ---- ranks ---- */

#define SVC_REPLICAS_MAX 9

static int
compare_texts(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Names them in the order of their texts, as other servers do. */
static int
refuse_ranks(const struct rank_set *invalid, struct fault *f)
{
	size_t n = 0, count = rank_set_count(invalid);
	char(*texts)[RANK_TEXT_MAX] = calloc(count + 1, sizeof(*texts));
	struct strbuf list          = STRBUF_INIT;
	int           r;

	if (texts == NULL)
		return -ENOMEM;
	rank_set_foreach(invalid, rank)(void) rank_format((uint32_t)rank, texts[n++]);
	qsort(texts, n, sizeof(*texts), compare_texts);
	for (size_t i = 0; i < n; i++)
		strbuf_addf(&list, "%s%s", i > 0 ? "," : "", texts[i]);
	r = fault_set(f, FAULT_SERVER_POOL_INVALID_RANKS, "pool request contains invalid %s: %s",
		      count == 1 ? "rank" : "ranks", strbuf_str(&list));
	strbuf_fini(&list);
	free(texts);
	return r;
}

/* The ranks asked for, sorted, each once, all of them up. */
static int
take_named(Mgmt__PoolCreateReq *req, const struct rank_set *up, struct fault *f)
{
	struct rank_set wanted = RANK_SET_INIT, invalid = RANK_SET_INIT;
	uint32_t       *list = NULL;
	size_t          n;
	int             r = rank_set_add_array(&wanted, req->ranks, req->n_ranks);

	rank_set_foreach(&wanted, rank)
	{
		if (r == 0 && !rank_set_has(up, (uint32_t)rank))
			r = rank_set_add(&invalid, (uint32_t)rank);
	}
	if (r == 0 && !rank_set_empty(&invalid))
		r = refuse_ranks(&invalid, f);
	if (r == 0)
		r = rank_set_array(&wanted, &list, &n);
	if (r == 0) {
		free(req->ranks);
		req->ranks   = list;
		req->n_ranks = n;
	}
	rank_set_fini(&wanted);
	rank_set_fini(&invalid);
	return r;
}

static int
take_all(Mgmt__PoolCreateReq *req, const struct rank_set *up, struct fault *f)
{
	uint32_t *list = NULL;
	size_t    n;
	int       r = rank_set_array(up, &list, &n);

	if (r < 0)
		return r;
	if (req->num_ranks > n) {
		free(list);
		return fault_set(f, FAULT_SERVER_POOL_INVALID_NUM_RANKS,
				 "pool request contains invalid number of ranks (requested: %u, "
				 "available: %zu)",
				 req->num_ranks, n);
	}
	free(req->ranks);
	req->ranks   = list;
	req->n_ranks = n;
	return 0;
}

int
srv_pool_check_ranks(Mgmt__PoolCreateReq *req, const struct rank_set *up, struct fault *f)
{
	size_t replicas_max;
	int    r;

	if (req->n_ranks > 0)
		r = take_named(req, up, f);
	else
		r = take_all(req, up, f);
	if (r < 0)
		return r;
	if (req->n_ranks == 0)
		return fault_plain(f, -ENOENT, FOREIGN_NO_TARGET_RANKS);
	replicas_max = MIN(req->n_ranks, (size_t)SVC_REPLICAS_MAX);
	if (req->num_svc_reps > replicas_max)
		return fault_set(
		    f, FAULT_SERVER_POOL_INVALID_SERVICE_REPS,
		    "pool service replicas number should be an odd number between 1 and %zu",
		    replicas_max);
	return 0;
}
