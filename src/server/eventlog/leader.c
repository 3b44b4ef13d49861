/*
 * The leader of the management service numbers the events and decides when they are committed.
 *
 * It uses raft's election and term, and Viewstamped Replication's view change: a new leader first
 * takes the newest history among a majority. Its first event commits all that it took.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/deadline.h"
#include "server/eventlog/eventlog_private.h"
#include "server/request/call.h"
#include "system/membership.h"

#define WAITERS_MAX    256
#define RETRY_MS       1000
#define CHECK_MS       500 /* while calls, a summary or a retry of the start wait */
#define LIMIT_BURST    256
#define LIMIT_INTERVAL 2000

_Static_assert(ARRAY_SIZE(((struct rep_info *)NULL)->servers) <= SRV_EVENT_PEERS_MAX,
	       "every voter needs a peer");

struct append_op {
	struct srv_disk_op op;
	struct srv_epoch   epoch;
	uint64_t           run;
	bool               is_first;
	srv_stored_cb      cb; /* may be NULL */
	void              *arg;
};

struct open_op {
	struct srv_disk_op op;
	uint64_t           run;
};

bool
srv_event_leader_is_current(const struct srv_eventlog *s)
{
	return s->leader.phase == SRV_PHASE_ACTIVE && s->leader.commit > 0 &&
	       srv_db_is_leading(s->database);
}

/* ---- start and stop ---- */

static void
stop(struct srv_eventlog *s)
{
	struct srv_event_leader *l       = &s->leader;
	__typeof__(l->waiters)   waiters = l->waiters;

	for (size_t i = 0; i < l->n_peers; i++)
		srv_peer_cancel(&l->peers[i]);
	l->run++;
	l->phase      = SRV_PHASE_FOLLOWER;
	l->n_peers    = 0;
	l->first_seq  = 0;
	l->commit     = 0;
	l->adopting   = false;
	l->adopted    = false;
	l->adopted_to = (struct srv_position){0};
	l->waiters    = (__typeof__(l->waiters)){0};
	vec_foreach (&waiters, w)
		w->cb(s, -EAGAIN, w->arg);
	vec_fini(&waiters);
}

void
srv_event_leader_wake(struct srv_eventlog *s)
{
	s->leader.step_again = true;
	if (!s->detached)
		loop_timer_start(s->leader.timer, 0, 0);
}

void
srv_event_leader_reset(struct srv_eventlog *s)
{
	stop(s);
	srv_event_leader_wake(s);
}

static void
start_failed(struct srv_eventlog *s)
{
	s->leader.retry_ms = loop_now_ms(s->loop) + RETRY_MS;
	srv_event_leader_reset(s);
}

static void
opened(struct srv_eventlog *s, struct srv_disk_op *op)
{
	struct srv_event_leader *l = &s->leader;

	if (((struct open_op *)op)->run != l->run)
		return;
	assert(l->phase == SRV_PHASE_OPENING);
	if (op->error < 0) {
		start_failed(s);
		return;
	}
	l->phase         = SRV_PHASE_RECOVERING;
	l->adopted_epoch = s->disk.state.epoch;
	if (!s->disk.state.has_holes)
		l->adopted_to = s->disk.state.last;
	srv_event_leader_step(s);
}

static bool
is_peer(const struct srv_eventlog *s, const struct rep_info *info, size_t i)
{
	return info->servers[i].voter &&
	       !str_eq(info->servers[i].address, s->host->net.replica_addr);
}

/* Whether the run still has the term and the voters that it started with. */
static bool
is_unchanged(const struct srv_eventlog *s, const struct sys_db *db, const struct rep_info *info)
{
	const struct srv_event_leader *l = &s->leader;
	size_t                         n = 0;

	if (l->generation != sys_db_generation(db)->id || l->epoch.term != info->term)
		return false;
	for (size_t i = 0; i < info->n_servers; i++)
		if (is_peer(s, info, i) &&
		    (n >= l->n_peers || !str_eq(l->peers[n++].address, info->servers[i].address)))
			return false;
	return n == l->n_peers;
}

/* The operation follows those of the last leader, so the state that it leaves is final. */
static int
verify_file(struct srv_store *st, struct srv_disk_op *op)
{
	return srv_store_refresh(st);
}

