/*
 * The stable names by which scripts tell errors apart. docs/scripting.md lists them.
 *
 * The cause is read from an error's text, because the result of a rank, the error of a host and an
 * error that was wrapped have nothing else. Only codes and the phrases of this file and of
 * foreign_phrases.h count. Servers of earlier releases send these phrases too: never reword one.
 */
#pragma once

#include <stdbool.h>

#define CAUSE_TEXT_NO_QUORUM       "management service has no quorum"
#define CAUSE_TEXT_NO_LEADER       "management service has no leader"
#define CAUSE_TEXT_NO_ENGINE       "no replica of the management service has a running engine"
#define CAUSE_TEXT_HELD            ", so the pool cannot be destroyed"
#define CAUSE_TEXT_LIMITED         "this certificate is limited to pools whose labels begin with "
#define CAUSE_TEXT_NO_SCM          "Not enough SCM storage available"
#define CAUSE_TEXT_QUEUE_FULL      " pool creations are waiting already"
#define CAUSE_TEXT_TIMED_OUT       "Req request timed out: "
#define CAUSE_TEXT_SERVER_ABSENT   ") does not answer"
#define CAUSE_TEXT_RANK_ABSENT     "does not run"
#define CAUSE_TEXT_RANKS_ABSENT    "do not run"
#define CAUSE_TEXT_REBUILD_TIMEOUT " rebuild did not complete within "
#define CAUSE_TEXT_REBUILD_STOPPED " rebuild stopped before completing"
#define CAUSE_TEXT_REBUILD_FAILED  " rebuild failed: "

/* A static text, or NULL if the cause has no name. Some causes need a request about pools. */
const char *error_cause_of(const char *text, bool is_about_pools);

/* The cause that several errors share. Zeroes: none was added. */
struct error_causes {
	const char *common; /* NULL if they differ */
	bool        has_any;
};
void error_causes_add(struct error_causes *causes, const char *cause);
