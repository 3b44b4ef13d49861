/*
 * Periodic backups. Every replica saves its own copy, so the files do not move with leadership.
 * Their names start with SYSTEM-HOST-ID.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/fs_memory.h"
#include "common/io_queue.h"
#include "common/log.h"
#include "common/private_file.h"
#include "config/defaults.h"
#include "server/backup/backup_private.h"
#include "server/eventlog/eventlog.h"
#include "system/backup.h"

#define RETRY_MS          60000U /* also the delay of the first backup */
#define LEADER_AGE_MAX_MS 5000
#define LATE_MS           10000 /* beyond two intervals */
#define POLL_MS           20
#define START_WAIT_MS     200
#define STOP_WAIT_MS      1000

/*
 * One backup. The thread of its queue uses it until the queue is idle. A worker would not do, because
 * the end of the server waits for all workers.
 */
struct srv_backup_job {
	struct io_queue  *queue;
	struct srv_series series;
	int64_t           keep;
	char             *path;
	uint8_t          *data;
	size_t            len;
	bool              saved;
	enum fs_backing   backing;
	int               result;
	struct fault      fault;
	char              dir[];
};

static uint64_t
interval_ms(const struct srv_backup *s)
{
	int64_t seconds = s->host->cfg->ms_backup_interval;

	return (uint64_t)(seconds > 0 ? seconds : CFG_BACKUP_INTERVAL_S) * 1000;
}

static void
schedule(struct srv_backup *s, bool soon)
{
	if (s->periodic != NULL)
		loop_timer_start(s->periodic, soon ? MIN(interval_ms(s), RETRY_MS) : interval_ms(s),
				 0);
}

static int
save(const void *pointer)
{
	struct srv_backup_job *j = *(struct srv_backup_job *const *)pointer;

	j->backing = fs_backing_of(j->dir);
	j->result  = srv_series_next(&j->series, "", false, &j->path);
	if (j->result == 0)
		j->result = private_file_write(j->path, j->data, j->len, &j->fault);
	j->saved = j->result == 0;
	if (j->saved)
		j->result = srv_series_prune(&j->series, j->keep, &j->fault);
	return 0;
}

/* The text omits the file's name, so that it is equal for each retry and on each host. */
static void
record_result(struct srv_backup *s, const struct srv_backup_job *j)
{
	char error[sizeof(s->error)] = "";

	if (j->saved) {
		s->saved_ms = loop_wall_ms(s->host->loop);
		s->fresh_ms = loop_now_ms(s->host->loop);
		s->backing  = j->backing;
	}
	if (j->result < 0)
		(void)snprintf(error, sizeof(error), "cannot %s in %.300s: %s",
			       j->saved ? "remove old backups" : "save the periodic backup",
			       j->series.dir, strerror(-j->result));
	if (str_eq(error, s->error))
		return;
	memcpy(s->error, error, sizeof(error));
	if (j->result < 0)
		srv_eventlog_note(s->eventlog, "backup_failed", SRV_SEV_WARNING, "%s", error);
	else
		srv_eventlog_note(s->eventlog, "backup_resumed", SRV_SEV_NOTICE,
				  "periodic backups in %s succeed again", j->series.dir);
}

static void
finish_job(struct srv_backup *s)
{
	struct srv_backup_job *j = TAKE_PTR(s->job);

	if (j->saved)
		log_info("saved the system database as %s", j->path);
	if (j->result < 0)
		log_error("periodic backup in %s: %s", j->series.dir,
			  j->fault.set ? j->fault.description : strerror(-j->result));
	if (s->periodic != NULL)
		record_result(s, j);
	schedule(s, !j->saved);
	(void)io_queue_free(j->queue);
	free(j->path);
	free(j->data);
	free(j);
}

static int
start_job(struct srv_backup_job *j, struct srv_backup *s)
{
	const struct cfg_server *cfg = s->host->cfg;
	const struct sys_db     *db  = srv_db_get(s->database);
	int                      r;

	j->series.dir = memcpy(j->dir, s->dir, strlen(s->dir) + 1);
	j->keep       = cfg->ms_backup_keep > 0 ? cfg->ms_backup_keep : CFG_BACKUP_KEEP;
	(void)snprintf(j->series.prefix, sizeof(j->series.prefix), "%s-%s-%08" PRIx32 "-",
		       cfg->name, s->host->hostname, (uint32_t)sys_db_generation(db)->system_id);
	r = sys_backup_pack(db, cfg->name, &j->data, &j->len) ?: io_queue_new(&j->queue);
	if (r == 0)
		r = io_queue_run(j->queue, save, (const void *)&j, sizeof(struct srv_backup_job *),
				 0);
	return r == -EINPROGRESS ? 0 : r;
}

