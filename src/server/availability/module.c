/* Creates the module, registers its handlers, and gives each term of leadership its machine. */
#include "admin/address.pb-c.h"
#include "admin/upgrade.pb-c.h"
#include "common/log.h"
#include "harness/harness.h"
#include "mgmt/mgmt.pb-c.h"
#include "plan/plan.pb-c.h"
#include "server/availability/availability_private.h"
#include "server/availability/emptying_check.h"
#include "server/mgmt/mgmt.h"

/* Changes and outcomes that arrive within this time share a step. */
#define WAKE_MS 20

static const struct rpc_method_handler handlers[] = {
    {"EnterMaintenance", srv_enter_maintenance},
    {"ExitMaintenance", srv_exit_maintenance},
    {"ListReservations", srv_list_reservations},
    {"PlanSteps", srv_plan_steps},
    {"Release", srv_release},
    {"RemoveHost", srv_remove_host},
    {"Reserve", srv_reserve},
};

static const struct rpc_method_handler address_handlers[] = {
    {"CheckEmptying", srv_check_emptying},
};

static const struct rpc_method_handler mgmt_handlers[] = {
    {"SystemExclude", srv_system_exclude},
    {"SystemStart", srv_system_start},
    {"SystemStop", srv_system_stop},
};

static const struct rpc_method_handler upgrade_handlers[] = {
    {"StopForUpgrade", srv_stop_for_upgrade},
};

static const struct rpc_method_handler plan_handlers[] = {
    {"EnterMaintenancePlan", srv_enter_maintenance}, {"ReservePlan", srv_reserve},
    {"SystemExcludePlan", srv_system_exclude},       {"SystemStopPlan", srv_system_stop_plan},
    {"UpgradeStopPlan", srv_stop_for_upgrade},
};

struct sys_db *
srv_availability_db(const struct srv_availability *s)
{
	return s->timer != NULL ? srv_db_if_leading(s->deps.database) : NULL;
}

struct avail *
srv_availability_wake(struct srv_availability *s, uint64_t term)
{
	uint64_t due_ms = loop_now_ms(s->loop) + WAKE_MS;

	if (srv_availability_db(s) == NULL || term != s->term)
		return NULL;
	if (!loop_timer_active(s->timer) || due_ms < s->due_ms) {
		s->due_ms = due_ms;
		loop_timer_start(s->timer, WAKE_MS, 0);
	}
	return s->machine;
}

/* ---- outages ---- */

/* Without pools, or with one rank, a late rank puts no data at risk. */
static bool
has_data_at_risk(const struct srv_availability *s, const struct sys_db *db)
{
	return sys_db_pools(db).n > 0 && sys_db_members(db).n > 1 &&
	       !srv_checker_is_enabled(s->deps.database);
}

static bool
has_running_engine(const struct srv_availability *s)
{
	for (size_t i = 0; i < har_harness_count(s->deps.harness); i++)
		if (har_instance_state(har_harness_get(s->deps.harness, i)) == HAR_STATE_READY)
			return true;
	return false;
}

static void
count_change(struct srv_availability *s, int r)
{
	if (r == 0)
		s->storing++;
	else
		log_error(
		    "the wait for the ranks was not stored, so pools may exclude late ones: %s",
		    strerror(-r));
}

/* Changes are applied in order, so the reservation precedes the first join. */
static void
on_step_up(void *arg)
{
	struct srv_availability *s  = arg;
	struct sys_db           *db = srv_availability_db(s);
	struct sys_members       ms;

	if (db == NULL)
		return;
	ms           = sys_db_members(db);
	s->ranks_ran = sys_members_any_available(&ms);
	if (s->machine == NULL)
		(void)avail_new(&s->machine); /* the step tries again */
	if (has_running_engine(s) || !has_data_at_risk(s, db))
		return;
	/* Without the records, the wait ends only when all ranks have been seen running. */
	if (s->machine != NULL)
		(void)avail_suspect_outage(
		    s->machine, &ms,
		    sys_db_attr(db, SYS_ATTR_RESERVATION SYS_RESERVATION_POWER_ON) != NULL);
	count_change(s, sys_db_presume_outage(db, srv_availability_stored, s));
}

