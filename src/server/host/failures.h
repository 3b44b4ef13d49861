/*
 * Failures that this server logs and then runs on with. The health checks report each one until it
 * is cleared. Like the log, the list belongs to the process. Only the state loop may use it.
 */
#pragma once

enum srv_failure {
	SRV_FAILURE_LOG_FILE,
	SRV_FAILURE_CERTIFICATES,
	SRV_FAILURE_REEXEC,
	SRV_FAILURE_EVENT_HISTORY,
	SRV_FAILURE_TELEMETRY,
	SRV_FAILURE_REPLICA_LIST,
	SRV_FAILURE_GROUP_UPDATE,
	SRV_FAILURE_FABRIC_SPLIT,
	SRV_FAILURE_KEEPALIVE,
	SRV_FAILURE_DISK,
	SRV_FAILURE_POOL_CLEANUP,
	_SRV_FAILURE_MAX
};

/* Records the text, and logs it as an error. Long texts are truncated in the record. */
void srv_failure_log(enum srv_failure failure, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Records the text without logging it. */
void srv_failure_set(enum srv_failure failure, const char *text);
void srv_failure_clear(enum srv_failure failure);
/* "" if there is no such failure. */
const char *srv_failure_text(enum srv_failure failure);
