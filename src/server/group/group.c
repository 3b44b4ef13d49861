/*
 * The leader tells the engines who
 * is a member. Group updates never run at the same time and their versions only rise; wishes that
 * come meanwhile are folded into one.
 */
#include <string.h>

#include "common/der.h"
#include "common/log.h"
#include "common/str.h"
#include "harness/harness.h"
#include "mgmt/svc.pb-c.h"
#include "server/db/db.h"
#include "server/engines/engines.h"
#include "server/group/group.h"
#include "server/host/failures.h"
#include "server/host/host.h"
#include "server/host/subscribers.h"
#include "system/reservation.h"

/* An update that failed is tried again after this, and when an engine becomes ready. */
#define RETRY_MS          500
#define UPDATE_TIMEOUT_MS 60000
/* An update lists every member. While ranks join, updates are a millisecond apart for so many members. */
#define MEMBERS_PER_PAUSE_MS 64
/*
 * When updates find no engine on this host, the leader waits this long before it gives the lead away: a `system stop` under way can then
 * still record what it has done. Afterwards it keeps the lead, should it get it back, for the pause: all engines may be down while their
 * members are still noted as joined, and leadership would go round.
 */
#define ENGINE_AWAITED_MS 5000
#define PASS_ON_PAUSE_MS  60000

struct srv_group {
	/* Borrowed. */
	struct loop           *loop;
	const struct srv_host *host;
	struct har_harness    *harness;
	struct srv_db         *database;

	bool     update_forced; /* group update wanted, with a new map version */
	bool     update_wanted; /* group update wanted */
	bool     update_running;
	uint32_t update_sent;   /* last version told to an engine; 0: none since the step-up */
	int32_t  update_status; /* the engine's last refusal, so that it is logged once */
	uint64_t
	    keep_until_ms; /* the lead, though no engine can be told of updates; 0: none was missing */
	uint64_t               pause_until_ms; /* of updates that joins ask for */
	struct loop_timer     *retry;
	struct srv_subscribers on_updated;
};
static void run_update(struct srv_group *s);

static void
run_update_paced(struct srv_group *s)
{
	uint64_t now = loop_now_ms(s->loop);

	if (now >= s->pause_until_ms)
		run_update(s);
	else if (s->update_wanted)
		loop_timer_start(s->retry, s->pause_until_ms - now, 0);
}

/* ---- group update ---- */

bool
srv_group_update_paused(const struct srv_group *s)
{
	const char *paused = sys_db_attr(srv_db_get(s->database), SYS_ATTR_GROUP_UPDATE_PAUSED);

	return paused != NULL && str_eq(paused, "true");
}

static void
update_failed(struct srv_group *s)
{
	s->update_wanted = true;
	if (srv_db_is_leading(s->database))
		loop_timer_start(s->retry, RETRY_MS, 0);
}

/* The same version goes out again: an engine that has it answers that all is well. */
static void
update_again(struct srv_group *s)
{
	s->update_sent = 0;
	update_failed(s);
}

static void
update_refused(struct srv_group *s, const Mgmt__GroupUpdateResp *resp)
{
	int32_t status = resp == NULL ? -DER_PROTO : resp->status;
	char    text[256];

	if (status != s->update_status)
		srv_failure_log(SRV_FAILURE_GROUP_UPDATE,
				"the engine refused a group update, trying on: %s",
				der_format(status, text, sizeof(text)));
	s->update_status = status;
	update_again(s);
}

/* Gives leadership to a replica that answers and whose host has an engine. -ENOENT: there is none. */
static int
resign_to_engine(struct srv_group *s)
{
	struct sys_members ms = sys_db_members(srv_db_get(s->database));
	int                r  = -ENOENT;

	for (size_t i = 0; i < ms.n && r < 0 && r != -EBUSY; i++) {
		const struct sys_member *m = ms.v[i];

		if ((m->state == SYS_MEMBER_JOINED || m->state == SYS_MEMBER_READY) &&
		    !str_eq(m->addr, s->host->net.replica_addr))
			r = sys_db_resign(srv_db_get(s->database), m->addr);
	}
	return r;
}

/* After a restart of all hosts leadership would go round until the first engine is up. */
static bool
engine_is_starting(const struct srv_group *s)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++) {
		enum har_state state = har_instance_state(har_harness_get(s->harness, i));

		/* One that is being set up can be asked soon, or hangs. */
		if (state >= HAR_STATE_CHECKING && state < HAR_STATE_SETTING_UP &&
		    state != HAR_STATE_AWAIT_FORMAT)
			return true;
	}
	return false;
}