static void
on_change(void *arg)
{
	struct srv_availability *s  = arg;
	struct sys_db           *db = srv_availability_db(s);
	struct sys_members       ms;
	bool                     ranks_ran = s->ranks_ran;

	if (db == NULL)
		return;
	ms           = sys_db_members(db);
	s->ranks_ran = sys_members_any_available(&ms);
	if (ranks_ran && !s->ranks_ran && has_data_at_risk(s, db))
		count_change(s, sys_db_await_power_on(db, srv_availability_stored, s));
	(void)srv_availability_wake(s, s->term);
}

static void
on_step_down(void *arg)
{
	struct srv_availability *s = arg;

	srv_availability_drop_machine(s);
	srv_rank_polls_cancel(s);
	srv_exclusion_reset(s);
	srv_map_delivery_reset(s);
}

/* ---- lifetime ---- */

int
srv_availability_new(const struct srv_availability_deps *deps, struct srv_availability **ret)
{
	struct srv_availability *s = calloc(1, sizeof(*s));
	int                      r;

	if (s == NULL)
		return -ENOMEM;
	*s   = (struct srv_availability){.deps = *deps, .loop = deps->host->loop, .poller.next = 1};
	*ret = s;
	srv_mgmt_set_rank_policy(
	    deps->mgmt, &(struct srv_rank_policy){.admit             = srv_admit_join,
						  .joined            = srv_exclude_superseded,
						  .reported_dead     = srv_rank_reported_dead,
						  .examine           = srv_examine_ranks,
						  .pools_may_exclude = srv_pools_may_exclude,
						  .confirm_unused    = srv_confirm_unused,
						  .arg               = s});
	srv_pools_set_admission(deps->pools, srv_admit_pool_move, s);
	srv_pools_set_writes_poller(deps->pools, srv_poll_writes, s);
	r = loop_background_timer_new(s->loop, srv_availability_step, s, &s->timer);
	if (r == 0)
		r = loop_timer_new(s->loop, srv_rank_polls_deliver, s, &s->poller.timer);
	if (r == 0)
		r = srv_exclusion_init(s) ?: srv_map_delivery_init(s);
	if (r == 0)
		r = srv_db_subscribe(deps->database, SRV_DB_CHANGED, on_change, s);
	if (r == 0)
		r = srv_db_subscribe(deps->database, SRV_DB_STEPPED_UP, on_step_up, s);
	if (r == 0)
		r = srv_db_subscribe(deps->database, SRV_DB_LEADING, on_change, s);
	if (r == 0)
		r = srv_db_subscribe(deps->database, SRV_DB_STEPPED_DOWN, on_step_down, s);
	return r;
}

int
srv_availability_register(struct srv_availability *s, struct rpc_server *rpc)
{
	return rpc_server_add_handlers(rpc, &admin__maintenance_svc__descriptor, handlers,
				       ARRAY_SIZE(handlers), s)
		   ?: rpc_server_add_handlers(rpc, &admin__address_svc__descriptor, address_handlers,
					      ARRAY_SIZE(address_handlers), s)
		   ?: rpc_server_add_handlers(rpc, &mgmt__mgmt_svc__descriptor, mgmt_handlers,
					      ARRAY_SIZE(mgmt_handlers), s)
		   ?: rpc_server_add_handlers(rpc, &admin__upgrade_svc__descriptor, upgrade_handlers,
					      ARRAY_SIZE(upgrade_handlers), s)
		   ?: rpc_server_add_handlers(rpc, &plan__plan_svc__descriptor, plan_handlers,
					      ARRAY_SIZE(plan_handlers), s);
}

void
srv_availability_detach(struct srv_availability *s)
{
	if (s == NULL)
		return;
	s->timer = loop_timer_free(s->timer);
	on_step_down(s);
	s->poller.timer        = loop_timer_free(s->poller.timer);
	s->delivery.timer      = loop_timer_free(s->delivery.timer);
	s->exclusion.timer     = loop_timer_free(s->exclusion.timer);
	s->exclusion.map_timer = loop_timer_free(s->exclusion.map_timer);
}

struct srv_availability *
srv_availability_free(struct srv_availability *s)
{
	if (s != NULL) {
		vec_fini(&s->poller.polls);
		vec_fini(&s->exclusion.waiters);
	}
	free(s);
	return NULL;
}
