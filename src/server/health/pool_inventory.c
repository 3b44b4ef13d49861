/*
 * Compares the pools on the engines with the database. A host's list says nothing about a pool that
 * came, went or changed its state while the host was asked, so a running command causes no false report.
 */
#include <string.h>

#include "common/crc.h"
#include "common/str.h"
#include "server/health/health_private.h"
#include "server/pools/pools.h"
#include "server/request/message.h"

#define LISTING_AGE_MS 2000  /* a host may answer with a listing that it began for another caller */
#define GONE_KEPT_MS   30000 /* longer than a probe of a host takes */

/* ---- the pools that the database accounts for ---- */

/* Both an entry and a struct uuid begin with the text. */
static int
compare_accounted(const void *a, const void *b)
{
	return strcmp(((const struct uuid *)a)->s, ((const struct uuid *)b)->s);
}

/* Searches the first n entries. */
static struct srv_accounted_pool *
find_accounted(const struct srv_health *s, size_t n, const struct uuid *pool)
{
	return n == 0
		   ? NULL
		   : bsearch(pool, s->accounted.v, n, sizeof(*s->accounted.v), compare_accounted);
}

struct census {
	struct srv_health *s;
	size_t             n_sorted;
	uint32_t           crc;
};

/* Without memory the pool counts as unlisted until the next change. */
static void
count_pool(struct census *c, const struct uuid *pool, uint32_t state)
{
	struct srv_accounted_pool *known = find_accounted(c->s, c->n_sorted, pool);

	c->crc = crc32c(c->crc + state, pool->s, UUID_TEXT_LEN);
	if (known != NULL)
		known->gone_ms = 0;
	else
		(void)vec_push(&c->s->accounted, ((struct srv_accounted_pool){.uuid = *pool}));
}

/* The leader removes the shards of a destroyed pool when their ranks are back. */
static void
count_left(const char *key, const char *value, void *arg)
{
	struct census *c = arg;
	struct uuid    pool;

	if (uuid_from_text(key + strlen(SYS_ATTR_POOL_LEFT), &pool) == 0 &&
	    sys_db_pool(srv_health_db(c->s), &pool) == NULL)
		count_pool(c, &pool, _SYS_POOL_STATE_MAX);
}

/* Updates s->accounted, and returns a checksum of the pools and their states. */
static uint32_t
take_census(struct srv_health *s, const struct sys_db *db)
{
	struct sys_pools pools  = sys_db_pools(db);
	uint64_t         now_ms = loop_now_ms(s->loop);
	struct census    c      = {.s = s, .crc = 1};

	vec_foreach (&s->accounted, known) {
		known->gone_ms = known->gone_ms ?: now_ms;
		if (now_ms - known->gone_ms < GONE_KEPT_MS)
			s->accounted.v[c.n_sorted++] = *known;
	}
	s->accounted.n = c.n_sorted;
	for (size_t i = 0; i < pools.n; i++)
		count_pool(&c, &pools.v[i]->uuid, pools.v[i]->state);
	sys_db_attrs(db, SYS_ATTR_POOL_LEFT, count_left, &c);
	if (s->accounted.n > c.n_sorted)
		qsort(s->accounted.v, s->accounted.n, sizeof(*s->accounted.v), compare_accounted);
	return c.crc;
}

void
srv_inventory_watch(struct srv_health *s)
{
	const struct sys_db *db         = srv_health_db(s);
	uint64_t             version    = db != NULL ? sys_db_data_version(db) : 0;
	uint64_t             generation = db != NULL ? sys_db_generation(db)->id : 0;
	uint32_t             crc;

	if (version != 0 && version == s->pools_version && generation == s->pools_generation)
		return;
	/* The pools that a restored database lacks were not destroyed. */
	if (db == NULL || generation != s->pools_generation)
		s->accounted.n = 0;
	s->pools_version    = version;
	s->pools_generation = generation;
	crc                 = db != NULL ? take_census(s, db) : 0;
	if (crc != s->pools_checksum)
		s->pools_epoch++;
	s->pools_checksum = crc;
}

/* ---- a host's list ---- */

static bool
is_stray(const struct srv_health *s, const struct uuid *pool, uint64_t asked_ms)
{
	const struct srv_accounted_pool *known = find_accounted(s, s->accounted.n, pool);

	return known == NULL || (known->gone_ms != 0 && known->gone_ms + LISTING_AGE_MS < asked_ms);
}