/* Whether leadership goes to another replica after a call to the engines failed. */
static bool
pass_on(struct srv_group *s, const struct fault *f)
{
	int r;

	if (f->code != FAULT_SERVER_DATA_PLANE_NOT_STARTED ||
	    srv_db_if_leading(s->database) == NULL || engine_is_starting(s))
		return false;
	r = resign_to_engine(s);
	if (r == 0)
		log_notice(
		    "no engine of this host can be asked: leadership goes to another replica");
	else
		log_debug("leadership stays here: %s", strerror(-r));
	return r == 0;
}

void
srv_leader_engine_failed(struct srv_group *s, const struct fault *f)
{
	(void)pass_on(s, f);
}

void
srv_leader_needs_other_engine(struct srv_group *s)
{
	if (srv_db_if_leading(s->database) != NULL && resign_to_engine(s) == 0)
		log_notice(
		    "an engine of this host waits for an answer of the pools: leadership goes "
		    "to another replica");
}

static void
pass_on_for_update(struct srv_group *s, const struct fault *f)
{
	uint64_t now = loop_now_ms(s->loop);

	if (s->keep_until_ms == 0)
		s->keep_until_ms = now + ENGINE_AWAITED_MS;
	else if (now >= s->keep_until_ms && pass_on(s, f))
		s->keep_until_ms = now + PASS_ON_PAUSE_MS;
}

static void
update_done(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct srv_group      *s    = arg;
	Mgmt__GroupUpdateResp *resp = NULL;
	char                   text[1200];

	s->update_running = false;
	if (err < 0) {
		(void)fault_format(f, text, sizeof(text));
		if (err == -EAGAIN)
			log_debug("group update waits: %s", text);
		else
			srv_failure_log(SRV_FAILURE_GROUP_UPDATE, "group update failed: %s", text);
		update_again(s);
		pass_on_for_update(s, f);
		return;
	}
	resp = mgmt__group_update_resp__unpack(NULL, len, body);
	if (resp == NULL || resp->status != 0) {
		update_refused(s, resp);
	} else {
		srv_failure_clear(SRV_FAILURE_GROUP_UPDATE);
		s->update_status = 0;
		s->keep_until_ms = 0;
		run_update_paced(s);
		srv_subscribers_notify(&s->on_updated);
	}
	if (resp != NULL)
		mgmt__group_update_resp__free_unpacked(resp, NULL);
}

/* Stopped ranks that were drained leave the group: engines wait for every member in a broadcast. */
static size_t
omit_drained(const struct sys_db *db, struct sys_group_member *group, size_t n)
{
	_cleanup_(rank_set_fini) struct rank_set drained = RANK_SET_INIT;
	size_t                                   kept    = 0;

	if (sys_db_drained_ranks(db, true, &drained) < 0 || rank_set_empty(&drained))
		return n;
	for (size_t i = 0; i < n; i++)
		if (!rank_set_has(&drained, group[i].rank) ||
		    sys_db_member(db, group[i].rank)->state != SYS_MEMBER_STOPPED)
			group[kept++] = group[i];
	return kept;
}

void
srv_group_map_fini(struct srv_group_map *map)
{
	free(map->engines);
	free(map->req.engines);
	*map = (struct srv_group_map){0};
}

static int
build_map(const struct sys_db *db, struct srv_group_map *ret)
{
	struct sys_members                        ms    = sys_db_members(db);
	_cleanup_(freep) struct sys_group_member *group = calloc(ms.n + 1, sizeof(*group));
	struct srv_group_map                      map   = {.req = MGMT__GROUP_UPDATE_REQ__INIT};

	map.engines     = calloc(ms.n + 1, sizeof(*map.engines));
	map.req.engines = calloc(ms.n + 1, sizeof(*map.req.engines));
	if (group == NULL || map.engines == NULL || map.req.engines == NULL) {
		srv_group_map_fini(&map);
		return -ENOMEM;
	}
	map.req.map_version = sys_db_map_version(db);
	map.req.n_engines   = omit_drained(db, group, sys_group_map(&ms, group));
	for (size_t i = 0; i < map.req.n_engines; i++) {
		mgmt__group_update_req__engine__init(&map.engines[i]);
		map.engines[i].rank        = group[i].rank;
		map.engines[i].uri         = (char *)(uintptr_t)group[i].uri;
		map.engines[i].incarnation = group[i].incarnation;
		map.req.engines[i]         = &map.engines[i];
	}
	*ret = map;
	return 0;
}

int
srv_group_map_get(const struct srv_group *s, struct srv_group_map *ret)
{
	const struct sys_db *db = srv_db_if_leading(s->database);

	if (db == NULL || srv_group_update_pending(s) || sys_db_map_version(db) != s->update_sent)
		return -EAGAIN;
	return build_map(db, ret);
}

