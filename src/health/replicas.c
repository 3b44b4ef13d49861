/* Checks of the management service: quorum, leader, and the state of each replica. */
#include <stdio.h>

#include "health/health_private.h"
#include "health/upstream.h"

#define FREE_MIN_BYTES    (4 * MIB)   /* what a replica needs to start */
#define RESERVE_MIN_BYTES (512 * KIB) /* what a majority needs for a change */
#define SPACE_FIX         FIX(FREE_SPACE, "on these hosts: free space on the file system of control_raft")
#define RESTORE_STEPS                                                                              \
	STEP(RESTORE,                                                                              \
	     "Only if the database is lost or beyond repair on all of them, follow \"Restore a "   \
	     "backup\" in docs/recovery.md: " HARM_MS_RESTORE,                                     \
	     .hosts = "?"),                                                                        \
	    STEP(REBUILD, "without a backup: " HARM_MS_REBUILD, .hosts = "?")
#define CLOSED_COPY_FIX                                                                            \
	FIXES(                                                                                     \
	    STEP(INSPECT, "remove the cause, which REPLICA_DOWN names in: " NAME_HEALTH_VERBOSE),  \
	    STEP(RECOVER,                                                                          \
		 "If the replicas have new addresses, follow \"Change the address of a host\" "    \
		 "in docs/operations.md, on one of them: " HARM_MS_RECOVER,                        \
		 .hosts = "?"),                                                                    \
	    RESTORE_STEPS)
#define STEP_UNDO_ERASE                                                                            \
	STEP(INSPECT, "to undo the erase, do not format. Rename each superblock.erased to "        \
		      "superblock, on all hosts, and restore the saved database, as \"Erase a "    \
		      "system\" in docs/operations.md says")
#define RESTORE_FIX FIXES(STEP(MOUNT_STORAGE, "on the replicas: " HEALTH_FIX_MOUNT), RESTORE_STEPS)

static bool
is_unformatted(const Health__Host *host)
{
	const Health__Database *db = health_host_database(host);

	return db != NULL && db->state == HEALTH__DATABASE__STATE__EMPTY;
}

/* Such a host has been part of a system, so a format would destroy that system's pools. */
static bool
has_rank_or_identity(const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);

	for (size_t i = 0; facts != NULL && i < facts->n_engines; i++)
		if (facts->engines[i]->rank != UINT32_MAX)
			return true;
	return facts != NULL && facts->system_id != 0;
}

bool
health_had_system(const struct health_run *run)
{
	vec_foreach (&run->replicas, replica)
		if (has_rank_or_identity(*replica))
			return true;
	for (size_t i = 0; i < run->facts->n_unknown_hosts; i++)
		if (has_rank_or_identity(run->facts->unknown_hosts[i]))
			return true;
	return false;
}

static bool
is_database_lost(const struct health_run *run)
{
	return !run->facts->has_database && health_had_system(run);
}

static bool
has_misplaced_database(const Health__Host *host)
{
	return health_host_facts(host) != NULL && !str_empty(host->facts->misplaced_database);
}

static bool
has_erased_engine(const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);

	for (size_t i = 0; facts != NULL && i < facts->n_engines; i++)
		if (facts->engines[i]->erased)
			return true;
	return false;
}

static bool
was_erased(const struct health_run *run)
{
	vec_foreach (&run->replicas, replica)
		if (has_erased_engine(*replica))
			return true;
	for (size_t i = 0; i < run->facts->n_unknown_hosts; i++)
		if (has_erased_engine(run->facts->unknown_hosts[i]))
			return true;
	return false;
}

