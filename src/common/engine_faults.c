/* The names of the faults, as engine_releases.tsv and the manual have them. */
#include "common/engine_faults.h"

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
