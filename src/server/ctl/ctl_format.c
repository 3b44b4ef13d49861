/*
 * CtlSvc.StorageFormat and --auto-format. The disks are changed on a worker; a format is one at a
 * time, and engines that have to end for it are ended first.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/fs.h"
#include "common/log.h"
#include "common/str.h"
#include "config/volatile.h"
#include "ctl/storage.pb-c.h"
#include "harness/launch.h"
#include "loop/job.h"
#include "server/backup/backup.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/release.h"
#include "server/db/db.h"
#include "server/host/orphans.h"
#include "server/host/state_paths.h"
#include "storage/replacement.h"

struct srv_format {
	struct srv_ctl         *s;
	struct rpc_call        *call; /* NULL: --auto-format */
	struct stor_format_req  req;
	struct stor_format_resp resp;
	int                     err;
	struct fault            f;
	struct srv_ctl_waiter   waiter;
	bool                    owns_storage;
	bool                    db_closed;   /* for this format */
	bool                    kept_engine; /* --auto-format has found one formatted */
	struct srv_release_answer answer;
	char                   *saved; /* what became of the database; may be NULL */
	const char             *volatile_notice; /* may be NULL */
	char                   *memory_notice;   /* may be NULL */
};

static void
format_free(struct srv_format *op)
{
	stor_format_resp_fini(&op->resp);
	free(op->saved);
	free(op->memory_notice);
	if (op->owns_storage)
		srv_ctl_release_storage(op->s);
	free(op);
}

static void
resume_database(struct srv_format *op, bool formatted)
{
	enum srv_db_format format = op->req.reformat ? SRV_DB_FORMAT_FORCED : SRV_DB_FORMAT_PLAIN;

	if (op->db_closed)
		srv_db_resume(op->s->database, formatted ? format : SRV_DB_FORMAT_NONE);
}

static void
format_fail(struct srv_format *op, int err)
{
	struct srv_ctl *s           = op->s;
	struct fault    f           = op->f;
	bool            auto_format = op->call == NULL;
	char            text[1200];

	if (!f.set)
		fault_plain(&f, err, "%s", strerror(-err));
	if (op->saved != NULL)
		fault_wrap(&f, "%s, but the format failed", op->saved);
	log_error("storage format failed: %s%s%s", fault_format(&f, text, sizeof(text)),
		  fault_has_resolution(&f) ? "; " : "", f.resolution);
	resume_database(op, false);
	if (!auto_format)
		rpc_call_fail_fault(op->call, &f);
	format_free(op);
	if (auto_format)
		srv_startup_fail(s, err, &f);
}

static void
fill_state(Ctl__ResponseState *state, const struct stor_format_row *row)
{
	ctl__response_state__init(state);
	state->status = (Ctl__ResponseStatus)row->status;
	state->error  = row->error;
	state->info   = row->info;
}

static void
format_reply(struct srv_format *op)
{
	size_t                      n_scm = op->resp.scm.n, n_bdev = op->resp.bdev.n;
	Ctl__StorageFormatResp      resp  = CTL__STORAGE_FORMAT_RESP__INIT;
	Ctl__ScmMountResult        *scm   = calloc(n_scm + 1, sizeof(*scm));
	Ctl__ScmMountResult       **mrets = calloc(n_scm + 1, sizeof(*mrets));
	Ctl__NvmeControllerResult  *bdev  = calloc(n_bdev + 1, sizeof(*bdev));
	Ctl__NvmeControllerResult **crets = calloc(n_bdev + 1, sizeof(*crets));
	Ctl__ResponseState         *state = calloc(n_scm + n_bdev + 1, sizeof(*state));

	if (scm != NULL && mrets != NULL && bdev != NULL && crets != NULL && state != NULL) {
		for (size_t k = 0; k < n_scm; k++) {
			const struct stor_format_row *row = &op->resp.scm.v[k];

			ctl__scm_mount_result__init(&scm[k]);
			fill_state(&state[k], row);
			scm[k].mntpoint    = row->name;
			scm[k].instanceidx = row->engine_idx;
			scm[k].state       = &state[k];
			mrets[k]           = &scm[k];
		}
		for (size_t k = 0; k < n_bdev; k++) {
			const struct stor_format_row *row = &op->resp.bdev.v[k];

			ctl__nvme_controller_result__init(&bdev[k]);
			fill_state(&state[n_scm + k], row);
			bdev[k].pci_addr  = row->name;
			bdev[k].role_bits = row->role_bits;
			bdev[k].state     = &state[n_scm + k];
			crets[k]          = &bdev[k];
		}
		resp.n_mrets = n_scm;
		resp.mrets   = mrets;
		resp.n_crets = n_bdev;
		resp.crets   = crets;
		rpc_call_reply(op->call, &resp.base);
	} else {
		struct fault f = FAULT_INIT;

		fault_plain(&f, -ENOMEM, "out of memory");
		rpc_call_fail_fault(op->call, &f);
	}
	free(scm);
	free(mrets);
	free(bdev);
	free(crets);
	free(state);
}

