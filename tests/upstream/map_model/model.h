/* One pool with its leader, on virtual time. README.md says what is real and what is modelled. */
#pragma once

#include <daos_srv/daos_engine.h>
#include <daos_srv/pool.h>
#include <daos_srv/rebuild.h>

#include "rebuild/rpc.h"
/* It needs the one above. */
#include "rebuild/rebuild_internal.h"
#include "rules.h"

#define TARGETS   2 /* of each rank; sets of targets and of ranks have a bit for each */
#define RANKS_MAX 16
#define LEADER    0 /* no event concerns this rank */
#define ANY_RANK  (-1)
#define ANY_STATE 0xff

#define FOR_EACH(bit, set)                                                                         \
	for (uint32_t rest_ = (set), bit; rest_ != 0 && ((bit) = __builtin_ctz(rest_), true);      \
	     rest_ &= rest_ - 1)

struct shape {
	const char      *name;
	int              n_ranks, n_new; /* extensions add the ranks after the first n_ranks */
	int              old[2];         /* the ranks that the exhaustive search changes */
	int              tolerated;      /* failed hosts */
	daos_oclass_id_t classes[3];
	int              host[RANKS_MAX];
	int              rack[RANKS_MAX]; /* from 1, or all 0 */
};

/* What has gone wrong so far, the worst first. */
enum fault {
	LOST    = 1 << 0, /* at rest, a layout names a shard that was never copied */
	STUCK   = 1 << 1, /* the rebuilds or their status never end */
	STALE   = 1 << 2, /* a shard is missing only while data moves */
	BLOCKED = 1 << 3, /* writes wait for the end of a rebuild */
	STARTED = 1 << 4, /* a rebuild began after a degrade or a stop */
	HIDDEN  = 1 << 5, /* the status lacks the error of a rebuild that was given up */
	REVIVED = 1 << 6, /* a shard was copied over an older one, which missed truncations */
};

extern const struct shape *shape;
extern struct ds_pool      the_pool;
extern unsigned            faults;

/* threads.c: the engine's scheduler */
void pass_a_second(bool lets_rebuild_end);
void drop_threads(void);
bool has_threads(void);

/* leader.c: the pool service. A function returns false if it has changed nothing. */
extern bool            is_finishing; /* a rebuild has ended, and is about to change the map */
void                   create_pool(void);
struct pool_component *target(uint32_t id);
uint32_t               targets_of(int rank, unsigned states);
uint32_t               ranks_in_group(void);
bool                   exclude(uint32_t targets, bool is_death);
bool                   drain(int rank);
bool                   reintegrate(int rank);
bool                   extend(int rank);
void                   change_leader(void);

/* engines.c: the part of all engines in a rebuild */
extern int  self; /* the rank whose code runs */
extern bool expects_no_rebuild;
void        become(int rank);
bool        is_rebuilding(void);
bool        is_led(void); /* the leader runs a task */
bool        is_up_to_date(void);
void        advance_engines(bool lets_rebuild_end);
bool        fail_rebuild(void);
void        stop_engines(uint32_t ranks);
void        request_discard(int rank, uint32_t targets);

/* data.c: where each shard has copies */
extern uint32_t broken; /* the targets that neither read nor write */
void            fill_pool(void);
void            load_layouts(void);
/* Clients read, write and truncate everything. Returns whether they read a shard that is not there. */
bool run_clients(bool writes_wait);
bool has_revived_shards(void);
void begin_copies(uint32_t version);
void complete_copies(void);
void reclaim(uint32_t version, uint32_t targets, bool after_failure, bool keeps_recent);
void discard(uint32_t targets);
