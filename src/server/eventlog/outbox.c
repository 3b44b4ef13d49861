/*
 * This host's events wait here, in memory and in order, until the leader has committed them. A batch
 * whose outcome is unknown is sent again; the leader recognises its events by their uids.
 */
#include <inttypes.h>
#include <stdio.h>

#include "server/eventlog/eventlog_private.h"

#define QUEUE_MAX      256 /* protected events, and as many others */
#define PACE_MS        10  /* between batches that are not full */
#define CALL_MS        10000
#define TRY_MS         3000
#define RETRY_MIN_MS   250
#define RETRY_DOUBLES  6
#define QUIET_TRIES    4 /* before a replica asks the others for the leader */
#define SUMMARY_POLL   1000
#define LIMIT_BURST    64
#define LIMIT_INTERVAL 10000

static void flush(struct srv_eventlog *s);

Admin__Event
srv_outbox_template(const struct srv_eventlog *s, const char *kind, const char *id)
{
	Admin__Event e = ADMIN__EVENT__INIT;

	e.time_ms = loop_wall_ms(s->loop);
	e.kind    = srv_record_text(kind);
	e.id      = srv_record_text(id);
	e.host    = srv_record_text(s->host->hostname);
	e.address = srv_record_text(s->host->net.control_addr);
	return e;
}

static void
push_take(struct srv_outbox *o, Admin__Event *e)
{
	size_t alike = e->is_protected ? o->n_protected : o->events.n - o->n_protected;

	if (alike >= QUEUE_MAX || vec_push(&o->events, e) < 0) {
		o->n_dropped += e->count;
		(void)srv_record_free(e);
		return;
	}
	o->n_protected += e->is_protected != 0;
	o->n_queued++;
}

static void
report_dropped(struct srv_eventlog *s)
{
	struct srv_outbox *o = &s->outbox;
	Admin__Event       e = srv_outbox_template(s, SRV_KIND_SYSTEM, "events_dropped");
	Admin__Event      *copy;
	char               message[128];

	(void)snprintf(message, sizeof(message),
		       "%" PRIu64
		       " events of this host were dropped while they waited for the leader",
		       o->n_dropped);
	e.message  = message;
	e.severity = SRV_SEV_WARNING;
	copy       = srv_record_new(&e);
	if (copy == NULL)
		return;
	o->n_dropped = 0;
	push_take(o, copy);
}

static void
sent(struct srv_eventlog *s, int err, void *arg)
{
	struct srv_outbox *o     = &s->outbox;
	size_t             n     = o->n_sending;
	uint64_t           delay = 0;

	if (s->detached)
		return;
	o->n_sending = 0;
	if (err < 0) {
		delay = (uint64_t)RETRY_MIN_MS << MIN(o->failures, RETRY_DOUBLES);
		o->failures++;
		o->send_ms = loop_now_ms(s->loop) + delay;
	} else {
		for (size_t i = 0; i < n; i++) {
			o->n_protected -= o->events.v[i]->is_protected != 0;
			(void)srv_record_free(o->events.v[i]);
		}
		o->events.n -= n;
		memmove((void *)o->events.v, (void *)(o->events.v + n),
			o->events.n * sizeof(*o->events.v));
		o->n_stored += n;
		o->failures = 0;
		if (o->n_dropped > 0 && o->events.n < QUEUE_MAX)
			report_dropped(s);
		srv_reads_release(s);
	}
	if (o->events.n > 0)
		loop_timer_start(o->timer, delay, 0);
}

static void
on_reply(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct srv_eventlog *s = arg;

	s->outbox.call = NULL;
	sent(s, status->code == RPC_OK ? 0 : -EREMOTEIO, NULL);
}

