/*
 * MgmtSvc.SystemErase. The leader has all engines of the system forget their superblocks, tells the
 * other replicas, saves and removes its own database and, having answered, starts over as a new process. A replica
 * that does not lead erases only itself, and only when the leader says so.
 */
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/advice.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/ranks.h"
#include "common/str.h"
#include "control/retry.h"
#include "embedded/pool_ext.h"
#include "mgmt/mgmt.pb-c.h"
#include "server/backup/backup.h"
#include "server/ctl/ctl.h"
#include "server/eventlog/eventlog.h"
#include "server/mgmt/erase_check.h"
#include "server/mgmt/mgmt_private.h"
#include "server/mgmt/rank_results.h"
#include "storage/storage.h"

struct erase_op {
	struct srv_mgmt        *s;
	struct rpc_call        *call;
	uint64_t                deadline_ms; /* loop time */
	struct srv_rank_results results;
	bool                    failed;    /* some rank */
	bool                    all_ranks; /* are being reset, not only those that seem to run */
	struct fault            missed;    /* a voter that was not reached */
	struct rep_info         group;
	struct srv_ctl_waiter   waiter;
	Mgmt__SystemEraseReq    to_peers;
	struct fault            fault; /* of a peer or of the removal */
	VEC(char *) notes;             /* for the administrator; each starts with its host */
};

/* ---- end ---- */

static void
op_free(struct erase_op *op)
{
	vec_foreach (&op->notes, note)
		free(*note);
	vec_fini(&op->notes);
	srv_rank_results_fini(&op->results);
	free(op);
}

/* It takes the note. One that finds no memory is still in the log of its host. */
static void
add_note(struct erase_op *op, char *note)
{
	if (note != NULL && vec_push(&op->notes, note) < 0)
		free(note);
}

static void
op_fail(struct erase_op *op, int err)
{
	char *text = op->fault.description;

	vec_foreach (&op->notes, note)
		(void)marks_snprintf(text + strlen(text),
				     sizeof(op->fault.description) - strlen(text),
				     "; " MARK_REASON "%s", *note);
	srv_call_fail(op->call, err, &op->fault);
	op_free(op);
}

static void
op_reply(struct erase_op *op)
{
	Mgmt__SystemEraseResp   resp = MGMT__SYSTEM_ERASE_RESP__INIT;
	Shared__RankResult    **list = NULL;
	int                     r    = srv_rank_results_pack(&op->results, &list);
	Embedded__PoolExtension ext  = EMBEDDED__POOL_EXTENSION__INIT;

	ext.warnings   = op->notes.v;
	ext.n_warnings = op->notes.n;
	if (r == 0 && ext.n_warnings > 0)
		r = pool_ext_add(&resp.base, &ext);
	if (r < 0) {
		free(list);
		op_fail(op, r);
		return;
	}
	resp.n_results = op->results.list.n;
	resp.results   = list;
	rpc_call_reply(op->call, &resp.base);
	pool_ext_clear(&resp.base);
	free(list);
	op_free(op);
}

/* ---- our own part ---- */

static void
remove_database(void *arg)
{
	struct erase_op       *op  = arg;
	const char            *dir = stor_raft_dir(op->s->storage);
	char                   kept[PATH_MAX];
	_cleanup_(freep) char *saved = srv_backup_save_copies(op->s->host, op->s->storage);

	if (saved != NULL)
		add_note(op, str_format("%s: %s", op->s->host->net.replica_addr, saved));
	/* Engines that never became members have superblocks too. */
	for (unsigned i = 0; i < op->s->cfg->n_engines; i++)
		if (stor_superblock_remove(op->s->storage, i, &op->fault) < 0)
			return;
	if (dir != NULL && srv_eventlog_remove(dir) < 0)
		log_error("the event history beside %s could not be removed", dir);
	if (dir != NULL)
		(void)sys_generation_forget(dir); /* the next system overwrites it */
	/* Renamed first, so that a crash cannot leave half a database. */
	if (dir == NULL ||
	    (fs_exists(dir) && rep_dir_set_aside(dir, kept, sizeof(kept), &op->fault) < 0))
		return;
	(void)rep_dir_remove_set_aside(dir, &op->fault); /* the fault tells */
}

