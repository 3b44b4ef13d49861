/* Creates the maintenance module and registers its handlers. */
#include "server/maintenance/maintenance_private.h"

#define FIRST_TICK_MS 100

static const struct rpc_method_handler handlers[] = {
    {"ListReservations", srv_list_reservations},
    {"Release", srv_release},
    {"RemoveHost", srv_remove_host},
    {"Reserve", srv_reserve},
    {"StopReserved", srv_stop_reserved},
};

struct sys_db *
srv_maintenance_db(const struct srv_maintenance *s)
{
	return s->timer != NULL && !s->deps.host->stopping && srv_db_is_leading(s->deps.database)
		   ? srv_db_get(s->deps.database)
		   : NULL;
}

static void
on_change(void *arg)
{
	struct srv_maintenance *s = arg;

	if (srv_maintenance_db(s) != NULL && !loop_timer_active(s->timer))
		loop_timer_start(s->timer, FIRST_TICK_MS, 0);
}

static void
on_step_down(void *arg)
{
	struct srv_maintenance *s = arg;

	srv_settle_reset(s);
	rank_set_fini(&s->heal.handled);
	s->started_overdue = false;
}

int
srv_maintenance_new(const struct srv_maintenance_deps *deps, struct srv_maintenance **ret)
{
	struct srv_maintenance *s = calloc(1, sizeof(*s));
	int                     r;

	if (s == NULL)
		return -ENOMEM;
	*s   = (struct srv_maintenance){.deps = *deps, .loop = deps->host->loop};
	*ret = s;
	r    = loop_timer_new(s->loop, srv_maintenance_tick, s, &s->timer);
	if (r == 0)
		r = srv_db_subscribe(deps->database, SRV_DB_CHANGED, on_change, s);
	if (r == 0)
		r = srv_db_subscribe(deps->database, SRV_DB_LEADING, on_change, s);
	if (r == 0)
		r = srv_db_subscribe(deps->database, SRV_DB_STEPPED_DOWN, on_step_down, s);
	return r;
}

int
srv_maintenance_register(struct srv_maintenance *s, struct rpc_server *rpc)
{
	return rpc_server_add_handlers(rpc, &admin__maintenance_svc__descriptor, handlers,
				       ARRAY_SIZE(handlers), s);
}

void
srv_maintenance_detach(struct srv_maintenance *s)
{
	if (s == NULL)
		return;
	s->timer = loop_timer_free(s->timer);
	srv_settle_reset(s);
}

struct srv_maintenance *
srv_maintenance_free(struct srv_maintenance *s)
{
	if (s == NULL)
		return NULL;
	srv_pool_heal_fini(s);
	rank_set_fini(&s->changing);
	free(s);
	return NULL;
}
