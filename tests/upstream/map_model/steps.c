/* Events, the time between them, and the checks at the end of a sequence. */
#include "steps.h"

#include "model.h"

#define DEFAULT_SELF_HEAL (DAOS_SELF_HEAL_AUTO_EXCLUDE | DAOS_SELF_HEAL_AUTO_REBUILD)
#define REBUILD_S         8  /* at least; long enough to show blocked writes */
#define PAUSE_S           12 /* more than that between two tasks */
#define SETTLE_MAX_S      300

unsigned faults;

static bool has_given_up; /* and nothing has happened since */

enum moment { RUNNING, FINISHING, AT_REST };

/* Returns whether that moment has come. */
static bool
wait_until(enum moment moment)
{
	unsigned idle_s = 0, rebuilding_s = 0;

	for (unsigned s = 0; s < SETTLE_MAX_S && idle_s < PAUSE_S; s++) {
		if (moment == FINISHING ? is_finishing
					: moment == RUNNING && rebuilding_s == REBUILD_S)
			return true;
		pass_a_second(rebuilding_s >= REBUILD_S);
		rebuilding_s = is_rebuilding() && is_led() ? rebuilding_s + 1 : 0;
		idle_s       = is_led() ? 0 : idle_s + 1;
	}
	faults |= idle_s < PAUSE_S ? STUCK : 0;
	return moment == AT_REST;
}

static bool
has_no_task(void)
{
	struct daos_rebuild_status status;

	return ds_rebuild_query(the_pool.sp_uuid, &status) == 0 &&
	       status.rs_state != DRS_IN_PROGRESS;
}

static bool
die(int rank)
{
	broken |= targets_of(rank, ANY_STATE);
	stop_engines(1U << rank);
	return exclude(targets_of(rank, ANY_STATE), true);
}

static bool
exclude_by_command(int rank)
{
	return exclude(targets_of(rank, ANY_STATE), false);
}

static bool
lose_drive(int rank)
{
	uint32_t working = targets_of(rank, ANY_STATE) & ~broken;
	uint32_t first   = working & -working;

	broken |= first;
	return exclude(first, false);
}

/* As dmg pool reintegrate --keep-data does before it starts the rebuild. */
static bool
keep_data(int rank)
{
	bool has_returned;

	the_pool.sp_reint_mode = DAOS_REINT_MODE_NO_DATA_SYNC;
	has_returned           = reintegrate(rank);
	the_pool.sp_reint_mode = DAOS_REINT_MODE_DATA_SYNC;
	return has_returned;
}

static bool
degrade(int rank)
{
	expects_no_rebuild    = has_no_task() && !has_threads();
	the_pool.sp_self_heal = DAOS_SELF_HEAL_AUTO_EXCLUDE | DAOS_SELF_HEAL_DELAY_REBUILD;
	return die(rank);
}

static bool
die_without_rebuild(int rank)
{
	the_pool.sp_self_heal = DAOS_SELF_HEAL_AUTO_EXCLUDE;
	return die(rank);
}

static bool
stop(int rank)
{
	expects_no_rebuild = true;
	return !is_finishing && ds_rebuild_admin_stop(&the_pool, false) == 0;
}

static bool
resume(int rank)
{
	the_pool.sp_self_heal = DEFAULT_SELF_HEAL;
	return ds_rebuild_admin_start(&the_pool) == 0 &&
	       targets_of(ANY_RANK, PO_COMP_ST_UP | PO_COMP_ST_DOWN | PO_COMP_ST_DRAIN) != 0;
}

static bool
fail(int rank)
{
	has_given_up = targets_of(ANY_RANK, PO_COMP_ST_DOWN) == 0 && is_up_to_date() &&
		       targets_of(ANY_RANK, PO_COMP_ST_UP) == 0;
	return fail_rebuild();
}

static bool
lose_leader(int rank)
{
	bool had_tasks = has_threads();

	change_leader();
	return had_tasks;
}

static bool
restart(int rank)
{
	stop_engines(UINT32_MAX);
	return lose_leader(rank);
}

static const struct {
	const char *name;
	bool (*happen)(int rank);
} events[] = {
    {"die", die},          {"exclude", exclude_by_command},
    {"drive", lose_drive}, {"drain", drain},
    {"back", reintegrate}, {"extend", extend},
    {"degrade", degrade},  {"forbid", die_without_rebuild},
    {"stop", stop},        {"resume", resume},
    {"fail", fail},        {"leader", lose_leader},
    {"restart", restart},  {"keep", keep_data},
};

bool
take_step(const char *step)
{
	size_t length = strcspn(step, ":");
	int    number = step[length] == ':' ? (int)strtol(step + length + 1, NULL, 10) : 0;

	if (strcmp(step, "start") == 0 || strcmp(step, "end") == 0)
		return wait_until(step[0] == 's' ? RUNNING : FINISHING);
	if (strcmp(step, "settle") == 0)
		return wait_until(AT_REST);
	if (strncmp(step, "wait:", 5) == 0) {
		while (number-- > 0)
			pass_a_second(true);
		return true;
	}
	expects_no_rebuild = has_given_up = false;
	for (size_t e = 0; e < ARRAY_SIZE(events); e++)
		if (strlen(events[e].name) == length &&
		    strncmp(events[e].name, step, length) == 0) {
			if (!events[e].happen(number))
				return false;
			advance_engines(false);
			return true;
		}
	return false;
}

unsigned
conclude(void)
{
	struct daos_rebuild_status status;

	wait_until(AT_REST);
	ds_rebuild_query(the_pool.sp_uuid, &status);
	faults |= has_given_up && status.rs_errno == 0 ? HIDDEN : 0;
	if (take_step("resume"))
		wait_until(AT_REST);
	if (!has_no_task() || take_step("resume"))
		faults |= STUCK;
	faults |= run_clients(false) ? LOST : 0;
	faults |= has_revived_shards() ? REVIVED : 0;
	return faults;
}
