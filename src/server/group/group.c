/*
 * The system database of this host and what its leader does: step-up, and telling the engines who
 * is a member. Group updates never run at the same time and their versions only rise; wishes that
 * come meanwhile are folded into one.
 */
#include <string.h>

#include "common/der.h"
#include "common/log.h"
#include "mgmt/svc.pb-c.h"
#include "server/pool_private.h"
#include "system/defect.h"

/* An update or a step-up that failed is tried again after this, an update also when an engine becomes ready. */
#define RETRY_MS          500
#define UPDATE_TIMEOUT_MS 60000
/*
 * When updates find no engine on this host, the leader waits this long before it gives the lead away: a `system stop` under way can then
 * still record what it has done. Afterwards it keeps the lead, should it get it back, for the pause: all engines may be down while their
 * members are still noted as joined, and leadership would go round.
 */
#define ENGINE_AWAITED_MS 5000
#define PASS_ON_PAUSE_MS  60000

static void run_update(struct srv_server *s);

/* ---- group update ---- */

bool
srv_group_update_paused(const struct srv_server *s)
{
	const char *paused = sys_db_attr(s->db, SYS_ATTR_GROUP_UPDATE_PAUSED);

	return paused != NULL && str_eq(paused, "true");
}

static void
update_failed(struct srv_server *s)
{
	s->leader.update_wanted = true;
	if (s->leader.ready)
		loop_timer_start(s->leader.retry, RETRY_MS, 0);
}

/* The same version goes out again: an engine that has it answers that all is well. */
static void
update_again(struct srv_server *s)
{
	s->leader.update_sent = 0;
	update_failed(s);
}

static void
update_refused(struct srv_server *s, const Mgmt__GroupUpdateResp *resp)
{
	int32_t status = resp == NULL ? -DER_PROTO : resp->status;
	char    text[256];

	if (status != s->leader.update_status)
		log_error("the engine refused a group update, trying on: %s",
			  der_format(status, text, sizeof(text)));
	s->leader.update_status = status;
	update_again(s);
}

/* Gives leadership to a replica that answers and whose host has an engine. -ENOENT: there is none. */
static int
resign_to_engine(struct srv_server *s)
{
	struct sys_members ms = sys_db_members(s->db);
	int                r  = -ENOENT;

	for (size_t i = 0; i < ms.n && r < 0 && r != -EBUSY; i++) {
		const struct sys_member *m = ms.v[i];

		if ((m->state == SYS_MEMBER_JOINED || m->state == SYS_MEMBER_READY) &&
		    !str_eq(m->addr, s->net.replica_addr))
			r = sys_db_resign(s->db, m->addr);
	}
	return r;
}

/* After a restart of all hosts leadership would go round until the first engine is up. */
static bool
engine_is_starting(const struct srv_server *s)
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++) {
		enum har_state state = har_instance_state(har_harness_get(s->harness, i));

		/* One that is being set up can be asked soon, or hangs. */
		if (state >= HAR_STATE_CHECKING && state < HAR_STATE_SETTING_UP && state != HAR_STATE_AWAIT_FORMAT)
			return true;
	}
	return false;
}

/* Whether leadership goes to another replica after a call to the engines failed. */
static bool
pass_on(struct srv_server *s, const struct fault *f)
{
	int r;

	if (f->code != FAULT_SERVER_DATA_PLANE_NOT_STARTED || !s->leader.ready || s->db == NULL ||
	    s->stopping || engine_is_starting(s))
		return false;
	r = resign_to_engine(s);
	if (r == 0)
		log_notice("no engine of this host can be asked: leadership goes to another replica");
	else
		log_debug("leadership stays here: %s", strerror(-r));
	return r == 0;
}

void
srv_leader_engine_failed(struct srv_server *s, const struct fault *f)
{
	(void)pass_on(s, f);
}

static void
pass_on_for_update(struct srv_server *s, const struct fault *f)
{
	uint64_t now = loop_now_ms(s->loop);

	if (s->leader.keep_until_ms == 0)
		s->leader.keep_until_ms = now + ENGINE_AWAITED_MS;
	else if (now >= s->leader.keep_until_ms && pass_on(s, f))
		s->leader.keep_until_ms = now + PASS_ON_PAUSE_MS;
}

