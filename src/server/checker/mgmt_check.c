/*
 * The system checker's mode and policies, and the reports of engines: MgmtSvc.SystemCheckEnable, -Disable,
 * -GetPolicy, -SetPolicy and -EngineReport (ms-membership.md §9). Its runs are in mgmt_check_run.c.
 */
#include <string.h>

#include "common/advice.h"
#include "common/der.h"
#include "common/log.h"
#include "common/ranks.h"
#include "rpc/message.h"
#include "server/availability/availability.h"
#include "server/checker/check_store.h"
#include "server/checker/checker_private.h"
#include "server/pools/pools.h"
#include "shared/check_engine.pb-c.h"

static void
advise_on_late_ranks(const char *ranks, struct fault *f)
{
	fault_advise(
	    f, ADVICE(WAIT),
	    "wait until " CMD_NAME("dmg system query") " shows these ranks as checkerstarted");
	fault_advise(f, ADVICE(EXCLUDE_RANKS, .ranks = ranks),
		     "if they are lost for good, exclude them, which gives up the data that only "
		     "they hold: " CMD_HARM(EXCLUDE_RANKS, "dmg system exclude --ranks " OPT_ARG),
		     ranks);
}

/* Fault 1101 unless every member is in one of the states; `names` is how the error has them. */
static int
check_states(const struct srv_checker *s, uint32_t mask, const char *names, struct fault *f)
{
	struct sys_members     ms    = sys_db_members(srv_db_get(s->database));
	struct rank_set        wrong = RANK_SET_INIT;
	_cleanup_(freep) char *text  = NULL;
	int                    r     = 0;

	for (size_t i = 0; r == 0 && i < ms.n; i++)
		if (((uint32_t)ms.v[i]->state & mask) == 0)
			r = rank_set_add(&wrong, ms.v[i]->rank);
	if (r == 0 && !rank_set_empty(&wrong)) {
		text = rank_set_text(&wrong);
		r    = fault_set(f, FAULT_SYSTEM_CHECKER_INVALID_MEMBER_STATES,
				 "members not in expected states (%s): %s", names,
                              text == NULL ? "" : text);
		if ((mask & SYS_MEMBER_STOPPED) != 0)
			fault_advise(
			    f, ADVICE(STOP_RANKS),
			    "stop the system, which ends all I/O: " CMD_HARM(
				STOP_RANKS, "dmg system stop") "; exclude the members that cannot "
							       "be reached, then repeat");
		else
			advise_on_late_ranks(text ?: "RANKS", f);
	}
	rank_set_fini(&wrong);
	return r;
}

int
srv_checker_ready(const struct srv_checker *s, struct fault *f)
{
	if (!srv_checker_is_enabled(s->database))
		return fault_set(f, FAULT_SYSTEM_CHECKER_NOT_ENABLED,
				 "system checker is not enabled");
	return check_states(s, SYS_MEMBER_ADMIN_EXCLUDED | SYS_MEMBER_CHECKER_STARTED,
			    "AdminExcluded|CheckerStarted", f);
}

/* ---- answers that wait for the database ---- */

struct commit {
	struct srv_checker *s;
	struct rpc_call    *call;
	ProtobufCMessage   *resp;
};

static void
committed(int err, const struct fault *f, void *arg)
{
	struct commit *c = arg;

	if (err == 0)
		rpc_call_reply(c->call, c->resp);
	else
		srv_call_fail_db(c->s->database, c->call, err, f);
	protobuf_c_message_free_unpacked(c->resp, NULL);
	free(c);
}

void
srv_checker_commit(struct srv_checker *s, struct rpc_call *call,
		   const struct srv_checker_change *change, const ProtobufCMessage *resp)
{
	struct commit *c = malloc(sizeof(*c));
	struct fault   f = FAULT_INIT;
	int            r = -ENOMEM;

	if (change->attrs.n == 0) {
		free(c);
		rpc_call_reply(call, resp);
		return;
	}
	if (c != NULL)
		*c = (struct commit){.s = s, .call = call, .resp = rpc_message_copy(resp)};
	if (c != NULL && c->resp != NULL)
		r = sys_db_set_attrs(srv_db_get(s->database), change->attrs.v, change->attrs.n,
				     committed, c);
	if (r == 0)
		return;
	if (c != NULL && c->resp != NULL)
		protobuf_c_message_free_unpacked(c->resp, NULL);
	free(c);
	srv_call_fail_db(s->database, call, r, &f);
}

static void
reply_status(struct rpc_call *call, int32_t status)
{
	Mgmt__DaosResp resp = MGMT__DAOS_RESP__INIT;

	resp.status = status;
	rpc_call_reply(call, &resp.base);
}

