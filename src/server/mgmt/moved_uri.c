/*
 * Upstream's engine reads the URI of a rank only when a group map adds that rank. Running engines
 * would probe a moved rank at its old URI and declare it dead, so they first get a map without it.
 */
#include "server/mgmt/moved_uri.h"

#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "harness/embedded.h"
#include "server/group/group.h"
#include "server/mgmt/witness_poll.h"

/* An engine passes a map on only after the previous one, which may wait for the absent rank. */
#define SPREAD_MAX_MS 300000

static bool
others_run(const struct sys_db *db, const struct sys_member *moved)
{
	struct sys_members members = sys_db_members(db);

	for (size_t i = 0; i < members.n; i++)
		if (members.v[i] != moved && members.v[i]->state == SYS_MEMBER_JOINED)
			return true;
	return false;
}

static void
on_stored(int err, const struct fault *f, void *arg)
{
	struct srv_mgmt *s = arg;

	if (err == 0) /* else the repeated join tries again */
		srv_group_update(s->group, true);
}

/* A rank that is being started can be excluded only by way of Stopped. */
static int
exclude(struct srv_mgmt *s, const struct sys_member *m, const char *uri)
{
	struct sys_db         *db  = srv_db_get(s->database);
	struct sys_rank_result row = {
	    .rank = m->rank, .state = SYS_MEMBER_STOPPED, .msg = "its fabric address has changed"};
	int r = 0;

	log_notice("rank %u has moved from %s to %.128s and leaves the group map until it rejoins; "
		   "pools may exclude it",
		   m->rank, m->uri, uri);
	if (!sys_member_may_change(m->state, SYS_MEMBER_EXCLUDED))
		r = sys_db_update_members(db, &row, 1, false, on_stored, s);
	row.state = SYS_MEMBER_EXCLUDED;
	return r ?: sys_db_update_members(db, &row, 1, false, on_stored, s) ?: -EBUSY;
}

static bool
all_have_map(const struct sys_db *db, const struct srv_witnesses *poll)
{
	size_t                    n;
	const struct sys_witness *hosts = srv_witnesses_get(poll, &n);

	for (size_t i = 0; i < n; i++)
		vec_foreach (&hosts[i].engines, engine) {
			const struct sys_member *m = sys_db_member(db, engine->rank);

			if (!engine->answered && m != NULL && m->state == SYS_MEMBER_JOINED)
				return false;
		}
	return true;
}

static void
on_answer(void *arg)
{
	/* The repeated join reads the answers. */
}

/* Whether a poll that began after that time found the present map on every running engine. */
static bool
map_has_spread(struct srv_mgmt *s, uint64_t since_ms)
{
	const struct sys_db *db = srv_db_get(s->database);
	struct sys_members   ms = sys_db_members(db);
	struct srv_map_poll *x  = &s->map_poll;

	if (x->poll != NULL && srv_witnesses_complete(x->poll)) {
		if (all_have_map(db, x->poll))
			x->confirmed_ms = x->begun_ms;
		x->poll = srv_witnesses_free(x->poll);
	}
	if (x->confirmed_ms > since_ms)
		return true;
	if (x->poll == NULL) {
		srv_group_update(s->group, false);
		x->begun_ms = loop_wall_ms(s->loop);
		/* If it does not start, the repeated join tries again. */
		(void)srv_witnesses_poll_version(s->client, &ms, sys_db_map_version(db), on_answer,
						 NULL, &x->poll);
	}
	return false;
}

int
srv_join_await_removal(struct srv_mgmt *s, const Mgmt__JoinReq *req, const char *addr)
{
	const struct sys_db     *db     = srv_db_get(s->database);
	const struct sys_member *m      = db != NULL ? sys_db_member(db, req->rank) : NULL;
	struct har_instance     *engine = har_harness_get(s->harness, 0);
	char                     provider[128];
	uint64_t                 left_ms;

	/* A request with another UUID, control address or provider is refused in its batch. */
	if (m == NULL || str_empty(m->uri) || str_eq(m->uri, req->uri) ||
	    !str_eq(m->uuid.s, req->uuid) || !str_eq(m->addr, addr) ||
	    m->state == SYS_MEMBER_ADMIN_EXCLUDED ||
	    sys_uri_provider(req->uri, provider, sizeof(provider)) < 0 ||
	    strncmp(m->uri, req->uri, strlen(provider) + 1) != 0)
		return 0;
	if (srv_group_update_paused(s->group) || !others_run(db, m) ||
	    (engine != NULL && har_embedded_owns_storage(engine)))
		return 0;
	if (m->state != SYS_MEMBER_EXCLUDED)
		return exclude(s, m, req->uri);
	left_ms = m->last_update_ns / 1000000;
	/* The difference is huge for a time in the future. */
	return loop_wall_ms(s->loop) - left_ms < SPREAD_MAX_MS && !map_has_spread(s, left_ms)
		   ? -EBUSY
		   : 0;
}
