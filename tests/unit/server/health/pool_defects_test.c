/* The index of the pools' directories gives the same ranks as a look at every listing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "server/health/health_private.h"

#define HOSTS  9
#define POOLS  6
#define ROUNDS 2000

struct host {
	struct sys_member      member;
	struct srv_health_host entry;
	Health__EnginePools    listing, *listings;
	uint8_t                uuids[POOLS][UUID_BYTES], failed[POOLS][UUID_BYTES];
};

struct world {
	unsigned                 seed;
	struct host              hosts[HOSTS];
	const struct sys_member *members[HOSTS];
	struct srv_health_host  *host_table[HOSTS];
	struct srv_health_pool   pools[POOLS], *pool_table[POOLS];
	struct srv_health        health;
};

bool __wrap_srv_refresh_is_current(const struct srv_health        *s,
				   const struct srv_refresh_state *check);

bool
__wrap_srv_refresh_is_current(const struct srv_health *s, const struct srv_refresh_state *check)
{
	return true;
}

static unsigned
draw(struct world *w, unsigned n)
{
	return (unsigned)rand_r(&w->seed) % n;
}

/* The masks select pools. */
static void
add_host(struct world *w, unsigned i, uint32_t rank, unsigned has, unsigned failed)
{
	struct host *h     = &w->hosts[i];
	size_t       n_has = 0, n_failed = 0;

	for (unsigned k = 0; k < POOLS; k++) {
		if ((has >> k & 1) != 0)
			uuid_to_bytes(&w->pools[k].uuid, h->uuids[n_has++]);
		if ((failed >> k & 1) != 0)
			uuid_to_bytes(&w->pools[k].uuid, h->failed[n_failed++]);
	}
	h->member = (struct sys_member){.rank = rank, .state = SYS_MEMBER_JOINED};
	(void)snprintf(h->member.addr, sizeof(h->member.addr), "10.0.0.%u:1", i);
	(void)snprintf(h->entry.address, sizeof(h->entry.address), "10.0.0.%u:1", i);
	h->listing.rank   = rank;
	h->listing.in_use = draw(w, 5) != 0;
	h->listing.uuids  = (ProtobufCBinaryData){n_has * UUID_BYTES, (uint8_t *)h->uuids};
	h->listing.failed_uuids =
	    (ProtobufCBinaryData){n_failed * UUID_BYTES, (uint8_t *)h->failed};
	h->listings              = &h->listing;
	h->entry.inventory       = (struct srv_inventory){.engines = &h->listings, .n_engines = 1};
	h->entry.inventory.epoch = 1 + draw(w, 4);
	h->entry.inventory.asked_ms = 1 + draw(w, 4);
	w->members[i]               = &h->member;
	w->host_table[i]            = &h->entry;
}

static void
make_world(struct world *w)
{
	unsigned has = 0, failed = 0;
	uint32_t rank = 0;

	for (unsigned k = 0; k < POOLS; k++) {
		struct srv_health_pool *pool = w->pool_table[k] = &w->pools[k];

		(void)snprintf(pool->uuid.s, sizeof(pool->uuid.s),
			       "%x0000000-0000-4000-8000-000000000000", 3 * k);
		pool->ready       = true;
		pool->since_epoch = draw(w, 4);
		pool->changed_ms  = draw(w, 4);
	}
	for (unsigned i = 0; i < HOSTS; i++) {
		has    = draw(w, 2) != 0 ? has : draw(w, 1U << POOLS);
		failed = draw(w, 4) != 0 ? failed : draw(w, 1U << POOLS);
		rank += draw(w, 2);
		add_host(w, i, rank++, has, failed);
	}
	w->health.hosts.v        = w->host_table;
	w->health.hosts.n        = HOSTS;
	w->health.member_hosts.v = w->host_table;
	w->health.member_hosts.n = HOSTS;
	w->health.pools.v        = w->pool_table;
	w->health.pools.n        = POOLS;
}

static void
check_pool(const struct world *w, const struct srv_health_pool *pool, const Health__Pool *found)
{
	_cleanup_(rank_set_fini) struct rank_set absent = RANK_SET_INIT, failed = RANK_SET_INIT;
	_cleanup_(freep) char                   *absent_text = NULL, *failed_text = NULL;
	uint8_t                                  uuid[UUID_BYTES];

	uuid_to_bytes(&pool->uuid, uuid);
	for (const struct host *h = w->hosts; h < w->hosts + HOSTS; h++) {
		if (!h->listing.in_use || h->entry.inventory.epoch < pool->since_epoch ||
		    h->entry.inventory.asked_ms < pool->changed_ms)
			continue;
		if (!srv_uuids_have(&h->listing.uuids, uuid))
			assert_int_equal(rank_set_add(&absent, h->member.rank), 0);
		else if (srv_uuids_have(&h->listing.failed_uuids, uuid))
			assert_int_equal(rank_set_add(&failed, h->member.rank), 0);
	}
	absent_text = rank_set_text(&absent);
	failed_text = rank_set_text(&failed);
	assert_string_equal(found->ranks_without_directory, absent_text);
	assert_string_equal(found->ranks_not_started, failed_text);
}

static void
the_index_agrees_with_the_listings(void **state)
{
	for (unsigned seed = 0; seed < ROUNDS; seed++) {
		_cleanup_(srv_defects_fini) struct srv_defects d = {0};
		_cleanup_(freep) struct world                 *w = calloc(1, sizeof(*w));

		assert_non_null(w);
		w->seed = seed;
		make_world(w);
		assert_int_equal(
		    srv_defects_init(&d, &w->health, (struct sys_members){w->members, HOSTS}), 0);
		for (unsigned k = 0; k < POOLS; k++) {
			Health__Pool found = HEALTH__POOL__INIT;

			assert_int_equal(srv_defects_find(&d, &w->pools[k], &found), 0);
			check_pool(w, &w->pools[k], &found);
		}
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(the_index_agrees_with_the_listings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
