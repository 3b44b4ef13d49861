/* One timer starts a round, its later passes and its paced batches. At most one batch runs. */
#include "control/round.h"

#include <stdio.h>

#include "common/log.h"
#include "common/vec.h"
#include "loop/loop.h"

#define REPEAT_MIN_MS  1000ULL
#define REPEAT_DOUBLES 16U

struct hosts {
	VEC(struct ctl_round_host) list; /* sorted */
};

enum next { NEXT_BATCH, NEXT_PASS, NEXT_ROUND };

struct ctl_round {
	struct ctl_round_opts opts;
	struct hosts          hosts;
	struct hosts          listed; /* during list_hosts */
	unsigned              passes;
	struct loop_timer    *timer;
	enum next             next;
	uint64_t              due_ms; /* of NEXT_ROUND */
	struct ctl_fanout    *batch;
	VEC(size_t) asked; /* the batch, as indexes of hosts */
};

static void send_batch(struct ctl_round *r);

/* ---- hosts ---- */

void
ctl_round_add(struct ctl_round *r, const char *address)
{
	struct ctl_round_host host = {.state = CTL_ROUND_PENDING};

	(void)snprintf(host.address, sizeof(host.address), "%s", address);
	if (vec_push(&r->listed.list, host) < 0)
		log_error("%s is left out of a round: out of memory", address);
}

static int
compare_hosts(const void *left, const void *right)
{
	const struct ctl_round_host *a = left;
	const struct ctl_round_host *b = right;

	return strcmp(a->address, b->address);
}

static bool
contains(const struct hosts *hosts, const struct ctl_round_host *host)
{
	return hosts->list.n > 0 &&
	       bsearch(host, hosts->list.v, hosts->list.n, sizeof(*host), compare_hosts) != NULL;
}

static void
plan_pass(struct ctl_round *r)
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
		if (host->state == CTL_ROUND_FAILED)
			host->state = CTL_ROUND_PENDING;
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
ctl_round_count(const struct ctl_round *r, enum ctl_round_state state)
{
	size_t n = 0;

	vec_foreach (&r->hosts.list, host)
		n += host->state == state;
	return n;
}

const struct ctl_round_host *
ctl_round_host(const struct ctl_round *r, size_t idx)
{
	return idx < r->hosts.list.n ? &r->hosts.list.v[idx] : NULL;
}

/* ---- batches ---- */

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct ctl_round *r = arg;

	r->opts.on_result(&r->hosts.list.v[r->asked.v[index]], status, resp, r->opts.arg);
}

static void
on_batch_done(void *arg)
{
	struct ctl_round *r = arg;

	r->batch = NULL;
	if (r->next == NEXT_ROUND)
		return;
	if (r->opts.pause_ms > 0 && ctl_round_count(r, CTL_ROUND_PENDING) > 0)
		loop_timer_start(r->timer, r->opts.pause_ms, 0);
	else
		send_batch(r);
}

/* The chosen hosts count as failed until they answer. */
static int
start_batch(struct ctl_round *r, unsigned step, size_t max, struct ctl_fanout_opts batch)
{
	const char *addresses[CTL_ROUND_BATCH_MAX];
	size_t      n = r->hosts.list.n;

	r->asked.n = 0;
	for (size_t k = 0; k < n && r->asked.n < MIN(max, ARRAY_SIZE(addresses)); k++) {
		size_t                 i    = (r->opts.offset + k) % n;
		struct ctl_round_host *host = &r->hosts.list.v[i];

		if (host->state != CTL_ROUND_PENDING || host->step != step)
			continue;
		host->state = CTL_ROUND_FAILED;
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
find_step(const struct ctl_round *r, unsigned *ret)
{
	bool found = false;

	*ret = 0;
	vec_foreach (&r->hosts.list, host) {
		if (host->state == CTL_ROUND_PENDING) {
			*ret  = MAX(*ret, host->step);
			found = true;
		}
	}
	return found;
}

static void
end_pass(struct ctl_round *r)
{
	uint64_t pause_ms = REPEAT_MIN_MS << MIN(r->passes, REPEAT_DOUBLES);
	bool     repeats  = r->opts.on_pass_end(++r->passes, r->opts.arg);

	if (!repeats || r->next == NEXT_ROUND || ctl_round_count(r, CTL_ROUND_FAILED) == 0)
		return;
	r->next = NEXT_PASS;
	loop_timer_start(r->timer, MIN(pause_ms, r->opts.repeat_max_ms), 0);
}

static void
send_batch(struct ctl_round *r)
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

/* ---- rounds ---- */

static void
on_timer(struct loop_timer *timer, void *arg)
{
	struct ctl_round *r    = arg;
	enum next         next = r->next;

	r->batch = ctl_fanout_cancel(r->batch);
	r->next  = NEXT_BATCH;
	if (next == NEXT_ROUND)
		r->passes = 0;
	if (next != NEXT_BATCH)
		plan_pass(r);
	send_batch(r);
}

void
ctl_round_start(struct ctl_round *r, uint64_t delay_ms)
{
	uint64_t due_ms = loop_now_ms(r->opts.loop) + delay_ms;

	if (r->next == NEXT_ROUND && r->due_ms <= due_ms)
		return;
	r->next   = NEXT_ROUND;
	r->due_ms = due_ms;
	loop_timer_start(r->timer, delay_ms, 0);
}

void
ctl_round_stop(struct ctl_round *r)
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
ctl_round_new(const struct ctl_round_opts *opts, struct ctl_round **ret)
{
	struct ctl_round *r = calloc(1, sizeof(*r));

	if (r == NULL || loop_timer_new(opts->loop, on_timer, r, &r->timer) < 0) {
		free(r);
		return -ENOMEM;
	}
	r->opts = *opts;
	*ret    = r;
	return 0;
}

struct ctl_round *
ctl_round_free(struct ctl_round *r)
{
	if (r == NULL)
		return NULL;
	ctl_round_stop(r);
	(void)loop_timer_free(r->timer); /* always NULL */
	free(r);
	return NULL;
}
