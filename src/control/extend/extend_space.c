/*
 * An engine divides a pool evenly among its targets. Each target gets a blob of whole clusters for
 * its data and, with MD-on-SSD, one for its metadata and one for its write-ahead log. A replica of a
 * pool service takes SCM, and with MD-on-SSD the last two blobs as well.
 *
 * The `usable_bytes` of a scan cannot serve here: they describe the largest single pool.
 */
#include "control/extend/extend_space.h"

#include "common/pool_shares.h"

/* Indexed by roles. */
static const char *const tier_names[] = {"nvme", "data",     "meta",     "data,meta",
					 "wal",  "data,wal", "meta,wal", "data,meta,wal"};
_Static_assert(ARRAY_SIZE(tier_names) + 2 == CTL_TIERS_MAX, "with SCM and the missing drives");

static bool
has_data(const struct ctl_drive_space *d)
{
	return d->roles == 0 || (d->roles & DAOSCTL_ROLE_DATA) != 0;
}

static size_t
count_targets(const struct ctl_rank_space *s)
{
	size_t n = 0;

	vec_foreach (&s->drives, d)
		n += has_data(d) ? d->n_targets : 0;
	return n;
}

static uint64_t
blob_bytes(const struct ctl_drive_space *d, uint64_t bytes)
{
	return pool_share_round_up(bytes, d->cluster_bytes);
}

static uint64_t
metadata_bytes(const struct ctl_drive_space *d, uint64_t bytes)
{
	return ((d->roles & DAOSCTL_ROLE_META) != 0 ? blob_bytes(d, bytes) : 0) +
	       ((d->roles & DAOSCTL_ROLE_WAL) != 0 ? blob_bytes(d, pool_share_wal_bytes(bytes))
						   : 0);
}

static uint64_t
scm_demand(const struct ctl_rank_space *s, const struct ctl_pool_demand *p)
{
	return p->scm_bytes + (uint64_t)(p->replicas * (double)s->service_bytes);
}

/* n_targets: of the rank. */
static uint64_t
drive_demand(const struct ctl_rank_space *s, size_t n_targets, const struct ctl_drive_space *d,
	     const struct ctl_pool_demand *p)
{
	uint64_t each    = metadata_bytes(d, p->meta_bytes / MAX(n_targets, 1));
	uint64_t service = d->has_services ? metadata_bytes(d, s->service_bytes) : 0;

	if (has_data(d))
		each += blob_bytes(d, p->data_bytes / MAX(n_targets, 1));
	return each * d->n_targets + (uint64_t)(p->replicas * (double)service);
}

void
ctl_rank_space_add(struct ctl_rank_space *s, const struct ctl_pool_demand *d)
{
	size_t n_targets = count_targets(s);

	s->scm_needed_bytes += scm_demand(s, d);
	s->homeless_bytes += n_targets == 0 ? d->data_bytes : 0;
	vec_foreach (&s->drives, drive)
		drive->needed_bytes += drive_demand(s, n_targets, drive, d);
}

void
ctl_rank_space_clear(struct ctl_rank_space *s)
{
	s->scm_needed_bytes = 0;
	s->homeless_bytes   = 0;
	vec_foreach (&s->drives, drive)
		drive->needed_bytes = 0;
}

bool
ctl_rank_space_fits(const struct ctl_rank_space *s, const struct ctl_pool_demand *also)
{
	const struct ctl_pool_demand *d         = also ?: &(const struct ctl_pool_demand){0};
	size_t                        n_targets = count_targets(s);

	vec_foreach (&s->drives, drive)
		if (drive->needed_bytes + drive_demand(s, n_targets, drive, d) > drive->free_bytes)
			return false;
	return s->scm_needed_bytes + scm_demand(s, d) <= s->scm_free_bytes &&
	       s->homeless_bytes == 0 && (n_targets > 0 || d->data_bytes == 0);
}

/* Every drive is taken to have as little to spare as the tightest one. */
static struct ctl_tier_space
sum_drives(const struct ctl_rank_space *s, uint32_t roles)
{
	struct ctl_tier_space tier  = {tier_names[roles]};
	int64_t               spare = INT64_MAX, n = 0;

	vec_foreach (&s->drives, d) {
		if (d->roles % ARRAY_SIZE(tier_names) != roles || d->needed_bytes == 0)
			continue;
		tier.needed_bytes += d->needed_bytes;
		spare = MIN(spare, (int64_t)d->free_bytes - (int64_t)d->needed_bytes);
		n++;
	}
	if (n > 0)
		tier.free_bytes = (uint64_t)MAX((int64_t)tier.needed_bytes + n * spare, 0);
	return tier;
}

size_t
ctl_rank_space_tiers(const struct ctl_rank_space *s, struct ctl_tier_space ret[CTL_TIERS_MAX])
{
	size_t n = 0;

	ret[n++] = (struct ctl_tier_space){"scm", s->scm_needed_bytes, s->scm_free_bytes};
	if (s->homeless_bytes > 0)
		ret[n++] = (struct ctl_tier_space){tier_names[0], s->homeless_bytes, 0};
	for (uint32_t roles = 0; roles < ARRAY_SIZE(tier_names); roles++) {
		ret[n] = sum_drives(s, roles);
		n += ret[n].needed_bytes > 0;
	}
	return n;
}
