/*
 * What happens with an event: it is logged where it arose; then the leader acts on it, other
 * servers forward state changes to the leader (server-lifecycle.md §9, ms-membership.md §5).
 */
#include <string.h>

#include "common/log.h"
#include "common/sysprop.h"
#include "control/ms.h"
#include "server/pool_private.h"
#include "server/syslog.h"

/* So many state changes may wait for a leader; more are dropped. */
#define WAITING_MAX 256
#define FORWARD_MS  (60 * 60 * 1000ULL)

/*
 * A change of state on its way into the database. One that arose here and meets the end of this server's
 * leadership goes to the next leader; for one that was forwarded, the sender does that.
 */
struct srv_state_change {
	struct srv_server        *s;
	struct rpc_call          *call; /* of the sender; NULL: it arose here */
	Shared__ClusterEventReq  *req;
	struct ctl_ms_call       *sent; /* to the leader */
	struct srv_state_change  *next;
	struct srv_state_change **link;
};

static void
change_free(struct srv_state_change *c)
{
	*c->link = c->next;
	if (c->next != NULL)
		c->next->link = c->link;
	c->s->events_waiting--;
	if (c->req != NULL)
		shared__cluster_event_req__free_unpacked(c->req, NULL);
	free(c);
}

static void
change_done(struct srv_state_change *c)
{
	Shared__ClusterEventResp resp = SHARED__CLUSTER_EVENT_RESP__INIT;

	resp.sequence = c->req->sequence;
	if (c->call != NULL)
		rpc_call_reply(c->call, &resp.base);
	change_free(c);
}

static void
forwarded(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct srv_state_change *c = arg;
	char                     text[1200];

	if (status->code != RPC_OK)
		log_error("event %s of rank %u was not forwarded to the management service: %s",
			  srv_event_name(c->req->event->id), c->req->event->rank,
			  rpc_status_format(status, text, sizeof(text)));
	change_free(c);
}

static void
forward(struct srv_state_change *c)
{
	struct ctl_ms_opts opts = {
	    .method   = "ClusterEvent",
	    .req      = &c->req->base,
	    .total_ms = FORWARD_MS,
	    .retry    = CTL_RETRY_CONNECTION | CTL_RETRY_UNINITIALIZED,
	    .cb       = forwarded,
	    .arg      = c,
	};
	int r = c->s->stopping ? -ESHUTDOWN : ctl_ms_call(c->s->client, &opts, &c->sent);

	if (r == 0)
		return;
	if (r != -ESHUTDOWN)
		log_error("event %s was not forwarded: %s", srv_event_name(c->req->event->id),
			  strerror(-r));
	change_free(c);
}

static void
change_failed(struct srv_state_change *c, int err, const struct fault *f)
{
	struct fault why = FAULT_INIT;
	char         text[1200];

	if (c->call == NULL && srv_gate_is_repeated("/mgmt.MgmtSvc/ClusterEvent", err)) {
		forward(c);
		return;
	}
	if (f != NULL)
		why = *f;
	if (c->call == NULL) {
		log_error("event %s of rank %u could not be recorded: %s",
			  srv_event_name(c->req->event->id), c->req->event->rank,
			  why.set ? fault_format(&why, text, sizeof(text)) : strerror(-err));
	} else {
		srv_call_fail(c->call, err, &why);
	}
	change_free(c);
}

/* One of this host may hang: whoever waits for it should not do so to the end. */
static void
give_up_engine(struct srv_server *s, const Shared__RASEvent *e)
{
	struct har_instance *i = har_harness_find_rank(s->harness, e->rank);

	if (i != NULL && har_instance_incarnation(i) == e->incarnation)
		har_instance_given_up(i);
}

static void
verdict_done(int err, const struct fault *f, enum sys_event_verdict verdict, void *arg)
{
	struct srv_state_change *c = arg;

	if (err < 0) {
		change_failed(c, err, f);
		return;
	}
	/* An engine that died stays in the group until the others take it for dead: they pass each new map
	 * on to all that are in it, and wait for each. */
	if (verdict == SYS_EVENT_APPLY && c->req->event->id == SRV_EVENT_SWIM_RANK_DEAD) {
		give_up_engine(c->s, c->req->event);
		srv_group_update(c->s, false);
	}
	change_done(c);
}

static bool
self_heal_excludes(const struct srv_server *s)
{
	return sysprop_policy_has(srv_self_heal_policy(s), "exclude");
}

