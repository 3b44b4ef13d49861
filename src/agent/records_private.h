/* The tracked pool handles in the runtime directory, so that the next agent can go on with them. */
#pragma once

#include <sys/types.h>

#include "common/uuid.h"

struct agent_record {
	struct uuid pool, handle;
	uid_t       uid;
	pid_t       pid;
};

struct agent_records {
	char *path;
	int   dir; /* negative: nothing is recorded */
};

/* Only for the agent that has the socket. Calls back for each record, and logs a failure. */
void agent_records_open(struct agent_records *records, const char *runtime_dir,
			void (*take)(const struct agent_record *record, void *arg), void *arg);
void agent_records_close(struct agent_records *records);
/* A failure is logged. */
void agent_records_add(const struct agent_records *records, const struct agent_record *record);
void agent_records_remove(const struct agent_records *records, const struct uuid *handle);
