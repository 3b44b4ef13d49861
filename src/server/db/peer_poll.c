/*
 * Rounds of ReplicaStatus calls to the other replicas. What follows from the answers is decided in
 * history.c and begin.c.
 */
#include "server/db/peer_poll.h"

#include <stdio.h>
#include <string.h>

#include "control/fanout.h"
#include "server/db/db_private.h"

#define ROUND_MS 2000
/* A replica that heard from a leader within this time has one. */
#define LEADER_MS 1000

/* ---- copies ---- */

void
srv_copy_of_server(const struct srv_db *s, struct srv_copy *ret)
{
	struct rep_info info;

	sys_db_info(s->db, &info);
	*ret = (struct srv_copy){.generation    = *sys_db_generation(s->db),
				 .admin_ns      = sys_db_admin_ns(s->db),
				 .applied_index = info.last_applied,
				 .data_version  = sys_db_data_version(s->db),
				 .n_replicas    = s->host->net.replicas.n,
				 .has_leader    = sys_db_age_ms(s->db) < LEADER_MS,
				 .names_us      = true};
	for (size_t i = 0; i < info.n_servers; i++)
		ret->n_voters += info.servers[i].voter;
	if (ret->has_leader && sys_db_checksum_is_costly(s->db))
		return;
	if (sys_db_checksum(s->db, &ret->checksum) == 0)
		ret->checksum_kind = sys_db_checksum_kind();
}

void
srv_copy_to_wire(const struct srv_copy *c, Replicas__History *ret)
{
	replicas__history__init(ret);
	ret->id            = c->generation.id;
	ret->lineage       = c->generation.lineage;
	ret->started_ns    = c->generation.started_ns;
	ret->origin        = c->generation.origin;
	ret->provisional   = c->generation.provisional;
	ret->admin_ns      = c->admin_ns;
	ret->applied_index = c->applied_index;
	ret->checksum      = c->checksum;
	ret->checksum_kind = c->checksum_kind;
	ret->voters        = (uint32_t)c->n_voters;
}

void
srv_copy_from_wire(const Replicas__History *h, struct srv_copy *c)
{
	c->generation    = (struct sys_generation){.id          = h->id,
						   .lineage     = h->lineage,
						   .started_ns  = h->started_ns,
						   .origin      = (enum sys_origin)h->origin,
						   .provisional = h->provisional};
	c->admin_ns      = h->admin_ns;
	c->applied_index = h->applied_index;
	c->checksum      = h->checksum;
	c->checksum_kind = h->checksum_kind;
	c->n_voters      = h->voters;
}

bool
srv_copy_of_peer(const struct srv_peer *peer, const char *own_address, struct srv_copy *ret)
{
	const Replicas__ReplicaStatusResp *m = peer->status;

	if (m == NULL || m->state != REPLICAS__STATE__RUNNING)
		return false;
	*ret = (struct srv_copy){.data_version = m->data_version,
				 .n_replicas   = m->n_replicas,
				 .has_leader   = m->age_ms < LEADER_MS};
	memcpy(ret->address, peer->address, sizeof(ret->address));
	for (size_t i = 0; i < m->n_group; i++)
		ret->n_voters += m->group[i]->voter;
	ret->names_us = m->standing == REPLICAS__STANDING__REMOVED;
	for (size_t i = 0; i < m->n_replicas; i++)
		ret->names_us = ret->names_us || str_eq(m->replicas[i], own_address);
	if (m->history != NULL) /* else it is of a release that has only generation 0 */
		srv_copy_from_wire(m->history, ret);
	return true;
}

/* ---- rounds ---- */

static Replicas__ReplicaStatusResp *
status_dup(const ProtobufCMessage *m)
{
	_cleanup_(freep) uint8_t *buf = malloc(protobuf_c_message_get_packed_size(m) + 1);

	if (buf == NULL)
		return NULL;
	return replicas__replica_status_resp__unpack(NULL, protobuf_c_message_pack(m, buf), buf);
}

static const char *
describe(const Replicas__ReplicaStatusResp *m)
{
	switch (m->state) {
	case REPLICAS__STATE__RUNNING:
		if (m->is_leader)
			return "leads";
		return str_empty(m->leader) ? "has the database and knows of no leader"
					    : "has the database";
	case REPLICAS__STATE__STARTING:
		return "is starting";
	case REPLICAS__STATE__FAILED:
		return "has a database that stopped";
	case REPLICAS__STATE__TAKING_OVER:
		return "has upstream's database";
	default:
		return "has no database";
	}
}