/* ---- on and off ---- */

struct toggle {
	struct srv_checker *s;
	struct rpc_call    *call;
	bool                on;
};

/* Who is started: the group. Who is stopped: those the checker runs on. */
static int
pick_ranks(const struct srv_checker *s, bool on, struct rank_set *ret)
{
	struct sys_members       ms    = sys_db_members(srv_db_get(s->database));
	struct sys_group_member *group = calloc(ms.n + 1, sizeof(*group));
	size_t                   n     = 0;
	int                      r     = group == NULL ? -ENOMEM : 0;

	if (r == 0 && on)
		n = sys_group_map(&ms, group);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = rank_set_add(ret, group[i].rank);
	for (size_t i = 0; r == 0 && !on && i < ms.n; i++)
		if (ms.v[i]->state == SYS_MEMBER_CHECKER_STARTED)
			r = rank_set_add(ret, ms.v[i]->rank);
	free(group);
	return r;
}

static void
toggled(int err, const struct fault *f, void *arg)
{
	struct toggle         *t     = arg;
	struct rank_set        ranks = RANK_SET_INIT;
	struct fault           told  = FAULT_INIT;
	_cleanup_(freep) char *text  = NULL;

	if (err == 0 && srv_db_get(t->s->database) == NULL)
		err = -ECANCELED;
	if (err < 0) {
		srv_call_fail_db(t->s->database, t->call, err, f);
		free(t);
		return;
	}
	log_notice("system checker is %s", t->on ? "enabled" : "disabled");
	err  = pick_ranks(t->s, t->on, &ranks);
	text = err == 0 ? rank_set_wire_text(&ranks) : NULL;
	if (err < 0 || text == NULL)
		srv_call_fail(t->call, -ENOMEM, &told);
	else if (!rank_set_empty(&ranks))
		srv_system_check_ranks(t->s->availability, t->call, text, !t->on);
	else if (!t->on)
		reply_status(t->call, 0); /* nothing runs */
	else
		srv_call_fail(
		    t->call,
		    fault_plain(&told, -ENOENT, "failed to get group map: " SRV_TEXT_EMPTY_GROUP),
		    &told);
	rank_set_fini(&ranks);
	free(t);
}

static void
toggle(struct srv_checker *s, struct rpc_call *call, bool on)
{
	struct sys_attr a = {.key = SYS_ATTR_CHECKER_ENABLED, .value = on ? "true" : "false"};
	struct toggle  *t = malloc(sizeof(*t));
	struct fault    f = FAULT_INIT;
	int             r = -ENOMEM;

	if (t != NULL) {
		*t = (struct toggle){.s = s, .call = call, .on = on};
		r  = sys_db_set_attrs(srv_db_get(s->database), &a, 1, toggled, t);
	}
	if (r == 0)
		return;
	free(t);
	srv_call_fail_db(s->database, call, r, &f);
}

void
srv_checker_enable(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_checker *s = arg;
	struct fault        f = FAULT_INIT;
	int                 r;

	if (srv_checker_is_enabled(s->database)) {
		reply_status(call, -DER_ALREADY);
		return;
	}
	r = check_states(s, SYS_MEMBER_ADMIN_EXCLUDED | SYS_MEMBER_STOPPED, "AdminExcluded|Stopped",
			 &f);
	if (r < 0)
		srv_call_fail(call, r, &f);
	else
		toggle(s, call, true);
}

void
srv_checker_disable(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_checker *s = arg;

	if (srv_checker_is_enabled(s->database))
		toggle(s, call, false);
	else
		reply_status(call, -DER_ALREADY);
}

/* ---- policies ---- */

void
srv_checker_get_policy(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__CheckGetPolicyReq *req  = (const Mgmt__CheckGetPolicyReq *)msg;
	Mgmt__CheckGetPolicyResp       resp = MGMT__CHECK_GET_POLICY_RESP__INIT;
	struct srv_checker            *s    = arg;
	struct srv_policies            p;
	struct fault                   f = FAULT_INIT;
	int                            r = srv_checker_ready(s, &f);

	if (r < 0) {
		srv_call_fail(call, r, &f);
		return;
	}
	if (!req->last_used ||
	    !srv_policies_load(srv_db_get(s->database), SYS_ATTR_CHECKER_LATEST, &p))
		(void)srv_policies_load(srv_db_get(s->database), SYS_ATTR_CHECKER_POLICIES,
					&p); /* else defaults */
	srv_policies_keep(&p, req->classes, req->n_classes);
	resp.policies   = p.list;
	resp.n_policies = p.n;
	rpc_call_reply(call, &resp.base);
}