/* One replica without a database proves nothing: the others may have it. */
static bool
check_unformatted(struct health_run *run)
{
	const Health__SystemFacts *facts   = run->facts;
	struct health_finding      finding = {
		 .summary = "no replica has a system database",
		 .fix =
                FIXES(STEP(MOUNT_STORAGE,
				"if these hosts have had a system, check that their storage is mounted"),
			   STEP(FORMAT_SYSTEM, "Only if the system is new: " RUN_STORAGE_FORMAT_WAIT))};

	if (facts->has_database || run->n_voters == 0)
		return false;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (facts->hosts[i]->role == HEALTH__HOST__ROLE__VOTER &&
		    (!is_unformatted(facts->hosts[i]) || has_misplaced_database(facts->hosts[i])))
			return false;
	if (is_database_lost(run)) {
		finding.summary =
		    "no replica has a system database, but hosts have been part of a system";
		finding.fix = was_erased(run) ? FIXES(STEP_UNDO_ERASE, RESTORE_STEPS) : RESTORE_FIX;
	} else if (was_erased(run)) {
		finding.summary = "no replica has a system database: the system was erased, and "
				  "its pools stay until the next format";
		finding.fix =
		    FIXES(STEP_UNDO_ERASE,
			  STEP(FORMAT_SYSTEM, "Only to go on with the erase, which destroys all "
					      "pools: " HARM_STORAGE_FORMAT_WAIT));
	}
	health_add(run, HEALTH_SYSTEM_UNFORMATTED, finding);
	return true;
}

static bool
is_disk_full(const Health__Host *host)
{
	const Health__DatabaseCopy *copy = health_replica_runs(host) ? host->facts->copy : NULL;

	return copy != NULL && copy->has_space_figures && copy->free_bytes < FREE_MIN_BYTES;
}

static bool
is_voter_without_reserve(const Health__Host *host)
{
	return host->role == HEALTH__HOST__ROLE__VOTER && is_disk_full(host) &&
	       host->facts->copy->reserve_bytes < RESERVE_MIN_BYTES;
}

/* `voters` is the number that run. A majority of all voters must have space for a change. */
static bool
check_space(struct health_run *run, size_t voters)
{
	const Health__SystemFacts *facts = run->facts;

	for (size_t i = 0; i < facts->n_hosts; i++)
		voters -= is_voter_without_reserve(facts->hosts[i]);
	if (voters > run->n_voters / 2)
		return true;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (is_voter_without_reserve(facts->hosts[i]))
			health_add(
			    run, HEALTH_MS_NO_SPACE,
			    (struct health_finding){
				.summary = "too few replicas have space; nothing can be changed",
				.host    = facts->hosts[i],
				.fix     = SPACE_FIX});
	return false;
}

static void
check_disk(struct health_run *run, const Health__Host *host)
{
	char summary[HEALTH_TEXT_SIZE];

	if (!is_disk_full(host))
		return;
	(void)snprintf(
	    summary, sizeof(summary),
	    "the replica's file system is full; %llu KiB are left in the reserve of its log",
	    host->facts->copy->reserve_bytes / KIB);
	health_add(run, HEALTH_REPLICA_DISK_FULL,
		   (struct health_finding){
		       .summary = summary,
		       .host    = host,
		       .level   = host->facts->copy->reserve_bytes < RESERVE_MIN_BYTES ? 2 : 1,
		       .fix     = SPACE_FIX});
}

/* Whether every voter answers that its database is missing or cannot be opened. */
static bool
all_voters_lack_database(const struct health_run *run)
{
	vec_foreach (&run->replicas, replica) {
		const Health__Database *db = health_host_database(*replica);

		if ((*replica)->role == HEALTH__HOST__ROLE__VOTER && !is_unformatted(*replica) &&
		    (db == NULL || db->state != HEALTH__DATABASE__STATE__FAILED))
			return false;
		if (has_misplaced_database(*replica))
			return false;
	}
	return true;
}

bool
health_has_closed_copy(const struct health_run *run)
{
	vec_foreach (&run->replicas, replica) {
		const Health__Database *db = health_host_database(*replica);

		if (db != NULL && db->state == HEALTH__DATABASE__STATE__FAILED)
			return true;
	}
	return false;
}

