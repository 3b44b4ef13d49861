/*
 * What a join means for absent ranks: a rank at a new fabric URI first leaves
 * the group map, and a rank whose engine has joined under another number is excluded.
 */
#include <stdio.h>

#include "common/crc.h"
#include "common/log.h"
#include "common/str.h"
#include "harness/embedded.h"
#include "harness/harness.h"
#include "server/availability/availability_private.h"
#include "server/group/group.h"
#include "server/request/join_refusal.h"

/* An engine passes a map on only after the previous one, which may wait for the absent rank. */
#define SPREAD_MAX_MS 300000
#define HOST_HASHES   16384

/* ---- a new fabric URI ---- */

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
	struct srv_availability *s = arg;

	if (err == 0) /* else the repeated join tries again */
		srv_group_update(s->deps.group, true);
}

/* A rank that is being started can be excluded only by way of Stopped. */
static int
exclude(struct srv_availability *s, const struct sys_member *m, const char *uri)
{
	struct sys_db         *db  = srv_db_get(s->deps.database);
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

static void
on_map_polled(const struct avail_poll *poll, void *arg)
{
	struct srv_availability *s = arg;

	s->map_check.polling = false;
	if (poll == NULL)
		return;
	for (size_t i = 0; i < poll->n_hosts; i++)
		vec_foreach (&poll->hosts[i].engines, engine) {
			const struct sys_member *m =
			    sys_db_member(srv_availability_db(s), engine->rank);

			if (!engine->answered && m != NULL && m->state == SYS_MEMBER_JOINED)
				return;
		}
	s->map_check.confirmed_ms = s->map_check.begun_ms;
}

/* Whether a poll that began after that time found the present map on every running engine. */
static bool
map_has_spread(struct srv_availability *s, uint64_t since_ms)
{
	struct srv_map_check *x = &s->map_check;

	if (x->confirmed_ms > since_ms)
		return true;
	if (!x->polling) { /* if it does not start, the repeated join tries again */
		x->begun_ms = loop_wall_ms(s->loop);
		x->polling  = srv_rank_poll(s, AVAIL_POLL_MAP, on_map_polled, s) == 0;
	}
	return false;
}

/*
 * Upstream's engine reads the URI of a rank only when a group map adds that rank. Running engines
 * would probe a moved rank at its old URI and declare it dead, so they first get a map without it.
 */
static int
await_removal(struct srv_availability *s, const struct sys_member *m, const char *uri)
{
	struct har_instance *engine  = har_harness_get(s->deps.harness, 0);
	uint64_t             left_ms = m->last_update_ns / 1000000;
	char                 provider[128];

	/* A request with another provider is refused in its batch. */
	if (str_empty(m->uri) || str_eq(m->uri, uri) ||
	    sys_uri_provider(uri, provider, sizeof(provider)) < 0 ||
	    strncmp(m->uri, uri, strlen(provider) + 1) != 0)
		return 0;
	if (srv_group_update_paused(s->deps.group) ||
	    !others_run(srv_db_get(s->deps.database), m) ||
	    (engine != NULL && har_embedded_owns_storage(engine)))
		return 0;
	if (m->state != SYS_MEMBER_EXCLUDED)
		return exclude(s, m, uri);
	/* The difference is huge for a time in the future. */
	return loop_wall_ms(s->loop) - left_ms < SPREAD_MAX_MS && !map_has_spread(s, left_ms)
		   ? -EBUSY
		   : 0;
}

/* ---- admission ---- */

/* A new rank would exclude the one that has its fabric URI. Only a reservation can forbid that. */
static int
admit_new_storage(const struct srv_availability *s, const struct sys_db *db,
		  const Mgmt__JoinReq *req, const char *addr, struct fault *f)
{
	_cleanup_(rank_set_fini) struct rank_set ranks   = RANK_SET_INIT;
	struct sys_members                       members = sys_db_members(db);
	struct avail_command_actions             actions = {0};
	char                                     key[sizeof(SYS_ATTR_RESERVATION) + SYS_ADDR_SIZE];
	int                                      r = 0;

	(void)snprintf(key, sizeof(key), SYS_ATTR_RESERVATION "%s", addr);
	if (sys_db_attr(db, key) == NULL)
		return 0;
	for (size_t i = 0; r == 0 && i < members.n; i++)
		if (str_eq(members.v[i]->uri, req->uri) && !str_eq(members.v[i]->uuid.s, req->uuid))
			r = rank_set_add(&ranks, members.v[i]->rank);
	if (r == 0)
		r = srv_command_step(s, &(struct avail_command_event){AVAIL_CMD_SUPERSEDE, &ranks},
				     &actions, f);
	rank_set_fini(&actions.ranks);
	if (r == -EPERM)
		log_error("join of engine %u at %s refused: %s", req->idx, addr, f->description);
	return r;
}

int
srv_admit_join(const Mgmt__JoinReq *req, const char *addr, struct fault *f, void *arg)
{
	struct srv_availability *s  = arg;
	const struct sys_db     *db = srv_db_get(s->deps.database);
	const struct sys_member *m  = db != NULL ? sys_db_member(db, req->rank) : NULL;

	if (db != NULL && req->rank == DAOS_RANK_NIL && !req->replace)
		return admit_new_storage(s, db, req, addr, f);
	/* Such requests are judged in their batch. */
	if (m == NULL || !str_eq(m->uuid.s, req->uuid) || !str_eq(m->addr, addr) ||
	    m->state == SYS_MEMBER_ADMIN_EXCLUDED)
		return 0;
	return await_removal(s, m, req->uri);
}

/* ---- superseded ranks ---- */

/* A member that has just got its rank. */
struct successor {
	const struct sys_member *member;
	char                     reason[64];
};

static int
by_address(const void *a, const void *b)
{
	const struct sys_member *x = ((const struct successor *)a)->member;
	const struct sys_member *y = ((const struct successor *)b)->member;
	int                      r = strcmp(x->uri, y->uri);

	return r != 0 ? r : strcmp(x->addr, y->addr);
}

static void
stored(int err, const struct fault *f, void *arg)
{
	struct srv_availability *s = arg;

	if (err < 0)
		log_error("a superseded rank was not excluded: %s; use dmg system exclude",
			  strerror(-err));
	else
		srv_group_update(s->deps.group, false);
}

/* Of several at one address, the one with the highest rank joined last. */
static size_t
keep_newest(struct successor *v, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		if (kept == 0 || by_address(&v[kept - 1], &v[i]) != 0)
			v[kept++] = v[i];
		else if (v[i].member->rank > v[kept - 1].member->rank)
			v[kept - 1] = v[i];
	}
	return kept;
}