/* A request that waits for the engine; the request is a copy. */
struct set_policy {
	struct srv_checker      *s;
	struct rpc_call         *call;
	Mgmt__CheckSetPolicyReq *req;
};

static int
store_policies(struct set_policy *sp)
{
	struct srv_checker_change change = {0};
	Mgmt__DaosResp            resp   = MGMT__DAOS_RESP__INIT;
	struct srv_policies       p;
	int                       r;

	(void)srv_policies_load(srv_db_get(sp->s->database), SYS_ATTR_CHECKER_POLICIES,
				&p); /* else defaults */
	srv_policies_merge(&p, sp->req->policies, sp->req->n_policies);
	r = srv_checker_put_policies(&change, SYS_ATTR_CHECKER_POLICIES, &p);
	if (r == 0)
		srv_checker_commit(sp->s, sp->call, &change, &resp.base);
	srv_checker_change_fini(&change);
	return r;
}

static void
policy_set(int err, const struct fault *f, ProtobufCMessage *resp, void *arg)
{
	struct set_policy *sp   = arg;
	struct fault       told = FAULT_INIT;

	if (err < 0 && f != NULL)
		told = *f;
	if (err == 0 && srv_pool_status(resp) != 0)
		reply_status(sp->call, srv_pool_status(resp));
	else if (err == 0)
		err = srv_db_get(sp->s->database) == NULL ? -ECANCELED : store_policies(sp);
	if (err == -ECANCELED)
		srv_call_fail_db(sp->s->database, sp->call, err, NULL);
	else if (err < 0)
		srv_call_fail(sp->call, err, &told);
	protobuf_c_message_free_unpacked(&sp->req->base, NULL);
	free(sp);
}

void
srv_checker_set_policy(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_checker *s  = arg;
	struct fault        f  = FAULT_INIT;
	int                 r  = srv_checker_ready(s, &f);
	struct set_policy  *sp = r == 0 ? calloc(1, sizeof(*sp)) : NULL;

	if (r == 0 && sp == NULL)
		r = -ENOMEM;
	if (r == 0) {
		*sp =
		    (struct set_policy){.s = s, .call = call, .req = rpc_message_copy(msg)};
		r = sp->req == NULL ? -ENOMEM
				    : srv_engine_call(s->pools, DRPC_MGMT_CHECKER_SET_POLICY, msg,
						      &mgmt__daos_resp__descriptor,
						      srv_call_time_ms(call), policy_set, sp, NULL);
	}
	if (r == 0)
		return;
	if (sp != NULL && sp->req != NULL)
		protobuf_c_message_free_unpacked(&sp->req->base, NULL);
	free(sp);
	srv_call_fail(call, r, &f);
}

/* ---- reports ---- */

/* A label for people, where the engine knew none. -EINVAL: the pool's UUID is none. */
static int
add_label(const struct srv_checker *s, Chk__CheckReport *r)
{
	const struct sys_pool *p;
	struct uuid            uuid;

	if (!str_empty(r->pool_label) || str_empty(r->pool_uuid))
		return 0;
	if (uuid_from_text(r->pool_uuid, &uuid) < 0)
		return -EINVAL;
	p = sys_db_pool(srv_db_get(s->database), &uuid);
	return p == NULL || p->label == NULL ? 0 : srv_set_text(&r->pool_label, p->label);
}

static int
put_finding(const struct srv_checker *s, Chk__CheckReport *r, struct srv_checker_change *change)
{
	int err = r == NULL ? -EINVAL : add_label(s, r);

	if (err == 0)
		err = srv_finding_annotate(r);
	return err == 0 ? srv_checker_put(change, r) : err;
}

void
srv_checker_engine_report(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_checker       *s      = arg;
	Shared__CheckReportReq   *req    = rpc_message_copy(msg);
	Shared__CheckReportResp   resp   = SHARED__CHECK_REPORT_RESP__INIT;
	struct srv_checker_change change = {0};
	struct fault              f      = FAULT_INIT;
	int                       r      = req == NULL ? -ENOMEM : 0;

	if (r == 0 && req->report != NULL)
		r = srv_checker_ready(s, &f);
	if (r == 0)
		r = put_finding(s, req->report, &change);
	if (r == -EINVAL && !f.set) { /* the engine is to know that its report is at fault */
		resp.status = -DER_INVAL;
		r           = 0;
	}
	if (r == 0)
		srv_checker_commit(s, call, &change, &resp.base);
	else
		srv_call_fail(call, r, &f);
	srv_checker_change_fini(&change);
	if (req != NULL)
		shared__check_report_req__free_unpacked(req, NULL);
}
