/* Reports of the library of corrections: a failed correction has a reason, and is not active. */
#include <string.h>

#include "common/corrections_report.h"
#include "common/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_(freep) char    *text = strndup(size > 0 ? (const char *)data : "", size);
	struct corrections_report report;

	if (text == NULL)
		return 0;
	corrections_report_parse(text, &report);
	if ((report.active & report.failed) != 0)
		abort();
	for (unsigned n = 0; n < ENGINE_JUDGED_COUNT; n++)
		if ((report.reasons[n] != NULL) != ((report.failed & DEFECT_BIT(n)) != 0))
			abort();
	return 0;
}
