/*
 * Pools as the management service knows them: one record a pool, from before its creation until
 * after its destruction (ms-pools.md §1). What is in a pool is the engines' business.
 *
 * A record is an open value: _init, fill (pointers are owned by the record), _fini. Borrowed
 * records of the database are valid until control returns to the loop.
 */
#pragma once

#include "common/fault.h"
#include "common/util.h"
#include "common/uuid.h"

/* Numbers are part of what is stored and of the wire. */
enum sys_pool_state {
	SYS_POOL_CREATING   = 0, /* the engines have not confirmed it */
	SYS_POOL_READY      = 1,
	SYS_POOL_DESTROYING = 2, /* no way back; to be cleaned up until the engines confirm */
	_SYS_POOL_STATE_MAX
};

/* The creator of a held record. Earlier releases keep this field when they copy the record. */
#define SYS_POOL_HELD         UINT32_MAX
#define SYS_POOL_TIERS        2
#define SYS_POOL_LABEL_MAX    127
#define SYS_POOL_REPLICAS_MAX 64 /* of the pool service; engines use at most 9 */

/* "Creating", "Ready", "Destroying"; NULL for a value that is no state. */
const char *sys_pool_state_name(enum sys_pool_state s);

struct sys_pool {
	struct uuid         uuid;
	char               *label; /* "" or NULL: none */
	enum sys_pool_state state;
	uint32_t           *replicas; /* ranks of the pool service; none while it is created */
	size_t              n_replicas;
	uint64_t            service_term; /* of the report that last changed them; 0: not known */
	char               *ranks;                      /* it was created on, "0-3,5" */
	uint64_t            tier_bytes[SYS_POOL_TIERS]; /* given to each rank then */
	size_t              n_tiers; /* 0: not known (registered by the checker) */
	float               mem_ratio;
	uint32_t            creator;             /* rank of the engine that was told to create it */
	uint64_t            creator_incarnation; /* of that engine then; 0: not known */
	uint64_t            last_update_ns;      /* wall clock, since 1970 */
	/*
	 * An engine executes a request whenever it reads it, so an old rename can follow a newer one.
	 * Once a rename is stored, only a later one may change the label, and it stores its own first.
	 */
	bool is_renamed;
	char pending_label[SYS_POOL_LABEL_MAX + 1];
};

#define SYS_POOL_INIT                                                                              \
	{                                                                                          \
		0                                                                                  \
	}

/*
 * Whether an unfinished record comes from a database that may be out of date. The pool may hold data by
 * now, so only an administrator deletes it. The next change of its state ends that.
 */
bool sys_pool_is_held(const struct sys_pool *p);

/* False if the label can only come from a request that a stored rename has overtaken. */
bool sys_pool_may_get_label(const struct sys_pool *p, const char *label);
/* The label, or else the UUID. It is for people: requests name a pool by its UUID. */
const char *sys_pool_name(const struct sys_pool *p);

void sys_pool_fini(struct sys_pool *p);
/* Deep copy into uninitialised *ret. -ENOMEM. */
int sys_pool_dup(const struct sys_pool *p, struct sys_pool *ret);

/* Pools as a borrowed table sorted by UUID. Valid until the next turn of the loop. */
struct sys_pools {
	const struct sys_pool *const *v;
	size_t                        n;
};

/* NULL when absent. */
const struct sys_pool *sys_pools_by_uuid(const struct sys_pools *ps, const struct uuid *uuid);
const struct sys_pool *sys_pools_by_label(const struct sys_pools *ps, const char *label);