static void
act_as_leader(struct srv_state_change *c)
{
	struct srv_server *s = c->s;
	struct srv_event   e;
	int                r = 1;

	srv_event_from_pb(c->req->event, &e);
	if (e.id == SRV_EVENT_ENGINE_DIED && e.rank != DAOS_RANK_NIL)
		r = sys_db_engine_died(s->db, e.rank, e.incarnation, e.msg, verdict_done, c);
	else if (e.id == SRV_EVENT_SWIM_RANK_DEAD && e.rank != DAOS_RANK_NIL &&
		 self_heal_excludes(s))
		r = sys_db_rank_dead(s->db, e.rank, e.incarnation, verdict_done, c);
	else if (e.id == SRV_EVENT_POOL_REPLICAS_UPDATED)
		srv_pool_reported(s, &e);
	if (r > 0)
		change_done(c); /* it changes no member */
	else if (r < 0)
		change_failed(c, r, NULL);
}

static struct srv_state_change *
change_new(struct srv_server *s, struct rpc_call *call, const Shared__ClusterEventReq *req)
{
	struct srv_state_change *c = s->events_waiting < WAITING_MAX ? calloc(1, sizeof(*c)) : NULL;

	if (c == NULL)
		return NULL;
	s->events_waiting++;
	*c =
	    (struct srv_state_change){.s    = s,
				      .call = call,
				      .req = (Shared__ClusterEventReq *)srv_dup_message(&req->base),
				      .next = s->events,
				      .link = &s->events};
	if (c->next != NULL)
		c->next->link = &c->next;
	s->events = c;
	if (c->req != NULL)
		return c;
	change_free(c);
	return NULL;
}

void
srv_events_fini(struct srv_server *s)
{
	while (s->events != NULL) {
		(void)ctl_ms_cancel(s->events->sent); /* always NULL */
		change_free(s->events);
	}
}

/* An event of this host: to the database when this is the leader, else to who is. */
static void
pass_on(struct srv_server *s, const struct srv_event *e)
{
	struct srv_event_info    info;
	Shared__RASEvent         pb;
	Shared__ClusterEventReq  req    = SHARED__CLUSTER_EVENT_REQ__INIT;
	bool                     leader = s->db != NULL && s->leader.ready;
	struct srv_state_change *c;

	if ((e->type != SRV_EVENT_STATE_CHANGE && !leader) ||
	    (e->id == SRV_EVENT_ENGINE_DIED && e->rank == DAOS_RANK_NIL))
		return;
	srv_event_to_pb(e, &pb, &info);
	req.sequence = ++s->event_sequence;
	req.event    = &pb;
	c            = change_new(s, NULL, &req);
	if (c == NULL)
		log_error("event %s of rank %u was dropped: too many wait for a leader",
			  srv_event_name(e->id), e->rank);
	else if (leader)
		act_as_leader(c);
	else
		forward(c);
}

void
srv_receive_event(struct srv_server *s, struct rpc_call *call, const Shared__ClusterEventReq *req)
{
	struct srv_state_change *c = change_new(s, call, req);
	struct fault             f = FAULT_INIT;

	if (c == NULL)
		srv_call_fail(call, -EBUSY, &f);
	else
		act_as_leader(c);
}

/* To the system log, or to ours where that is not possible. */
static void
log_event(struct srv_server *s, uint32_t severity, const char *text)
{
	int r = s->syslog_fd >= 0 ? srv_syslog_send(s->syslog_fd, severity, text) : -ENOTCONN;

	if (r < 0 && r != -EAGAIN) { /* its daemon may have been restarted */
		int fd = srv_syslog_open(NULL);

		closep(&s->syslog_fd);
		s->syslog_fd = fd;
		if (fd >= 0)
			r = srv_syslog_send(fd, severity, text);
	}
	if (r < 0)
		log_at(severity == SRV_SEV_ERROR ? LOG_LEVEL_ERROR : LOG_LEVEL_NOTICE, "&&& RAS %s",
		       text);
}

void
srv_publish(struct srv_server *s, struct srv_event *e)
{
	struct strbuf b = STRBUF_INIT;
	char          time[64];

	if (str_empty(e->hostname))
		e->hostname = s->hostname;
	if (str_empty(e->timestamp))
		e->timestamp = srv_event_timestamp(loop_wall_ms(s->loop), time, sizeof(time));
	if (e->proc_id == 0)
		e->proc_id = (uint64_t)getpid();
	srv_event_format(e, &b);
	log_event(s, e->severity, strbuf_str(&b));
	strbuf_fini(&b);
	if (!s->stopping)
		pass_on(s, e);
}
