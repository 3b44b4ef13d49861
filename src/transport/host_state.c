/* One function for each method that a survey may call. */
#include "transport/host_state.h"

#include <string.h>

#include "mgmt/mgmt.pb-c.h"
#include "replicas/replicas.pb-c.h"
#include "transport/internal.h"
#include "transport/message.h"

#define REPLICAS_MAX      32
#define SILENT_MS         400  /* four heartbeats */
#define LEADER_CONTACT_MS 1000 /* the election timeout */

bool
ctl_host_has_leader(const struct ctl_host_state *h)
{
	return (h->db == CTL_DB_RUNNING || h->db == CTL_DB_UNKNOWN) &&
	       h->leader_age_ms < LEADER_CONTACT_MS;
}

void
ctl_host_read_contact(struct ctl_host_state *h, const struct rpc_status *status)
{
	if (!status->local)
		h->contact = CTL_CONTACT_ALIVE;
	else if (h->contact != CTL_CONTACT_ALIVE)
		h->contact =
		    status->code == RPC_DEADLINE_EXCEEDED || status->cause == RPC_CAUSE_HUNG_DISK
			? CTL_CONTACT_SILENT
			: CTL_CONTACT_DOWN;
	if (h->contact == CTL_CONTACT_ALIVE && h->db == CTL_DB_UNREACHABLE)
		h->db = CTL_DB_UNKNOWN;
	h->health.contact = HEALTH__HOST__CONTACT__UNSUPPORTED; /* unless it gives its facts */
	if (status->cause == RPC_CAUSE_HUNG_DISK) {
		h->disk_failure        = ctl_arena_text(h->memory, status->fault.reason);
		h->health.disk_failure = ctl_readonly(h->disk_failure);
	}
}

static Health__Host__TlsFailure
tls_failure_of(const struct rpc_status *status)
{
	/* A server refuses the calls on an open connection once it learns of a revocation. */
	if (status->code == RPC_UNAUTHENTICATED && !status->local)
		return HEALTH__HOST__TLS_FAILURE__TLS_OWN_REVOKED;
	switch (status->tls) {
	case RPC_TLS_NONE:
		return HEALTH__HOST__TLS_FAILURE__TLS_NONE;
	case RPC_TLS_PEER_UNTRUSTED:
		return HEALTH__HOST__TLS_FAILURE__TLS_PEER_UNTRUSTED;
	case RPC_TLS_PEER_REVOKED:
		return HEALTH__HOST__TLS_FAILURE__TLS_PEER_REVOKED;
	case RPC_TLS_OWN_UNTRUSTED:
		return HEALTH__HOST__TLS_FAILURE__TLS_OWN_UNTRUSTED;
	case RPC_TLS_OWN_REVOKED:
		return HEALTH__HOST__TLS_FAILURE__TLS_OWN_REVOKED;
	default:
		return HEALTH__HOST__TLS_FAILURE__TLS_OTHER;
	}
}

void
ctl_host_set_failure(struct ctl_host_state *h, const struct rpc_status *status)
{
	unsigned code = status->detail == RPC_DETAIL_FAULT ? (unsigned)status->fault.code : 0;
	struct daosctl_error e;
	const char          *text = e.brief;

	if (h->db != CTL_DB_UNREACHABLE)
		h->db = CTL_DB_UNKNOWN;
	h->is_leader    = false;
	h->health.facts = NULL;
	if (status->code == RPC_UNIMPLEMENTED)
		return;
	h->health.contact = HEALTH__HOST__CONTACT__UNREACHABLE;
	if (code == FAULT_CLIENT_CONNECTION_REFUSED) {
		h->health.failure = HEALTH__HOST__FAILURE__REFUSED;
	} else if (status->code == RPC_DEADLINE_EXCEEDED || code == FAULT_CLIENT_RPC_TIMEOUT ||
		   code == FAULT_CLIENT_CONNECTION_TIMED_OUT) {
		h->health.failure = HEALTH__HOST__FAILURE__TIMED_OUT;
	} else {
		ctl_error_from_status(&e, status);
		/* This fault names the host, which would keep equal problems from being folded. */
		if (code == FAULT_CLIENT_CONNECTION_NO_ROUTE) {
			text              = "there is no route to the host";
			h->health.failure = HEALTH__HOST__FAILURE__NO_ROUTE;
		}
		h->health.error       = ctl_readonly(ctl_arena_text(h->memory, text));
		h->health.tls_failure = tls_failure_of(status);
		if (code == FAULT_SECURITY_INVALID_CERT || status->tls != RPC_TLS_NONE)
			h->health.failure = HEALTH__HOST__FAILURE__TLS;
		if (code == FAULT_SERVER_INCOMPATIBLE_COMPONENTS)
			h->health.failure = HEALTH__HOST__FAILURE__INCOMPATIBLE;
	}
}