static void
check_quorum(struct health_run *run)
{
	const Health__SystemFacts *facts = run->facts;
	char                       summary[HEALTH_TEXT_SIZE];
	size_t                     running = 0, unchecked = 0;
	struct health_fix          fix = FIXES(STEP(INSPECT, "bring these replicas back"),
					       STEP(RECOVER,
						    "Only if they or their databases are lost for good, "
							     "follow the steps in docs/recovery.md: " HARM_MS_RECOVER,
						    .hosts = "?"));

	for (size_t i = 0; i < facts->n_hosts; i++) {
		if (facts->hosts[i]->role != HEALTH__HOST__ROLE__VOTER)
			continue;
		running += health_replica_runs(facts->hosts[i]);
		unchecked += facts->hosts[i]->contact == HEALTH__HOST__CONTACT__UNCHECKED;
	}
	if (run->n_voters == 0)
		health_note_error(run, -EBADMSG);
	if (running + unchecked > run->n_voters / 2) {
		if (check_space(run, running + unchecked) && run->leader == NULL && unchecked == 0)
			health_add(
			    run, HEALTH_MS_NO_LEADER,
			    (struct health_finding){
				.summary = "a majority of the replicas runs, but none leads",
				.fix     = FIX(WAIT, "wait for the election; if it lasts, let the "
							 "replicas reach each other's control port")});
		return;
	}
	(void)snprintf(summary, sizeof(summary),
		       "the management service has %zu of %zu replicas and needs %zu; nothing can "
		       "be changed, and rank states are stale",
		       running, run->n_voters, run->n_voters / 2 + 1);
	if (is_database_lost(run) && all_voters_lack_database(run))
		fix = health_has_closed_copy(run) ? CLOSED_COPY_FIX : RESTORE_FIX;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (facts->hosts[i]->role == HEALTH__HOST__ROLE__VOTER &&
		    !health_replica_runs(facts->hosts[i]))
			health_add(run, HEALTH_MS_NO_QUORUM,
				   (struct health_finding){
				       .summary = summary, .host = facts->hosts[i], .fix = fix});
}

static bool
first_engine_is_unformatted(const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);

	return facts != NULL && facts->n_engines > 0 &&
	       facts->engines[0]->state == HEALTH__ENGINE__STATE__UNFORMATTED;
}

static enum health_kind
kind_of_stopped(const Health__Host *host, const Health__Database *db)
{
	if (has_misplaced_database(host) || db->state == HEALTH__DATABASE__STATE__EMPTY)
		return HEALTH_KIND_REPLICA_EMPTY;
	if (db->state == HEALTH__DATABASE__STATE__FAILED)
		return HEALTH_KIND_REPLICA_FAILED;
	if (db->state == HEALTH__DATABASE__STATE__NO_REPLICA)
		return HEALTH_KIND_REPLICA_UNCONFIGURED;
	return first_engine_is_unformatted(host) ? HEALTH_KIND_REPLICA_CLOSED
						 : HEALTH_KIND_REPLICA_STARTING;
}

