/*
 * Our dmg changes nothing on DAOS 2.6, so the administrator runs the fixes with upstream's dmg of
 * that release. A command stays only if that dmg has it with all its options (spec/daos-2.6.md).
 */
#include "health/daos26.h"

#include <limits.h>

#include "health/closed_containers.h"
#include "health/health_private.h"

#define ALL          INT_MAX
#define RANK_LISTS   4 /* from 2.6.4 on: --ranks for pools, system reintegrate, format --replace */
#define HEEDS_POLICY 5 /* before 2.6.5 a pool excludes dead ranks whatever its self_heal says */
#define HEAL_REBUILD 0x6U

#define FOLLOW_STOP      "follow \"Stop ranks of DAOS 2.6\" in docs/trial.md"
#define NO_REBUILD_START "DAOS 2.6 has no command that starts a rebuild"
#define EACH             " (once for each of the ranks {ranks})"

#define RUN_REINTEGRATE_ONE  CMD("dmg pool reintegrate {pool} --rank RANK")
#define RUN_REINTEGRATE_ANY  CMD("dmg pool reintegrate POOL --rank RANK")
#define RUN_DRAIN_ONE        CMD("dmg pool drain {pool} --rank RANK")
#define RUN_SELF_HEAL        CMD("dmg pool set-prop {pool} self_heal:rebuild")
#define RUN_UPGRADE          CMD("dmg pool upgrade {pool}")
#define RUN_FORMAT           CMD("dmg storage format")
#define HARM_FORMAT          CMD_HARM(FORMAT_SYSTEM, "dmg storage format")
#define HARM_EXCLUDE_ONE     CMD_HARM(EXCLUDE_RANKS, "dmg pool exclude {pool_uuid} --rank RANK")
#define HARM_REINTEGRATE_ONE CMD_HARM(REINTEGRATE, "dmg pool reintegrate {pool_uuid} --rank RANK")
#define HARM_REINTEGRATE     CMD_HARM(REINTEGRATE, "dmg pool reintegrate {pool_uuid} --ranks {ranks}")

/* The first row that applies counts. */
static const struct {
	int                      before; /* the patch release from which it no longer applies */
	struct health_equivalent equivalent;
} equivalents[] = {
    {ALL, {HEALTH_FIX_RESTART, FOLLOW_STOP}},
    {ALL, {HARM_MAINTENANCE_ENTER_RANK_HOSTS, FOLLOW_STOP, ADVICE_INSPECT}},
    {ALL, {HARM_MAINTENANCE_ENTER_ALLOW_UNAVAILABLE, FOLLOW_STOP, ADVICE_INSPECT}},
    {ALL, {HARM_ROLLING_RESTART_RANKS, FOLLOW_STOP, ADVICE_INSPECT}},

    {ALL, {"in: " RUN_HEALTH_VERBOSE, "in the health report with --verbose"}},
    {ALL, {"in: " NAME_HEALTH_VERBOSE, "in the health report with --verbose"}},
    {ALL, {"in: " RUN_HEALTH, "in the health report"}},
    {ALL, {RUN_HEALTH_REFRESH, "repeat the health check with --refresh"}},
    {ALL, {RUN_HEALTH, "read the health report"}},
    {ALL, {NAME_HEALTH, "the health report"}},
    {ALL, {RUN_OK_TO_STOP, "ask ok-to-stop about {hosts}"}},

    {ALL, {HEALTH_KEEP_CLAUSE(RUN_POOL_KEEP_DATA), ""}},
    {ALL, {HEALTH_KEEP_CLAUSE(RUN_POOL_KEEP_DATA_ANY), ""}},
    {ALL, {HEALTH_REPEAT_CLAUSE, ""}},
    {ALL, {RUN_POOL_UPGRADE_WAIT, RUN_UPGRADE}},
    {ALL, {RUN_START_WAIT, RUN_START}},
    {ALL, {RUN_STORAGE_FORMAT_WAIT, RUN_FORMAT}},
    {ALL, {HARM_STORAGE_FORMAT_WAIT, HARM_FORMAT}},
    {ALL,
     {RUN_POOL_SET_PROP_REINTEGRATION "; " RUN_POOL_REBUILD_START,
      RUN_POOL_SET_PROP_REINTEGRATION ". " NO_REBUILD_START}},
    {ALL, {"; then: " RUN_POOL_REBUILD_START, ". " NO_REBUILD_START, ADVICE_INSPECT}},
    {HEEDS_POLICY, {"; " RUN_POOL_REBUILD_START, ". " NO_REBUILD_START}},
    {ALL, {"; " RUN_POOL_REBUILD_START, ""}}, /* the change of self_heal starts it */
    {ALL, {RUN_POOL_REBUILD_START, "read the engine logs; " NO_REBUILD_START, ADVICE_INSPECT}},

    {HEEDS_POLICY, {RUN_POOL_SET_PROP_SELF_HEAL, RUN_SELF_HEAL}},
    {HEEDS_POLICY, {HARM_POOL_SET_PROP_SELF_HEAL, RUN_SELF_HEAL}},
    {RANK_LISTS, {"add --replace if they had ranks", "they then get new ranks"}},
    {RANK_LISTS, {RUN_POOL_DRAIN, RUN_DRAIN_ONE " (once for each rank)"}},
    {RANK_LISTS, {RUN_POOL_REINTEGRATE_RANKS_ANY, RUN_REINTEGRATE_ONE " (once for each rank)"}},
    {RANK_LISTS, {RUN_POOL_REINTEGRATE_RANKS, RUN_REINTEGRATE_ONE EACH}},
    {RANK_LISTS, {RUN_REINTEGRATE, "for each of their pools: " RUN_REINTEGRATE_ANY EACH}},
    {RANK_LISTS, {HARM_POOL_EXCLUDE_RANKS, HARM_EXCLUDE_ONE EACH}},
    {RANK_LISTS, {HARM_POOL_EXCLUDE_FORCE_RANKS, HARM_EXCLUDE_ONE EACH}},
    {RANK_LISTS, {HARM_POOL_REINTEGRATE, HARM_REINTEGRATE_ONE EACH}},
    {ALL, {HARM_POOL_REINTEGRATE, HARM_REINTEGRATE}},
};

