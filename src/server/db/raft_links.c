/*
 * Links between replicas: raft's transport on the control port (rpc/rpc.h). Who may open one: a peer
 * with a server's certificate (the rpc room checks that) that is a configured replica or in the raft group.
 *
 * A link joins only databases of one generation: the id in its greeting is the raft id XOR the id of
 * the generation. In generation 0 that is the greeting of releases without generations.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/address.h"
#include "common/log.h"
#include "common/str.h"
#include "server/db/db_private.h"

/* A replica that does not accept the connection for so long is dialled anew. */
#define CONNECT_MS 2000

struct srv_dial {
	struct srv_db        *s;
	struct rpc_raft_dial *dial;
	char                  address[SYS_ADDR_SIZE];
	rep_connected_cb      cb;
	void                 *arg;
	struct srv_dial      *next;
};

static void
dial_end(struct srv_dial *d, int err, int fd)
{
	for (struct srv_dial **p = &d->s->raft_dials; *p != NULL; p = &(*p)->next) {
		if (*p == d) {
			*p = d->next;
			break;
		}
	}
	d->cb(err, fd, d->arg);
	free(d);
}

static void
dialled(int fd, const struct rpc_status *status, void *arg)
{
	struct srv_dial *d = arg;
	char             text[1200];

	if (fd < 0)
		log_debug("no link to replica %s: %s", d->address,
			  rpc_status_format(status, text, sizeof(text)));
	else
		log_debug("link to replica %s is up", d->address);
	dial_end(d, fd < 0 ? -EHOSTUNREACH : 0, fd);
}

static int
dial(void *arg, uint64_t id, const char *address, rep_connected_cb cb, void *cb_arg)
{
	struct srv_db       *s = arg;
	char                 host[INET_ADDRSTRLEN];
	struct srv_dial     *d;
	struct rpc_raft_opts opts = {
	    .host         = host,
	    .port         = address_port(address),
	    .tls          = s->tls,
	    .raft_address = s->host->net.replica_addr,
	    .connect_ms   = CONNECT_MS,
	};
	int r;

	if (s->host->stopping || s->db == NULL)
		return -ESHUTDOWN;
	if (!srv_life_may_link(&s->life, id))
		return -EHOSTUNREACH;
	opts.raft_id = rep_id(s->host->net.replica_addr) ^ sys_db_generation(s->db)->id;
	if (opts.port == 0 || address_host_copy(address, host, sizeof(host)) < 0)
		return -EINVAL;
	d = calloc(1, sizeof(*d));
	if (d == NULL)
		return -ENOMEM;
	*d = (struct srv_dial){.s = s, .cb = cb, .arg = cb_arg, .next = s->raft_dials};
	(void)snprintf(d->address, sizeof(d->address), "%s", address);
	r = rpc_raft_connect(s->io, &opts, dialled, d, &d->dial);
	if (r < 0) {
		free(d);
		return r;
	}
	s->raft_dials = d;
	return 0;
}

const struct rep_transport *
srv_raft_transport(struct srv_db *s)
{
	s->raft_transport = (struct rep_transport){.connect = dial, .arg = s};
	return &s->raft_transport;
}

void
srv_raft_links_fini(struct srv_db *s)
{
	while (s->raft_dials != NULL) {
		struct srv_dial *d = s->raft_dials;

		(void)rpc_raft_cancel(d->dial); /* always NULL */
		dial_end(d, -ECANCELED, -EBADF);
	}
}

bool
srv_raft_peer_ok(const struct srv_net *net, const struct hw_netifs *ifs, uint64_t id,
		 const char *address, const char *peer_ip)
{
	bool named = false, from_replica = srv_net_is_local(ifs, peer_ip);

	for (size_t i = 0; i < net->replicas.n; i++) {
		const char *r = net->replicas.v[i];

		named        = named || str_eq(r, address);
		from_replica = from_replica || address_has_host(r, peer_ip);
	}
	vec_foreach (&net->aliases, a)
		from_replica =
		    from_replica || (str_eq(a->replica, address) && str_eq(a->ip, peer_ip));
	return named && from_replica && !str_eq(address, net->replica_addr) &&
	       id == rep_id(address);
}

/* The stored group is known before any log entry is applied, so also before the first election. */
static bool
is_group_peer(const struct srv_db *s, uint64_t id, const char *address, const char *peer_ip)
{
	struct srv_net  net = s->host->net;
	struct rep_info group;
	char           *members[ARRAY_SIZE(group.servers)];

	sys_db_info(s->db, &group);
	for (size_t i = 0; i < group.n_servers; i++)
		members[i] = group.servers[i].address;
	net.replicas.v = members;
	net.replicas.n = group.n_servers;
	return srv_raft_peer_ok(&net, &s->host->ifs, id, address, peer_ip);
}

bool
srv_raft_accept(struct srv_db *s, int fd, uint64_t id, const char *address, const char *peer_ip)
{
	int r = -EACCES;

	if (s->db != NULL)
		id ^= sys_db_generation(s->db)->id;
	if (s->db == NULL || id != rep_id(address) || !srv_life_may_link(&s->life, id)) {
		(void)close(fd); /* nothing was written to it */
		return false;
	}
	if (!srv_raft_peer_ok(&s->host->net, &s->host->ifs, id, address, peer_ip) &&
	    !is_group_peer(s, id, address, peer_ip)) {
		(void)close(fd); /* nothing was written to it */
		if (s->db != NULL &&
		    sys_list_has(sys_db_attr(s->db, SYS_ATTR_REPLICAS_REMOVED), address))
			return true; /* it will learn that it was removed */
		log_error("%s (%.64s) wanted to take part in the system database, but is no "
			  "replica of mgmt_svc_replicas",
			  peer_ip, address);
		return true;
	}
	r = sys_db_accept_take(s->db, address, fd);
	if (r < 0)
		log_debug("link from replica %s not taken: %s", address, strerror(-r));
	return true;
}
