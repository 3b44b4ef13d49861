/* One timer starts a rollout, its later passes and its paced batches. At most one batch runs. */
#include "transport/rollout.h"

#include <stdio.h>

#include "common/log.h"
#include "common/vec.h"
#include "loop/loop.h"

#define REPEAT_MIN_MS  1000ULL
#define REPEAT_DOUBLES 16U

struct hosts {
	VEC(struct ctl_rollout_host) list; /* sorted */
};

enum next { NEXT_BATCH, NEXT_PASS, NEXT_ROLLOUT };

struct ctl_rollout {
	struct ctl_rollout_opts opts;
	struct hosts            hosts;
	struct hosts            listed; /* during list_hosts */
	unsigned                passes;
	struct loop_timer      *timer;
	enum next               next;
	uint64_t                due_ms; /* of NEXT_ROLLOUT */
	struct ctl_fanout      *batch;
	VEC(size_t) asked; /* the batch, as indexes of hosts */
};

static void send_batch(struct ctl_rollout *r);

/* ---- hosts ---- */

void
ctl_rollout_add(struct ctl_rollout *r, const char *address)
{
	struct ctl_rollout_host host = {.state = CTL_ROLLOUT_PENDING};

	(void)snprintf(host.address, sizeof(host.address), "%s", address);
	if (vec_push(&r->listed.list, host) < 0)
		log_error("%s is left out of a rollout: out of memory", address);
}

static int
compare_hosts(const void *left, const void *right)
{
	const struct ctl_rollout_host *a = left;
	const struct ctl_rollout_host *b = right;

	return strcmp(a->address, b->address);
}

static bool
contains(const struct hosts *hosts, const struct ctl_rollout_host *host)
{
	return hosts->list.n > 0 &&
	       bsearch(host, hosts->list.v, hosts->list.n, sizeof(*host), compare_hosts) != NULL;
}

static void
plan_pass(struct ctl_rollout *r)
{
	struct hosts *listed = &r->listed;
	struct hosts *from   = r->passes == 0 ? listed : &r->hosts;
	size_t        n      = 0;

	r->opts.list_hosts(r->passes == 0, r->opts.arg);
	if (listed->list.n > 0)
		qsort(listed->list.v, listed->list.n, sizeof(*listed->list.v), compare_hosts);
	vec_foreach (&from->list, host) {
		if (r->passes == 0 ? n > 0 && compare_hosts(host, &from->list.v[n - 1]) == 0
				   : !contains(listed, host))
			continue;
		if (host->state == CTL_ROLLOUT_FAILED)
			host->state = CTL_ROLLOUT_PENDING;
		host->step        = 0;
		from->list.v[n++] = *host;
	}
	from->list.n = n;
	if (from == listed) {
		struct hosts old = r->hosts;

		r->hosts = *listed;
		*listed  = old;
	}
	vec_fini(&listed->list);
}

size_t
ctl_rollout_count(const struct ctl_rollout *r, enum ctl_rollout_state state)
{
	size_t n = 0;

	vec_foreach (&r->hosts.list, host)
		n += host->state == state;
	return n;
}

const struct ctl_rollout_host *
ctl_rollout_host(const struct ctl_rollout *r, size_t idx)
{
	return idx < r->hosts.list.n ? &r->hosts.list.v[idx] : NULL;
}

/* ---- batches ---- */

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct ctl_rollout *r = arg;

	r->opts.on_result(&r->hosts.list.v[r->asked.v[index]], status, resp, r->opts.arg);
}

static void
on_batch_done(void *arg)
{
	struct ctl_rollout *r = arg;

	r->batch = NULL;
	if (r->next == NEXT_ROLLOUT)
		return;
	if (r->opts.pause_ms > 0 && ctl_rollout_count(r, CTL_ROLLOUT_PENDING) > 0)
		loop_timer_start(r->timer, r->opts.pause_ms, 0);
	else
		send_batch(r);
}

