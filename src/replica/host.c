/*
 * Each replica has a queue of writes. In a round the first of each queue goes to a worker, which writes them all and then
 * flushes them all; what is asked for in the meantime gathers in the next write.
 */
#include "replica/host.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "replica/replica_private.h"

#define RETRY_MS 200

/* ---- writes ---- */

static void
write_free(struct write *w)
{
	vec_fini(&w->records);
	vec_fini(&w->head);
	vec_fini(&w->waiters);
	free(w);
}

struct write *
rep_seat_new_write(struct rep_seat *s)
{
	struct write *w = calloc(1, sizeof(*w));

	if (vec_push_take(&s->writes, w) < 0)
		return NULL;
	w->seat     = s;
	w->batch    = ++s->batch;
	w->replaces = s->is_new;
	s->is_new   = false;
	rep_host_wake(s->host);
	return w;
}

struct write *
rep_seat_open_write(struct rep_seat *s)
{
	return s->writes.n > s->writing ? s->writes.v[s->writes.n - 1] : rep_seat_new_write(s);
}

static void
answer(const struct write *w, int status)
{
	vec_foreach (&w->waiters, x) {
		if (x->append != NULL)
			x->append->cb(x->append, status);
		else
			x->put->cb(x->put, status);
	}
}

/* Unlike a full disk, a broken one is not waited for: another replica may lead. */
static void
refuse(struct rep_seat *s, int err)
{
	container_of(s->io, struct rep_io, io)->refused = true;
	(void)snprintf(s->io->errmsg, sizeof(s->io->errmsg), "%s", strerror(-err));
	rep_seat_touch(s);
}

static void
end_write(struct write *w)
{
	struct rep_seat *s = w->seat;

	s->writing = false;
	if (s->closed != NULL)
		return;
	/* libraft refuses commands while it holds the disk for full */
	s->io->capacity = w->err == 0 && !s->file.is_full ? UINT16_MAX : 0;
	s->retry_ms     = s->io->capacity == 0 ? loop_now_ms(s->host->l) + RETRY_MS : 0;
	if (w->err < 0) {
		log_debug("the journal in %s takes nothing: %s", s->file.dir, strerror(-w->err));
		if (w->err != -ENOSPC && w->err != -EDQUOT && w->err != -ENOMEM)
			refuse(s, w->err);
		return;
	}
	vec_remove(&s->writes, 0);
	s->votes -= w->has_vote;
	if (s->votes == 0)
		rep_seat_send_held(s);
	answer(w, 0);
	rep_seat_touch(s);
	write_free(w);
	if (s->file.is_full)
		(void)rep_seat_open_write(s); /* an empty one looks whether there is room again */
}

static void
write_batch(void *arg)
{
	struct rep_host *h = arg;

	vec_foreach (&h->batch, p)
		(*p)->err = (*p)->replaces ? 0 : jrn_write(&(*p)->seat->file, &(*p)->records);
	vec_foreach (&h->batch, p) {
		struct write *w = *p;

		if (w->replaces)
			w->err =
			    jrn_replace(&w->seat->file, w->batch, &w->head, w->keep, &w->records);
		else if (w->err == 0)
			w->err = jrn_sync(&w->seat->file, &w->records);
	}
}

static void
batch_done(void *arg)
{
	struct rep_host *h = arg;

	vec_foreach (&h->batch, w)
		end_write(*w);
	h->batch.n = 0;
	rep_host_wake(h);
}

/* ---- rounds ---- */

static void
finish_closing(struct rep_seat *s)
{
	struct rep_host *h = s->host;

	for (size_t i = 0; i < h->seats.n; i++) {
		if (h->seats.v[i] == s) {
			vec_remove(&h->seats, i);
			break;
		}
	}
	vec_foreach (&s->writes, w) {
		answer(*w, RAFT_CANCELED);
		write_free(*w);
	}
	s->writes.n = 0;
	s->closed(s->io); /* may free s */
}

static void
run_looks(struct loop_timer *t, void *arg)
{
	struct rep_host *h = arg;
	struct rep_seat *s = h->touched;

	h->touched = NULL; /* what is touched from here on is for the next round */
	while (s != NULL) {
		struct rep_seat *next = s->next_touched;

		s->is_touched = false;
		s->look(s->arg);
		s = next;
	}
}

static void
run_writes(struct loop_timer *t, void *arg)
{
	struct rep_host *h    = arg;
	uint64_t         now  = loop_now_ms(h->l);
	uint64_t         next = UINT64_MAX;

	for (size_t i = h->seats.n; i-- > 0;)
		if (h->seats.v[i]->closed != NULL && !h->seats.v[i]->writing)
			finish_closing(h->seats.v[i]);
	if (h->batch.n > 0)
		return; /* its end comes here again */
	if (vec_reserve(&h->batch, h->seats.n) < 0) {
		loop_timer_start(t, RETRY_MS, 0);
		return;
	}
	vec_foreach (&h->seats, s) {
		if ((*s)->closed != NULL || (*s)->writes.n == 0)
			continue;
		if (now < (*s)->retry_ms) {
			next = MIN(next, (*s)->retry_ms);
			continue;
		}
		(*s)->writing            = true;
		h->batch.v[h->batch.n++] = (*s)->writes.v[0];
	}
	if (h->batch.n > 0 && loop_work_submit(h->l, write_batch, batch_done, h) < 0) {
		vec_foreach (&h->batch, w)
			(*w)->seat->writing = false;
		h->batch.n = 0;
		next       = now + RETRY_MS;
	}
	if (next != UINT64_MAX && h->batch.n == 0)
		loop_timer_start(t, next - now, 0);
}

static void
run_ticks(struct loop_timer *t, void *arg)
{
	struct rep_host *h   = arg;
	uint64_t         now = loop_now_ms(h->l);

	vec_foreach (&h->seats, p) {
		struct rep_seat *s = *p;

		if (s->tick == NULL || s->closed != NULL || now < s->tick_ms)
			continue;
		s->tick_ms = MAX(s->tick_ms + s->interval_ms, now + s->interval_ms / 2);
		s->tick(s->io);
		rep_seat_touch(s);
	}
}

void
rep_host_wake(struct rep_host *h)
{
	loop_timer_start(h->writes, 0, 0);
}

void
rep_seat_touch(struct rep_seat *s)
{
	struct rep_host *h = s->host;

	if (s->is_touched)
		return;
	s->is_touched   = true;
	s->next_touched = h->touched;
	h->touched      = s;
	loop_timer_start(h->looks, 0, 0);
}

/* ---- the host ---- */

int
rep_host_new(struct loop *l, struct rep_host **ret)
{
	struct rep_host *h = calloc(1, sizeof(*h));
	int              r = h != NULL ? loop_timer_new(l, run_ticks, h, &h->ticks) : -ENOMEM;

	if (r == 0)
		r = loop_timer_new(l, run_writes, h, &h->writes);
	if (r == 0)
		r = loop_timer_new(l, run_looks, h, &h->looks);
	if (r < 0) {
		(void)rep_host_free(h); /* always NULL */
		return r;
	}
	h->l = l;
	*ret = h;
	return 0;
}

struct rep_host *
rep_host_free(struct rep_host *h)
{
	if (h == NULL)
		return NULL;
	assert(h->seats.n == 0 && h->batch.n == 0);
	(void)loop_timer_free(h->ticks);  /* always NULL */
	(void)loop_timer_free(h->writes); /* always NULL */
	(void)loop_timer_free(h->looks);  /* always NULL */
	vec_fini(&h->seats);
	vec_fini(&h->batch);
	free(h);
	return NULL;
}
