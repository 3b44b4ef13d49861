/*
 * Pools: what is done to one pool, lists of pools, and requests about all pools of the system at once.
 *
 * `pool` is a label or a UUID everywhere. Requests are repeated while the pool's service is busy, moves or is locked.
 */
#pragma once

#include <daos_control/system.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The embedded engine warns about requests that it accepts, such as a property without effect. fn is called for each
 * warning before the request returns; text is valid during the call. NULL, the default, discards warnings.
 * A forced format reports here each rank whose pool data it destroyed, and a stop the ranks of upstream's engine
 * whose recent writes it put at risk.
 */
typedef void (*daosctl_pool_warning_fn)(const char *text, void *arg);
void daosctl_pool_on_warning(struct daosctl *c, daosctl_pool_warning_fn fn, void *arg);

/* ---- one pool ---- */

struct daosctl_pool_destroy_req {
	const char *pool;
	bool        recursive; /* with the containers in it */
	bool        force;     /* while it is in use */
};
/* What users stored in the pool is lost. */
int daosctl_pool_destroy(struct daosctl *c, const struct daosctl_pool_destroy_req *req,
			 struct daosctl_error *e);
/* Closes all connections to a pool. */
int daosctl_pool_evict(struct daosctl *c, const char *pool, struct daosctl_error *e);
/* Spreads a pool to further ranks, `4-7`. */
int daosctl_pool_extend(struct daosctl *c, const char *pool, const char *ranks,
			struct daosctl_error *e);
/* Brings a pool to the newest layout. */
int daosctl_pool_upgrade(struct daosctl *c, const char *pool, struct daosctl_error *e);

#define DAOSCTL_POOL_LABEL_SIZE 128
/*
 * Lists a pool that the engines serve and the system database lacks, or corrects the label of a
 * listed one. The pool keeps its own label if `label` is NULL. ret_label may be NULL; otherwise it
 * has DAOSCTL_POOL_LABEL_SIZE bytes. -EOPNOTSUPP: the leader is upstream's or an older release.
 */
int daosctl_pool_import(struct daosctl *c, const char *uuid, const char *label, char *ret_label,
			struct daosctl_error *e);

enum daosctl_rebuild_op {
	DAOSCTL_REBUILD_START = 1,
	DAOSCTL_REBUILD_STOP  = 2,
};
/* force is for a stop alone. */
int daosctl_pool_rebuild(struct daosctl *c, const char *pool, enum daosctl_rebuild_op op,
			 bool force, struct daosctl_error *e);
/* The new owner of a container; user or group may be NULL, not both. */
int daosctl_cont_set_owner(struct daosctl *c, const char *pool, const char *cont, const char *user,
			   const char *group, struct daosctl_error *e);

/* ---- ranks and pools with a result each ---- */

/* What was done to one pool, or to one rank of it. */
struct daosctl_pool_result {
	const char *pool;   /* label or UUID */
	uint32_t    rank;   /* of exclusion, drain and reintegration only */
	uint32_t    op;     /* of a rebuild only: enum daosctl_rebuild_op */
	int32_t     status; /* of a cleanup only: 0 or a negative DAOS error number */
	uint32_t    count;  /* of a cleanup only: handles revoked */
	bool        errored;
	const char *msg; /* why, or empty */
};

struct daosctl_pool_results {
	const struct daosctl_pool_result *v; /* as told; those of one pool stand together */
	size_t                            n;
	void                             *memory;
};
void daosctl_pool_results_fini(struct daosctl_pool_results *r);

enum daosctl_pool_ranks_op {
	DAOSCTL_POOL_EXCLUDE,
	DAOSCTL_POOL_DRAIN,
	DAOSCTL_POOL_REINTEGRATE,
};

struct daosctl_pool_ranks_req {
	const char     *pool;
	const char     *ranks;   /* `0-3,7` */
	const uint32_t *targets; /* of each rank; none: all */
	size_t          n_targets;
	bool            force; /* exclusion and reintegration: even if data are lost */
};
/* One rank after the other; those that fail are in the results and do not stop the rest. */
int daosctl_pool_ranks(struct daosctl *c, enum daosctl_pool_ranks_op op,
		       const struct daosctl_pool_ranks_req *req, struct daosctl_pool_results *ret,
		       struct daosctl_error *e);