static void
report_stopped_database(struct health_run *run, const Health__Host *host,
			const Health__Database *db)
{
	struct health_finding finding = {.host = host, .kind = kind_of_stopped(host, db)};
	char                  summary[HEALTH_TEXT_SIZE];
	const char           *state = "is starting", *cause = db->cause;

	finding.fix =
	    FIXES(STEP(WAIT, "wait"),
		  STEP(RESTART_SERVER, "if it lasts, for these hosts " HEALTH_FIX_RESTART));
	if (has_misplaced_database(host)) {
		state       = "has no usable database, but another of its engines has one";
		cause       = host->facts->misplaced_database;
		finding.fix = FIX(EDIT_CONFIG,
				  "if the engines were reordered in daos_server.yml, list the one "
				  "with that scm_mount first again; then " HEALTH_FIX_RESTART);
	} else if (db->state == HEALTH__DATABASE__STATE__EMPTY && !str_empty(cause)) {
		/* It is formatted, and the cause names the host that it waits for. */
		state = "has no database";
		finding.fix =
		    FIX(START_SERVER, "start daos_server on the first host of mgmt_svc_replicas",
			.hosts = "?");
	} else if (db->state == HEALTH__DATABASE__STATE__EMPTY) {
		state = "has no database";
		finding.fix =
		    is_database_lost(run)
			? RESTORE_FIX
			: FIXES(STEP(MOUNT_STORAGE, "on these hosts: " HEALTH_FIX_MOUNT),
				STEP(FORMAT_HOSTS,
				     "Only if their storage is new or lost for good (add --replace "
				     "if they had ranks): " HARM_STORAGE_FORMAT_HOSTS
				     ". The leader then sends the database"));
	} else if (db->state == HEALTH__DATABASE__STATE__FAILED) {
		state       = "cannot open its database";
		finding.fix = FIX(RESTART_SERVER,
				  "remove the cause; then for these hosts " HEALTH_FIX_RESTART);
	} else if (db->state == HEALTH__DATABASE__STATE__NO_REPLICA) {
		state = "is not configured as one";
		finding.fix =
		    FIXES(STEP(EDIT_CONFIG, "name each of these hosts in its own "
					    "mgmt_svc_replicas, and " HEALTH_FIX_RESTART),
			  STEP(REMOVE_REPLICA,
			       "If it should not be a replica: " HARM_REPLICA_REMOVE_ADDRESS,
			       .hosts = host->address));
	} else if (first_engine_is_unformatted(host) && host->facts->engines[0]->erased) {
		state       = "does not open its database while engine 0 is erased";
		finding.fix = FIX(INSPECT, HEALTH_FIX_UNDO_ERASE);
	} else if (first_engine_is_unformatted(host)) {
		state       = "does not open its database while engine 0 is not formatted";
		finding.fix = FIXES(
		    STEP(MOUNT_STORAGE, "on these hosts: " HEALTH_FIX_MOUNT),
		    STEP(FORMAT_REPLICA,
			 "Only after a restore or rebuild on blank storage, as \"A replica without "
			 "storage\" in docs/recovery.md says: " HARM_STORAGE_FORMAT_HOST,
			 .hosts = host->address),
		    STEP(INSPECT, "Otherwise follow \"A lost superblock\" in docs/repair.md"));
	}
	(void)marks_snprintf(summary, sizeof(summary), "the replica %s%s%s", state,
			     str_empty(cause) ? "" : ": ", cause);
	finding.summary = summary;
	health_add(run, HEALTH_REPLICA_DOWN, finding);
}

static bool
copies_differ(const Health__DatabaseCopy *a, const Health__DatabaseCopy *b)
{
	if (a == NULL || b == NULL)
		return false;
	if (!str_empty(a->generation) && !str_empty(b->generation) &&
	    !str_eq(a->generation, b->generation))
		return true;
	return a->checksum_kind != 0 && a->checksum_kind == b->checksum_kind &&
	       a->applied_index == b->applied_index && a->checksum != b->checksum;
}

/* A replica has diverged if another contradicts it and it is not part of a majority. */
static bool
has_diverged(const struct health_run *run, const Health__Host *host)
{
	size_t agree = 0, differ = 0;

	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host *other = run->facts->hosts[i];

		if (!health_replica_runs(other) || health_copy_is_foreign(run, other))
			continue;
		if (copies_differ(host->facts->copy, other->facts->copy))
			differ++;
		else
			agree++;
	}
	return differ > 0 && agree <= differ;
}

/* The leader's view comes first: what it knows of the others may be older. */
const char *
health_find_conflict(const struct health_run *run)
{
	const char *found = NULL;

	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host     *host = run->facts->hosts[i];
		const Health__Database *db   = health_host_database(host);

		if (db != NULL && !str_empty(db->conflict) &&
		    (found == NULL || host == run->leader))
			found = db->conflict;
	}
	return found;
}

static void
report_conflict(struct health_run *run, const char *databases)
{
	char summary[HEALTH_TEXT_SIZE];

	(void)snprintf(summary, sizeof(summary), "the replicas hold different databases: %s",
		       databases);
	health_add(
	    run, HEALTH_REPLICA_DIVERGED,
	    (struct health_finding){
		.summary = summary,
		.fix     = FIXES(
                    STEP(CHOOSE_REPLICA,
			     "name a host that has the database to keep. The other replicas set their "
				 "copies aside, with the changes that only they have: " HARM_REPLICA_CHOOSE,
			     .hosts = "?"),
                    STEP(
                        START_SERVER,
                        "If one of these replicas is down, start it first. If it is lost for good, "
			    "see \"Settle a conflict\" in docs/recovery.md",
                        .hosts = "?"))});
}

