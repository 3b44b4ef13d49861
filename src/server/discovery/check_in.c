/*
 * A host believes the leader that it has found itself: by a join, or by a check-in. An announcement
 * can come from any server, so it is only a reason to check in, unless it is from that same leader's
 * database.
 */
#include <string.h>

#include "common/log.h"
#include "server/discovery/discovery_private.h"
#include "server/request/leader_info.h"

#define CALL_MS       15000
#define HOLD_MS       3000
#define RETRY_MIN_MS  1000ULL
#define RETRY_DOUBLES 8U /* about four minutes, for a leader that never has the method */

static bool
lacks_identity(const struct har_instance *i)
{
	return har_instance_state(i) == HAR_STATE_READY && har_instance_system_id(i) == 0;
}

/* Its join may have been answered by an earlier leader. */
static bool
is_coming_up(const struct har_instance *i)
{
	return har_instance_state(i) == HAR_STATE_JOINING ||
	       har_instance_state(i) == HAR_STATE_SETTING_UP;
}

static bool
any_engine(const struct srv_discovery *s, bool (*test)(const struct har_instance *i))
{
	for (size_t i = 0; i < har_harness_count(s->harness); i++)
		if (test(har_harness_get(s->harness, i)))
			return true;
	return false;
}

static bool
has_refused_engine(const struct srv_discovery *s)
{
	for (unsigned i = 0; i < har_harness_count(s->harness); i++)
		if (srv_engines_is_refused(s->deps.engines, i))
			return true;
	return false;
}

static bool
is_member(const Admin__CheckInResp *resp, const struct har_instance *i)
{
	for (size_t k = 0; k < resp->n_member_uuids; k++)
		if (str_eq(resp->member_uuids[k], har_instance_uuid(i)->s))
			return true;
	return false;
}

/* A host that went ahead of its copy would make that count as superseded, with all that only it holds. */
static bool
keeps_other_copy(const struct srv_discovery *s, struct db_ref offer)
{
	const struct srv_db *db = s->deps.database;

	return db_ref_differs(har_harness_database(s->harness), offer) && srv_db_is_replica(db) &&
	       srv_db_state(db) != SRV_DB_NONE && !srv_db_is_blank(db) && !srv_db_has_failed(db) &&
	       srv_db_ref(db).id != offer.id;
}

static void
take_answer(struct srv_discovery *s, const Admin__CheckInResp *resp)
{
	uint64_t           own = srv_discovery_host_id(s);
	struct srv_learned learned;

	if (resp->system == NULL || srv_learned_from_info(resp->system, &learned) < 0 ||
	    (own != 0 ? own != learned.system_id : resp->n_member_uuids == 0) ||
	    !db_ref_may_follow(har_harness_database(s->harness),
			       srv_leader_database(resp->system)) ||
	    keeps_other_copy(s, srv_leader_database(resp->system)))
		return;
	/* A restored database may not know this host's engines yet. */
	har_harness_follow(s->harness, learned.system_id, srv_leader_database(resp->system));
	if (resp->n_member_uuids > 0)
		srv_known_set(s, &learned);
	for (size_t k = 0; k < har_harness_count(s->harness); k++) {
		struct har_instance *i = har_harness_get(s->harness, k);

		if (lacks_identity(i) && is_member(resp, i)) /* else its next join brings it */
			(void)har_instance_set_system_id(i, learned.system_id);
	}
}

void
srv_checkin_release(struct loop_timer *timer, void *discovery)
{
	struct srv_checkin *c    = &((struct srv_discovery *)discovery)->check_in;
	__typeof__(c->held) held = c->held;

	c->held = (__typeof__(c->held)){0};
	if (c->held_limit != NULL)
		loop_timer_stop(c->held_limit);
	vec_foreach (&held, call)
		rpc_call_resume(*call);
	vec_fini(&held);
}

static void
on_answer(const struct rpc_status *status, const ProtobufCMessage *resp, void *arg)
{
	struct srv_discovery *s = arg;
	struct srv_checkin   *c = &s->check_in;
	uint64_t              delay_ms;
	char                  text[1200];

	c->call = NULL;
	if (status->code == RPC_OK) {
		c->failures = 0;
		take_answer(s, (const Admin__CheckInResp *)resp);
		srv_checkin_release(NULL, s);
		if (!c->wanted && has_refused_engine(s))
			loop_timer_start(c->pause, SRV_REFUSED_CHECK_IN_MS, 0);
		srv_discovery_wake(s);
		return;
	}
	log_debug("check-in at the leader: %s", rpc_status_format(status, text, sizeof(text)));
	delay_ms = RETRY_MIN_MS << MIN(c->failures, RETRY_DOUBLES);
	if (has_refused_engine(s))
		delay_ms = MIN(delay_ms, SRV_REFUSED_CHECK_IN_MS);
	loop_timer_start(c->pause, c->wanted ? 0 : delay_ms, 0);
	c->failures++;
	c->wanted = true;
}

