/*
 * One call to many hosts: a window of targets is in work at any time, each on the channel it came with or on a
 * connection of its own that is closed when its answer is there. Results are handed on as they come.
 *
 * Without a method, each target gets rpc_channel_check() instead of a call.
 *
 * The window grows on a timer, whether or not hosts answer, until it covers all targets or the free file
 * descriptors. It grows slowly while TLS handshakes wait for the processor: they would time out otherwise.
 */
#include <assert.h>
#include <dirent.h>
#include <string.h>

#include "client_private.h"
#include "common/open_files.h"
#include "rpc/fanout_progress.h"
#include "rpc/reuse.h"

#define GROWTH_STEP 64U
#define GROWTH_MS   20
#define SPARE_FILES 8

struct slot {
	struct rpc_fanout  *fo;
	size_t              index;
	bool                active;
	bool                repeated;
	uint64_t            started_ms;
	struct rpc_channel *own; /* NULL when the target came with a channel */
	struct rpc_request *request;
};

struct rpc_fanout {
	struct rpc_io         *io;
	struct rpc_fanout_opts opts;
	struct loop_timer     *growth;
	unsigned               n_open;              /* slots of the window in use so far */
	unsigned               handshakes_deferred; /* the I/O counter at the last growth */
	size_t                 next;   /* target to start next */
	unsigned               n_active;
	unsigned               window;
	bool                   in_callback; /* a cancel from inside of one only marks */
	bool                   cancelled;
	struct rpc_msg         begin;
	bool                   begun;
	struct slot            slots[];
};

static void
slot_close(struct slot *s)
{
	if (!s->active)
		return;
	if (s->request != NULL)
		rpc_request_cancel(s->request);
	s->request = NULL;
	s->own     = rpc_channel_free(s->own);
	s->active  = false;
	s->fo->n_active--;
}

static void
destroy(struct rpc_fanout *fo)
{
	for (unsigned i = 0; i < fo->window; i++)
		slot_close(&fo->slots[i]);
	loop_timer_free(fo->growth);
	free(fo);
}

/* Hands one result on; false when the owner cancelled in it. */
static bool
report(struct rpc_fanout *fo, size_t index, const struct rpc_status *status,
       const ProtobufCMessage *resp)
{
	fo->in_callback = true;
	fo->opts.on_result(index, status, resp, fo->opts.arg);
	fo->in_callback = false;
	return !fo->cancelled;
}

static void answered(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg);

static int
slot_start(struct slot *s, size_t index)
{
	struct rpc_fanout              *fo   = s->fo;
	const struct rpc_fanout_target *t    = &fo->opts.targets[index];
	struct rpc_channel_opts         opts = fo->opts.channel;
	struct rpc_channel             *ch   = t->channel;
	int                             r    = 0;

	opts.host = t->host;
	opts.port = t->port;
	s->index  = index;
	if (ch == NULL) {
		r  = rpc_channel_new(fo->io, &opts, &s->own);
		ch = s->own;
	}
	if (r < 0)
		return r;
	s->active     = true;
	s->repeated   = false;
	s->started_ms = loop_now_ms(fo->io->state);
	fo->n_active++;
	if (fo->opts.method == NULL)
		r = rpc_channel_check(ch, answered, s, &s->request);
	else
		r = rpc_channel_call(ch, fo->opts.service, fo->opts.method, t->req,
				     fo->opts.deadline_ms, answered, s, &s->request);
	if (r < 0)
		slot_close(s);
	return r;
}

/* Starts targets in a free slot until one is under way; false when the owner cancelled. */
static bool
fill_slot(struct slot *s)
{
	struct rpc_fanout *fo = s->fo;

	while (!s->active && fo->next < fo->opts.n_targets) {
		struct rpc_status status = RPC_STATUS_INIT;
		size_t            index  = fo->next++;
		int               r      = slot_start(s, index);
		bool              go_on;

		if (r == 0)
			return true;
		rpc_status_set(&status, RPC_RESOURCE_EXHAUSTED, "unable to start the call: %s",
			       strerror(-r));
		status.local = true;
		go_on        = report(fo, index, &status, NULL);
		rpc_status_fini(&status);
		if (!go_on)
			return false;
	}
	return true;
}

/* The end, when nothing is under way and nothing left to start. */
static void
finish_if_done(struct rpc_fanout *fo)
{
	void (*on_done)(void *arg) = fo->opts.on_done;
	void *arg                  = fo->opts.arg;

	if (fo->n_active > 0 || fo->next < fo->opts.n_targets)
		return;
	destroy(fo);
	on_done(arg);
}

