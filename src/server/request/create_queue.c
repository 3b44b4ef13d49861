/* The order of pool creations, as a pure data structure. pool_create.c starts what it returns. */
#include "server/request/create_queue.h"

#include <errno.h>

#include "common/str.h"

static bool
share_ranks(const struct rank_set *a, const struct rank_set *b)
{
	if (rank_set_empty(a) || rank_set_empty(b))
		return true;
	vec_foreach (a, range) {
		uint64_t rank = range->lo;

		if (rank_set_next(b, &rank) && rank <= range->hi)
			return true;
	}
	return false;
}

static size_t
count_running(const struct srv_queue *q)
{
	size_t n = 0;

	vec_foreach (&q->entries, e)
		n += (*e)->runs;
	return n;
}

/* Whether one of the first n entries must end before e starts. */
static bool
is_blocked(const struct srv_queue *q, size_t n, const struct srv_queue_entry *e)
{
	for (size_t i = 0; i < n; i++) {
		const struct srv_queue_entry *earlier = q->entries.v[i];

		if (share_ranks(&earlier->ranks, &e->ranks) || str_eq(earlier->label, e->label) ||
		    str_eq(earlier->uuid, e->uuid))
			return true;
	}
	return false;
}

int
srv_queue_add(struct srv_queue *q, struct srv_queue_entry *e)
{
	size_t running = count_running(q);

	e->runs = running < SRV_QUEUE_RUNNING_MAX && !is_blocked(q, q->entries.n, e);
	if (!e->runs && q->entries.n - running >= SRV_QUEUE_WAITING_MAX)
		return -ENOBUFS;
	return vec_push(&q->entries, e);
}

void
srv_queue_remove(struct srv_queue *q, const struct srv_queue_entry *e)
{
	for (size_t i = 0; i < q->entries.n; i++) {
		if (q->entries.v[i] == e) {
			vec_remove(&q->entries, i);
			return;
		}
	}
}

struct srv_queue_entry *
srv_queue_start_next(struct srv_queue *q)
{
	if (count_running(q) >= SRV_QUEUE_RUNNING_MAX)
		return NULL;
	for (size_t i = 0; i < q->entries.n; i++) {
		struct srv_queue_entry *e = q->entries.v[i];

		if (!e->runs && !is_blocked(q, i, e)) {
			e->runs = true;
			return e;
		}
	}
	return NULL;
}

struct srv_queue_entry *
srv_queue_last_waiting(const struct srv_queue *q)
{
	for (size_t i = q->entries.n; i-- > 0;)
		if (!q->entries.v[i]->runs)
			return q->entries.v[i];
	return NULL;
}