/* Returns how many there are. ret has room for n and is sorted by address. */
static size_t
find_successors(const struct sys_db *db, const struct sys_join_outcome *outcomes, size_t n,
		struct successor *ret)
{
	size_t found = 0;

	for (size_t i = 0; i < n; i++) {
		const struct sys_join_outcome *o = &outcomes[i];
		struct successor              *x = &ret[found];

		if (o->result == SYS_JOIN_REFUSED || o->result == SYS_JOIN_REJOINED)
			continue;
		x->member = sys_db_member(db, o->rank);
		(void)snprintf(x->reason, sizeof(x->reason),
			       "its engine was formatted and is now rank %u", o->rank);
		found += x->member != NULL;
	}
	qsort(ret, found, sizeof(*ret), by_address);
	return keep_newest(ret, found);
}

static size_t
host_hash(const struct sys_member *m)
{
	return crc32c(0, m->addr, strlen(m->addr)) % HOST_HASHES;
}

/* One pass over the members serves the whole batch. */
static int
exclude_predecessors(struct srv_availability *s, struct sys_db *db,
		     const struct successor *successors, size_t n)
{
	struct sys_members members       = sys_db_members(db);
	VEC(struct sys_rank_result) rows = {0};
	bool may_match[HOST_HASHES]      = {0};
	int  r                           = 0;

	for (size_t i = 0; i < n; i++)
		may_match[host_hash(successors[i].member)] = true;
	for (size_t i = 0; r == 0 && n > 0 && i < members.n; i++) {
		const struct sys_member *m   = members.v[i];
		struct sys_rank_result   row = {.rank = m->rank, .state = SYS_MEMBER_EXCLUDED};
		struct successor         key;
		const struct successor  *x;

		if (!may_match[host_hash(m)])
			continue;
		key.member = m;
		x          = bsearch(&key, successors, n, sizeof(*successors), by_address);
		if (x == NULL || x->member == m || (m->state & SYS_MEMBERS_EXCLUDED) != 0)
			continue;
		row.msg = x->reason;
		log_notice("excluding rank %u: %s", m->rank, row.msg);
		r = vec_push(&rows, row);
	}
	if (r == 0 && rows.n > 0)
		r = sys_db_update_members(db, rows.v, rows.n, false, stored, s);
	vec_fini(&rows);
	return r;
}

/*
 * Two engines cannot listen on one fabric URI, so the earlier one no longer runs. The engines would
 * never declare it dead, because the new one answers their probes.
 */
void
srv_exclude_superseded(const struct sys_join_outcome *outcomes, size_t n, void *arg)
{
	struct srv_availability           *s          = arg;
	_cleanup_(freep) struct successor *successors = calloc(n + 1, sizeof(*successors));
	struct sys_db                     *db         = srv_db_get(s->deps.database);
	int                                r          = -ENOMEM;

	if (db == NULL)
		return;
	if (successors != NULL)
		r = exclude_predecessors(s, db, successors,
					 find_successors(db, outcomes, n, successors));
	if (r < 0)
		stored(r, NULL, s);
}
