/*
 * The system database: members, fault domains, attributes and versions, replicated and durable.
 *
 * sys_db owns its replica. Everything runs on the loop's thread. Reads are synchronous and see
 * every change that has been called back; borrowed results are valid until control returns to the
 * loop. Changes are queued, evaluated against the state all earlier changes left, written as one
 * log entry each, and called back after they are durable and applied. A start call that returns an
 * error never calls back; one that returns 0 calls back once, later.
 *
 * Errors of a change, from the start call or with the callback (then f says it in words):
 *   -EAGAIN     this replica is not the leader; nothing was changed
 *   -ECANCELED  leadership or the replica was lost meanwhile; the outcome is unknown
 *   -ETIMEDOUT, -ENOSPC  the log takes nothing at present; the change may still be made
 *   -ESHUTDOWN  the database has stopped or is being closed
 *   -EBUSY      too many changes are waiting
 *   other       refused by a rule; nothing was changed
 * Asking again is safe after any of them.
 */
#pragma once

#include "common/fault.h"
#include "loop/loop.h"
#include "system/domain.h"
#include "system/generation.h"
#include "system/member.h"
#include "system/membership.h"
#include "system/pool.h"

struct rep_info;
struct rep_transport;
struct sys_db;

/* A committed command that the leader does not have. */
struct sys_lost_entry {
	uint64_t index;
	char     action[48];
};

struct sys_db_opts {
	const char        *dir;      /* control_raft */
	const char        *address;  /* "ip:port" of this replica */
	const char *const *replicas; /* all configured replicas, the bootstrap replica first */
	size_t             n_replicas;
	/*
	 * Neither begin a database nor take one over, whatever is in the directory: an empty one waits
	 * for the leader to add this replica.
	 */
	bool     as_it_is;
	uint64_t system_id; /* the identity of a database that is bootstrapped; 0: a new one */
	uint32_t
	    followed_number; /* of the database that this host follows; a new one gets a higher one */
	unsigned snapshot_threshold; /* log entries between snapshots; 0: the usual */
	/* How to reach other replicas (replica/replica.h); NULL for a single one. */
	const struct rep_transport *transport;
	/*
	 * Leadership of this replica changed. true: elected, everything committed before is
	 * applied. A leader that fails is told false before on_fatal.
	 */
	void (*on_leadership)(bool is_leader, void *arg);
	/*
	 * The database stopped by itself; nothing is accepted any more, only sys_db_close() is
	 * left.
	 */
	void (*on_fatal)(const struct fault *f, void *arg);
	/*
	 * Instead of on_fatal: the leader's log contradicts what this replica has, and the database
	 * has stopped without storing any of it. entries (borrowed) are in log order. Those that are
	 * only in a snapshot are missing, so n may be 0. NULL: the leader is not checked.
	 */
	void (*on_diverged)(const struct sys_lost_entry *entries, size_t n, void *arg);
	/*
	 * Committed state changed: the map version, when members did, differs from the last call's.
	 * May be NULL.
	 */
	void (*on_change)(uint32_t map_version, void *arg);
	/* Leader: see rep_opts.on_lost_log. May be NULL. */
	void (*on_lost_replica)(const char *address, void *arg);
	void *arg;
};

/* What a replica's directory holds. */
enum sys_db_found {
	SYS_DB_NOTHING, /* no database: never begun, or gone */
	SYS_DB_GROUP, /* one whose group has another configured replica, or only configured ones */
	SYS_DB_UNLISTED, /* one whose other replicas are all no longer configured */
	_SYS_DB_FOUND_MAX
};
/*
 * Looks at the directory of opts without changing it. *ret_stored has the group stored there, all zeros when
 * there is none. Errors as for sys_db_open().
 */
int sys_db_inspect(const struct sys_db_opts *opts, enum sys_db_found *ret, struct rep_info *ret_stored,
		struct fault *f);

