/*
 * AddressSvc.SetAddress. The leader asks the old and the new address for their engines, and
 * system/address.c decides. The client then changes the replica set and starts the ranks.
 */
#include <stdio.h>
#include <string.h>

#include "admin/address.pb-c.h"
#include "common/log.h"
#include "common/ranks.h"
#include "control/fanout.h"
#include "control/retry.h"
#include "health/health.pb-c.h"
#include "server/group/group.h"
#include "server/mgmt/mgmt_private.h"
#include "system/address.h"

#define PROBE_MS 3000

enum { OLD, NEW };

struct address_op {
	struct srv_mgmt      *s;
	struct rpc_call      *call;
	struct sys_move       move;
	Health__HostStatusReq probe;
	bool                  configured_replica[2]; /* by OLD and NEW */
	bool                  starting;              /* the new host is not ready to tell */
	struct fault          fault;
};

static void
op_fail(struct address_op *op, int err, const struct fault *f)
{
	srv_call_fail_db(op->s->database, op->call, err, f);
	free(op);
}

static bool
is_voter(const struct srv_mgmt *s, const char *address)
{
	struct rep_info group;

	sys_db_info(srv_db_get(s->database), &group);
	return srv_is_voter(&group, address);
}

static bool
must_remove_replica(const struct address_op *op)
{
	return is_voter(op->s, op->move.from.address) && !op->configured_replica[OLD];
}

/* The ranks at the new address that are in none of these states. NULL without memory. */
static char *
ranks_except(const struct address_op *op, unsigned states)
{
	struct sys_members ms    = sys_db_members(srv_db_get(op->s->database));
	struct rank_set    ranks = RANK_SET_INIT;
	char              *text;
	int                r = 0;

	for (size_t i = 0; r == 0 && i < op->move.to.n_engines; i++) {
		const struct sys_member *m = sys_members_by_rank(&ms, op->move.to.engines[i].rank);

		if (m != NULL && str_eq(m->addr, op->move.to.address) && (m->state & states) == 0)
			r = rank_set_add(&ranks, m->rank);
	}
	text = r == 0 ? rank_set_text(&ranks) : NULL;
	rank_set_fini(&ranks);
	return text;
}

static int
reply(struct address_op *op)
{
	Admin__SetAddressResp  resp  = ADMIN__SET_ADDRESS_RESP__INIT;
	_cleanup_(freep) char *ranks = ranks_except(op, 0);
	_cleanup_(freep) char *to_start =
	    ranks_except(op, SYS_MEMBER_ADMIN_EXCLUDED | SYS_MEMBER_JOINED);

	if (ranks == NULL || to_start == NULL)
		return -ENOMEM;
	resp.old_address    = op->move.from.address;
	resp.new_address    = op->move.to.address;
	resp.ranks          = ranks;
	resp.ranks_to_start = to_start;
	resp.remove_replica = must_remove_replica(op);
	resp.add_replica    = op->configured_replica[NEW] && !is_voter(op->s, resp.new_address);
	log_notice("the address of ranks %s was changed from %s to %s by command", ranks,
		   resp.old_address, resp.new_address);
	rpc_call_reply(op->call, &resp.base);
	return 0;
}

static void
on_stored(int err, const struct fault *f, void *arg)
{
	struct address_op *op = arg;
	int                r  = err < 0 ? err : reply(op);

	if (r < 0) {
		op_fail(op, r, err < 0 ? f : NULL);
		return;
	}
	srv_group_update(op->s->group, false);
	free(op);
}

/* With no rank to move, the request is valid only as the rest of an interrupted move. */
static int
check_work_left(struct address_op *op)
{
	_cleanup_(freep) char *down = ranks_except(op, SYS_MEMBER_JOINED);

	if (down == NULL)
		return -ENOMEM;
	if (!str_empty(down) || must_remove_replica(op) ||
	    (op->configured_replica[NEW] && !is_voter(op->s, op->move.to.address)))
		return 0;
	return fault_plain(&op->fault, -ENOENT,
			   "nothing to move from %s: the ranks of the server at %s have already "
			   "joined with that address; " MARK_FIX "see " CMD("dmg system query -v"),
			   op->move.from.address, op->move.to.address);
}

static int
submit(struct address_op *op)
{
	struct sys_db     *db = srv_db_get(op->s->database);
	struct sys_members ms;
	int                r;

	if (db == NULL || op->s->host->stopping)
		return -ECANCELED;
	if (op->starting)
		return -EBUSY; /* the client retries */
	if (op->move.to.contact != SYS_CONTACT_ANSWERED)
		return -EHOSTUNREACH;
	ms = sys_db_members(db);
	r  = sys_move_check(&ms, &op->move, &op->fault);
	if (r == 0)
		r = check_work_left(op);
	if (r < 0)
		return r;
	if (must_remove_replica(op) && !op->configured_replica[NEW])
		return fault_plain(
		    &op->fault, -EINVAL,
		    "%s is a replica: replace it by %s in that host's "
		    "mgmt_svc_replicas and restart its server safely (docs/maintenance.md)",
		    op->move.from.address, op->move.to.address);
	return sys_db_move_host(db, &op->move, on_stored, op);
}

