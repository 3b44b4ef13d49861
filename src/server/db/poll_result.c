/* Turns the replicas' answers into plain values. The server and the simulator both use it. */
#include "server/db/poll_result.h"

#include <assert.h>
#include <string.h>

#include "common/str.h"
#include "replica/replica.h"
#include "sysdb/sysdb.pb-c.h"
#include "system/generation_pb.h"
#include "system/replica_list.h"

void
srv_copy_to_wire(const struct srv_copy *c, Replicas__History *ret)
{
	Sysdb__Generation stored;

	sys_generation_to_pb(&c->generation, &stored);
	replicas__history__init(ret);
	ret->id            = c->generation.id;
	ret->lineage       = c->generation.system_id;
	ret->started_ns    = c->generation.started_ns;
	ret->origin        = c->generation.origin;
	ret->number        = c->generation.number;
	ret->n_replaces    = c->generation.n_replaces;
	ret->replaces      = (uint64_t *)(uintptr_t)c->generation.replaces; /* only packed */
	ret->n_seen_ns     = c->generation.n_replaces;
	ret->seen_ns       = (uint64_t *)(uintptr_t)c->generation.seen_ns;
	ret->n_seen_runs   = stored.n_seen_runs;
	ret->seen_runs     = stored.seen_runs;
	ret->admin_ns      = c->admin_ns;
	ret->applied_index = c->applied_index;
	ret->checksum      = c->checksum;
	ret->checksum_kind = c->checksum_kind;
	ret->voters        = (uint32_t)c->n_voters;
	ret->chosen        = c->chosen;
}

void
srv_generation_from_wire(const Replicas__History *h, struct sys_generation *ret)
{
	sys_generation_from_pb(&(Sysdb__Generation){.id          = h->id,
						    .lineage     = h->lineage,
						    .started_ns  = h->started_ns,
						    .origin      = h->origin,
						    .number      = h->number,
						    .n_replaces  = h->n_replaces,
						    .replaces    = h->replaces,
						    .n_seen_ns   = h->n_seen_ns,
						    .seen_ns     = h->seen_ns,
						    .n_seen_runs = h->n_seen_runs,
						    .seen_runs   = h->seen_runs},
			       ret);
}

static void
copy_of_peer(const struct srv_peer *peer, const char *own_address, struct srv_copy *ret)
{
	const Replicas__ReplicaStatusResp *m = peer->status;
	const Replicas__History           *h = m->history;

	*ret = (struct srv_copy){.host = rep_id(peer->address), .data_version = m->data_version};
	if (!str_empty(m->leader) && m->age_ms < SRV_LEADER_MS)
		ret->leader = rep_id(m->leader);
	for (size_t i = 0; i < m->n_group && ret->n_voters < SRV_GROUP_MAX; i++)
		if (m->group[i]->voter)
			ret->voters[ret->n_voters++] = rep_id(m->group[i]->address);
	ret->names_us = srv_copy_has_voter(ret, rep_id(own_address));
	for (size_t i = 0; i < m->n_replicas; i++)
		ret->names_us = ret->names_us || str_eq(m->replicas[i], own_address);
	if (h == NULL) /* It runs a release that has only generation 0. */
		return;
	srv_generation_from_wire(h, &ret->generation);
	ret->applied_index = h->applied_index;
	ret->checksum      = h->checksum;
	ret->checksum_kind = h->checksum_kind;
	ret->admin_ns      = h->admin_ns;
	ret->chosen        = h->chosen;
	ret->is_superseded = srv_history_is_superseded(
	    &ret->generation, m->host_system, (struct db_ref){m->follows, m->follows_number});
}

static enum srv_replica_state
state_of(const Replicas__ReplicaStatusResp *m)
{
	switch (m->state) {
	case REPLICAS__STATE__EMPTY:
		return SRV_REPLICA_BLANK;
	case REPLICAS__STATE__NO_REPLICA:
	case REPLICAS__STATE__RETIRED:
		return SRV_REPLICA_NONE;
	case REPLICAS__STATE__RUNNING:
		return SRV_REPLICA_RUNNING;
	case REPLICAS__STATE__FAILED:
		return SRV_REPLICA_FAILED;
	case REPLICAS__STATE__TAKING_OVER:
		return m->takeover != NULL ? SRV_REPLICA_UPSTREAM : SRV_REPLICA_STARTING;
	default:
		return SRV_REPLICA_STARTING;
	}
}

/* Whether a command has removed the peer, which has not learned that yet. */
static bool
is_being_removed(const struct srv_poll_self *self, const struct srv_peer *peer, uint64_t generation)
{
	if (self->copy == NULL)
		return false;
	if (generation != self->copy->generation.id)
		return false;
	if (str_eq(peer->status->leader, peer->address))
		return false;
	return sys_list_has(self->removed, peer->address);
}

static struct srv_report
report_of(const struct srv_poll_self *self, const struct srv_peer *peer)
{
	const Replicas__ReplicaStatusResp *m = peer->status;
	struct srv_report r = {.address = peer->address, .host = rep_id(peer->address)};

	for (size_t i = 0; i < self->n_replicas; i++)
		r.is_listed = r.is_listed || str_eq(self->replicas[i], peer->address);
	if (m == NULL)
		return r;
	r.state      = state_of(m);
	r.system_id  = m->host_system;
	r.is_leader  = m->is_leader;
	r.membership = (enum srv_membership)m->standing; /* the same numbers */
	r.generation = m->history != NULL ? m->history->id : 0;
	if (r.state == SRV_REPLICA_UPSTREAM)
		r.upstream = (struct srv_upstream){
		    {m->takeover->term, m->takeover->index, m->takeover->written_ns},
		    m->takeover->ballot,
		    m->takeover->is_candidate};
	/* The copy of a removed replica is no reason for a conflict. */
	if (is_being_removed(self, peer, r.generation))
		r.state = SRV_REPLICA_NONE;
	return r;
}

struct srv_poll_result *
srv_poll_result_build(const struct srv_poll_self *self, const struct srv_peer *peers, size_t n,
		      struct srv_poll_memory *mem)
{
	struct srv_poll_result *r = &mem->result;

	assert(n <= SRV_PEERS_MAX);
	*r = (struct srv_poll_result){.reports      = mem->reports,
				      .n_reports    = n,
				      .copies       = mem->copies,
				      .is_confirmed = !self->is_routine};
	if (self->copy != NULL) {
		mem->copies[0] = *self->copy;
		r->has_own     = self->copy->n_voters > 0;
		r->n_copies    = r->has_own;
		r->is_silent   = r->is_confirmed && self->age_ms >= SRV_SILENT_MS;
	}
	for (size_t i = 0; i < n; i++) {
		struct srv_report *report = &mem->reports[i];
		struct srv_copy   *copy   = &mem->copies[r->n_copies];

		*report = report_of(self, &peers[i]);
		if (report->state != SRV_REPLICA_RUNNING)
			continue;
		report->copy = copy;
		copy_of_peer(&peers[i], self->address, copy);
		copy->names_us &= report->is_listed ||
				  (r->has_own && srv_copy_has_voter(&mem->copies[0], report->host));
		r->n_copies++;
	}
	return r;
}
