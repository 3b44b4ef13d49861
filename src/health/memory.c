/*
 * State that is in memory although the configuration does not say so. It is never a reason against
 * a stop, because a restart of the server keeps it; only a reboot erases it.
 */
#include "health/health_private.h"

#define FIX_MOVE "follow \"Storage in memory\" in docs/environments.md"

static void
add_ranks(struct health_run *run, const Health__StateInMemory *memory, struct rank_set *ranks)
{
	for (size_t i = 0; i < memory->n_ranks; i++)
		health_note_error(run, rank_set_add(ranks, memory->ranks[i]));
}

static void
describe(const Health__Host *host, char summary[HEALTH_TEXT_SIZE])
{
	const Health__StateInMemory *memory = health_host_facts(host)->memory;

	(void)marks_snprintf(
	    summary, HEALTH_TEXT_SIZE, "a reboot %s the pool data of these ranks%s, because %s: %s",
	    memory->uncertain ? "may erase" : "erases",
	    memory->has_database && host->role != HEALTH__HOST__ROLE__MEMBER
		? " and their host's copy of the system database"
		: "",
	    memory->uncertain ? "the server cannot tell whether this storage persists"
			      : "this storage is in memory",
	    memory->paths);
}

/* A host with nothing but memory is like one with class ram, which is healthy. */
void
health_check_memory(struct health_run *run, const Health__Host *host)
{
	const Health__StateInMemory             *memory = health_host_facts(host)->memory;
	_cleanup_(rank_set_fini) struct rank_set ranks  = RANK_SET_INIT;
	char                                     summary[HEALTH_TEXT_SIZE];

	if (memory == NULL || !memory->host_persists || memory->n_ranks == 0)
		return;
	add_ranks(run, memory, &ranks);
	describe(host, summary);
	health_add(
	    run, HEALTH_STORAGE_VOLATILE,
	    (struct health_finding){
		.summary = summary,
		.host    = host,
		.ranks   = &ranks,
		.fix = FIX(INSPECT, "do not reboot these hosts; to move it to a disk, " FIX_MOVE)});
}

void
health_warn_of_memory(struct health_run *run, const bool *stop)
{
	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host                      *host  = run->facts->hosts[i];
		const Health__HostFacts                 *facts = health_host_facts(host);
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
		char                                     summary[HEALTH_TEXT_SIZE];

		if (!stop[i] || facts == NULL || facts->memory == NULL ||
		    facts->memory->n_ranks == 0)
			continue;
		add_ranks(run, facts->memory, &ranks);
		describe(host, summary);
		health_add_condition(
		    run, HEALTH_STOP_CONTAINERS,
		    (struct health_finding){
			.summary = summary,
			.ranks   = &ranks,
			.fix     = FIX(INSPECT,
				       "a restart of the server is safe; before a reboot, " FIX_MOVE)});
	}
}
