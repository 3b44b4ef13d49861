/*
 * A running replica: libraft on the loop, and what it does not do by itself.
 *
 * libraft tells nobody of a change of leadership, so a prepare handle looks at its state in every
 * round, before the loop goes to sleep. A new leader first writes a barrier; only when that is
 * applied is leadership announced. An error of the state machine must not reach libraft, which has
 * assertions there: the replica turns deaf instead. In the next round it tells its owner, leaves the
 * group, which would wait for a leader that does nothing but send heartbeats, and waits to be closed.
 * So it does when its device refuses a write.
 */
#include "replica/replica.h"

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "common/foreign_phrases.h"
#include "common/log.h"
#include "common/str.h"

#include "replica/divergence.h"
#include "replica/host.h"
#include "replica/leftovers.h"
#include "replica/node_private.h"
#include "replica/progress.h"

#define DEFAULT_ELECTION_MS  1000
#define DEFAULT_HEARTBEAT_MS 100
#define DEFAULT_THRESHOLD    1024
#define DEFAULT_TRAILING     1024
#define DISK_RETRY_MS        1000 /* long enough to notice a failed write before it is repeated */

uint64_t
rep_clock_ms(void)
{
	return uv_hrtime() / 1000000;
}

/* ---- requests ---- */

struct rep_request *
rep_request_new(struct rep_node *n, rep_apply_cb cb, void *arg)
{
	struct rep_request *q = calloc(1, sizeof(*q));

	if (q == NULL)
		return NULL;
	if (n->opts.host != NULL)
		rep_seat_touch(n->rio.io.impl);
	q->n        = n;
	q->cb       = cb;
	q->arg      = arg;
	q->begun_ms = rep_clock_ms();
	q->next     = n->requests;
	q->link     = &n->requests;
	if (q->next != NULL)
		q->next->link = &q->next;
	n->requests = q;
	return q;
}

void
rep_request_free(struct rep_request *q)
{
	*q->link = q->next;
	if (q->next != NULL)
		q->next->link = q->link;
	raft_free(q->command.base);
	free(q);
}

void
rep_request_finish(struct rep_request *q, int err, void *result)
{
	rep_apply_cb cb  = q->cb;
	void        *arg = q->arg;

	rep_request_free(q);
	if (cb != NULL)
		cb(err, result, arg);
}

int
rep_errno(const struct rep_node *n, int status)
{
	if (n->failed)
		return -ECANCELED;
	switch (status) {
	case 0:
		return 0;
	case RAFT_NOTLEADER:
		return -EAGAIN;
	case RAFT_NOSPACE:
		return -ENOSPC;
	case RAFT_NOMEM:
		return -ENOMEM;
	case RAFT_TOOBIG:
	case RAFT_INVALID:
		return -E2BIG;
	case RAFT_CANTCHANGE:
		return -EBUSY;
	case RAFT_NOCONNECTION:
		return -EHOSTUNREACH;
	default:
		return -ECANCELED;
	}
}

unsigned
rep_election_ms(const struct rep_node *n)
{
	return n->opts.election_ms != 0 ? n->opts.election_ms : DEFAULT_ELECTION_MS;
}

static unsigned
heartbeat_ms(const struct rep_node *n)
{
	return n->opts.heartbeat_ms != 0 ? n->opts.heartbeat_ms : DEFAULT_HEARTBEAT_MS;
}

static void
fail(struct rep_node *n, const struct fault *f)
{
	if (n->failed)
		return;
	rep_node_info(n, &n->last_info);
	n->failed = true;
	n->fault  = *f;
	if (n->opts.host == NULL)
		rep_advise(&n->fault, n->dir);
	log_debug("the replica in %s stops: %s", n->dir, f->description);
}

/*
 * libraft repeats a write to its log that failed, but with the wrong timer: the process would end by that. It says
 * so nowhere but in the text of its last error.
 */
static bool
device_refused(const struct rep_node *n)
{
	const char *last = n->rio.io.errmsg;

	return n->rio.refused || str_starts(last, FOREIGN_RAFT_WRITE_FAILED) ||
	       str_starts(last, FOREIGN_RAFT_SHORT_WRITE);
}

static void
fail_device(struct rep_node *n)
{
	struct fault f = FAULT_INIT;

	(void)rep_raft_fault(&f, RAFT_IOERR, n->dir, "writing", n->rio.io.errmsg);
	fail(n, &f);
}

