/* Assembles the database's records and the tables of hosts and pools into one message. */
#include <stdio.h>

#include "common/str.h"
#include "health/health.h"
#include "server/health/drive_facts.h"
#include "server/health/former_domains.h"
#include "server/health/health_private.h"
#include "server/pools/pools.h"
#include "server/request/message.h"
#include "system/reservation.h"

#define SILENT_MS 1200 /* a host answers within a second, also when its engines hang */

static void
describe_host(const struct srv_health *s, struct srv_health_host *host, uint64_t since_ms,
	      Health__Host *ret)
{
	const struct srv_refresh_state *check = &host->check;

	health__host__init(ret);
	if (check->awaited && check->finished_ms < since_ms) {
		if (check->running && loop_now_ms(s->loop) - check->started_ms >= SILENT_MS) {
			ret->contact = HEALTH__HOST__CONTACT__UNREACHABLE;
			ret->failure = HEALTH__HOST__FAILURE__TIMED_OUT;
		}
	} else if (host->in_use && host->result != NULL && srv_refresh_is_current(s, check)) {
		*ret = *host->result;
	}
	ret->address = host->address;
	ret->role    = host->role;
}

static void
compare_uuid(const Health__HostFacts *host, const struct sys_member *member, Health__Rank *ret)
{
	for (size_t i = 0; host != NULL && i < host->n_engines; i++) {
		const Health__Engine *engine = host->engines[i];

		if (engine->rank == member->rank && !str_empty(engine->uuid) &&
		    !str_eq(engine->uuid, member->uuid.s))
			ret->other_uuid = engine->uuid;
	}
}

static void
describe_rank(const struct srv_health_host *host, const struct sys_member *member,
	      Health__Rank *ret)
{
	const char *state = sys_member_state_name(member->state);

	health__rank__init(ret);
	ret->rank         = member->rank;
	ret->host         = host->index;
	ret->state        = TEXT(state != NULL ? state : "unknown");
	ret->fault_domain = member->fault_domain;
	ret->incarnation  = member->incarnation;

	ret->loopback_fabric = member->uri != NULL && strstr(member->uri, "://127.") != NULL;
}

static bool
is_in_progress(const struct srv_health *s, const struct sys_pool *record,
	       const struct srv_health_pool *pool, const struct srv_facts_request *request)
{
	if (record->state != SYS_POOL_READY)
		return srv_pool_is_in_progress(s->deps.pools, record);
	/* The request does not wait for a pool that has become ready after it. */
	if (pool->result == NULL && request != NULL &&
	    pool->ready_ms > s->pool_waits[request->slot].question_ms &&
	    srv_pool_created_ms(s->deps.pools, &record->uuid) != 0)
		return true;
	if (pool->result != NULL ||
	    srv_pool_record_age_ms(s->deps.pools, record) >= HEALTH_NEW_POOL_MS)
		return false;
	/* A new leader has probed no pool, and the record of an old one can change too. */
	return !srv_db_is_leading(s->deps.database) ||
	       srv_pool_created_ms(s->deps.pools, &record->uuid) != 0;
}

/* A pool that is ready may have been extended, which its record does not show. */
static int
add_possible_ranks(const struct srv_health *s, const struct sys_pool *record,
		   struct srv_defects *texts, Health__Pool *ret)
{
	const struct rank_set *extent;

	if (record->state == SYS_POOL_CREATING && !ret->held)
		ret->possible_ranks = TEXT(record->ranks != NULL ? record->ranks : "");
	if (record->state != SYS_POOL_READY || !ret->in_progress)
		return 0;
	extent = srv_pool_extent(s->deps.pools, &record->uuid);
	return extent != NULL ? srv_defects_keep_ranks(texts, extent, &ret->possible_ranks) : 0;
}

static bool
takes_last_known(const struct srv_health *s, const struct srv_facts_request *request)
{
	return request != NULL && s->pool_waits[request->slot].need == SRV_NEED_KNOWN;
}