static int
find_strays(const struct srv_health *s, struct srv_inventory *inventory)
{
	for (size_t i = 0; i < inventory->n_engines; i++) {
		const Health__EnginePools *engine = inventory->engines[i];

		for (size_t at = 0; at + UUID_BYTES <= engine->uuids.len; at += UUID_BYTES) {
			struct srv_stray_shard shard = {.rank = engine->rank};

			uuid_from_bytes(engine->uuids.data + at, &shard.pool);
			if (is_stray(s, &shard.pool, inventory->asked_ms) &&
			    vec_push(&inventory->strays, shard) < 0)
				return -ENOMEM;
		}
	}
	return 0;
}

/* The engines of such a host say nothing about the ranks and pools of this system. */
static bool
is_foreign(const struct srv_health *s, const Health__HostFacts *facts)
{
	return facts != NULL && facts->system_id != 0 &&
	       facts->system_id != srv_discovery_database_id(s->deps.discovery);
}

void
srv_inventory_store(struct srv_health_host *host)
{
	const struct sys_db *db    = srv_health_db(host->owner);
	Health__HostFacts   *facts = host->result != NULL ? host->result->facts : NULL;
	struct srv_inventory fresh = {0};

	if (facts != NULL) {
		fresh.engines         = TAKE_PTR(facts->engine_pools);
		fresh.n_engines       = facts->n_engine_pools;
		facts->n_engine_pools = 0;
	}
	if (is_foreign(host->owner, facts))
		srv_inventory_fini(&fresh);
	fresh.epoch    = host->probe_epoch;
	fresh.asked_ms = host->check.started_ms;
	srv_inventory_watch(host->owner);
	if (db == NULL || find_strays(host->owner, &fresh) < 0) {
		srv_inventory_fini(&fresh);
		return;
	}
	srv_inventory_fini(&host->inventory);
	host->inventory = fresh;
}

void
srv_inventory_fini(struct srv_inventory *inventory)
{
	for (size_t i = 0; i < inventory->n_engines; i++)
		health__engine_pools__free_unpacked(inventory->engines[i], NULL);
	free(inventory->engines);
	vec_fini(&inventory->strays);
	*inventory = (struct srv_inventory){0};
}

/* ---- pools that only the database knows ---- */

static bool
rank_lacks(const struct srv_health_host *host, uint32_t rank, const uint8_t *uuid,
	   uint64_t since_epoch)
{
	if (host->inventory.epoch < since_epoch ||
	    !srv_refresh_is_current(host->owner, &host->check))
		return false;
	for (size_t i = 0; i < host->inventory.n_engines; i++) {
		const Health__EnginePools *engine = host->inventory.engines[i];

		if (engine->rank == rank)
			return !srv_uuids_have(&engine->uuids, uuid);
	}
	return false;
}

/* The record does not name the ranks that a pool was extended to, so all ranks of the group count. */
bool
srv_inventory_lacks(const struct srv_health *s, struct sys_members members,
		    const struct sys_pool *record, const struct srv_health_pool *pool)
{
	_cleanup_(rank_set_fini) struct rank_set known = RANK_SET_INIT;
	uint8_t                                  uuid[UUID_BYTES];
	size_t                                   asked = 0;

	if (!str_empty(record->ranks) && rank_set_parse(&known, record->ranks, NULL) < 0)
		return false;
	for (size_t i = 0; i < record->n_replicas; i++)
		if (rank_set_add(&known, record->replicas[i]) < 0)
			return false;
	uuid_to_bytes(&record->uuid, uuid);
	for (size_t i = 0; i < members.n; i++) {
		const struct sys_member *member = members.v[i];

		if ((member->state & SYS_MEMBERS_EXCLUDED) != 0 &&
		    !rank_set_has(&known, member->rank))
			continue;
		if (!rank_lacks(s->member_hosts.v[i], member->rank, uuid, pool->since_epoch))
			return false;
		asked++;
	}
	return asked > 0;
}

/* ---- pools that only engines know ---- */

static int
compare_shards(const void *a, const void *b)
{
	return strcmp(((const struct srv_stray_shard *)a)->pool.s,
		      ((const struct srv_stray_shard *)b)->pool.s);
}

/* shards is sorted by pool. ret has room for n pools. */
static int
fold_shards(const struct srv_stray_shard *shards, size_t n, struct srv_unlisted_pools *ret)
{
	for (size_t i = 0; i < n;) {
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
		const struct uuid                       *uuid  = &shards[i].pool;
		Health__UnlistedPool                    *pool  = ret->v[ret->n++];

		health__unlisted_pool__init(pool);
		for (; i < n && str_eq(shards[i].pool.s, uuid->s); i++)
			(void)rank_set_add(&ranks, shards[i].rank); /* the pool is named anyway */
		pool->uuid  = strdup(uuid->s);
		pool->ranks = rank_set_wire_text(&ranks);
		if (pool->uuid == NULL || pool->ranks == NULL)
			return -ENOMEM;
	}
	return 0;
}

