/* Keeps a packed request, and sends it again when the server closes without an answer. */
#include "engine/server_query.h"

#include <assert.h>

#define PAUSE_MS 100

struct query {
	struct loop          *loop;
	struct loop_timer    *pause;
	struct drpc_call_opts opts;
	uint64_t              end_ms;
	drpc_reply_cb         cb;
	void                 *arg;
	uint8_t               body[];
};

static void
query_free(struct query *q)
{
	loop_timer_free(q->pause);
	free(q);
}

static void
on_answer(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	struct query *q       = arg;
	uint64_t      next_ms = loop_now_ms(q->loop) + PAUSE_MS;

	if (err == -ECONNRESET && next_ms < q->end_ms) {
		q->opts.timeout_ms = q->end_ms - next_ms;
		loop_timer_start(q->pause, PAUSE_MS, 0);
		return;
	}
	q->cb(err, status, body, len, q->arg);
	query_free(q);
}

static void
repeat(struct loop_timer *timer, void *arg)
{
	struct query *q = arg;
	int           r = drpc_call_start(q->loop, &q->opts, on_answer, q, NULL);

	if (r < 0)
		on_answer(r, DRPC__STATUS__FAILURE, NULL, 0, q);
}

int
eng_query_server(struct loop *loop, const struct drpc_call_opts *opts, drpc_reply_cb cb, void *arg)
{
	struct query *q = malloc(sizeof(*q) + protobuf_c_message_get_packed_size(opts->body));
	int           r;

	assert(opts->timeout_ms > 0);
	if (q == NULL)
		return -ENOMEM;
	*q = (struct query){.loop = loop, .opts = *opts, .cb = cb, .arg = arg};

	q->end_ms           = loop_now_ms(loop) + opts->timeout_ms;
	q->opts.body        = NULL;
	q->opts.packed.data = q->body;
	q->opts.packed.len  = protobuf_c_message_pack(opts->body, q->body);

	r = loop_timer_new(loop, repeat, q, &q->pause);
	if (r == 0)
		r = drpc_call_start(loop, &q->opts, on_answer, q, NULL);
	if (r < 0)
		query_free(q);
	return r;
}
