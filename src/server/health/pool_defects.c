/*
 * Finds the ranks that run without a pool's directory, its shard or its service replica. The
 * evaluator decides which of them the pool needs.
 */
#include <string.h>

#include "common/str.h"
#include "server/health/health_private.h"

/* What a member's engine has listed. */
struct srv_listing {
	const Health__EnginePools  *pools; /* NULL: nothing that is current */
	const struct srv_inventory *inventory;
	bool                        repeats; /* the directories are those of the member before it */
};

static bool
same_directories(const Health__EnginePools *a, const Health__EnginePools *b)
{
	return a != NULL && b != NULL && a->uuids.len == b->uuids.len &&
	       (a->uuids.len == 0 || memcmp(a->uuids.data, b->uuids.data, a->uuids.len) == 0);
}

int
srv_defects_init(struct srv_defects *d, const struct srv_health *s, struct sys_members members)
{
	d->members  = members;
	d->listings = calloc(members.n + 1, sizeof(*d->listings));
	if (d->listings == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < members.n; i++) {
		const struct srv_health_host *host =
		    s->hosts.v[srv_hosts_position(s, members.v[i]->addr)];
		struct srv_listing *l = &d->listings[i];

		if (members.v[i]->state != SYS_MEMBER_JOINED ||
		    !srv_refresh_is_current(s, &host->check))
			continue;
		l->inventory = &host->inventory;
		for (size_t k = 0; k < host->inventory.n_engines; k++) {
			const Health__EnginePools *pools = host->inventory.engines[k];

			if (pools->rank == members.v[i]->rank && pools->in_use)
				l->pools = pools;
		}
		l->repeats = i > 0 && same_directories(l->pools, l[-1].pools);
	}
	return 0;
}

void
srv_defects_fini(struct srv_defects *d)
{
	vec_foreach (&d->texts, text)
		free(*text);
	vec_fini(&d->texts);
	free(d->listings);
}

/* A listing from before the latest change of the pool's record may lack what was added since. */
static bool
is_valid_for(const struct srv_listing *l, const struct srv_health_pool *pool)
{
	return l->pools != NULL && l->inventory->epoch >= pool->since_epoch &&
	       l->inventory->asked_ms >= pool->changed_ms;
}

static int
keep_ranks(struct srv_defects *d, const struct rank_set *ranks, char **field)
{
	char *text;

	if (rank_set_empty(ranks))
		return 0;
	text = rank_set_text(ranks);
	if (text == NULL || vec_push(&d->texts, text) < 0) {
		free(text);
		return -ENOMEM;
	}
	*field = text;
	return 0;
}

static int
find_shards(struct srv_defects *d, const struct srv_health_pool *pool, const uint8_t *uuid,
	    Health__Pool *ret)
{
	_cleanup_(rank_set_fini) struct rank_set absent = RANK_SET_INIT, failed = RANK_SET_INIT;
	bool                                     has = false;
	int                                      r   = 0;

	for (size_t i = 0; r == 0 && i < d->members.n; i++) {
		const struct srv_listing *l = &d->listings[i];

		if (l->pools != NULL && !l->repeats)
			has = srv_uuids_have(&l->pools->uuids, uuid);
		if (!is_valid_for(l, pool))
			continue;
		if (!has)
			r = rank_set_add(&absent, l->pools->rank);
		else if (srv_uuids_have(&l->pools->failed_uuids, uuid))
			r = rank_set_add(&failed, l->pools->rank);
	}
	return r ?: keep_ranks(d, &absent, &ret->ranks_without_directory)
		    ?: keep_ranks(d, &failed, &ret->ranks_not_started);
}

static int
compare_rank(const void *key, const void *element)
{
	uint32_t a = *(const uint32_t *)key, b = (*(const struct sys_member *const *)element)->rank;

	return (a > b) - (a < b);
}

static int
find_replicas(struct srv_defects *d, const struct srv_health_pool *pool, const uint8_t *uuid,
	      Health__Pool *ret)
{
	_cleanup_(rank_set_fini) struct rank_set absent = RANK_SET_INIT;
	int                                      r      = 0;

	for (size_t i = 0; r == 0 && d->members.n > 0 && i < ret->n_service_ranks; i++) {
		const struct sys_member *const *member =
		    bsearch(&ret->service_ranks[i], (const void *)d->members.v, d->members.n,
			    sizeof(struct sys_member *), compare_rank);
		const struct srv_listing *l =
		    member != NULL ? &d->listings[member - d->members.v] : NULL;

		if (l != NULL && is_valid_for(l, pool) &&
		    srv_uuids_have(&l->pools->serviceless_uuids, uuid))
			r = rank_set_add(&absent, l->pools->rank);
	}
	return r ?: keep_ranks(d, &absent, &ret->ranks_without_replica);
}

/* Every rank answers a space query, so a pool that has reported its space has all its shards. */
int
srv_defects_find(struct srv_defects *d, const struct srv_health_pool *pool, Health__Pool *ret)
{
	bool    has_space = ret->status != NULL && ret->status->n_tiers > 0;
	uint8_t uuid[UUID_BYTES];

	if (!pool->ready)
		return 0;
	uuid_to_bytes(&pool->uuid, uuid);
	return find_replicas(d, pool, uuid, ret) ?: has_space ? 0 : find_shards(d, pool, uuid, ret);
}
