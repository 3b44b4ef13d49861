/* Creates the module and registers its handlers. */
#include "server/poolquery/poolquery_private.h"
#include "server/request/call.h"

int
srv_poolquery_new(const struct srv_poolquery_deps *deps, struct srv_poolquery **ret)
{
	struct srv_poolquery *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	s->deps = *deps;
	/* The database keeps its subscribers, so the caller owns s from here on. */
	*ret = s;
	return srv_scheduler_init(s) ?: srv_known_pools_init(s) ?: srv_poller_init(s);
}

int
srv_poolquery_register(struct srv_poolquery *s, struct rpc_server *rpc)
{
	static const struct rpc_method_handler handlers[] = {
	    {"RelayPoolQuery", srv_relay_pool_request},
	    {"RelayPoolGetProp", srv_relay_pool_request},
	    {"RelayPoolQueryTarget", srv_relay_pool_request},
	    {"RelayListContainers", srv_relay_pool_request},
	};

	return rpc_server_add_handlers(rpc, &health__facts_svc__descriptor, handlers,
				       ARRAY_SIZE(handlers), s);
}

void
srv_poolquery_detach(struct srv_poolquery *s)
{
	if (s == NULL)
		return;
	s->detached = true;
	srv_poller_fini(s);
	srv_relays_clear(s);
	srv_scheduler_fini(s);
	srv_known_pools_fini(s);
}

struct srv_poolquery *
srv_poolquery_free(struct srv_poolquery *s)
{
	free(s);
	return NULL;
}
