/*
 * Reads the event history page by page and filters it. Pages come from the leader, or from any
 * replica once the leader has not answered for a while.
 */
#include <daos_control/events.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "control/control_private.h"
#include "control/system/event_filter.h"
#include "control/system/unmatched.h"
#include "control/system/named_hosts.h"
#include "transport/unsupported.h"

#define LEADER_MS  3000 /* longer than an ordinary election */
#define REPLICA_MS 10000
#define TRY_MS     2500
#define POLL_MS    250
#define QUERY_MS   3000

/* The last event that was examined. */
struct cursor {
	uint64_t system_id;
	uint64_t seq;
	uint64_t uid;
	uint64_t time_ms;
};

struct found {
	struct daosctl_event        event;
	struct daosctl_event_author author;
};

/* struct daosctl_events cannot grow, so this is what its `v` points into. The authors follow. */
struct answer {
	struct daosctl_events_extent extent;
	struct daosctl_event         events[];
};

struct reader {
	struct daosctl         *c;
	struct ctl_event_filter filter;
	struct strbuf          *absent_hosts; /* may be NULL */
	struct ctl_arena       *arena;
	VEC(struct found) found;
	struct daosctl_events result;
	struct cursor         cursor;
	uint64_t              replay_ms; /* after a reset, events up to this time are skipped */
	uint64_t              oldest_ms; /* when reading backwards: of the event at req.seq */

	struct daosctl_events_extent extent;

	/* The page that is being read. */
	Admin__EventsReadReq req;
	bool                 answered;
	bool                 more;
	int                  error;
	struct rpc_status    status;
};

static int
parse_cursor(const char *text, struct cursor *ret, struct daosctl_error *e)
{
	uint64_t   *parts[] = {&ret->system_id, &ret->seq, &ret->uid, &ret->time_ms};
	const char *rest    = text;

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		size_t len = strspn(rest, "0123456789abcdef");
		char   digits[17];

		(void)snprintf(digits, sizeof(digits), "%.*s", (int)MIN(len, 16), rest);
		if (len > 16 || str_to_u64(digits, 16, parts[i]) < 0 ||
		    rest[len] != (i + 1 < ARRAY_SIZE(parts) ? '-' : '\0'))
			return ctl_error_set(e, -EINVAL,
					     "\"%s\" is not a cursor of the event history", text);
		rest += len + 1;
	}
	return 0;
}

static bool
is_full(const struct reader *r)
{
	return r->filter.req->count != 0 && r->found.n >= r->filter.req->count;
}

static void
add_event(struct reader *r, const Admin__Event *m)
{
	struct ctl_arena    *a = r->arena;
	struct daosctl_event e = {
	    .seq        = m->seq,
	    .time_ms    = m->time_ms,
	    .kind       = ctl_arena_text(a, m->kind),
	    .id         = ctl_arena_text(a, m->id),
	    .severity   = ctl_event_severity(m->severity),
	    .message    = ctl_arena_text(a, m->message),
	    .host       = ctl_arena_text(a, m->host),
	    .address    = ctl_arena_text(a, m->address),
	    .ranks      = ctl_arena_text(a, m->ranks),
	    .pool_uuid  = ctl_arena_text(a, m->pool_uuid),
	    .pool_label = ctl_arena_text(a, m->pool_label),
	    .count      = m->count,
	    .caller     = ctl_arena_text(a, m->caller),
	    .role       = ctl_arena_text(a, m->role),
	    .result     = "",
	    .error      = ctl_arena_text(a, m->error),
	};
	struct daosctl_event_author author = {ctl_arena_text(a, m->name),
					      ctl_arena_text(a, m->serial)};

	if (str_eq(m->kind, "admin"))
		e.result = m->failed ? "failed" : "ok";
	if (vec_push(&r->found, (struct found){e, author}) < 0)
		r->error = -ENOMEM;
}

/* Events are missing between one at from_ms and the one with the seq `next`, at until_ms. */
static void
note_gap(struct reader *r, uint64_t from_ms, uint64_t next, uint64_t until_ms)
{
	const struct daosctl_events_req *req = r->filter.req;

	if (until_ms >= MAX(req->since_ms, r->replay_ms) &&
	    (req->until_ms == 0 || from_ms <= req->until_ms))
		r->extent.truncated = true;
	if (next > r->extent.complete_seq) {
		r->extent.complete_seq     = next;
		r->extent.complete_time_ms = until_ms;
	}
}

/* The numbers have no gaps unless events are missing. */
static void
check_for_gap(struct reader *r, const Admin__Event *e)
{
	if (r->req.forward && e->seq > r->cursor.seq + 1)
		note_gap(r, r->cursor.time_ms, e->seq, e->time_ms);
	else if (!r->req.forward && r->req.seq > e->seq + 1)
		note_gap(r, e->time_ms, r->req.seq, r->oldest_ms);
	r->oldest_ms = e->time_ms;
}

