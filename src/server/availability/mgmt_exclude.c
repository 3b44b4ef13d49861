/*
 * MgmtSvc.SystemExclude: an administrator takes ranks out of the system, or lets them back in. A rank
 * that is let back stays excluded until its engine joins again.
 */
#include <stdlib.h>

#include "common/foreign_phrases.h"
#include "mgmt/system.pb-c.h"
#include "server/availability/availability_private.h"
#include "server/group/group.h"
#include "server/mgmt/rank_results.h"
#include "server/request/resolve.h"

struct exclude_op {
	struct srv_availability *s;
	struct rpc_call         *call;
	struct srv_rank_results  results;
};

static void
op_free(struct exclude_op *op)
{
	srv_rank_results_fini(&op->results);
	free(op);
}

static void
op_fail(struct exclude_op *op, int err, const struct fault *f)
{
	srv_call_fail_db(op->s->deps.database, op->call, err, f);
	op_free(op);
}

static void
stored(int err, const struct fault *f, void *arg)
{
	struct exclude_op      *op   = arg;
	Mgmt__SystemExcludeResp resp = MGMT__SYSTEM_EXCLUDE_RESP__INIT;
	Shared__RankResult    **list = NULL;
	int                     r    = err;

	if (err == 0 && !srv_call_is_dry_run(op->call))
		srv_group_update(op->s->deps.group, false);
	if (r == 0)
		r = srv_rank_results_pack(&op->results, &list);
	if (r < 0) {
		op_fail(op, r, err < 0 ? f : NULL);
		return;
	}
	resp.n_results = op->results.list.n;
	resp.results   = list;
	rpc_call_reply(op->call, &resp.base);
	free(list);
	op_free(op);
}

static int
change(struct exclude_op *op, const struct srv_selection *sel,
       const struct avail_command_actions *actions)
{
	_cleanup_(freep) uint32_t *ranks = NULL;
	bool                       clear = actions->stores != SYS_MEMBER_ADMIN_EXCLUDED;
	size_t                     n;
	int                        r = rank_set_array(&actions->ranks, &ranks, &n);

	for (size_t i = 0; r == 0 && i < sel->n; i++) {
		const struct sys_member *m    = sel->v[i];
		bool                     acts = rank_set_has(&actions->ranks, m->rank);

		r = srv_rank_results_add(
		    &op->results,
		    &(struct ctl_rank_result){
			.rank   = m->rank,
			.action = clear ? "clear admin-excluded state" : "set admin-excluded state",
			.state  = sys_member_state_name(acts ? actions->stores : m->state),
			.msg    = acts ? "" : FOREIGN_RANK_UNCHANGED,
			.addr   = m->addr});
	}
	if (r == 0 && srv_call_is_dry_run(op->call)) {
		stored(0, NULL, op);
		return 0;
	}
	return r
		   ?: sys_db_admin_exclude(srv_db_get(op->s->deps.database), ranks, n, clear,
					   stored, op);
}

void
srv_system_exclude(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemExcludeReq *req = (const Mgmt__SystemExcludeReq *)msg;
	struct srv_availability      *s   = arg;
	struct srv_selection          sel = {0};
	struct exclude_op            *op  = calloc(1, sizeof(*op));
	struct fault                  f   = FAULT_INIT;
	struct avail_command_event   e = {req->clear ? AVAIL_CMD_CLEAR_EXCLUDE : AVAIL_CMD_EXCLUDE};
	struct avail_command_actions actions = {0};
	int                          r;

	if (op == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	*op = (struct exclude_op){.s = s, .call = call};
	r   = srv_select_named(srv_db_get(s->deps.database), s->deps.names, req->ranks, req->hosts,
			       &sel, &f);
	if (r == 0)
		r = srv_command_step_on(s, e, &sel, &actions, &f) ?: change(op, &sel, &actions);
	rank_set_fini(&actions.ranks);
	srv_selection_fini(&sel);
	if (r < 0)
		op_fail(op, r, &f);
}