static void
update_done(int err, const struct fault *f, const void *body, size_t len, void *arg)
{
	struct srv_server     *s    = arg;
	Mgmt__GroupUpdateResp *resp = NULL;
	char                   text[1200];

	s->leader.update_running = false;
	if (err < 0) {
		(void)fault_format(f, text, sizeof(text));
		if (err == -EAGAIN)
			log_debug("group update waits: %s", text);
		else
			log_error("group update failed: %s", text);
		update_again(s);
		pass_on_for_update(s, f);
		return;
	}
	resp = mgmt__group_update_resp__unpack(NULL, len, body);
	if (resp == NULL || resp->status != 0) {
		update_refused(s, resp);
	} else {
		s->leader.update_status = 0;
		s->leader.keep_until_ms = 0;
		run_update(s);
		srv_pools_check(s, true); /* ranks that are back can be asked again */
		srv_pool_check_left(s);
	}
	if (resp != NULL)
		mgmt__group_update_resp__free_unpacked(resp, NULL);
}

static int
send_update(struct srv_server *s, uint32_t version, const struct sys_group_member *members,
	    size_t n)
{
	Mgmt__GroupUpdateReq           req     = MGMT__GROUP_UPDATE_REQ__INIT;
	Mgmt__GroupUpdateReq__Engine  *engines = calloc(n, sizeof(*engines));
	Mgmt__GroupUpdateReq__Engine **list    = calloc(n, sizeof(*list));
	int                            r       = -ENOMEM;

	if (engines != NULL && list != NULL) {
		for (size_t i = 0; i < n; i++) {
			mgmt__group_update_req__engine__init(&engines[i]);
			engines[i].rank        = members[i].rank;
			engines[i].uri         = (char *)(uintptr_t)members[i].uri;
			engines[i].incarnation = members[i].incarnation;
			list[i]                = &engines[i];
		}
		req.map_version = version;
		req.n_engines   = n;
		req.engines     = list;
		r               = har_harness_call(s->harness, DRPC_MGMT_GROUP_UPDATE, &req.base,
						   UPDATE_TIMEOUT_MS, update_done, s, NULL);
	}
	free(engines);
	free(list);
	return r;
}

static void
tell_group(struct srv_server *s)
{
	struct sys_members       ms      = sys_db_members(s->db);
	uint32_t                 version = sys_db_map_version(s->db);
	struct sys_group_member *group   = calloc(ms.n + 1, sizeof(*group));
	size_t                   n;
	int                      r;

	if (group == NULL) {
		update_failed(s);
		return;
	}
	n = sys_group_map(&ms, group);
	if (n > 0 && version > s->leader.update_sent) {
		r = send_update(s, version, group, n);
		if (r == 0) {
			s->leader.update_running = true;
			s->leader.update_sent    = version;
		} else {
			log_error("group update failed: %s", strerror(-r));
			update_failed(s);
		}
	} else if (n > 0 && version < s->leader.update_sent) {
		log_error("the group map has version %u, engines were told %u already", version,
			  s->leader.update_sent);
	}
	free(group);
}

static void
bumped(int err, const struct fault *f, void *arg)
{
	struct srv_server *s = arg;
	char               text[1200];

	s->leader.update_running = false;
	if (err < 0) {
		log_error("the map version could not be raised: %s",
			  fault_format(f, text, sizeof(text)));
		update_failed(s);
		return;
	}
	s->leader.update_wanted = true;
	run_update(s);
}

static void
run_update(struct srv_server *s)
{
	if (!s->leader.ready || s->leader.update_running || s->stopping ||
	    (!s->leader.update_wanted && !s->leader.update_forced) || srv_group_update_paused(s))
		return;
	/* The version counts from the first member on. */
	if (s->leader.update_forced && sys_db_members(s->db).n == 0)
		return;
	loop_timer_stop(s->leader.retry);
	if (s->leader.update_forced) {
		s->leader.update_forced  = false;
		s->leader.update_running = sys_db_bump_map(s->db, bumped, s) == 0;
		if (!s->leader.update_running)
			update_failed(s);
		return;
	}
	s->leader.update_wanted = false;
	tell_group(s);
}


void
srv_group_update(struct srv_server *s, bool forced)
{
	s->leader.update_wanted = true;
	s->leader.update_forced = s->leader.update_forced || forced;
	run_update(s);
}

void
srv_leader_engines_joined(struct srv_server *s)
{
	s->leader.keep_until_ms = 0;
	srv_group_update(s, false); /* their batch has raised the map version */
}

void
srv_leader_engine_ready(struct srv_server *s)
{
	if (s->leader.update_wanted || s->leader.update_forced)
		run_update(s);
	srv_pools_check(s, true);
}

/* ---- leadership ---- */

