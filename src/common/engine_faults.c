/* The table of engine releases. spec/engine-defects.md describes each fault. */
#include "common/engine_faults.h"

#include <string.h>

const struct engine_release *
engine_release_find(const char *version)
{
	static const struct engine_release releases[] = {
	    {ENGINE_VERSION_EMBEDDED, 0, 0},
	    {"2.8.0", ENGINE_FAULTS_ALL,
	     ENGINE_FAULT_WRONG_PARITY | ENGINE_FAULT_WRONG_BLOCKS | ENGINE_FAULT_SKIPPED_OBJECTS |
		 ENGINE_FAULT_ZEROED_BYTES | ENGINE_FAULT_FAILING_REBUILDS |
		 ENGINE_FAULT_UNDONE_TRUNCATIONS | ENGINE_FAULT_RACING_OPENS |
		 ENGINE_FAULT_STALE_SHARDS | ENGINE_FAULT_STUCK_DRAINS | ENGINE_FAULT_UPGRADES |
		 ENGINE_FAULT_OVERLAPS,
	     .corrects_old_headers = true},
	    {"", ENGINE_FAULTS_ALL, 0},
	};
	const struct engine_release *release = releases;

	while (release->version[0] != '\0' && strcmp(release->version, version) != 0)
		release++;
	return release;
}

const char *
engine_fault_name(enum engine_fault fault)
{
	switch (fault) {
	case ENGINE_FAULT_STALE_READS:
		return "stale reads";
	case ENGINE_FAULT_WRONG_PARITY:
		return "wrong parity";
	case ENGINE_FAULT_WRONG_BLOCKS:
		return "wrong blocks";
	case ENGINE_FAULT_SKIPPED_OBJECTS:
		return "skipped objects";
	case ENGINE_FAULT_FAULTY_TARGETS:
		return "faulty targets";
	case ENGINE_FAULT_MOVED_SHARDS:
		return "moved shards";
	case ENGINE_FAULT_ZEROED_BYTES:
		return "zeroed bytes";
	case ENGINE_FAULT_FAILING_REBUILDS:
		return "failing rebuilds";
	case ENGINE_FAULT_UNDONE_TRUNCATIONS:
		return "undone truncations";
	case ENGINE_FAULT_RACING_OPENS:
		return "racing opens";
	case ENGINE_FAULT_STALE_SHARDS:
		return "stale shards";
	case ENGINE_FAULT_STUCK_DRAINS:
		return "stuck drains";
	case ENGINE_FAULT_OVERLAPS:
		return "overlapping changes";
	case ENGINE_FAULT_UPGRADES:
		return "damaging upgrades";
	}
	return "unknown fault";
}