static int
send_to_leader(struct srv_eventlog *s)
{
	const struct sys_db *db = srv_db_get(s->database);
	const char          *leader =
            db != NULL && !srv_db_has_failed(s->database) ? sys_db_leader(db) : NULL;
	Admin__EventsReportReq req  = ADMIN__EVENTS_REPORT_REQ__INIT;
	struct ctl_ms_opts     opts = {
		.service  = &admin__event_svc__descriptor,
		.method   = "EventsReport",
		.req      = &req.base,
		.try_ms   = TRY_MS,
		.total_ms = str_empty(leader) ? CALL_MS : TRY_MS,
		.cb       = on_reply,
		.arg      = s,
        };

	req.events   = s->outbox.events.v;
	req.n_events = s->outbox.n_sending;
	if (srv_db_is_elected(s->database))
		return srv_event_leader_submit(s, req.events, req.n_events, sent, NULL);
	if (!str_empty(leader)) {
		opts.hosts   = &leader;
		opts.n_hosts = 1;
		opts.retry   = CTL_RETRY_NOT_UNAVAILABLE;
	} else if (srv_db_is_replica(s->database) && s->outbox.failures < QUIET_TRIES) {
		return -EAGAIN;
	}
	return ctl_ms_call(s->client, &opts, &s->outbox.call);
}

static void
flush(struct srv_eventlog *s)
{
	struct srv_outbox *o   = &s->outbox;
	uint64_t           now = loop_now_ms(s->loop);
	int                r;

	if (o->n_sending > 0 || o->events.n == 0 || s->host->stopping)
		return;
	if (now < o->send_ms && (o->failures > 0 || o->events.n < SRV_BATCH_MAX)) {
		loop_timer_start(o->timer, o->send_ms - now, 0);
		return;
	}
	o->n_sending = MIN(o->events.n, SRV_BATCH_MAX);
	o->send_ms   = now + PACE_MS;
	r            = send_to_leader(s);
	if (r < 0)
		sent(s, r, NULL);
}

void
srv_outbox_retry(void *eventlog)
{
	struct srv_eventlog *s = eventlog;
	struct srv_outbox   *o = &s->outbox;

	if (s->detached || o->events.n == 0)
		return;
	if (o->call != NULL && srv_db_is_elected(s->database)) {
		o->call      = ctl_ms_cancel(o->call);
		o->n_sending = 0;
	}
	o->failures = 0;
	o->send_ms  = 0;
	loop_timer_start(o->timer, 0, 0);
}

void
srv_outbox_add_take(struct srv_eventlog *s, Admin__Event *e)
{
	if (e == NULL || s->detached) {
		(void)srv_record_free(e);
		return;
	}
	push_take(&s->outbox, e);
	flush(s);
}

void
srv_outbox_offer_take(struct srv_eventlog *s, Admin__Event *e)
{
	struct srv_outbox *o = &s->outbox;

	if (e != NULL && !s->detached) {
		e->time_ms = loop_wall_ms(s->loop);
		if (srv_limiter_admit(&o->limiter, e, loop_now_ms(s->loop))) {
			srv_outbox_add_take(s, e);
			return;
		}
		if (!loop_timer_active(o->summaries))
			loop_timer_start(o->summaries, SUMMARY_POLL, SUMMARY_POLL);
	}
	(void)srv_record_free(e);
}

void
srv_outbox_release_summaries(struct srv_eventlog *s, uint64_t now_ms)
{
	Admin__Event *e;

	while ((e = srv_limiter_take(&s->outbox.limiter, now_ms)) != NULL)
		srv_outbox_add_take(s, e);
}

static void
on_summaries(struct loop_timer *t, void *arg)
{
	struct srv_eventlog *s = arg;

	srv_outbox_release_summaries(s, loop_now_ms(s->loop));
	if (!srv_limiter_has_summary(&s->outbox.limiter))
		loop_timer_stop(t);
}

static void
on_timer(struct loop_timer *t, void *arg)
{
	flush(arg);
}

int
srv_outbox_init(struct srv_eventlog *s)
{
	s->outbox.limiter = (struct srv_limiter){LIMIT_BURST, LIMIT_INTERVAL};
	return loop_timer_new(s->loop, on_timer, s, &s->outbox.timer)
		   ?: loop_timer_new(s->loop, on_summaries, s, &s->outbox.summaries);
}

void
srv_outbox_fini(struct srv_eventlog *s)
{
	struct srv_outbox *o = &s->outbox;

	o->call      = ctl_ms_cancel(o->call);
	o->timer     = loop_timer_free(o->timer);
	o->summaries = loop_timer_free(o->summaries);
	vec_foreach (&o->events, e)
		(void)srv_record_free(*e);
	vec_fini(&o->events);
	srv_limiter_fini(&o->limiter);
}
