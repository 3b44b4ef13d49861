/* Chooses one release for a host, whose engines can differ while they are upgraded. */
#include "harness/release.h"

#include <string.h>

#include "common/engine_faults.h"
#include "common/str.h"
#include "harness/faults.h"
#include "harness/harness.h"

/* A wrapper script hides the release of the next start, so the last process stands in for it. */
static const char *
instance_release(struct har_instance *i)
{
	const char *next = "";

	if (har_instance_state(i) != HAR_STATE_READY)
		next = har_instance_next_start(i)->version.text;
	return str_empty(next) ? har_instance_faults(i)->version.text : next;
}

const char *
har_harness_release(struct har_harness *h)
{
	const char *oldest = ENGINE_VERSION_EMBEDDED;

	for (size_t k = 0; k < har_harness_count(h); k++) {
		const char *release = instance_release(har_harness_get(h, k));

		if (str_eq(release, ENGINE_VERSION_EMBEDDED))
			continue;
		if (str_eq(oldest, ENGINE_VERSION_EMBEDDED) || str_empty(oldest) ||
		    (!str_empty(release) && strverscmp(release, oldest) < 0))
			oldest = release;
	}
	return oldest;
}
