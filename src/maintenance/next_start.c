/* The reasons against a stop of hosts or ranks that are known to be unable to start again. */
#include <string.h>

#include "maintenance/stop_private.h"
#include "maintenance/verdict.h"

static bool
blames_disk(const char *cause)
{
	return strstr(cause, strerror(EROFS)) != NULL || strstr(cause, strerror(EIO)) != NULL;
}

/* The checks of a start can meet the failure before the periodic probes do. */
static bool
has_failed_disk(const Health__HostFacts *facts)
{
	if (facts->config_edit != NULL && blames_disk(facts->config_edit->error))
		return true;
	for (size_t i = 0; i < facts->n_launch_errors; i++)
		if (blames_disk(facts->launch_errors[i]->cause))
			return true;
	for (size_t i = 0; i < facts->n_failures; i++)
		if (facts->failures[i]->kind == HEALTH__SERVER_FAILURE__KIND__DISK)
			return true;
	return facts->n_storage_errors > 0;
}

/* A failed disk may be the cause, and a running host cannot repair that. */
static void
add_reason(struct health_run *run, struct health_finding finding)
{
	struct health_fix repair =
	    FIX(INSPECT, "to repair the host's failed storage, enter maintenance with --drain, or "
			 "with --force if the pools may wait for the repair");

	if (has_failed_disk(health_host_facts(finding.host)))
		finding.fix = repair;
	health_add_reason(run, HEALTH_STOP_START, finding);
}

static void
check_server(struct health_run *run, const Health__Host *host, const Health__HostFacts *facts)
{
	const Health__ConfigEdit *edit = health_invalid_config(facts);
	char                      summary[HEALTH_TEXT_SIZE];

	if (edit != NULL)
		add_reason(run, health_describe_config(host, edit, summary));
	for (size_t i = 0; i < facts->n_failures; i++)
		if (facts->failures[i]->kind == HEALTH__SERVER_FAILURE__KIND__CERTIFICATES)
			add_reason(
			    run,
			    (struct health_finding){
				.summary = "the server could not start again, because its "
					   "certificate files failed their latest reload",
				.host    = host,
				.fix = FIX(RELOAD_SERVER, "on these hosts: correct those files; "
							  "then: " RUN_SYSTEMCTL_RELOAD)});
}

static void
check_storage(struct health_run *run, const Health__Host *host, const Health__HostFacts *facts)
{
	char summary[HEALTH_TEXT_SIZE];

	for (size_t i = 0; i < facts->n_storage_errors; i++) {
		const Health__EngineError *e    = facts->storage_errors[i];
		const Health__Rank        *rank = health_find_rank(run, e->rank);

		if (rank == NULL || !str_eq(rank->state, "joined"))
			continue;
		(void)marks_snprintf(summary, sizeof(summary),
				     "rank %u could not start again until %s is repaired: %s",
				     e->rank, str_empty(e->path) ? "scm_mount" : e->path, e->cause);
		add_reason(run, (struct health_finding){
				    .summary = summary, .host = host, .rank = &e->rank});
	}
}

static void
check_engines(struct health_run *run, const Health__Host *host, bool only_joined)
{
	const Health__HostFacts *facts = health_host_facts(host);
	char                     summary[HEALTH_TEXT_SIZE];

	for (size_t i = 0; facts != NULL && i < facts->n_launch_errors; i++) {
		const Health__EngineError *e    = facts->launch_errors[i];
		const Health__Rank        *rank = health_find_rank(run, e->rank);

		if (rank == NULL || (only_joined && !str_eq(rank->state, "joined")))
			continue;
		(void)marks_snprintf(summary, sizeof(summary), "rank %u could not start again: %s",
				     e->rank, e->cause);
		add_reason(run, (struct health_finding){
				    .summary = summary,
				    .host    = host,
				    .rank    = &e->rank,
				    .fix     = FIX(EDIT_CONFIG,
						   "correct that on the rank's host. After an edit of "
						       "its file, run there: " RUN_REEXEC)});
	}
}

void
health_check_launches(struct health_run *run, const struct health_stop *stop)
{
	for (size_t i = 0; i < run->facts->n_hosts; i++)
		if (stop->hosts[i])
			check_engines(run, run->facts->hosts[i], false);
}

/* Whether the stop ends anything. A host that serves nothing needs its maintenance for the repair. */
static bool
is_in_service(const struct health_run *run, size_t index)
{
	for (size_t i = 0; i < run->facts->n_ranks; i++)
		if (run->facts->ranks[i]->host == index &&
		    str_eq(run->facts->ranks[i]->state, "joined"))
			return true;
	return health_replica_runs(run->facts->hosts[index]);
}

void
health_check_next_start(struct health_run *run, const struct health_stop *stop)
{
	if (stop->purpose == HEALTH_FOR_REMOVAL)
		return;
	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host      *host  = run->facts->hosts[i];
		const Health__HostFacts *facts = health_host_facts(host);

		if (!stop->hosts[i] || facts == NULL)
			continue;
		/* A drain is the remedy for a failed disk, whatever else that causes. */
		if (stop->purpose == HEALTH_FOR_DRAIN && has_failed_disk(facts))
			continue;
		if (stop->is_question || is_in_service(run, i))
			check_server(run, host, facts);
		/* The server may also stay up, and then starts the engines with what it has loaded. */
		if (health_invalid_config(facts) == NULL)
			check_engines(run, host, true);
		check_storage(run, host, facts);
	}
}
