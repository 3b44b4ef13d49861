/* Results of daos_qualify: a refusal has a reason, and an accepted one names an engine. */
#include "config/qualification.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cfg_qualification q;
	struct fault             f = FAULT_INIT;

	if (cfg_qualification_parse((const char *)data, size, &q, &f) < 0) {
		if (!f.set)
			abort();
		return 0;
	}
	if (engine_identity_find(&q.identity, ENGINE_MODULE_PROGRAM) == NULL ||
	    (q.verdicts.corrected & q.verdicts.absent) != 0)
		abort();
	return 0;
}
