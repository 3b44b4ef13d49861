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

/* The engines do not confirm a map, and skip one that is superseded before they have passed it on. */
#define SPREAD_MS     3000
#define UPDATE_MAX_MS 20000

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

int
srv_join_await_removal(struct srv_mgmt *s, const Mgmt__JoinReq *req, const char *addr)
{
	const struct sys_db     *db     = srv_db_get(s->database);
	const struct sys_member *m      = db != NULL ? sys_db_member(db, req->rank) : NULL;
	struct har_instance     *engine = har_harness_get(s->harness, 0);
	char                     provider[128];
	uint64_t                 age_ms;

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
	age_ms = loop_wall_ms(s->loop) - m->last_update_ns / 1000000; /* huge if from the future */
	return age_ms < (srv_group_update_pending(s->group) ? UPDATE_MAX_MS : SPREAD_MS) ? -EBUSY
											 : 0;
}