/* The query has gone back to the oldest event that is kept. */
static void
note_oldest(struct reader *r)
{
	if (r->req.seq > 1) {
		note_gap(r, 0, r->req.seq, r->oldest_ms);
	} else if (r->extent.complete_seq == 0) {
		r->extent.complete_seq     = r->req.seq;
		r->extent.complete_time_ms = r->oldest_ms;
	}
}

/* Returns false if the page must be read again, from the start of a history that replaced ours. */
static bool
check_history(struct reader *r, const Admin__EventsReadResp *m)
{
	bool same_system = m->lineage == r->cursor.system_id;

	if (same_system && !m->diverged)
		return true;
	r->more = !m->stale; /* only the leader knows which history counts */
	if (m->stale)
		return false;
	r->result.reset = true;
	r->replay_ms    = same_system ? r->cursor.time_ms : 0;
	r->cursor       = (struct cursor){.system_id = m->lineage};
	return false;
}

static void
take_page(struct reader *r, const Admin__EventsReadResp *m)
{
	bool forward = r->req.forward;

	r->result.stale   = r->result.stale || m->stale;
	r->result.stalled = m->leader_cannot_store;
	r->result.replica = ctl_arena_text(r->arena, m->replica);
	if (forward && !check_history(r, m))
		return;
	r->cursor.system_id = m->lineage;
	r->more             = m->more && m->n_events > 0;
	if (m->complete_seq != 0) {
		r->extent.complete_seq     = m->complete_seq;
		r->extent.complete_time_ms = m->complete_time_ms;
	}
	for (size_t i = 0; i < m->n_events && !is_full(r); i++) {
		const Admin__Event *e = m->events[i];

		if (forward ? e->seq <= r->cursor.seq : r->req.seq != 0 && e->seq >= r->req.seq) {
			r->error = -EPROTO;
			return;
		}
		check_for_gap(r, e);
		if (forward && !r->result.reset)
			r->result.missed += e->seq - r->cursor.seq - 1;
		if (forward || r->req.seq == 0)
			r->cursor = (struct cursor){m->lineage, e->seq, e->uid, e->time_ms};
		r->req.seq = e->seq;
		if (e->time_ms > r->replay_ms && ctl_event_filter_match(&r->filter, e))
			add_event(r, e);
	}
	if (!forward && !r->more && !is_full(r))
		note_oldest(r);
}

static void
on_page(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct reader *r = arg;

	r->answered = true;
	if (status->code == RPC_OK)
		take_page(r, (const Admin__EventsReadResp *)resp);
	else if (rpc_status_copy(&r->status, status) < 0)
		r->error = -ENOMEM;
}

/* Sets r->error or r->status on failure. */
static void
request_page(struct reader *r, uint64_t limit_ms)
{
	struct ctl_ms_opts opts = {
	    .service  = &admin__event_svc__descriptor,
	    .method   = "EventsRead",
	    .req      = &r->req.base,
	    .try_ms   = TRY_MS,
	    .total_ms = r->c->timeout_ms > 0 ? MIN(limit_ms, r->c->timeout_ms) : limit_ms,
	    .cb       = on_page,
	    .arg      = r,
	};

	rpc_status_fini(&r->status);
	r->status   = (struct rpc_status)RPC_STATUS_INIT;
	r->answered = false;
	r->more     = false;
	(void)loop_run_once(r->c->loop, false); /* updates the clock */
	r->error = ctl_ms_call(r->c->client, &opts, NULL);
	if (r->error == 0)
		ctl_wait(r->c, &r->answered);
}

static int
read_page(struct reader *r, struct daosctl_error *e)
{
	if (r->req.forward) {
		r->req.seq = r->cursor.seq;
		r->req.uid = r->cursor.uid;
	}
	request_page(r, r->req.any_replica ? REPLICA_MS : LEADER_MS);
	if (r->status.code != RPC_OK && !r->req.any_replica) {
		r->req.any_replica = true;
		ctl_client_prefer(r->c->client, NULL);
		request_page(r, REPLICA_MS);
	}
	if (r->error < 0)
		return ctl_error_set(e, r->error, "unable to read the event history: %s",
				     strerror(-r->error));
	if (r->status.code == RPC_UNIMPLEMENTED)
		return ctl_error_set(e, -EOPNOTSUPP,
				     "the servers keep no event history: they run upstream's DAOS "
				     "or an older release; " CTL_FIX_UNSUPPORTED ". " MARK_OR
				     "Until then, read their system logs");
	if (r->status.code == RPC_OK)
		return 0;
	ctl_error_from_ms(e, &r->status, &(struct ctl_sync_opts){0});
	return -EREMOTEIO;
}

