/*
 * EventsRead. Clients filter, so a read costs the server one page whatever is asked. The leader
 * shows committed events. Another replica does too, except that a first read shows all that it has.
 */
#include <string.h>

#include "server/eventlog/eventlog_private.h"
#include "server/request/call.h"

#define HOLD_MS  1000
#define HELD_MAX 64

struct srv_read {
	struct srv_disk_op  op;
	struct rpc_call    *call;
	struct srv_position position;
	bool                forward;
	bool                from_leader;
	uint64_t            run; /* of the leader, when the read was queued */
	uint32_t            limit;
	uint64_t            awaited; /* events of the outbox */
	/* Results. */
	uint64_t             end;
	struct srv_beginning beginning;
	bool                 diverged;
};

void
srv_eventlog_redirect(const struct srv_eventlog *s, struct rpc_call *call)
{
	struct srv_gate_self self   = {.ending = true};
	struct rpc_status    status = RPC_STATUS_INIT;

	if (!s->detached)
		self = srv_db_describe(s->database);
	if (!self.ending && !self.is_replica)
		rpc_status_not_replica(&status, self.replicas, self.n_replicas);
	else if (!self.ending && self.db == SRV_DB_NONE)
		rpc_status_set(&status, RPC_UNKNOWN, SRV_TEXT_UNINITIALIZED);
	else if (self.ending || self.db != SRV_DB_RUNNING)
		rpc_status_set(&status, RPC_UNKNOWN, SRV_TEXT_RAFT_UNAVAILABLE);
	else if (self.is_leader)
		rpc_status_set(&status, RPC_UNKNOWN, SRV_TEXT_STEP_UP);
	else
		rpc_status_not_leader(&status, self.leader_hint, self.replicas, self.n_replicas);
	rpc_call_fail(call, &status);
	rpc_status_fini(&status);
}

static int
read_page(struct srv_store *st, struct srv_disk_op *op)
{
	struct srv_read       *r     = (struct srv_read *)op;
	struct srv_store_state state = srv_store_state(st);
	uint64_t               seq   = r->position.seq;

	r->end       = r->from_leader || r->forward ? state.commit : state.last.seq;
	r->beginning = srv_store_beginning(st, r->end);
	if (!r->forward)
		return srv_store_page(st, 1, seq != 0 ? MIN(seq - 1, r->end) : r->end, false,
				      r->limit, op->batch);
	r->diverged =
	    r->from_leader && (seq > state.last.seq || srv_store_contradicts(st, r->position));
	/* Only the leader knows which history counts, and whether a missing event is gone. */
	if (seq >= r->end || srv_store_contradicts(st, r->position) ||
	    (!r->from_leader && state.has_holes)) {
		op->batch->complete = true;
		return srv_store_refresh(st);
	}
	return srv_store_page(st, seq + 1, r->end, true, r->limit, op->batch);
}

static void
fail_read(const struct srv_eventlog *s, struct rpc_call *call, int err)
{
	struct fault f = FAULT_INIT;

	if (err == -EAGAIN || err == -ESTALE) {
		srv_eventlog_redirect(s, call);
		return;
	}
	if (err != -EBUSY)
		(void)fault_plain(&f, err, "%s cannot read the event history %s: %s",
				  s->host->net.replica_addr, s->disk.path, strerror(-err));
	srv_call_fail(call, err, &f);
}

static void
page_read(struct srv_eventlog *s, struct srv_disk_op *op)
{
	struct srv_read      *r    = (struct srv_read *)op;
	Admin__EventsReadResp resp = ADMIN__EVENTS_READ_RESP__INIT;

	/* A leader that has started over meanwhile may have read a file that lacks events. */
	if (op->error == 0 && r->from_leader && r->run != s->leader.run)
		op->error = -EAGAIN;
	if (op->error < 0) {
		fail_read(s, r->call, op->error);
		return;
	}
	resp.events       = op->batch->events;
	resp.n_events     = op->batch->n_events;
	resp.more         = !op->batch->complete;
	resp.lineage      = s->disk.system_id;
	resp.diverged     = r->diverged;
	resp.stale        = !r->from_leader;
	resp.replica      = srv_record_text(s->host->net.replica_addr);
	resp.data_version = r->from_leader ? UINT64_MAX : r->end;

	resp.leader_cannot_store = r->from_leader && s->disk.cannot_store;
	resp.complete_seq        = r->beginning.seq;
	resp.complete_time_ms    = r->beginning.time_ms;
	rpc_call_reply(r->call, &resp.base);
}

static void
start_read(struct srv_eventlog *s, struct srv_read *r)
{
	struct rpc_call *call = r->call;
	int              err  = -ENOMEM;

	r->op  = (struct srv_disk_op){read_page, page_read, srv_batch_new()};
	r->run = s->leader.run;
	if (r->from_leader && !srv_event_leader_is_current(s))
		err = -EAGAIN;
	else if (r->op.batch != NULL)
		err = srv_disk_submit_take(s, &TAKE_PTR(r)->op);
	if (r != NULL)
		(void)srv_batch_free(r->op.batch);
	free(r);
	if (err < 0)
		fail_read(s, call, err);
}

static void
release(struct srv_eventlog *s, bool all)
{
	while (s->reads.held.n > 0 && (all || s->reads.held.v[0]->awaited <= s->outbox.n_stored)) {
		struct srv_read *r = s->reads.held.v[0];

		vec_remove(&s->reads.held, 0);
		start_read(s, r);
	}
	if (s->reads.held.n == 0 && s->reads.timer != NULL)
		loop_timer_stop(s->reads.timer);
}

void
srv_reads_release(struct srv_eventlog *s)
{
	release(s, false);
}

/* A first read shows the changes that this leader has answered, unless storing them takes long. */
static bool
hold(struct srv_eventlog *s, struct srv_read *r)
{
	srv_rank_watch_flush(s);
	r->awaited = s->outbox.n_queued;
	if (r->awaited <= s->outbox.n_stored || s->reads.held.n >= HELD_MAX ||
	    vec_push(&s->reads.held, r) < 0)
		return false;
	if (!loop_timer_active(s->reads.timer))
		loop_timer_start(s->reads.timer, HOLD_MS, 0);
	return true;
}

void
srv_eventlog_handle_read(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__EventsReadReq *req = (const Admin__EventsReadReq *)msg;
	struct srv_eventlog        *s   = arg;
	struct srv_read            *r   = calloc(1, sizeof(*r));

	if (r == NULL) {
		fail_read(s, call, -ENOMEM);
		return;
	}
	srv_event_leader_step(s);
	r->call        = call;
	r->position    = (struct srv_position){req->seq, req->uid};
	r->forward     = req->forward;
	r->limit       = req->limit != 0 ? req->limit : SRV_BATCH_MAX;
	r->from_leader = !req->any_replica || srv_event_leader_is_current(s);
	if (!srv_event_leader_is_current(s) || r->forward || req->seq != 0 || !hold(s, r))
		start_read(s, r);
}

static void
on_timer(struct loop_timer *t, void *arg)
{
	release(arg, true);
}

int
srv_reads_init(struct srv_eventlog *s)
{
	return loop_timer_new(s->loop, on_timer, s, &s->reads.timer);
}

void
srv_reads_fini(struct srv_eventlog *s)
{
	release(s, true);
	vec_fini(&s->reads.held);
	s->reads.timer = loop_timer_free(s->reads.timer);
}
