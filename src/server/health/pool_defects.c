/*
 * Finds the ranks that run without a pool's directory, its shard or its service replica. The
 * evaluator decides which of them the pool needs.
 */
#include <string.h>

#include "common/sorted.h"
#include "common/str.h"
#include "server/health/health_private.h"

#define ERRORS_MAX 4

/* What a member's engine has listed. */
struct srv_listing {
	const Health__EnginePools  *pools; /* NULL: nothing that is current */
	const struct srv_inventory *inventory;
};

/* What the listings say about a pool. The sets also cover ranks without a listing. */
struct srv_shards {
	uint8_t         uuid[UUID_BYTES];
	uint64_t        next; /* the rank after the last one with its directory */
	struct rank_set absent, failed;
	int32_t         errors[ERRORS_MAX]; /* the different ones of the failed ranks */
	size_t          n_errors;
};

int
srv_defects_init(struct srv_defects *d, const struct srv_health *s, struct sys_members members)
{
	d->owner    = s;
	d->members  = members;
	d->listings = calloc(members.n + 1, sizeof(*d->listings));
	if (d->listings == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < members.n; i++) {
		const struct srv_health_host *host = s->member_hosts.v[i];
		struct srv_listing           *l    = &d->listings[i];

		if (members.v[i]->state != SYS_MEMBER_JOINED ||
		    !srv_refresh_is_current(s, &host->check))
			continue;
		l->inventory = &host->inventory;
		for (size_t k = 0; k < host->inventory.n_engines; k++) {
			const Health__EnginePools *pools = host->inventory.engines[k];

			if (pools->rank == members.v[i]->rank && pools->in_use)
				l->pools = pools;
		}
	}
	return 0;
}

void
srv_defects_fini(struct srv_defects *d)
{
	vec_free_all(&d->texts);
	vec_foreach (&d->shards, x) {
		rank_set_fini(&x->absent);
		rank_set_fini(&x->failed);
	}
	vec_fini(&d->shards);
	rank_set_fini(&d->valid);
	free(d->listings);
}

/* A listing from before the latest change of the pool's record may lack what was added since. */
static bool
is_valid_for(const struct srv_listing *l, const struct srv_health_pool *pool)
{
	return l->pools != NULL && l->inventory->epoch >= pool->since_epoch &&
	       l->inventory->asked_ms >= pool->changed_ms;
}

int
srv_defects_keep_ranks(struct srv_defects *d, const struct rank_set *ranks, char **field)
{
	char *text;

	if (rank_set_empty(ranks))
		return 0;
	text = rank_set_text(ranks);
	if (vec_push_take(&d->texts, text) < 0)
		return -ENOMEM;
	*field = text;
	return 0;
}

static int
compare_shards(const void *uuid, const void *element)
{
	return memcmp(uuid, ((const struct srv_shards *)element)->uuid, UUID_BYTES);
}

static struct srv_shards *
shards_of(const struct srv_defects *d, const uint8_t *uuid)
{
	return bsearch(uuid, d->shards.v, d->shards.n, sizeof(*d->shards.v), compare_shards);
}

static bool
same_uuids(const ProtobufCBinaryData *a, const ProtobufCBinaryData *b)
{
	return a->len == b->len && (a->len == 0 || memcmp(a->data, b->data, a->len) == 0);
}

static bool
same_listing(const Health__EnginePools *a, const Health__EnginePools *b)
{
	return same_uuids(&a->uuids, &b->uuids) && same_uuids(&a->failed_uuids, &b->failed_uuids) &&
	       a->n_failed_errors == b->n_failed_errors &&
	       (a->n_failed_errors == 0 || memcmp(a->failed_errors, b->failed_errors,
						  a->n_failed_errors * sizeof(int32_t)) == 0);
}

static void
index_errors(struct srv_defects *d, const Health__EnginePools *pools)
{
	for (size_t i = 0; i < MIN(pools->n_failed_errors, pools->failed_uuids.len / UUID_BYTES);
	     i++) {
		struct srv_shards *x     = shards_of(d, pools->failed_uuids.data + i * UUID_BYTES);
		int32_t            error = pools->failed_errors[i];
		size_t             at    = 0;

		while (x != NULL && at < x->n_errors && x->errors[at] != error)
			at++;
		if (x != NULL && error != 0 && at == x->n_errors && at < ERRORS_MAX)
			x->errors[x->n_errors++] = error;
	}
}

/* All ranks from lo to hi that have a listing have this one. */
static int
index_listing(struct srv_defects *d, const Health__EnginePools *pools, uint32_t lo, uint32_t hi)
{
	int r = 0;

	index_errors(d, pools);
	for (size_t at = 0; r == 0 && at + UUID_BYTES <= pools->uuids.len; at += UUID_BYTES) {
		struct srv_shards *x = shards_of(d, pools->uuids.data + at);

		if (x == NULL)
			continue;
		if (x->next < lo)
			r = rank_set_add_range(&x->absent, (uint32_t)x->next, lo - 1);
		if (r == 0 && srv_uuids_have(&pools->failed_uuids, x->uuid))
			r = rank_set_add_range(&x->failed, lo, hi);
		x->next = (uint64_t)hi + 1;
	}
	return r;
}

