/* The leader's exchanges with one other replica: one at a time, with a pause after a failure. */
#include <assert.h>
#include <string.h>

#include "common/log.h"
#include "rpc/message.h"
#include "server/eventlog/eventlog_private.h"

#define CALL_MS       2000
#define KEEP_MS       30000 /* an idle connection */
#define COMMIT_MS     200   /* a commit point waits so long for events to travel with */
#define HEARTBEAT_MS  60000 /* finds a replica that lost its file */
#define RETRY_MIN_MS  50
#define RETRY_DOUBLES 5

struct peer_op {
	struct srv_disk_op     op;
	struct srv_event_peer *peer;
	uint64_t               run;
	struct srv_position    after;
	bool                   is_first; /* since the peer became ready */
	struct srv_store_state reported;
};

static struct srv_position
batch_end(const Admin__EventBatch *b)
{
	const Admin__Event *last = b->n_events > 0 ? b->events[b->n_events - 1] : NULL;

	return last != NULL ? (struct srv_position){last->seq, last->uid}
			    : (struct srv_position){b->after, b->after_uid};
}

void
srv_peer_cancel(struct srv_event_peer *p)
{
	p->call         = ctl_fanout_cancel(p->call);
	p->fetched      = srv_batch_free(p->fetched);
	p->append.batch = srv_batch_free(p->append.batch);
}

static void
back_off(struct srv_event_peer *p, enum srv_peer_state state)
{
	p->state    = state;
	p->match    = 0;
	p->retry_ms = loop_now_ms(p->s->loop) + (RETRY_MIN_MS << MIN(p->failures, RETRY_DOUBLES));
	p->failures++;
}

static void
call_failed(struct srv_event_peer *p, const struct rpc_status *status)
{
	bool excused = status->code == RPC_RESOURCE_EXHAUSTED && !status->local;
	char text[1200];

	if (p->failures == 0)
		log_debug("event history of replica %s: %s", p->address,
			  rpc_status_format(status, text, sizeof(text)));
	back_off(p, excused ? SRV_PEER_EXCUSED : SRV_PEER_UNKNOWN);
}

static void
exchange_done(struct srv_event_peer *p)
{
	assert(p->busy && p->call == NULL);
	if (p->fetch.with_events)
		p->s->leader.adopting = false;
	p->fetch.with_events = false;
	p->append.batch      = srv_batch_free(p->append.batch);
	p->busy              = false;
	srv_event_leader_wake(p->s);
}

/* The leader could not do its own part. */
static void
exchange_failed(struct srv_event_peer *p)
{
	back_off(p, SRV_PEER_UNKNOWN);
	exchange_done(p);
}

/* Takes the batch. */
static int
submit(struct srv_event_peer *p, struct srv_disk_op op)
{
	struct peer_op *o = op.batch != NULL ? malloc(sizeof(*o)) : NULL;

	if (o == NULL) {
		(void)srv_batch_free(op.batch);
		return -ENOMEM;
	}
	*o = (struct peer_op){op, p, p->s->leader.run, p->next, p->sent_ms == 0, p->reported};
	return srv_disk_submit_take(p->s, &o->op);
}

/* ---- adopting ---- */

static int
merge_batch(struct srv_store *st, struct srv_disk_op *op)
{
	return srv_store_merge(st, op->batch, (struct srv_epoch){0});
}

static void
merged(struct srv_eventlog *s, struct srv_disk_op *op)
{
	struct peer_op *o = (struct peer_op *)op;

	if (o->run != s->leader.run)
		return;
	assert(s->leader.phase == SRV_PHASE_RECOVERING && s->leader.adopting);
	s->leader.adopted_to = op->error == 0 ? batch_end(op->batch) : (struct srv_position){0};
	s->leader.adopted    = op->error == 0 && op->batch->complete;
	if (op->error < 0)
		exchange_failed(o->peer);
	else
		exchange_done(o->peer);
}

/* ---- calls ---- */

static void
take_state(struct srv_event_peer *p, const Admin__EventsFetchResp *m)
{
	p->reported = (struct srv_store_state){.last      = {m->seq, m->uid},
					       .epoch     = {m->generation_ns, m->term},
					       .has_holes = m->has_holes};
	p->state    = SRV_PEER_READY;
	p->next     = m->has_holes ? (struct srv_position){0} : p->reported.last;
	p->sent_ms  = 0;
}

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct srv_event_peer        *p       = arg;
	const Admin__EventsFetchResp *fetched = (const Admin__EventsFetchResp *)resp;

	if (status->code != RPC_OK) {
		call_failed(p, status);
		p->append.batch = srv_batch_free(p->append.batch);
	} else if (p->append.batch != NULL) {
		p->next         = batch_end(p->append.batch);
		p->match        = p->next.seq;
		p->commit       = p->append.commit;
		p->sent_ms      = MAX(loop_now_ms(p->s->loop), 1);
		p->failures     = 0;
		p->append.batch = srv_batch_free(p->append.batch);
	} else if (!p->fetch.with_events) {
		take_state(p, fetched);
	} else if (fetched->batch != NULL) {
		p->fetched = rpc_message_copy(&fetched->batch->base);
	} else {
		back_off(p, SRV_PEER_UNKNOWN);
	}
}

