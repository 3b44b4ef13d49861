/* The engines answer the leader together, after rebuild/scan.c and pool/srv_target.c. */
#include "model.h"
#include "pool/rpc.h"

#define WRITE_WAIT_MAX_S 3 /* the leader looks every two seconds */

void ds_pool_tgt_discard_handler(crt_rpc_t *rpc);

int  self;
bool expects_no_rebuild;

static struct rebuild_tgt_pool_tracker job;
static uint32_t                        working; /* the ranks that have not learned of its end */
static uint32_t                        receivers;
static uint32_t                        to_discard; /* targets */
static uint64_t                        written_at;

static bool
works(int rank)
{
	return (working & (1U << rank)) != 0;
}

void
become(int rank)
{
	self                   = rank;
	the_pool.sp_rebuilding = works(rank);
}

static bool
has_job(void)
{
	return works(LEADER);
}

bool
is_rebuilding(void)
{
	return has_job() && job.rt_rebuild_op == RB_OP_REBUILD;
}

bool
is_led(void)
{
	return !d_list_empty(&rebuild_gst.rg_global_tracker_list);
}

static bool
is_reclaiming(void)
{
	return has_job() && !is_rebuilding();
}

bool
is_up_to_date(void)
{
	return job.rt_rebuild_ver == the_pool.sp_map_version;
}

struct rebuild_tgt_pool_tracker *
rpt_lookup(uuid_t uuid, uint32_t operation, unsigned version, unsigned generation)
{
	return works(self) && (operation == UINT32_MAX || operation == job.rt_rebuild_op) ? &job
											  : NULL;
}

int
ds_pool_bcast_create(crt_context_t context, struct ds_pool *of, enum daos_module_id module,
		     crt_opcode_t opcode, uint32_t version, crt_rpc_t **ret, crt_bulk_t bulk,
		     d_rank_list_t *excluded, void *arg)
{
	static struct rebuild_scan_in  in;
	static struct rebuild_scan_out out;
	static crt_rpc_t               rpc = {.cr_input = &in, .cr_output = &out};

	receivers = ranks_in_group();
	for (uint32_t i = 0; i < excluded->rl_nr; i++)
		receivers &= ~(1U << excluded->rl_ranks[i]);
	out.rso_stable_epoch = d_hlc_get();
	*ret                 = &rpc;
	return 0;
}

int
dss_rpc_send(crt_rpc_t *rpc)
{
	const struct rebuild_scan_in *in      = crt_req_get(rpc);
	bool                          failed  = in->rsi_rebuild_op == RB_OP_FAIL_RECLAIM;
	unsigned                      states  = PO_COMP_ST_UPIN | PO_COMP_ST_DRAIN;
	uint32_t                      targets = 0;

	FOR_EACH(rank, receivers)
	targets |= targets_of((int)rank, states | (failed ? PO_COMP_ST_UP : 0));
	if (in->rsi_rebuild_op != RB_OP_REBUILD)
		reclaim(in->rsi_rebuild_ver, targets, failed,
			failed && in->rsi_reclaim_epoch < d_hlc_get());
	else if (!is_rebuilding() || job.rt_rebuild_ver != in->rsi_rebuild_ver)
		begin_copies(in->rsi_rebuild_ver); /* or a new leader takes it over */
	if (in->rsi_rebuild_op == RB_OP_REBUILD && expects_no_rebuild)
		faults |= STARTED;
	job = (struct rebuild_tgt_pool_tracker){.rt_rebuild_ver  = in->rsi_rebuild_ver,
						.rt_rebuild_gen  = in->rsi_rebuild_gen,
						.rt_rebuild_op   = in->rsi_rebuild_op,
						.rt_leader_term  = in->rsi_leader_term,
						.rt_stable_epoch = d_hlc_get()};
	job.rt_global_dtx_wait_cond = (ABT_cond)&job; /* every record of the engine has one */
	working |= receivers;
	return 0;
}

