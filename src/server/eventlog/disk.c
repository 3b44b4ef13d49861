/* The queue of store operations. The first one that needs the file opens it. */
#include <string.h>

#include "common/fs.h"
#include "common/log.h"
#include "server/eventlog/eventlog_private.h"
#include "server/host/failures.h"

#define OPS_MAX 512
#define SYNC_MS 1000

const struct sys_db *
srv_eventlog_db(const struct srv_eventlog *s, struct rep_info *ret_info)
{
	const struct sys_db *db;

	if (s->detached || s->host->stopping || srv_db_is_erasing(s->database) ||
	    srv_db_has_failed(s->database))
		return NULL;
	db = srv_db_get(s->database);
	if (db != NULL)
		sys_db_info(db, ret_info);
	return db != NULL && ret_info->n_servers > 0 ? db : NULL;
}

static void
run_first(void *arg)
{
	struct srv_disk    *d  = &((struct srv_eventlog *)arg)->disk;
	struct srv_disk_op *op = d->first;
	int                 r  = 0;

	if (d->system_id != d->wanted_system_id)
		d->store = srv_store_free(d->store);
	d->system_id = d->wanted_system_id;
	if (d->store == NULL) {
		r         = srv_store_open(d->path, d->system_id, &d->store, &d->report);
		d->opened = r == 0;
		/* A leader must not go on with a file that may have lost events. */
		if (r == 0 && d->wanted_commit != 0)
			r = -ESTALE;
	}
	if (r == 0)
		r = srv_store_commit(d->store, d->wanted_commit);
	if (r == 0 && op->work != NULL)
		r = op->work(d->store, op);
	if (r == -ESTALE && !d->opened)
		d->store = srv_store_free(d->store);
	op->error = r;
}

static void
log_outcome(struct srv_disk *d, const struct srv_disk_op *op)
{
	int err = op->error;

	if (d->opened && d->report.set_aside)
		log_notice("the event history of another system or release was renamed to "
			   "%s" SRV_STORE_ASIDE,
			   d->path);
	if (d->opened && d->report.damaged > 0)
		log_notice("%u entries of the event history %s are damaged and are skipped",
			   d->report.damaged, d->path);
	/* An operation that only reads proves nothing. */
	if (err == 0 && d->logged_error != 0 &&
	    srv_store_state(d->store).last.seq > d->state.last.seq) {
		d->logged_error = 0;
		srv_failure_clear(SRV_FAILURE_EVENT_HISTORY);
	}
	if (err == 0 || err == -ESRCH || err == -ESTALE || err == d->logged_error)
		return;
	d->logged_error = err;
	srv_failure_log(SRV_FAILURE_EVENT_HISTORY,
			"this replica cannot store the event history in %s: %s", d->path,
			strerror(-err));
}

static void
op_free(struct srv_disk_op *op)
{
	(void)srv_batch_free(op->batch);
	free(op);
}

static void finish_first(void *arg);

static int
start_first(struct srv_eventlog *s)
{
	struct rep_info      info;
	const struct sys_db *db = srv_eventlog_db(s, &info);

	if (db == NULL)
		return -EAGAIN;
	s->disk.wanted_system_id = sys_db_generation(db)->system_id;
	s->disk.wanted_commit    = s->leader.commit;
	return loop_work_submit(s->loop, run_first, finish_first, s);
}

/* The operation stays in the queue during its callback, so that new ones wait behind it. */
static void
finish_first(void *arg)
{
	struct srv_eventlog *s = arg;
	struct srv_disk     *d = &s->disk;

	log_outcome(d, d->first);
	d->state     = d->store != NULL ? srv_store_state(d->store) : (struct srv_store_state){0};
	d->announced = d->announced && !d->opened;
	d->opened    = false;
	if (d->first->error == -ESTALE)
		srv_event_leader_reset(s);
	while (d->first != NULL) {
		struct srv_disk_op *op = d->first;
		int                 r;

		if (op->done != NULL)
			op->done(s, op);
		d->first = op->next;
		d->n_ops--;
		op_free(op);
		r = d->first != NULL ? start_first(s) : 0;
		if (r == 0)
			break;
		d->first->error = r;
	}
}

int
srv_disk_submit_take(struct srv_eventlog *s, struct srv_disk_op *op)
{
	struct srv_disk *d = &s->disk;
	int              r = 0;

	if (op == NULL)
		return -ENOMEM;
	if (d->n_ops >= OPS_MAX) {
		r = -EBUSY;
	} else if (d->first != NULL) {
		d->last->next = op;
	} else {
		d->first = op;
		r        = start_first(s);
		if (r < 0)
			d->first = NULL;
	}
	if (r < 0) {
		op_free(op);
		return r;
	}
	d->last = op;
	d->n_ops++;
	return 0;
}

static int
sync_file(struct srv_store *st, struct srv_disk_op *op)
{
	return srv_store_sync(st);
}

static void
on_sync(struct loop_timer *t, void *arg)
{
	struct srv_disk_op *op = calloc(1, sizeof(*op));

	if (op != NULL)
		op->work = sync_file;
	(void)srv_disk_submit_take(arg, op); /* the kernel writes it in the end */
}

void
srv_disk_changed(struct srv_eventlog *s)
{
	if (!s->detached && !loop_timer_active(s->disk.sync))
		loop_timer_start(s->disk.sync, SYNC_MS, 0);
}

int
srv_disk_init(struct srv_eventlog *s, const char *raft_dir)
{
	s->disk.path = str_format("%s" SRV_STORE_SUFFIX, srv_record_text(raft_dir));
	return s->disk.path != NULL ? loop_timer_new(s->loop, on_sync, s, &s->disk.sync) : -ENOMEM;
}

void
srv_disk_fini(struct srv_eventlog *s)
{
	s->disk.store = srv_store_free(s->disk.store);
	free(s->disk.path);
}

int
srv_eventlog_remove(const char *raft_dir)
{
	_cleanup_(freep) char *path  = str_format("%s" SRV_STORE_SUFFIX, raft_dir);
	_cleanup_(freep) char *aside = str_format("%s" SRV_STORE_SUFFIX SRV_STORE_ASIDE, raft_dir);

	if (path == NULL || aside == NULL)
		return -ENOMEM;
	return fs_remove_tree(path) ?: fs_remove_tree(aside);
}
