/*
 * Periodic backups. Every replica that has ms_backup_dir saves its own copy, so the files do not
 * move with leadership. A file is named SYSTEM-HOST-ID-nNUMBER-TIME.backup. The number orders
 * the files; those of earlier releases have none and count as older.
 */
#include <dirent.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/log.h"
#include "common/private_file.h"
#include "server/backup/backup_private.h"
#include "server/eventlog/eventlog.h"
#include "system/backup.h"

#define DEFAULT_INTERVAL_S 3600
#define DEFAULT_KEEP       24
#define RETRY_MS           60000U /* also the delay of the first backup */
#define LEADER_AGE_MAX_MS  5000
#define SUFFIX_FORMAT      "%Y%m%dT%H%M%SZ.backup"
#define SUFFIX_PATTERN     "????????T??????Z.backup"
#define NUMBER_PATTERN     "n[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]-"

/* One backup. A worker thread owns it until on_saved(). */
struct job {
	struct srv_backup *s;
	const char        *dir;
	int64_t            keep;
	char               prefix[320];
	char               suffix[32];
	char              *path;
	uint8_t           *data;
	size_t             len;
	bool               saved;
	int                result;
	struct fault       fault;
};

static void
schedule(struct srv_backup *s, bool soon)
{
	int64_t  seconds = s->host->cfg->ms_backup_interval;
	uint64_t ms      = (uint64_t)(seconds > 0 ? seconds : DEFAULT_INTERVAL_S) * 1000;

	if (s->periodic != NULL)
		loop_timer_start(s->periodic, soon ? MIN(ms, RETRY_MS) : ms, 0);
}

/* 0 for a file of an earlier release; -1 for one that is not of this host and system. */
static int64_t
number_of(const struct job *j, const char *name)
{
	uint64_t number = 0;

	if (!str_starts(name, j->prefix))
		return -1;
	name += strlen(j->prefix);
	if (fnmatch(NUMBER_PATTERN SUFFIX_PATTERN, name, 0) != 0)
		return fnmatch(SUFFIX_PATTERN, name, 0) == 0 ? 0 : -1;
	while (*++name != '-')
		number = number * 10 + (uint64_t)(*name - '0');
	return (int64_t)number;
}

static int
by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int
remove_backup(struct job *j, const char *name)
{
	_cleanup_(freep) char *path = str_format("%s/%s", j->dir, name);

	if (path == NULL)
		return -ENOMEM;
	if (unlink(path) != 0 && errno != ENOENT)
		return fault_plain(&j->fault, -errno, "cannot remove %s: %s", path,
				   strerror(errno));
	return 0;
}

/* entries is the directory as it was before the new backup. */
static int
prune(struct job *j, struct dirent *const *entries, int n)
{
	int64_t found = 1;
	int     r     = 0;

	while (r == 0 && n-- > 0)
		if (number_of(j, entries[n]->d_name) >= 0 && ++found > j->keep)
			r = remove_backup(j, entries[n]->d_name);
	return r;
}

static int
save_after(struct job *j, struct dirent *const *entries, int n)
{
	int64_t last = 0;
	int     r;

	for (int i = 0; i < n; i++)
		last = MAX(last, number_of(j, entries[i]->d_name));
	j->path = str_format("%s/%sn%010" PRId64 "-%s", j->dir, j->prefix, last + 1, j->suffix);
	if (j->path == NULL)
		return -ENOMEM;
	r        = private_file_write(j->path, j->data, j->len, &j->fault);
	j->saved = r == 0;
	return r < 0 ? r : prune(j, entries, n);
}

static void
save(void *arg)
{
	struct job     *j = arg;
	struct dirent **entries;
	int             n;

	j->result = fs_mkdir_all(j->dir, 0700);
	if (j->result < 0)
		return;
	n = scandir(j->dir, &entries, NULL, by_name);
	if (n < 0) {
		j->result = -errno;
		return;
	}
	j->result = save_after(j, entries, n);
	while (n-- > 0)
		free(entries[n]);
	free(entries);
}

/* The text omits the file's name, so that it is equal for each retry and on each host. */
static void
record_result(struct srv_backup *s, const struct job *j)
{
	char error[sizeof(s->error)] = "";

	if (j->saved)
		s->saved_ms = loop_wall_ms(s->host->loop);
	if (j->result < 0)
		(void)snprintf(error, sizeof(error), "cannot %s in %.300s: %s",
			       j->saved ? "remove old backups" : "save the periodic backup", j->dir,
			       strerror(-j->result));
	if (str_eq(error, s->error))
		return;
	memcpy(s->error, error, sizeof(error));
	if (j->result < 0)
		srv_eventlog_note(s->eventlog, "backup_failed", SRV_SEV_WARNING, "%s", error);
	else
		srv_eventlog_note(s->eventlog, "backup_resumed", SRV_SEV_NOTICE,
				  "periodic backups in %s succeed again", j->dir);
}

static void
on_saved(void *arg)
{
	struct job *j = arg;

	if (j->saved)
		log_info("saved the system database as %s", j->path);
	if (j->result < 0)
		log_error("periodic backup in %s: %s", j->dir,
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
	time_t                   now = time(NULL);
	struct tm                tm;
	int                      r;

	j->s    = s;
	j->dir  = cfg->ms_backup_dir;
	j->keep = cfg->ms_backup_keep > 0 ? cfg->ms_backup_keep : DEFAULT_KEEP;
	(void)snprintf(j->prefix, sizeof(j->prefix), "%s-%s-%08" PRIx32 "-", cfg->name,
		       s->host->hostname, (uint32_t)sys_db_generation(db)->system_id);
	if (gmtime_r(&now, &tm) == NULL ||
	    strftime(j->suffix, sizeof(j->suffix), SUFFIX_FORMAT, &tm) == 0)
		return -ERANGE;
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
	int r;

	if (str_empty(s->host->cfg->ms_backup_dir) || !s->host->net.is_replica)
		return 0;
	r = loop_timer_new(s->host->loop, on_timer, s, &s->periodic);
	if (r == 0)
		schedule(s, true);
	return r;
}

const char *
srv_backup_error(const struct srv_backup *s)
{
	return s->error;
}

uint64_t
srv_backup_saved_ms(const struct srv_backup *s)
{
	return s->saved_ms;
}