static void
check_replica(struct health_run *run, const Health__Host *host)
{
	const Health__Database *db      = health_host_database(host);
	struct health_finding   finding = {.host = host};

	if (db == NULL && host->contact == HEALTH__HOST__CONTACT__UNCHECKED)
		return;
	check_disk(run, host);
	if (db == NULL) {
		finding.summary = "the replica does not answer";
		finding.kind    = HEALTH_KIND_REPLICA_SILENT;
		finding.fix =
		    FIXES(STEP(START_SERVER, "bring these hosts back as SERVER_UNREACHABLE says"),
			  STEP(REMOVE_REPLICA,
			       "Only if {host} is lost for good: " HARM_REPLICA_REMOVE_ADDRESS));
		health_add(run, HEALTH_REPLICA_DOWN, finding);
	} else if (!health_replica_runs(host)) {
		report_stopped_database(run, host, db);
	} else if (health_find_conflict(run) != NULL || health_copy_is_foreign(run, host)) {
		return; /* reported elsewhere; it also explains a lag */
	} else if (has_diverged(run, host)) {
		finding.summary = "the replica's database differs from the others'";
		finding.kind    = HEALTH_KIND_COPY_DIFFERS;
		finding.fix =
		    FIXES(STEP(WAIT, "wait: a majority repairs it within seconds"),
			  STEP(RECOVER,
			       "If no majority agrees, follow the steps in docs/recovery.md, on "
			       "the replica to keep: " HARM_MS_RECOVER,
			       .hosts = "?"));
		health_add(run, HEALTH_REPLICA_DIVERGED, finding);
	} else if (health_replica_lags(run, host) || host->role == HEALTH__HOST__ROLE__NON_VOTER) {
		finding.summary = host->role == HEALTH__HOST__ROLE__NON_VOTER
				      ? "the replica does not vote yet"
				      : "the replica is behind the leader or does not hear from it";
		finding.kind    = host->role == HEALTH__HOST__ROLE__NON_VOTER
				      ? HEALTH_KIND_REPLICA_NON_VOTER
				      : HEALTH_KIND_REPLICA_BEHIND;
		finding.fix     = FIXES(
                    STEP(INSPECT, "if it lasts, check the disk and network of these hosts"),
                    STEP(REEXEC_SERVER,
			     "If both work, restart their servers and keep the engines: " RUN_REEXEC));
		health_add(run, HEALTH_REPLICA_LAGGING, finding);
	}
}

static void
report_no_answer(struct health_run *run)
{
	const Health__Host *other = health_find_incompatible(run);
	struct health_fix   fix =
	    FIXES(STEP(START_SERVER, "on the servers: " RUN_SYSTEMCTL_START),
		  STEP(EDIT_CONFIG, "If they run, check hostlist in daos_control.yml"));
	char summary[HEALTH_TEXT_SIZE] = "no server reported on the system, so nothing was checked";

	for (size_t i = 0; i < run->facts->n_hosts; i++)
		if (health_refusal_fix(run, other ?: run->facts->hosts[i], &fix))
			break;
	if (other != NULL)
		(void)marks_snprintf(summary, sizeof(summary), "nothing was checked: %s",
				     other->error);
	health_add(run, HEALTH_SYSTEM_UNREACHABLE,
		   (struct health_finding){.summary = summary, .fix = fix});
}

void
health_check_replicas(struct health_run *run)
{
	const Health__SystemFacts *facts = run->facts;

	if (facts->no_answer) {
		report_no_answer(run);
		return;
	}
	if (check_unformatted(run))
		return;
	if (health_find_conflict(run) != NULL)
		report_conflict(run, health_find_conflict(run));
	health_check_contradicted(run);
	check_quorum(run);
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (facts->hosts[i]->role != HEALTH__HOST__ROLE__MEMBER)
			check_replica(run, facts->hosts[i]);
	if (!facts->has_database)
		health_add(run, HEALTH_SYSTEM_UNCHECKED,
			   (struct health_finding){
			       .summary = "ranks and pools were not checked: no system database "
					  "could be read",
			       .fix     = FIX(INSPECT, RUN_REPLICA_LIST)});
}
