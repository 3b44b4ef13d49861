/*
 * CtlSvc.StorageFormat and --auto-format, in the order of format_steps. The host's state machine
 * (boot.h) decides when a format may begin, and when it may write. A format outlives its caller and
 * its deadline. Once it has begun, it also outlives a shutdown.
 */
#include <assert.h>
#include <signal.h>

#include "common/fs.h"
#include "common/log.h"
#include "common/str.h"
#include "config/volatile.h"
#include "ctl/storage.pb-c.h"
#include "harness/launch.h"
#include "loop/job.h"
#include "server/backup/backup.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/emptying.h"
#include "server/ctl/format_report.h"
#include "server/ctl/probe.h"
#include "server/ctl/release.h"
#include "server/db/db.h"
#include "server/engines/engines.h"
#include "server/host/orphans.h"
#include "server/host/state_paths.h"
#include "storage/replacement.h"

struct format_op {
	struct srv_op             base;
	struct srv_ctl           *s;
	bool                      is_automatic;
	struct stor_format_req    req;
	struct srv_release_answer answer;
	struct srv_emptying       emptying;
	struct srv_ctl_waiter     waiter;
	struct srv_format_report  report;
	int                       err;         /* of the last job */
	bool                      wants_new_ranks;
	bool                      kept_engine; /* --auto-format has found one formatted */

	/* What format_finish() must undo. */
	bool owns_storage;
	bool has_closed_database;
	bool must_start_engine; /* the one that is emptied */
};

/* ---- before anything is changed ---- */

/* A plain format claims only after its wait for the replicas, which must hold up no other command. */
static bool
format_is_plain(const void *arg)
{
	const struct format_op *op = arg;

	return !op->req.reformat && !op->req.empties_engine;
}

static bool
format_empties(const void *arg)
{
	const struct format_op *op = arg;

	return op->req.empties_engine;
}

static int
format_refuse(const struct srv_ctl *s, struct fault *f)
{
	assert(s->boot.owner != SRV_OWNER_NONE);
	if (s->boot.owner == SRV_OWNER_ERASE)
		return fault_plain(f, -EBUSY, SRV_TEXT_ERASING);
	return fault_plain(f, -EBUSY, "a storage format is already running on this host");
}

static void
format_ask_replicas_cb(const struct srv_release_answer *answer, void *arg)
{
	struct format_op *op = arg;

	op->answer = *answer;
	srv_release_apply(&op->answer, &op->req);
	srv_op_on_done(op);
}

static int
format_ask_replicas(void *arg)
{
	struct format_op     *op   = arg;
	enum srv_release_wait wait = SRV_RELEASE_WITH_CALLER;
	int                   r;

	assert(!op->owns_storage);
	if (op->is_automatic)
		wait = SRV_RELEASE_FOR_EVER;
	else if (op->req.replace) /* The replicas of a rank that is replaced run already. */
		wait = SRV_RELEASE_BRIEFLY;
	r = srv_release_ask(op->s, &op->req, wait, op->base.call, format_ask_replicas_cb, op);
	if (r < 0 && op->is_automatic) {
		op->answer.release = STOR_RELEASE_SILENT;
		srv_release_apply(&op->answer, &op->req);
		return SRV_STEP_NEXT;
	}
	return srv_op_wait(r);
}

static int
format_ask_leader(void *arg)
{
	struct format_op *op = arg;

	return srv_emptying_ask(&op->emptying, &op->base);
}

static int
format_ask_leader_done(void *arg, const struct srv_outcome *outcome)
{
	struct format_op *op = arg;

	return srv_emptying_take_answer(&op->emptying, &op->base, outcome);
}

static void
format_ask_leader_cancel(void *arg)
{
	struct format_op *op = arg;

	srv_emptying_cancel(&op->emptying);
}

static int
format_claim(void *arg)
{
	struct format_op   *op = arg;
	enum srv_boot_event claim =
	    op->is_automatic ? SRV_BOOT_AUTO_FORMAT_CLAIMS : SRV_BOOT_FORMAT_CLAIMS;
	int r;

	r = srv_ctl_claim_storage(op->s, claim);
	if (r < 0 && op->is_automatic)
		return SRV_STEP_FINISH; /* A command or the shutdown has overtaken it. */
	if (r < 0)
		return format_refuse(op->s, &op->base.fault);
	op->owns_storage = true;
	return srv_check_orphaned_helpers(&op->base.fault);
}

static int
format_await_drives(void *arg)
{
	struct format_op *op = arg;

	return srv_ctl_await(op->s, &op->waiter, SRV_BOOT_BEGIN_FORMAT, &op->base);
}

