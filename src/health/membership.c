/* Checks whether a host belongs to this system and knows its replicas. */
#include <inttypes.h>
#include <stdio.h>

#include "common/error_cause.h"
#include "common/foreign_phrases.h"
#include "health/health_private.h"

#define OTHER_SYSTEM_FIX(more)                                                                     \
	FIXES(STEP(EDIT_CONFIG, "check mgmt_svc_replicas on these hosts"),                         \
	      STEP(EXCLUDE_RANKS, "If they have left this system: " HARM_EXCLUDE_RANK_HOSTS more), \
	      STEP(FORGET_SYSTEM,                                                                  \
		   "Only if their data is this system's, on them: " HARM_FORGET_SYSTEM))

static bool
is_member(const struct health_run *run, const Health__Host *host, const Health__Engine *engine)
{
	const Health__Rank *rank = health_find_rank(run, engine->rank);

	return rank != NULL && health_rank_host(run, rank) == host;
}

bool
health_refused_as_excluded(const Health__Engine *engine)
{
	return engine != NULL && engine->refused &&
	       strstr(engine->cause, FOREIGN_ADMIN_EXCLUDED) != NULL;
}

/* An administrator who excludes a rank wants its join refused. That refusal ends with the exclusion. */
static bool
is_intended(const struct health_run *run, const Health__Host *host, const Health__Engine *engine)
{
	return is_member(run, host, engine) &&
	       (health_refused_as_excluded(engine) ||
		str_eq(health_find_rank(run, engine->rank)->state, "adminexcluded"));
}

/* For a host of another system without a copy of its own: how many of its replicas serve this one. */
static size_t
count_taken_replicas(const struct health_run *run, const Health__Host *host)
{
	const Health__Database *db = health_host_database(host);
	size_t                  n  = 0;

	if (!health_host_is_foreign(run, host) ||
	    (db != NULL && db->state == HEALTH__DATABASE__STATE__RUNNING))
		return 0;
	vec_foreach (&run->replicas, replica)
		n += health_host_facts(*replica) != NULL &&
		     !health_host_is_foreign(run, *replica) &&
		     health_host_lists(host->facts, (*replica)->address);
	return n;
}

static struct health_fix
fix_for_refused(const struct health_run *run, const Health__Host *host,
		const Health__Engine *engine, char text[HEALTH_TEXT_SIZE])
{
	const Health__Rank *rank = health_find_rank(run, engine->rank);

	if (is_member(run, host, engine))
		return FIX(INSPECT, "remove the cause if it remains; then start the ranks as this "
				    "says: " NAME_HEALTH_VERBOSE);
	if (count_taken_replicas(run, host) > 0)
		return FIX(INSPECT, "see HOST_OTHER_SYSTEM");
	if (rank != NULL && host->facts->system_id == run->facts->system_id) {
		health_format_fix(text, HEALTH_TEXT_SIZE,
				  "if the host has moved and is no clone: " RUN_SET_ADDRESS,
				  health_rank_host(run, rank)->address);
		return FIX(SET_ADDRESS, text);
	}
	if (engine->rank == DAOS_RANK_NIL && strstr(engine->cause, CAUSE_TEXT_REFORMATTED) != NULL)
		return FIXES(STEP(MOUNT_STORAGE, "on these hosts: " HEALTH_FIX_MOUNT),
			     STEP(REPLACE_RANKS, HEALTH_FIX_REPLACE));
	if (engine->rank == DAOS_RANK_NIL && health_refused_as_excluded(engine))
		return FIXES(
		    STEP(INSPECT, "clear the exclusion of the rank that the refusal names"),
		    STEP(REPLACE_RANKS, "Then repeat the format, which erases that "
					"engine: " HARM_STORAGE_FORMAT_REPLACE_HOST_WAIT));
	return FIX(RESTART_SERVER, "remove the cause; then for these hosts " HEALTH_FIX_RESTART);
}

