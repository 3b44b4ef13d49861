/* Adds what this module knows of each engine to the state that the harness saves. */
#include "server/engines/handover.h"

#include "common/log.h"
#include "server/engines/engines_private.h"

int
srv_engines_save(const struct srv_engines *s, struct srv_engines_saved *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < har_harness_count(s->harness); i++) {
		const struct srv_restart *from    = &s->restarts[i];
		Handover__Restart        *restart = &ret->restarts[i];

		r = har_instance_save(har_harness_get(s->harness, i), &ret->instances[i]);
		handover__restart__init(restart);
		restart->was_ready    = from->was_ready;
		restart->early        = from->early;
		restart->restarted    = from->restarted;
		restart->last_ms      = from->last_ms;
		restart->pending      = loop_timer_active(from->timer);
		ret->list[i]          = &ret->instances[i].engine;
		ret->list[i]->restart = restart;
		ret->list[i]->cause   = (char *)s->causes[i].text;
		ret->list[i]->refused = s->refused[i];
		ret->n++;
	}
	return r;
}

void
srv_engines_saved_fini(struct srv_engines_saved *saved)
{
	for (size_t i = 0; i < saved->n; i++)
		har_saved_fini(&saved->instances[i]);
}

int
srv_engines_restore(struct srv_engines *s, const Handover__State *state, struct fault *f)
{
	if (state->n_engines != har_harness_count(s->harness))
		return fault_plain(f, -EINVAL,
				   "%zu engines were handed over, but %zu are configured",
				   state->n_engines, har_harness_count(s->harness));
	for (size_t i = 0; i < state->n_engines; i++) {
		const Handover__Engine *e  = state->engines[i];
		struct srv_restart     *to = &s->restarts[i];
		int r = har_instance_restore(har_harness_get(s->harness, i), e, f);

		if (r < 0)
			return r;
		srv_cause_set(&s->causes[i], e->cause);
		s->refused[i] = e->refused;
		to->was_ready = e->restart->was_ready;
		to->early     = e->restart->early;
		to->restarted = e->restart->restarted;
		to->last_ms   = e->restart->last_ms;
		if (e->restart->pending)
			srv_restart_resume(to);
	}
	if (!state->start_anew)
		har_harness_resume(s->harness);
	return 0;
}

void
srv_engines_announce(struct srv_engines *s)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++) {
		struct har_instance *engine     = har_harness_get(s->harness, i);
		bool                 is_joining = har_instance_state(engine) == HAR_STATE_JOINING;

		srv_keepalive_note(s, (unsigned)i, is_joining ? SRV_PACE_START : SRV_PACE_TAKEOVER);
		if (is_joining)
			srv_engines_join(s, engine);
		if (har_instance_state(engine) != HAR_STATE_READY)
			continue;
		log_info("DAOS I/O Engine instance %zu was taken over: rank=%u pid=%d", i,
			 har_instance_rank(engine), (int)har_instance_pid(engine));
		srv_drives_list(s, (unsigned)i);
		srv_subscribers_notify(&s->on_ready);
	}
	har_harness_repeat_starts(s->harness);
}
