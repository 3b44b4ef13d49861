/*
 * The state on its replica, and the queue of changes.
 *
 * A change that the log does not take (full disk, no quorum) gets an answer within STALL_MS and keeps its turn, so that
 * nothing is decided on a state that may still change.
 */
#include "poolsvc/poolsvc.h"

#include <string.h>
#include <sys/statvfs.h>

#include "common/log.h"

#define STALL_MS    10000
#define MAX_WAITING 4096
/* Few entries are kept: an engine has hundreds of services, each with its log in memory. */
#define SNAPSHOT_AFTER 256
#define ENTRIES_KEPT   64

struct change {
	struct ps_svc *svc;
	const char    *action;
	ps_judge_fn    judge;
	ps_done_cb     cb; /* NULL: answered */
	void          *arg;
	struct change *next;
};

struct ps_svc {
	struct loop       *l;
	struct ps_svc_opts opts;
	char              *dir;
	struct rep_node   *node;
	struct ps_state    state;
	struct loop_timer *stall;
	struct change     *head, **tail;
	struct change     *running;
	bool               leader;
	bool               posted; /* turn() will run */
	bool               closing;
	bool               node_closed;
	loop_fn            done;
	void              *done_arg;
};

static void turn(void *arg);

static int
post_turn(struct ps_svc *s)
{
	int r;

	if (s->posted)
		return 0;
	r = loop_post(s->l, turn, s);
	if (r == 0)
		s->posted = true;
	return r;
}

/* ---- the state machine ---- */

static int
fsm_apply(void *arg, const void *data, size_t len, uint64_t index, void **result, struct fault *f)
{
	struct ps_svc   *s = arg;
	Pooldb__Command *cmd;
	int              r = ps_command_unpack(data, len, &cmd, f);

	(void)index;
	*result = NULL;
	if (r < 0)
		return r;
	r = ps_state_apply(&s->state, cmd, f);
	pooldb__command__free_unpacked(cmd, NULL);
	return r;
}

static int
fsm_snapshot(void *arg, void **ret_buf, size_t *ret_len)
{
	struct ps_svc *s = arg;

	return ps_snapshot_pack(&s->state, ret_buf, ret_len);
}

static int
fsm_restore(void *arg, const void *buf, size_t len, struct fault *f)
{
	struct ps_svc *s = arg;
	struct ps_state new;
	int r = ps_snapshot_unpack(buf, len, &new, f);

	if (r < 0)
		return r;
	ps_state_fini(&s->state);
	s->state = new;
	return 0;
}

static int
fsm_check(void *arg, bool is_snapshot, const void *data, size_t len, struct fault *f)
{
	struct ps_state  s;
	Pooldb__Command *cmd;
	int              r;

	(void)arg;
	if (is_snapshot) {
		r = ps_snapshot_unpack(data, len, &s, f);
		if (r == 0)
			ps_state_fini(&s);
		return r;
	}
	r = ps_command_unpack(data, len, &cmd, f);
	if (r == 0)
		pooldb__command__free_unpacked(cmd, NULL);
	return r;
}

/* ---- the queue ---- */

static void
answer(struct change *c, int32_t status)
{
	ps_done_cb cb = c->cb;

	c->cb = NULL;
	if (cb != NULL)
		cb(status, c->arg);
}

static struct change *
pop(struct ps_svc *s)
{
	struct change *c = s->head;

	if (c == NULL)
		return NULL;
	s->head = c->next;
	if (s->head == NULL)
		s->tail = &s->head;
	return c;
}

static void
fail_waiting(struct ps_svc *s, int32_t status)
{
	struct change *c;

	while ((c = pop(s)) != NULL) {
		answer(c, status);
		free(c);
	}
}

/* What the replica room says, as the asker can use it. */
static int32_t
status_of(const struct ps_svc *s, int err)
{
	switch (err) {
	case -EAGAIN:
	case -ECANCELED:
	case -ESHUTDOWN:
		return s->closing ? -DER_CANCELED : -DER_NOTLEADER;
	case -E2BIG:
		return -DER_OVERFLOW;
	default:
		return der_from_errno(err);
	}
}

static void
on_committed(int err, void *result, void *arg)
{
	struct change *c = arg;
	struct ps_svc *s = c->svc;

	(void)result;
	s->running = NULL;
	loop_timer_stop(s->stall);
	answer(c, status_of(s, err));
	free(c);
	if (!s->closing && s->head != NULL && post_turn(s) < 0)
		fail_waiting(s, -DER_NOMEM);
}

/* 0: it is in the log and on_committed() comes. 1: nothing to store. Else the DAOS status. */
static int32_t
start_change(struct ps_svc *s, struct change *c)
{
	_cleanup_(freep) void *buf = NULL;
	struct ps_edit         e;
	size_t                 len;
	int32_t                status;
	int                    r;

	if (ps_edit_begin(&e, loop_wall_ms(s->l) * 1000000, c->action) < 0)
		return -DER_NOMEM;
	status = c->judge(&s->state, &e, c->arg);
	if (status < 0 || e.cmd->n_ops == 0) {
		ps_edit_end(&e);
		return status < 0 ? status : 1;
	}
	r = ps_command_pack(e.cmd, &buf, &len);
	ps_edit_end(&e);
	if (r == 0)
		r = rep_node_apply(s->node, buf, len, on_committed, c);
	return r < 0 ? status_of(s, r) : 0;
}

