/*
 * Starting engines again that ended themselves because the system had given them up
 * (server-lifecycle.md §7.7). Nothing else is restarted: a crash leaves its engine down for
 * somebody to look at.
 */
#include "common/deadline.h"
#include "common/log.h"
#include "server/engines/engines_private.h"

static uint64_t
delay_ms(const struct srv_engines *s)
{
	int64_t seconds = s->cfg->engine_auto_restart_min_delay;

	return (uint64_t)(seconds > 0 ? seconds : CFG_RESTART_DELAY_SEC) * 1000;
}

static void
restart(struct srv_restart *r)
{
	/* The leader cannot be sure that the fabric is back, and limits such restarts itself. */
	if (!r->ordered) {
		r->restarted = true;
		r->last_ms   = loop_now_ms(r->s->loop);
	}
	log_notice("engine %u ended itself and is started again", r->idx);
	har_instance_request_restart(har_harness_get(r->s->harness, r->idx));
}

static void
window_over(struct loop_timer *t, void *arg)
{
	restart(arg);
}

/* Restarts begin when every engine has been ready once; those that ended themselves before wait. */
bool
srv_engines_all_were_ready(const struct srv_engines *s)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++)
		if (!s->restarts[i].was_ready)
			return false;
	return true;
}

bool
srv_engines_any_was_ready(const struct srv_engines *s)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++)
		if (s->restarts[i].was_ready)
			return true;
	return false;
}

enum srv_restart_verdict
srv_restart_decide(bool restarted, uint64_t since_ms, uint64_t window_ms, bool waiting,
		   uint64_t *ret_wait_ms)
{
	if (!restarted || since_ms >= window_ms)
		return SRV_RESTART_NOW;
	if (waiting)
		return SRV_RESTART_DROP;
	*ret_wait_ms = window_ms - since_ms;
	return SRV_RESTART_LATER;
}

static void
restart_or_wait(struct srv_restart *r)
{
	struct srv_engines *s       = r->s;
	uint64_t            wait_ms = 0;

	switch (srv_restart_decide(r->restarted, loop_now_ms(s->loop) - r->last_ms, delay_ms(s),
				   loop_timer_active(r->timer), &wait_ms)) {
	case SRV_RESTART_NOW:
		restart(r);
		break;
	case SRV_RESTART_LATER:
		log_notice("engine %u ended itself again: it is started in %llu s", r->idx,
			   (unsigned long long)(wait_ms + 999) / 1000);
		loop_timer_start(r->timer, wait_ms, 0);
		break;
	case SRV_RESTART_DROP:
		break;
	}
}

void
srv_restart_resume(struct srv_restart *r)
{
	uint64_t due_ms = r->last_ms + delay_ms(r->s);
	uint64_t now_ms = loop_now_ms(r->s->loop);

	if (!r->s->cfg->disable_engine_auto_restart)
		loop_timer_start(r->timer, deadline_left_ms(due_ms, now_ms), 0);
}

void
srv_restart_engine_ended(struct srv_engines *s, unsigned idx)
{
	if (s->cfg->disable_engine_auto_restart)
		return;
	if (srv_engines_all_were_ready(s))
		restart_or_wait(&s->restarts[idx]);
	else
		s->restarts[idx].early = true;
}

void
srv_restart_self_terminated(struct srv_engines *s, uint32_t rank)
{
	const struct har_instance *i = har_harness_find_rank(s->harness, rank);

	if (i != NULL)
		srv_restart_engine_ended(s, har_instance_index(i));
	else
		log_error("rank %u ended itself, but is no rank of this host", rank);
}

void
srv_restart_ordered(struct srv_engines *s, unsigned idx)
{
	s->restarts[idx].ordered = true;
}

void
srv_restart_forget(struct srv_engines *s, unsigned idx)
{
	s->restarts[idx].restarted = false;
	s->restarts[idx].early     = false;
	loop_timer_stop(s->restarts[idx].timer);
	srv_address_wait_cancel(s, idx);
}

void
srv_restart_engine_ready(struct srv_engines *s, unsigned idx)
{
	s->restarts[idx].was_ready = true;
	s->restarts[idx].ordered   = false;
	s->restarts[idx].early     = false;
	for (size_t i = 0; srv_engines_all_were_ready(s) && i < har_harness_count(s->harness); i++)
		if (s->restarts[i].early) {
			s->restarts[i].early = false;
			restart_or_wait(&s->restarts[i]);
		}
}

int
srv_restart_init(struct srv_engines *s)
{
	int r = 0;

	for (unsigned i = 0; r == 0 && i < HAR_INSTANCES_MAX; i++) {
		s->restarts[i] = (struct srv_restart){.s = s, .idx = i};
		r = loop_timer_new(s->loop, window_over, &s->restarts[i], &s->restarts[i].timer);
	}
	return r;
}

void
srv_restart_fini(struct srv_engines *s)
{
	for (unsigned i = 0; i < HAR_INSTANCES_MAX; i++)
		s->restarts[i].timer = loop_timer_free(s->restarts[i].timer);
}
