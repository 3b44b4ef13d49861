/*
 * An engine divides a pool evenly among its targets, so the fullest drive limits a rank. A pool does
 * not fit only if the least that it takes is too much, and it fits only if the most is not.
 */
#include "server/space/rank_space.h"

#include <assert.h>
#include <errno.h>

#include "common/pool_shares.h"
#include "common/rank_table.h"

#define SHARE_MAX      0x1p61 /* a record has the size that was asked for, which can be absurd */
#define OVERHEAD_BYTES MIB    /* of a file system, for the files of a pool */

/* ---- what a pool takes ---- */

static uint64_t
per_target(const struct srv_rank_space *space, double bytes)
{
	return (uint64_t)MIN(bytes, SHARE_MAX) / space->n_targets;
}

static double
blob_bytes(const struct srv_rank_space *space, uint64_t bytes)
{
	return (double)pool_share_round_up(bytes, space->cluster_bytes);
}

static struct srv_usage
usage_of(const struct srv_rank_space *space, const struct srv_shard *shard)
{
	uint64_t scm = per_target(space, srv_tier_share(0, shard->bytes[0], shard->mem_ratio));
	uint64_t meta =
	    pool_share_round_up(per_target(space, shard->bytes[0]), space->scm_unit_bytes);

	return (struct srv_usage){
	    .scm_bytes  = (double)pool_share_round_up(scm, space->scm_unit_bytes),
	    .data_bytes = blob_bytes(space, per_target(space, shard->bytes[1])),
	    .meta_bytes = blob_bytes(space, meta),
	    .wal_bytes  = blob_bytes(space, pool_share_wal_bytes(meta)),
	    .replicas   = shard->has_replica};
}

static double
scm_bytes(const struct srv_rank_space *space, const struct srv_usage *usage)
{
	return (usage->scm_bytes * space->n_targets) +
	       (usage->replicas * (double)space->service_bytes);
}

static double
drive_bytes(const struct srv_rank_space *space, const struct srv_drive_space *drive,
	    const struct srv_usage *usage)
{
	double target = drive->has_data ? usage->data_bytes : 0, service = 0;

	if (drive->has_meta) {
		target += usage->meta_bytes;
		service += blob_bytes(space, space->service_bytes);
	}
	if (drive->has_wal) {
		target += usage->wal_bytes;
		service += blob_bytes(space, pool_share_wal_bytes(space->service_bytes));
	}
	return (target * drive->n_targets) + (drive->has_services ? service * usage->replicas : 0);
}

/* ---- the view ---- */

int
srv_space_view_init(struct srv_space_view *view, const struct sys_members *members,
		    const struct rank_set *ranks)
{
	*view = (struct srv_space_view){0};
	for (size_t i = 0; i < members->n; i++) {
		const struct sys_member *m   = members->v[i];
		struct srv_space_row     row = {.rank = m->rank, .domain = m->fault_domain ?: ""};

		if (rank_set_has(ranks, m->rank) && vec_push(&view->rows, row) < 0)
			return -ENOMEM;
	}
	return 0;
}

void
srv_space_view_fini(struct srv_space_view *view)
{
	vec_fini(&view->rows);
}

static bool
divides_alike(const struct srv_rank_space *a, const struct srv_rank_space *b)
{
	return a->n_targets == b->n_targets && a->scm_unit_bytes == b->scm_unit_bytes &&
	       a->cluster_bytes == b->cluster_bytes;
}

static void
add_shards(struct srv_space_view *view, const struct sys_pool *pool, const struct rank_set *ranks)
{
	struct srv_shard             shard    = {.mem_ratio = pool->mem_ratio};
	const struct srv_rank_space *computed = NULL; /* for which `each` holds */
	struct srv_usage             each     = {0};

	for (size_t t = 0; t < MIN(pool->n_tiers, (size_t)SYS_POOL_TIERS); t++)
		shard.bytes[t] = (double)pool->tier_bytes[t];
	for (size_t i = 0; i < ranks->n; i++) {
		for (size_t at = rank_table_position(&view->rows, ranks->v[i].lo);
		     at < view->rows.n && view->rows.v[at].rank <= ranks->v[i].hi; at++) {
			struct srv_space_row *row = &view->rows.v[at];

			row->digest += pool->tier_bytes[0] + pool->tier_bytes[1] + 1;
			row->is_changing |= pool->state != SYS_POOL_READY;
			if (row->space == NULL)
				continue;
			if (computed == NULL || !divides_alike(computed, row->space)) {
				computed = row->space;
				each     = usage_of(computed, &shard);
			}
			row->usage.scm_bytes += each.scm_bytes;
			row->usage.data_bytes += each.data_bytes;
			row->usage.meta_bytes += each.meta_bytes;
			row->usage.wal_bytes += each.wal_bytes;
		}
	}
}

void
srv_space_view_add_pool(struct srv_space_view *view, const struct sys_pool *pool,
			const struct rank_set *ranks)
{
	add_shards(view, pool, ranks);
	for (size_t i = 0; i < pool->n_replicas; i++) {
		size_t at = rank_table_position(&view->rows, pool->replicas[i]);

		if (at < view->rows.n && view->rows.v[at].rank == pool->replicas[i])
			view->rows.v[at].usage.replicas++;
	}
}

