/* Finds out which preconditions of common/advice.h are met, and withholds the steps that need more. */
#include "common/advice.h"

#include "health/health_private.h"

static bool
is_reported(const struct health_run *run, enum health_check check)
{
	vec_foreach (&run->items, item)
		if (item->check == check)
			return true;
	return false;
}

static bool
has_quorum(const struct health_run *run)
{
	return run->facts->has_database && !is_reported(run, HEALTH_MS_NO_QUORUM) &&
	       !is_reported(run, HEALTH_MS_NO_LEADER);
}

/* Otherwise the database that was read may not be the system's. */
static bool
is_database_current(const struct health_run *run)
{
	if (!has_quorum(run) || run->leader == NULL || health_database_is_contested(run))
		return false;
	for (size_t i = 0; i < run->facts->n_unknown_hosts; i++)
		if (health_host_is_foreign(run, run->facts->unknown_hosts[i]))
			return false; /* a command may reach the other system */
	return !is_reported(run, HEALTH_REPLICA_DIVERGED) &&
	       !is_reported(run, HEALTH_RANK_UNLISTED);
}

static bool
all_ranks_run(const struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank    = run->facts->ranks[i];
		bool                retired = str_eq(rank->state, "adminexcluded") &&
			       !rank_set_has(&run->degraded_ranks, rank->rank);

		if (!retired && !health_rank_is_up(run, rank))
			return false;
	}
	return true;
}

static bool
lacks_copy(const Health__Host *host)
{
	const Health__Database *db = health_host_database(host);

	return db != NULL && str_empty(host->facts->misplaced_database) &&
	       (db->state == HEALTH__DATABASE__STATE__EMPTY ||
		db->state == HEALTH__DATABASE__STATE__FAILED);
}

static bool
all_listed_hosts_answer(const struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_unknown_hosts; i++)
		if (run->facts->unknown_hosts[i]->contact == HEALTH__HOST__CONTACT__UNREACHABLE)
			return false;
	return true;
}

unsigned
health_known_facts(const struct health_run *run)
{
	unsigned known = run->facts->has_database ? 0 : ADVICE_NO_COPY;

	vec_foreach (&run->replicas, replica) {
		if (health_replica_runs(*replica))
			known |= ADVICE_A_COPY;
		if (!lacks_copy(*replica))
			known &= ~(unsigned)ADVICE_NO_COPY;
	}
	if ((known & ADVICE_NO_COPY) != 0 && !health_had_system(run) &&
	    all_listed_hosts_answer(run))
		known |= ADVICE_NO_SYSTEM;
	if ((known & ADVICE_NO_COPY) != 0 && health_has_closed_copy(run))
		known |= ADVICE_A_COPY;
	if (run->orphan != NULL) /* of that host's database */
		known |= ADVICE_NO_COPY;
	if (has_quorum(run))
		known |= ADVICE_QUORUM;
	if (is_database_current(run))
		known |= ADVICE_CURRENT_DATABASE;
	return known | (all_ranks_run(run) ? ADVICE_ALL_RANKS : 0);
}

int
health_end_fix(struct health_item *item, size_t at, enum advice_action action, const char *text)
{
	for (size_t i = at; i < HEALTH_MAX_STEPS; i++) {
		free(item->steps[i].text);
		item->steps[i] = (struct health_item_step){0};
	}
	item->steps[at].text = strdup(text);
	if (item->steps[at].text == NULL)
		return -ENOMEM;
	item->steps[at].action = action;
	return 0;
}

static int
withhold(struct health_item *item, unsigned known)
{
	for (size_t i = 0; i < HEALTH_MAX_STEPS; i++) {
		const char *check = advice_check_first(item->steps[i].action, known);

		if (check != NULL)
			return health_end_fix(item, i, ADVICE_INSPECT, check);
	}
	return 0;
}

void
health_withhold_unsafe_advice(struct health_run *run, unsigned known)
{
	vec_foreach (&run->items, item)
		health_note_error(run, withhold(item, known));
}