void
rep_node_diverge(struct rep_node *n, uint64_t first, uint64_t last)
{
	struct fault f = FAULT_INIT;

	(void)fault_plain(&f, -EPROTO, "the leader's log differs from entry %" PRIu64 " on", first);
	fail(n, &f);
	n->rio.refused = true;
	n->lost_first  = first;
	n->lost_last   = last;
}

/* ---- the state machine as libraft sees it ---- */

static int
on_apply(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result)
{
	struct rep_node *n     = fsm->data;
	uint64_t         index = raft_last_applied(&n->raft) + 1;
	struct fault     f     = FAULT_INIT;
	const void      *cmd;
	size_t           len;
	int              r;

	*result = NULL;
	if (n->failed)
		return 0;
	rep_divergence_note_commit(n); /* before anybody is told of the command */
	r = rep_command_unpack(buf->base, buf->len, &cmd, &len);
	if (r < 0)
		(void)fault_plain(&f, r, "it is no command");
	else
		r = n->user.apply(n->user.arg, cmd, len, index, result, &f);
	if (r < 0) {
		if (!f.set)
			(void)fault_plain(&f, r, "%s", strerror(-r));
		fault_wrap(&f, "system database in %s, entry %" PRIu64 " cannot be applied", n->dir,
			   index);
		fail(n, &f);
	}
	return 0;
}

static int
on_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
	struct rep_node       *n   = fsm->data;
	_cleanup_(freep) void *buf = NULL;
	struct raft_buffer    *list;
	size_t                 len;
	int                    r;

	if (n->failed)
		return RAFT_CANCELED;
	/* While the group changes libraft would store one before, maybe not even the last. Soon it asks again. */
	if (n->raft.configuration_uncommitted_index != 0)
		return RAFT_BUSY;
	r = n->user.snapshot(n->user.arg, &buf, &len);
	if (r < 0) {
		log_debug("no snapshot of the database in %s: %s", n->dir, strerror(-r));
		return RAFT_NOMEM;
	}
	list = raft_malloc(sizeof(*list));
	if (list == NULL)
		return RAFT_NOMEM;
	list->len  = len;
	list->base = raft_malloc(len);
	if (list->base == NULL) {
		raft_free(list);
		return RAFT_NOMEM;
	}
	memcpy(list->base, buf, len);
	*bufs   = list;
	*n_bufs = 1;
	return 0;
}

static int
on_restore(struct raft_fsm *fsm, struct raft_buffer *buf)
{
	struct rep_node *n = fsm->data;
	struct fault     f = FAULT_INIT;
	int              r = n->failed ? 0 : n->user.restore(n->user.arg, buf->base, buf->len, &f);

	if (r < 0) {
		if (!f.set)
			(void)fault_plain(&f, r, "%s", strerror(-r));
		fault_wrap(&f, "system database in %s, snapshot cannot be loaded", n->dir);
		fail(n, &f);
		if (n->starting)
			return RAFT_CORRUPT; /* libraft keeps the buffer */
	}
	raft_free(buf->base);
	return 0;
}

/* ---- leadership ---- */

static void
on_own_barrier(struct raft_barrier *req, int status)
{
	struct rep_request *q = container_of(req, struct rep_request, raft.barrier);
	struct rep_node    *n = q->n;

	if (status == 0)
		rep_confirm(n, q);
	rep_request_free(q);
	n->electing = false;
	if (status != 0 || n->closing || n->failed || raft_state(&n->raft) != RAFT_LEADER)
		return;
	n->leader_term = raft_current_term(&n->raft);
	/*
	 * From here on a full disk is an error at once; before the first segment is prepared it
	 * would be one wrongly.
	 */
	raft_set_capacity_threshold(&n->raft, REP_RESERVE_MIN_BYTES / KIB);
	n->opts.on_leadership(true, n->opts.arg);
}

static void
start_election_barrier(struct rep_node *n)
{
	struct rep_request *q = rep_request_new(n, NULL, NULL);

	if (q == NULL)
		return; /* tried again in the next round */
	if (raft_barrier(&n->raft, &q->raft.barrier, on_own_barrier) != 0) {
		rep_request_free(q);
		return;
	}
	n->electing = true;
}

static void
lose_leadership(struct rep_node *n)
{
	if (n->leader_term == 0)
		return;
	n->leader_term  = 0;
	n->confirmed_ms = 0;
	n->heard_ms     = rep_clock_ms(); /* what it knows is as old as that */
	/* libraft would refuse the barrier of the next election, or abort. */
	raft_set_capacity_threshold(&n->raft, 0);
	n->opts.on_leadership(false, n->opts.arg);
	rep_release_held(n);
}

