/* A database for a system that has lost every copy. The hosts fill it when they join. All functions block. */
#pragma once

#include "system/ms_recover.h"

/* In a rebuilt database, whose leader lists the pools that it finds on the hosts. */
#define SYS_ATTR_REBUILT "mgmt.rebuilt"

enum sys_copy_kind {
	SYS_COPY_NONE,
	SYS_COPY_DAMAGED,
	SYS_COPY_EMPTY,      /* no member and no pool */
	SYS_COPY_NEW_SYSTEM, /* a format has started it, and it has no pool */
	SYS_COPY_IN_USE,
};
/* What dir holds. Fails with f if that cannot be told, for example without permission. */
int sys_copy_classify(const char *dir, enum sys_copy_kind *ret, struct fault *f);

/* What the hosts record. */
struct sys_rebuild {
	uint64_t identity;        /* 0: none; the system gets a new one */
	uint32_t followed_number; /* the highest of a database that they follow */
	bool     has_rank;        /* an engine of this host has one */
	uint32_t highest_rank;    /* of those */
};
/* Starts the database in dir for the replica at address. The old directory is kept. */
int sys_rebuild(const struct sys_rebuild *hosts, const char *dir, const char *address,
		struct sys_ms_backup *ret, struct fault *f);
