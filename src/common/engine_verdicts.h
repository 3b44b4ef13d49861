/* What is known about one build of the engine, from its release's column or from daos_qualify. */
#pragma once

#include "common/engine_defects.h"

/* Sets of defects. */
struct engine_verdicts {
	uint64_t install;   /* these get their wrappers */
	uint64_t corrected; /* these are gone while their wrappers are active */
	uint64_t absent;
};

/* What a result of daos_qualify says, as sets of defects. The others are not decided. */
struct engine_findings {
	uint64_t install, corrected, not_found, remains;
};

struct engine_verdicts engine_verdicts_of_release(const char *version);
/* The release's column decides what the test has not. */
struct engine_verdicts engine_verdicts_of_result(const char                   *version,
						 const struct engine_findings *found);
/* The defects that an engine may have while the wrappers of `active` are in effect. */
uint64_t engine_verdicts_left(const struct engine_verdicts *verdicts, uint64_t active);
/* Whether these defects include all that daos_qualify can find corrected. */
bool engine_defects_are_unqualified(uint64_t defects);
