/* Runs the probes from the state loop. */
#include "server/health/disks.h"

#include "common/log.h"
#include "harness/harness.h"
#include "harness/settings.h"
#include "server/ctl/ctl.h"
#include "server/db/db.h"
#include "server/db/handover.h"
#include "server/host/failures.h"
#include "server/host/host.h"
#include "system/disk.h"

#define TICK_MS 1000

struct srv_disks {
	const struct srv_health_deps *deps;
	struct loop_timer            *timer;
	struct srv_disk_set          *set;
	unsigned older_logs; /* a bit for each engine for which the set has an earlier log_file */
};

static void
report(const struct srv_disks *d)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	srv_disk_set_describe(d->set, &text);
	if (text.len > 0) {
		srv_failure_log(SRV_FAILURE_DISK, "%s", strbuf_str(&text));
	} else {
		srv_failure_clear(SRV_FAILURE_DISK);
		log_notice("all file systems answer again");
	}
}

/* An engine keeps its log_file until it restarts. Without memory, the next tick tries again. */
static void
follow_engine_logs(struct srv_disks *d)
{
	const struct srv_health_deps *deps = d->deps;
	const char                   *logs[HAR_INSTANCES_MAX];
	struct srv_disk_set          *set   = NULL;
	unsigned                      older = 0;

	for (unsigned i = 0; i < har_harness_count(deps->harness); i++) {
		logs[i] = har_instance_launch_config(har_harness_get(deps->harness, i))
			      ->engines[i]
			      .log_file;
		if (!str_eq(logs[i] ?: "", deps->host->cfg->engines[i].log_file ?: ""))
			older |= 1U << i;
	}
	if (older == d->older_logs || srv_disk_set_new(deps->host, deps->storage, logs, &set) < 0)
		return;
	(void)srv_disk_set_free(d->set); /* always NULL */
	d->set        = set;
	d->older_logs = older;
	srv_failure_clear(SRV_FAILURE_DISK); /* the new probes report what still fails */
}

static void
on_tick(struct loop_timer *timer, void *arg)
{
	struct srv_disks *d  = arg;
	struct sys_db    *db = srv_db_get(d->deps->database);

	follow_engine_logs(d);
	if (srv_disk_set_tick(d->set, srv_ctl_is_formatting(d->deps->ctl) ? SRV_DISKS_BESIDE_FORMAT
									  : SRV_DISKS_ALL))
		report(d);
	if (db != NULL)
		sys_db_doubt_disk(db, srv_disk_set_database_is_slow(d->set));
	/* The others can commit for such a leader, but its event history stands still. */
	if (srv_disk_set_database_error(d->set) == -ETIMEDOUT)
		(void)srv_db_transfer_leadership(d->deps->database);
}

const struct srv_disk_set *
srv_disks_results(const struct srv_disks *d)
{
	return d->set;
}

int
srv_disks_new(const struct srv_health_deps *deps, struct srv_disks **ret)
{
	struct srv_disks *d = calloc(1, sizeof(*d));
	int               r;

	if (d == NULL)
		return -ENOMEM;
	d->deps = deps;
	r       = srv_disk_set_new(deps->host, deps->storage, NULL, &d->set)
		      ?: loop_timer_new(deps->host->loop, on_tick, d, &d->timer);
	if (r < 0) {
		(void)srv_disks_free(d);
		return r;
	}
	loop_timer_start(d->timer, TICK_MS, TICK_MS);
	*ret = d;
	return 0;
}

struct srv_disks *
srv_disks_free(struct srv_disks *d)
{
	if (d == NULL)
		return NULL;
	(void)srv_disk_set_free(d->set);
	(void)loop_timer_free(d->timer);
	free(d);
	return NULL;
}
