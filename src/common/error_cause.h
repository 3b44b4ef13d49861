/*
 * The stable names by which scripts tell errors apart. docs/scripting.md lists them.
 *
 * An error's code decides where it has one. The text counts for the rest: the result of a rank and
 * the error of a host have nothing else, and a timeout explains itself there. Only codes and the phrases
 * of this file and of foreign_phrases.h count. Earlier releases send these too: never reword one.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* For commands that find the cause themselves. */
#define CAUSE_POOL_WAITING "pool-waiting-for-host"
#define CAUSE_NO_SPACE     "no-space"
#define CAUSE_UNREACHABLE  "server-unreachable"
#define CAUSE_TIMED_OUT    "timed-out"
#define CAUSE_NOT_SAFE     "not-safe"
#define CAUSE_NO_SUCH_POOL "no-such-pool"

#define CAUSE_TEXT_NO_QUORUM       "management service has no quorum"
#define CAUSE_TEXT_NO_LEADER       "management service has no leader"
#define CAUSE_TEXT_NO_ENGINE       "no replica of the management service has a running engine"
#define CAUSE_TEXT_HELD            ", so the pool cannot be destroyed"
#define CAUSE_TEXT_RESERVED        " takes no data: it is "
#define CAUSE_TEXT_REFORMATTED     ", and this engine has other storage"
#define CAUSE_TEXT_LIMITED         "this certificate is limited to pools whose labels begin with "
#define CAUSE_TEXT_NO_SCM          "Not enough SCM storage available"
#define CAUSE_TEXT_QUEUE_FULL      " pool creations are waiting already"
#define CAUSE_TEXT_POOL_SILENT     "the pool cannot be queried, so it was not changed"
#define CAUSE_TEXT_MIXED           " moves no data between engines of different releases"
#define CAUSE_TEXT_UNCORRECTED     " moves no data until a restart has corrected the engines of "
#define CAUSE_TEXT_ONLY_COPY       " may have the only copy of "
#define CAUSE_TEXT_EXCEEDED        " has excluded more than its rd_fac allows"
#define CAUSE_TEXT_FURTHER_RANK    " has targets out, and already has the hosts of "
#define CAUSE_TEXT_RELEASE_UNKNOWN " moves no data without knowing the engine release of "
#define CAUSE_TEXT_NO_TURN         "no time was left for pool "
#define CAUSE_TEXT_TIMED_OUT       "Req request timed out: "
#define CAUSE_TEXT_SERVER_ABSENT   ") does not answer"
#define CAUSE_TEXT_RANK_ABSENT     "does not run"
#define CAUSE_TEXT_RANKS_ABSENT    "do not run"
#define CAUSE_TEXT_REBUILD_TIMEOUT " rebuild did not complete within "
#define CAUSE_TEXT_REBUILD_STOPPED " rebuild stopped before completing"
#define CAUSE_TEXT_REBUILD_FAILED  " rebuild failed: "
#define CAUSE_TEXT_UPGRADE_TIMEOUT " upgrade did not complete within "
#define CAUSE_TEXT_UPGRADE_FAILED  " is closed, because its upgrade has failed"

/* A static text, or NULL if the cause has no name. Some causes need a request about pools. */
const char *error_cause_of_coded(uint32_t fault_code, int32_t daos_status, const char *text,
				 bool is_about_pools);
/* The same for an error of which only the text is known. */
const char *error_cause_of(const char *text, bool is_about_pools);

/* The cause that several errors share. Zeroes: none was added. */
struct error_causes {
	const char *common; /* NULL if they differ */
	bool        has_any;
};
void error_causes_add(struct error_causes *causes, const char *cause);