static void
start(struct srv_eventlog *s, const struct sys_db *db, const struct rep_info *info)
{
	struct srv_event_leader *l = &s->leader;
	struct open_op          *o = calloc(1, sizeof(*o));

	assert(l->phase == SRV_PHASE_FOLLOWER && l->n_peers == 0);
	assert(l->first_seq == 0 && l->commit == 0 && l->waiters.n == 0);
	l->phase      = SRV_PHASE_OPENING;
	l->generation = sys_db_generation(db)->id;
	l->epoch      = (struct srv_epoch){sys_db_generation(db)->started_ns, info->term};
	for (size_t i = 0; i < info->n_servers; i++) {
		struct srv_event_peer *p = &l->peers[l->n_peers];

		if (!is_peer(s, info, i))
			continue;
		*p = (struct srv_event_peer){.s = s};
		(void)snprintf(p->address, sizeof(p->address), "%s", info->servers[i].address);
		l->n_peers++;
	}
	if (o != NULL)
		*o = (struct open_op){{verify_file, opened}, l->run};
	if (srv_disk_submit_take(s, (struct srv_disk_op *)o) < 0)
		start_failed(s);
}

/* ---- appending ---- */

static int
append_events(struct srv_store *st, struct srv_disk_op *op)
{
	return srv_store_append(st, op->batch, ((struct append_op *)op)->epoch);
}

static void
appended(struct srv_eventlog *s, struct srv_disk_op *op)
{
	struct append_op        *a = (struct append_op *)op;
	struct srv_event_leader *l = &s->leader;
	int                      r = a->run == l->run ? op->error : -EAGAIN;

	assert(a->run != l->run || l->phase == SRV_PHASE_ACTIVE);
	/* The first append of a run ends before its others. */
	assert(a->run != l->run || a->is_first == (l->first_seq == 0));
	srv_disk_changed(s);
	s->disk.cannot_store = r < 0 && r != -EAGAIN && r != -ESTALE;
	if (a->is_first && r == 0) {
		l->first_seq = MAX(s->disk.state.last.seq, 1);
	} else if (a->is_first && a->run == l->run) {
		start_failed(s);
	}
	if (r == 0 && a->cb != NULL)
		r = vec_push(&l->waiters,
			     (struct srv_commit_waiter){s->disk.state.last.seq, a->cb, a->arg});
	if (r < 0 && a->cb != NULL)
		a->cb(s, r, a->arg);
	srv_event_leader_step(s);
}

/* NULL without memory. */
static struct append_op *
append_new(const struct srv_eventlog *s)
{
	struct append_op *a = calloc(1, sizeof(*a));

	if (a == NULL)
		return NULL;
	a->op    = (struct srv_disk_op){append_events, appended, srv_batch_new()};
	a->epoch = s->leader.epoch;
	a->run   = s->leader.run;
	if (a->op.batch == NULL)
		free(TAKE_PTR(a));
	return a;
}

static void
append_add_take(struct append_op *a, Admin__Event *e)
{
	if (e != NULL)
		a->op.batch->events[a->op.batch->n_events++] = e;
}

/* Engines name a pool by its UUID only. */
static Admin__Event *
copy_with_label(const struct srv_eventlog *s, const Admin__Event *from)
{
	const struct sys_db   *db   = srv_db_get(s->database);
	const struct sys_pool *pool = NULL;
	Admin__Event           e    = *from;
	struct uuid            uuid;

	if (db != NULL && str_empty(e.pool_label) && uuid_from_text(e.pool_uuid, &uuid) == 0)
		pool = sys_db_pool(db, &uuid);
	if (pool != NULL)
		e.pool_label = srv_record_text(pool->label);
	return srv_record_new(&e);
}

int
srv_event_leader_submit(struct srv_eventlog *s, Admin__Event *const *events, size_t n,
			srv_stored_cb cb, void *arg)
{
	struct srv_event_leader *l = &s->leader;
	struct append_op        *a;

	if (l->phase != SRV_PHASE_ACTIVE || !srv_db_is_leading(s->database))
		return -EAGAIN;
	if (n > SRV_BATCH_MAX)
		return -E2BIG;
	if (l->waiters.n + s->disk.n_ops >= WAITERS_MAX)
		return -EBUSY;
	a = append_new(s);
	if (a == NULL)
		return -ENOMEM;
	a->cb  = cb;
	a->arg = arg;
	for (size_t i = 0; i < n; i++) {
		Admin__Event *e;

		if (srv_rank_watch_expects(s, events[i]))
			continue;
		e = copy_with_label(s, events[i]);
		if (e == NULL || srv_limiter_admit(&l->limiter, e, loop_now_ms(s->loop)))
			append_add_take(a, e);
		else
			(void)srv_record_free(e);
	}
	return srv_disk_submit_take(s, &a->op);
}

