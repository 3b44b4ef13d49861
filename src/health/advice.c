/*
 * The one rule for advice that can destroy data or stop healthy engines: it is given only when the
 * facts that make it safe are known. Otherwise the text names what to check.
 *
 * The table says what each action needs. Every fix of a report passes through it, so checks need
 * not test these facts themselves. tests/lint/advice applies the same table to all texts in src.
 */
#include "health/health_private.h"

enum need {
	/* Facts that a report can establish. */
	CURRENT_DATABASE = 1U << 0, /* a leader serves it, and no host contradicts it */
	ALL_RANKS        = 1U << 1, /* every rank that is not retired runs, with its storage */
	NO_SYSTEM        = 1U << 2, /* no host shows a trace of one */
	NO_COPY          = 1U << 3, /* every voter answers, and none has the database */
	A_COPY           = 1U << 4, /* a replica has the database open */
	/* Only the administrator knows that storage is lost and not just absent, or that data is no
	 * longer needed. The sentence must state that condition, with "if". */
	CONDITION = 1U << 5,
	NEVER     = 1U << 6,
};

/* Of two phrases that begin at the same place, the earlier row counts. */
static const struct action {
	const char *phrase;
	unsigned    needs;
} actions[] = {
    {"dmg storage format --wait", CONDITION | NO_SYSTEM},
    {"dmg storage format", CONDITION | CURRENT_DATABASE},
    {"format the ", CONDITION | CURRENT_DATABASE},
    {"format it", CONDITION | CURRENT_DATABASE},
    {"format with ", CONDITION | CURRENT_DATABASE},
    {"dmg system erase", NEVER},
    {"erase the system", NEVER},
    {"erase the ", CONDITION | CURRENT_DATABASE},
    {"dmg pool destroy", CONDITION | CURRENT_DATABASE | ALL_RANKS},
    {"delete the directory", CONDITION | CURRENT_DATABASE},
    {"daos_server ms restore", CONDITION | NO_COPY},
    {"daos_server ms recover", CONDITION | A_COPY},
    {"daos_server forget-system", CONDITION | CURRENT_DATABASE},
    {"dmg system set-uuid", CONDITION | CURRENT_DATABASE},
    {"dmg system exclude", CONDITION | CURRENT_DATABASE},
    {"dmg pool exclude", CONDITION | CURRENT_DATABASE},
    {"dmg system remove", CONDITION | CURRENT_DATABASE},
    {"dmg system replica remove", CONDITION | CURRENT_DATABASE},
    {"--force --ranks", CONDITION | CURRENT_DATABASE},
    {"dmg pool reintegrate", CURRENT_DATABASE},
    {"dmg system reintegrate", CURRENT_DATABASE},
    {"dmg system replica add", CURRENT_DATABASE},
    {"set mgmt_svc_replicas", CURRENT_DATABASE},
    {"update mgmt_svc_replicas", CURRENT_DATABASE},
    {"from mgmt_svc_replicas", CURRENT_DATABASE},
    {"systemctl restart", NEVER}, /* use HEALTH_FIX_RESTART */
    {"systemctl stop", NEVER},
};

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
	unsigned known = CONDITION | (run->facts->has_database ? 0 : NO_COPY);

	vec_foreach (&run->replicas, replica) {
		if (health_replica_runs(*replica))
			known |= A_COPY;
		if (!lacks_copy(*replica))
			known &= ~(unsigned)NO_COPY;
	}
	if ((known & NO_COPY) != 0 && !health_had_system(run) && all_listed_hosts_answer(run))
		known |= NO_SYSTEM;
	if (is_database_current(run))
		known |= CURRENT_DATABASE;
	return known | (all_ranks_run(run) ? ALL_RANKS : 0);
}

static const char *
what_to_check(unsigned unknown)
{
	if ((unknown & CURRENT_DATABASE) != 0)
		return "further steps must wait until one leader serves the database that all "
		       "hosts "
		       "follow: see dmg system replica list, and the errors of dmg system health";
	if ((unknown & ALL_RANKS) != 0)
		return "bring back or retire the ranks that are down, then run dmg system health "
		       "again";
	if ((unknown & NO_SYSTEM) != 0)
		return "start daos_server on all hosts of the host list, since one may belong to a "
		       "system; then run dmg system health again";
	if ((unknown & (NO_COPY | A_COPY)) != 0)
		return "any replica may still have the database, so all must answer first; see dmg "
		       "system replica list";
	return "see docs/troubleshooting.md";
}

/* Returns the first phrase that needs more than is known, and what it lacks; NULL: there is none. */
static const char *
find_unsafe(const char *fix, unsigned known, unsigned *ret_unknown)
{
	for (const char *at = fix; *at != '\0'; at++) {
		if (at != fix && at[-1] != ' ' && at[-1] != '(')
			continue;
		for (size_t i = 0; i < ARRAY_SIZE(actions); i++) {
			if (*at != actions[i].phrase[0] || !str_starts(at, actions[i].phrase))
				continue;
			*ret_unknown = actions[i].needs & ~known;
			if (*ret_unknown != 0)
				return at;
			break;
		}
	}
	return NULL;
}

/* The sentences before the unsafe one stay, so a fix should begin with its harmless steps. */
static int
withhold(struct health_item *item, const char *unsafe, unsigned unknown)
{
	int   kept = 0;
	char *fix;

	for (const char *at = item->fix; at < unsafe; at++)
		if (str_starts(at, ". "))
			kept = (int)(at - item->fix);
	fix = str_format("%.*s%s%s", kept, item->fix, kept > 0 ? "; " : "", what_to_check(unknown));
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

	vec_foreach (&run->items, item) {
		unsigned    unknown = 0;
		const char *unsafe  = find_unsafe(item->fix, known, &unknown);

		if (unsafe != NULL)
			health_note_error(run, withhold(item, unsafe, unknown));
	}
}