static void
database_removed(void *arg)
{
	struct erase_op *op = arg;
	struct srv_mgmt *s  = op->s;

	if (op->fault.set) {
		log_error("the system is erased but for the database: %s; remove it and start the "
			  "server again",
			  op->fault.description);
		op_fail(op, -EIO);
		srv_ctl_release_storage(s->ctl);
		return;
	}
	log_notice("the system is erased");
	op->fault = op->missed;
	if (op->fault.set)
		op_fail(op, -EHOSTUNREACH);
	else
		op_reply(op);
	s->on_erased(s->arg);
	srv_ctl_release_storage(s->ctl);
}

static void
database_closed(void *arg)
{
	struct erase_op *op = arg;
	int              r;

	r = loop_work_submit(op->s->loop, remove_database, database_removed, op);
	if (r < 0) {
		srv_ctl_release_storage(op->s->ctl);
		op_fail(op, r);
	}
}

/* An engine that is still starting would write its superblock again. */
static void
close_database(void *arg)
{
	struct erase_op      *op = arg;
	enum srv_boot_verdict verdict =
	    srv_ctl_await(op->s->ctl, &op->waiter, SRV_BOOT_DESTROY_STORAGE, close_database, op);

	if (verdict == SRV_BOOT_WAIT)
		return;
	srv_db_close(op->s->database, database_closed, op);
}

static bool
has_other_hosts(const struct sys_db *db)
{
	struct sys_members members = sys_db_members(db);
	struct rep_info    group;

	sys_db_info(db, &group);
	for (size_t i = 0; i < members.n; i++)
		if (members.v[i]->state != SYS_MEMBER_ADMIN_EXCLUDED &&
		    !srv_is_voter(&group, members.v[i]->addr))
			return true;
	return false;
}

bool
srv_mgmt_erase_left_hosts(const struct srv_mgmt *s)
{
	return s->erase_left_hosts;
}

/* From here on no request is taken. */
static void
erase_database(struct erase_op *op)
{
	struct srv_mgmt *s = op->s;
	int              r = -EALREADY;

	if (!srv_db_is_erasing(s->database))
		r = srv_ctl_claim_storage(s->ctl, SRV_BOOT_ERASE_CLAIMS);
	if (r < 0) {
		op_fail(op, fault_plain(&op->fault, -EALREADY,
					"%s is being erased or formatted already",
					s->host->net.replica_addr));
		return;
	}
	for (size_t i = 0; i < har_harness_count(s->harness); i++)
		(void)har_instance_stop(har_harness_get(s->harness, i),
					SIGKILL); /* it may have exited */
	s->erase_left_hosts =
	    srv_db_get(s->database) != NULL && has_other_hosts(srv_db_get(s->database));
	srv_db_begin_erase(s->database);
	close_database(op);
}

/* ---- the other replicas ---- */

/* The erase goes on without a peer that fails: the others are erased, and no leader could repeat it. */
static void
peer_answered(size_t index, const char *host, const struct rpc_status *status,
	      const ProtobufCMessage *resp, void *arg)
{
	struct erase_op                                   *op = arg;
	char                                               text[1200];
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext = NULL;

	if (status->code == RPC_OK && pool_ext_read(resp, &ext) == 0 && ext != NULL)
		for (size_t i = 0; i < ext->n_warnings; i++)
			add_note(op, strdup(ext->warnings[i]));
	if (status->code == RPC_OK || ctl_status_is_uninitialized(status))
		return;
	(void)rpc_status_format(status, text, sizeof(text));
	log_notice("replica %s was not erased: %s", host, text);
	if (ctl_status_is_connection(status) && !srv_is_voter(&op->group, host))
		return;
	(void)fault_plain(&op->missed, -EHOSTUNREACH,
			  "the system is erased, except for replica %s: %s", host, text);
	fault_advise(&op->missed, ADVICE(START_SERVER, .hosts = host), "start its server");
	fault_advise(&op->missed, ADVICE(FORCE_FORMAT),
		     "if its data is to go too, format all hosts with " CMD_HARM(
			 FORCE_FORMAT, "dmg storage format --force"));
}

static void
peers_done(void *arg)
{
	erase_database(arg);
}

