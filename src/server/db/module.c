/* Creates the db module and connects it to engine 0, on whose storage the database lies. */
#include <stdlib.h>

#include "server/db/driver.h"
#include "server/db/db_notices.h"
#include "server/db/db_private.h"
#include "server/engines/engines.h"

static const struct rpc_method_handler replica_handlers[] = {
    {"ReplicaAdd", srv_replica_add},           {"ReplicaChoose", srv_replica_choose},
    {"ReplicaRemove", srv_replica_remove},     {"ReplicaStatus", srv_replica_status},
    {"ReplicaTransfer", srv_replica_transfer},
};

static int
on_storage(struct fault *f, void *arg)
{
	return srv_driver_mounted(arg, f);
}

void
srv_db_note_auto_format(struct srv_db *s)
{
	srv_driver_send(s, SRV_LIFE_FORMATTED);
}

int
srv_db_new(const struct srv_db_deps *deps, struct srv_db **ret)
{
	struct srv_db *s = calloc(1, sizeof(*s));
	int            r;

	if (s == NULL)
		return -ENOMEM;
	s->loop    = deps->host->loop;
	s->cfg     = deps->host->cfg;
	s->host    = deps->host;
	s->storage = deps->storage;
	s->client  = deps->client;
	s->tls     = deps->tls;
	s->io      = deps->io;
	s->names   = deps->names;
	s->events  = deps->events;
	s->harness = deps->harness;

	r = srv_notices_init(s);
	if (r == 0)
		r = srv_leader_init(s);
	if (r == 0)
		r = srv_voters_init(s);
	if (r == 0)
		r = srv_driver_init(s);
	if (r == 0)
		r = srv_read_barrier_init(s);
	if (r == 0)
		srv_engines_on_storage(deps->engines, on_storage, s);
	if (r < 0) {
		srv_db_detach(s);
		(void)srv_db_free(s); /* always NULL */
		return r;
	}
	*ret = s;
	return 0;
}

int
srv_db_register(struct srv_db *s, struct rpc_server *rpc)
{
	return rpc_server_add_handlers(rpc, &replicas__replica_svc__descriptor, replica_handlers,
				       ARRAY_SIZE(replica_handlers), s);
}

void
srv_db_detach(struct srv_db *s)
{
	if (s == NULL)
		return;
	srv_read_barrier_fini(s);
	srv_driver_fini(s);
	srv_raft_links_fini(s);
	srv_leader_fini(s);
	srv_voters_fini(s);
}

struct srv_db *
srv_db_free(struct srv_db *s)
{
	if (s == NULL)
		return NULL;
	for (size_t i = 0; i < ARRAY_SIZE(s->subscribers); i++)
		srv_subscribers_fini(&s->subscribers[i]);
	srv_subscribers_fini(&s->pause.subscribers);
	srv_notices_fini(s);
	free(s);
	return NULL;
}

int
srv_db_subscribe(struct srv_db *s, enum srv_db_topic topic, loop_fn fn, void *arg)
{
	return srv_subscribers_add(&s->subscribers[topic], fn, arg);
}

void
srv_db_accept_link(struct srv_db *s, int fd, uint64_t id, const char *address, const char *peer_ip)
{
	if (!srv_raft_accept(s, fd, id, address, peer_ip))
		srv_driver_send(s, SRV_LIFE_NUDGE);
}

void
srv_db_begin_erase(struct srv_db *s)
{
	s->erasing = true;
}