void
health_check_refused_engines(struct health_run *run, const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);
	char                     summary[HEALTH_TEXT_SIZE], fix[HEALTH_TEXT_SIZE], name[32];

	for (size_t i = 0; facts != NULL && i < facts->n_engines; i++) {
		const Health__Engine *engine = facts->engines[i];

		if (!engine->refused || is_intended(run, host, engine))
			continue;
		(void)snprintf(name, sizeof(name), "engine %u", engine->index);
		(void)marks_snprintf(summary, sizeof(summary), "the join of %s was refused: %s",
				     name, engine->cause);
		health_add(run, HEALTH_ENGINE_REFUSED,
			   (struct health_finding){.summary = summary,
						   .host    = host,
						   .object  = name,
						   .fix = fix_for_refused(run, host, engine, fix)});
	}
}

static void
report_other_system(struct health_run *run, const Health__Host *host, struct health_fix fix)
{
	char summary[HEALTH_TEXT_SIZE];

	(void)snprintf(summary, sizeof(summary),
		       "the engines of these hosts belong to system %016" PRIx64
		       ", but this is system %016" PRIx64,
		       host->facts->system_id, run->facts->system_id);
	health_add(run, HEALTH_HOST_OTHER_SYSTEM,
		   (struct health_finding){.summary = summary, .host = host, .fix = fix});
}

/* Taking such a host out of the host list would hide its pools. */
bool
health_check_orphan(struct health_run *run, const Health__Host *host)
{
	const struct health_step elsewhere =
	    STEP(EDIT_CONFIG,
		 "if their system runs elsewhere, correct mgmt_svc_replicas on these hosts");
	size_t            taken = count_taken_replicas(run, host);
	struct health_fix fix;
	char              summary[HEALTH_TEXT_SIZE];

	if (taken == 0)
		return false;
	if (taken < host->facts->n_configured_replicas) {
		fix = FIXES(
		    elsewhere,
		    STEP(START_SERVER,
			 "Otherwise start the other hosts of that list, which may have their "
			 "database; if they run, follow \"Settle a conflict\" in docs/recovery.md",
			 .hosts = "?"));
	} else if (run->facts->n_pools > 0) {
		fix = FIXES(elsewhere,
			    STEP(INSPECT,
				 "If their pools are needed, follow \"A replica without "
				 "storage\" in docs/recovery.md for a new system with pools"),
			    STEP(FORCE_FORMAT,
				 "Only to destroy their pools: " HARM_STORAGE_FORMAT_FORCE_HOSTS));
	} else {
		run->orphan = run->orphan ?: host;
		fix         = FIXES(
                    elsewhere,
                    STEP(RESTORE,
				 "If a format has replaced their database, follow \"Restore a backup\" in "
					 "docs/recovery.md, on a stopped replica: " HARM_MS_RESTORE,
				 .hosts = "?"),
                    STEP(REBUILD,
				 "Without a backup, follow \"A replica without "
					 "storage\": " HARM_MS_REBUILD_ADDRESS,
				 .hosts = "?"));
	}
	(void)snprintf(summary, sizeof(summary),
		       "these hosts belong to system %016" PRIx64 " and may hold its pools, but "
		       "their mgmt_svc_replicas leads to system %016" PRIx64,
		       host->facts->system_id, run->facts->system_id);
	health_add(run, HEALTH_HOST_OTHER_SYSTEM,
		   (struct health_finding){.summary = summary, .host = host, .fix = fix});
	return true;
}