/* Events about ranks have no host name. Without an answer they match by their address only. */
static void
learn_host_ranks(struct reader *r)
{
	struct daosctl_system_query_req  req     = {.filter.hosts = r->filter.req->hosts};
	uint64_t                         timeout = r->c->timeout_ms;
	struct daosctl_system_query_resp resp;
	int                              err;

	r->c->timeout_ms = timeout > 0 ? MIN(timeout, QUERY_MS) : QUERY_MS;
	/* The events have the names that servers report, so the hosts need not be asked. */
	err = ctl_has_unresolved_host(req.filter.hosts)
		  ? ctl_system_query_once(r->c, &req, &resp, NULL)
		  : daosctl_system_query(r->c, &req, &resp, NULL);
	if (err == 0) {
		for (size_t i = 0; i < resp.n_members; i++)
			(void)rank_set_add(&r->filter.host_ranks, resp.members[i].rank);
		if (r->absent_hosts != NULL && !str_empty(resp.absent_hosts))
			strbuf_add(r->absent_hosts, resp.absent_hosts);
		daosctl_system_query_resp_fini(&resp);
	}
	r->c->timeout_ms = timeout;
}

static int
read_pages(struct reader *r, struct daosctl_error *e)
{
	static const bool never;
	uint64_t          until_ms;

	if (r->filter.hosts.n > 0)
		learn_host_ranks(r);
	(void)loop_run_once(r->c->loop, false);
	until_ms = loop_now_ms(r->c->loop) + (r->req.forward ? r->filter.req->wait_ms : 0);
	for (;;) {
		int      err = read_page(r, e);
		uint64_t now = loop_now_ms(r->c->loop);

		if (err < 0 || is_full(r))
			return err;
		if (r->more)
			continue;
		if (r->found.n > 0 || r->result.missed > 0 || r->result.reset || r->result.stale ||
		    now >= until_ms)
			return 0;
		(void)ctl_run_for(r->c, MIN(POLL_MS, until_ms - now), &never);
	}
}

static int
finish(struct reader *r, struct daosctl_events *ret, struct daosctl_error *e)
{
	size_t         n = r->found.n;
	struct answer *answer =
	    ctl_arena_alloc(r->arena, 1, sizeof(*answer) + n * sizeof(struct found));
	struct daosctl_event *v;

	if (ctl_arena_error(r->arena) < 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	answer->extent = r->extent;
	v              = answer->events;
	for (size_t i = 0; i < n; i++) {
		const struct found *found = &r->found.v[r->req.forward ? i : n - 1 - i];

		v[i]                                        = found->event;
		((struct daosctl_event_author *)(v + n))[i] = found->author;
	}
	*ret        = r->result;
	ret->v      = v;
	ret->n      = n;
	ret->memory = TAKE_PTR(r->arena);
	(void)snprintf(ret->cursor, sizeof(ret->cursor),
		       "%" PRIx64 "-%" PRIx64 "-%" PRIx64 "-%" PRIx64, r->cursor.system_id,
		       r->cursor.seq, r->cursor.uid, r->cursor.time_ms);
	return 0;
}

int
ctl_system_events(struct daosctl *c, const struct daosctl_events_req *req,
		  struct daosctl_events *ret, struct strbuf *absent_hosts, struct daosctl_error *e)
{
	struct reader r = {
	    .c = c, .absent_hosts = absent_hosts, .req = ADMIN__EVENTS_READ_REQ__INIT};
	int err = ctl_event_filter_init(&r.filter, req, e);

	r.req.forward = !str_empty(req->after);
	if (err == 0 && r.req.forward)
		err = parse_cursor(req->after, &r.cursor, e);
	if (err == 0 && ctl_arena_new(&r.arena) < 0)
		err = ctl_error_set(e, -ENOMEM, "out of memory");
	if (err == 0)
		err = daosctl_load_hosts(c, e) ?: read_pages(&r, e) ?: finish(&r, ret, e);
	/* The next request should look for the leader again. */
	if (r.req.any_replica)
		ctl_client_prefer(c->client, NULL);
	rpc_status_fini(&r.status);
	vec_fini(&r.found);
	(void)ctl_arena_free(r.arena);
	ctl_event_filter_fini(&r.filter);
	return err;
}

int
daosctl_system_events(struct daosctl *c, const struct daosctl_events_req *req,
		      struct daosctl_events *ret, struct daosctl_error *e)
{
	return ctl_system_events(c, req, ret, NULL, e);
}

struct daosctl_event_author
daosctl_events_author(const struct daosctl_events *events, size_t index)
{
	if (index >= events->n)
		return (struct daosctl_event_author){"", ""};
	return ((const struct daosctl_event_author *)(events->v + events->n))[index];
}

struct daosctl_events_extent
daosctl_events_get_extent(const struct daosctl_events *events)
{
	struct daosctl_events_extent extent = {0};

	if (events->memory != NULL)
		memcpy(&extent, (const char *)events->v - offsetof(struct answer, events),
		       sizeof(extent));
	return extent;
}

void
daosctl_events_fini(struct daosctl_events *events)
{
	if (events == NULL)
		return;
	(void)ctl_arena_free(events->memory);
	*events = (struct daosctl_events){0};
}
