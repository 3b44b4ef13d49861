/* Records the failures that the maps of the pools show. */
#include "common/log.h"
#include "common/marks.h"
#include "server/poolhistory/poolhistory_private.h"
#include "server/request/pool_name.h"
#include "system/former_domains.h"
#include "system/reservation.h"

static uint64_t
incarnation_of(uint32_t rank, const void *arg)
{
	return srv_incarnation_of(rank, ((const struct sys_pool_domains *)arg)->db);
}

/* The ranks of the reservations that were made with --degrade. */
static int
list_vouched(const struct sys_db *db, struct rank_set *ret)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int r = sys_reservations_read(db, &table);

	vec_foreach (&table.list, reservation)
		if (r == 0 && reservation->msg->degrade)
			r = rank_set_merge(ret, &reservation->ranks);
	return r;
}

static void
log_loss(const struct srv_poolhistory *s, const struct uuid *pool,
	 const Health__PoolFailure *failure)
{
	_cleanup_(health_history_freep) Health__PoolHistory *before = srv_poolhistory_read(s, pool);

	if (failure == NULL || (before != NULL && before->exceeded != NULL &&
				before->exceeded->time_ms == failure->time_ms))
		return;
	log_error("pool %s has lost more fault domains than its rd_fac %u allows; see " CMD(
		      "dmg system health"),
		  srv_pool_name(srv_poolhistory_db(s), pool).s, failure->rd_fac);
}

/* A change is recorded only with the pool's rd_fac. */
static bool
on_map(const struct uuid *pool, const Health__PoolStatus *status, bool detailed, void *arg)
{
	_cleanup_(health_history_freep) Health__PoolHistory     *history = NULL;
	_cleanup_(rank_set_fini) struct rank_set                 vouched = RANK_SET_INIT;
	struct srv_poolhistory                                  *s       = arg;
	_cleanup_(sys_pool_domains_fini) struct sys_pool_domains view    = {.pool = pool};

	if (!srv_poolhistory_may_record(s) ||
	    (status->degraded && list_vouched(srv_poolhistory_db(s), &vouched) < 0))
		return false;
	view.db = srv_poolhistory_db(s);
	if (status->disabled_targets > 0 && sys_former_domains_read(view.db, &view.former) < 0)
		return false;
	history = srv_poolhistory_read(s, pool);
	if (history == NULL ||
	    health_history_observe(
		history, &(struct health_observation){.status    = status,
						      .time_ms   = loop_wall_ms(s->deps.host->loop),
						      .vouched   = &vouched,
						      .domain_of = sys_pool_domain_of,
						      .incarnation_of = incarnation_of,
						      .arg            = &view}) < 0 ||
	    !srv_poolhistory_differs(s, pool, history))
		return false;
	if (detailed && status->has_rd_fac) {
		log_loss(s, pool, history->exceeded);
		(void)srv_poolhistory_write(s, pool, history); /* the next poll repeats it */
	}
	return true;
}

static void
on_changed(void *arg)
{
	if (srv_poolhistory_may_record(arg))
		srv_poolhistory_prune(arg);
}

int
srv_watch_init(struct srv_poolhistory *s)
{
	srv_poolquery_subscribe(s->deps.poolquery, on_map, s);
	return srv_db_subscribe(s->deps.database, SRV_DB_CHANGED, on_changed, s)
		   ?: srv_db_subscribe(s->deps.database, SRV_DB_LEADING, on_changed, s);
}