/* A format that is going to be refused must not kill engines first. */
static bool
format_kills_engines(const void *arg)
{
	const struct format_op *op = arg;

	for (size_t k = 0; k < ARRAY_SIZE(op->req.running); k++)
		if (op->req.running[k])
			return op->req.reformat;
	return false;
}

static bool
format_needs_check(const void *arg)
{
	return format_empties(arg) || format_kills_engines(arg);
}

static void
format_check_job(void *arg)
{
	struct format_op *op = arg;

	op->err = stor_format_precheck(op->s->storage, &op->req, &op->base.fault);
	if (op->err == 0 && op->req.reformat)
		op->err = srv_backup_check_places(op->s->host, op->s->storage, &op->base.fault);
}

static int
format_check(void *arg)
{
	struct format_op *op = arg;

	srv_probe_find_owners(op->s, op->req.running);
	return srv_probe_start(op->s, format_check_job, &op->base);
}

static int
format_check_done(void *arg, const struct srv_outcome *outcome)
{
	struct format_op *op = arg;

	return op->err;
}

/* ---- the change ---- */

static int
format_stop_engine(void *arg)
{
	struct format_op    *op = arg;
	struct har_instance *i  = har_harness_get(op->s->harness, op->req.engine_idx);

	op->must_start_engine |= srv_boot_engine_owns_drives(har_instance_state(i));
	srv_restart_forget(op->s->engines, op->req.engine_idx);
	(void)har_instance_stop(i, SIGKILL); /* It may have exited. */
	srv_emptying_note_stop(&op->emptying);
	return srv_ctl_await(op->s, &op->waiter, SRV_BOOT_FORMAT_UNUSED, &op->base);
}

static int
format_stop_engines(void *arg)
{
	struct format_op     *op      = arg;
	struct srv_ctl       *s       = op->s;
	enum srv_boot_verdict verdict = srv_startup_admit(s, SRV_BOOT_BEGIN_FORMAT);

	if (verdict == SRV_BOOT_TOO_LATE)
		return fault_plain(&op->base.fault, -ESHUTDOWN, SRV_TEXT_STOPPING);
	assert(verdict == SRV_BOOT_GO);
	if (op->req.empties_engine)
		return format_stop_engine(op);
	if (!op->req.reformat)
		return srv_ctl_await(s, &op->waiter, SRV_BOOT_FORMAT_UNUSED, &op->base);
	return srv_ctl_kill_engines(s, &op->waiter, &op->base);
}

static int
format_announce(void *arg)
{
	struct format_op *op = arg;

	srv_probe_find_owners(op->s, op->req.running);
	assert(!format_kills_engines(op)); /* They have all exited. */
	if (op->s->on_format != NULL)
		op->s->on_format(op->s->arg);
	return SRV_STEP_NEXT;
}

/* The database shares its storage with the superblock of engine 0. --auto-format leaves it as it is. */
static bool
format_touches_database(const void *arg)
{
	const struct format_op *op = arg;
	const struct srv_ctl   *s  = op->s;

	if (!s->host->net.is_replica || op->is_automatic)
		return false;
	/* An open database shows that its storage is in place, so the format removes only other files. */
	if (op->req.empties_engine && (op->req.engine_idx != 0 || srv_db_get(s->database) != NULL))
		return false;
	if (op->req.reformat ||
	    har_instance_state(har_harness_get(s->harness, 0)) == HAR_STATE_AWAIT_FORMAT)
		return true;
	return !fs_exists(stor_superblock_path(s->storage, 0));
}

static int
format_close_database(void *arg)
{
	struct format_op *op = arg;

	op->has_closed_database = true;
	srv_db_close(op->s->database, srv_op_on_done, op);
	return SRV_STEP_WAIT;
}

static int
format_mark_replacements(struct format_op *op)
{
	const struct stor_host *storage = op->s->storage;

	for (unsigned k = 0; k < stor_host_n_engines(storage); k++) {
		int r;

		/* --auto-format runs at every start, and must not cancel a replacement. */
		if (op->is_automatic && (fs_exists(stor_superblock_path(storage, k)) ||
					 stor_replacement_is_pending(storage, k))) {
			op->kept_engine = true;
			continue;
		}
		if (!op->report.resp.ready[k] || op->req.running[k])
			continue;
		r = stor_replacement_set(storage, k, op->req.replace, &op->base.fault);
		if (r < 0)
			return r;
	}
	return 0;
}

