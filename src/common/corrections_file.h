/*
 * The file through which the server and src/corrections talk. The server writes a request into it,
 * and names it in the environment. Before the engine reports ready, the library replaces that by its
 * report. It then holds a POSIX lock on the file, so the report is void once that process has ended.
 *
 * Each line is "NAME: VALUE", and unknown ones are skipped. IDS are defects, separated by ", ".
 *
 *   request: 1               the first line of a request
 *   release VERSION: IDS     request: the wrappers for an engine of that version
 *   result: IDS              request: the wrappers for the build that daos_qualify has tested
 *   corrected: IDS           its verdicts, which the report repeats if the engine is that build
 *   absent: IDS
 *   library: ID              the identity of that build; in a report, of the process
 *   module NAME: ID
 *   file: PATH               of the preceding module
 *   defect ID: active        report: or a reason, for each defect whose wrappers were requested
 *
 * A later line with a reason revokes a correction; CORRECTIONS_CHANGED on standard error announces it,
 * unless the engine has redirected that.
 *
 * The functions here also run in the engine, so they need only libc, and know no table.
 */
#pragma once

#include "common/engine_identity.h"

#define CORRECTIONS_LIBRARY         "daos_server_corrections.so"
#define CORRECTIONS_REPORT_VARIABLE "DAOS_CORRECTIONS_REPORT"
#define CORRECTIONS_REQUEST_START   "request: 1\n"
#define CORRECTIONS_FILE_MAX        65536
#define CORRECTIONS_CHANGED         (CORRECTIONS_LIBRARY " no longer corrects ")
#define CORRECTIONS_ACTIVE          "active"
#define CORRECTIONS_DEFECT          "defect "
#define CORRECTIONS_RELEASE         "release "

/* The lines about one build. A text is NULL if its line is missing. */
struct corrections_build {
	const char            *result, *corrected, *absent;
	struct engine_identity identity;
};

/*
 * Reads the lines about the build into `ret`, and calls `other` for each line whose name has the
 * prefix, with the rest of that name. It splits `text`, to which the results point.
 */
void corrections_file_parse(char *text, struct corrections_build *ret, const char *prefix,
			    void (*other)(const char *name, const char *value, void *arg),
			    void *arg);
/* Returns 0 or a negative errno. */
int corrections_file_write(int fd, const struct corrections_build *build);

/*
 * For the library: replaces the request by the head of the report, and returns the ids that the server
 * wants for this process, or NULL with errno. *ret_fd stays open, for its lock.
 */
const char *corrections_file_answer(const char *version, int *ret_fd);
bool        corrections_list_has(const char *ids, const char *id);
/* `reason` is NULL for an active correction. */
void corrections_file_add(int fd, const char *id, const char *reason);
/* For a structure with an unknown layout. Any thread may call it, and it uses little stack. */
void corrections_file_revoke(int fd, const char *id);