int
srv_inventory_unlisted(const struct srv_health *s, struct srv_unlisted_pools *ret)
{
	const struct sys_db *db            = srv_health_db(s);
	VEC(struct srv_stray_shard) shards = {0};
	int r                              = 0;

	vec_foreach (&s->hosts, host) {
		if (db == NULL || !(*host)->in_use || !srv_refresh_is_current(s, &(*host)->check))
			continue;
		vec_foreach (&(*host)->inventory.strays, shard)
			if (r == 0 && is_stray(s, &shard->pool, (*host)->inventory.asked_ms))
				r = vec_push(&shards, *shard);
	}
	if (r == 0 && shards.n > 0) {
		qsort(shards.v, shards.n, sizeof(*shards.v), compare_shards);
		ret->v = srv_make_rows(shards.n, sizeof(Health__UnlistedPool));
		r      = ret->v != NULL ? fold_shards(shards.v, shards.n, ret) : -ENOMEM;
	}
	vec_fini(&shards);
	return r;
}

void
srv_unlisted_pools_fini(struct srv_unlisted_pools *pools)
{
	for (size_t i = 0; i < pools->n; i++) {
		free(pools->v[i]->uuid);
		free(pools->v[i]->ranks);
	}
	free(pools->v);
}

int
srv_inventory_find_strays(const struct uuid *pool, const struct rank_set *ranks, void *arg)
{
	struct srv_health                       *s        = arg;
	_cleanup_(rank_set_fini) struct rank_set reported = RANK_SET_INIT;
	uint8_t                                  uuid[UUID_BYTES];

	srv_inventory_watch(s);
	uuid_to_bytes(pool, uuid);
	vec_foreach (&s->hosts, host)
		for (size_t i = 0; (*host)->in_use && i < (*host)->inventory.n_engines; i++) {
			const Health__EnginePools *engine = (*host)->inventory.engines[i];

			if (srv_uuids_have(&engine->uuids, uuid) &&
			    is_stray(s, pool, (*host)->inventory.asked_ms))
				return -EEXIST;
			if (srv_refresh_is_current(s, &(*host)->check) &&
			    rank_set_has(ranks, engine->rank) &&
			    rank_set_add(&reported, engine->rank) < 0)
				return -ENOMEM;
		}
	return rank_set_count(&reported) == rank_set_count(ranks) ? 0 : -EAGAIN;
}

/* ---- where a pool is ---- */

void
srv_inventory_locate(const struct srv_health *s, const struct uuid *pool,
		     struct srv_pool_location *ret)
{
	uint8_t uuid[UUID_BYTES];

	uuid_to_bytes(pool, uuid);
	vec_foreach (&s->hosts, host)
		for (size_t i = 0; (*host)->in_use && i < (*host)->inventory.n_engines; i++) {
			const Health__EnginePools *engine = (*host)->inventory.engines[i];

			if (srv_uuids_have(&engine->uuids, uuid) &&
			    rank_set_add(&ret->ranks, engine->rank) == 0 &&
			    !srv_uuids_have(&engine->serviceless_uuids, uuid))
				(void)rank_set_add(&ret->service,
						   engine->rank); /* see the header */
		}
}

void
srv_pool_location_fini(struct srv_pool_location *location)
{
	rank_set_fini(&location->ranks);
	rank_set_fini(&location->service);
}

struct inquiry {
	struct srv_health  *s;
	struct uuid         pool;
	srv_pool_located_cb cb;
	void               *arg;
};

static void
on_hosts_asked(const Health__SystemFacts *facts, void *arg)
{
	_cleanup_(srv_pool_location_fini) struct srv_pool_location found = {0};
	_cleanup_(freep) struct inquiry                           *x     = arg;

	srv_inventory_locate(x->s, &x->pool, &found);
	x->cb(&found, x->arg);
}

int
srv_inventory_ask(const struct uuid *pool, srv_pool_located_cb cb, void *cb_arg, void *arg)
{
	struct inquiry *x = malloc(sizeof(*x));
	int             r;

	if (x == NULL)
		return -ENOMEM;
	*x = (struct inquiry){arg, *pool, cb, cb_arg};
	r  = srv_schedule_all_hosts(x->s, on_hosts_asked, x);
	if (r < 0)
		free(x);
	return r;
}
