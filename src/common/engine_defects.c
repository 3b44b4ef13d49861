/* Looks up the table of engine releases. */
#include "common/engine_defects.h"

#include <string.h>

#include "engine_table.h" /* generated */

_Static_assert(ENGINE_JUDGED_COUNT < 64, "a set of defects needs a wider type");

const struct engine_release *
engine_release_find(const char *version)
{
	for (size_t i = 0; i < ENGINE_RELEASE_COUNT; i++)
		if (str_eq(engine_releases[i].version, version))
			return &engine_releases[i];
	return NULL;
}

const struct engine_release *
engine_release_newest(void)
{
	size_t i = ENGINE_RELEASE_COUNT - 1;

	while (i > 0 && !engine_releases[i].is_released)
		i--;
	return &engine_releases[i];
}

bool
engine_release_has(const char *version, enum engine_defect defect)
{
	const struct engine_release *release = engine_release_find(version);

	if (str_eq(version, ENGINE_VERSION_EMBEDDED))
		return false;
	if (release == NULL && engine_defects[defect].side == ENGINE_SIDE_TRAIT)
		release = &engine_releases[ENGINE_RELEASE_COUNT - 1];
	return release == NULL || release->cells[defect] != ENGINE_FIXED;
}

bool
engine_release_is_outdated(const char *version)
{
	const struct engine_release *release = engine_release_find(version);
	const struct engine_release *newest  = engine_release_newest();

	for (size_t n = 0; release != NULL && release < newest && n < ENGINE_DEFECT_COUNT; n++)
		if (engine_defects[n].side != ENGINE_SIDE_TRAIT &&
		    release->cells[n] == ENGINE_REMAINS && newest->cells[n] == ENGINE_FIXED)
			return true;
	return false;
}

uint64_t
engine_defect_find(const char *id, size_t length)
{
	for (unsigned n = 0; n < ENGINE_JUDGED_COUNT; n++)
		if (strncmp(engine_defects[n].id, id, length) == 0 &&
		    engine_defects[n].id[length] == '\0')
			return DEFECT_BIT(n);
	return 0;
}

uint32_t
engine_defects_faults(uint64_t defects)
{
	uint32_t faults = 0;

	for (unsigned n = 0; n < ENGINE_JUDGED_COUNT; n++)
		if ((defects & DEFECT_BIT(n)) != 0)
			faults |= engine_defects[n].fault;
	return faults;
}

uint64_t
engine_defects_parse(const char *text)
{
	uint64_t defects = 0;

	for (size_t length; text != NULL && *text != '\0'; text += length) {
		text += strspn(text, ", ");
		length = strcspn(text, ", ");
		defects |= engine_defect_find(text, length);
	}
	return defects;
}

void
engine_defects_format(uint64_t defects, struct strbuf *out)
{
	const char *separator = "";

	for (unsigned n = 0; n < ENGINE_JUDGED_COUNT; n++) {
		if ((defects & DEFECT_BIT(n)) == 0)
			continue;
		strbuf_addf(out, "%s%s", separator, engine_defects[n].id);
		separator = ", ";
	}
}