/* One pass over the listings serves all pools. The table of pools is in the order of their UUIDs. */
static int
index_shards(struct srv_defects *d)
{
	const Health__EnginePools *run = NULL;
	int                        r   = vec_reserve(&d->shards, d->owner->pools.n);

	for (size_t i = 0; r == 0 && i < d->owner->pools.n; i++) {
		d->shards.v[d->shards.n++] = (struct srv_shards){0};
		uuid_to_bytes(&d->owner->pools.v[i]->uuid, d->shards.v[i].uuid);
	}
	for (size_t i = 0; r == 0 && i < d->members.n; i++) {
		const Health__EnginePools *pools = d->listings[i].pools;

		if (pools == NULL || (run != NULL && same_listing(run, pools)))
			continue;
		if (run != NULL)
			r = index_listing(d, run, run->rank, pools->rank - 1);
		run = pools;
	}
	if (r == 0 && run != NULL)
		r = index_listing(d, run, run->rank, RANK_MAX);
	vec_foreach (&d->shards, x)
		if (r == 0 && x->next <= RANK_MAX)
			r = rank_set_add_range(&x->absent, (uint32_t)x->next, RANK_MAX);
	return r;
}

/* Pools differ in this only if they have changed while the hosts were asked. */
static int
find_valid(struct srv_defects *d, const struct srv_health_pool *pool)
{
	struct srv_validity *v = &d->valid_for;
	int                  r = 0;

	if (pool->since_epoch >= v->min_epoch && pool->since_epoch < v->end_epoch &&
	    pool->changed_ms >= v->min_ms && pool->changed_ms < v->end_ms)
		return 0;
	rank_set_fini(&d->valid);
	*v = (struct srv_validity){.end_epoch = UINT64_MAX, .end_ms = UINT64_MAX};
	for (size_t i = 0; r == 0 && i < d->members.n; i++) {
		const struct srv_listing *l = &d->listings[i];

		if (is_valid_for(l, pool)) {
			v->end_epoch = MIN(v->end_epoch, l->inventory->epoch + 1);
			v->end_ms    = MIN(v->end_ms, l->inventory->asked_ms + 1);
			r            = rank_set_add(&d->valid, l->pools->rank);
		} else if (l->pools != NULL && l->inventory->epoch < pool->since_epoch) {
			v->min_epoch = MAX(v->min_epoch, l->inventory->epoch + 1);
		} else if (l->pools != NULL) {
			v->min_ms = MAX(v->min_ms, l->inventory->asked_ms + 1);
		}
	}
	return r;
}

static int
find_shards(struct srv_defects *d, const struct srv_health_pool *pool, const uint8_t *uuid,
	    Health__Pool *ret)
{
	_cleanup_(rank_set_fini) struct rank_set absent = RANK_SET_INIT, failed = RANK_SET_INIT;
	int                r = (d->shards.n == 0 ? index_shards(d) : 0) ?: find_valid(d, pool);
	struct srv_shards *x = r == 0 ? shards_of(d, uuid) : NULL;

	if (x == NULL)
		return r;
	ret->start_errors   = x->errors;
	ret->n_start_errors = x->n_errors;
	return rank_set_intersect(&d->valid, &x->absent, &absent)
		   ?: rank_set_intersect(&d->valid, &x->failed, &failed)
		   ?: srv_defects_keep_ranks(d, &absent, &ret->ranks_without_directory)
		   ?: srv_defects_keep_ranks(d, &failed, &ret->ranks_not_started);
}

static int
find_replicas(struct srv_defects *d, const struct srv_health_pool *pool, const uint8_t *uuid,
	      Health__Pool *ret)
{
	_cleanup_(rank_set_fini) struct rank_set absent = RANK_SET_INIT;
	int                                      r      = 0;

	for (size_t i = 0; r == 0 && d->members.n > 0 && i < ret->n_service_ranks; i++) {
		uint32_t rank = ret->service_ranks[i];
		size_t   at   = sorted_position(k, d->members.n, d->members.v[k]->rank < rank);
		const struct srv_listing *l =
		    at < d->members.n && d->members.v[at]->rank == rank ? &d->listings[at] : NULL;

		if (l != NULL && is_valid_for(l, pool) &&
		    srv_uuids_have(&l->pools->serviceless_uuids, uuid))
			r = rank_set_add(&absent, l->pools->rank);
	}
	return r ?: srv_defects_keep_ranks(d, &absent, &ret->ranks_without_replica);
}

/* Every rank answers a space query, so a pool that has reported its space has all its shards. */
int
srv_defects_find(struct srv_defects *d, const struct srv_health_pool *pool, Health__Pool *ret)
{
	bool    has_space = ret->status != NULL && ret->status->n_tiers > 0;
	uint8_t uuid[UUID_BYTES];

	/* A host may answer with a listing that it began before it was asked. */
	if (!pool->ready || ret->in_progress)
		return 0;
	uuid_to_bytes(&pool->uuid, uuid);
	return find_replicas(d, pool, uuid, ret) ?: has_space ? 0 : find_shards(d, pool, uuid, ret);
}
