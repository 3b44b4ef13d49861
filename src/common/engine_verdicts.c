/* The rules by which a defect counts as gone. */
#include "common/engine_verdicts.h"

static uint64_t
defects_with_a_case(void)
{
	uint64_t defects = 0;

	for (unsigned n = 0; n < ENGINE_JUDGED_COUNT; n++)
		defects |= engine_defects[n].has_case ? DEFECT_BIT(n) : 0;
	return defects;
}

struct engine_verdicts
engine_verdicts_of_release(const char *version)
{
	const struct engine_release *release  = engine_release_find(version);
	struct engine_verdicts       verdicts = {0};

	for (unsigned n = 0; n < ENGINE_JUDGED_COUNT; n++) {
		if (!engine_release_has(version, n))
			verdicts.absent |= DEFECT_BIT(n);
		else if (release != NULL && release->cells[n] == ENGINE_CORRECTED)
			verdicts.corrected |= DEFECT_BIT(n);
	}
	verdicts.install = verdicts.corrected;
	return verdicts;
}

struct engine_verdicts
engine_verdicts_of_result(const char *version, const struct engine_findings *found)
{
	struct engine_verdicts column  = engine_verdicts_of_release(version);
	uint64_t               install = found->install & ENGINE_DEFECTS_WRAPPED;
	/* Without a case, a verdict has no evidence, and the wrappers are trusted. */
	uint64_t tested = defects_with_a_case();
	uint64_t shown  = (found->corrected | found->remains) & tested;
	uint64_t absent = (found->not_found & tested) | (column.absent & ~shown);
	uint64_t corrected =
	    (found->corrected & tested) | (install & ~tested) | (column.corrected & ~shown);

	return (struct engine_verdicts){install, corrected & ~absent, absent};
}

uint64_t
engine_verdicts_left(const struct engine_verdicts *verdicts, uint64_t active)
{
	return ENGINE_DEFECTS_ALL & ~(verdicts->absent | (verdicts->corrected & active));
}

bool
engine_defects_are_unqualified(uint64_t defects)
{
	return (ENGINE_DEFECTS_WRAPPED & defects_with_a_case() & ~defects) == 0;
}