static void
log_rows(const struct stor_format_row *rows, size_t n)
{
	for (size_t k = 0; k < n; k++)
		if (rows[k].status != STOR_STATUS_SUCCESS)
			log_error("engine %u: format of %s failed: %s", rows[k].engine_idx,
				  rows[k].name, rows[k].error);
		else if (str_empty(rows[k].info))
			log_info("engine %u: %s formatted", rows[k].engine_idx, rows[k].name);
		else
			log_info("engine %u: %s", rows[k].engine_idx, rows[k].info);
}

/* An erase that was interrupted has left the database. So has a restore, which is why it stays. */
static void
note_kept_database(struct srv_format *op)
{
	vec_foreach (&op->resp.scm, row) {
		if (row->engine_idx != 0 || row->status != STOR_STATUS_SUCCESS)
			continue;
		free(row->error);
		row->error = strdup("kept the system database with its ranks and pools; for a new "
				    "system, erase and format again");
	}
}

static void
format_work(void *arg)
{
	struct srv_format *op = arg;
	bool was_erased       = op->db_closed && stor_superblock_is_erased(op->s->storage, 0);

	log_debug("the format begins%s", op->req.reformat ? " by saving the database" : "");
	if (op->req.reformat)
		op->saved = srv_backup_save_copies(op->s->host, op->s->storage);
	op->err = stor_format(op->s->storage, &op->req, &op->resp, &op->f);
	op->volatile_notice = cfg_volatile_drives_notice(op->s->cfg, har_launch_is_embedded);
	op->memory_notice   = srv_state_memory_notice(op->s->cfg);
	if (op->err == 0 && was_erased && sys_db_exists(stor_raft_dir(op->s->storage)))
		note_kept_database(op);
	for (unsigned k = 0; op->err == 0 && k < stor_host_n_engines(op->s->storage); k++) {
		/* --auto-format runs at every start, and must not cancel a replacement. */
		bool keep = op->call == NULL && fs_exists(stor_superblock_path(op->s->storage, k));

		op->kept_engine = op->kept_engine || keep;
		if (op->resp.ready[k] && !op->req.running[k] && !keep)
			op->err = stor_replacement_set(op->s->storage, k, op->req.replace, &op->f);
	}
}

/* dmg prints the error of a successful row as a warning. */
static void
add_warning(struct stor_format_row *row, const char *text)
{
	char *old = row->error;

	row->error = str_empty(old) ? strdup(text) : str_format("%s; %s", old, text);
	free(old);
}

/* Once for the host, and not if the format has skipped all engines. */
static void
note_volatile_storage(struct srv_format *op, const char *notice)
{
	vec_foreach (&op->resp.scm, row) {
		if (row->status != STOR_STATUS_SUCCESS || !str_empty(row->info))
			continue;
		log_notice("%s", notice);
		add_warning(row, notice);
		return;
	}
}

/* An instance keeps its old rank until it starts again. */
static void
note_destroyed_ranks(struct srv_format *op)
{
	vec_foreach (&op->resp.scm, row) {
		uint32_t rank = har_instance_rank(har_harness_get(op->s->harness, row->engine_idx));

		if (rank == DAOS_RANK_NIL || row->status != STOR_STATUS_SUCCESS)
			continue;
		/* Scripts compare the info. Older clients ignore the error of a successful row. */
		free(row->error);
		row->error = str_format("destroyed rank %u and all pool data on it", rank);
	}
	if (op->saved != NULL && op->resp.scm.n > 0)
		add_warning(&op->resp.scm.v[0], op->saved);
}

