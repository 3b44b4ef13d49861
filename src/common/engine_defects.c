/* The table of defects, and the rule by which one counts as absent. */
#include "common/engine_defects.h"

#include <string.h>

const struct engine_defect_info engine_defects[ENGINE_DEFECT_COUNT] = {
    {"skipped-objects", ENGINE_FAULT_SKIPPED_OBJECTS, .has_wrappers = true, .has_case = true},
    {"parity-after-restart", ENGINE_FAULT_WRONG_PARITY, .has_wrappers = true, .has_case = true},
    {"parity-after-snapshot", ENGINE_FAULT_WRONG_BLOCKS, .has_wrappers = true, .has_case = true},
    {"garbage-after-snapshot", ENGINE_FAULT_WRONG_BLOCKS, .has_wrappers = true, .has_case = true},
    {"zeroed-byte", ENGINE_FAULT_ZEROED_BYTES, .has_wrappers = true, .has_case = true},
    {"failing-rebuild", ENGINE_FAULT_FAILING_REBUILDS, .has_wrappers = true, .has_case = true},
    {"dropped-batch", ENGINE_FAULT_UNDONE_TRUNCATIONS, .has_wrappers = true, .has_case = true},
    {"overwritten-snapshot", ENGINE_FAULT_UNDONE_TRUNCATIONS, .has_wrappers = true},
    {"destroyed-snapshot", ENGINE_FAULT_UNDONE_TRUNCATIONS, .has_wrappers = true, .has_case = true},
    {"removed-parity", ENGINE_FAULT_WRONG_BLOCKS, .has_wrappers = true},
    {"failed-discard", ENGINE_FAULT_STALE_SHARDS, .has_wrappers = true, .has_case = true},
    {"writes-during-move", ENGINE_FAULT_STALE_SHARDS, .has_wrappers = true, .has_case = true},
    {"racing-opens", ENGINE_FAULT_RACING_OPENS, .has_wrappers = true, .has_case = true},
    {"inherited-epoch", ENGINE_FAULT_WRONG_BLOCKS, .has_wrappers = true, .has_case = true},
    {"small-extents", ENGINE_FAULT_WRONG_BLOCKS, .has_wrappers = true, .has_case = true},
    {"hole-epochs", ENGINE_FAULT_WRONG_BLOCKS, .has_wrappers = true, .has_case = true},
    {"overlooked-writes", ENGINE_FAULT_WRONG_BLOCKS, .has_wrappers = true, .has_case = true},
    {"early-aggregation", ENGINE_FAULT_WRONG_BLOCKS, .has_wrappers = true, .has_case = true},
    {"stale-reads", ENGINE_FAULT_STALE_READS, .has_case = true},
    {"moved-shards", ENGINE_FAULT_MOVED_SHARDS, .has_case = true},
    {"faulty-targets", ENGINE_FAULT_FAULTY_TARGETS},
    {"old-headers", .has_wrappers = true, .has_case = true},
    {"draining-targets", ENGINE_FAULT_STUCK_DRAINS, .has_wrappers = true},
    {"copying-upgrade", ENGINE_FAULT_UPGRADES, .has_wrappers = true},
    {"stored-times", ENGINE_FAULT_UPGRADES, .has_wrappers = true},
    {"outdated-rebuild", ENGINE_FAULT_OVERLAPS, .has_wrappers = true, .has_case = true},
    {"old-version", ENGINE_FAULT_OVERLAPS, .has_wrappers = true, .has_case = true},
    {"failed-addition", ENGINE_FAULT_OVERLAPS, .has_wrappers = true, .has_case = true},
};

uint32_t
engine_defect_find(const char *id)
{
	for (unsigned n = 0; n < ENGINE_DEFECT_COUNT; n++)
		if (strcmp(engine_defects[n].id, id) == 0)
			return 1U << n;
	return 0;
}

uint32_t
engine_defects_with_wrappers(uint32_t faults)
{
	uint32_t defects = 0;

	for (unsigned n = 0; n < ENGINE_DEFECT_COUNT; n++)
		if (engine_defects[n].has_wrappers && (engine_defects[n].fault & faults) != 0)
			defects |= 1U << n;
	return defects;
}

uint32_t
engine_defects_faults(uint32_t defects)
{
	uint32_t faults = 0;

	for (unsigned n = 0; n < ENGINE_DEFECT_COUNT; n++)
		if ((defects & (1U << n)) != 0)
			faults |= engine_defects[n].fault;
	return faults;
}

bool
engine_faults_are_uncorrected(uint32_t faults)
{
	for (unsigned n = 0; n < ENGINE_DEFECT_COUNT; n++) {
		const struct engine_defect_info *defect = &engine_defects[n];

		if (defect->has_wrappers && defect->has_case && (defect->fault & ~faults) != 0)
			return false;
	}
	return true;
}

struct engine_verdicts
engine_verdicts_built_in(const char *version)
{
	const struct engine_release *release = engine_release_find(version);
	uint32_t                     defects = engine_defects_with_wrappers(release->correctable);

	if (release->corrects_old_headers)
		defects |= DEFECT_OLD_HEADERS;
	return (struct engine_verdicts){.install = defects, .corrected = defects};
}

uint32_t
engine_verdicts_left(const struct engine_verdicts *verdicts, uint32_t active)
{
	uint32_t shown_absent = verdicts->not_found | (verdicts->corrected & active);
	uint32_t left         = 0;

	/* Without a case, a verdict has no evidence. */
	for (unsigned n = 0; n < ENGINE_DEFECT_COUNT; n++)
		left |= (1U << n) & ~(engine_defects[n].has_case ? shown_absent : active);
	return left;
}