static int
send_check_in(struct srv_discovery *s)
{
	Admin__CheckInReq          req = ADMIN__CHECK_IN_REQ__INIT;
	Admin__CheckInReq__Engine  engines[HAR_INSTANCES_MAX];
	Admin__CheckInReq__Engine *list[HAR_INSTANCES_MAX];

	req.address            = s->deps.host->net.control_addr;
	req.has_refused_engine = has_refused_engine(s);
	req.engines            = list;
	for (size_t k = 0; k < har_harness_count(s->harness); k++) {
		const struct har_instance *i = har_harness_get(s->harness, k);

		if (har_instance_rank(i) == DAOS_RANK_NIL)
			continue;
		admin__check_in_req__engine__init(&engines[k]);
		engines[k].rank       = har_instance_rank(i);
		engines[k].uuid       = TEXT(har_instance_uuid(i)->s);
		list[req.n_engines++] = &engines[k];
	}
	return ctl_ms_call(s->deps.client,
			   &(struct ctl_ms_opts){.service  = &admin__discovery_svc__descriptor,
						 .method   = "CheckIn",
						 .req      = &req.base,
						 .total_ms = CALL_MS,
						 .cb       = on_answer,
						 .arg      = s},
			   &s->check_in.call);
}

void
srv_checkin_advance(struct srv_discovery *s)
{
	struct srv_checkin *c = &s->check_in;

	if (c->call != NULL || loop_timer_active(c->pause))
		return;
	if (!has_refused_engine(s) && (!c->wanted || !har_harness_has_rank(s->harness) ||
				       s->known.busy || any_engine(s, is_coming_up)))
		return;
	if (send_check_in(s) == 0)
		c->wanted = false;
	else
		loop_timer_start(c->pause, RETRY_MIN_MS, 0);
}

void
srv_discovery_check_in(struct srv_discovery *s)
{
	if (s->detached)
		return;
	s->check_in.wanted = true;
	loop_timer_stop(s->check_in.pause);
	srv_discovery_wake(s);
}

bool
srv_discovery_hold_for_check_in(struct srv_discovery *s, struct rpc_call *call)
{
	struct srv_checkin *c = &s->check_in;

	if (s->detached || s->deps.host->stopping)
		return false;
	if (c->held.n == 0) {
		c->call = ctl_ms_cancel(c->call); /* it may be in a long pause */
		if (send_check_in(s) < 0)
			return false;
		loop_timer_start(c->held_limit, HOLD_MS, 0);
	}
	return vec_push(&c->held, call) == 0;
}

void
srv_checkin_on_join(const Admin__SystemInfo *info, void *discovery)
{
	struct srv_discovery *s = discovery;
	struct srv_learned    learned;

	if (info != NULL && srv_learned_from_info(info, &learned) == 0)
		srv_known_set(s, &learned);
	srv_discovery_wake(s);
}

void
srv_handle_announce(struct rpc_call *call, const ProtobufCMessage *req, void *arg)
{
	struct srv_discovery     *s     = arg;
	const struct srv_learned *known = &s->known.learned;
	struct db_ref             own   = har_harness_database(s->harness);
	struct db_ref             offer = srv_leader_database((const Admin__SystemInfo *)req);
	Admin__AnnounceResp       resp  = ADMIN__ANNOUNCE_RESP__INIT;
	struct srv_learned        learned;
	struct fault              f = FAULT_INIT;

	if (srv_learned_from_info((const Admin__SystemInfo *)req, &learned) < 0) {
		(void)fault_plain(&f, -EINVAL,
				  "the announcement names no valid system or replicas");
		rpc_call_fail_fault(call, &f);
		return;
	}
	if (!srv_learned_equal(known, &learned) || any_engine(s, lacks_identity) ||
	    has_refused_engine(s) || own.id != offer.id || own.number < offer.number)
		srv_discovery_check_in(s);
	if (!s->known.loaded) {
		/* The leader repeats only what failed, and the host may know no other way to it. */
		_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;

		log_debug("replica %s is announced before the known replicas are read",
			  learned.replicas[0]);
		rpc_status_set(&status, RPC_UNAVAILABLE, "the host has not read its storage yet");
		rpc_call_fail(call, &status);
		return;
	}
	if (learned.system_id == known->system_id && learned.generation == known->generation)
		srv_known_set(s, &learned);
	rpc_call_reply(call, &resp.base);
}
