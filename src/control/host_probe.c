/* Converts the answers of FactsSvc, ReplicaStatus and LeaderQuery into one form. */
#include "control/host_probe.h"

#include <stdio.h>
#include <string.h>

#include "control/call.h"
#include "control/control_private.h"
#include "mgmt/mgmt.pb-c.h"
#include "replicas/replicas.pb-c.h"

#define VOTERS_MAX 32

enum step {
	STEP_HOST_STATUS,
	STEP_FACTS,
	STEP_REPLICA_STATUS,
	STEP_SYSTEM_QUERY, /* upstream's LeaderQuery also succeeds without a database */
	STEP_LEADER_QUERY,
};

struct ctl_host_probe {
	struct ctl_client         *client;
	struct ctl_host_probe_opts opts;
	enum step                  step;
	struct ctl_call           *request;
	uint64_t                   sent_wall_ms;
	bool                       has_responded;
	Health__HostStatusReq      host_req;
	Health__HostFactsReq       facts_req;
	Replicas__ReplicaStatusReq status_req;
	Mgmt__LeaderQueryReq       leader_req;
	Mgmt__SystemQueryReq       query_req;
	Health__Database__State    database; /* according to SystemQuery */
	char                       address[];
};

/* A reply and what it points to. */
struct answer {
	struct ctl_host_reply reply;
	Health__Host          host;
	Health__HostFacts     facts;
	Health__Database      database;
	Health__DatabaseCopy  copy;
	char                 *voters[VOTERS_MAX];
	char                  error[512];
};

void
ctl_host_set_failure(Health__Host *host, const struct rpc_status *status, char *text, size_t size)
{
	unsigned code = status->detail == RPC_DETAIL_FAULT ? (unsigned)status->fault.code : 0;
	struct daosctl_error e;

	host->contact = HEALTH__HOST__CONTACT__UNREACHABLE;
	host->facts   = NULL;
	if (code == FAULT_CLIENT_CONNECTION_REFUSED) {
		host->failure = HEALTH__HOST__FAILURE__REFUSED;
	} else if (status->code == RPC_DEADLINE_EXCEEDED || code == FAULT_CLIENT_RPC_TIMEOUT ||
		   code == FAULT_CLIENT_CONNECTION_TIMED_OUT) {
		host->failure = HEALTH__HOST__FAILURE__TIMED_OUT;
	} else {
		ctl_error_from_status(&e, status);
		/* These faults name the host, which would keep equal problems from being folded. */
		(void)snprintf(text, size, "%s",
			       code == FAULT_CLIENT_CONNECTION_NO_ROUTE
				   ? "there is no route to the host"
				   : e.brief);
		host->error   = text;
		host->failure = code == FAULT_SECURITY_INVALID_CERT ||
					strstr(text, "TLS") != NULL ||
					strstr(text, "handshake") != NULL
				    ? HEALTH__HOST__FAILURE__TLS
				    : HEALTH__HOST__FAILURE__OTHER;
	}
}

/* The host read its clock between request and reply, so only a time outside of that is skew. */
static void
take_facts(const struct ctl_host_probe *p, const Health__HostFacts *facts, struct answer *a)
{
	uint64_t now_ms = loop_wall_ms(ctl_client_loop(p->client));

	a->host.contact = HEALTH__HOST__CONTACT__ANSWERED;
	a->host.facts   = (Health__HostFacts *)(uintptr_t)facts;
	if (facts->time_ms > now_ms)
		a->host.clock_offset_ms =
		    (int64_t)MIN(facts->time_ms - now_ms, (uint64_t)INT64_MAX);
	else if (facts->time_ms < p->sent_wall_ms)
		a->host.clock_offset_ms = -(int64_t)(p->sent_wall_ms - facts->time_ms);
}

static Health__Database__State
database_state(Replicas__State state)
{
	switch (state) {
	case REPLICAS__STATE__RUNNING:
		return HEALTH__DATABASE__STATE__RUNNING;
	case REPLICAS__STATE__EMPTY:
		return HEALTH__DATABASE__STATE__EMPTY;
	case REPLICAS__STATE__FAILED:
		return HEALTH__DATABASE__STATE__FAILED;
	case REPLICAS__STATE__NO_REPLICA:
	case REPLICAS__STATE__RETIRED:
		return HEALTH__DATABASE__STATE__NO_REPLICA;
	default:
		return HEALTH__DATABASE__STATE__STARTING;
	}
}

