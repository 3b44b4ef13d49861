/* The defects of spec/engine-defects.md that the server acts on. Most cause a fault of engine_faults.h. */
#pragma once

#include "common/engine_faults.h"

/* A set of defects is a mask of these bits. Reports store the values, so add new ones at the end. */
enum engine_defect {
	DEFECT_SKIPPED_OBJECTS        = 1 << 0,
	DEFECT_PARITY_AFTER_RESTART   = 1 << 1,
	DEFECT_PARITY_AFTER_SNAPSHOT  = 1 << 2,
	DEFECT_GARBAGE_AFTER_SNAPSHOT = 1 << 3,
	DEFECT_ZEROED_BYTE            = 1 << 4,
	DEFECT_FAILING_REBUILD        = 1 << 5,
	DEFECT_DROPPED_BATCH          = 1 << 6,
	DEFECT_OVERWRITTEN_SNAPSHOT   = 1 << 7,
	DEFECT_DESTROYED_SNAPSHOT     = 1 << 8,
	DEFECT_REMOVED_PARITY         = 1 << 9,
	DEFECT_FAILED_DISCARD         = 1 << 10,
	DEFECT_WRITES_DURING_MOVE     = 1 << 11,
	DEFECT_RACING_OPENS           = 1 << 12,
	DEFECT_INHERITED_EPOCH        = 1 << 13,
	DEFECT_SMALL_EXTENTS          = 1 << 14,
	DEFECT_HOLE_EPOCHS            = 1 << 15,
	DEFECT_OVERLOOKED_WRITES      = 1 << 16,
	DEFECT_EARLY_AGGREGATION      = 1 << 17,
	DEFECT_STALE_READS            = 1 << 18,
	DEFECT_MOVED_SHARDS           = 1 << 19,
	DEFECT_FAULTY_TARGETS         = 1 << 20,
	DEFECT_OLD_HEADERS            = 1 << 21,
	DEFECT_DRAINING_TARGETS       = 1 << 22,
	DEFECT_COPYING_UPGRADE        = 1 << 23,
	DEFECT_STORED_TIMES           = 1 << 24,
	DEFECT_OUTDATED_REBUILD       = 1 << 25,
	DEFECT_OLD_VERSION            = 1 << 26,
	DEFECT_FAILED_ADDITION        = 1 << 27,
};

#define ENGINE_DEFECT_COUNT 28

struct engine_defect_info {
	const char       *id;
	enum engine_fault fault; /* 0 if it harms no running pool, and so needs no precaution */
	bool              has_wrappers; /* in src/corrections */
	bool              has_case;     /* of daos_qualify */
};

/* Row N describes the defect 1 << N. */
extern const struct engine_defect_info engine_defects[ENGINE_DEFECT_COUNT];

/* What is known about one build of the engine, as sets of defects. */
struct engine_verdicts {
	uint32_t install; /* these get their wrappers */
	uint32_t corrected;
	uint32_t not_found;
};

/* 0 for an unknown id. */
uint32_t engine_defect_find(const char *id);
/* The defects of these faults that have wrappers. */
uint32_t engine_defects_with_wrappers(uint32_t faults);
/* The faults that any of these defects causes. */
uint32_t engine_defects_faults(uint32_t defects);
/* Whether these faults include all that daos_qualify can find corrected. */
bool engine_faults_are_uncorrected(uint32_t faults);

/* The verdicts that apply without a result of daos_qualify. */
struct engine_verdicts engine_verdicts_built_in(const char *version);
/* The defects that an engine may have while the wrappers of `active` are in effect. */
uint32_t engine_verdicts_left(const struct engine_verdicts *verdicts, uint32_t active);
