/* The state of the database and of its leadership, as other modules and clients see it. */
#include "common/str.h"
#include "server/db/db_private.h"
#include "server/request/call.h"

enum srv_db_state
srv_db_state(const struct srv_db *s)
{
	const struct har_instance *first;
	const char                *dir;

	if (srv_life_is_open(&s->life))
		return SRV_DB_RUNNING;
	/* The storage may not be mounted yet. Only a host that waits for a format certainly has no database. */
	first = har_harness_get(s->harness, 0);
	if (first != NULL && har_instance_state(first) != HAR_STATE_AWAIT_FORMAT)
		return SRV_DB_NOT_RUNNING;
	dir = s->storage == NULL ? NULL : stor_raft_dir(s->storage);
	return dir != NULL && sys_db_exists(dir) ? SRV_DB_NOT_RUNNING : SRV_DB_NONE;
}

struct sys_db *
srv_db_get(const struct srv_db *s)
{
	return s->db;
}

struct db_ref
srv_db_ref(const struct srv_db *s)
{
	return s->db != NULL ? sys_generation_ref(sys_db_generation(s->db)) : (struct db_ref){0};
}

bool
srv_db_is_elected(const struct srv_db *s)
{
	return s->leader.elected;
}

bool
srv_db_is_leading(const struct srv_db *s)
{
	return s->leader.ready && s->db != NULL;
}

struct sys_db *
srv_db_if_leading(const struct srv_db *s)
{
	return srv_db_is_leading(s) && !s->host->stopping ? s->db : NULL;
}

bool
srv_db_is_replica(const struct srv_db *s)
{
	return s->host->net.is_replica && s->life.state != SRV_LIFE_RETIRED;
}

bool
srv_db_is_closing(const struct srv_db *s)
{
	return s->life.state == SRV_LIFE_CLOSING;
}

bool
srv_db_is_erasing(const struct srv_db *s)
{
	return s->erasing;
}

bool
srv_db_has_failed(const struct srv_db *s)
{
	return s->life.state == SRV_LIFE_FAILED || s->life.state == SRV_LIFE_DIVERGED;
}

bool
srv_db_is_uncontested(const struct srv_db *s)
{
	return s->life.state == SRV_LIFE_SERVING && s->db != NULL &&
	       !str_empty(sys_db_leader(s->db)) && !srv_life_has_conflict(&s->life) &&
	       !s->life.split_brain.exists;
}

const char *
srv_db_cause(const struct srv_db *s)
{
	return s->cause.text;
}

bool
srv_db_is_blank(const struct srv_db *s)
{
	return s->life.state == SRV_LIFE_BLANK || s->life.state == SRV_LIFE_ADOPTING ||
	       s->life.state == SRV_LIFE_RECEIVING;
}

const char *
srv_db_bootstrap_cause(const struct srv_db *s)
{
	const struct srv_begin_view *v = &s->life.view;
	const struct srv_peer       *first =
            srv_db_is_blank(s) ? srv_poll_find(&s->poll, s->host->net.configured.v[0]) : NULL;

	if (first == NULL || first->status != NULL || v->n_away == 0 || v->n_running > 0 ||
	    v->has_rank || v->is_replacement)
		return "";
	return "the first host of mgmt_svc_replicas must start a new system, but it does not "
	       "answer. Only if it is gone for good, take it out of that list on all hosts, so "
	       "that "
	       "an odd number remains, and restart their servers";
}

static bool
has_serving_peer_in_conflict(const struct srv_db *s)
{
	for (size_t i = 0; i < s->life.n_peers; i++) {
		const struct srv_peer *peer = srv_poll_find(&s->poll, s->life.peers[i].address);

		if (s->life.peers[i].in_conflict && peer != NULL && peer->status != NULL &&
		    !peer->status->fenced)
			return true;
	}
	return false;
}

static bool
is_clone(const struct srv_life *l)
{
	return l->view.found == SYS_DB_UNLISTED && !l->view.is_in_group;
}