size_t sys_group_voters(const struct rep_info *group);
/* The error for SYS_DB_UNLISTED when the stored group has several voters. Returns -EINVAL. */
int sys_db_unlisted_fault(const char *dir, const struct rep_info *stored, struct fault *f);
/*
 * Bootstraps a database when this is the bootstrap replica and there is none. Gives a database with one
 * voter this address when the stored one is no longer configured. Blocking.
 */
int sys_db_prepare(const struct sys_db_opts *opts, struct fault *f);

/*
 * Opens the database of a replica, after sys_db_prepare() unless opts->as_it_is is set.
 * `opts` is copied. Leadership arrives by callback. Errors name the file and what to
 * do; stored state is then unchanged.
 */
int sys_db_open(struct loop *l, const struct sys_db_opts *opts, struct sys_db **ret,
		struct fault *f);
/*
 * Ends changes in flight with -ECANCELED from inside this call, closes, frees, then calls done(arg)
 * (may be NULL). NULL db: only done.
 */
void sys_db_close(struct sys_db *db, loop_fn done, void *arg);
/* Whether a database has been bootstrapped in that directory. */
bool sys_db_exists(const char *dir);

/* ---- reads ---- */
bool sys_db_is_leader(const struct sys_db *db);
/* Whether no other replica can lead at this moment, as rep_node_is_confirmed(). */
bool sys_db_is_confirmed(const struct sys_db *db);
/* Has a majority confirm it: cb err 0, or why not. Errors as for changes. */
int sys_db_confirm(struct sys_db *db, void (*cb)(int err, void *result, void *arg), void *arg);
/* Address of the leader as known here; "" when there is none. */
const char *sys_db_leader(const struct sys_db *db);
/* All members, sorted by rank. */
struct sys_members       sys_db_members(const struct sys_db *db);
const struct sys_member *sys_db_member(const struct sys_db *db, uint32_t rank);
const struct sys_domain *sys_db_domains(const struct sys_db *db);
/* Rises with every change of members; what the engines' group map carries. */
uint32_t sys_db_map_version(const struct sys_db *db);
/* Rises with every change. */
uint64_t sys_db_data_version(const struct sys_db *db);
/* All pools, in every state, sorted by UUID. */
struct sys_pools       sys_db_pools(const struct sys_db *db);
const struct sys_pool *sys_db_pool(const struct sys_db *db, const struct uuid *uuid);
const struct sys_pool *sys_db_pool_by_label(const struct sys_db *db, const char *label);
/* Attributes. Keys begin with their name space. NULL when not stored. */
#define SYS_ATTR_USER    "attr."         /* attributes of users */
#define SYS_ATTR_PROP    "prop."         /* system properties */
#define SYS_ATTR_MGMT    "mgmt."         /* the service's own */
#define SYS_ATTR_FINDING "mgmt.finding." /* what the checker found, by number */
#define SYS_ATTR_POOL_LEFT                                                                         \
	"mgmt.pool_left." /* by UUID of a pool that is gone: ranks that may keep parts */
#define SYS_ATTR_POOL_HISTORY "mgmt.pool_history." /* by UUID: a health.PoolHistory */
const char *sys_db_attr(const struct sys_db *db, const char *key);
/* The same for many keys in ascending order. *position starts as 0. */
const char *sys_db_attr_from(const struct sys_db *db, const char *key, size_t *position);
/* Calls fn for every key that starts with prefix, in order of keys. */
typedef void (*sys_attr_fn)(const char *key, const char *value, void *arg);
void sys_db_attrs(const struct sys_db *db, const char *prefix, sys_attr_fn fn, void *arg);
void sys_db_info(const struct sys_db *db, struct rep_info *ret);
/* Checksum (CRC32C) of all that is replicated, byte for byte as a snapshot stores it. */
int sys_db_checksum(struct sys_db *db, uint32_t *ret);
/* Whether the database is large and has changed since a recent checksum. Routine callers then do without. */
bool sys_db_checksum_is_costly(const struct sys_db *db);
/* Checksums cover the release and the format: only those of the same kind can be compared. */
uint32_t                     sys_db_checksum_kind(void);
const struct sys_generation *sys_db_generation(const struct sys_db *db);
/*
 * The stamp (admin_changes.h) of the last change by an administrator: attributes, properties, pools created,
 * renamed or destroyed, new and replaced ranks, exclusions, maintenance, replicas. 0: none. Rejoins and
 * other changes by servers do not count.
 */