/* ---- access control ---- */

struct daosctl_acl {
	const char *const *entries; /* `A::OWNER@:rw` */
	size_t             n_entries;
	const char        *owner; /* may be empty, like the group */
	const char        *owner_group;
	void              *memory;
};
void daosctl_acl_fini(struct daosctl_acl *acl);

/* Each gives the list as it is afterwards. */
int daosctl_pool_get_acl(struct daosctl *c, const char *pool, struct daosctl_acl *ret,
			 struct daosctl_error *e);
int daosctl_pool_overwrite_acl(struct daosctl *c, const char *pool, const char *const *entries,
			       size_t n, struct daosctl_acl *ret, struct daosctl_error *e);
/* Adds entries, or replaces those of the same principals. */
int daosctl_pool_update_acl(struct daosctl *c, const char *pool, const char *const *entries,
			    size_t n, struct daosctl_acl *ret, struct daosctl_error *e);
/* `u:NAME@`, `g:NAME@`, `OWNER@`, `GROUP@` or `EVERYONE@`. */
int daosctl_pool_delete_acl(struct daosctl *c, const char *pool, const char *principal,
			    struct daosctl_acl *ret, struct daosctl_error *e);

/* ---- properties ---- */

enum daosctl_pool_prop_type {
	DAOSCTL_PROP_TEXT,
	DAOSCTL_PROP_NUMBER,
	DAOSCTL_PROP_RANKS,
};

struct daosctl_pool_prop {
	const char                 *name;        /* `ec_cell_sz` */
	const char                 *description; /* `EC cell size` */
	const char                 *text;        /* `128 KiB` */
	enum daosctl_pool_prop_type type;
	uint64_t                    number; /* of type NUMBER */
};

struct daosctl_pool_props {
	const struct daosctl_pool_prop *v; /* by name */
	size_t                          n;
	void                           *memory;
};
void daosctl_pool_props_fini(struct daosctl_pool_props *p);

/* `key,key`; NULL: all. One that the pool does not know is left out. */
int daosctl_pool_get_props(struct daosctl *c, const char *pool, const char *names,
			   struct daosctl_pool_props *ret, struct daosctl_error *e);
/* `key:value,key:value`. -EINVAL and -EROFS: refused before anything was sent. */
int daosctl_pool_set_props(struct daosctl *c, const char *pool, const char *settings,
			   struct daosctl_error *e);

/* ---- state ---- */

/* What an answer holds; bits of its query_mask. */
enum daosctl_pool_part {
	DAOSCTL_POOL_SPACE            = 0x1,
	DAOSCTL_POOL_REBUILD          = 0x2,
	DAOSCTL_POOL_ENABLED_ENGINES  = 0x4,
	DAOSCTL_POOL_DISABLED_ENGINES = 0x8,
	DAOSCTL_POOL_DEAD_ENGINES     = 0x10,
	DAOSCTL_POOL_SELF_HEAL        = 0x40,
};

/* Space on one kind of storage; least, most and mean over targets are of what is free. */
struct daosctl_pool_tier {
	const char *media; /* `scm`, `nvme` */
	uint64_t    total, free, min, max, mean;
	uint32_t    imbalance; /* of targets, in per cent */
};

struct daosctl_pool_rebuild {
	int32_t     status;
	const char *state;         /* `idle`, `done`, `busy` */
	const char *derived_state; /* the same with the status in mind: `failed`, `stopping`, … */
	uint64_t    objects, records;
	bool        degraded;
};

struct daosctl_pool {
	uint64_t                           query_mask; /* 0: the pool was not asked */
	const char                        *state;      /* `Ready` */
	const char                        *uuid;
	const char                        *label; /* may be empty */
	uint32_t                           total_targets, active_targets, disabled_targets;
	uint32_t                           total_engines;
	uint32_t                           version;
	uint32_t                           svc_leader;
	const uint32_t                    *svc_ranks;
	size_t                             n_svc_ranks;
	const struct daosctl_pool_rebuild *rebuild; /* NULL: not known */
	const struct daosctl_pool_tier    *tiers;
	size_t                             n_tiers;
	/* Rank sets; NULL: not in the answer. */
	const char *enabled_ranks, *disabled_ranks, *dead_ranks;
	uint32_t    layout, newest_layout;
	uint64_t    mem_file_bytes;
	bool        md_on_ssd;
	const char *self_heal; /* policy of the pool, `exclude;rebuild` */
	const char *system_self_heal;
	const char *error; /* of a list: why the pool could not be asked; NULL when it could */
	void       *memory;
};
void daosctl_pool_fini(struct daosctl_pool *p);