static void
run_queue(struct ps_svc *s)
{
	struct change *c;

	while (!s->closing && s->running == NULL && (c = pop(s)) != NULL) {
		int32_t r = start_change(s, c);

		if (r == 0) {
			s->running = c;
			loop_timer_start(s->stall, STALL_MS, STALL_MS);
			return;
		}
		answer(c, MIN(r, 0));
		free(c);
	}
}

int
ps_svc_change(struct ps_svc *s, const char *action, ps_judge_fn judge, ps_done_cb cb, void *arg)
{
	size_t         waiting = 0;
	struct change *c;
	int            r;

	for (const struct change *o = s->head; o != NULL; o = o->next)
		waiting++;
	if (s->closing || !s->leader)
		return -EAGAIN;
	if (waiting >= MAX_WAITING)
		return -EBUSY;
	c = calloc(1, sizeof(*c));
	r = c != NULL ? post_turn(s) : -ENOMEM;
	if (r < 0) {
		free(c);
		return r;
	}
	*c = (struct change){.svc = s, .action = action, .judge = judge, .cb = cb, .arg = arg};
	*s->tail = c;
	s->tail  = &c->next;
	return 0;
}

static void
on_stall(struct loop_timer *t, void *arg)
{
	struct ps_svc *s = arg;
	struct statvfs vfs;
	int32_t        status = -DER_TIMEDOUT;

	(void)t;
	if (statvfs(s->dir, &vfs) == 0 && (uint64_t)vfs.f_bavail * vfs.f_frsize < MIB)
		status = -DER_NOSPACE;
	log_debug("the log of the pool service in %s takes nothing", s->dir);
	if (s->running != NULL)
		answer(s->running, status);
	fail_waiting(s, status);
}

/* ---- life ---- */

static void
finish_closing(struct ps_svc *s)
{
	loop_fn done = s->done;
	void   *arg  = s->done_arg;

	if (!s->node_closed || s->posted)
		return;
	(void)loop_timer_free(s->stall); /* always NULL */
	ps_state_fini(&s->state);
	free(s->dir);
	free(s);
	if (done != NULL)
		done(arg);
}

static void
turn(void *arg)
{
	struct ps_svc *s = arg;

	s->posted = false;
	if (s->closing)
		finish_closing(s);
	else
		run_queue(s);
}

static void
on_leadership(bool is_leader, void *arg)
{
	struct ps_svc *s = arg;

	s->leader = is_leader;
	if (!is_leader)
		fail_waiting(s, -DER_NOTLEADER);
	if (!s->closing)
		s->opts.on_leadership(is_leader, s->opts.arg);
}

static void
on_fatal(const struct fault *f, void *arg)
{
	struct ps_svc *s = arg;

	s->leader = false;
	fail_waiting(s, -DER_NOTLEADER);
	if (!s->closing)
		s->opts.on_fatal(f, s->opts.arg);
}

static void
on_node_closed(void *arg)
{
	struct ps_svc *s = arg;

	s->node_closed = true;
	finish_closing(s);
}

int
ps_svc_found(const char *dir, const char *address, struct fault *f)
{
	return rep_host_found(dir, rep_id(address), address, f);
}

int
ps_svc_open(struct loop *l, const struct ps_svc_opts *opts, struct ps_svc **ret, struct fault *f)
{
	struct ps_svc  *s   = calloc(1, sizeof(*s));
	struct rep_opts rep = {
	    .host               = opts->host,
	    .dir                = opts->dir,
	    .id                 = rep_id(opts->address),
	    .address            = opts->address,
	    .fsm                = {fsm_apply, fsm_snapshot, fsm_restore, fsm_check, s},
	    .transport          = opts->transport,
	    .election_ms        = opts->election_ms,
	    .snapshot_threshold = SNAPSHOT_AFTER,
	    .snapshot_trailing  = ENTRIES_KEPT,
	    .on_leadership      = on_leadership,
	    .on_fatal           = on_fatal,
	    .arg                = s,
	};
	int r;

	if (s == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	s->l    = l;
	s->opts = *opts;
	s->tail = &s->head;
	s->dir  = strdup(opts->dir);
	r       = s->dir != NULL ? loop_timer_new(l, on_stall, s, &s->stall) : -ENOMEM;
	if (r == 0)
		r = rep_node_open(l, &rep, &s->node, f);
	if (r < 0) {
		(void)loop_timer_free(s->stall); /* always NULL */
		ps_state_fini(&s->state);
		free(s->dir);
		free(s);
		return r;
	}
	*ret = s;
	return 0;
}

void
ps_svc_close(struct ps_svc *s, loop_fn done, void *arg)
{
	if (s == NULL) {
		done(arg);
		return;
	}
	s->closing  = true;
	s->leader   = false;
	s->done     = done;
	s->done_arg = arg;
	loop_timer_stop(s->stall);
	fail_waiting(s, -DER_CANCELED);
	rep_node_close(s->node, on_node_closed, s);
}

const struct ps_state *
ps_svc_state(const struct ps_svc *s)
{
	return &s->state;
}

bool
ps_svc_is_leader(const struct ps_svc *s)
{
	return s->leader && s->state.pool.uuid.s[0] != '\0';
}

struct rep_node *
ps_svc_node(struct ps_svc *s)
{
	return s->node;
}