static void
format_write_job(void *arg)
{
	struct format_op     *op         = arg;
	const struct srv_ctl *s          = op->s;
	bool                  was_erased = false;

	if (op->has_closed_database)
		was_erased = stor_superblock_is_erased(s->storage, 0);
	log_debug("the format begins%s", op->req.reformat ? " by saving the database" : "");
	if (op->req.reformat)
		op->report.saved = srv_backup_save_copies(s->host, s->storage, &op->base.fault);
	if (op->base.fault.set) {
		free(op->report.saved); /* The fault says the same. */
		op->report.saved = NULL;
		op->err          = -EIO;
		return;
	}
	op->err = stor_format(s->storage, &op->req, &op->report.resp, &op->base.fault);
	/* Also after a failure: the start then finds that it needs a format, and forgets the rank. */
	if (op->req.empties_engine && !fs_exists(stor_superblock_path(s->storage, op->req.engine_idx)))
		op->must_start_engine = true;
	if (op->err < 0)
		return;
	op->report.volatile_notice = cfg_volatile_drives_notice(s->cfg, har_launch_is_embedded);
	op->report.memory_notice   = srv_state_memory_notice(s->cfg);
	if (was_erased && sys_db_exists(stor_raft_dir(s->storage)))
		srv_format_report_kept_database(&op->report);
	op->err = format_mark_replacements(op);
}

static int
format_write(void *arg)
{
	struct format_op *op = arg;

	assert(op->owns_storage && srv_ctl_is_formatting(op->s));
	return srv_op_wait(loop_job_submit(op->s->loop, format_write_job, srv_op_on_done, op));
}

static int
format_write_done(void *arg, const struct srv_outcome *outcome)
{
	struct format_op *op = arg;

	if (op->err < 0)
		return op->err;
	/* The rows have no place for the actions of a refusal. */
	if (!op->is_automatic && !str_empty(op->report.resp.refusal.advice)) {
		op->base.fault = op->report.resp.refusal;
		return -EPERM;
	}
	op->report.leader_notice = format_empties(op) ? op->emptying.notice : op->answer.notice;
	srv_format_report_complete(&op->report, op->s->harness, op->req.reformat);
	return SRV_STEP_NEXT;
}

/* ---- afterwards ---- */

static int
format_resume_database(void *arg)
{
	struct format_op  *op           = arg;
	bool               is_formatted = op->report.resp.ready[0];
	enum srv_db_format how = op->req.reformat ? SRV_DB_FORMAT_FORCED : SRV_DB_FORMAT_PLAIN;

	if (op->has_closed_database)
		srv_db_resume(op->s->database, is_formatted ? how : SRV_DB_FORMAT_NONE);
	op->has_closed_database = false;
	if (op->is_automatic && is_formatted && !op->kept_engine)
		srv_db_note_auto_format(op->s->database);
	return SRV_STEP_NEXT;
}

/* A rank that was stopped stays so, unless the format killed it or no other command can start it. */
static bool
format_restarts(const struct format_op *op, const struct har_instance *i)
{
	if (srv_boot_is_booting(&op->s->boot))
		return false; /* The first start follows. */
	if (op->req.reformat || har_instance_rank(i) == DAOS_RANK_NIL)
		return true;
	return op->s->host->net.is_replica && op->base.db == NULL;
}

static int
format_start_engines(void *arg)
{
	struct format_op *op = arg;

	for (size_t k = 0; k < har_harness_count(op->s->harness); k++) {
		struct har_instance *i = har_harness_get(op->s->harness, k);

		if (!op->report.resp.ready[k])
			continue;
		srv_engines_want_new_rank(op->s->engines, (unsigned)k, op->wants_new_ranks);
		har_instance_storage_ready(i, op->req.replace);
		if (format_restarts(op, i))
			har_instance_request_start(i, false);
	}
	return SRV_STEP_NEXT;
}

static int
format_reply(void *arg)
{
	struct format_op *op = arg;

	if (op->is_automatic)
		return SRV_STEP_NEXT;
	return srv_format_report_reply(&op->report, &op->base);
}

static const struct srv_step format_steps[] = {
    {"ask the replicas", .start = format_ask_replicas, .only_if = format_is_plain},
    {"ask the leader", SRV_NEEDS_SERVER, format_ask_leader, format_ask_leader_done, format_empties,
     format_ask_leader_cancel},
    {"claim the storage", .start = format_claim},
    {"prepare the drives", .start = format_await_drives},
    {"check the devices", .start = format_check, .done = format_check_done,
     .only_if = format_needs_check},
    {"stop the engines", .start = format_stop_engines},
    /* A pool may have taken the rank since the first answer. None can while the engine is down. */
    {"let the pools drop the rank", SRV_NEEDS_SERVER, format_ask_leader, format_ask_leader_done,
     format_empties, format_ask_leader_cancel},
    /* The engine may have asked for a restart just before it was killed. */
    {"keep the engine stopped", .start = format_stop_engine, .only_if = format_empties},
    {"announce the format", .start = format_announce},
    {"close the database", .start = format_close_database, .only_if = format_touches_database},
    {"format the storage", .start = format_write, .done = format_write_done},
    {"resume the database", .start = format_resume_database},
    {"start the engines", .start = format_start_engines},
    {"reply", .start = format_reply},
};