/* The chosen hosts count as failed until they answer. */
static int
start_batch(struct ctl_rollout *r, unsigned step, size_t max, struct ctl_fanout_opts batch)
{
	const char *addresses[CTL_ROLLOUT_BATCH_MAX];
	size_t      n = r->hosts.list.n;

	r->asked.n = 0;
	for (size_t k = 0; k < n && r->asked.n < MIN(max, ARRAY_SIZE(addresses)); k++) {
		size_t                   i    = (r->opts.offset + k) % n;
		struct ctl_rollout_host *host = &r->hosts.list.v[i];

		if (host->state != CTL_ROLLOUT_PENDING || host->step != step)
			continue;
		host->state = CTL_ROLLOUT_FAILED;
		if (vec_push(&r->asked, i) == 0)
			addresses[r->asked.n - 1] = host->address;
	}
	if (r->asked.n == 0)
		return -ENOMEM;
	batch.hosts     = addresses;
	batch.n_hosts   = r->asked.n;
	batch.on_result = on_result;
	batch.on_done   = on_batch_done;
	batch.arg       = r;
	return ctl_fanout_start(r->opts.client, &batch, &r->batch, NULL);
}

static bool
find_step(const struct ctl_rollout *r, unsigned *ret)
{
	bool found = false;

	*ret = 0;
	vec_foreach (&r->hosts.list, host) {
		if (host->state == CTL_ROLLOUT_PENDING) {
			*ret  = MAX(*ret, host->step);
			found = true;
		}
	}
	return found;
}

static void
end_pass(struct ctl_rollout *r)
{
	uint64_t pause_ms = REPEAT_MIN_MS << MIN(r->passes, REPEAT_DOUBLES);
	bool     repeats  = r->opts.on_pass_end(++r->passes, r->opts.arg);

	if (!repeats || r->next == NEXT_ROLLOUT || ctl_rollout_count(r, CTL_ROLLOUT_FAILED) == 0)
		return;
	r->next = NEXT_PASS;
	loop_timer_start(r->timer, MIN(pause_ms, r->opts.repeat_max_ms), 0);
}

static void
send_batch(struct ctl_rollout *r)
{
	for (unsigned step; find_step(r, &step);) {
		struct ctl_fanout_opts batch = {0};
		size_t                 max   = r->opts.prepare(step, &batch, r->opts.arg);

		if (max == 0)
			break;
		if (start_batch(r, step, max, batch) == 0)
			return;
	}
	end_pass(r);
}

/* ---- rollouts ---- */

static void
on_timer(struct loop_timer *timer, void *arg)
{
	struct ctl_rollout *r    = arg;
	enum next           next = r->next;

	r->batch = ctl_fanout_cancel(r->batch);
	r->next  = NEXT_BATCH;
	if (next == NEXT_ROLLOUT)
		r->passes = 0;
	if (next != NEXT_BATCH)
		plan_pass(r);
	send_batch(r);
}

void
ctl_rollout_start(struct ctl_rollout *r, uint64_t delay_ms)
{
	uint64_t due_ms = loop_now_ms(r->opts.loop) + delay_ms;

	if (r->next == NEXT_ROLLOUT && r->due_ms <= due_ms)
		return;
	r->next   = NEXT_ROLLOUT;
	r->due_ms = due_ms;
	loop_timer_start(r->timer, delay_ms, 0);
}

void
ctl_rollout_stop(struct ctl_rollout *r)
{
	if (r == NULL)
		return;
	r->batch = ctl_fanout_cancel(r->batch);
	r->next  = NEXT_BATCH;
	loop_timer_stop(r->timer);
	vec_fini(&r->hosts.list);
	vec_fini(&r->asked);
}

int
ctl_rollout_new(const struct ctl_rollout_opts *opts, struct ctl_rollout **ret)
{
	struct ctl_rollout *r = calloc(1, sizeof(*r));

	if (r == NULL || loop_timer_new(opts->loop, on_timer, r, &r->timer) < 0) {
		free(r);
		return -ENOMEM;
	}
	r->opts = *opts;
	*ret    = r;
	return 0;
}

struct ctl_rollout *
ctl_rollout_free(struct ctl_rollout *r)
{
	if (r == NULL)
		return NULL;
	ctl_rollout_stop(r);
	(void)loop_timer_free(r->timer); /* always NULL */
	free(r);
	return NULL;
}