uint64_t sys_db_admin_ns(const struct sys_db *db);
/*
 * A replica that connected to us (rpc's on_raft_link): fd is taken, also on failure. -EACCES: no
 * such replica.
 */
int sys_db_accept_take(struct sys_db *db, const char *address, int fd);

/*
 * Makes a configured replica a voter of the group (leader only), as rep_node_add_voter(); cb err 0 when
 * it votes.
 */
int sys_db_add_replica(struct sys_db *db, const char                      *address,
		       void (*cb)(int err, void *result, void *arg), void *arg);
/* Takes a replica out of the group (leader only), as rep_node_remove(). */
int sys_db_remove_replica(struct sys_db *db, const char                      *address,
			  void (*cb)(int err, void *result, void *arg), void *arg);
/* How old what is known here may be: 0 on the leader, else as rep_node_age_ms(). */
uint64_t sys_db_age_ms(const struct sys_db *db);
/* Gives leadership to the replica with that address, or with NULL to any other, as rep_node_resign(). */
int sys_db_resign(struct sys_db *db, const char *address);

/* Keys of the management service's own attributes. */
#define SYS_ATTR_FABRIC_PROVIDERS    "mgmt.fabric_providers"    /* comma separated */
#define SYS_ATTR_GROUP_UPDATE_PAUSED "mgmt.group_update_paused" /* "true" or absent */
#define SYS_ATTR_DOMAIN_LABELS       "mgmt.domain_labels"
#define SYS_ATTR_CHECKER_ENABLED     "mgmt.checker_enabled"
#define SYS_ATTR_REPLICAS_ADDED      "mgmt.replicas_added" /* beside the configured ones; commas */
#define SYS_ATTR_REPLICAS_REMOVED    "mgmt.replicas_removed" /* though configured */
#define SYS_ATTR_RANK_KEY            "mgmt.rank_key"         /* secret */
#define SYS_ATTR_SYSTEM_ID           "mgmt.system_id"        /* where no generation file has it */
#define SYS_ATTR_CHECKER_POLICIES    "mgmt.checker_policies"
#define SYS_ATTR_CHECKER_LATEST      "mgmt.checker_latest_policy" /* of the last start */

/* ---- changes ---- */
typedef void (*sys_done_cb)(int err, const struct fault *f, void *arg);
/* outcomes has one entry a request, in their order, when err is 0; borrowed for the call. */
typedef void (*sys_join_cb)(int err, const struct fault *f, const struct sys_join_outcome *outcomes,
			    size_t n, uint32_t map_version, void *arg);
typedef void (*sys_event_cb)(int err, const struct fault *f, enum sys_event_verdict verdict,
			     void *arg);

#define SYS_JOIN_BATCH_MAX 1024
/*
 * Joins a batch: each request is judged in order against what the earlier ones left, all accepted
 * ones become one log entry and one map version (more only when 384 KiB of records are
 * passed). A refused request harms no other. One that repeats an earlier join gets the same answer and
 * changes nothing. Nothing is written when no request changes anything. -E2BIG above SYS_JOIN_BATCH_MAX.
 */
int sys_db_join(struct sys_db *db, const struct sys_join_req *reqs, size_t n, sys_join_cb cb,
		void *arg);
/* The incarnation in the rank's last join that is submitted but not finished, or 0. It may be refused. */
uint64_t sys_db_pending_incarnation(const struct sys_db *db, uint32_t rank);
/*
 * Stores the results of an operation on ranks (sys_results_check() decides which). Results are
 * copied.
 */
int sys_db_update_members(struct sys_db *db, const struct sys_rank_result *results, size_t n,
			  bool update_on_fail, sys_done_cb cb, void *arg);