/* Corrects what the gate knows of the database by what the other replicas have reported. */
static void
restrict_gate(const struct srv_db *s, struct srv_gate_self *self)
{
	enum srv_life_state state = s->life.state;
	struct rep_info     info;

	if (state == SRV_LIFE_SERVING || state == SRV_LIFE_RECEIVING) {
		sys_db_info(s->db, &info);
		self->db_behind =
		    !s->leader.elected &&
		    (sys_db_data_version(s->db) == 0 || info.last_applied < s->life.catch_up_index);
		return;
	}
	/* Only when no replica can have a database is a format the right advice. */
	if (self->db != SRV_DB_NONE || !s->life.all_blank)
		self->db = SRV_DB_NOT_RUNNING;
	self->db_pending =
	    srv_life_is_busy(&s->life) || state == SRV_LIFE_UNLISTED || state == SRV_LIFE_COMPARING;
	self->db_fenced = state == SRV_LIFE_FENCED;
	self->all_fenced =
	    self->db_fenced && srv_life_has_conflict(&s->life) && !has_serving_peer_in_conflict(s);
	/* A copy that has not been compared yet may be one that replaces the leader's. */
	if (state != SRV_LIFE_COMPARING && state != SRV_LIFE_EXAMINING && !is_clone(&s->life))
		self->leader_hint = s->poll.leader;
}

/*
 * Whether mgmt_svc_replicas names none of the current replicas. That is false for a replica that has
 * only lost its database, because the leader still lists it.
 */
static bool
has_no_configured_replica(const struct srv_net *net)
{
	vec_foreach (&net->configured, address)
		if (srv_replicas_have(net, *address))
			return false;
	return net->is_replica;
}

struct srv_gate_self
srv_db_describe(const struct srv_db *s)
{
	struct srv_gate_self self = {
	    .ending       = s->host->stopping || s->erasing,
	    .system       = s->cfg->name,
	    .is_replica   = srv_db_is_replica(s),
	    .replicas     = (const char *const *)s->host->net.replicas.v,
	    .n_replicas   = s->host->net.replicas.n,
	    .address      = s->host->net.replica_addr,
	    .db           = s->host->net.is_replica ? srv_db_state(s) : SRV_DB_NONE,
	    .followed     = har_harness_database(s->harness),
	    .database     = srv_db_ref(s),
	    .is_outsider  = has_no_configured_replica(&s->host->net),
	    .is_leader    = s->leader.elected,
	    .leader_ready = s->leader.ready,
	};

	restrict_gate(s, &self);
	if (self.db == SRV_DB_RUNNING) {
		const char *checker = sys_db_attr(s->db, SYS_ATTR_CHECKER_ENABLED);

		self.checker_enabled = str_eq(checker == NULL ? "" : checker, "true");
		self.leader_hint     = sys_db_leader(s->db);
		/* An elected replica counts as the leader while it still applies earlier entries. */
		self.is_leader = self.is_leader || str_eq(self.leader_hint, self.address);
	}
	return self;
}

void
srv_db_status(const struct srv_db *s, int err, const struct fault *f, struct rpc_status *ret)
{
	struct fault copy = FAULT_INIT;

	if (err == -EAGAIN || err == -ECANCELED || err == -ESHUTDOWN) {
		/* The client repeats the request on the next leader. */
		const char *hint = s->life.state == SRV_LIFE_SERVING ? sys_db_leader(s->db) : "";

		rpc_status_not_leader(ret, str_eq(hint, s->host->net.replica_addr) ? "" : hint,
				      (const char *const *)s->host->net.replicas.v,
				      s->host->net.replicas.n);
		ret->cause = RPC_CAUSE_LEADER_LOST;
		return;
	}
	if (f != NULL)
		copy = *f;
	srv_error_status(err, &copy, ret);
}

void
srv_call_fail_db(const struct srv_db *s, struct rpc_call *call, int err, const struct fault *f)
{
	struct rpc_status status = RPC_STATUS_INIT;

	srv_db_status(s, err, f, &status);
	rpc_call_fail(call, &status);
	rpc_status_fini(&status);
}
