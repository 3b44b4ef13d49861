/* The server's side of common/corrections_file.h: it writes the request, and reads the report. */
#pragma once

#include "common/corrections_file.h"
#include "common/engine_verdicts.h"

struct corrections_report {
	bool has_result;                 /* the engine is the build that daos_qualify has tested */
	struct engine_verdicts verdicts; /* of that result */
	struct engine_identity identity;
	uint64_t               active, failed;               /* defects */
	const char            *reasons[ENGINE_JUDGED_COUNT]; /* of the failed ones */
};

/* It splits `text`, to which `ret` points. */
void corrections_report_parse(char *text, struct corrections_report *ret);
/* With each release's column, and a result unless both are NULL. Returns 0 or a negative errno. */
int corrections_request_write(int fd, const struct engine_verdicts *verdicts,
			      const struct engine_identity *identity);
