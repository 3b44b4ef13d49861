/* What each release of upstream's engine is like: the rows and columns of engine_releases.tsv. */
#pragma once

#include "common/engine_faults.h"
#include "common/str.h"
#include "engine_defect_ids.h" /* generated: DEFECT_OLD_HEADERS is the row old-headers */

/*
 * A set of defects is a mask of these bits. Only the first ENGINE_JUDGED_COUNT rows have one: those
 * with wrappers, which come first, a case or a fault. Files and messages use the ids instead.
 */
#define DEFECT_BIT(defect)     (UINT64_C(1) << (defect))
#define ENGINE_DEFECTS_WRAPPED (DEFECT_BIT(ENGINE_WRAPPED_COUNT) - 1)
#define ENGINE_DEFECTS_ALL     (DEFECT_BIT(ENGINE_JUDGED_COUNT) - 1)

enum engine_side {
	ENGINE_SIDE_ENGINE,
	ENGINE_SIDE_CLIENT,
	ENGINE_SIDE_BOTH,
	ENGINE_SIDE_LIBFABRIC,
	ENGINE_SIDE_TRAIT, /* a difference between releases that is no defect */
};

struct engine_defect_info {
	const char       *id;
	enum engine_fault fault; /* 0 if no guard asks for it */
	enum engine_side  side;
	bool              has_case; /* of daos_qualify */
};

enum engine_cell {
	ENGINE_REMAINS,
	ENGINE_CORRECTED,
	ENGINE_FIXED,
};

struct engine_release {
	const char      *version;
	bool             is_released; /* and not only a candidate */
	enum engine_cell cells[ENGINE_DEFECT_COUNT];
};

extern const struct engine_defect_info engine_defects[ENGINE_DEFECT_COUNT];
/* The oldest comes first. */
extern const struct engine_release engine_releases[ENGINE_RELEASE_COUNT];

/* NULL if the table has no such column. */
const struct engine_release *engine_release_find(const char *version);
/* The newest that sites can install. */
const struct engine_release *engine_release_newest(void);
/*
 * Whether an engine without corrections has the defect or the trait. The embedded engine has none.
 * An unknown version has every defect, and the traits of the last column.
 */
bool engine_release_has(const char *version, enum engine_defect defect);
/* Whether the newest release has fixed a defect of this engine that no wrapper corrects. */
bool engine_release_is_outdated(const char *version);

/* The defect's bit; 0 for an id that has none. */
uint64_t engine_defect_find(const char *id, size_t length);
/* The faults that any of these defects causes. */
uint32_t engine_defects_faults(uint64_t defects);
/* Sets as text, whose ids are separated by ", ". The parser skips unknown ones. */
uint64_t engine_defects_parse(const char *text);
void     engine_defects_format(uint64_t defects, struct strbuf *out);
