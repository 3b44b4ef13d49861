/*
 * A pool keeps the fault domain that a rank had when the pool got that rank. So when a rank's domain
 * changes, the database notes the former one with all pools of that time. It does not know their
 * ranks: the leader takes a pool off the note when its map turns out to lack the rank.
 */
#pragma once

#include "common/ranks.h"
#include "common/vec.h"
#include "sysdb/sysdb.pb-c.h"
#include "system/system.h"

#define SYS_ATTR_FORMER_DOMAINS "mgmt.former_domains." /* by rank: a sysdb.FormerDomains */
#define SYS_ATTR_REMOVED_DOMAIN "mgmt.removed_domain." /* by rank: its last fault domain */

struct sys_rank_domains {
	uint32_t              rank;
	Sysdb__FormerDomains *msg;
};

struct sys_former_domains {
	VEC(struct sys_rank_domains) ranks; /* ascending */
};

/* The caller must fini *ret also after a failure. */
int  sys_former_domains_read(const struct sys_db *db, struct sys_former_domains *ret);
void sys_former_domains_fini(struct sys_former_domains *table);
/* NULL if the rank has none. table may be NULL. */
const Sysdb__FormerDomains *sys_former_domains_of(const struct sys_former_domains *table,
						  uint32_t                         rank);
bool                        sys_former_domain_has_pool(const Sysdb__FormerDomains__Domain *domain,
						       const struct uuid                  *pool);
/* The member's fault domain in that pool. NULL for no member. table may be NULL. */
const char *sys_domain_in_pool(const struct sys_former_domains *table, const struct sys_member *m,
			       const struct uuid *pool);

/* The fault domains of one pool's map, which are those that the engine counts. */
struct sys_pool_domains {
	const struct sys_db      *db;
	const struct uuid        *pool;
	struct sys_former_domains former; /* from sys_former_domains_read() */
};

void sys_pool_domains_fini(struct sys_pool_domains *domains);
/* sys_domain_in_pool() as a callback, whose argument is a struct sys_pool_domains. */
const char *sys_pool_domain_of(uint32_t rank, const void *domains);

/* That of a rank that was removed. NULL if it is not known, as after a removal up to release 0.11.0. */
const char *sys_db_removed_domain(const struct sys_db *db, uint32_t rank);

/* The pool has only these ranks, so it would get any other with its present domain. No callback. */
int sys_db_prune_former_domains(struct sys_db *db, const struct uuid *pool,
				const struct rank_set *ranks);

/* For a join. Call it after the member has got its new domain. */
struct sys_txn;
int sys_txn_note_former_domain(struct sys_txn *t, uint32_t rank, const char *former);
/* For a removal, after which pools still have the member's domain. */
int sys_txn_note_removed_domain(struct sys_txn *t, const struct sys_member *m);