static char *const *
copy_list(struct ctl_host_state *h, char *const *list, size_t n, size_t *ret_n)
{
	const char *const *copy = ctl_arena_texts(h->memory, list, MIN(n, (size_t)REPLICAS_MAX));

	*ret_n = copy != NULL ? MIN(n, (size_t)REPLICAS_MAX) : 0;
	return (char *const *)(uintptr_t)copy;
}

/* ---- GetHostFacts ---- */

/* The host read its clock between request and reply, so only a time outside of that is skew. */
void
ctl_host_read_facts(struct ctl_host_state *h, const struct ctl_host_reply *r)
{
	const Health__HostFacts *m = (const Health__HostFacts *)r->resp;

	if (m == NULL) {
		ctl_host_set_failure(h, r->status);
		return;
	}
	h->health.facts = ctl_message_copy_to(h->memory, r->resp);
	h->health.contact =
	    h->health.facts ? HEALTH__HOST__CONTACT__ANSWERED : HEALTH__HOST__CONTACT__UNCHECKED;
	if (m->time_ms > r->received_wall_ms)
		h->health.clock_offset_ms =
		    (int64_t)MIN(m->time_ms - r->received_wall_ms, (uint64_t)INT64_MAX);
	else if (m->time_ms < r->sent_wall_ms)
		h->health.clock_offset_ms = -(int64_t)(r->sent_wall_ms - m->time_ms);
}

/* Stands in for the facts of a server that does not have GetHostFacts. copy may be NULL. */
static void
derive_facts(struct ctl_host_state *h, Health__DatabaseCopy *copy)
{
	static const Health__Database__State states[] = {
	    [CTL_DB_NO_REPLICA] = HEALTH__DATABASE__STATE__NO_REPLICA,
	    [CTL_DB_EMPTY]      = HEALTH__DATABASE__STATE__EMPTY,
	    [CTL_DB_STARTING]   = HEALTH__DATABASE__STATE__STARTING,
	    [CTL_DB_RUNNING]    = HEALTH__DATABASE__STATE__RUNNING,
	    [CTL_DB_FAILED]     = HEALTH__DATABASE__STATE__FAILED,
	};
	Health__HostFacts facts    = HEALTH__HOST_FACTS__INIT;
	Health__Database  database = HEALTH__DATABASE__INIT;

	database.state         = states[h->db];
	database.is_leader     = h->is_leader;
	database.leader_age_ms = h->leader_age_ms;
	facts.database         = &database;
	facts.copy             = copy;
	h->health.facts        = ctl_message_copy_to(h->memory, &facts.base);
}

/* ---- HostStatus ---- */

const char *
ctl_engine_down_cause(const Health__Engine *engine)
{
	switch (engine->state) {
	case HEALTH__ENGINE__STATE__FAILED:
		return engine->cause;
	case HEALTH__ENGINE__STATE__STOPPED:
		return "the engine is stopped; " MARK_FIX "start it: " CMD("dmg system start");
	case HEALTH__ENGINE__STATE__UNFORMATTED:
		return "the engine's storage is not formatted";
	default:
		return NULL;
	}
}

void
ctl_host_read_status(struct ctl_host_state *h, const struct ctl_host_reply *r)
{
	static const enum ctl_db_state states[] = {
	    [HEALTH__DATABASE__STATE__STARTING]   = CTL_DB_STARTING,
	    [HEALTH__DATABASE__STATE__NO_REPLICA] = CTL_DB_NO_REPLICA,
	    [HEALTH__DATABASE__STATE__EMPTY]      = CTL_DB_EMPTY,
	    [HEALTH__DATABASE__STATE__RUNNING]    = CTL_DB_RUNNING,
	    [HEALTH__DATABASE__STATE__FAILED]     = CTL_DB_FAILED,
	};
	const Health__HostStatusResp *m     = (const Health__HostStatusResp *)r->resp;
	const char                   *cause = "no engine is configured";

	if (m == NULL || m->database == NULL || (unsigned)m->database->state >= ARRAY_SIZE(states))
		return;
	for (size_t i = m->n_engines; i > 0 && cause != NULL; i--)
		cause = ctl_engine_down_cause(m->engines[i - 1]);
	h->address       = ctl_arena_text(h->memory, m->address);
	h->db            = states[m->database->state];
	h->db_cause      = ctl_arena_text(h->memory, m->database->cause);
	h->disk_failure  = ctl_arena_text(h->memory, m->disk_failure);
	h->is_superseded = m->database->deserted;
	h->is_leader     = m->database->is_leader;
	h->leader_age_ms = m->database->leader_age_ms;
	h->members       = m->database->members;
	h->engine_cause  = cause != NULL ? ctl_arena_text(h->memory, cause) : NULL;
	h->replicas      = copy_list(h, m->replicas, m->n_replicas, &h->n_replicas);
}

/* ---- ReplicaStatus ---- */

