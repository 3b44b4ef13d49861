/* Creates the health module, registers its handlers and serves other modules. */
#include "server/health/health_private.h"
#include "server/pools/pools.h"
#include "server/request/call.h"

static void
reply_with_host_facts(const Health__HostFacts *facts, void *arg)
{
	rpc_call_reply(arg, &facts->base);
}

static void
get_host_facts(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Health__HostFactsReq *req = (const Health__HostFactsReq *)msg;
	struct fault                f   = FAULT_INIT;
	int r = srv_local_examine(arg, req->routine, reply_with_host_facts, call);

	if (req->unlisted)
		srv_discovery_check_in(((struct srv_health *)arg)->deps.discovery);
	if (r < 0)
		srv_call_fail(call, r, &f);
}

/* The ranks of a database that has forgotten this host no longer answer its engines. */
static void
on_event(const struct srv_event *e, void *arg)
{
	struct srv_health *s = arg;

	if (e->id == SRV_EVENT_SWIM_RANK_DEAD && !srv_db_is_leading(s->deps.database))
		srv_discovery_check_in(s->deps.discovery);
	srv_failed_pools_on_event(s, e);
}

struct sys_db *
srv_health_db(const struct srv_health *s)
{
	struct rep_info group;

	if (!srv_db_is_replica(s->deps.database) ||
	    srv_db_state(s->deps.database) != SRV_DB_RUNNING)
		return NULL;
	sys_db_info(srv_db_get(s->deps.database), &group);
	return group.n_servers > 0 ? srv_db_get(s->deps.database) : NULL;
}

static void
on_changed(void *arg)
{
	struct srv_health *s = arg;

	if (s->detached)
		return;
	s->changed_ms     = loop_now_ms(s->loop);
	s->listed_version = 0; /* a repaired copy may differ at the same version */
	srv_inventory_watch(s);
	srv_schedule_background(s);
	srv_relist_wake(s);
}

int
srv_health_new(const struct srv_health_deps *deps, struct srv_health **ret)
{
	struct srv_health *s = calloc(1, sizeof(*s));
	int                r;

	if (s == NULL)
		return -ENOMEM;
	s->deps       = *deps;
	s->loop       = deps->host->loop;
	s->changed_ms = loop_now_ms(s->loop);
	/* The database keeps its subscribers, so the caller owns s from here on. */
	*ret = s;

	srv_pools_set_locator(deps->pools, srv_inventory_ask, s);
	srv_pools_set_stray_finder(deps->pools, srv_inventory_find_strays, s);
	r = srv_schedule_init(s) ?: srv_relist_init(s) ?: srv_disks_new(&s->deps, &s->disks);
	if (r == 0)
		r = srv_storage_watch_new(deps->host->cfg, deps->storage, &s->storage_watch);
	if (r == 0)
		r = srv_next_start_new(&s->next_start);
	if (r == 0)
		r = srv_db_subscribe(deps->database, SRV_DB_CHANGED, on_changed, s);
	if (r == 0)
		r = srv_db_subscribe(deps->database, SRV_DB_LEADING, on_changed, s);
	if (r == 0)
		r = srv_events_subscribe(deps->events, on_event, s);
	return r;
}

int
srv_health_register(struct srv_health *s, struct rpc_server *rpc)
{
	static const struct rpc_method_handler handlers[] = {
	    {"GetHostFacts", get_host_facts},
	    {"GetSystemFacts", srv_get_system_facts},
	};
	static const struct rpc_method_handler change_mutes = {"ChangeMutes", srv_change_mutes};
	int r = rpc_server_add_handlers(rpc, &health__mute_svc__descriptor, &change_mutes, 1, s);

	if (r < 0)
		return r;
	return rpc_server_add_handlers(rpc, &health__facts_svc__descriptor, handlers,
				       ARRAY_SIZE(handlers), s);
}

void
srv_health_detach(struct srv_health *s)
{
	if (s == NULL)
		return;
	s->detached = true;
	srv_local_finish(s);
	s->disks = srv_disks_free(s->disks);
	srv_schedule_fini(s);
	srv_relist_fini(s);
	srv_hosts_clear(s);
	srv_health_pools_clear(s);
}

struct srv_health *
srv_health_free(struct srv_health *s)
{
	if (s == NULL)
		return NULL;
	(void)srv_storage_watch_free(s->storage_watch);
	srv_client_certs_fini(&s->client_certs);
	srv_config_edit_fini(&s->config_edit);
	(void)srv_next_start_free(s->next_start);
	vec_fini(&s->accounted);
	srv_failed_pools_fini(s);
	free(s);
	return NULL;
}

void
srv_health_keep_current(struct srv_health *s)
{
	s->keep_current = true;
	srv_client_certs_scan(s);
	srv_schedule_background(s);
}

const char *
srv_health_slow_path(const struct srv_health *s)
{
	return srv_disk_set_slow_path(srv_disks_results(s->disks));
}

struct reader {
	srv_health_fn fn;
	void         *arg;
};

static int
evaluate_for_reader(const Health__SystemFacts *facts, void *arg)
{
	const struct reader                               *reader = arg;
	_cleanup_(health_report_fini) struct health_report report = {0};
	int                                                r      = health_evaluate(facts, &report);

	if (r == 0)
		reader->fn(facts, &report, reader->arg);
	return r;
}

int
srv_health_read(struct srv_health *s, srv_health_fn fn, void *arg)
{
	int r;

	if (s->detached || !srv_db_is_leading(s->deps.database))
		return -EAGAIN;
	r = srv_hosts_update(s);
	if (r == 0)
		r = srv_health_pools_update(s);
	if (r < 0)
		return r;
	return srv_with_system_facts(s, NULL, evaluate_for_reader, &(struct reader){fn, arg});
}
