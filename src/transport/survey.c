/*
 * A question is a list of methods. A host that does not have one is asked the next, so servers of
 * older releases and upstream's can answer too. host_state.c reads the replies.
 */
#include "transport/survey.h"

#include <string.h>

#include "mgmt/mgmt.pb-c.h"
#include "replicas/replicas.pb-c.h"
#include "transport/call.h"
#include "transport/internal.h"

#define CONNECT_MS 5000 /* for CTL_ASK_CONNECTION */

enum method { END, CONNECT, HOST_FACTS, HOST_STATUS, REPLICA_STATUS, SYSTEM_QUERY, LEADER_QUERY };

static const enum method questions[][5] = {
    [CTL_ASK_CONNECTION]    = {CONNECT},
    [CTL_ASK_IDENTITY]      = {REPLICA_STATUS},
    [CTL_ASK_ROLE]          = {REPLICA_STATUS, SYSTEM_QUERY, LEADER_QUERY},
    [CTL_ASK_STATUS]        = {HOST_STATUS, LEADER_QUERY},
    [CTL_ASK_FACTS]         = {HOST_FACTS},
    [CTL_ASK_FACTS_OR_ROLE] = {HOST_FACTS, REPLICA_STATUS, SYSTEM_QUERY, LEADER_QUERY},
};

struct survey {
	struct ctl_survey public;
	struct ctl_client     *client;
	struct ctl_survey_opts opts;
	struct ctl_fanout     *fanout; /* the first request to the hosts of ctl_survey_start() */
	size_t                 n_pending;
	Health__HostFactsReq   host_facts;
	Health__HostStatusReq  host_status;
	Replicas__ReplicaStatusReq replica_status;
	Mgmt__SystemQueryReq       system_query;
	Mgmt__LeaderQueryReq       leader_query;
};

struct host {
	struct ctl_host_state state;
	struct survey        *survey;
	const enum method    *method; /* in `questions` */
	struct ctl_call      *call;
	uint64_t              sent_wall_ms;
	char                  address[];
};

static const struct {
	const ProtobufCServiceDescriptor *service;
	const char                       *name;
	size_t                            request; /* its offset in struct survey */
	void (*read)(struct ctl_host_state *h, const struct ctl_host_reply *r);
} methods[] = {
    [CONNECT]        = {0},
    [HOST_FACTS]     = {&health__facts_svc__descriptor, "GetHostFacts",
			offsetof(struct survey, host_facts), ctl_host_read_facts},
    [HOST_STATUS]    = {&health__health_svc__descriptor, "HostStatus",
			offsetof(struct survey, host_status), ctl_host_read_status},
    [REPLICA_STATUS] = {&replicas__replica_svc__descriptor, "ReplicaStatus",
			offsetof(struct survey, replica_status), ctl_host_read_replica_status},
    [SYSTEM_QUERY]   = {&mgmt__mgmt_svc__descriptor, "SystemQuery",
			offsetof(struct survey, system_query), ctl_host_read_system_query},
    [LEADER_QUERY]   = {&mgmt__mgmt_svc__descriptor, "LeaderQuery",
			offsetof(struct survey, leader_query), ctl_host_read_leader_query},
};

static const ProtobufCMessage *
request_of(const struct survey *s, enum method m)
{
	return m != CONNECT ? (const void *)((const char *)s + methods[m].request) : NULL;
}

static void
set_pending(struct host *h, bool is_pending)
{
	struct survey *s = h->survey;

	h->state.is_pending = is_pending;
	s->n_pending        = is_pending ? s->n_pending + 1 : s->n_pending - 1;
	s->public.done      = s->n_pending == 0;
}

static int
reset_host(struct host *h)
{
	struct ctl_arena *memory;

	if (ctl_arena_new(&memory) < 0)
		return -ENOMEM;
	ctl_arena_free(h->state.memory);
	h->state                = (struct ctl_host_state){.host          = h->address,
							  .health        = HEALTH__HOST__INIT,
							  .leader_age_ms = UINT64_MAX,
							  .memory        = memory};
	h->state.health.address = h->address;
	h->method               = questions[h->survey->opts.question];
	h->sent_wall_ms         = loop_wall_ms(ctl_client_loop(h->survey->client));
	return 0;
}

static struct host *
add_host(struct survey *s, const char *address)
{
	size_t       size = strlen(address) + 1;
	struct host *h    = calloc(1, sizeof(*h) + size);

	if (h == NULL)
		return NULL;
	memcpy(h->address, address, size);
	h->survey = s;
	if (reset_host(h) == 0 && vec_push(&s->public.hosts, &h->state) == 0)
		return h;
	ctl_arena_free(h->state.memory);
	free(h);
	return NULL;
}

static bool
needs_next_method(const struct host *h, const struct rpc_status *status)
{
	if (h->method[1] == END)
		return false;
	if (*h->method == SYSTEM_QUERY) /* it names neither the leader nor the replicas */
		return !status->local;
	if (*h->method == HOST_STATUS)
		return status->code != RPC_OK && !status->local;
	return status->code == RPC_UNIMPLEMENTED;
}

static int send_request(struct host *h);

static void
on_reply(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct host          *h     = arg;
	struct survey        *s     = h->survey;
	struct loop          *loop  = ctl_client_loop(s->client);
	struct ctl_host_reply reply = {status, resp, h->sent_wall_ms, loop_wall_ms(loop)};

	h->call = NULL;
	ctl_host_read_contact(&h->state, status);
	if (methods[*h->method].read != NULL)
		methods[*h->method].read(&h->state, &reply);
	if (!status->local)
		s->public.answered_ms = loop_now_ms(loop);
	if (needs_next_method(h, status)) {
		h->method++;
		if (send_request(h) == 0)
			return;
	}
	set_pending(h, false);
	if (s->opts.on_host != NULL)
		s->opts.on_host(&s->public, &h->state, s->opts.arg); /* may free everything */
}

