/* What a report knows of the facts that common/advice.h asks for. Every fix passes through that rule. */
#include "common/advice.h"

#include "health/health_private.h"

/* While one of these is reported, the database that was read may not be the system's. */
static const enum health_check doubts[] = {
    HEALTH_REPLICA_DIVERGED,
    HEALTH_RANK_UNLISTED,
    HEALTH_MS_NO_QUORUM,
    HEALTH_MS_NO_LEADER,
};

static bool
is_database_current(const struct health_run *run)
{
	if (!run->facts->has_database || run->leader == NULL || health_database_is_contested(run))
		return false;
	for (size_t i = 0; i < run->facts->n_unknown_hosts; i++)
		if (health_host_is_foreign(run, run->facts->unknown_hosts[i]))
			return false; /* a command may reach the other system */
	vec_foreach (&run->items, item)
		for (size_t i = 0; i < ARRAY_SIZE(doubts); i++)
			if (item->check == doubts[i])
				return false;
	return true;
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

static unsigned
find_known(const struct health_run *run)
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
	if (is_database_current(run))
		known |= ADVICE_CURRENT_DATABASE;
	return known | (all_ranks_run(run) ? ADVICE_ALL_RANKS : 0);
}

/* The sentences before the unsafe one stay, so a fix should begin with its harmless steps. */
static int
withhold(struct health_item *item, unsigned known)
{
	size_t      kept  = 0;
	const char *check = advice_objection(item->fix, known, &kept);
	char       *fix;

	if (check == NULL)
		return 0;
	fix = str_format("%.*s%s%s", (int)kept, item->fix, kept > 0 ? "; " : "", check);
	if (fix == NULL)
		return -ENOMEM;
	free(item->fix);
	item->fix = fix;
	return 0;
}

void
health_withhold_unsafe_advice(struct health_run *run)
{
	unsigned known = run->items.n > 0 ? find_known(run) : 0;

	vec_foreach (&run->items, item)
		health_note_error(run, withhold(item, known));
}