static struct rebuild_global_pool_tracker *
running(void)
{
	return is_led() ? d_list_entry(rebuild_gst.rg_global_tracker_list.next,
				       struct rebuild_global_pool_tracker, rgt_list)
			: NULL;
}

struct rebuild_global_pool_tracker *
rebuild_global_pool_tracker_lookup(const uuid_t uuid, unsigned version, unsigned generation)
{
	if (self != LEADER || running() == NULL)
		return NULL;
	rgt_get(running());
	return running();
}

/* Only the ranks of the present group and the leader hear each other. */
int
rebuild_iv_update(void *channel, struct rebuild_iv *iv, unsigned shortcut, unsigned mode,
		  bool repeats)
{
	struct rebuild_global_pool_tracker *r = running();

	if ((receivers & ranks_in_group() & (1U << iv->riv_rank)) == 0)
		return -DER_GRPVER;
	if (iv->riv_sync && mode == CRT_IV_SYNC_LAZY && iv->riv_global_done)
		working &= ~(receivers & ranks_in_group());
	if (!iv->riv_sync && iv->riv_status != 0 && r != NULL && r->rgt_status.rs_errno == 0 &&
	    r->rgt_rebuild_gen == iv->riv_rebuild_gen &&
	    r->rgt_leader_term == iv->riv_leader_term) {
		r->rgt_status.rs_errno = iv->riv_status;
		r->rgt_abort           = 1;
	}
	return 0;
}

static void
report_of(int rank)
{
	struct rebuild_iv report = {.riv_rank        = rank,
				    .riv_master_rank = LEADER,
				    .riv_ver         = job.rt_rebuild_ver,
				    .riv_rebuild_gen = job.rt_rebuild_gen,
				    .riv_leader_term = job.rt_leader_term};

	uuid_copy(report.riv_pool_uuid, the_pool.sp_uuid);
	become(rank);
	if (works(rank))
		(void)send_report(&report);
}

void
advance_engines(bool lets_rebuild_end)
{
	struct rebuild_global_pool_tracker *r = running();
	bool writes_wait = is_rebuilding() && job.rt_rebuild_ver < the_pool.sp_map_version;

	faults |= run_clients(writes_wait) ? STALE : 0;
	written_at = writes_wait ? written_at : d_hlc_get();
	faults |= d_hlc_get() - written_at > WRITE_WAIT_MAX_S ? BLOCKED : 0;
	report_of(self);
	if (r == NULL && is_reclaiming())
		working &= ~receivers; /* it ends without its leader */
	if (r == NULL || !has_job() || (is_rebuilding() && !lets_rebuild_end))
		return;
	if (is_rebuilding())
		complete_copies();
	for (uint32_t i = 0; i < r->rgt_servers_number; i++)
		r->rgt_servers[i].scan_done = r->rgt_servers[i].pull_done = 1;
}

bool
fail_rebuild(void)
{
	struct rebuild_global_pool_tracker *r = running();

	if (r == NULL || !is_rebuilding() || r->rgt_abort || is_finishing)
		return false;
	r->rgt_status.rs_errno = -DER_NOSPACE;
	r->rgt_abort           = 1;
	return true;
}

void
stop_engines(uint32_t ranks)
{
	working &= ~ranks;
}

void
ds_rebuild_abort(uuid_t uuid, unsigned version, unsigned generation, uint64_t term)
{
	stop_engines(1U << self);
	become(self);
}

int
ds_pool_thread_collective(uuid_t uuid, uint32_t states, int (*function)(void *), void *arg,
			  uint32_t flags)
{
	discard(to_discard);
	return 0;
}

/* The leader does not get the result. */
void
request_discard(int rank, uint32_t targets)
{
	struct pool_target_addr     address = {rank, 0};
	struct pool_tgt_discard_in  in      = {.ptdi_addrs = {1, &address}};
	struct pool_tgt_discard_out out;

	uuid_copy(in.ptdi_uuid, the_pool.sp_uuid);
	to_discard = targets;
	become(rank);
	ds_pool_tgt_discard_handler(&(crt_rpc_t){.cr_input = &in, .cr_output = &out});
	become(LEADER);
}