static void
on_done(void *arg)
{
	struct srv_event_peer *p = arg;

	p->call = NULL;
	if (p->fetched == NULL)
		exchange_done(p);
	else if (submit(p, (struct srv_disk_op){merge_batch, merged, TAKE_PTR(p->fetched)}) < 0)
		exchange_failed(p);
}

static void
call(struct srv_event_peer *p, const char *method, const ProtobufCMessage *req)
{
	const char            *host = p->address;
	struct ctl_fanout_opts opts = {
	    .service     = &admin__event_svc__descriptor,
	    .method      = method,
	    .req         = req,
	    .hosts       = &host,
	    .n_hosts     = 1,
	    .deadline_ms = CALL_MS,
	    .keep_ms     = KEEP_MS,
	    .on_result   = on_result,
	    .on_done     = on_done,
	    .arg         = p,
	};

	assert(p->busy && p->call == NULL);
	if (ctl_fanout_start(p->s->client, &opts, &p->call, NULL) < 0)
		exchange_failed(p);
}

static void
fetch(struct srv_event_peer *p, bool with_events)
{
	const struct srv_event_leader *l = &p->s->leader;

	assert(!p->busy && p->append.batch == NULL && p->fetched == NULL);
	admin__events_fetch_req__init(&p->fetch);
	p->fetch.sys         = srv_record_text(ctl_client_sys(p->s->client));
	p->fetch.generation  = l->generation;
	p->fetch.term        = l->epoch.term;
	p->fetch.with_events = with_events;
	p->fetch.after       = l->adopted_to.seq;
	p->fetch.after_uid   = l->adopted_to.uid;
	p->busy              = true;
	call(p, "EventsFetch", &p->fetch.base);
}

void
srv_peer_adopt(struct srv_event_peer *p)
{
	struct srv_event_leader *l = &p->s->leader;

	assert(l->phase == SRV_PHASE_RECOVERING && !l->adopting);
	assert(p->state == SRV_PEER_READY);
	/* Of two histories that end in one epoch, one is a prefix of the other. Others may differ. */
	if (memcmp(&l->adopted_epoch, &p->reported.epoch, sizeof(l->adopted_epoch)) != 0)
		l->adopted_to = (struct srv_position){0};
	l->adopted_epoch = p->reported.epoch;
	l->adopting      = true;
	fetch(p, true);
}

/* ---- sending ---- */

static int
export_batch(struct srv_store *st, struct srv_disk_op *op)
{
	const struct peer_op *o     = (struct peer_op *)op;
	struct srv_position   after = o->after;

	if (o->is_first && !srv_store_extends(st, &o->reported))
		after = (struct srv_position){0};
	return srv_store_export(st, after, op->batch)
		   ?: (o->is_first ? srv_store_export_earlier(st, op->batch) : 0);
}

static void
exported(struct srv_eventlog *s, struct srv_disk_op *op)
{
	struct peer_op        *o = (struct peer_op *)op;
	struct srv_event_peer *p = o->peer;

	if (o->run != s->leader.run)
		return;
	/* A follower drops what a batch lacks, so the leader's recovery must be over. */
	assert(s->leader.phase == SRV_PHASE_ACTIVE && s->leader.first_seq != 0);
	assert(p->state == SRV_PEER_READY);
	if (op->error < 0) {
		exchange_failed(p);
		return;
	}
	/* The last event cannot be read any more: a new run gets it back from the peers. */
	if (op->batch->complete && batch_end(op->batch).seq < s->disk.state.last.seq) {
		srv_event_leader_reset(s);
		return;
	}
	admin__events_append_req__init(&p->append);
	p->append.sys        = srv_record_text(ctl_client_sys(s->client));
	p->append.generation = s->leader.generation;
	p->append.term       = s->leader.epoch.term;
	p->append.commit     = s->leader.commit;
	p->append.batch      = TAKE_PTR(op->batch);
	call(p, "EventsAppend", &p->append.base);
}

uint64_t
srv_peer_step(struct srv_event_peer *p)
{
	const struct srv_event_leader *l   = &p->s->leader;
	uint64_t                       now = loop_now_ms(p->s->loop);
	uint64_t                       due;

	if (p->busy)
		return UINT64_MAX;
	if (now < p->retry_ms)
		return p->retry_ms;
	if (p->state != SRV_PEER_READY) {
		fetch(p, false);
		return p->busy ? UINT64_MAX : p->retry_ms;
	}
	if (l->first_seq == 0)
		return UINT64_MAX;
	due = p->sent_ms + (p->commit < l->commit ? COMMIT_MS : HEARTBEAT_MS);
	if (p->sent_ms != 0 && p->next.seq >= p->s->disk.state.last.seq && now < due)
		return due;
	p->busy = true;
	if (submit(p, (struct srv_disk_op){export_batch, exported, srv_batch_new()}) < 0)
		exchange_failed(p);
	return p->busy ? UINT64_MAX : p->retry_ms;
}
