/*
 * The one rule for work that a fault of the engine can make harmful. server/pools and server/ctl
 * enforce it where a request leaves for the engine, and server/absence before it stops or drains
 * ranks. Everything else only asks it.
 */
#pragma once

#include <stdbool.h>

#include "common/engine_faults.h"
#include "health/facts.pb-c.h"

#define HEALTH_FOLLOW_ONLY_REPLICA                                                                 \
	"follow \"A pool with one service replica\" in docs/engine-faults.md"

enum health_work {
	HEALTH_WORK_RESTART, /* ranks stop, and stay in the pool */
	HEALTH_WORK_MOVE,    /* any change of the pool's map that moves data */
	HEALTH_WORK_RETURN,  /* such a change that takes targets back, also those of a new drive */
};

/* The present state. To learn whether a condition is worth finding out, assume that it holds. */
struct health_gate_input {
	enum health_work work;
	bool             is_forced;   /* by --force, or it is a command that scripts rely on */
	uint32_t         rank_faults; /* of the ranks that restart or return */
	uint32_t         pool_faults; /* of any rank of the pool, since each can pull data */

	bool has_uncommitted;     /* the ranks have writes that await their commit */
	bool has_partial_updates; /* clients overwrite parts of the pool's erasure-coded stripes */
	bool has_blocked_targets; /* see drive_targets.h */
	bool leads_pool;          /* the returning rank leads the pool's service */
	bool can_elect_other;     /* a restart of the rank can move that leadership */
};

/* From the mildest to the strictest. */
enum health_gate_verdict {
	HEALTH_GATE_GO,
	HEALTH_GATE_WARN, /* go on, and name the check for the damage */
	HEALTH_GATE_MOVE_LEADER,
	HEALTH_GATE_REFUSE,
};

struct health_gate {
	enum health_gate_verdict verdict;
	uint32_t                 faults;        /* that the work would trigger; 0 for a go */
	bool                     omits_blocked; /* the blocked targets must stay out */
};

struct health_gate health_gate_decide(struct health_gate_input in);
/*
 * The faults that a maintenance can trigger together with truncations or snapshots. The server sees
 * neither, so these get a warning and never a refusal.
 */
uint32_t health_unseen_faults(bool degrades, bool drains);

/* The faults of the rank's engine: all, unless its host reports otherwise. `host` may be NULL. */
uint32_t health_engine_faults(const Health__HostFacts *host, uint32_t rank);
/* The verdict on the return of the rank's targets, by the facts. The pool must have a status. */
enum health_gate_verdict health_return_verdict(const Health__SystemFacts *facts,
					       const Health__Pool *pool, uint32_t rank);
/* Whether the rank leads a pool of upstream's engine that refills returning targets. */
bool health_leads_refill(const Health__PoolStatus *status, uint32_t rank);