/* A stale or empty copy must not displace good backups. */
static bool
is_current(const struct srv_db *database)
{
	struct srv_gate_self self = srv_db_describe(database);
	const struct sys_db *db   = srv_db_get(database);

	return !self.ending && self.db == SRV_DB_RUNNING && !self.db_behind &&
	       sys_db_age_ms(db) < LEADER_AGE_MAX_MS && sys_db_members(db).n > 0;
}

static void
begin_backup(struct srv_backup *s)
{
	struct srv_backup_job *j =
	    is_current(s->database) ? calloc(1, sizeof(*j) + strlen(s->dir) + 1) : NULL;
	int r;

	if (j == NULL) {
		const struct sys_db *db = srv_db_get(s->database);

		if (db == NULL || sys_db_members(db).n == 0) /* there is nothing to save */
			s->fresh_ms = loop_now_ms(s->host->loop);
		schedule(s, true);
		return;
	}
	s->job = j;
	r      = start_job(j, s);
	if (r < 0) {
		j->result = r;
		finish_job(s);
		return;
	}
	loop_timer_start(s->periodic, POLL_MS, POLL_MS);
}

static void
on_timer(struct loop_timer *timer, void *arg)
{
	struct srv_backup *s = arg;

	if (s->job == NULL)
		begin_backup(s);
	else if (io_queue_wait(s->job->queue, 0) != -EINPROGRESS)
		finish_job(s);
}

void
srv_backup_stop_periodic(struct srv_backup *s)
{
	s->periodic = loop_timer_free(s->periodic);
	if (s->job == NULL)
		return;
	if (io_queue_wait(s->job->queue, STOP_WAIT_MS) != -EINPROGRESS) {
		finish_job(s);
		return;
	}
	log_notice("not waiting for the periodic backup in %s", s->dir);
	(void)io_queue_free(TAKE_PTR(s->job)->queue);
}

static int
test_memory(const void *dir)
{
	return (int)fs_backing_of(dir);
}

int
srv_backup_start_periodic(struct srv_backup *s)
{
	const struct cfg_server *cfg = s->host->cfg;
	int                      r;

	if (cfg->disable_ms_backup || !s->host->net.is_replica)
		return 0;
	s->dir =
	    str_empty(cfg->ms_backup_dir) ? srv_series_default_dir("") : strdup(cfg->ms_backup_dir);
	if (s->dir == NULL) {
		log_notice(
		    "no periodic backups are saved, because the server has no state directory; "
		    "set ms_backup_dir");
		s->lacks_dir = true;
		return 0;
	}
	r           = io_queue_run_once(test_memory, s->dir, strlen(s->dir) + 1, START_WAIT_MS);
	s->backing  = r < 0 ? FS_BACKING_DISK : (enum fs_backing)r;
	s->fresh_ms = loop_now_ms(s->host->loop);
	r           = loop_timer_new(s->host->loop, on_timer, s, &s->periodic);
	if (r == 0)
		schedule(s, true);
	return r;
}

const char *
srv_backup_error(const struct srv_backup *s)
{
	if (s->periodic != NULL && str_empty(s->error) &&
	    loop_now_ms(s->host->loop) - s->fresh_ms > (2 * interval_ms(s)) + LATE_MS)
		return "the last periodic backup is older than two times ms_backup_interval";
	return s->error;
}

bool
srv_backup_lacks_directory(const struct srv_backup *s)
{
	return s->lacks_dir;
}

enum fs_backing
srv_backup_backing(const struct srv_backup *s)
{
	return s->backing;
}

uint64_t
srv_backup_interval_s(const struct srv_backup *s)
{
	return s->periodic != NULL ? interval_ms(s) / 1000 : 0;
}

uint64_t
srv_backup_saved_ms(const struct srv_backup *s)
{
	return s->saved_ms;
}
