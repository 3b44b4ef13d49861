/* Creates the module, registers its handler and keeps its table of pools. */
#include <string.h>

#include "common/str.h"
#include "server/poolhistory/poolhistory_private.h"
#include "server/request/call.h"

struct sys_db *
srv_poolhistory_db(const struct srv_poolhistory *s)
{
	return srv_db_state(s->deps.database) == SRV_DB_RUNNING ? srv_db_get(s->deps.database)
								: NULL;
}

static void
pool_free(struct srv_watched_pool *pool)
{
	srv_pool_query_cancel(&pool->query);
	free(pool->unwritten);
	free(pool);
}

static int
list_pool(struct srv_poolhistory *s, size_t at, const struct sys_pool *record)
{
	/* Both tables have the same order, so an entry that sorts earlier is a pool that is gone. */
	while (at < s->pools.n && strcmp(s->pools.v[at]->uuid.s, record->uuid.s) < 0) {
		pool_free(s->pools.v[at]);
		vec_remove(&s->pools, at);
	}
	if (at == s->pools.n || !str_eq(s->pools.v[at]->uuid.s, record->uuid.s)) {
		struct srv_watched_pool *pool = calloc(1, sizeof(*pool));

		if (pool == NULL || vec_push(&s->pools, pool) < 0) {
			free(pool);
			return -ENOMEM;
		}
		pool->owner = s;
		pool->uuid  = record->uuid;
		memmove(&s->pools.v[at + 1], &s->pools.v[at],
			(s->pools.n - 1 - at) * sizeof(struct srv_watched_pool *));
		s->pools.v[at] = pool;
	}
	s->pools.v[at]->ready = record->state == SYS_POOL_READY;
	return 0;
}

int
srv_poolhistory_update(struct srv_poolhistory *s)
{
	struct sys_db   *db      = srv_poolhistory_db(s);
	struct sys_pools records = db != NULL ? sys_db_pools(db) : (struct sys_pools){0};

	for (size_t i = 0; i < records.n; i++) {
		int r = list_pool(s, i, records.v[i]);

		if (r < 0)
			return r;
	}
	while (s->pools.n > records.n)
		pool_free(s->pools.v[--s->pools.n]);
	return 0;
}

static int
compare_uuid(const void *key, const void *element)
{
	return strcmp(((const struct uuid *)key)->s,
		      (*(struct srv_watched_pool *const *)element)->uuid.s);
}

struct srv_watched_pool *
srv_poolhistory_find(const struct srv_poolhistory *s, const struct uuid *uuid)
{
	struct srv_watched_pool **found =
	    s->pools.n > 0 ? bsearch(uuid, s->pools.v, s->pools.n,
				     sizeof(struct srv_watched_pool *), compare_uuid)
			   : NULL;

	return found != NULL ? *found : NULL;
}

int
srv_poolhistory_new(const struct srv_poolhistory_deps *deps, struct srv_poolhistory **ret)
{
	struct srv_poolhistory *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return -ENOMEM;
	s->deps = *deps;
	s->loop = deps->host->loop;
	/* The database keeps its subscribers, so the caller owns s from here on. */
	*ret = s;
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
	if (s == NULL)
		return;
	s->detached = true;
	s->tick     = loop_timer_free(s->tick);
	vec_foreach (&s->pools, pool)
		pool_free(*pool);
	vec_fini(&s->pools);
}

struct srv_poolhistory *
srv_poolhistory_free(struct srv_poolhistory *s)
{
	free(s);
	return NULL;
}