/* A former leader passes its summaries on. */
static void
store_summaries(struct srv_eventlog *s)
{
	Admin__Event *e;

	while ((e = srv_limiter_take(&s->leader.limiter, loop_now_ms(s->loop))) != NULL) {
		struct append_op *a = s->leader.phase == SRV_PHASE_ACTIVE ? append_new(s) : NULL;

		if (a == NULL) {
			srv_outbox_add_take(s, e);
			continue;
		}
		append_add_take(a, e);
		(void)srv_disk_submit_take(s, &a->op); /* a failing disk is logged */
	}
}

static void
activate(struct srv_eventlog *s)
{
	struct srv_event_leader *l = &s->leader;
	struct append_op        *a = append_new(s);
	Admin__Event             e = srv_outbox_template(s, SRV_KIND_SYSTEM, "leader_elected");
	char                     message[160];

	assert(l->phase == SRV_PHASE_RECOVERING && !l->adopting);
	assert(l->first_seq == 0 && l->commit == 0);
	(void)snprintf(message, sizeof(message), "%s leads the management service in term %" PRIu64,
		       s->host->net.replica_addr, l->epoch.term);
	e.message = message;
	l->phase  = SRV_PHASE_ACTIVE;
	if (a != NULL) {
		a->is_first = true;
		if (memcmp(&s->disk.state.epoch, &l->epoch, sizeof(l->epoch)) != 0)
			append_add_take(a, srv_record_new(&e));
	}
	if (srv_disk_submit_take(s, (struct srv_disk_op *)a) < 0)
		start_failed(s);
	else
		srv_outbox_retry(s);
}

/* ---- quorums ---- */

static size_t
count_peers(const struct srv_event_leader *l, enum srv_peer_state state, uint64_t min_match)
{
	size_t n = 0;

	for (size_t i = 0; i < l->n_peers; i++)
		n += l->peers[i].state == state && l->peers[i].match >= min_match;
	return n;
}

static bool
is_majority(const struct srv_event_leader *l, size_t n_peers)
{
	return 2 * (n_peers + 1) > l->n_peers + 1;
}

static bool
has_recovery_quorum(const struct srv_event_leader *l)
{
	size_t ready = count_peers(l, SRV_PEER_READY, 0);

	if (is_majority(l, ready))
		return true;
	for (size_t i = 0; i < l->n_peers; i++)
		if (l->peers[i].state == SRV_PEER_UNKNOWN && l->peers[i].failures < 2)
			return false; /* it may be the only one with a history */
	return is_majority(l, ready + count_peers(l, SRV_PEER_EXCUSED, 0));
}

static void
recover(struct srv_eventlog *s)
{
	struct srv_event_leader *l       = &s->leader;
	struct srv_event_peer   *best    = NULL;
	uint64_t                 present = l->epoch.generation_ns;
	int                      order;

	if (l->adopting || !has_recovery_quorum(l))
		return;
	for (size_t i = 0; i < l->n_peers; i++) {
		struct srv_event_peer *p = &l->peers[i];

		if (p->state == SRV_PEER_READY &&
		    (best == NULL || srv_store_compare(&p->reported, &best->reported, present) > 0))
			best = p;
	}
	order = best != NULL ? srv_store_compare(&best->reported, &s->disk.state, present) : -1;
	if (l->adopted || order < 0 || (order == 0 && !s->disk.state.has_holes))
		activate(s);
	else if (!best->busy)
		srv_peer_adopt(best);
}

/* Excused peers count towards a majority once every ready peer has the event. */
static bool
is_committed(const struct srv_event_leader *l, uint64_t seq)
{
	size_t have = count_peers(l, SRV_PEER_READY, seq);

	return is_majority(l, have) || (have == count_peers(l, SRV_PEER_READY, 0) &&
					is_majority(l, have + count_peers(l, SRV_PEER_EXCUSED, 0)));
}

