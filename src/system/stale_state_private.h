/* Makes a state that may be out of date safe to start a generation from. Pure. */
#pragma once

#include "system/state_private.h"

/* Ranks may have been numbered, and group maps sent, that no surviving copy knows of. */
#define SYS_RANK_GAP_MIN    256
#define SYS_RANK_GAP_SPREAD 1024
#define SYS_MAP_VERSION_GAP (1U << 20)

/* New ranks start here, in decimal. It is apart from the counter, which an export must not raise. */
#define SYS_ATTR_FIRST_RANK "mgmt.first_rank"

/* The lowest number that a new rank may get. first_rank is that attribute, or NULL. */
uint32_t sys_first_new_rank(uint32_t next_rank, const char *first_rank);
uint32_t sys_state_first_new_rank(const struct sys_state *s);

struct sys_stale_env {
	const struct sys_state *replaced;      /* this host's database; NULL: it is not readable */
	bool                    was_only_copy; /* its group had no other replica */
	bool                    is_current;    /* the state is known to lack no change */
	bool                    is_backup;
	uint64_t                random;
};

/*
 * Holds unfinished pools, and forgets pending deletions. Of a backup it forgets the drains, and marks the
 * pools as restored. Keeps the later UUIDs and starts of ranks from the replaced database. Moves the
 * first new rank and the map version beyond all that engines may have seen.
 */
int sys_stale_state_secure(struct sys_txn *t, const struct sys_state *state,
			   const struct sys_stale_env *env);
/* Makes health withhold its OK for the pool until an administrator acknowledges it. */
int sys_stale_state_mark_pool(struct sys_txn *t, const struct sys_state *state,
			      const struct sys_pool *pool);