/* The space comes last, and a rank that is down keeps the probe waiting for it. */
static void
describe_last_known(const struct srv_health_pool *pool, Health__Pool *ret)
{
	uint64_t asked_ms = 0;

	if (pool->query.probe != NULL)
		health_pool_probe_result(pool->query.probe, ret);
	if (ret->status == NULL || !(ret->status->has_rd_fac || ret->status->single_copy))
		ret->status = srv_pool_last_status(pool, &asked_ms);
	if (ret->status == NULL && pool->ready)
		ret->error = TEXT("no answer in time");
}

/* A pool that has not had its turn keeps a recent result, unless the request needs a new one. */
static void
describe_answer(const struct srv_health_pool *pool, const struct srv_facts_request *request,
		Health__Pool *ret)
{
	bool is_awaited = request != NULL && (pool->awaited >> request->slot & 1) != 0;
	bool is_queued  = srv_pool_query_is_queued(&pool->query);

	if (is_awaited && !is_queued) {
		ret->error = TEXT("no answer in time");
		if (pool->query.probe != NULL && (pool->served >> request->slot & 1) != 0)
			health_pool_probe_result(pool->query.probe, ret);
		ret->policy_overridden = pool->running.overridden;
	} else if (srv_pool_is_current(pool) &&
		   !(is_awaited &&
		     srv_pool_wait_needs_new(&pool->owner->pool_waits[request->slot], pool))) {
		health_pool_probe_result(pool->result, ret);
		ret->policy_overridden = pool->latest.overridden;
	} else if (pool->ready) {
		ret->error     = TEXT("it has not been asked yet");
		ret->not_asked = true;
	}
}

static void
describe_pool(const struct srv_health *s, const struct sys_db *db, const struct sys_pool *record,
	      const struct srv_health_pool *pool, const struct srv_facts_request *request,
	      Health__Pool *ret)
{
	health__pool__init(ret);
	ret->uuid            = TEXT(record->uuid.s);
	ret->label           = TEXT(record->label != NULL ? record->label : "");
	ret->state           = TEXT(sys_pool_state_name(record->state));
	ret->service_ranks   = record->replicas;
	ret->n_service_ranks = record->n_replicas;
	if (takes_last_known(s, request))
		describe_last_known(pool, ret);
	else
		describe_answer(pool, request, ret);
	ret->history     = srv_poolhistory_read(s->deps.poolhistory, &pool->uuid);
	ret->is_locked   = srv_pool_is_locked(s->deps.pools, &record->uuid);
	ret->held        = sys_pool_is_held(record);
	ret->in_progress = is_in_progress(s, record, pool, request);
	/* An answer from that time may lack what the pool has got back since. */
	ret->policy_overridden =
	    sys_db_policy_is_overridden(db, &record->uuid) ||
	    (ret->policy_overridden && ret->status != NULL && ret->status->self_heal_off &&
	     srv_poolquery_changed_ms(s->deps.poolquery, &pool->uuid) >= pool->latest.asked_ms);
	if (ret->status == NULL || ret->status->n_tiers == 0)
		ret->silent = srv_poolquery_is_silent(s->deps.poolquery, &pool->uuid);
	if (ret->held ||
	    (pool->ready && !ret->in_progress && !pool->has_answered && ret->status == NULL))
		ret->missing = srv_inventory_lacks(s, sys_db_members(db), record, pool);
}

static int
with_attributes(const struct sys_db *db, Health__SystemFacts facts, srv_facts_fn fn, void *arg)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table   = {0};
	_cleanup_(freep) Admin__Reservation                    **rows    = NULL;
	_cleanup_(srv_domain_facts_fini) struct srv_domain_facts domains = {0};
	_cleanup_(srv_drive_facts_fini) struct srv_drive_facts   drives  = {0};
	char                                                     digest[SYS_DIGEST_SIZE];

	if (srv_drive_facts_condense(&drives, &facts) < 0)
		return -ENOMEM;
	if (db != NULL && (sys_reservations_read(db, &table) < 0 ||
			   srv_domain_facts_add(&domains, db, &facts) < 0))
		return -ENOMEM;
	rows = calloc(table.list.n + 1, sizeof(Admin__Reservation *));
	if (rows == NULL)
		return -ENOMEM;
	vec_foreach (&table.list, r)
		rows[facts.n_reservations++] = r->msg;
	if (db != NULL && sys_db_attr(db, SYS_ATTR_REPLICAS_REMOVED) != NULL)
		facts.removed_replicas = TEXT(sys_db_attr(db, SYS_ATTR_REPLICAS_REMOVED));
	facts.stopped_for_upgrade =
	    db != NULL &&
	    str_eq(sys_db_attr(db, SYS_ATTR_ENGINE_UPGRADE) ?: "", SYS_ENGINE_UPGRADE_STOPPED);
	facts.reservations        = rows;
	facts.reservations_digest = sys_reservations_digest_text(&table, digest);
	return fn(&facts, arg);
}

