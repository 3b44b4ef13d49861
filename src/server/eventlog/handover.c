/* Carries this host's unconfirmed events to the program that replaces this one. */
#include "server/eventlog/handover.h"

#include "server/eventlog/eventlog_private.h"

void
srv_eventlog_release_held(struct srv_eventlog *s)
{
	srv_audit_release(s, UINT64_MAX);
	srv_outbox_release_summaries(s, UINT64_MAX);
}

void
srv_eventlog_save(const struct srv_eventlog *s, Handover__State *state)
{
	state->events         = s->outbox.events.v;
	state->n_events       = s->outbox.events.n;
	state->dropped_events = s->outbox.n_dropped;
}

void
srv_eventlog_restore(struct srv_eventlog *s, const Handover__State *state)
{
	s->outbox.n_dropped += state->dropped_events;
	for (size_t i = 0; i < state->n_events; i++)
		srv_outbox_add_take(s, srv_record_new(state->events[i]));
}
