/*
 * The record that a copy of the database is superseded: which database each polled member follows. It
 * lies beside the directory, so that the copy stays fenced if its server restarts while the members are
 * down. All functions block.
 */
#pragma once

#include "system/generation.h"
#include "system/member.h"

#define SYS_SUPERSEDED_HOSTS 12

struct sys_superseded_host {
	char          address[SYS_ADDR_SIZE];
	uint64_t      system_id; /* 0: it has not answered, or has none */
	struct db_ref follows;
};

struct sys_superseded {
	uint64_t                   other_running_id; /* see server/db/split_brain.h */
	size_t                     n;
	struct sys_superseded_host hosts[SYS_SUPERSEDED_HOSTS];
};

/* Removes the record if d has no host. */
int sys_superseded_write(const char *dir, const struct sys_generation *g,
			 const struct sys_superseded *d);
/* Without a good record of that generation, *ret has no host. */
void sys_superseded_read(const char *dir, const struct sys_generation *g,
			 struct sys_superseded *ret);
bool sys_superseded_is_equal(const struct sys_superseded *a, const struct sys_superseded *b);
