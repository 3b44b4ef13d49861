/*
 * A database that no server runs: reading its state, and starting a new generation from a state.
 * All functions block.
 */
#pragma once

#include "system/generation.h"
#include "system/ms_recover.h"
#include "system/state_private.h"

/*
 * The snapshot in dir with the whole log applied, committed or not, into uninitialised *ret. Errors
 * as for rep_dir_read().
 */
int sys_state_load(const char *dir, struct sys_state *ret, struct fault *f);

/* The state with which a seeded database began. -ENOENT: a later snapshot has replaced it. */
int sys_state_load_seed(const char *dir, struct sys_state *ret);

struct sys_seed {
	const char             *dir;
	const char             *address; /* of the only voter */
	const struct sys_state *state;   /* NULL: an empty database; dir must not hold one then */
	enum sys_origin         origin;
	uint64_t                after_ns; /* the generation is dated later than this */
	/* The generation that a backup was taken from, as far as it records one; else NULL. */
	const struct sys_generation *source;
	/*
	 * The identity of the result. 0: that of this host's database, else the source's, else a
	 * new one. The result replaces only generations of its own system. A plain restore must
	 * therefore keep the identity that the hosts have now, even if the backup has another:
	 * release 0.2 changed the identity at a restore into an empty directory.
	 */
	uint64_t system_id;
	uint32_t followed_number; /* of the database that this host follows */
	bool     is_copy;         /* the original may still run: the result replaces nothing */
};
/*
 * Starts a new generation; nothing else does. A database in dir is kept beside it, at ret->path.
 * After a crash dir holds either the old database or the new one. -EBUSY: a server uses dir.
 */
int sys_db_seed(const struct sys_seed *seed, struct sys_ms_backup *ret, struct fault *f);