/* Only the first configured replica starts a database. */
static void
note_missing_first_replica(struct erase_op *op)
{
	const struct srv_net *net = &op->s->host->net;

	if (net->configured.n > 0 && !srv_is_voter(&op->group, net->configured.v[0]))
		add_note(op, str_format(
				 "%s is no longer a replica, but a new system waits for it as the "
				 "first host of mgmt_svc_replicas. If it is gone for good, take "
				 "it out of that list on all hosts, so that an odd number "
				 "remains, and restart their servers",
				 net->configured.v[0]));
}

static int
tell_peers(struct erase_op *op)
{
	const struct srv_net         *net   = &op->s->host->net;
	_cleanup_(freep) const char **hosts = calloc(net->replicas.n + 1, sizeof(*hosts));
	uint64_t                      now   = loop_now_ms(op->s->loop);
	struct ctl_fanout_opts        opts  = {
		    .service     = &mgmt__mgmt_svc__descriptor,
		    .method      = "SystemErase",
		    .req         = &op->to_peers.base,
		    .hosts       = hosts,
		    .deadline_ms = op->deadline_ms > now ? op->deadline_ms - now : 1,
		    .on_result   = peer_answered,
		    .on_done     = peers_done,
		    .arg         = op,
        };

	if (hosts == NULL)
		return -ENOMEM;
	sys_db_info(srv_db_get(op->s->database), &op->group);
	note_missing_first_replica(op);
	for (size_t i = 0; i < net->replicas.n; i++)
		if (!str_eq(net->replicas.v[i], net->replica_addr))
			hosts[opts.n_hosts++] = net->replicas.v[i];
	if (opts.n_hosts == 0) {
		erase_database(op);
		return 0;
	}
	op->to_peers     = (Mgmt__SystemEraseReq)MGMT__SYSTEM_ERASE_REQ__INIT;
	op->to_peers.sys = op->s->cfg->name;
	return ctl_fanout_start(op->s->client, &opts, NULL, &op->fault);
}

/* ---- the engines ---- */

static int reset_ranks(struct erase_op *op);

static void
recorded(int err, const struct fault *f, void *arg)
{
	struct erase_op *op = arg;

	if (err < 0) {
		srv_call_fail_db(op->s->database, op->call, err, f);
		op_free(op);
		return;
	}
	if (op->failed) {
		op_reply(op);
		return;
	}
	if (op->all_ranks) {
		err = tell_peers(op);
	} else {
		op->all_ranks = true;
		err           = reset_ranks(op);
	}
	if (err < 0)
		op_fail(op, err);
}

/* Should the erasure end here, the records say which ranks have lost their format. */
static void
ranks_reset(const struct ctl_rank_result *results, size_t n, void *arg)
{
	struct erase_op *op = arg;
	int              r  = srv_db_get(op->s->database) == NULL ? -ECANCELED : 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct ctl_rank_result row = results[i];

		row.action = ctl_rank_op_action(CTL_RANKS_RESET_FORMAT);
		if (!row.errored && !str_empty(row.msg)) { /* its host has saved a copy */
			add_note(op, str_format("%s: %s", row.addr, row.msg));
			row.msg = "";
		}
		if (row.errored &&
		    str_eq(row.state,
			   "unknown")) { /* reset before, when that could not be recorded */
			row.errored = false;
			row.state   = "awaitformat";
		}
		op->failed = op->failed || row.errored;
		r          = srv_rank_results_add(&op->results, &row);
	}
	if (r == 0)
		r = srv_rank_results_store(&op->results, srv_db_get(op->s->database), false,
					   recorded, op);
	if (r < 0)
		op_fail(op, r);
}

static bool
seems_to_run(const struct sys_member *m)
{
	return m->state == SYS_MEMBER_JOINED || m->state == SYS_MEMBER_READY;
}

/* The ranks that the check has skipped, or the first round has reset. */
static int
ranks_with_result(const struct erase_op *op, struct rank_set *ret)
{
	_cleanup_(freep) uint32_t *ranks = calloc(op->results.list.n + 1, sizeof(*ranks));

	if (ranks == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < op->results.list.n; i++)
		ranks[i] = op->results.list.v[i].rank;
	return rank_set_add_array(ret, ranks, op->results.list.n);
}

