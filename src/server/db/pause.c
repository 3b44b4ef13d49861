/* The pause of pool changes. Those who wait for it poll, so it has no timer of its own. */
#include "server/db/pause.h"

#include <assert.h>

#include "common/log.h"
#include "rpc/in_flight.h"
#include "server/db/db_private.h"

#define DRAIN_MS 20000

void
srv_pause_begin(struct srv_db *s)
{
	if (s->pause.depth++ > 0)
		return;
	s->pause.since_ms = loop_now_ms(s->loop);
	srv_subscribers_notify(&s->pause.subscribers);
	log_debug("changes of pools are paused, and %zu still run", s->pause.n_changes);
}

void
srv_pause_end(struct srv_db *s)
{
	assert(s->pause.depth > 0);
	if (--s->pause.depth == 0)
		log_debug("changes of pools are admitted again");
}

int
srv_pause_subscribe(struct srv_db *s, loop_fn fn, void *arg)
{
	return srv_subscribers_add(&s->pause.subscribers, fn, arg);
}

bool
srv_pause_has_drained(const struct srv_db *s)
{
	return s->pause.n_changes == 0;
}

bool
srv_pause_may_proceed(const struct srv_db *s)
{
	assert(s->pause.depth > 0);
	return srv_pause_has_drained(s) || loop_now_ms(s->loop) - s->pause.since_ms >= DRAIN_MS;
}

bool
srv_pause_is_active(const struct srv_db *s)
{
	return s->pause.depth > 0;
}

/* As in an election, clients of all releases try again, and know that nothing was changed. */
void
srv_pause_status(const struct srv_db *s, struct rpc_status *ret)
{
	rpc_status_not_leader(ret, "", (const char *const *)s->host->net.replicas.v,
			      s->host->net.replicas.n);
}

bool
srv_pause_admit(struct srv_db *s, struct rpc_call *call)
{
	_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;

	if (srv_pause_is_active(s)) {
		srv_pause_status(s, &status);
		rpc_call_fail(call, &status);
		return false;
	}
	rpc_call_count_in(call, &s->pause.n_changes);
	return true;
}