int
srv_with_system_facts(struct srv_health *s, const struct srv_facts_request *request,
		      srv_facts_fn fn, void *arg)
{
	uint64_t since_ms =
	    request != NULL && !takes_last_known(s, request) ? request->start_ms : 0;
	struct sys_db      *db      = srv_health_db(s);
	struct sys_members  members = db != NULL ? sys_db_members(db) : (struct sys_members){0};
	struct sys_pools    records = db != NULL ? sys_db_pools(db) : (struct sys_pools){0};
	Health__SystemFacts facts   = HEALTH__SYSTEM_FACTS__INIT;
	_cleanup_(freep) Health__Host **hosts = srv_make_rows(s->hosts.n, sizeof(Health__Host));
	_cleanup_(freep) Health__Rank **ranks = srv_make_rows(members.n, sizeof(Health__Rank));
	_cleanup_(freep) Health__Pool **pools = srv_make_rows(records.n, sizeof(Health__Pool));
	_cleanup_(srv_unlisted_pools_fini) struct srv_unlisted_pools unlisted = {0};
	_cleanup_(srv_mutes_freep) Health__MuteList                 *mutes    = srv_mutes_load(db);
	_cleanup_(srv_defects_fini) struct srv_defects               defects  = {0};
	int                                                          r        = 0;

	if (hosts == NULL || ranks == NULL || pools == NULL ||
	    srv_inventory_unlisted(s, &unlisted) < 0 || srv_defects_init(&defects, s, members) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < s->hosts.n; i++)
		describe_host(s, s->hosts.v[i], since_ms, hosts[i]);
	for (size_t i = 0; i < members.n; i++) {
		describe_rank(s->member_hosts.v[i], members.v[i], ranks[i]);
		compare_uuid(hosts[ranks[i]->host]->facts, members.v[i], ranks[i]);
	}
	for (size_t i = 0; i < records.n; i++)
		describe_pool(s, db, records.v[i], s->pools.v[i], request, pools[i]);
	if (mutes != NULL) {
		facts.mutes   = mutes->mutes;
		facts.n_mutes = mutes->n_mutes;
	}
	facts.time_ms          = loop_wall_ms(s->loop);
	facts.source           = TEXT(s->deps.host->net.control_addr);
	facts.has_database     = db != NULL;
	facts.checker_enabled  = db != NULL && srv_checker_is_enabled(s->deps.database);
	facts.system_id        = db != NULL ? srv_discovery_database_id(s->deps.discovery) : 0;
	facts.database         = srv_db_ref(s->deps.database).id;
	facts.database_number  = srv_db_ref(s->deps.database).number;
	facts.self_heal        = TEXT(db != NULL ? srv_self_heal_policy(s->deps.database) : "");
	facts.reports_progress = true;
	facts.refuses_harm     = true;
	if (request != NULL && request->is_cut_short)
		facts.continuation = s->pool_waits[request->slot].question_ms;
	facts.hosts            = hosts;
	facts.n_hosts          = s->hosts.n;
	facts.ranks            = ranks;
	facts.n_ranks          = members.n;
	facts.pools            = pools;
	facts.n_pools          = records.n;
	facts.unlisted_pools   = unlisted.v;
	facts.n_unlisted_pools = unlisted.n;
	for (size_t i = 0; i < records.n; i++)
		if (pools[i]->history == NULL ||
		    add_possible_ranks(s, records.v[i], &defects, pools[i]) < 0 ||
		    srv_defects_find(&defects, s->pools.v[i], pools[i]) < 0)
			r = -ENOMEM;
	if (r == 0)
		r = with_attributes(db, facts, fn, arg);
	for (size_t i = 0; i < records.n; i++)
		health_history_freep(&pools[i]->history);
	return r;
}
