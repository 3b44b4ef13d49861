/* Checks that the hosts follow the database that was examined. */
#include <stdio.h>

#include "common/db_ref.h"
#include "health/health_private.h"

static struct db_ref
examined(const struct health_run *run)
{
	return (struct db_ref){run->facts->database, run->facts->database_number};
}

static struct db_ref
followed(const Health__Host *host)
{
	return (struct db_ref){host->facts->follows, host->facts->follows_number};
}

bool
health_host_follows_other(const struct health_run *run, const Health__Host *host)
{
	return health_host_facts(host) != NULL && !health_host_is_foreign(run, host) &&
	       db_ref_differs(followed(host), examined(run));
}

/* Such a copy may have later changes than the database that the host follows. */
static bool
has_superseded_copy(const struct health_run *run, const Health__Host *host)
{
	const Health__Database *db = health_host_database(host);

	return db != NULL && db->deserted && !health_host_is_foreign(run, host) &&
	       !health_host_follows_other(run, host);
}

bool
health_database_is_contested(const struct health_run *run)
{
	if (health_find_conflict(run) != NULL)
		return true;
	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host     *host = run->facts->hosts[i];
		const Health__Database *db   = health_host_database(host);

		if (health_host_follows_other(run, host) &&
		    (!db_ref_may_follow(followed(host), examined(run)) || run->leader == NULL))
			return true;
		if (db != NULL && db->deserted &&
		    (host == run->leader || run->leader == NULL || has_superseded_copy(run, host)))
			return true;
	}
	return false;
}

void
health_check_followed_database(struct health_run *run, const Health__Host *host)
{
	char summary[HEALTH_TEXT_SIZE], fix[HEALTH_TEXT_SIZE];
	char own[DB_REF_TEXT_SIZE], theirs[DB_REF_TEXT_SIZE];
	bool is_contested = health_database_is_contested(run);

	(void)marks_snprintf(
	    summary, sizeof(summary),
	    "these hosts follow %sdatabase %s, and take no orders from database %s at %s",
	    is_contested ? "" : "the earlier ", db_ref_text(followed(host), theirs),
	    db_ref_text(examined(run), own), run->facts->source);
	if (is_contested)
		health_format_fix(
		    fix, sizeof(fix),
		    "compare both databases, each with a hostlist of its own, as \"Settle a "
		    "conflict\" in docs/recovery.md says. " MARK_OR
		    "Only if the database at %s is the one to keep, which drops the changes of the "
		    "other: " CMD_HARM(CHOOSE_REPLICA, "dmg system replica choose " ARG),
		    run->facts->source, run->facts->source);
	else
		health_format_fix(
		    fix, sizeof(fix),
		    "make their mgmt_svc_replicas lead to %s, and they follow it; see \"A "
		    "replaced replica returns\" in docs/recovery.md",
		    run->facts->source);
	health_add(run, HEALTH_HOST_OTHER_DATABASE,
		   (struct health_finding){
		       .summary = summary,
		       .object  = theirs,
		       .host    = host,
		       .fix = is_contested ? FIX(CHOOSE_REPLICA, fix, .hosts = run->facts->source)
					   : FIX(EDIT_CONFIG, fix)});
}

bool
health_check_superseded_copy(struct health_run *run, const Health__Host *host)
{
	char fix[HEALTH_TEXT_SIZE];

	if (!has_superseded_copy(run, host))
		return false;
	health_format_fix(
	    fix, sizeof(fix),
	    "compare both databases, as \"Settle a conflict\" in docs/recovery.md says. " MARK_OR
	    "Only if the database at %s is the one to keep, which drops the changes of the "
	    "other: " CMD_HARM(CHOOSE_REPLICA, "dmg system replica choose " ARG),
	    host->address, host->address);
	health_add(run, HEALTH_REPLICA_DIVERGED,
		   (struct health_finding){.summary = "the replica's database accepts no requests, "
						      "because its members follow another one",
					   .host    = host,
					   .kind    = HEALTH_KIND_COPY_SUPERSEDED,
					   .fix     = FIX(CHOOSE_REPLICA, fix)});
	return true;
}

/* Such a replica stops whenever that leader is elected, so it is reported even while it runs. */
void
health_check_contradicted(struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Database *db = health_host_database(run->facts->hosts[i]);

		if (db != NULL && db->contradicted)
			health_add(
			    run, HEALTH_REPLICA_DIVERGED,
			    (struct health_finding){
				.summary =
				    "the replica has committed changes that the elected leader "
				    "lacks, and keeps them while that leader has no majority",
				.host = run->facts->hosts[i],
				.kind = HEALTH_KIND_COPY_CONTRADICTED,
				.fix  = FIX(START_SERVER,
					    "start the other replicas; it then sets its copy aside, "
					     "and the event history names the changes",
					    .hosts = "?")});
	}
}