static void
on_probed(void *arg)
{
	struct address_op *op = arg;
	int                r  = submit(op);

	if (r < 0)
		op_fail(op, r, &op->fault);
}

static void
take_status(struct address_op *op, size_t index, const Health__HostStatusResp *resp)
{
	struct sys_host_report *report = index == OLD ? &op->move.from : &op->move.to;

	op->configured_replica[index] = str_eq(resp->address, report->address);
	report->contact               = SYS_CONTACT_ANSWERED;
	report->n_engines             = MIN(resp->n_engines, ARRAY_SIZE(report->engines));
	for (size_t i = 0; i < report->n_engines; i++) {
		const Health__Engine *engine = resp->engines[i];

		report->engines[i].rank    = engine->rank;
		report->engines[i].running = engine->state != HEALTH__ENGINE__STATE__STOPPED &&
					     engine->state != HEALTH__ENGINE__STATE__FAILED;
		if (index == NEW && engine->rank == DAOS_RANK_NIL &&
		    engine->state == HEALTH__ENGINE__STATE__STARTING)
			op->starting = true;
	}
}

static void
on_status(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct address_op *op = arg;
	char               text[400];

	if (status->code == RPC_OK)
		take_status(op, index, (const Health__HostStatusResp *)resp);
	else if (index == NEW && ctl_status_is_unavailable(status))
		op->starting = true;
	else if (index == NEW && status->fault.code == FAULT_SERVER_OTHER_SYSTEM)
		(void)fault_plain(&op->fault, -EXDEV, "%s: %s", host, status->fault.description);
	else if (index == NEW) {
		(void)fault_plain(&op->fault, -EHOSTUNREACH, "%s cannot be the new address: %s",
				  host, rpc_status_format(status, text, sizeof(text)));
		srv_resolve_peer_failure(&op->fault, host, status);
	} else if (status->detail == RPC_DETAIL_FAULT &&
		   status->fault.code == FAULT_CLIENT_CONNECTION_REFUSED)
		op->move.from.contact = SYS_CONTACT_REFUSED;
}

/* Names are refused: during a move, a name may stand for either address. */
static int
parse_address(struct address_op *op, const char *text, char ret[SYS_ADDR_SIZE])
{
	char full[2 * SYS_ADDR_SIZE];

	(void)snprintf(full, sizeof(full), "%.64s:%d", text, (int)op->s->cfg->port);
	if (sys_join_addr(strchr(text, ':') != NULL ? text : full, "", ret) < 0)
		return fault_plain(&op->fault, -EINVAL,
				   "\"%.64s\" is not a numeric address (IP or IP:PORT)", text);
	return 0;
}

static int
start_probes(struct address_op *op)
{
	const char *hosts[]         = {[OLD] = op->move.from.address, [NEW] = op->move.to.address};
	struct ctl_fanout_opts opts = {.service     = &health__health_svc__descriptor,
				       .method      = "HostStatus",
				       .req         = &op->probe.base,
				       .hosts       = hosts,
				       .n_hosts     = ARRAY_SIZE(hosts),
				       .deadline_ms = PROBE_MS,
				       .on_result   = on_status,
				       .on_done     = on_probed,
				       .arg         = op};

	if (str_eq(hosts[OLD], hosts[NEW]))
		return fault_plain(&op->fault, -EINVAL, "the old and the new address are the same");
	health__host_status_req__init(&op->probe);
	op->move.asked_ns = loop_wall_ms(op->s->loop) * 1000000;
	return ctl_fanout_start(op->s->client, &opts, NULL, &op->fault);
}

void
srv_set_address(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Admin__SetAddressReq *req = (const Admin__SetAddressReq *)msg;
	struct address_op          *op  = malloc(sizeof(*op));
	int                         r;

	if (op == NULL) {
		srv_call_fail(call, -ENOMEM, &(struct fault)FAULT_INIT);
		return;
	}
	*op = (struct address_op){.s = arg, .call = call, .move.force = req->force};
	r   = parse_address(op, req->old_address, op->move.from.address);
	if (r == 0)
		r = parse_address(op, req->new_address, op->move.to.address);
	if (r == 0)
		r = start_probes(op);
	if (r < 0)
		op_fail(op, r, &op->fault);
}