static void
tell_group(struct srv_group *s)
{
	_cleanup_(srv_group_map_fini) struct srv_group_map map = {0};
	int      r       = build_map(srv_db_get(s->database), &map);
	uint32_t version = map.req.map_version;
	size_t   n       = map.req.n_engines;

	if (r < 0) {
		update_failed(s);
		return;
	}
	if (n > 0 && version > s->update_sent) {
		r = har_harness_call(s->harness, DRPC_MGMT_GROUP_UPDATE, &map.req.base,
				     UPDATE_TIMEOUT_MS, update_done, s, NULL);
		if (r == 0) {
			s->update_running = true;
			s->update_sent    = version;
			s->pause_until_ms = loop_now_ms(s->loop) + n / MEMBERS_PER_PAUSE_MS;
		} else {
			log_error("group update failed: %s", strerror(-r));
			update_failed(s);
		}
	} else if (n > 0 && version < s->update_sent) {
		log_error("the group map has version %u, engines were told %u already", version,
			  s->update_sent);
	}
}

static void
bumped(int err, const struct fault *f, void *arg)
{
	struct srv_group *s = arg;
	char              text[1200];

	s->update_running = false;
	if (err < 0) {
		log_error("the map version could not be raised: %s",
			  fault_format(f, text, sizeof(text)));
		update_failed(s);
		return;
	}
	s->update_wanted = true;
	run_update(s);
}

static void
run_update(struct srv_group *s)
{
	if (srv_db_if_leading(s->database) == NULL || s->update_running ||
	    (!s->update_wanted && !s->update_forced) || srv_group_update_paused(s))
		return;
	/* The version counts from the first member on. */
	if (s->update_forced && sys_db_members(srv_db_get(s->database)).n == 0)
		return;
	loop_timer_stop(s->retry);
	if (s->update_forced) {
		s->update_forced  = false;
		s->update_running = sys_db_bump_map(srv_db_get(s->database), bumped, s) == 0;
		if (!s->update_running)
			update_failed(s);
		return;
	}
	s->update_wanted = false;
	tell_group(s);
}

void
srv_group_update(struct srv_group *s, bool forced)
{
	s->update_wanted  = true;
	s->update_forced  = s->update_forced || forced;
	s->pause_until_ms = 0;
	run_update(s);
}

void
srv_leader_engines_joined(struct srv_group *s)
{
	s->keep_until_ms = 0;
	s->update_wanted = true; /* their batch has raised the map version */
	run_update_paced(s);
}

bool
srv_group_update_pending(const struct srv_group *s)
{
	return s->update_running || s->update_wanted;
}

int
srv_group_subscribe(struct srv_group *s, loop_fn fn, void *arg)
{
	return srv_subscribers_add(&s->on_updated, fn, arg);
}

/* ---- subscriptions and lifetime ---- */

static void
retry(struct loop_timer *t, void *arg)
{
	run_update(arg);
}

static void
on_engine_ready(void *arg)
{
	run_update(arg);
}

static void
on_step_up(void *arg)
{
	struct srv_group *s = arg;

	s->update_sent = 0;
	srv_group_update(s, true);
}

static void
on_step_down(void *arg)
{
	struct srv_group *s = arg;

	s->update_forced = s->update_wanted = false;
	s->update_status                    = 0;
	srv_failure_clear(SRV_FAILURE_GROUP_UPDATE);
	loop_timer_stop(s->retry);
}

int
srv_group_new(const struct srv_group_deps *deps, struct srv_group **ret)
{
	struct srv_group *s = calloc(1, sizeof(*s));
	int               r;

	if (s == NULL)
		return -ENOMEM;
	s->loop     = deps->host->loop;
	s->host     = deps->host;
	s->harness  = deps->harness;
	s->database = deps->database;

	r = loop_timer_new(s->loop, retry, s, &s->retry);
	if (r == 0)
		r = srv_db_subscribe(s->database, SRV_DB_STEPPED_UP, on_step_up, s);
	if (r == 0)
		r = srv_db_subscribe(s->database, SRV_DB_STEPPED_DOWN, on_step_down, s);
	if (r == 0)
		r = srv_engines_subscribe_ready(deps->engines, on_engine_ready, s);
	if (r < 0) {
		srv_group_detach(s);
		free(s);
		return r;
	}
	*ret = s;
	return 0;
}

void
srv_group_detach(struct srv_group *s)
{
	if (s == NULL)
		return;
	s->retry = loop_timer_free(s->retry);
}

struct srv_group *
srv_group_free(struct srv_group *s)
{
	if (s == NULL)
		return NULL;
	srv_subscribers_fini(&s->on_updated);
	free(s);
	return NULL;
}