static void
advance_commit(struct srv_eventlog *s)
{
	struct srv_event_leader *l = &s->leader;

	assert(l->phase == SRV_PHASE_ACTIVE);
	assert(l->commit == 0 || l->commit >= l->first_seq);
	for (size_t i = 0; i <= l->n_peers; i++) {
		uint64_t seq = i < l->n_peers ? l->peers[i].match : s->disk.state.last.seq;

		if (seq > l->commit && seq >= l->first_seq && is_committed(l, seq))
			l->commit = seq;
	}
	while (l->waiters.n > 0 && l->waiters.v[0].seq <= l->commit) {
		struct srv_commit_waiter w = l->waiters.v[0];

		vec_remove(&l->waiters, 0);
		w.cb(s, 0, w.arg);
	}
}

void
srv_event_leader_step(struct srv_eventlog *s)
{
	struct srv_event_leader *l = &s->leader;
	struct rep_info          info;
	const struct sys_db     *db = srv_eventlog_db(s, &info);
	bool                     leads;
	uint64_t                 now;
	uint64_t                 next = UINT64_MAX;

	if (s->detached)
		return;
	l->step_again = false;
	now           = loop_now_ms(s->loop);
	leads         = db != NULL && srv_db_is_leading(s->database) && sys_db_is_leader(db);
	if (l->phase != SRV_PHASE_FOLLOWER && (!leads || !is_unchanged(s, db, &info)))
		stop(s);
	if (leads && l->phase == SRV_PHASE_FOLLOWER && now >= l->retry_ms)
		start(s, db, &info);
	if (l->phase == SRV_PHASE_RECOVERING)
		recover(s);
	if (l->first_seq != 0)
		advance_commit(s);
	for (size_t i = 0; i < l->n_peers; i++) {
		uint64_t due = srv_peer_step(&l->peers[i]);

		next = MIN(next, due);
	}
	store_summaries(s);
	if (l->waiters.n > 0 || srv_limiter_has_summary(&l->limiter) ||
	    (leads && l->phase == SRV_PHASE_FOLLOWER))
		next = MIN(next, now + CHECK_MS);
	if (l->step_again)
		next = now;
	if (next != UINT64_MAX)
		loop_timer_start(l->timer, deadline_left_ms(next, now), 0);
}

/* ---- EventsReport ---- */

static void
report_stored(struct srv_eventlog *s, int err, void *arg)
{
	Admin__EventsReportResp resp = ADMIN__EVENTS_REPORT_RESP__INIT;
	struct fault            f    = FAULT_INIT;

	if (err == 0)
		rpc_call_reply(arg, &resp.base);
	else if (err == -EAGAIN)
		srv_eventlog_redirect(s, arg);
	else
		srv_call_fail(arg, err, &f);
}

void
srv_eventlog_handle_report(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__EventsReportReq *req = (const Admin__EventsReportReq *)msg;
	size_t                        n   = MIN(req->n_events, (size_t)SRV_BATCH_MAX);
	Admin__Event                  events[SRV_BATCH_MAX], *list[SRV_BATCH_MAX];
	char                          addresses[SRV_BATCH_MAX][SYS_ADDR_SIZE];
	int                           r;

	/* A host that listens on all its addresses is known by the one that it calls from. */
	for (size_t i = 0; i < n; i++) {
		events[i] = *req->events[i];
		list[i]   = &events[i];
		if (sys_join_addr(events[i].address, rpc_call_peer_ip(call), addresses[i]) == 0)
			events[i].address = addresses[i];
	}
	r = n < req->n_events ? -E2BIG : srv_event_leader_submit(arg, list, n, report_stored, call);
	if (r < 0)
		report_stored(arg, r, call);
}

/* ---- life ---- */

static void
on_timer(struct loop_timer *t, void *arg)
{
	srv_event_leader_step(arg);
}

static void
on_database(void *arg)
{
	srv_event_leader_step(arg);
}

int
srv_event_leader_init(struct srv_eventlog *s)
{
	static const enum srv_db_topic topics[] = {SRV_DB_CHANGED, SRV_DB_LEADING,
						   SRV_DB_STEPPED_DOWN};
	int                            r = loop_timer_new(s->loop, on_timer, s, &s->leader.timer);

	s->leader.limiter = (struct srv_limiter){LIMIT_BURST, LIMIT_INTERVAL};
	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(topics); i++)
		r = srv_db_subscribe(s->database, topics[i], on_database, s);
	return r;
}

void
srv_event_leader_fini(struct srv_eventlog *s)
{
	stop(s);
	srv_limiter_fini(&s->leader.limiter);
	s->leader.timer = loop_timer_free(s->leader.timer);
}