/* A kept connection may have ended unnoticed, as by a reboot, so its loss says nothing about the host. */
static bool
repeat_after_loss(struct slot *s, const struct rpc_status *status)
{
	const struct rpc_fanout_opts   *opts     = &s->fo->opts;
	const struct rpc_fanout_target *t        = &opts->targets[s->index];
	uint64_t                        spent_ms = loop_now_ms(s->fo->io->state) - s->started_ms;

	if (!opts->idempotent || s->repeated || !status->local || status->code != RPC_UNAVAILABLE)
		return false;
	if (!rpc_request_reused_connection(s->request))
		return false;
	if (opts->deadline_ms != 0 && spent_ms >= opts->deadline_ms)
		return false;
	s->repeated = true;
	return rpc_channel_call(t->channel, opts->service, opts->method, t->req,
				opts->deadline_ms != 0 ? opts->deadline_ms - spent_ms : 0, answered,
				s, &s->request) == 0;
}

static void
answered(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct slot       *s  = arg;
	struct rpc_fanout *fo = s->fo;
	bool               go_on;

	if (repeat_after_loss(s, status))
		return;
	s->request = NULL; /* gone by now */
	go_on      = report(fo, s->index, status, resp);
	slot_close(s);
	if (!go_on || !fill_slot(s)) {
		destroy(fo);
		return;
	}
	finish_if_done(fo);
}

static void
grow(struct loop_timer *t, void *arg)
{
	struct rpc_fanout *fo       = arg;
	unsigned           deferred = atomic_load(&fo->io->handshakes_deferred);
	bool               busy     = fo->n_open > 0 && deferred != fo->handshakes_deferred;
	unsigned           end      = MIN(fo->window, fo->n_open + (busy ? 1 : GROWTH_STEP));

	fo->handshakes_deferred = deferred;
	while (fo->n_open < end)
		if (!fill_slot(&fo->slots[fo->n_open++])) {
			destroy(fo);
			return;
		}
	if (fo->n_open < fo->window && fo->next < fo->opts.n_targets)
		loop_timer_start(t, GROWTH_MS, 0);
	finish_if_done(fo);
}

static void
begin(struct rpc_msg *m)
{
	struct rpc_fanout *fo = container_of(m, struct rpc_fanout, begin);

	fo->begun = true;
	if (fo->cancelled) {
		destroy(fo);
		return;
	}
	grow(fo->growth, fo);
}

static uint64_t
count_free_files(void)
{
	uint64_t limit = open_files_limit();
	uint64_t used  = SPARE_FILES;
	DIR     *dir   = opendir("/proc/self/fd");

	if (dir == NULL)
		return errno == EMFILE ? 0 : limit / 2;
	for (const struct dirent *d; (d = readdir(dir)) != NULL;)
		used += d->d_name[0] != '.';
	(void)closedir(dir); /* only read */
	return limit > used ? limit - used : 0;
}

static unsigned
default_window(const struct rpc_io *io, const struct rpc_fanout_opts *opts)
{
	uint64_t files;

	if (opts->n_targets <= SPARE_FILES)
		return SPARE_FILES;
	files = count_free_files();
	if (io->n_threads > 0) /* a server also needs descriptors for its clients and its database */
		files /= 2;
	return (unsigned)MIN(MAX(files, 1), opts->n_targets);
}

int
rpc_fanout_start(struct rpc_io *io, const struct rpc_fanout_opts *opts, struct rpc_fanout **ret)
{
	unsigned           window = opts->window != 0 ? opts->window : default_window(io, opts);
	struct rpc_fanout *fo;

	if (opts->method != NULL &&
	    protobuf_c_service_descriptor_get_method_by_name(opts->service, opts->method) == NULL)
		return -EINVAL;
	window = (unsigned)MIN((size_t)window, MAX(opts->n_targets, (size_t)1));
	fo     = calloc(1, sizeof(*fo) + window * sizeof(fo->slots[0]));
	if (fo == NULL)
		return -ENOMEM;
	if (loop_timer_new(io->state, grow, fo, &fo->growth) < 0) {
		free(fo);
		return -ENOMEM;
	}
	fo->io     = io;
	fo->opts   = *opts;
	fo->window = window;
	for (unsigned i = 0; i < window; i++)
		fo->slots[i].fo = fo;
	rpc_state_post(io, &fo->begin, begin);
	*ret = fo;
	return 0;
}

void
rpc_fanout_each_silent(const struct rpc_fanout *fo, uint64_t min_ms,
		       void (*fn)(const struct rpc_fanout_target *t, void *arg), void *arg)
{
	uint64_t now = loop_now_ms(fo->io->state);

	for (const struct slot *s = fo->slots; s < fo->slots + fo->n_open; s++)
		if (s->request != NULL && now >= s->started_ms + min_ms &&
		    !atomic_load(&s->request->ch->heard))
			fn(&fo->opts.targets[s->index], arg);
}

struct rpc_fanout *
rpc_fanout_cancel(struct rpc_fanout *fo)
{
	if (fo == NULL)
		return NULL;
	fo->cancelled = true;
	if (fo->begun && !fo->in_callback)
		destroy(fo);
	return NULL;
}