/* Another replica may be able to lead. When none takes over this one stays elected, and tries again. */
static void
step_up_failed(struct srv_server *s, const char *why)
{
	int r = sys_db_resign(s->db, NULL);

	if (!s->leader.step_up_told)
		log_error("this replica cannot lead the management service, trying on: %s", why);
	s->leader.step_up_told = true;
	if (r < 0)
		log_debug("leadership is not given to another replica: %s", strerror(-r));
	loop_timer_start(s->leader.retry, RETRY_MS, 0);
}

static void
step_up_done(int err, const struct fault *f, enum sys_providers_verdict verdict, const char *before,
	     void *arg)
{
	struct srv_server *s = arg;
	char               text[1200];

	s->leader.stepping_up = false;
	if (!s->leader.elected || !sys_db_is_leader(s->db) || s->stopping)
		return;
	if (err < 0) {
		step_up_failed(s, fault_format(f, text, sizeof(text)));
		return;
	}
	if (verdict == SYS_PROVIDERS_CHANGED) {
		struct srv_event e;
		char             msg[SRV_EVENT_MSG_SIZE];

		srv_event_provider_changed(&e, before,
					   sys_db_attr(s->db, SYS_ATTR_FABRIC_PROVIDERS), msg);
		srv_publish(s, &e);
	}
	s->leader.ready       = true;
	s->leader.update_sent = 0;
	log_info("this replica leads the management service of system %s", s->cfg->name);
	sys_step("ready", "leader");
	srv_group_update(s, true);
	srv_voters_update(s);
	srv_pools_check(s, true);
}

static void
step_up(struct srv_server *s)
{
	const char *provider = s->cfg->fabric.provider;
	int         r;

	if (s->leader.stepping_up)
		return;
	r = sys_db_check_providers(s->db, provider == NULL ? "" : provider, step_up_done, s);
	if (r < 0)
		step_up_failed(s, strerror(-r));
	s->leader.stepping_up = r == 0;
}

static void
retry(struct loop_timer *t, void *arg)
{
	struct srv_server *s = arg;

	if (s->leader.ready)
		run_update(s);
	else if (s->leader.elected && !s->stopping)
		step_up(s);
}

static void
on_change(uint32_t map_version, void *arg)
{
	srv_replicas_update(arg);
	srv_voters_update(arg);
	srv_pools_check(arg, false);
	srv_pool_check_left(arg);
}

static void
on_lost_replica(const char *address, void *arg)
{
	srv_voters_lost(arg, address);
}

static void
on_leadership(bool is_leader, void *arg)
{
	struct srv_server *s = arg;

	if (s->leader.elected == is_leader)
		return;
	s->leader.elected      = is_leader;
	s->leader.ready        = false;
	s->leader.step_up_told = false;
	if (!is_leader) {
		s->leader.update_forced = s->leader.update_wanted = false;
		loop_timer_stop(s->leader.retry);
		log_info("this replica no longer leads the management service");
		return;
	}
	sys_step("elected", "leader");
	step_up(s);
}

static void
on_fatal(const struct fault *f, void *arg)
{
	struct srv_server *s = arg;
	char               text[1200];

	srv_begin_failed(s);
	srv_cause_set_fault(&s->health.database, f);
	log_error("the system database has stopped: %s", fault_format(f, text, sizeof(text)));
	if (fault_has_resolution(f))
		log_error("%s", fault_format_resolution(f, text, sizeof(text)));
}

int
srv_db_open(struct srv_server *s, bool as_it_is, bool provisional, struct fault *f)
{
	struct sys_db_opts opts = {
	    .dir           = stor_raft_dir(s->storage),
	    .address       = s->net.replica_addr,
	    .replicas      = (const char *const *)s->net.replicas.v,
	    .n_replicas    = s->net.replicas.n,
	    .as_it_is      = as_it_is,
	    .provisional   = provisional,
	    .transport     = srv_raft_transport(s),
	    .on_leadership = on_leadership,
	    .on_fatal      = on_fatal,
	    .on_change     = on_change,
	    .on_lost_replica = on_lost_replica,
	    .arg           = s,
	};
	int r = sys_db_open(s->loop, &opts, &s->db, f);

	if (r == -EPROTO && s->net.replicas.n > 1 && f != NULL)
		fault_resolve(f,
			      "stop the server, move %s away and start it again: the other replicas have "
			      "the database and send it",
			      opts.dir);
	srv_cause_set_fault(&s->health.database, r < 0 ? f : NULL);
	return r;
}

int
srv_leader_init(struct srv_server *s)
{
	return loop_timer_new(s->loop, retry, s, &s->leader.retry);
}

void
srv_leader_fini(struct srv_server *s)
{
	s->leader.retry = loop_timer_free(s->leader.retry);
}
