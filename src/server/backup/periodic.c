/*
 * Periodic backups. Every replica saves its own copy, so the files do not move with leadership.
 * Their names start with SYSTEM-HOST-ID.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "common/private_file.h"
#include "server/backup/backup_private.h"
#include "server/eventlog/eventlog.h"
#include "system/backup.h"

#define DEFAULT_INTERVAL_S 3600
#define DEFAULT_KEEP       24
#define RETRY_MS           60000U /* also the delay of the first backup */
#define LEADER_AGE_MAX_MS  5000
#define LATE_MS            10000 /* beyond two intervals */

/* One backup. A worker thread owns it until on_saved(). */
struct job {
	struct srv_backup *s;
	struct srv_series  series;
	int64_t            keep;
	char              *path;
	uint8_t           *data;
	size_t             len;
	bool               saved;
	int                result;
	struct fault       fault;
};

static uint64_t
interval_ms(const struct srv_backup *s)
{
	int64_t seconds = s->host->cfg->ms_backup_interval;

	return (uint64_t)(seconds > 0 ? seconds : DEFAULT_INTERVAL_S) * 1000;
}

static void
schedule(struct srv_backup *s, bool soon)
{
	if (s->periodic != NULL)
		loop_timer_start(s->periodic, soon ? MIN(interval_ms(s), RETRY_MS) : interval_ms(s),
				 0);
}

static void
save(void *arg)
{
	struct job *j = arg;

	j->result = srv_series_next(&j->series, "", false, &j->path);
	if (j->result == 0)
		j->result = private_file_write(j->path, j->data, j->len, &j->fault);
	j->saved = j->result == 0;
	if (j->saved)
		j->result = srv_series_prune(&j->series, j->keep, &j->fault);
}

/* The text omits the file's name, so that it is equal for each retry and on each host. */
static void
record_result(struct srv_backup *s, const struct job *j)
{
	char error[sizeof(s->error)] = "";

	if (j->saved) {
		s->saved_ms = loop_wall_ms(s->host->loop);
		s->fresh_ms = loop_now_ms(s->host->loop);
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
on_saved(void *arg)
{
	struct job *j = arg;

	if (j->saved)
		log_info("saved the system database as %s", j->path);
	if (j->result < 0)
		log_error("periodic backup in %s: %s", j->series.dir,
			  j->fault.set ? j->fault.description : strerror(-j->result));
	if (j->s->periodic != NULL)
		record_result(j->s, j);
	schedule(j->s, !j->saved);
	free(j->path);
	free(j->data);
	free(j);
}

static int
start_job(struct job *j, struct srv_backup *s)
{
	const struct cfg_server *cfg = s->host->cfg;
	const struct sys_db     *db  = srv_db_get(s->database);
	int                      r;

	j->s          = s;
	j->series.dir = s->dir;
	j->keep       = cfg->ms_backup_keep > 0 ? cfg->ms_backup_keep : DEFAULT_KEEP;
	(void)snprintf(j->series.prefix, sizeof(j->series.prefix), "%s-%s-%08" PRIx32 "-",
		       cfg->name, s->host->hostname, (uint32_t)sys_db_generation(db)->system_id);
	r = sys_backup_pack(db, cfg->name, &j->data, &j->len);
	return r < 0 ? r : loop_work_submit(s->host->loop, save, on_saved, j);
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
on_timer(struct loop_timer *timer, void *arg)
{
	struct srv_backup *s = arg;
	struct job        *j = is_current(s->database) ? calloc(1, sizeof(*j)) : NULL;
	int                r;

	if (j == NULL) {
		const struct sys_db *db = srv_db_get(s->database);

		if (db == NULL || sys_db_members(db).n == 0) /* there is nothing to save */
			s->fresh_ms = loop_now_ms(s->host->loop);
		schedule(s, true);
		return;
	}
	r = start_job(j, s);
	if (r < 0) {
		j->result = r;
		on_saved(j);
	}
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
		return 0;
	}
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