/* Ranks that seem to run come first: when their hosts refuse, the stopped ranks have lost nothing. */
static int
reset_ranks(struct erase_op *op)
{
	struct sys_members                       ms = sys_db_members(srv_db_get(op->s->database));
	_cleanup_(freep) struct ctl_rank_target *targets = calloc(ms.n + 1, sizeof(*targets));
	_cleanup_(rank_set_fini) struct rank_set done    = RANK_SET_INIT;
	uint64_t                                 now     = loop_now_ms(op->s->loop);
	struct ctl_ranks_opts                    opts    = {
				  .op          = CTL_RANKS_RESET_FORMAT,
				  .targets     = targets,
				  .deadline_ms = op->deadline_ms > now ? op->deadline_ms - now : 1,
				  .on_done     = ranks_reset,
				  .arg         = op,
        };

	if (targets == NULL || ranks_with_result(op, &done) == -ENOMEM)
		return -ENOMEM;
	for (size_t i = 0; !op->all_ranks && i < ms.n; i++)
		if (seems_to_run(ms.v[i]))
			targets[opts.n_targets++] =
			    (struct ctl_rank_target){ms.v[i]->rank, ms.v[i]->addr};
	op->all_ranks = opts.n_targets == 0;
	/* What an erasure before this one has reset is not known to its host as a rank any more. */
	for (size_t i = 0; op->all_ranks && i < ms.n; i++)
		if (ms.v[i]->state != SYS_MEMBER_AWAIT_FORMAT &&
		    !rank_set_has(&done, ms.v[i]->rank))
			targets[opts.n_targets++] =
			    (struct ctl_rank_target){ms.v[i]->rank, ms.v[i]->addr};
	if (opts.n_targets == 0)
		return tell_peers(op);
	return ctl_ranks_start(op->s->client, &opts, NULL);
}

static void
hosts_checked(int err, void *arg)
{
	struct erase_op *op = arg;

	vec_foreach (&op->results.list, row)
		op->failed = op->failed || row->errored;
	if (err == 0 && op->failed) {
		op_reply(op);
		return;
	}
	if (err == 0 && op->fault.set) {
		op_fail(op, -EHOSTUNREACH);
		return;
	}
	if (err == 0 && !srv_db_is_leading(op->s->database))
		err = -ECANCELED;
	if (err == 0)
		err = reset_ranks(op);
	if (err < 0) {
		srv_call_fail_db(op->s->database, op->call, err, &op->fault);
		op_free(op);
	}
}

/* ---- handler ---- */

/* The leader tells the replicas; everybody else has to ask the leader. */
static bool
asked_by_server(const struct rpc_call *call)
{
	const char *said = rpc_call_header(call, "x-daos-component");

	if (rpc_call_is_secure(call))
		return rpc_call_cert_component(call) == SEC_COMPONENT_SERVER;
	return said != NULL && str_eq(said, "server");
}

/* A replica that erased itself for an administrator would leave the leader with its database. */
static void
redirect(struct srv_mgmt *s, struct rpc_call *call)
{
	struct rpc_status st = RPC_STATUS_INIT;

	rpc_status_not_leader(
	    &st, srv_db_get(s->database) == NULL ? "" : sys_db_leader(srv_db_get(s->database)),
	    (const char *const *)s->host->net.replicas.v, s->host->net.replicas.n);
	rpc_call_fail(call, &st);
	rpc_status_fini(&st);
}

void
srv_system_erase(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_mgmt *s = arg;
	struct fault     f = FAULT_INIT;
	struct erase_op *op;
	int              r;

	if (!srv_db_is_elected(s->database) && !asked_by_server(call)) {
		redirect(s, call);
		return;
	}
	if (srv_db_is_elected(s->database) && !srv_db_is_leading(s->database)) {
		fault_plain(&f, -EAGAIN, "%s", SRV_TEXT_STEP_UP);
		srv_call_fail(call, -EAGAIN, &f);
		return;
	}
	op = calloc(1, sizeof(*op));
	if (op == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	*op = (struct erase_op){
	    .s = s, .call = call, .deadline_ms = loop_now_ms(s->loop) + srv_call_time_ms(call)};
	if (!srv_db_is_elected(s->database)) {
		erase_database(op);
		return;
	}
	/* A silent host that is then skipped must leave time for the erase. */
	r = srv_erase_check(s, srv_call_time_ms(call) / 2 + 1, &op->results, &op->fault,
			    hosts_checked, op);
	if (r == -ENOENT)
		r = tell_peers(op);
	if (r < 0)
		op_fail(op, r);
}
