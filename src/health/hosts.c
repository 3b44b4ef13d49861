/* Checks of each host: contact, engines without a rank, devices, backups, clock and version. */
#include <stdio.h>

#include "common/foreign_phrases.h"
#include "common/fs_memory.h"
#include "common/release.h"
#include "health/daos26.h"
#include "health/health_private.h"
#include "health/upstream.h"

#define FIX_UPGRADE                                                                                \
	FIX(REEXEC_SERVER, "install the same release on all hosts; then on each: " RUN_REEXEC      \
			   ". If that is refused, " HEALTH_FIX_RESTART)
#define FIX_MIGRATE      FIX(INSPECT, "to run this release on all hosts, " HEALTH_FOLLOW_MIGRATION)
#define CRASHES_REPORTED 3
#define BUILD_LEN        12

bool
health_refusal_fix(const struct health_run *run, const Health__Host *host, struct health_fix *ret)
{
	if (host->contact != HEALTH__HOST__CONTACT__UNREACHABLE)
		return false;
	if (!str_empty(host->disk_failure)) {
		*ret = FIX(INSPECT, HEALTH_FIX_DISK);
		return true;
	}
	if (host->failure == HEALTH__HOST__FAILURE__INCOMPATIBLE) {
		*ret = FIX(INSPECT, "use the dmg of the servers' release; this one works with DAOS "
				    "2.8, and reads DAOS 2.6");
		return true;
	}
	if (strstr(host->error, FOREIGN_WRONG_SYSTEM) == NULL)
		return health_tls_fix(run, host, ret);
	*ret =
	    FIX(EDIT_CONFIG,
		"set name in daos_control.yml to the name in daos_server.yml, or correct hostlist");
	return true;
}

static void
report_unreachable(struct health_run *run, const Health__Host *host)
{
	struct health_finding finding = {.host = host, .summary = host->error};

	switch (host->failure) {
	case HEALTH__HOST__FAILURE__REFUSED:
		finding.summary = "nothing listens on the control port";
		finding.fix     = FIX(START_SERVER, "on these hosts: " RUN_SYSTEMCTL_START);
		break;
	case HEALTH__HOST__FAILURE__NO_ROUTE:
		finding.fix = FIX(INSPECT, "check that these hosts are up, and that their firewall "
					   "lets TCP connections to the control port through");
		break;
	case HEALTH__HOST__FAILURE__TIMED_OUT:
		finding.summary = "the server does not answer in time";
		finding.fix     = FIXES(
                    STEP(INSPECT, "check the hosts and their network; their engines may still run"),
                    STEP(RESTART_SERVER, "If only the server hangs, " HEALTH_FIX_RESTART));
		break;
	default:
		finding.fix = FIX(INSPECT, "on these hosts: " RUN_SYSTEMCTL_STATUS);
	}
	(void)health_refusal_fix(run, host, &finding.fix);
	if (!str_empty(host->disk_failure)) {
		finding.summary = host->disk_failure;
		health_add(run, HEALTH_STORAGE_FAILED, finding);
		finding.summary = "the server waits for a file system";
	}
	health_add(run, HEALTH_SERVER_UNREACHABLE, finding);
}

static void
check_engine_without_rank(struct health_run *run, const Health__Host *host,
			  const Health__Engine *engine, bool lacks_rank)
{
	struct health_fix fix =
	    FIX(RESTART_SERVER, "remove the cause; then for these hosts " HEALTH_FIX_RESTART);
	char summary[HEALTH_TEXT_SIZE], name[32];
	bool unformatted = engine->state == HEALTH__ENGINE__STATE__UNFORMATTED;

	if (engine->rank != DAOS_RANK_NIL || engine->refused || !run->facts->has_database)
		return;
	(void)snprintf(name, sizeof(name), "engine %u", engine->index);
	(void)marks_snprintf(summary, sizeof(summary), "%s %s%s%s", name,
			     unformatted ? "is not formatted" : "has not joined",
			     str_empty(engine->cause) ? "" : ": ", engine->cause);
	if (engine->erased && lacks_rank)
		fix = FIXES(STEP(INSPECT, HEALTH_FIX_UNDO_ERASE),
			    STEP(REPLACE_RANKS,
				 "Only if their pool data is not needed, one host at a "
				 "time: " HARM_STORAGE_FORMAT_REPLACE));
	else if (unformatted && lacks_rank)
		fix = health_lost_storage_fix(
		    run, host,
		    FIXES(STEP(MOUNT_STORAGE, "on these hosts: " HEALTH_FIX_MOUNT),
			  STEP(REPLACE_RANKS, HEALTH_FIX_REPLACE)));
	else if (unformatted)
		fix = FIX(FORMAT_HOSTS, "if the engine is new: " RUN_STORAGE_FORMAT);
	health_add(run, HEALTH_ENGINE_WITHOUT_RANK,
		   (struct health_finding){.summary = summary,
					   .host    = host,
					   .fix     = fix,
					   .kind    = unformatted ? HEALTH_KIND_UNFORMATTED
								  : HEALTH_KIND_NOT_JOINED,
					   .object  = name});
}