static void start_closing(struct rep_node *n);
static void close_step(struct rep_node *n);

/* Only now nothing writes to the directory any more. */
static void
tell_diverged(struct rep_node *n)
{
	uint64_t first = n->lost_first;

	if (first == 0 || !n->raft_closed)
		return;
	n->lost_first = 0;
	n->opts.on_diverged(first, n->lost_last, n->opts.arg);
	if (n->closing)
		close_step(n); /* nothing else would wake the loop */
}

/* What has become of the replica since the last time. */
static void
look(void *arg)
{
	struct rep_node *n = arg;

	if (n->closing) {
		close_step(n);
		return;
	}
	if (n->raft_closing) {
		tell_diverged(n);
		return;
	}
	rep_divergence_note_commit(n);
	if (n->opts.host != NULL)
		rep_seat_finish_requests(&n->raft);
	else if (rep_gate_is_open(n->gate, REP_ACCESS_NONE))
		rep_modes_check(&n->modes, n->gate, n->dir, rep_clock_ms());
	if (n->rio.waits && raft_last_applied(&n->raft) > 0) {
		rep_guard_waits_no_more(n->dir);
		n->rio.waits = false;
	}
	if (!n->failed && device_refused(n))
		fail_device(n);
	if (n->failed) {
		lose_leadership(n);
		if (!n->closing && n->lost_first == 0)
			n->opts.on_fatal(&n->fault, n->opts.arg);
		start_closing(n);
		return;
	}
	if (raft_state(&n->raft) != RAFT_LEADER) {
		lose_leadership(n);
		return;
	}
	if (n->leader_term != 0 && n->leader_term != raft_current_term(&n->raft))
		lose_leadership(n); /* lost and won again within one round */
	if (n->leader_term == 0 && !n->electing && !n->closing)
		start_election_barrier(n);
	rep_release_held(n);
	rep_tell_lost(n);
}

static void
on_round(uv_prepare_t *watch)
{
	look(watch->data);
}

/* ---- opening and closing ---- */

static void
node_free(struct rep_node *n)
{
	(void)rep_gate_free(n->gate);
	rep_unlockp(&n->lock);
	rep_links_release(n->links);
	rep_divergence_free(n->divergence);
	free(n->dir);
	free(n->address);
	free(n);
}

static void
on_watch_closed(uv_handle_t *h)
{
	struct rep_node *n    = h->data;
	loop_fn          done = n->done;
	void            *arg  = n->done_arg;

	node_free(n);
	if (done != NULL)
		done(arg);
}

/* libraft first, unless a failure has closed that, then the rest. */
static void
close_step(struct rep_node *n)
{
	if (!n->raft_closing)
		start_closing(n);
	else if (n->raft_closed && !uv_is_closing((uv_handle_t *)&n->watch))
		uv_close((uv_handle_t *)&n->watch, on_watch_closed);
}

static void
close_io(struct rep_node *n)
{
	if (n->opts.host != NULL)
		rep_seat_free(&n->rio.io);
	else
		raft_uv_close(&n->rio.io);
}

static void
on_raft_closed(struct raft *r)
{
	struct rep_node *n = container_of(r, struct rep_node, raft);

	close_io(n);
	if (n->opts.host == NULL)
		rep_modes_set_gated(n->gate, n->dir);
	n->held = NULL;
	while (n->requests != NULL) /* libraft has answered all it will answer */
		rep_request_finish(n->requests, -ECANCELED, NULL);
	n->raft_closed = true;
	if (n->closing)
		close_step(n);
}

static void
start_closing(struct rep_node *n)
{
	n->raft_closing = true;
	raft_close(&n->raft, on_raft_closed);
}

static int
check_stored(void *arg, bool is_snapshot, const void *data, size_t len, struct fault *f)
{
	const struct rep_fsm *fsm = arg;

	return fsm->check == NULL ? 0 : fsm->check(fsm->arg, is_snapshot, data, len, f);
}

static int
check_dir(struct rep_node *n, struct fault *f)
{
	struct rep_fsm fsm = n->user;
	int            r   = rep_dir_verify_for_loading(n->dir, check_stored, &fsm, f);

	/* An empty directory is that of a replica which waits to be added to its group. */
	n->rio.waits = r == -ENOENT;
	if (r == 0)
		rep_guard_waits_no_more(n->dir);
	return r == -ENOENT ? 0 : r;
}

