/*
 * The replicas whose copies were in a conflict with this one when a poll last compared them. The record
 * lies beside the directory, so that health still reports them after a restart. Reads and writes block.
 */
#pragma once

#include "server/db/poll_result.h"
#include "system/generation.h"
#include "system/member.h"

#define SRV_CONFLICT_COPY_SIZE 288

struct srv_conflict {
	char address[SYS_ADDR_SIZE];
	char copy[SRV_CONFLICT_COPY_SIZE]; /* its description */
	bool is_silent; /* The latest poll has shown no copy of it. Not stored. */
};

struct srv_conflicts {
	size_t              n;
	struct srv_conflict v[SRV_PEERS_MAX];
};

/* g is this replica's generation. Removes the record if c is empty. */
int srv_conflicts_write(const char *dir, const struct sys_generation *g,
			const struct srv_conflicts *c);
/* *ret is empty after an error, and if there is no record of that generation. -EPROTO: it is damaged. */
int srv_conflicts_read(const char *dir, const struct sys_generation *g, struct srv_conflicts *ret);
int srv_conflicts_remove(const char *dir);
/* Whether both have the same record. */
bool srv_conflicts_equal(const struct srv_conflicts *a, const struct srv_conflicts *b);
