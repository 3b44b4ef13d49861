/* The state of one extension of the system's pools. */
#pragma once

#include "common/engine_defects.h"
#include "common/ranks.h"
#include "control/control_private.h"
#include "control/extend/extend.h"
#include "control/extend/extend_space.h"
#include "health/target_counts.h"

struct ctl_extend_pool {
	struct ctl_extension          *all;
	struct daosctl_pool_extension *result;
	struct rank_set                added, present, excluded; /* of the request's ranks */
	struct rank_set        allocated; /* of `added`: an earlier attempt took their space */
	struct ctl_pool_demand demand;
	uint32_t               version; /* of its map before the change */
	const char            *warning; /* or NULL */
};

struct ctl_extension {
	struct daosctl               *c;
	const struct ctl_extend_opts *opts;
	struct ctl_arena             *arena; /* of the result */
	struct daosctl_extension      result;

	struct rank_set ranks;
	VEC(const char *) hosts;             /* of those ranks */
	struct health_target_counts targets; /* likewise */
	VEC(const char *) releases;          /* of their hosts' engines; "" for an unknown one */
	VEC(struct ctl_extend_pool) pools;
	VEC(struct ctl_rank_space) space;
	bool is_cut_off; /* the management service has stopped answering */

	VEC(const char *) warnings;
	daosctl_pool_warning_fn on_warning; /* the caller's */
	void                   *on_warning_arg;
};

static inline const char *
ctl_extend_name(const struct daosctl_pool_extension *p)
{
	return str_empty(p->label) ? p->uuid : p->label;
}

/* ---- extend_plan.c: only reads ---- */

/* Finds the ranks and the pools, and what each pool lacks. */
int ctl_extend_plan(struct ctl_extension *x, const struct daosctl_system_extend_req *req,
		    struct daosctl_error *e);
/* Whether the pool has all ranks of `added` now. */
bool ctl_extend_has_arrived(struct ctl_extension *x, const struct ctl_extend_pool *p);
/* After a request about the pool has failed: it is skipped if it is gone, and has failed otherwise. */
void ctl_extend_give_up(struct ctl_extension *x, struct ctl_extend_pool *p,
			const struct daosctl_error *cause);
void ctl_extend_skip(struct ctl_extend_pool *p, const char *why);
/* Returns false, and fails the pool, if there is no point in further requests. */
bool ctl_extend_begin_step(struct ctl_extension *x, struct ctl_extend_pool *p, const char *verb);

/* ---- extend_targets.c ---- */

/* Asks the hosts for x->releases and the numbers in x->targets. Those of other servers stay unknown. */
int ctl_extend_read_targets(struct ctl_extension *x, struct daosctl_error *e);
/* Whether an engine of the new ranks may have the defect. The leader extends no pool of another release. */
bool ctl_extend_engines_have(const struct ctl_extension *x, enum engine_defect defect);
/* Fails if a rank of `added` has another number than the pool. */
int ctl_extend_check_targets(const struct ctl_extension *x, const struct ctl_extend_pool *p,
			     const struct daosctl_pool *pool, struct daosctl_error *e);

/* ---- extend_hosts.c ---- */

/* Sets p->warning if a rank of `added` would change the layouts. `ranks` are those of the pool's map. */
int ctl_extend_check_hosts(struct ctl_extension *x, struct ctl_extend_pool *p,
			   const struct daosctl_pool *pool, const struct rank_set *ranks,
			   struct daosctl_error *e);

/* ---- extend_scan.c ---- */

/* Asks the hosts for their space, and decides which of the planned pools fit. */
int ctl_extend_check_space(struct ctl_extension *x, struct daosctl_error *e);