static const struct {
	int         since;
	const char *text;
} commands[] = {
    {0, CMD("dmg system leader-query")},
    {0, CMD_NAME("dmg system leader-query")},
    {0, HARM_EXCLUDE_ONE},
    {0, HARM_EXCLUDE_RANKS},
    {0, HARM_EXCLUDE_RANK_HOSTS},
    {0, HARM_FORMAT},
    {0, HARM_POOL_DESTROY},
    {0, HARM_REINTEGRATE_ONE},
    {0, HARM_STOP},
    {0, HARM_STOP_SYSTEM},
    {0, HARM_STORAGE_FORMAT_HOST},
    {0, HARM_STORAGE_FORMAT_HOSTS},
    {0, NAME_POOL_LIST},
    {0, NAME_POOL_QUERY},
    {0, NAME_START},
    {0, RUN_CHECK_DISABLE},
    {0, RUN_CLEAR_EXCLUDE},
    {0, RUN_DRAIN_ONE},
    {0, RUN_FORMAT},
    {0, RUN_POOL_EXTEND},
    {0, RUN_POOL_EXTEND_RANKS},
    {0, RUN_POOL_LIST},
    {0, RUN_POOL_QUERY},
    {0, RUN_POOL_SET_PROP_REINTEGRATION},
    {0, RUN_QUERY},
    {0, RUN_REINTEGRATE_ANY},
    {0, RUN_REINTEGRATE_ONE},
    {0, RUN_SELF_HEAL},
    {0, RUN_START},
    {0, RUN_START_RANKS},
    {0, RUN_STORAGE_FORMAT},
    {0, RUN_STORAGE_QUERY_LIST_DEVICES},
    {0, RUN_UPGRADE},
    {RANK_LISTS, HARM_POOL_EXCLUDE_FORCE_RANKS},
    {RANK_LISTS, HARM_POOL_EXCLUDE_RANKS},
    {RANK_LISTS, HARM_REINTEGRATE},
    {RANK_LISTS, HARM_STORAGE_FORMAT_REPLACE},
    {RANK_LISTS, RUN_POOL_DRAIN},
    {RANK_LISTS, RUN_POOL_REINTEGRATE_RANKS},
    {RANK_LISTS, RUN_POOL_REINTEGRATE_RANKS_ANY},
    {RANK_LISTS, RUN_REINTEGRATE},
    {HEEDS_POLICY, HARM_POOL_SET_PROP_SELF_HEAL},
    {HEEDS_POLICY, RUN_POOL_SET_PROP_SELF_HEAL},
};

static int
patch_of(const char *version)
{
	uint32_t patch;

	if (str_empty(version) || !str_starts(version, "2.6.") ||
	    str_to_u32(version + strlen("2.6."), 10, &patch) != 0)
		return -1;
	return (int)MIN(patch, (uint32_t)ALL - 1);
}

int
health_daos26_patch(const Health__SystemFacts *facts)
{
	int lowest = -1;

	for (size_t i = 0; i < facts->n_hosts; i++) {
		int patch = patch_of(facts->hosts[i]->daos26_version);

		if (patch >= 0 && (lowest < 0 || patch < lowest))
			lowest = patch;
	}
	return lowest;
}

const struct health_equivalent *
health_daos26_equivalent(const char *s, int patch)
{
	for (size_t i = 0; i < ARRAY_SIZE(equivalents); i++)
		if (patch < equivalents[i].before && str_starts(s, equivalents[i].equivalent.ours))
			return &equivalents[i].equivalent;
	return NULL;
}

bool
health_daos26_lacks(const char *s, int patch)
{
	for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
		if (patch >= commands[i].since && str_starts(s, commands[i].text))
			return false;
	return str_starts(s + MARK_LEN, "dmg ");
}

void
health_daos26_read_policy(const char *version, const struct health_pool_details *details,
			  Health__PoolStatus *status)
{
	int patch = patch_of(version);

	if (patch < 0 || patch >= HEEDS_POLICY || details == NULL || status == NULL)
		return;
	status->excludes      = true;
	status->self_heal_off = (details->self_heal & HEAL_REBUILD) == 0;
}
