/* Admits joins, and stores the exclusions that join_rules.h decides. */
#include <stdio.h>

#include "common/log.h"
#include "common/str.h"
#include "harness/embedded.h"
#include "harness/harness.h"
#include "server/availability/availability_private.h"
#include "server/availability/engine_upgrade.h"
#include "server/absence/join_rules.h"
#include "server/group/group.h"

/* An engine passes a map on only after the previous one, which may wait for the absent rank. */
#define SPREAD_MAX_MS 300000
#define REASON_SIZE   64

/* ---- a new fabric URI ---- */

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

static int
await_removal(struct srv_availability *s, const struct sys_member *m, const char *uri)
{
	struct har_instance    *engine  = har_harness_get(s->deps.harness, 0);
	struct sys_members      members = sys_db_members(srv_db_get(s->deps.database));
	uint64_t                left_ms = m->last_update_ns / 1000000;
	enum avail_move_verdict verdict = avail_judge_move(&members, m, uri);

	if (verdict == AVAIL_MOVE_ADMIT || srv_group_update_paused(s->deps.group) ||
	    (engine != NULL && har_embedded_owns_storage(engine)))
		return 0;
	if (verdict == AVAIL_MOVE_EXCLUDE)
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
	int                      r  = db != NULL ? srv_upgrade_admit_join(s, req, m, f) : 0;

	if (r < 0)
		return r;
	if (db != NULL && req->rank == DAOS_RANK_NIL && !req->replace)
		return admit_new_storage(s, db, req, addr, f);
	/* The join itself accepts or refuses these requests. */
	if (m == NULL || !str_eq(m->uuid.s, req->uuid) || !str_eq(m->addr, addr) ||
	    m->state == SYS_MEMBER_ADMIN_EXCLUDED)
		return 0;
	return await_removal(s, m, req->uri);
}

/* ---- superseded ranks ---- */

static void
stored(int err, const struct fault *f, void *arg)
{
	struct srv_availability *s = arg;

	if (err < 0)
		log_error("a superseded rank was not excluded: %s; to exclude it: " CMD_HARM(
			      EXCLUDE_RANKS, "dmg system exclude --ranks RANK"),
			  strerror(-err));
	else
		srv_group_update(s->deps.group, false);
}

static int
store_superseded(struct srv_availability *s, struct sys_db *db,
		 const struct avail_superseded_list *found)
{
	_cleanup_(freep) struct sys_rank_result *rows = calloc(found->list.n, sizeof(*rows));
	_cleanup_(freep) char(*reasons)[REASON_SIZE]  = calloc(found->list.n, REASON_SIZE);

	if (rows == NULL || reasons == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < found->list.n; i++) {
		(void)snprintf(reasons[i], REASON_SIZE,
			       "its engine was formatted and is now rank %u",
			       found->list.v[i].successor);
		rows[i] = (struct sys_rank_result){
		    .rank = found->list.v[i].rank, .state = SYS_MEMBER_EXCLUDED, .msg = reasons[i]};
		log_notice("excluding rank %u: %s", rows[i].rank, rows[i].msg);
	}
	return sys_db_update_members(db, rows, found->list.n, false, stored, s);
}

void
srv_exclude_superseded(const struct sys_join_outcome *outcomes, size_t n, void *arg)
{
	struct srv_availability     *s     = arg;
	struct sys_db               *db    = srv_db_get(s->deps.database);
	struct avail_superseded_list found = {0};
	struct sys_members           members;
	int                          r;

	if (db == NULL)
		return;
	members = sys_db_members(db);
	r       = avail_find_superseded(&members, outcomes, n, &found);
	if (r == 0 && found.list.n > 0)
		r = store_superseded(s, db, &found);
	vec_fini(&found.list);
	if (r < 0)
		stored(r, NULL, s);
}
