/*
 * A stand-in for upstream's engine, linked as that is: a program that exports its symbols, a library
 * that it links, and modules that it loads. It models the faults that src/corrections corrects.
 * The program is fake_engine.c, whose command `listen` first loads the modules from the library
 * path, provokes each fault, and prints "faults: NAME...".
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define BUSY              (-1012)
#define NO_SUCH_CONTAINER (-2050)
#define PARITY_BIT        (UINT64_C(1) << 63)
#define HOLED             7 /* objects with extents after their parity */
#define REBUILT           8
#define PUNCH_EPOCH       500
#define SIZE_ONLY         (1U << 10)
#define LAG_S             20

/* Some functions have more arguments than in 2.8.0, and a result. The wrappers must pass them on. */
#define ADDED_ARGUMENTS uint64_t x, uint64_t y, uint64_t z
#define ADDED_RESULT    ((100 * x) + (10 * y) + z)

struct node {
	struct node *next, *prev;
};

struct piece {
	uint64_t    start, length, epoch;
	struct node node;
};

/* STAND_IN_CONTAINER names its layout, which says where these fields are among the words. */
struct container {
	uint64_t words[64];
	bool     written;
	bool     aggregated;
};

struct container_layout {
	const char *name;
	unsigned    destroyed_at, limit, parity_complete, written_at;
};

struct aggregation;
typedef int  pass_fn(struct container *c, void *epochs, uint32_t flags, struct aggregation *a);
typedef bool scenario_fn(struct aggregation *a);

/* The scenario runs in place of the engine's loop of passes. */
struct aggregation {
	uint64_t         *state; /* the pool's UUID in two words, and then the stripe */
	struct container *container;
	pass_fn          *pass;
	scenario_fn      *scenario;
	bool              has_fault;
};

enum container_state { RETURNING, CACHED, DESTROYED }; /* the first byte of its UUID */

/* Words of two structures, at the engine's offsets. */
enum {
	QUERY_ITERATOR = 1,
	QUERY_OBJECT   = 2,
	QUERY_START    = 11,
	QUERY_LENGTH   = 12,
	QUERY_END      = 14,
	QUERY_FLAGS    = 19,
};
enum { VISIBLE = 1, SKIP_HOLES = 4 };
enum {
	OBJECT       = 0,
	CLASS        = 5,
	ITERATOR     = 9,
	DKEY         = 10,
	NUMBER       = 18,
	LAST_WRITE   = 19,
	FIRST_WRITE  = 20,
	PARITY_START = 26,
	PARITY_EPOCH = 28,
	ROLE         = 39,
	PASS_START   = 40,
	PASS_END     = 41,
	STRIPE_WORDS = 42,
};

typedef int (*extent_cb)(uint64_t iterator, void *extent, int type, void *query, void *arg,
			 void *actions);

struct object_id {
	uint64_t low, high, shard;
};

struct shard {
	int      error, failures; /* of its next discards */
	uint64_t discarded_to;
};

struct value {
	uint64_t akey[3], type, record_size, flags, count, *ranges;
};

struct batch {
	uint64_t      object[3], dkey[4];
	struct value *values;
	uint64_t      checksums[3], *akey_punched, *latest_epoch, **epochs;
	int           capacity, last;
	uint64_t      unused, object_punched, dkey_punched, *buffers, version;
};

/* Where the engine has its class in the argument of a rebuild's receiver. */
struct class
{
	uint32_t unused_1[5], is_replicated, unused_2[2];
	uint16_t data_cells, parity_cells;
};

/* What a degraded fetch finds only in the parity. */
struct parity_extents {
	uint32_t  count, capacity;
	uint64_t  unused;
	uint64_t *items; /* start, length, epoch; then the record size and the type in one word */
};

/* program.c */
void stand_in_start(void);
int merge_recx(struct node *list, uint64_t start, uint64_t length, uint64_t epoch, uint64_t stripe);

/* library.c */
const struct container_layout *container_layout(void);

void       *drpc_listen(char *path, void *handler);
const char *d_errstr(int error);
uint64_t    d_hlc_get(void);
uint64_t    d_nsec2hlc(uint64_t ns);
void        advance_clock(unsigned seconds);
uint32_t    vos_get_agg_gap(void);
uint64_t    sched_cur_seq(void);
void        next_turn(void);
int         vos_iterate(uint64_t *query, int type, bool recursive, void *anchors, extent_cb enter,
			void *leave, void *arg, void *dtx);
int         vos_obj_array_remove(uint64_t container, struct object_id id, void *epochs,
				 const uint64_t *dkey, const uint64_t *akey, const uint64_t range[2]);