static void
check_devices(struct health_run *run, const Health__Host *host, const Health__HostFacts *facts)
{
	char summary[HEALTH_TEXT_SIZE];

	health_check_drives(run, host);
	for (size_t i = 0; i < facts->n_engine_errors; i++) {
		const Health__EngineError *error = facts->engine_errors[i];

		if (error->timed_out)
			continue; /* RANK_UNRESPONSIVE */
		(void)marks_snprintf(summary, sizeof(summary),
				     "the engine did not list its devices: %s", error->cause);
		health_add(
		    run, HEALTH_DEVICE_UNCHECKED,
		    (struct health_finding){.summary = summary,
					    .fix     = FIX(INSPECT, RUN_STORAGE_QUERY_LIST_DEVICES),
					    .host    = host,
					    .rank    = &error->rank});
	}
}

static void
check_storage(struct health_run *run, const Health__Host *host, const Health__HostFacts *facts)
{
	char summary[HEALTH_TEXT_SIZE];

	for (size_t i = 0; i < facts->n_storage_errors; i++) {
		const Health__EngineError *error = facts->storage_errors[i];
		struct health_fix          fix   = FIXES(
                    STEP(RESTART_SERVER, "on these hosts: read dmesg; to repair the file system "
							       "while the server is stopped, " HEALTH_FIX_RESTART),
                    STEP(REPLACE_RANKS, "Only if it is beyond repair, follow "
							      "\"Replace a rank\" in docs/repair.md"));

		if (error->is_replaced) {
			(void)marks_snprintf(summary, sizeof(summary),
					     "%s is no longer the storage that was formatted: %s",
					     error->path, error->cause);
			fix = FIXES(
			    STEP(MOUNT_STORAGE,
				 "on these hosts: mount the original file system there again, "
				 "before the ranks stop. Do not format"),
			    STEP(REPLACE_RANKS, "Only if that storage is lost, follow "
						"\"Replace a rank\" in docs/repair.md"));
		} else {
			(void)marks_snprintf(
			    summary, sizeof(summary), "the file system of %s has failed: %s",
			    str_empty(error->path) ? "scm_mount" : error->path, error->cause);
		}
		health_add(run, HEALTH_STORAGE_FAILED,
			   (struct health_finding){
			       .summary = summary, .host = host, .rank = &error->rank, .fix = fix});
	}
}

/* Backups in memory are no surprise on a host whose database is there too. */
static const char *
describe_backup_gap(const Health__HostFacts *facts)
{
	if (facts->backup_gap == HEALTH__HOST_FACTS__BACKUP_GAP__NO_DIRECTORY)
		return "the replica saves no periodic backups of the system database, because it "
		       "has no directory for them";
	if (facts->volatile_database || (facts->memory != NULL && !facts->memory->host_persists))
		return NULL;
	if (facts->backup_gap == HEALTH__HOST_FACTS__BACKUP_GAP__IN_MEMORY)
		return "the replica saves its periodic backups in memory, so a reboot erases them";
	if (facts->backup_gap == HEALTH__HOST_FACTS__BACKUP_GAP__MAYBE_IN_MEMORY)
		return "the replica saves its periodic backups " FS_BACKING_UNKNOWN_TEXT
		       ", so a reboot may erase them";
	return NULL;
}