/* ---- whether a pool fits ---- */

static double
scm_free_bytes(const struct srv_space_row *row)
{
	const struct srv_rank_space *space = row->space;

	return (double)space->scm_free_bytes -
	       (scm_bytes(space, &row->usage) - scm_bytes(space, &space->usage));
}

static double
shards_in(struct srv_bottleneck tier)
{
	return tier.free_bytes / MAX(tier.needed_bytes, 1);
}

static struct srv_bottleneck
find_bottleneck(const struct srv_space_row *row, const struct srv_usage *wanted, double scm_free)
{
	const struct srv_rank_space *space = row->space;
	struct srv_bottleneck        least = {"SCM", scm_bytes(space, wanted), MAX(scm_free, 0)};

	vec_foreach (&space->drives, drive) {
		double taken = drive_bytes(space, drive, &row->usage) -
			       drive_bytes(space, drive, &space->usage);
		struct srv_bottleneck tier = {"a drive", drive_bytes(space, drive, wanted),
					      MAX((double)drive->free_bytes - taken, 0)};

		if (tier.needed_bytes > 0 && shards_in(tier) < shards_in(least))
			least = tier;
	}
	return least;
}

struct srv_bottleneck
srv_space_row_bottleneck(const struct srv_space_row *row, const struct srv_shard *shard)
{
	struct srv_usage wanted = usage_of(row->space, shard);

	return find_bottleneck(row, &wanted, scm_free_bytes(row));
}

enum srv_fit
srv_space_row_fit(const struct srv_space_row *row, const struct srv_shard *shard)
{
	struct srv_usage most;

	if (row->space == NULL)
		return SRV_FIT_YES;
	if (shards_in(srv_space_row_bottleneck(row, shard)) <
	    1) /* a changing pool may soon be gone */
		return row->is_changing ? SRV_FIT_DOUBTFUL : SRV_FIT_NO;
	most          = usage_of(row->space, shard);
	most.replicas = 1;
	if (row->space->has_faulty_drive ||
	    shards_in(find_bottleneck(row, &most, scm_free_bytes(row) - OVERHEAD_BYTES)) < 1)
		return SRV_FIT_DOUBTFUL;
	return SRV_FIT_YES;
}

bool
srv_space_row_is_safe(const struct srv_space_row *row, const struct srv_shard *shard,
		      size_t n_shared)
{
	struct srv_shard all = *shard;

	if (row->space != NULL && row->space->scm_is_shared)
		all.bytes[0] *= (double)n_shared;
	return srv_space_row_fit(row, &all) == SRV_FIT_YES;
}

bool
srv_space_row_needs_more(const struct srv_space_row *row, const struct srv_shard *shard)
{
	const struct srv_rank_space *space = row->space;
	uint64_t                     least = POOL_SCM_MIN_BYTES;

	vec_foreach (&space->drives, drive)
		if (drive->has_meta)
			least = MAX(least, space->cluster_bytes);
	return per_target(space, shard->bytes[0]) < least ||
	       per_target(space, srv_tier_share(0, shard->bytes[0], shard->mem_ratio)) <
		   POOL_SCM_MIN_BYTES ||
	       (shard->bytes[1] > 0 && per_target(space, shard->bytes[1]) < POOL_NVME_MIN_BYTES);
}

/* The free space of a shared file system does not tell its ranks apart, but their pools do. */
static double
count_shards(const struct srv_space_row *row, const struct srv_shard *shard)
{
	const struct srv_rank_space *space    = row->space;
	struct srv_usage             wanted   = usage_of(space, shard);
	double                       scm_free = scm_free_bytes(row);

	if (space->scm_is_shared)
		scm_free =
		    (double)space->scm_total_bytes - (row->usage.scm_bytes * space->n_targets);
	return shards_in(find_bottleneck(row, &wanted, scm_free));
}

struct srv_choice_merit
srv_space_choose(const struct srv_space_view *view, const struct srv_space_request *req,
		 struct srv_rank_choice *choice, const struct srv_refusals *refusals, uint32_t *ret)
{
	const struct srv_shard *shard  = &req->shard;
	struct srv_rank_demand  demand = {.n_ranks = req->n_ranks, .n_domains = req->n_domains};

	assert(view->rows.n == choice->n);

	for (size_t t = 0; t < SYS_POOL_TIERS; t++)
		demand.bytes[t] =
		    srv_tier_share(t, shard->bytes[t], shard->mem_ratio) * (double)req->n_ranks;
	for (size_t i = 0; i < view->rows.n; i++) {
		const struct srv_space_row *row = &view->rows.v[i];

		if (row->space != NULL)
			srv_rank_choice_set_space(choice, i, srv_space_row_fit(row, shard),
						  count_shards(row, shard));
	}
	return srv_rank_choice_make(choice, &demand, refusals, ret);
}