static void
take_replica_status(const Replicas__ReplicaStatusResp *m, struct answer *a)
{
	a->database.state         = database_state(m->state);
	a->database.is_leader     = m->is_leader;
	a->database.leader_age_ms = m->age_ms;
	a->copy.data_version      = m->data_version;
	a->copy.generation        = m->generation;
	if (m->history != NULL) {
		a->copy.applied_index = m->history->applied_index;
		a->copy.checksum      = m->history->checksum;
		a->copy.checksum_kind = m->history->checksum_kind;
	}
	a->facts.copy   = &a->copy;
	a->reply.leader = m->leader;
	a->reply.voters = a->voters;
	for (size_t i = 0; i < m->n_group && a->reply.n_voters < VOTERS_MAX; i++)
		if (m->group[i]->voter)
			a->voters[a->reply.n_voters++] = m->group[i]->address;
	if (a->reply.n_voters == 0) {
		a->reply.voters   = m->replicas;
		a->reply.n_voters = m->n_replicas;
	}
}

/* Returns false for a refusal that says nothing about the database. */
static bool
take_leader_query(const struct ctl_host_probe *p, const struct rpc_status *status,
		  const Mgmt__LeaderQueryResp *m, struct answer *a)
{
	a->database.leader_age_ms = m != NULL && !str_empty(m->current_leader) ? 0 : UINT64_MAX;
	a->reply.voters           = m != NULL ? m->replicas : status->replicas;
	a->reply.n_voters         = m != NULL ? m->n_replicas : status->n_replicas;
	if (m != NULL) {
		a->database.state     = p->database;
		a->database.is_leader = str_eq(m->current_leader, p->address);
		a->reply.leader       = m->current_leader;
	} else if (status->detail == RPC_DETAIL_NOT_REPLICA) {
		a->database.state = HEALTH__DATABASE__STATE__NO_REPLICA;
	} else if (ctl_status_is_uninitialized(status)) {
		a->database.state = HEALTH__DATABASE__STATE__EMPTY;
	} else {
		return ctl_status_is_unavailable(status);
	}
	return true;
}

static void
describe(const struct ctl_host_probe *p, const struct rpc_status *status,
	 const ProtobufCMessage *resp, struct answer *a)
{
	bool answered = resp != NULL;

	a->reply = (struct ctl_host_reply){
	    .host = &a->host, .has_responded = p->has_responded, .leader = ""};
	if (p->step == STEP_HOST_STATUS)
		a->reply.status = (const Health__HostStatusResp *)resp;
	a->host.address = ctl_readonly(p->address);
	a->host.contact = HEALTH__HOST__CONTACT__UNSUPPORTED;
	if (status->code == RPC_UNIMPLEMENTED)
		return;
	a->host.facts     = &a->facts;
	a->facts.database = &a->database;
	if (p->step == STEP_LEADER_QUERY)
		answered = take_leader_query(p, status, (const Mgmt__LeaderQueryResp *)resp, a);
	else if (answered && p->step == STEP_REPLICA_STATUS)
		take_replica_status((const Replicas__ReplicaStatusResp *)resp, a);
	else if (answered && p->step == STEP_FACTS)
		take_facts(p, (const Health__HostFacts *)resp, a);
	if (!answered)
		ctl_host_set_failure(&a->host, status, a->error, sizeof(a->error));
}

static int send_request(struct ctl_host_probe *p);

static bool
needs_next_step(const struct ctl_host_probe *p, const struct rpc_status *status)
{
	if (p->step == STEP_HOST_STATUS)
		return p->has_responded && status->code != RPC_OK;
	if (p->step == STEP_SYSTEM_QUERY)
		return status->code == RPC_OK || !status->local;
	return status->code == RPC_UNIMPLEMENTED && p->opts.question != CTL_ASK_FACTS &&
	       p->step != STEP_LEADER_QUERY;
}