uint64_t    daos_iods_len(const struct value *values, int count);
int         ds_cont_fetch_ec_agg_boundary(unsigned *requests, unsigned char *uuid);
uint64_t    ds_pool_child_lookup(void *uuid, ADDED_ARGUMENTS);
void        ds_cont_ec_timestamp_update(struct container *c);
uint64_t    cont_aggregate_interval(struct container *c, pass_fn *pass, struct aggregation *a,
				    ADDED_ARGUMENTS);
int   dc_obj_enum_unpack(struct object_id id, void *keys, int n_keys, void *data, void *checksums,
			 int (*take)(struct batch *, void *), void *arg);
bool  daos_iov_cmp(const uint64_t *a, const uint64_t *b);
int   vos_fetch_begin(uint64_t container, struct object_id id, uint64_t epoch, void *dkey,
		      unsigned n_values, struct value *values, uint32_t flags,
		      struct parity_extents *parity, void **ret_fetch, void *dtx);
void *vos_ioh2recx_list(void *fetch);
int   ds_cont_tgt_open(void *pool, const unsigned char *handle, unsigned *n_opens, uint64_t flags,
		       uint64_t capabilities, uint32_t map_version);
int   ds_cont_find_hdl(void *pool, const unsigned char *handle, unsigned *n_calls);
int   dss_sleep(uint64_t ms);
/* Runs both functions as user-level threads, which switch where one sleeps. */
void run_threads(void (*first)(void), void (*second)(void));

/* shards.c */
struct pool_target {
	uint8_t  type, state, index, padding;
	uint32_t id, rank, added, failure_sequence, changed, flags, n_children;
};

struct pool_map {
	uint32_t           version;
	struct pool_target targets[3];
	struct pool_domain {
		struct pool_target  self;
		uint32_t            n_targets;
		struct pool_domain *children;
		struct pool_target *targets;
	} root;
};

enum { NEW = 1, ADDING = 1 << 1, IN_USE = 1 << 2, DOWN = 1 << 3, OUT = 1 << 4, DRAINING = 1 << 5 };

struct rank_list {
	uint32_t *ranks, count;
};

int map_ranks_failed(struct pool_map *map, struct rank_list *ret);
int pool_map_find_target(struct pool_map *map, uint32_t id, struct pool_target **ret);
int pool_map_find_domain(struct pool_map *map, int type, uint32_t id, struct pool_domain **ret);
uint32_t pool_map_get_version(struct pool_map *map);
int      pool_map_set_version(struct pool_map *map, uint32_t version);

int  vos_discard(struct shard *s, void *object, const uint64_t epochs[2], void *yield, void *arg);
bool pl_obj_layout_contains(void *map, void *layout, uint32_t rank, uint32_t target, uint32_t shard,
			    bool after_failure);

/* snapshots.c */
int  ABT_key_create(void *destructor, uint64_t **ret);
int  ABT_key_get(const uint64_t *key, uint64_t *ret);
int  ABT_key_set(uint64_t *key, uint64_t value);
void next_thread(void); /* forgets the value */
int  ds_cont_fetch_snaps(void *cache, void *container, uint64_t **ret, int *ret_count);
int  dsc_obj_list_obj(uint64_t object, const uint64_t epochs[2], void *dkey, void *akey, void *size,
		      void *count, void *keys, void *data, void *anchor, void *dkey_anchor,
		      void *akey_anchor, const uint64_t *checksums);
int  vos_aggregate(uint64_t container, const uint64_t epochs[2], void *yield, void *arg,
		   uint32_t flags);

/* vos_srv.c */
void     vos_ilog_last_update(const uint64_t *key, uint32_t type, uint64_t *ret, bool standalone);
uint64_t last_write_of(uint64_t key);

/* bio.c */
#define BLOB_FLAGS 0x0102030405060708

struct blob {
	uint32_t words[64];
	int      error; /* of each read */
};

struct blob_address {
	uint64_t offset, flags;
};

struct blob_buffer {
	uint32_t *words;
	uint64_t  capacity, length;
};

int  bio_read(const struct blob *blob, struct blob_address address, struct blob_buffer *buffer);
bool refuses_old_headers(void);

/* container.c */
void open_one(void);
bool opens_overlap(void);
bool waits_for_new_ranks(void);
bool merges_stale_parity(void);

/* pool.c */
struct target_list {
	int             count;
	const uint32_t *ids;
};

int  ds_pool_map_tgts_update(void *pool, struct pool_map *map, const struct target_list *list,
			     int operation, bool whole_rank, uint32_t *ret_version, bool prints);
bool discard_gives_up(void);
bool keeps_draining_targets(void);
bool excludes_added_targets(void);
bool finishes_outdated_rebuild(void);
void ds_pool_tgt_discard_handler(bool *ret_has_discarded);