bool
health_check_hostlist(struct health_run *run)
{
	char summary[HEALTH_TEXT_SIZE];
	bool ok = true;

	for (size_t i = 0; i < run->facts->n_unknown_hosts; i++) {
		const Health__Host *host = run->facts->unknown_hosts[i];

		if (!health_host_is_foreign(run, host))
			continue;
		ok = false;
		if (health_check_orphan(run, host))
			continue;
		(void)snprintf(summary, sizeof(summary),
			       "these hosts of the host list belong to system %016" PRIx64
			       ", but the system that was examined is %016" PRIx64 ", at %s",
			       host->facts->system_id, run->facts->system_id, run->facts->source);
		health_add(
		    run, HEALTH_HOST_OTHER_SYSTEM,
		    (struct health_finding){
			.summary = summary,
			.host    = host,
			.fix     = FIX(EDIT_CONFIG,
				       "correct hostlist in daos_control.yml to name one system; until "
					   "then commands that destroy or stop are refused")});
	}
	return ok;
}

/* ---- engines that the database does not know ---- */

/* One server can answer at several addresses, so its control address identifies it. */
static bool
is_unlisted(const struct health_run *run, const Health__HostFacts *facts,
	    const Health__Engine *engine)
{
	const Health__Rank      *rank = health_find_rank(run, engine->rank);
	const Health__HostFacts *owner;

	if (rank == NULL)
		return true;
	owner = health_host_facts(health_rank_host(run, rank));
	return owner != NULL && !str_eq(owner->control_address, facts->control_address);
}

static void
check_running_engines(struct health_run *run, const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);

	if (facts == NULL || facts->system_id == 0 || facts->system_id != run->facts->system_id)
		return;
	for (size_t i = 0; i < facts->n_engines; i++) {
		const Health__Engine *engine = facts->engines[i];

		if (engine->state != HEALTH__ENGINE__STATE__READY ||
		    !is_unlisted(run, facts, engine))
			continue;
		health_add(
		    run, HEALTH_RANK_UNLISTED,
		    (struct health_finding){
			.summary =
			    "these engines run, but the system database does not list "
			    "them at these hosts: it is older than they are, or they are clones",
			.host = host,
			.rank = &engine->rank,
			.fix  = FIXES(
                            STEP(INSPECT,
				  "add no host, since it could get the same rank. If the replicas "
				   "were set back to a snapshot, return to their newest storage"),
                            STEP(RESTART_SERVER, "or, to let the engines join this "
						   "database, " HEALTH_FIX_RESTART))});
	}
}

void
health_check_unlisted_ranks(struct health_run *run)
{
	/* Only the leader's copy is sure to have the latest join. */
	if (!run->facts->has_database || run->leader == NULL)
		return;
	for (size_t i = 0; i < run->facts->n_hosts; i++)
		check_running_engines(run, run->facts->hosts[i]);
	for (size_t i = 0; i < run->facts->n_unknown_hosts; i++)
		check_running_engines(run, run->facts->unknown_hosts[i]);
}

/* ---- the configured replicas ---- */

bool
health_host_lists(const Health__HostFacts *facts, const char *address)
{
	return str_is_among(address, facts->configured_replicas, facts->n_configured_replicas);
}

/* A former replica whose host has left the system. */
static bool
is_retired(const Health__SystemFacts *facts, const char *address)
{
	size_t len = strlen(address);

	for (size_t i = 0; i < facts->n_hosts; i++)
		if (str_eq(facts->hosts[i]->address, address))
			return false;
	for (const char *at = facts->removed_replicas; at != NULL; at = strchr(at, ',')) {
		at += *at == ',';
		if (strcspn(at, ",") == len && str_starts(at, address))
			return true;
	}
	return false;
}

/* A list must have every voter. It may also have replicas that do not vote yet, or are retired. */
static bool
is_list_current(const struct health_run *run, const Health__HostFacts *facts)
{
	size_t n_found = 0;

	vec_foreach (&run->replicas, entry) {
		const Health__Host *replica = *entry;

		if (health_host_lists(facts, replica->address))
			n_found++;
		else if (replica->role == HEALTH__HOST__ROLE__VOTER)
			return false;
	}
	for (size_t i = 0;
	     n_found < facts->n_configured_replicas && i < facts->n_configured_replicas; i++)
		n_found += is_retired(run->facts, facts->configured_replicas[i]);
	return n_found == facts->n_configured_replicas;
}