static int
node_new(struct loop *l, const struct rep_opts *opts, struct rep_node **ret)
{
	struct rep_node *n = calloc(1, sizeof(*n));

	if (n == NULL)
		return -ENOMEM;
	n->l              = l;
	n->lock           = -EBADF;
	n->opened_ms      = rep_clock_ms();
	n->user           = opts->fsm;
	n->opts           = *opts;
	n->dir            = strdup(opts->dir);
	n->address        = strdup(opts->address);
	n->fsm.version    = 1;
	n->fsm.data       = n;
	n->fsm.apply      = on_apply;
	n->fsm.snapshot   = on_snapshot;
	n->fsm.restore    = on_restore;
	n->rio.io.version = 1;
	if (n->dir == NULL || n->address == NULL ||
	    rep_links_new(loop_uv(l), opts->transport, &n->links) < 0) {
		node_free(n);
		return -ENOMEM;
	}
	*ret = n;
	return 0;
}

/* A directory of its own, with libraft's files. */
static int
open_files(struct rep_node *n, struct fault *f)
{
	int r = rep_dir_prepare(n->dir, f), rv;

	if (r == 0)
		r = rep_dir_lock(n->dir, &n->lock, f);
	if (r == 0)
		r = check_dir(n, f);
	if (r == 0)
		r = rep_guard_ensure(n->dir);
	if (r == 0)
		r = rep_gate_new(n->dir, &n->gate);
	if (r < 0)
		return r;
	rv = raft_uv_init(&n->rio.io, loop_uv(n->l), n->dir, rep_links_uv(n->links));
	if (rv != 0)
		return rep_raft_fault(f, rv, n->dir, "opening", n->rio.io.errmsg);
	rep_guard_attach(&n->rio, n->dir);
	rep_leftovers_attach(&n->rio);
	rep_io_errors_attach(&n->rio);
	if (n->opts.on_diverged != NULL && rep_divergence_attach(n) < 0) {
		raft_uv_close(&n->rio.io);
		return -ENOMEM;
	}
	raft_uv_set_auto_recovery(&n->rio.io, false);
	raft_uv_set_segment_size(&n->rio.io, REP_SEGMENT_BYTES);
	raft_uv_set_disk_retry(&n->rio.io, DISK_RETRY_MS);
	raft_uv_set_connect_retry_delay(&n->rio.io, heartbeat_ms(n));
	return 0;
}

static int
open_seat(struct rep_node *n, struct fault *f)
{
	const struct rep_seat_opts o = {
	    .dir = n->dir, .transport = n->opts.transport, .fsm = n->user, .look = look, .arg = n};

	return rep_seat_new(n->opts.host, &o, &n->rio.io, f);
}

/*
 * libraft draws its election timeouts from a sequence that it begins by two clocks. Replicas that began it alike stand for election at
 * the same moments for ever, and none is elected.
 */
static void
seed(struct rep_node *n)
{
	unsigned value;

	if (getrandom(&value, sizeof(value), 0) != (ssize_t)sizeof(value))
		value = (unsigned)(n->opts.id ^ n->opts.id >> 32);
	raft_seed(&n->raft, value);
}

/* libraft up to the point where it owns handles on the loop. On failure nothing of it is left. */
static int
init_raft(struct rep_node *n, struct fault *f)
{
	uv_loop_t *uv = loop_uv(n->l);
	int        rv = n->opts.host != NULL ? open_seat(n, f) : open_files(n, f);

	if (rv < 0)
		return rv;
	rep_messages_attach(&n->rio);
	rep_snapshots_attach(&n->rio);
	rv = raft_init(&n->raft, &n->rio.io, &n->fsm, n->opts.id, n->address);
	if (rv != 0) {
		rv = rep_raft_fault(f, rv, n->dir, "opening", n->rio.io.errmsg);
		close_io(n);
		return rv;
	}
	seed(n);
	raft_set_election_timeout(&n->raft, rep_election_ms(n));
	raft_set_heartbeat_timeout(&n->raft, heartbeat_ms(n));
	raft_set_snapshot_threshold(&n->raft, n->opts.snapshot_threshold != 0
						  ? n->opts.snapshot_threshold
						  : DEFAULT_THRESHOLD);
	raft_set_snapshot_trailing(&n->raft, n->opts.snapshot_trailing != 0
						 ? n->opts.snapshot_trailing
						 : DEFAULT_TRAILING);
	raft_set_pre_vote(&n->raft, true);
	raft_set_capacity_threshold(&n->raft, 0);
	(void)uv_prepare_init(uv, &n->watch); /* cannot fail */
	n->watch.data = n;
	return 0;
}