static int
send_request(struct host *h)
{
	const struct survey *s = h->survey;

	return ctl_call_start(s->client,
			      &(struct ctl_call_opts){.address  = h->address,
						      .service  = methods[*h->method].service,
						      .method   = methods[*h->method].name,
						      .req      = request_of(s, *h->method),
						      .limit_ms = s->opts.limit_ms,
						      .keep_ms  = s->opts.keep_ms,
						      .cb       = on_reply,
						      .arg      = h},
			      &h->call);
}

void
ctl_survey_ask(struct ctl_host_state *h)
{
	struct host *host = h != NULL ? container_of(h, struct host, state) : NULL;

	if (host != NULL && !h->is_pending && reset_host(host) == 0 && send_request(host) == 0)
		set_pending(host, true);
}

struct ctl_host_state *
ctl_survey_add(struct ctl_survey *s, const char *address)
{
	struct host *h = NULL;

	if (!str_empty(address) && s->hosts.n < CTL_SURVEY_HOSTS_MAX &&
	    ctl_survey_find(s, address) == NULL)
		h = add_host(container_of(s, struct survey, public), address);
	return h != NULL ? &h->state : NULL;
}

const struct ctl_host_state *
ctl_survey_find(const struct ctl_survey *s, const char *address)
{
	const struct ctl_host_state *found = NULL;

	for (size_t i = 0; i < s->hosts.n; i++) {
		const struct ctl_host_state *h = s->hosts.v[i];
		bool                         matches =
		    str_eq(h->host, address) || (h->address != NULL && str_eq(h->address, address));

		if (matches && (found == NULL || found->db == CTL_DB_UNREACHABLE))
			found = h;
	}
	return found;
}

int
ctl_survey_new(struct ctl_client *c, const struct ctl_survey_opts *opts, struct ctl_survey **ret)
{
	struct survey *s   = malloc(sizeof(*s));
	char          *sys = ctl_readonly(ctl_client_sys(c));

	if (s == NULL)
		return -ENOMEM;
	*s = (struct survey){.public.done    = true,
			     .client         = c,
			     .opts           = *opts,
			     .host_facts     = HEALTH__HOST_FACTS_REQ__INIT,
			     .host_status    = HEALTH__HOST_STATUS_REQ__INIT,
			     .replica_status = REPLICAS__REPLICA_STATUS_REQ__INIT,
			     .system_query   = MGMT__SYSTEM_QUERY_REQ__INIT,
			     .leader_query   = MGMT__LEADER_QUERY_REQ__INIT};

	s->replica_status.sys = s->system_query.sys = s->leader_query.sys = sys;

	s->host_facts.unlisted    = opts->unlisted;
	s->host_facts.routine     = !opts->lists_drives;
	s->replica_status.routine = true;
	s->system_query.ranks     = ctl_readonly("0");
	*ret                      = &s->public;
	return 0;
}

static void
on_first_reply(size_t index, const char *host, const struct rpc_status *status,
	       const ProtobufCMessage *resp, void *arg)
{
	struct survey *s = arg;

	on_reply(status, resp, container_of(s->public.hosts.v[index], struct host, state));
}

static void
on_fanout_done(void *arg)
{
	((struct survey *)arg)->fanout = NULL;
}

/* A fan-out keeps thousands of hosts within the limits of file descriptors and handshakes. */
static int
ask_all(struct survey *s, const char *const *hosts, size_t n, struct fault *f)
{
	enum method m = questions[s->opts.question][0];

	for (size_t i = 0; i < (n ?: ctl_client_host_count(s->client)); i++) {
		struct host *h = add_host(s, n > 0 ? hosts[i] : ctl_client_host(s->client, i));

		if (h == NULL)
			return -ENOMEM;
		set_pending(h, true);
	}
	return ctl_fanout_start(
	    s->client,
	    &(struct ctl_fanout_opts){.service     = methods[m].service,
				      .method      = methods[m].name,
				      .req         = request_of(s, m),
				      .hosts       = hosts,
				      .n_hosts     = n,
				      .deadline_ms = s->opts.limit_ms,
				      .connect_ms  = m == CONNECT ? CONNECT_MS : 0,
				      .keep_ms     = s->opts.keep_ms,
				      .on_result   = on_first_reply,
				      .on_done     = on_fanout_done,
				      .arg         = s},
	    &s->fanout, f);
}

int
ctl_survey_start(struct ctl_client *c, const struct ctl_survey_opts *opts, const char *const *hosts,
		 size_t n, struct ctl_survey **ret, struct fault *f)
{
	struct ctl_survey *s = NULL;
	int                r = ctl_survey_new(c, opts, &s);

	if (r == 0)
		r = ask_all(container_of(s, struct survey, public), hosts, n, f);
	if (r == 0)
		*ret = s;
	else
		ctl_survey_free(s);
	return r == -ENOMEM ? fault_plain(f, r, "out of memory") : r;
}

struct ctl_survey *
ctl_survey_free(struct ctl_survey *s)
{
	struct survey *survey = s != NULL ? container_of(s, struct survey, public) : NULL;

	if (survey == NULL)
		return NULL;
	ctl_fanout_cancel(survey->fanout);
	for (size_t i = 0; i < s->hosts.n; i++) {
		struct host *h = container_of(s->hosts.v[i], struct host, state);

		ctl_call_cancel(h->call);
		ctl_arena_free(h->state.memory);
		free(h);
	}
	vec_fini(&s->hosts);
	free(survey);
	return NULL;
}