/* The values that these containers place on these ranks. */
struct daosctl_value_set {
	const char        *ranks;      /* `0-3,7`; empty: no value is affected */
	const char *const *containers; /* labels or UUIDs */
	size_t             n_containers;
	uint32_t           container_count; /* more than n_containers if the list was cut */
};

struct daosctl_pool_values {
	uint32_t                 copies;      /* of each value */
	struct daosctl_value_set unavailable; /* until their rank or device is back */
	struct daosctl_value_set lost;        /* their rank came back empty */
	const char              *draining_ranks;
};
/* For a pool from a query or a list, and valid as long as it. NULL unless the embedded engine answered. */
const struct daosctl_pool_values *daosctl_pool_get_values(const struct daosctl_pool *p);

struct daosctl_pool_query_req {
	const char *pool;
	bool        health_only;   /* without space, with dead engines */
	bool        enabled_ranks; /* say which ranks are enabled, too */
	bool        no_self_heal;  /* leave out the self_heal property */
};
int daosctl_pool_query(struct daosctl *c, const struct daosctl_pool_query_req *req,
		       struct daosctl_pool *ret, struct daosctl_error *e);

struct daosctl_pool_target {
	const char                     *state; /* `up_in` */
	const struct daosctl_pool_tier *tiers; /* total and free alone */
	size_t                          n_tiers;
};

struct daosctl_pool_targets {
	const struct daosctl_pool_target *v; /* as asked for */
	size_t                            n;
	void                             *memory;
};
void daosctl_pool_targets_fini(struct daosctl_pool_targets *t);
/* Targets of one rank, at least one. A rank has total_targets / total_engines of them, counted from 0. */
int daosctl_pool_query_targets(struct daosctl *c, const char *pool, uint32_t rank,
			       const uint32_t *targets, size_t n, struct daosctl_pool_targets *ret,
			       struct daosctl_error *e);

struct daosctl_pool_list {
	const struct daosctl_pool
	    *v; /* with `query` by label, then UUID; their memory is the list's */
	size_t                     n;
	void                      *memory;
};
/*
 * All pools as the management service has them and, with `query`, what each ready one says about itself. Pools are asked
 * at the same time. One that cannot be reached is waited for DAOSCTL_POOL_LIST_MS at most and then has an error.
 * So has one whose space is not known because a rank is down; its query_mask says what it has all the same.
 */
#define DAOSCTL_POOL_LIST_MS 10000
int  daosctl_pool_list(struct daosctl *c, bool query, struct daosctl_pool_list *ret,
		       struct daosctl_error *e);
void daosctl_pool_list_fini(struct daosctl_pool_list *r);

/* ---- creation ---- */

/*
 * One of three ways to say how large the pool is: `share` of what is free; `total_bytes` split by `tier_ratio`;
 * `tier_bytes` on each rank.
 */
struct daosctl_pool_create_req {
	const char *const *properties; /* each `key:value[,key:value]`; the label is one */
	size_t             n_properties;
	const char        *user, *group; /* `NAME@`; NULL: those of this process */
	const char *const *acl;
	size_t             n_acl;
	const char        *ranks;       /* NULL or empty: all, or n_ranks of them */
	uint32_t           n_ranks;     /* with total_bytes alone */
	uint32_t           n_svc_ranks; /* 0: as many as the redundancy asks for */
	double             share;       /* 0 to 1 */
	uint64_t           total_bytes;
	double             tier_ratio[2];
	uint64_t           tier_bytes[2];
	float              mem_ratio; /* memory file to metadata on SSD; 0: not said */
};

