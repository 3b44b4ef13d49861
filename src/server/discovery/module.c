/* Creates the discovery module, registers its handlers and chooses the identity of each call. */
#include "mgmt/svc.pb-c.h"
#include "rpc/policy.h"
#include "rpc/system_id.h"
#include "server/discovery/discovery_private.h"

uint64_t
srv_discovery_host_id(const struct srv_discovery *s)
{
	return har_harness_system_id(s->harness);
}

uint64_t
srv_discovery_database_id(const struct srv_discovery *s)
{
	const struct sys_db *db = srv_db_get(s->deps.database);

	return db != NULL ? sys_db_generation(db)->system_id : 0;
}

/* An engine without an identity of its own must not join another system than its neighbours. */
static uint64_t
id_of_join(const struct srv_discovery *s, const Mgmt__JoinReq *req)
{
	const struct har_instance *i = har_harness_get(s->harness, req->idx);

	return i != NULL && har_instance_system_id(i) != 0 ? har_instance_system_id(i)
							   : srv_discovery_host_id(s);
}

/* A server calls the management service for its engines, and other servers for its database. */
static struct rpc_system_id
id_of_call(const char *path, const ProtobufCMessage *req, void *arg)
{
	const struct srv_discovery *s = arg;
	const struct rpc_policy    *p = rpc_policy_by_path(path);
	struct rpc_system_id id = {srv_discovery_host_id(s), har_harness_database(s->harness)};
	bool                 for_engines = p != NULL && p->admission >= RPC_ADMIT_REPLICA &&
			   !rpc_policy_has(p, RPC_POLICY_RELAYED);

	if (req->descriptor == &mgmt__join_req__descriptor)
		id.system_id = id_of_join(s, (const Mgmt__JoinReq *)req);
	if (for_engines || srv_discovery_database_id(s) == 0)
		return id;
	return (struct rpc_system_id){srv_discovery_database_id(s), srv_db_ref(s->deps.database)};
}

bool
srv_discovery_knows_replicas(const struct srv_discovery *s)
{
	return s->known.learned.system_id != 0;
}

static void
advance(struct loop_timer *timer, void *arg)
{
	struct srv_discovery *s = arg;

	if (s->deps.host->stopping)
		return;
	srv_known_advance(s);
	srv_checkin_advance(s);
}

void
srv_discovery_wake(void *discovery)
{
	struct srv_discovery *s = discovery;

	if (!s->detached)
		loop_timer_start(s->advance, 0, 0);
}

static void
on_engine_state(struct har_instance *i, enum har_state from, enum har_state to, void *arg)
{
	srv_discovery_wake(arg);
}

int
srv_discovery_new(const struct srv_discovery_deps *deps, struct srv_discovery **ret)
{
	struct srv_discovery *s = calloc(1, sizeof(*s));
	struct har_watch     *watch; /* goes with the harness */
	int                   r;

	if (s == NULL)
		return -ENOMEM;
	s->deps            = *deps;
	s->loop            = deps->host->loop;
	s->harness         = srv_engines_harness(deps->engines);
	s->check_in.wanted = deps->resumed;
	/* The database keeps its subscribers, so the caller owns s from here on. */
	*ret = s;

	r = loop_timer_new(s->loop, advance, s, &s->advance);
	if (r == 0)
		r = loop_timer_new(s->loop, advance, s, &s->check_in.pause);
	if (r == 0)
		r = loop_timer_new(s->loop, srv_checkin_release, s, &s->check_in.held_limit);
	if (r == 0)
		r = har_watch_add(s->harness, on_engine_state, s, &watch);
	if (r == 0)
		r = srv_announcer_init(s);
	if (r < 0)
		return r;
	srv_engines_on_join(deps->engines, srv_checkin_on_join, s);
	rpc_io_set_system_id(deps->io, id_of_call, s);
	srv_discovery_wake(s);
	return 0;
}

int
srv_discovery_register(struct srv_discovery *s, struct rpc_server *rpc)
{
	static const struct rpc_method_handler handlers[] = {
	    {"Announce", srv_handle_announce},
	    {"CheckIn", srv_handle_check_in},
	};

	return rpc_server_add_handlers(rpc, &admin__discovery_svc__descriptor, handlers,
				       ARRAY_SIZE(handlers), s);
}

void
srv_discovery_detach(struct srv_discovery *s)
{
	if (s == NULL)
		return;
	s->detached = true;
	rpc_io_set_system_id(s->deps.io, NULL, NULL);
	srv_announcer_fini(s);
	s->check_in.held_limit = loop_timer_free(s->check_in.held_limit);
	srv_checkin_release(NULL, s);
	s->check_in.call  = ctl_ms_cancel(s->check_in.call);
	s->check_in.pause = loop_timer_free(s->check_in.pause);
	s->advance        = loop_timer_free(s->advance);
}

struct srv_discovery *
srv_discovery_free(struct srv_discovery *s)
{
	if (s != NULL)
		vec_fini(&s->refused);
	free(s);
	return NULL;
}
