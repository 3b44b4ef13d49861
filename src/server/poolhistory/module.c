/* Creates the module and registers its handler. */
#include "server/poolhistory/poolhistory_private.h"
#include "server/request/call.h"

struct sys_db *
srv_poolhistory_db(const struct srv_poolhistory *s)
{
	return srv_db_state(s->deps.database) == SRV_DB_RUNNING ? srv_db_get(s->deps.database)
								: NULL;
}

bool
srv_poolhistory_may_record(const struct srv_poolhistory *s)
{
	return !s->detached && srv_db_if_leading(s->deps.database) != NULL &&
	       srv_poolhistory_db(s) != NULL && !srv_checker_is_enabled(s->deps.database);
}

int
srv_poolhistory_new(const struct srv_poolhistory_deps *deps, struct srv_poolhistory **ret)
{
	struct srv_poolhistory *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	s->deps = *deps;
	/* The database keeps its subscribers, so the caller owns s from here on. */
	*ret = s;
	srv_intents_init(s);
	return srv_watch_init(s);
}

int
srv_poolhistory_register(struct srv_poolhistory *s, struct rpc_server *rpc)
{
	static const struct rpc_method_handler handler = {"AcknowledgePool", srv_acknowledge_pool};

	return rpc_server_add_handlers(rpc, &health__facts_svc__descriptor, &handler, 1, s);
}

void
srv_poolhistory_detach(struct srv_poolhistory *s)
{
	if (s != NULL)
		s->detached = true;
}

struct srv_poolhistory *
srv_poolhistory_free(struct srv_poolhistory *s)
{
	if (s != NULL)
		vec_fini(&s->writes);
	free(s);
	return NULL;
}