/* A host that was removed from the replicas makes no further attempt. */
static void
check_backups(struct health_run *run, const Health__Host *host, const Health__HostFacts *facts)
{
	if (host->role == HEALTH__HOST__ROLE__MEMBER)
		return;
	if (describe_backup_gap(facts) != NULL)
		health_add(
		    run, HEALTH_BACKUP_MISSING,
		    (struct health_finding){
			.summary = describe_backup_gap(facts),
			.host    = host,
			.fix     = FIX(REEXEC_SERVER,
				       "on these hosts: set ms_backup_dir to a directory on a disk, "
					   "or disable_ms_backup to true; then: " RUN_REEXEC)});
	if (str_empty(facts->backup_error))
		return;
	health_add(
	    run, HEALTH_BACKUP_FAILED,
	    (struct health_finding){
		.summary = facts->backup_error,
		.host    = host,
		.fix     = FIX(FREE_SPACE,
			       "on these hosts: check the space and permissions of ms_backup_dir")});
}

static void
check_crash(struct health_run *run, const Health__Host *host, const Health__HostFacts *facts)
{
	if (str_empty(facts->crash))
		return;
	health_add(
	    run, HEALTH_SERVER_CRASHED,
	    (struct health_finding){
		.summary = facts->crash,
		.object  = facts->crash,
		.host    = host,
		.fix     = FIX(REEXEC_SERVER, "keep the core file and the log for a bug report. To "
						  "clear this warning, on these hosts: " RUN_REEXEC)});
}

/* A rank that is started again each time shows no other problem. */
static void
check_engine_crashes(struct health_run *run, const Health__Host *host, const Health__Engine *engine)
{
	char summary[HEALTH_TEXT_SIZE];

	if (engine->crashes < CRASHES_REPORTED)
		return;
	(void)snprintf(summary, sizeof(summary),
		       "the engine has exited unexpectedly %u times, less than an hour apart",
		       engine->crashes);
	health_add(
	    run, HEALTH_ENGINE_CRASHED,
	    (struct health_finding){
		.summary = summary,
		.host    = host,
		.rank    = engine->rank != DAOS_RANK_NIL ? &engine->rank : NULL,
		.level   = engine->crashes,
		.fix =
		    FIX(INSPECT,
			"find the cause in " NAME_EVENTS
			" and in the logs of these hosts; a crash can damage recent writes "
			"(docs/engine-faults.md). An hour without a crash clears this warning")});
}

/* The servers of one system have the same minor version, although only some were asked for it. */
static void
report_upstream(struct health_run *run, const Health__Host *host)
{
	bool is_old = health_daos26_patch(run->facts) >= 0;
	char summary[HEALTH_TEXT_SIZE], fix[HEALTH_TEXT_SIZE];

	(void)snprintf(
	    summary, sizeof(summary),
	    "upstream's server (%s) runs here. Not checked: drives, file systems, storage "
	    "in memory, certificates, clocks, whether engines hang or crash, their "
	    "versions and settings, the replicas' copies, backups, and past failures of "
	    "pools",
	    is_old ? "DAOS 2.6" : "or release 0.1.0");
	health_format_fix(fix, sizeof(fix),
			  "that is expected in a trial (docs/trial.md). %sTo get these "
			  "checks, %s",
			  is_old ? "Run the commands of this report with the dmg of DAOS 2.6. "
				 : "",
			  is_old ? HEALTH_FOLLOW_FROM_2_6 : HEALTH_FOLLOW_MIGRATION);
	health_add(
	    run, HEALTH_SERVER_UNSUPPORTED,
	    (struct health_finding){.host = host, .summary = summary, .fix = FIX(INSPECT, fix)});
}

/* Up to release 0.5.0, a server names only its build. */
const char *
health_outdated_release(const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);

	if (facts == NULL)
		return NULL;
	if (str_empty(facts->release))
		return str_empty(facts->build) ? NULL : "0.5.0 or earlier";
	return release_is_outdated(facts->release) ? facts->release : NULL;
}

/* A maintenance needs replicas that are not outdated. */
static const char *
way_from_outdated(const Health__SystemFacts *facts)
{
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (facts->hosts[i]->role != HEALTH__HOST__ROLE__MEMBER &&
		    health_outdated_release(facts->hosts[i]) != NULL)
			return RELEASE_UPGRADE_STOPPED;
	return facts->has_database ? RELEASE_UPGRADE_RESTARTED : RELEASE_UPGRADE_STOPPED;
}