static void
answered(size_t index, const char *host, const struct rpc_status *status,
	 const ProtobufCMessage *resp, void *arg)
{
	struct srv_poll *p    = arg;
	struct srv_peer *peer = &p->peers[index];

	replicas__replica_status_resp__free_unpacked(peer->status, NULL);
	peer->status = status->code == RPC_OK ? status_dup(resp) : NULL;
	if (peer->status == NULL)
		(void)rpc_status_format(status, peer->error, sizeof(peer->error));
	else if (peer->status->state != REPLICAS__STATE__STARTING)
		peer->had_data = peer->status->state == REPLICAS__STATE__RUNNING ||
				 peer->status->state == REPLICAS__STATE__FAILED ||
				 peer->status->state == REPLICAS__STATE__TAKING_OVER;
}

static void
round_done(void *arg)
{
	struct srv_poll *p = arg;

	p->running = NULL;
	strbuf_reset(&p->summary);
	for (size_t i = 0; i < p->n; i++) {
		const struct srv_peer *peer = &p->peers[i];

		strbuf_addf(&p->summary, "%s%s ", i == 0 ? "" : ", ", peer->address);
		if (peer->status == NULL)
			strbuf_addf(&p->summary, "gives no answer (%s)", peer->error);
		else
			strbuf_add(&p->summary, describe(peer->status));
	}
	p->done(p->arg);
}

const struct srv_peer *
srv_poll_find(const struct srv_poll *p, const char *address)
{
	for (size_t i = 0; i < p->n; i++)
		if (str_eq(p->peers[i].address, address))
			return &p->peers[i];
	return NULL;
}

static void
keep_first(struct srv_poll *p, size_t n)
{
	while (p->n > n)
		replicas__replica_status_resp__free_unpacked(p->peers[--p->n].status, NULL);
}

/* Makes a peer one of the first *n_wanted. What is known about it is kept. */
static void
want(struct srv_poll *p, size_t *n_wanted, const char *address)
{
	const struct srv_peer *known = srv_poll_find(p, address);
	size_t                 at    = known != NULL ? (size_t)(known - p->peers) : p->n;
	struct srv_peer        moved;

	if (str_empty(address) || str_eq(address, p->req.address) || at < *n_wanted ||
	    at == SRV_PEERS_MAX)
		return;
	if (known == NULL) {
		p->peers[p->n++] = (struct srv_peer){0};
		(void)snprintf(p->peers[at].address, sizeof(p->peers[at].address), "%s", address);
	}
	moved                   = p->peers[at];
	p->peers[at]            = p->peers[*n_wanted];
	p->peers[(*n_wanted)++] = moved;
}

int
srv_poll_start(struct srv_poll *p, struct srv_db *s, const struct rep_info *group, bool routine)
{
	const char            *hosts[SRV_PEERS_MAX];
	struct srv_copy        own;
	struct ctl_fanout_opts opts = {
	    .service     = &replicas__replica_svc__descriptor,
	    .method      = "ReplicaStatus",
	    .req         = &p->req.base,
	    .hosts       = hosts,
	    .deadline_ms = ROUND_MS,
	    .on_result   = answered,
	    .on_done     = round_done,
	    .arg         = p,
	};

	replicas__replica_status_req__init(&p->req);
	p->req.sys     = s->cfg->name;
	p->req.address = s->host->net.replica_addr;
	p->req.routine = routine;
	for (size_t i = 0; i < s->host->net.replicas.n; i++)
		want(p, &opts.n_hosts, s->host->net.replicas.v[i]);
	for (size_t i = 0; i < group->n_servers; i++)
		want(p, &opts.n_hosts, group->servers[i].address);
	want(p, &opts.n_hosts,
	     s->begin.leader); /* it may have been added while this host was down */
	keep_first(p, opts.n_hosts);
	if (p->n == 0)
		return 1;
	for (size_t i = 0; i < p->n; i++)
		hosts[i] = p->peers[i].address;
	if (s->db != NULL) {
		srv_copy_of_server(s, &own);
		srv_copy_to_wire(&own, &p->history);
		p->req.history = &p->history;
	}
	return ctl_fanout_start(s->client, &opts, &p->running, NULL);
}

void
srv_poll_cancel(struct srv_poll *p)
{
	p->running = ctl_fanout_cancel(p->running);
}

void
srv_poll_reset(struct srv_poll *p)
{
	srv_poll_cancel(p);
	keep_first(p, 0);
	strbuf_fini(&p->summary);
}