static int
start_raft(struct rep_node *n, struct fault *f)
{
	int rv;

	n->starting = true;
	rv          = raft_start(&n->raft);
	n->starting = false;
	if (rv == 0 && !n->failed) {
		rep_divergence_start(n);
		if (n->opts.host == NULL) /* a host tells when there is something to look at */
			(void)uv_prepare_start(&n->watch, on_round); /* cannot fail */
		return 0;
	}
	if (n->failed) {
		if (f != NULL)
			*f = n->fault;
		rv = -EPROTO;
	} else {
		rv = rep_raft_fault(f, rv, n->dir, "loading", n->raft.errmsg);
	}
	n->closing = true;
	start_closing(n); /* ends, and frees the node, as the loop runs */
	return rv;
}

int
rep_node_open(struct loop *l, const struct rep_opts *opts, struct rep_node **ret, struct fault *f)
{
	struct rep_node *n = NULL;
	int              r = node_new(l, opts, &n);

	if (r == 0)
		r = init_raft(n, f);
	if (r < 0) {
		if (n != NULL)
			node_free(n);
		return r;
	}
	r = start_raft(n, f);
	/* Log files were read whole; what they took is of no use to anyone for the rest of the run. */
	if (opts->host == NULL)
		(void)malloc_trim(0);
	if (r < 0)
		return r;
	*ret = n;
	return 0;
}

void
rep_node_close(struct rep_node *n, loop_fn done, void *arg)
{
	if (n == NULL) {
		if (done != NULL)
			done(arg);
		return;
	}
	if (n->closing)
		return;
	n->closing     = true;
	n->leader_term = 0;
	n->done        = done;
	n->done_arg    = arg;
	(void)uv_prepare_start(&n->watch, on_round); /* it may have stopped, or need none; cannot fail */
	for (struct rep_request *q = n->requests; q != NULL; q = n->requests) {
		while (q != NULL && q->cb == NULL)
			q = q->next;
		if (q == NULL)
			break;
		rep_apply_cb cb = q->cb;

		q->cb = NULL; /* libraft's own answer goes nowhere */
		cb(-ECANCELED, NULL, q->arg);
	}
}

/* ---- looking at it ---- */

bool
rep_node_is_leader(const struct rep_node *n)
{
	return n->leader_term != 0 && !n->closing && !n->failed;
}

bool
rep_node_is_confirmed(const struct rep_node *n)
{
	size_t voters = 0;

	if (!rep_node_is_leader(n))
		return false;
	for (unsigned i = 0; i < n->raft.configuration.n; i++)
		voters += n->raft.configuration.servers[i].role == RAFT_VOTER;
	return voters == 1 || rep_clock_ms() < n->confirmed_ms;
}

uint64_t
rep_node_age_ms(const struct rep_node *n)
{
	if (rep_node_is_leader(n))
		return 0;
	return n->heard_ms == 0 ? UINT64_MAX : rep_clock_ms() - n->heard_ms;
}

const char *
rep_node_leader(const struct rep_node *n)
{
	const char *address = NULL;
	raft_id     id      = 0;

	if (n->failed || n->closing)
		return "";
	raft_leader((struct raft *)&n->raft, &id,
		    &address); /* reads only; its prototype lacks const */
	return id != 0 && address != NULL ? address : "";
}

void
rep_node_info(const struct rep_node *n, struct rep_info *ret)
{
	struct raft *r = (struct raft *)&n->raft; /* read only; the prototypes lack const */

	if (n->failed) {
		*ret = n->last_info;
		return;
	}
	*ret = (struct rep_info){.term           = raft_current_term(r),
				 .last_index     = raft_last_index(r),
				 .last_applied   = raft_last_applied(r),
				 .snapshot_index = r->trail.snapshot.index,
				 .snapshot_term  = r->trail.snapshot.term};
	for (unsigned i = 0; i < r->configuration.n && ret->n_servers < REP_SERVERS_MAX; i++) {
		const struct raft_server *s = &r->configuration.servers[i];

		ret->servers[ret->n_servers].id    = s->id;
		ret->servers[ret->n_servers].voter = s->role == RAFT_VOTER;
		(void)snprintf(ret->servers[ret->n_servers].address,
			       sizeof(ret->servers[0].address), "%s", s->address);
		ret->n_servers++;
	}
}