static void
check_release(struct health_run *run, const Health__Host *host)
{
	const char *release = health_outdated_release(host);
	char        summary[HEALTH_TEXT_SIZE];

	if (release == NULL)
		return;
	(void)snprintf(summary, sizeof(summary),
		       "these hosts run release %.32s, " RELEASE_TOO_OLD
		       ", so checks and commands of this release can fail or be incomplete",
		       release);
	health_add(run, HEALTH_SERVER_UNSUPPORTED,
		   (struct health_finding){.host    = host,
					   .summary = summary,
					   .fix     = FIX(INSPECT, way_from_outdated(run->facts))});
}

static void
check_host(struct health_run *run, const Health__Host *host, bool lacks_rank)
{
	const Health__HostFacts *facts   = health_host_facts(host);
	struct health_finding    finding = {.host = host};

	if (facts != NULL) {
		for (size_t i = 0; i < facts->n_engines; i++) {
			check_engine_without_rank(run, host, facts->engines[i], lacks_rank);
			check_engine_crashes(run, host, facts->engines[i]);
			health_check_corrections(run, host, facts->engines[i]);
		}
		check_release(run, host);
		health_check_settings(run, host);
		health_check_config_file(run, host);
		check_devices(run, host, facts);
		check_storage(run, host, facts);
		health_check_memory(run, host);
		check_backups(run, host, facts);
		health_check_failures(run, host);
		check_crash(run, host, facts);
		health_check_membership(run, host);
	} else if (host->contact == HEALTH__HOST__CONTACT__UNREACHABLE) {
		report_unreachable(run, host);
	} else if (host->contact == HEALTH__HOST__CONTACT__UNSUPPORTED) {
		report_upstream(run, host);
	} else {
		finding.summary = "there are no recent facts about these hosts";
		finding.fix     = FIX(INSPECT, RUN_HEALTH_REFRESH);
		health_add(run, HEALTH_SERVER_UNCHECKED, finding);
	}
}

struct host_ranks {
	bool in_use;
	bool lacks_rank; /* none of its engines has one of its ranks */
};

/* A host whose ranks were all excluded by an administrator is expected to be down. */
static void
check_hosts_in_use(struct health_run *run)
{
	const Health__SystemFacts          *facts = run->facts;
	_cleanup_(freep) struct host_ranks *hosts = calloc(facts->n_hosts + 1, sizeof(*hosts));

	if (hosts == NULL) {
		health_note_error(run, -ENOMEM);
		return;
	}
	for (size_t i = 0; i < facts->n_ranks; i++) {
		const Health__Rank *rank = facts->ranks[i];

		hosts[rank->host].in_use |= !str_eq(rank->state, "adminexcluded");
		hosts[rank->host].lacks_rank |= health_rank_engine(run, rank) == NULL;
	}
	for (size_t i = 0; i < facts->n_hosts; i++) {
		health_check_refused_engines(run, facts->hosts[i]);
		if (hosts[i].in_use || facts->no_answer ||
		    facts->hosts[i]->role != HEALTH__HOST__ROLE__MEMBER)
			check_host(run, facts->hosts[i], hosts[i].lacks_rank);
		else
			(void)health_check_orphan(run, facts->hosts[i]);
	}
	/* The database does not know the new address of a host that has moved. */
	for (size_t i = 0; facts->has_database && i < facts->n_unknown_hosts; i++)
		if (!health_host_is_foreign(run, facts->unknown_hosts[i]))
			health_check_refused_engines(run, facts->unknown_hosts[i]);
}

/* ---- clocks ---- */