struct daosctl_pool_created {
	const char     *uuid;
	uint32_t        svc_leader;
	const uint32_t *svc_ranks, *ranks;
	size_t          n_svc_ranks, n_ranks;
	const uint64_t *tier_bytes; /* on each rank */
	size_t          n_tiers;
	uint64_t        mem_file_bytes;
	bool            md_on_ssd;
	void           *memory;
};
void daosctl_pool_created_fini(struct daosctl_pool_created *p);
/* May take minutes; the limit is 10 of them unless the context has another one. */
int daosctl_pool_create(struct daosctl *c, const struct daosctl_pool_create_req *req,
			struct daosctl_pool_created *ret, struct daosctl_error *e);

/* ---- all pools of the system ---- */

struct daosctl_system_drain_req {
	struct daosctl_rank_filter filter; /* one of the two is needed */
	bool                       reintegrate;
};
/* Drains ranks from all pools, or takes them back into all pools. */
int daosctl_system_drain(struct daosctl *c, const struct daosctl_system_drain_req *req,
			 struct daosctl_pool_results *ret, struct daosctl_error *e);

struct daosctl_system_extend_req {
	struct daosctl_rank_filter filter; /* one of the two is needed */
	const char                *pools;  /* labels or UUIDs, comma separated; NULL: all */
	bool                       dry_run;
};

enum daosctl_extend_status {
	DAOSCTL_EXTEND_PLANNED,   /* it fits, but the run is dry or other pools do not fit */
	DAOSCTL_EXTEND_NO_SPACE,  /* it does not fit beside the planned pools */
	DAOSCTL_EXTEND_ACCEPTED,  /* it has got the ranks, and moves data to them */
	DAOSCTL_EXTEND_UNCHANGED, /* it lacks no rank that an extension can add */
	DAOSCTL_EXTEND_SKIPPED,   /* it is being created, or was destroyed meanwhile */
	DAOSCTL_EXTEND_FAILED,
};

/* Texts are never NULL. Rank sets are written as `0-3,7`. */
struct daosctl_pool_extension {
	const char                *uuid;
	const char                *label; /* may be empty */
	enum daosctl_extend_status status;
	/* The ranks of the request by what the pool had before; all empty if it was not asked. */
	const char *new_ranks, *present_ranks;
	const char *excluded_ranks; /* these need a reintegration, which counts as an error */
	bool        errored;
	const char *msg; /* the error, or a remark */
};

/* One tier of a rank that gets pools. */
struct daosctl_extend_space {
	uint32_t    rank;
	const char *tier; /* `scm`, `nvme`, or with MD-on-SSD the roles of drives: `data,meta` */
	uint64_t    needed_bytes; /* by all chosen pools together */
	uint64_t    free_bytes;   /* pools use a tier's drives alike, so the fullest one decides */
};

struct daosctl_extension {
	const char                          *ranks;
	const struct daosctl_pool_extension *pools; /* by label */
	size_t                               n_pools;
	const struct daosctl_extend_space   *space; /* by rank */
	size_t                               n_space;
	bool                                 fits;          /* otherwise nothing was changed */
	const char                          *fitting_ranks; /* those with space for all pools */
	const char *const                   *warnings;      /* as daosctl_pool_on_warning() gets them */
	size_t                               n_warnings;
	void                                *memory;
};
void daosctl_extension_fini(struct daosctl_extension *x);
/*
 * Extends pools to joined ranks, one pool after the other, if all of them fit there. Each pool gets
 * only the ranks that it lacks, so the call can be repeated. It does not wait for the rebuilds.
 * A lack of space and the failure of a pool are in the response: check `fits` and each `errored`.
 * With an error, nothing was changed, except with -ENOMEM. -EINVAL: unknown ranks, hosts or pools.
 */
int daosctl_system_extend(struct daosctl *c, const struct daosctl_system_extend_req *req,
			  struct daosctl_extension *ret, struct daosctl_error *e);

/* Starts or stops the rebuild of all pools. force is for a stop alone. */
int daosctl_system_rebuild(struct daosctl *c, enum daosctl_rebuild_op op, bool force,
			   struct daosctl_pool_results *ret, struct daosctl_error *e);
/* Revokes what a machine holds in all pools. */
int daosctl_system_cleanup(struct daosctl *c, const char *machine, struct daosctl_pool_results *ret,
			   struct daosctl_error *e);
/* Applies the self_heal property to the present state. */
int daosctl_system_self_heal(struct daosctl *c, struct daosctl_error *e);

#ifdef __cplusplus
}
#endif