static void
format_done(void *arg)
{
	struct srv_format *op = arg;
	struct srv_ctl    *s  = op->s;
	bool               is_automatic = op->call == NULL;

	/* The rows have no place for the actions of a refusal. */
	if (op->err == 0 && op->call != NULL && !str_empty(op->resp.refusal.advice)) {
		op->f   = op->resp.refusal;
		op->err = -EPERM;
	}
	if (op->err < 0) {
		format_fail(op, op->err);
		return;
	}
	if (op->req.reformat)
		note_destroyed_ranks(op);
	if (op->volatile_notice != NULL)
		note_volatile_storage(op, op->volatile_notice);
	if (op->memory_notice != NULL)
		note_volatile_storage(op, op->memory_notice);
	log_rows(op->resp.scm.v, op->resp.scm.n);
	log_rows(op->resp.bdev.v, op->resp.bdev.n);
	resume_database(op, op->resp.ready[0]);
	if (op->call != NULL)
		format_reply(op);
	else if (op->resp.ready[0] && !op->kept_engine)
		srv_db_note_auto_format(s->database);
	for (size_t k = 0; k < har_harness_count(s->harness); k++) {
		struct har_instance *i = har_harness_get(s->harness, k);

		if (!op->resp.ready[k])
			continue;
		har_instance_storage_ready(i, op->req.replace);
		/* One that was ended for the format starts again, and one that no other command starts: without a rank, or on a
		 * replica without its database. A rank that was stopped stays so. */
		if (!srv_boot_is_booting(&s->boot) &&
		    (op->req.reformat || har_instance_rank(i) == DAOS_RANK_NIL ||
		     (s->host->net.is_replica && srv_db_get(s->database) == NULL)))
			har_instance_request_start(i, false);
	}
	format_free(op);
	if (is_automatic)
		srv_startup_send(s, SRV_BOOT_AUTO_FORMAT_DONE);
}

static void
submit(void *arg)
{
	struct srv_format *op = arg;
	int                r  = loop_job_submit(op->s->loop, format_work, format_done, op);

	if (r < 0)
		format_fail(op, r);
}

/* The database shares its storage with the superblock of engine 0. --auto-format leaves it as it is. */
static bool
may_touch_database(const struct srv_format *op)
{
	const struct srv_ctl *s = op->s;

	return s->host->net.is_replica && op->call != NULL &&
	       (op->req.reformat ||
		har_instance_state(har_harness_get(s->harness, 0)) == HAR_STATE_AWAIT_FORMAT ||
		!fs_exists(stor_superblock_path(s->storage, 0)));
}

/* Returns whether any engine runs. */
static bool
note_running(struct srv_format *op)
{
	bool any = false;

	for (size_t k = 0; k < har_harness_count(op->s->harness); k++) {
		op->req.running[k] =
		    har_state_has_process(har_instance_state(har_harness_get(op->s->harness, k)));
		any = any || op->req.running[k];
	}
	return any;
}

static void
try_format(void *arg)
{
	struct srv_format    *op = arg;
	enum srv_boot_request request =
	    op->req.reformat ? SRV_BOOT_DESTROY_STORAGE : SRV_BOOT_FORMAT_UNUSED;
	enum srv_boot_verdict verdict = srv_ctl_await(op->s, &op->waiter, request, try_format, op);

	if (verdict == SRV_BOOT_WAIT)
		return;
	(void)note_running(op);
	if (op->s->on_format != NULL)
		op->s->on_format(op->s->arg);
	op->db_closed = may_touch_database(op);
	if (op->db_closed)
		srv_db_close(op->s->database, submit, op);
	else
		submit(op);
}

static void
precheck_work(void *arg)
{
	struct srv_format *op = arg;

	op->err = stor_format_precheck(op->s->storage, &op->req, &op->f);
}

/* Stops the engines of a forced format, and formats when all are at rest. */
static void
proceed(void *arg)
{
	struct srv_format *op = arg;
	struct srv_ctl    *s  = op->s;
	enum srv_boot_verdict verdict;

	if (op->err < 0) {
		format_fail(op, op->err);
		return;
	}
	verdict = srv_ctl_await(s, &op->waiter, SRV_BOOT_BEGIN_FORMAT, proceed, op);
	if (verdict == SRV_BOOT_WAIT)
		return;
	if (verdict == SRV_BOOT_TOO_LATE) {
		fault_plain(&op->f, -ESHUTDOWN, "nothing was changed: the server is stopping");
		format_fail(op, -ESHUTDOWN);
		return;
	}
	for (size_t k = 0, n = op->req.reformat ? har_harness_count(s->harness) : 0; k < n; k++)
		(void)har_instance_stop(har_harness_get(s->harness, k),
					SIGKILL); /* it may have exited */
	try_format(op);
}

