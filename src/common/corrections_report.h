/*
 * The file through which the server and src/corrections talk. The server creates it and names it in
 * the environment. It is empty, or has a request: the verdicts and the identity of a result of
 * daos_qualify. Before the engine reports ready, the library replaces that by its report. It then
 * holds a POSIX lock on the file, so the report is void once that process has ended.
 *
 *   verdicts: HEX HEX HEX    struct engine_verdicts; in a report, only if the request matched
 *   library: ID
 *   module NAME: ID
 *   file: PATH               of the preceding module
 *   defect ID: active        or a reason, for each defect whose wrappers were to be installed
 *   FAULT: active            or a reason, for all defects of that engine_fault_name()
 *
 * A later line with a reason revokes a correction; CORRECTIONS_CHANGED on standard error announces it,
 * unless the engine has redirected that.
 *
 * Engines outlive an upgrade or a downgrade of the server. Release 0.7.0 knows only the lines of
 * faults, takes any other for a failure, and reads less than CORRECTIONS_SUMMARY_SIZE bytes. So a
 * report begins with a summary of that size for it, padded with blanks, which later servers skip.
 */
#pragma once

#include <stdatomic.h>

#include "common/engine_defects.h"
#include "common/engine_identity.h"

#define CORRECTIONS_LIBRARY         "daos_server_corrections.so"
#define CORRECTIONS_REPORT_VARIABLE "DAOS_CORRECTIONS_REPORT"
#define CORRECTIONS_REQUEST_START   "verdicts: "
#define CORRECTIONS_SUMMARY_SIZE    4096
#define CORRECTIONS_REPORT_MAX      65536
#define CORRECTIONS_CHANGED         (CORRECTIONS_LIBRARY " no longer corrects ")

struct corrections_report {
	bool                   has_verdicts;
	struct engine_verdicts verdicts;
	struct engine_identity identity;
	uint32_t               active, failed;               /* defects */
	const char            *reasons[ENGINE_DEFECT_COUNT]; /* of the failed ones */
};

/* Reads a request or a report, and skips unknown lines. It splits `text`, to which `ret` points. */
void corrections_report_parse(char *text, struct corrections_report *ret);
/* Returns 0 or a negative errno. */
int corrections_request_write(int fd, const struct engine_verdicts *verdicts,
			      const struct engine_identity *identity);

struct corrections_writer {
	int         fd;
	atomic_long summary_size;
	atomic_uint failed_faults; /* as the summary has them */
};

/* Replaces the file's content. `verdicts` may be NULL. Returns 0 or a negative errno. */
int corrections_report_begin(struct corrections_writer *w, const struct engine_verdicts *verdicts,
			     const struct engine_identity *identity);
/* `reason` is NULL for an active correction. Any thread may call it, and it uses little stack. */
void corrections_report_add(struct corrections_writer *w, enum engine_defect defect,
			    const char *reason);
/* The same, with the announcement. */
void corrections_report_revoke(struct corrections_writer *w, enum engine_defect defect,
			       const char *reason);
/* Completes the summary, given the defects that are left. */
void corrections_report_summarize(struct corrections_writer *w, uint32_t left);