static void
format_describe_failure(struct format_op *op, struct rpc_status *failed)
{
	struct fault *f = &op->base.fault;
	char          text[1200];

	if (!f->set)
		fault_plain(f, -EIO, "%s",
			    failed->message != NULL ? failed->message : "out of memory");
	if (op->report.saved != NULL)
		fault_wrap(f, "%s, but the format failed", op->report.saved);
	log_error("storage format failed: %s%s%s", fault_format(f, text, sizeof(text)),
		  fault_has_resolution(f) ? "; " : "", f->resolution);
	rpc_status_from_fault(failed, f);
}

static void
format_finish(void *arg, struct rpc_status *failed)
{
	struct format_op *op = arg;

	if (failed != NULL)
		format_describe_failure(op, failed);
	if (op->has_closed_database)
		srv_db_resume(op->s->database, SRV_DB_FORMAT_NONE);
	if (op->must_start_engine && !srv_boot_is_booting(&op->s->boot))
		har_instance_request_start(har_harness_get(op->s->harness, op->req.engine_idx), false);
	if (op->owns_storage)
		srv_ctl_release_storage(op->s);
	if (!op->is_automatic)
		return;
	if (failed != NULL)
		srv_startup_fail(op->s, op->err < 0 ? op->err : -EIO, &op->base.fault);
	else
		srv_startup_send(op->s, SRV_BOOT_AUTO_FORMAT_DONE);
}

static void
format_fini(void *arg)
{
	struct format_op *op = arg;

	srv_format_report_fini(&op->report);
}

static const struct srv_op_type format_type = {
    .name    = "storage format",
    .size    = sizeof(struct format_op),
    .steps   = format_steps,
    .n_steps = ARRAY_SIZE(format_steps),
    .finish  = format_finish,
    .fini    = format_fini,
};

void
srv_storage_format(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__StorageFormatReq *req  = (const Ctl__StorageFormatReq *)msg;
	Ctl__StorageFormatResp       none = CTL__STORAGE_FORMAT_RESP__INIT;
	struct srv_ctl              *s    = arg;
	struct fault                 f    = FAULT_INIT;
	struct stor_format_req       wanted = {.reformat     = req->reformat,
					       .replace      = req->replace,
					       .no_hugepages = s->cfg->disable_hugepages};
	struct format_op            *op;

	if (req->selection_case == CTL__STORAGE_FORMAT_REQ__SELECTION_ENGINE_IDX &&
	    srv_emptying_select(s, req->engine_idx, &wanted, &f) < 0) {
		srv_call_fail(call, -EINVAL, &f);
		return;
	}
	if (har_harness_count(s->harness) == 0) {
		rpc_call_reply(call, &none.base);
		return;
	}
	log_info("storage format requested: reformat=%s replace=%s",
		 req->reformat ? "true" : "false", req->replace ? "true" : "false");
	if (wanted.empties_engine)
		log_info("the format is to empty engine %u alone", wanted.engine_idx);
	/* Even the question to the replicas mounts storage. */
	if (s->boot.owner != SRV_OWNER_NONE) {
		int r = format_refuse(s, &f);

		srv_call_fail(call, r, &f);
		return;
	}
	op = srv_op_for_call(s->runner, &format_type, call);
	if (op == NULL)
		return;
	op->s        = s;
	op->req      = wanted;
	op->wants_new_ranks = req->new_rank;
	op->emptying = (struct srv_emptying){.s = s, .req = &op->req};
	srv_probe_find_owners(op->s, op->req.running);
	srv_op_start(&op->base);
}

void
srv_auto_format(struct srv_ctl *s)
{
	/* No step needs the time, so the deadline ends nothing. */
	struct format_op *op = srv_op_new(s->runner, &format_type, SRV_DEFAULT_DEADLINE_MS);
	struct fault      f  = FAULT_INIT;

	assert(s->boot.phase == SRV_BOOT_AUTO_FORMAT);
	if (op == NULL) {
		fault_plain(&f, -ENOMEM, "out of memory");
		srv_startup_fail(s, -ENOMEM, &f);
		return;
	}
	op->s                = s;
	op->is_automatic     = true;
	op->req.no_hugepages = s->cfg->disable_hugepages;
	srv_op_start(&op->base);
}