static int
compare_offsets(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

/* Of two middle values, the one nearer to the collector's clock. */
static int64_t
median_of(int64_t *offsets, size_t n)
{
	int64_t low, high;

	if (n == 0)
		return 0;
	qsort(offsets, n, sizeof(*offsets), compare_offsets);
	low  = offsets[(n - 1) / 2];
	high = offsets[n / 2];
	return (double)low + (double)high > 0 ? low : high;
}

/* Rises each time the skew doubles. */
static uint32_t
clock_level(double skew_ms)
{
	uint32_t level = 1;

	while ((skew_ms /= 2) > HEALTH_CLOCK_SKEW_MS)
		level++;
	return level;
}

/* The median is the reference, so a collector with a wrong clock is blamed and not all others. */
static void
check_clocks(struct health_run *run)
{
	const Health__SystemFacts *facts   = run->facts;
	_cleanup_(freep) int64_t  *offsets = calloc(facts->n_hosts + 1, sizeof(*offsets));
	size_t                     n       = 0;
	int64_t                    median;

	if (offsets == NULL) {
		health_note_error(run, -ENOMEM);
		return;
	}
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (health_host_facts(facts->hosts[i]) != NULL)
			offsets[n++] = facts->hosts[i]->clock_offset_ms;
	median = median_of(offsets, n);
	for (size_t i = 0; i < facts->n_hosts; i++) {
		const Health__Host *host = facts->hosts[i];
		double              skew_ms;
		char                summary[HEALTH_TEXT_SIZE];

		skew_ms = (double)host->clock_offset_ms - (double)median;
		if (health_host_facts(host) == NULL ||
		    (skew_ms <= HEALTH_CLOCK_SKEW_MS && skew_ms >= -HEALTH_CLOCK_SKEW_MS))
			continue;
		(void)snprintf(summary, sizeof(summary), "the clock is about %.0f s %s the others'",
			       (skew_ms < 0 ? -skew_ms : skew_ms) / 1000,
			       skew_ms < 0 ? "behind" : "ahead of");
		health_add(run, HEALTH_CLOCK_SKEW,
			   (struct health_finding){
			       .summary = summary,
			       .host    = host,
			       .level   = clock_level(skew_ms < 0 ? -skew_ms : skew_ms),
			       .fix = FIX(INSPECT, "on these hosts: " RUN_TIMEDATECTL_SET_NTP_TRUE
						   "; or: " RUN_CHRONYC_MAKESTEP)});
	}
}

/* ---- versions ---- */

/* The host's build ID, cut to the length that a summary shows. Returns buf. */
static const char *
build_of(const Health__Host *host, char buf[BUILD_LEN + 1])
{
	const Health__HostFacts *facts = health_host_facts(host);

	(void)snprintf(buf, BUILD_LEN + 1, "%s", facts != NULL ? facts->build : "");
	return buf;
}

/* Returns false when the host's version is not known. */
static bool
describe_version(const Health__Host *host, char text[HEALTH_TEXT_SIZE])
{
	const Health__HostFacts *facts = health_host_facts(host);

	if (facts != NULL)
		(void)snprintf(text, HEALTH_TEXT_SIZE,
			       "these hosts run DAOS %s, release %s, build %.12s", facts->version,
			       health_outdated_release(host) ?: facts->release,
			       str_empty(facts->build) ? "unknown" : facts->build);
	else
		(void)snprintf(text, HEALTH_TEXT_SIZE,
			       "these hosts run upstream's server or an older release");
	return facts != NULL || host->contact == HEALTH__HOST__CONTACT__UNSUPPORTED;
}

static void
check_versions(struct health_run *run)
{
	const Health__SystemFacts *facts                   = run->facts;
	char                       first[HEALTH_TEXT_SIZE] = "", text[HEALTH_TEXT_SIZE];
	char                       build[BUILD_LEN + 1];
	bool                       mixed = false;
	struct health_fix          fix = health_has_upstream_host(run) ? FIX_MIGRATE : FIX_UPGRADE;
	struct health_fix          from_outdated = FIX(INSPECT, way_from_outdated(facts));

	for (size_t i = 0; i < facts->n_hosts && !mixed; i++) {
		if (!describe_version(facts->hosts[i], text))
			continue;
		if (str_empty(first))
			memcpy(first, text, sizeof(first));
		mixed = !str_eq(first, text);
	}
	for (size_t i = 0; i < facts->n_hosts && mixed; i++)
		if (health_outdated_release(facts->hosts[i]) != NULL)
			fix = from_outdated;
	for (size_t i = 0; i < facts->n_hosts && mixed; i++)
		if (describe_version(facts->hosts[i], text))
			health_add(
			    run, HEALTH_VERSION_MIXED,
			    (struct health_finding){.summary = text,
						    .host    = facts->hosts[i],
						    .object  = build_of(facts->hosts[i], build),
						    .fix     = fix});
}

void
health_check_hosts(struct health_run *run)
{
	check_hosts_in_use(run);
	check_clocks(run);
	check_versions(run);
}
