/*
 * HealthSvc.HostStatus with the free space of this host's ranks: one look at each SCM mount, and one
 * question to the engine for each drive. A rank is left out unless all of its figures are known.
 */
#include "harness/embedded.h"
#include "health/health.pb-c.h"
#include "loop/job.h"
#include "server/ctl/ctl_private.h"
#include "server/ctl/smd.h"
#include "server/engines/drives.h"
#include "server/host/failures.h"

#define ENGINE_MS              1000 /* for each of two questions; the leader waits for 3 s */
#define DRIVES_MAX             64
#define PAGE_BYTES             (4 * KIB)
#define EMBEDDED_SERVICE_BYTES MIB

struct engine_space {
	bool                  is_known;
	bool                  is_embedded;
	struct stor_scm_space scm;
	Health__RankSpace     row;
	Health__DriveSpace    drives[DRIVES_MAX], *drive_list[DRIVES_MAX];
};

struct space_op {
	struct srv_op       op;
	struct srv_ctl     *s;
	struct srv_smd     *smd;
	struct engine_space engines[HAR_INSTANCES_MAX];
};

static bool
is_ready(const struct srv_ctl *s, unsigned idx)
{
	return har_instance_state(har_harness_get(s->harness, idx)) == HAR_STATE_READY;
}

static void
space_read_scm_job(void *arg)
{
	struct space_op *x = arg;

	for (unsigned i = 0; i < HAR_INSTANCES_MAX; i++) {
		struct engine_space *e = &x->engines[i];

		e->is_known = e->is_known && stor_scm_space(x->s->storage, i, &e->scm) == 0;
	}
}

/* A file system that hangs would keep a thread for each request. */
static int
space_read_scm(void *arg)
{
	struct space_op *x = arg;

	if (!str_empty(srv_failure_text(SRV_FAILURE_DISK)))
		return SRV_STEP_NEXT;
	for (unsigned i = 0; i < har_harness_count(x->s->harness); i++) {
		struct engine_space *e = &x->engines[i];

		e->is_known = is_ready(x->s, i);
		e->is_embedded =
		    e->is_known && har_embedded_owns_storage(har_harness_get(x->s->harness, i));
	}
	return srv_op_wait(loop_job_submit(x->s->loop, space_read_scm_job, srv_op_on_done, x));
}

static int
space_ask_engines(void *arg)
{
	struct space_op   *x   = arg;
	struct srv_smd_req req = {
	    .devices = true, .routine = true, .health = true, .deadline_ms = ENGINE_MS};

	for (unsigned i = 0; i < har_harness_count(x->s->harness); i++) {
		x->engines[i].is_known &= is_ready(x->s, i);
		req.engines[i] = x->engines[i].is_known && stor_has_bdevs(x->s->storage, i);
	}
	return srv_op_wait(srv_smd_start(x->s, &req, srv_op_on_done, x, &x->smd));
}

/* The embedded engine keeps only data on its drives, whatever their roles are. */
static void
add_drive(struct engine_space *e, const Ctl__SmdDevice *device)
{
	const Ctl__BioHealthResp *health = device->ctrlr->health_stats;
	Health__DriveSpace       *drive  = &e->drives[e->row.n_drives];

	if (device->n_tgt_ids == 0)
		return;
	if (device->ctrlr->dev_state != CTL__NVME_DEV_STATE__NORMAL || health == NULL) {
		e->row.has_faulty_drive = true;
		return;
	}
	health__drive_space__init(drive);
	drive->has_data     = device->role_bits == 0 || (device->role_bits & STOR_ROLE_DATA) != 0;
	drive->has_meta     = !e->is_embedded && (device->role_bits & STOR_ROLE_META) != 0;
	drive->has_wal      = !e->is_embedded && (device->role_bits & STOR_ROLE_WAL) != 0;
	drive->has_services = srv_drive_is_system(device);
	drive->targets      = srv_smd_count_targets(device);
	drive->free_bytes   = health->avail_bytes;
	if (drive->has_meta)
		e->row.scm_unit_bytes = STOR_MEMORY_PAGE_BYTES;
	/* The smallest never overstates what a pool needs. */
	e->row.cluster_bytes = MIN(e->row.cluster_bytes ?: UINT64_MAX, health->cluster_size);
	e->drive_list[e->row.n_drives++] = drive;
}

static bool
describe_rank(struct space_op *x, unsigned idx)
{
	const struct srv_smd_engine *answer = srv_smd_engine(x->smd, idx);
	struct engine_space         *e      = &x->engines[idx];

	if (!e->is_known || answer->f.set ||
	    (answer->asked && answer->devices->n_devices > DRIVES_MAX))
		return false;
	health__rank_space__init(&e->row);
	e->row.rank            = har_instance_rank(har_harness_get(x->s->harness, idx));
	e->row.targets         = (uint32_t)x->s->cfg->engines[idx].targets;
	e->row.scm_total_bytes = e->scm.total_bytes;
	e->row.scm_free_bytes  = e->scm.free_bytes + (e->is_embedded ? 0 : e->scm.root_bytes);
	e->row.scm_is_shared   = e->scm.is_shared;
	e->row.scm_unit_bytes  = PAGE_BYTES;
	e->row.service_bytes   = e->is_embedded ? EMBEDDED_SERVICE_BYTES : e->scm.service_bytes;
	e->row.drives          = e->drive_list;
	for (size_t i = 0; answer->asked && i < answer->devices->n_devices; i++)
		add_drive(e, answer->devices->devices[i]);
	return true;
}

static void
reply_with_space(const Health__HostStatusResp *status, void *arg)
{
	struct space_op       *x    = arg;
	Health__HostStatusResp resp = *status;
	Health__RankSpace     *rows[HAR_INSTANCES_MAX];

	resp.space = rows;
	for (unsigned i = 0; i < har_harness_count(x->s->harness); i++)
		if (describe_rank(x, i))
			rows[resp.n_space++] = &x->engines[i].row;
	(void)srv_op_reply(&x->op, &resp.base); /* it cannot fail */
}

static int
space_reply(void *arg)
{
	struct space_op *x = arg;

	srv_ctl_describe_host(x->s, reply_with_space, x);
	return SRV_STEP_NEXT;
}

static const struct srv_step space_steps[] = {
    {"read the SCM mounts", SRV_NEEDS_SERVER, .start = space_read_scm},
    {"ask the engines", SRV_NEEDS_SERVER | SRV_NEEDS_CALLER, .start = space_ask_engines},
    {"reply", SRV_NEEDS_SERVER, .start = space_reply},
};

static void
space_fini(void *arg)
{
	struct space_op *x = arg;

	(void)srv_smd_free(x->smd);
}

static const struct srv_op_type space_type = {
    .name    = "host status with space",
    .size    = sizeof(struct space_op),
    .steps   = space_steps,
    .n_steps = ARRAY_SIZE(space_steps),
    .fini    = space_fini,
};

void
srv_host_status_with_space(struct srv_ctl *s, struct rpc_call *call)
{
	struct space_op *x = srv_op_for_call(s->runner, &space_type, call);

	if (x == NULL)
		return;
	x->s = s;
	srv_op_start(&x->op);
}
