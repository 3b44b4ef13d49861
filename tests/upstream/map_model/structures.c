/* What the corrections assume of the engine's structures and numbers, against upstream's headers. */
#include <daos_srv/pool.h>
#include <daos_srv/rebuild.h>

#include "corrections/pool_map_private.h"
#include "pool/rpc.h"
#include "rebuild/rpc.h"
/* It needs the one above. */
#include "rebuild/rebuild_internal.h"

#define SAME(ours, theirs) _Static_assert((long)(ours) == (long)(theirs), #theirs)
#define FIELD(ours, field, theirs, their_field)                                                    \
	SAME(offsetof(struct ours, field), offsetof(struct theirs, their_field))

SAME(EXCLUDE, MAP_EXCLUDE);
SAME(REINTEGRATE, MAP_REINT);
SAME(EXTEND, MAP_EXTEND);
SAME(FINISH, MAP_FINISH_REBUILD);
SAME(REVERT, MAP_REVERT_REBUILD);
SAME(NEW, PO_COMP_ST_NEW);
SAME(UP, PO_COMP_ST_UP);
SAME(DOWN, PO_COMP_ST_DOWN);
SAME(OUT, PO_COMP_ST_DOWNOUT);
SAME(DRAINING, PO_COMP_ST_DRAIN);
SAME(REBUILD, RB_OP_REBUILD);
SAME(RECLAIM, RB_OP_RECLAIM);
SAME(FAIL_RECLAIM, RB_OP_FAIL_RECLAIM);
SAME(UPGRADE, RB_OP_UPGRADE);
SAME(NO_OPERATION, RB_OP_NONE);
SAME(COMPLETED, DRS_COMPLETED);
SAME(REINT_MODE, DAOS_PROP_PO_REINT_MODE);
SAME(0, DAOS_REINT_MODE_DATA_SYNC);
SAME(sizeof(struct component), sizeof(struct pool_target));
SAME(sizeof(struct domain), sizeof(struct pool_domain));
SAME(sizeof(struct job), sizeof(struct rebuild_tgt_pool_tracker));
SAME(sizeof(struct report), sizeof(struct rebuild_iv));
_Static_assert(sizeof(struct status) >= sizeof(struct daos_rebuild_status), "a query fills it");

FIELD(component, state, pool_component, co_status);
FIELD(component, index, pool_component, co_index);
FIELD(component, padding, pool_component, co_padding);
FIELD(component, id, pool_component, co_id);
FIELD(component, rank, pool_component, co_rank);
FIELD(component, failure, pool_component, co_fseq);
FIELD(component, changed, pool_component, co_in_ver);
FIELD(component, flags, pool_component, co_flags);
FIELD(component, n_children, pool_component, co_nr);

FIELD(domain, n_targets, pool_domain, do_target_nr);
FIELD(domain, children, pool_domain, do_children);
FIELD(domain, targets, pool_domain, do_targets);

FIELD(stored_map, count, pool_buf, pb_nr);
FIELD(stored_map, components, pool_buf, pb_comps);

FIELD(pool, uuid, ds_pool, sp_uuid);
FIELD(pool, map, ds_pool, sp_map);

FIELD(task, uuid, rebuild_task, dst_pool_uuid);
FIELD(task, targets, rebuild_task, dst_tgts);
FIELD(task, operation, rebuild_task, dst_rebuild_op);
FIELD(task, reclaim_epoch, rebuild_task, dst_reclaim_eph);
FIELD(task, version, rebuild_task, dst_map_ver);
FIELD(task, next_version, rebuild_task, dst_retry_map_ver);
FIELD(task, next_operation, rebuild_task, dst_retry_rebuild_op);

FIELD(report, term, rebuild_iv, riv_leader_term);
FIELD(report, rank, rebuild_iv, riv_rank);
FIELD(report, leader, rebuild_iv, riv_master_rank);
FIELD(report, version, rebuild_iv, riv_ver);
FIELD(report, generation, rebuild_iv, riv_rebuild_gen);
FIELD(report, error, rebuild_iv, riv_status);

FIELD(job, pool, rebuild_tgt_pool_tracker, rt_pool);
FIELD(job, term, rebuild_tgt_pool_tracker, rt_leader_term);
FIELD(job, settled, rebuild_tgt_pool_tracker, rt_global_dtx_resync_version);
FIELD(job, condition, rebuild_tgt_pool_tracker, rt_global_dtx_wait_cond);
FIELD(job, layout, rebuild_tgt_pool_tracker, rt_new_layout_ver);

FIELD(status, version, rebuild_global_pool_tracker, rgt_status.rs_version);
FIELD(status, error, rebuild_global_pool_tracker, rgt_status.rs_errno);
FIELD(status, state, rebuild_global_pool_tracker, rgt_status.rs_state);

/* The compiler gives no offsets of bit fields. */
__attribute__((constructor)) static void
check_flags(void)
{
	static union {
		struct rebuild_tgt_pool_tracker theirs;
		struct job                      ours;
	} job = {{.rt_global_done = 1}}, scanned_job = {{.rt_scan_done = 1}};
	static union {
		struct rebuild_iv theirs;
		struct report     ours;
	} report = {{.riv_global_done = 1, .riv_sync = 1}}, scanned = {{.riv_scan_done = 1}};

	D_ASSERT(job.ours.flags == JOB_HAS_ENDED && report.ours.flags == HAS_ENDED);
	D_ASSERT(scanned_job.ours.flags == JOB_HAS_SCANNED && scanned.ours.flags == HAS_SCANNED);
}