static enum ctl_db_state
database_state(Replicas__State state)
{
	switch (state) {
	case REPLICAS__STATE__RUNNING:
		return CTL_DB_RUNNING;
	case REPLICAS__STATE__EMPTY:
		return CTL_DB_EMPTY;
	case REPLICAS__STATE__FAILED:
		return CTL_DB_FAILED;
	case REPLICAS__STATE__NO_REPLICA:
	case REPLICAS__STATE__RETIRED:
		return CTL_DB_NO_REPLICA;
	default:
		return CTL_DB_STARTING;
	}
}

/* Such a copy accepts no request, so the host counts for the database that it follows. */
static bool
has_superseded_copy(const Replicas__ReplicaStatusResp *m)
{
	return m->fenced && m->host_system == m->history->lineage && m->follows != 0 &&
	       m->follows_number > m->history->number;
}

static void
read_identity(struct ctl_host_state *h, const Replicas__ReplicaStatusResp *m)
{
	if (m->state == REPLICAS__STATE__RUNNING && m->history != NULL && !has_superseded_copy(m)) {
		h->system_id    = m->history->lineage;
		h->database_id  = m->history->id ?: m->history->lineage;
		h->is_undecided = !m->fenced && m->age_ms == UINT64_MAX;
	} else {
		h->system_id   = m->host_system;
		h->database_id = m->has_ready_engine ? m->follows : 0;
	}
}

static void
read_group(struct ctl_host_state *h, const Replicas__ReplicaStatusResp *m)
{
	char  *voters[REPLICAS_MAX], *silent[REPLICAS_MAX];
	size_t n_voters = 0, n_silent = 0;

	for (size_t i = 0; i < MIN(m->n_group, (size_t)REPLICAS_MAX); i++) {
		if (m->group[i]->voter)
			voters[n_voters++] = m->group[i]->address;
		if (m->group[i]->silent_ms >= SILENT_MS)
			silent[n_silent++] = m->group[i]->address;
	}
	h->replicas        = n_voters > 0 ? copy_list(h, voters, n_voters, &h->n_replicas)
					  : copy_list(h, m->replicas, m->n_replicas, &h->n_replicas);
	h->silent_replicas = copy_list(h, silent, n_silent, &h->n_silent_replicas);
}

void
ctl_host_read_replica_status(struct ctl_host_state *h, const struct ctl_host_reply *r)
{
	const Replicas__ReplicaStatusResp *m    = (const Replicas__ReplicaStatusResp *)r->resp;
	Health__DatabaseCopy               copy = HEALTH__DATABASE_COPY__INIT;

	if (m == NULL) {
		ctl_host_set_failure(h, r->status);
		return;
	}
	h->db            = database_state(m->state);
	h->is_leader     = m->is_leader;
	h->leader        = ctl_arena_text(h->memory, m->leader);
	h->leader_age_ms = m->age_ms;
	read_identity(h, m);
	read_group(h, m);
	copy.data_version = m->data_version;
	copy.generation   = m->generation;
	if (m->history != NULL) {
		copy.applied_index = m->history->applied_index;
		copy.checksum      = m->history->checksum;
		copy.checksum_kind = m->history->checksum_kind;
	}
	derive_facts(h, &copy);
}

/* ---- SystemQuery and LeaderQuery, which upstream's server has too ---- */

void
ctl_host_read_system_query(struct ctl_host_state *h, const struct ctl_host_reply *r)
{
	if (r->status->local)
		ctl_host_set_failure(h, r->status);
	else if (ctl_status_is_uninitialized(r->status))
		h->db = CTL_DB_EMPTY;
	else
		h->db = ctl_status_is_unavailable(r->status) ? CTL_DB_STARTING : CTL_DB_RUNNING;
}

void
ctl_host_read_leader_query(struct ctl_host_state *h, const struct ctl_host_reply *r)
{
	const Mgmt__LeaderQueryResp *m = (const Mgmt__LeaderQueryResp *)r->resp;
	const struct rpc_status     *s = r->status;

	h->replicas = m != NULL ? copy_list(h, m->replicas, m->n_replicas, &h->n_replicas)
				: copy_list(h, s->replicas, s->n_replicas, &h->n_replicas);
	if (m != NULL && !str_empty(m->current_leader)) {
		h->leader        = ctl_arena_text(h->memory, m->current_leader);
		h->leader_age_ms = 0;
	}
	/* Upstream's LeaderQuery also succeeds without a database. Only SystemQuery tells. */
	if (h->db == CTL_DB_UNKNOWN)
		return;
	if (m != NULL) {
		h->is_leader = str_eq(m->current_leader, h->host);
	} else if (s->detail == RPC_DETAIL_NOT_REPLICA) {
		h->db = CTL_DB_NO_REPLICA;
	} else if (ctl_status_is_uninitialized(s)) {
		h->db = CTL_DB_EMPTY;
	} else if (ctl_status_is_unavailable(s)) {
		h->db = CTL_DB_STARTING;
	} else {
		ctl_host_set_failure(h, s);
		return;
	}
	derive_facts(h, NULL);
}
