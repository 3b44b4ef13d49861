/*
 * A follower's side of replication. Raft stores its term durably, so refusing other terms keeps a
 * deposed leader from committing events that its successor has not seen.
 */
#include <assert.h>
#include <string.h>

#include "rpc/message.h"
#include "server/eventlog/eventlog_private.h"

struct follower_op {
	struct srv_disk_op  op;
	struct rpc_call    *call;
	struct srv_position after;
	struct srv_epoch    epoch;
	uint64_t            commit;
};

static void
refuse(struct rpc_call *call, int err)
{
	bool passing = err == -EAGAIN || err == -EBUSY || err == -ESRCH || err == -ESTALE;
	struct rpc_status status = RPC_STATUS_INIT;

	/* On RESOURCE_EXHAUSTED the leader commits without this replica. */
	rpc_status_set(&status, passing ? RPC_ABORTED : RPC_RESOURCE_EXHAUSTED,
		       "the event history is not available: %s", strerror(-err));
	rpc_call_fail(call, &status);
	rpc_status_fini(&status);
}

/* Returns NULL after it has failed the call. */
static struct follower_op *
accept_call(struct srv_eventlog *s, struct rpc_call *call, uint64_t generation, uint64_t term)
{
	struct rep_info      info;
	const struct sys_db *db = srv_eventlog_db(s, &info);
	struct follower_op  *o  = NULL;

	if (db != NULL && sys_db_generation(db)->id == generation && info.term == term &&
	    !sys_db_is_leader(db))
		o = calloc(1, sizeof(*o));
	if (o == NULL) {
		refuse(call, -EAGAIN);
		return NULL;
	}
	srv_event_leader_step(s); /* it may not have noticed yet that it no longer leads */
	assert(s->leader.phase == SRV_PHASE_FOLLOWER && s->leader.commit == 0);
	o->call  = call;
	o->epoch = (struct srv_epoch){sys_db_generation(db)->started_ns, term};
	return o;
}

static void
submit(struct srv_eventlog *s, struct follower_op *o)
{
	struct rpc_call *call = o->call;
	int              r    = srv_disk_submit_take(s, &o->op);

	if (r < 0)
		refuse(call, r);
}

static int
read_state(struct srv_store *st, struct srv_disk_op *op)
{
	int r = srv_store_refresh(st);

	if (r < 0 || op->batch == NULL)
		return r;
	return srv_store_export(st, ((struct follower_op *)op)->after, op->batch);
}

static void
state_read(struct srv_eventlog *s, struct srv_disk_op *op)
{
	struct rpc_call              *call  = ((struct follower_op *)op)->call;
	const struct srv_store_state *state = &s->disk.state;
	Admin__EventsFetchResp        resp  = ADMIN__EVENTS_FETCH_RESP__INIT;

	resp.seq           = state->last.seq;
	resp.uid           = state->last.uid;
	resp.generation_ns = state->epoch.generation_ns;
	resp.term          = state->epoch.term;
	resp.has_holes     = state->has_holes;
	resp.batch         = op->batch;
	s->disk.announced  = op->error == 0;
	if (op->error < 0)
		refuse(call, op->error);
	else
		rpc_call_reply(call, &resp.base);
}

void
srv_eventlog_handle_fetch(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__EventsFetchReq *req = (const Admin__EventsFetchReq *)msg;
	struct follower_op          *o   = accept_call(arg, call, req->generation, req->term);

	if (o == NULL)
		return;
	o->op =
	    (struct srv_disk_op){read_state, state_read, req->with_events ? srv_batch_new() : NULL};
	o->after = (struct srv_position){req->after, req->after_uid};
	srv_outbox_retry(arg); /* a new leader starts with this call */
	submit(arg, o);
}

static int
merge(struct srv_store *st, struct srv_disk_op *op)
{
	const struct follower_op *o = (struct follower_op *)op;
	const Admin__EventBatch  *b = op->batch;
	uint64_t                  end;
	int                       r = b != NULL ? srv_store_merge(st, b, o->epoch) : -EAGAIN;

	if (r < 0)
		return r;
	end = b->n_events > 0 ? b->events[b->n_events - 1]->seq : b->after;
	return srv_store_commit(st, MIN(o->commit, end));
}

static void
merged(struct srv_eventlog *s, struct srv_disk_op *op)
{
	struct rpc_call        *call = ((struct follower_op *)op)->call;
	Admin__EventsAppendResp resp = ADMIN__EVENTS_APPEND_RESP__INIT;

	/* If this replica was elected meanwhile, it reads its file only after this write. */
	assert(s->leader.phase == SRV_PHASE_FOLLOWER || s->leader.phase == SRV_PHASE_OPENING);
	/* After a restart the leader must ask again what this replica lacks. */
	if (op->error < 0 || !s->disk.announced) {
		refuse(call, op->error ?: -EAGAIN);
		return;
	}
	if (op->batch->n_events > 0)
		srv_disk_changed(s);
	rpc_call_reply(call, &resp.base);
}

void
srv_eventlog_handle_append(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__EventsAppendReq *req = (const Admin__EventsAppendReq *)msg;
	struct follower_op           *o   = accept_call(arg, call, req->generation, req->term);

	if (o == NULL)
		return;
	o->op     = (struct srv_disk_op){merge, merged};
	o->commit = req->commit;
	if (req->batch != NULL)
		o->op.batch = rpc_message_copy(&req->batch->base);
	submit(arg, o);
}