/* An engine died / was declared dead by its peers. verdict tells whether anything was stored. */
int sys_db_engine_died(struct sys_db *db, uint32_t rank, uint64_t incarnation, const char *msg,
		       sys_event_cb cb, void *arg);
int sys_db_rank_dead(struct sys_db *db, uint32_t rank, uint64_t incarnation, sys_event_cb cb,
		     void *arg);
/*
 * AdminExcluded, or Excluded again when clear. -ENOENT names the ranks that are no members; none is
 * changed then.
 */
int sys_db_admin_exclude(struct sys_db *db, const uint32_t *ranks, size_t n, bool clear,
			 sys_done_cb cb, void *arg);

struct sys_attr {
	const char *key;   /* with name space */
	const char *value; /* "" deletes */
};
/* Stores several attributes as one entry; unchanged ones write nothing. */
int sys_db_set_attrs(struct sys_db *db, const struct sys_attr *attrs, size_t n, sys_done_cb cb,
		     void *arg);
/*
 * An engine has this rank, although it is no member. Makes new ranks start well above it, since others
 * may be forgotten too. -EALREADY: no new rank would get it.
 */
int sys_db_skip_ranks(struct sys_db *db, uint32_t rank, sys_done_cb cb, void *arg);
/* Raises the map version without a change of members (forced group update). */
int sys_db_bump_map(struct sys_db *db, sys_done_cb cb, void *arg);

enum sys_providers_verdict {
	SYS_PROVIDERS_SAME,
	SYS_PROVIDERS_STORED,  /* first start: recorded now */
	SYS_PROVIDERS_CHANGED, /* recorded; group updates pause until all members have joined */
	_SYS_PROVIDERS_VERDICT_MAX
};
/* before: what was recorded until now, when that has changed; else NULL. */
typedef void (*sys_providers_cb)(int err, const struct fault *f, enum sys_providers_verdict verdict,
				 const char *before, void *arg);
/*
 * Holds the configured fabric providers (comma separated) against the recorded ones, as a new
 * leader must before it takes joins. -EBUSY: they differ while members are joined.
 */
int sys_db_check_providers(struct sys_db *db, const char *providers, sys_providers_cb cb,
			   void *arg);

/* ---- pools (pool_changes.c) ---- */
/* Adds a record, copied. -EEXIST: the UUID is known; fault 609: another pool has the label. */
int sys_db_pool_add(struct sys_db *db, const struct sys_pool *p, sys_done_cb cb, void *arg);
/* The same for a pool that engines hold. It counts as restored, since its ranks may have been forgotten too. */
int sys_db_pool_import(struct sys_db *db, const struct sys_pool *p, sys_done_cb cb, void *arg);

/* What a change of the label means for later ones; see sys_pool_may_get_label(). */
enum sys_label_change {
	SYS_LABEL_OWN,     /* the pool's service has that label, for whatever reason */
	SYS_LABEL_GIVEN,   /* an administrator has chosen it */
	SYS_LABEL_PENDING, /* a rename is about to ask the engine; the label stays */
	SYS_LABEL_RENAMED, /* the end of that rename; -ESTALE if another one has overtaken it */
};

struct sys_pool_change {
	bool                set_state;
	enum sys_pool_state state;
	const char         *label;    /* NULL: stays */
	const uint32_t     *replicas; /* NULL: stay */
	size_t              n_replicas;
	/*
	 * The pool service itself tells its ranks: then one in Creating is Ready, and nothing happens
	 * to one in Destroying.
	 */
	bool by_service;
	/* With by_service. A report of an earlier term than the record's changes nothing. */
	uint64_t service_term;

	enum sys_label_change label_change;
};
/* -ENOENT: no such pool; fault 609: another pool has the label. What stays equal writes nothing. */
int sys_db_pool_update(struct sys_db *db, const struct uuid *uuid, const struct sys_pool_change *c,
		       sys_done_cb cb, void *arg);
/* Absent is fine. */
int sys_db_pool_remove(struct sys_db *db, const struct uuid *uuid, sys_done_cb cb, void *arg);
