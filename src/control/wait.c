/*
 * Waiting for requests, and telling how it goes meanwhile.
 */
#include <string.h>

#include "control/control_private.h"
#include "control/progress.h"

#define TICK_MS 1000

struct ctl_progress {
	daosctl_progress_fn fn;
	void               *arg;
	uint64_t            since_ms;
	struct loop_timer  *timer;
	char               *trouble; /* the latest failure that is waited out */
	bool                is_step; /* that text is no failure */
	unsigned            depth;   /* of nested waits */
};

static void
on_tick(struct loop_timer *t, void *arg)
{
	struct daosctl      *c = arg;
	struct ctl_progress *p = c->progress;

	p->fn(loop_now_ms(c->loop) - p->since_ms, p->trouble, p->arg);
}

struct ctl_progress *
ctl_progress_free(struct ctl_progress *p)
{
	if (p == NULL)
		return NULL;
	(void)loop_timer_free(p->timer);
	free(p->trouble);
	free(p);
	return NULL;
}

int
daosctl_set_progress(struct daosctl *c, daosctl_progress_fn fn, void *arg)
{
	struct ctl_progress *p = calloc(1, sizeof(*p));
	int r = p == NULL ? -ENOMEM : loop_timer_new(c->loop, on_tick, c, &p->timer);

	if (r != 0) {
		free(p);
		return r;
	}
	(void)loop_run_once(c->loop, false); /* for the clock */
	p->fn       = fn;
	p->arg      = arg;
	p->since_ms = loop_now_ms(c->loop);
	(void)ctl_progress_free(c->progress);
	c->progress = p;
	return 0;
}

void
ctl_progress_set(struct daosctl *c, const char *trouble)
{
	if (c->progress == NULL)
		return;
	free(c->progress->trouble);
	/* without memory nothing is told */
	c->progress->trouble = trouble != NULL ? strdup(trouble) : NULL;
	c->progress->is_step = false;
}

void
ctl_progress_step(struct daosctl *c, const char *step)
{
	ctl_progress_set(c, step);
	if (c->progress != NULL)
		c->progress->is_step = true;
}

bool
ctl_progress_is_step(const struct daosctl *c)
{
	return c->progress != NULL && c->progress->is_step;
}

void
ctl_progress_begin(struct daosctl *c)
{
	if (c->progress != NULL && c->progress->depth++ == 0)
		loop_timer_start(c->progress->timer, TICK_MS, TICK_MS);
}

void
ctl_progress_end(struct daosctl *c)
{
	struct ctl_progress *p = c->progress;

	if (p == NULL || --p->depth > 0)
		return;
	loop_timer_stop(p->timer);
	ctl_progress_set(c, NULL);
	p->fn(0, NULL, p->arg);
}

void
ctl_wait(struct daosctl *c, const bool *done)
{
	ctl_progress_begin(c);
	while (!*done)
		(void)loop_run_once(c->loop, true);
	ctl_progress_end(c);
}

static void
on_expired(struct loop_timer *t, void *arg)
{
	*(bool *)arg = true;
}

bool
ctl_run_for(struct daosctl *c, uint64_t ms, const bool *done)
{
	struct loop_timer *timer   = NULL;
	bool               expired = false;

	if (loop_timer_new(c->loop, on_expired, &expired, &timer) < 0) {
		(void)loop_run_once(c->loop, false);
		return *done;
	}
	/* It repeats because a turn of the loop may run the timer first and block afterwards. */
	loop_timer_start(timer, ms, 1);
	while (!*done && !expired)
		(void)loop_run_once(c->loop, true);
	(void)loop_timer_free(timer);
	return *done;
}
