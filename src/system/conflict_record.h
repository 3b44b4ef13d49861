/*
 * The replicas whose copies were in a conflict with this one when a poll last compared them. The record
 * lies beside the directory, so that health still reports them after a restart. Reads and writes block.
 */
#pragma once

#include "system/generation.h"
#include "system/member.h"

#define SYS_CONFLICT_COPY_SIZE 288
#define SYS_CONFLICTS_MAX      32

struct sys_conflict {
	char address[SYS_ADDR_SIZE];
	char copy[SYS_CONFLICT_COPY_SIZE]; /* its description */
	bool is_silent; /* The latest poll has shown no copy of it. Not stored. */
};

struct sys_conflicts {
	size_t              n;
	struct sys_conflict v[SYS_CONFLICTS_MAX];
};

/* g is this replica's generation. Removes the record if c is empty. */
int sys_conflicts_write(const char *dir, const struct sys_generation *g,
			const struct sys_conflicts *c);
/* *ret is empty after an error, and if there is no record of that generation. -EPROTO: it is damaged. */
int sys_conflicts_read(const char *dir, const struct sys_generation *g, struct sys_conflicts *ret);
int sys_conflicts_remove(const char *dir);
/* Whether both have the same record. */
bool sys_conflicts_equal(const struct sys_conflicts *a, const struct sys_conflicts *b);