/* ---- what is checked before anything is changed ---- */

/* Makes op the one format of this host. */
static int
claim(struct srv_format *op)
{
	int r = srv_ctl_claim_storage(op->s, SRV_BOOT_FORMAT_CLAIMS);

	if (r < 0 && op->s->boot.owner == SRV_OWNER_ERASE)
		return fault_plain(&op->f, r, SRV_TEXT_ERASING);
	if (r < 0)
		return fault_plain(&op->f, r, "a storage format is already running on this host");
	op->owns_storage = true;
	return srv_check_orphaned_helpers(&op->f);
}

/* The wait for the replicas holds up no other command, so the format begins only now. */
static void
released(const struct srv_release_answer *answer, void *arg)
{
	struct srv_format *op = arg;

	op->answer = *answer;
	srv_release_apply(&op->answer, &op->req);
	if (!op->owns_storage)
		op->err = claim(op);
	proceed(op);
}

static struct srv_format *
format_new(struct srv_ctl *s, struct rpc_call *call)
{
	struct srv_format *op = calloc(1, sizeof(*op));

	if (op != NULL) {
		op->s                = s;
		op->req.no_hugepages = s->cfg->disable_hugepages;
		op->call             = call;
	}
	return op;
}

static int
format_start(struct srv_ctl *s, struct rpc_call *call, bool reformat, bool replace, struct fault *f)
{
	struct srv_format *op = format_new(s, call);
	bool               running;
	int                r;

	if (op == NULL)
		return -ENOMEM;
	op->req.reformat = reformat;
	op->req.replace  = replace;
	running          = note_running(op);
	r                = reformat || s->boot.owner != SRV_OWNER_NONE ? claim(op) : 0;
	if (r == 0 && !reformat) /* the replicas of a rank that is replaced run already */
		r = srv_release_ask(s, &op->req,
				    replace ? SRV_RELEASE_BRIEFLY : SRV_RELEASE_WITH_CALLER, call,
				    released, op);
	else if (r == 0 && running)
		r = loop_job_submit(s->loop, precheck_work, proceed, op);
	else if (r == 0)
		proceed(op);
	if (r < 0) {
		*f = op->f;
		format_free(op);
	}
	return r;
}

void
srv_storage_format(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Ctl__StorageFormatReq *req  = (const Ctl__StorageFormatReq *)msg;
	Ctl__StorageFormatResp       none = CTL__STORAGE_FORMAT_RESP__INIT;
	struct srv_ctl              *s    = arg;
	struct fault                 f    = FAULT_INIT;
	int                          r;

	if (har_harness_count(s->harness) == 0) {
		rpc_call_reply(call, &none.base);
		return;
	}
	log_info("storage format requested: reformat=%s replace=%s",
		 req->reformat ? "true" : "false", req->replace ? "true" : "false");
	r = format_start(s, call, req->reformat, req->replace, &f);
	if (r == 0)
		return;
	if (!f.set)
		fault_plain(&f, r, "%s", strerror(-r));
	rpc_call_fail_fault(call, &f);
}

/* A format by command may have overtaken the wait for the replicas. */
static void
auto_format_released(const struct srv_release_answer *answer, void *arg)
{
	struct srv_ctl    *s = arg;
	struct srv_format *op;
	struct fault       f = FAULT_INIT;
	int                r;

	op = format_new(s, NULL);
	if (op == NULL) {
		fault_plain(&f, -ENOMEM, "%s", strerror(ENOMEM));
		srv_startup_fail(s, -ENOMEM, &f);
		return;
	}
	r = srv_ctl_claim_storage(s, SRV_BOOT_AUTO_FORMAT_CLAIMS);
	if (r < 0) {
		format_free(op);
		srv_startup_send(s, SRV_BOOT_AUTO_FORMAT_DONE);
		return;
	}
	op->owns_storage = true;
	op->err          = srv_check_orphaned_helpers(&op->f);
	released(answer, op);
}

void
srv_auto_format(struct srv_ctl *s)
{
	struct stor_format_req req = {.no_hugepages = s->cfg->disable_hugepages};

	if (srv_release_ask(s, &req, SRV_RELEASE_FOR_EVER, NULL, auto_format_released, s) < 0)
		auto_format_released(&(struct srv_release_answer){STOR_RELEASE_SILENT}, s);
}