/* rebuilds.c: the one pool, with the task that it runs */
#define STALE (-2007)

enum { REBUILD, RECLAIM, FAIL_RECLAIM };

struct rebuild_status {
	uint32_t version, seconds;
	int32_t  error, state;
};

struct rebuild_report {
	uint64_t uuid[2], counts[4], term, more[4];
	uint32_t unused[3], rank, leader, version, generation;
	unsigned has_ended : 1, unused_flag : 1, has_scanned : 1, has_pulled : 1, is_for_all : 1;
	int32_t  error;
};

extern struct rebuilding_pool {
	uint64_t              link[6], uuid[2], handles[3];
	struct pool_map      *map;
	struct rebuild_status led;           /* version 0 if this engine leads no task */
	uint32_t              local_version; /* 0 if it works on none */
	uint32_t              local_operation;
	uint32_t              local_job[76]; /* the record of that task */
	uint64_t              local_epoch;   /* of that task, or 0 until the leader has sent it */
	uint32_t              later_version; /* of a cleanup beside it, or 0 */
	bool                  sends_map, all_have_ended;
} rebuilding_pool;

int   ds_pool_lookup(void *uuid, struct rebuilding_pool **ret);
void  ds_pool_put(void *pool);
int   ds_pool_svc_query_map_dist(void *uuid, uint32_t *ret_version, bool *ret_is_idle);
int   ds_rebuild_query(void *uuid, struct rebuild_status *ret);
void  ds_rebuild_running_query(void *uuid, uint32_t operation, uint32_t *ret_version,
			       uint64_t *ret_epoch, void *generation);
void  ds_rebuild_abort(void *uuid, uint32_t version, uint32_t generation, uint64_t term);
int   rebuild_iv_update(void *channel, struct rebuild_report *report, unsigned shortcut,
			unsigned mode, bool repeats);
int   rebuild_notify_ras_end(void *uuid, uint32_t version, const char *operation, int result);
int   ds_pool_iv_prop_fetch(void *pool, void *ret);
int   ds_pool_tgt_revert_rebuild(void *uuid, const struct target_list *list);
int   pool_buf_extract(struct pool_map *map, void **ret);
void  rgt_put(void *status);
void  rpt_put(void *job);
void *rpt_lookup(void *uuid, uint32_t operation, uint32_t version, uint32_t generation);
struct rebuild_status *rebuild_global_pool_tracker_lookup(void *uuid, uint32_t version,
							  uint32_t generation);

/* database.c: a table has one key. */
#define NO_SUCH_KEY (-1005)

struct table {
	uint32_t layout; /* 0: the key is absent */
	int      error;  /* of each lookup */
};

struct property {
	uint32_t type, flags;
	uint64_t value;
};

extern const char ds_pool_prop_obj_version, ds_cont_prop_cont_obj_version;

int rdb_tx_lookup(void *tx, struct table *table, const char *key, struct blob_buffer *value);
int rdb_tx_update(void *tx, struct table *table, const char *key, struct blob_buffer *value);
struct property *daos_prop_entry_get(struct property *properties, uint32_t type);

/* container_upgrade.c, pool_upgrade.c and times.c */
int  upgrade_container(struct table *container, uint32_t newest);
void create_container(struct table *container, uint32_t layout);
bool upgrade_copies(void);
bool stores_times(void);

/* dtx.c and new_map.c; the scenario is in container.c */
struct resyncs {
	unsigned of_all, of_older_maps;
};
int  dtx_resync(uint64_t pool, struct resyncs *container, uint32_t version, bool is_for_map);
int  resync_for_map(struct resyncs *container, uint32_t version);
bool leaves_transactions(void);
extern uint32_t dtx_batched_ult_max;
int dtx_leader_begin(int a, int b, int c, int d, int e, int f, int g, int h, int i, int j,
		     uint32_t flags, int k, int l, uint32_t *ret_flags);

/* rebuild.c */
void start_rebuild(uint64_t pool);
bool keeps_moved_writes(void);
bool starts_for_old_version(void);
bool continues_outdated_rebuild(void);
bool meets_unprepared_task(void);
bool keeps_orphaned_reclaim(void);

/* aggregation.c: each returns whether the fault shows. */
bool        shows_in_aggregation(scenario_fn *scenario);
scenario_fn trusts_old_reports, skips_after_restart, skips_after_rebuild, aggregates_early,
    stops_at_snapshot, encodes_before_rebuild, removes_needed_parity, fails_in_a_crowd;

/* batches.c: the same */
bool changes_holes(void);
bool fails_at_punch(void);
bool drops_punch(void);
bool lists_an_epoch_twice(void);
bool reads_at_late_snapshots(void);

/* object.c */
void print_faults(void);