static void
on_reply(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct ctl_host_probe *p = arg;
	struct answer          a = {.host     = HEALTH__HOST__INIT,
				    .facts    = HEALTH__HOST_FACTS__INIT,
				    .database = HEALTH__DATABASE__INIT,
				    .copy     = HEALTH__DATABASE_COPY__INIT};

	p->request       = NULL;
	p->has_responded = p->has_responded || ctl_status_weight(status) > CTL_WEIGHT_SLOW;
	if (p->step == STEP_SYSTEM_QUERY)
		p->database = ctl_status_is_uninitialized(status) ? HEALTH__DATABASE__STATE__EMPTY
			      : ctl_status_is_unavailable(status)
				  ? HEALTH__DATABASE__STATE__STARTING
				  : HEALTH__DATABASE__STATE__RUNNING;
	if (needs_next_step(p, status)) {
		p->step = p->step == STEP_HOST_STATUS ? STEP_LEADER_QUERY : p->step + 1;
		if (send_request(p) == 0)
			return;
	}
	describe(p, status, resp, &a);
	p->opts.cb(&a.reply, p->opts.arg);
	free(p);
}

static int
send_request(struct ctl_host_probe *p)
{
	struct ctl_call_opts opts = {.address  = p->address,
				     .service  = &health__facts_svc__descriptor,
				     .method   = "GetHostFacts",
				     .req      = &p->facts_req.base,
				     .limit_ms = p->opts.limit_ms,
				     .keep_ms  = p->opts.keep_ms,
				     .cb       = on_reply,
				     .arg      = p};

	if (p->step == STEP_HOST_STATUS) {
		opts.service = &health__health_svc__descriptor;
		opts.method  = "HostStatus";
		opts.req     = &p->host_req.base;
	} else if (p->step == STEP_REPLICA_STATUS) {
		opts.service = &replicas__replica_svc__descriptor;
		opts.method  = "ReplicaStatus";
		opts.req     = &p->status_req.base;
	} else if (p->step == STEP_SYSTEM_QUERY) {
		opts.service = &mgmt__mgmt_svc__descriptor;
		opts.method  = "SystemQuery";
		opts.req     = &p->query_req.base;
	} else if (p->step == STEP_LEADER_QUERY) {
		opts.service = &mgmt__mgmt_svc__descriptor;
		opts.method  = "LeaderQuery";
		opts.req     = &p->leader_req.base;
	}
	p->sent_wall_ms = loop_wall_ms(ctl_client_loop(p->client));
	return ctl_call_start(p->client, &opts, &p->request);
}

int
ctl_host_probe_start(struct ctl_client *c, const struct ctl_host_probe_opts *opts,
		     struct ctl_host_probe **ret)
{
	size_t                 size = strlen(opts->address) + 1;
	struct ctl_host_probe *p    = calloc(1, sizeof(*p) + size);
	int                    r;

	if (p == NULL)
		return -ENOMEM;
	memcpy(p->address, opts->address, size);
	p->client = c;
	p->opts   = *opts;
	p->step   = opts->question == CTL_ASK_DATABASE ? STEP_REPLICA_STATUS : STEP_FACTS;
	if (opts->question == CTL_ASK_STATUS)
		p->step = STEP_HOST_STATUS;
	health__host_status_req__init(&p->host_req);
	health__host_facts_req__init(&p->facts_req);
	replicas__replica_status_req__init(&p->status_req);
	mgmt__leader_query_req__init(&p->leader_req);
	mgmt__system_query_req__init(&p->query_req);
	p->facts_req.unlisted = opts->unlisted;
	p->query_req.sys      = ctl_readonly(ctl_client_sys(c));
	p->query_req.ranks    = ctl_readonly("0");
	p->status_req.sys = p->leader_req.sys = ctl_readonly(ctl_client_sys(c));
	p->status_req.routine                 = true;

	r = send_request(p);
	if (r < 0) {
		free(p);
		return r;
	}
	*ret = p;
	return 0;
}

struct ctl_host_probe *
ctl_host_probe_cancel(struct ctl_host_probe *p)
{
	if (p != NULL)
		ctl_call_cancel(p->request);
	free(p);
	return NULL;
}