static void
report_outdated_list(struct health_run *run, const Health__Host *host)
{
	_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;
	char                                 fix[HEALTH_TEXT_SIZE];
	/* A reexec cannot change whether a server is a replica. */
	bool needs_restart = health_host_lists(host->facts, host->address) !=
			     (host->role != HEALTH__HOST__ROLE__MEMBER);
	const char *command = needs_restart ? HEALTH_FIX_RESTART : RUN_REEXEC;

	vec_foreach (&run->replicas, replica)
		strbuf_addf(&list, "%s%s", list.len > 0 ? ", " : "", (*replica)->address);
	health_note_error(run, strbuf_error(&list));
	health_format_fix(fix, sizeof(fix),
			  "on these hosts set " VERBATIM("mgmt_svc_replicas: [%s]") "; then: %s",
			  strbuf_str(&list), command);
	health_add(run, HEALTH_REPLICA_LIST_OUTDATED,
		   (struct health_finding){
		       .summary = "mgmt_svc_replicas differs from the replicas of the system",
		       .host    = host,
		       .fix     = run->replicas.n % 2 == 0
				      ? FIX(ADD_REPLICA,
					    "the list needs an odd number of hosts, so first remove a "
						"replica or add one: " RUN_REPLICA_ADD,
					    .hosts = "?")
				      : FIX(UPDATE_REPLICA_LIST, fix)});
}

/* For a host that is no voter here, and that a host of this system names as a replica. */
static bool
report_listed_by_mistake(struct health_run *run, const Health__Host *host)
{
	char fix[HEALTH_TEXT_SIZE];

	if (host->role != HEALTH__HOST__ROLE__NON_VOTER)
		return false;
	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host *own = run->facts->hosts[i];

		if (health_host_facts(own) == NULL || health_host_is_foreign(run, own) ||
		    !health_host_lists(own->facts, host->address))
			continue;
		health_format_fix(
		    fix, sizeof(fix),
		    "remove these hosts from mgmt_svc_replicas on %s; then there: " RUN_REEXEC,
		    own->address);
		report_other_system(run, host,
				    FIX(UPDATE_REPLICA_LIST, fix, .hosts = own->address));
		return true;
	}
	return false;
}

/* A list has an odd number of hosts, so a current one hides two voters only after a removal. */
static void
check_list(struct health_run *run, const Health__Host *host, const Health__HostFacts *facts)
{
	if (!is_list_current(run, facts))
		report_outdated_list(run, host);
	else if (host->role == HEALTH__HOST__ROLE__VOTER && run->n_voters == 2 &&
		 run->replicas.n == 2)
		health_add(
		    run, HEALTH_REPLICAS_ONLY_TWO,
		    (struct health_finding){
			.summary = "the management service has two replicas, so it loses its "
				   "quorum if either one fails",
			.host    = host,
			.fix = FIX(ADD_REPLICA, "add a third: " RUN_REPLICA_ADD, .hosts = "?")});
}

void
health_check_membership(struct health_run *run, const Health__Host *host)
{
	const Health__HostFacts *facts = health_host_facts(host);

	if (health_host_is_foreign(run, host)) {
		if (!report_listed_by_mistake(run, host))
			report_other_system(
			    run, host,
			    host->role == HEALTH__HOST__ROLE__MEMBER
				? OTHER_SYSTEM_FIX("")
				: OTHER_SYSTEM_FIX("; and for one replica after the "
						   "other: " HARM_REPLICA_REMOVE_ADDRESS));
	} else if (health_host_follows_other(run, host)) {
		health_check_followed_database(run, host);
	} else if (!health_check_superseded_copy(run, host) && facts != NULL &&
		   facts->n_configured_replicas > 0 && run->facts->has_database &&
		   run->leader != NULL) {
		check_list(run, host, facts);
	}
}
