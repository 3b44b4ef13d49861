/* Reports a probe to the host's state machine, and holds the starts of engines while it runs. */
#include "server/ctl/probe.h"

#include <assert.h>

#include "loop/job.h"
#include "storage/device.h"

int
srv_probe_await(void *arg)
{
	struct srv_probe_op *op = arg;

	return srv_ctl_await(op->s, &op->waiter, SRV_BOOT_PROBE, &op->base);
}

void
srv_probe_cancel_wait(void *arg)
{
	struct srv_probe_op *op = arg;

	srv_startup_cancel_wait(op->s, &op->waiter);
}

static void
probe_job(void *arg)
{
	const struct srv_ctl *s = arg;

	s->probe.job(s->probe.op);
}

static void
probe_job_done(void *arg)
{
	struct srv_ctl *s  = arg;
	struct srv_op  *op = TAKE_PTR(s->probe.op);

	har_harness_release_starts(s->harness);
	srv_startup_send(s, SRV_BOOT_PROBE_DONE);
	srv_op_on_done(op);
}

int
srv_probe_start(struct srv_ctl *s, loop_fn job, struct srv_op *op)
{
	int r;

	/* A shutdown also ends the wait for the drives. */
	if (s->boot.phase == SRV_BOOT_STOPPING)
		return fault_plain(&op->fault, -ESHUTDOWN, SRV_TEXT_STOPPING);
	assert(!s->boot.has_probe);
	s->probe.job = job;
	s->probe.op  = op;
	r            = loop_job_submit(s->loop, probe_job, probe_job_done, s);
	if (r < 0)
		return r;
	har_harness_hold_starts(s->harness);
	srv_startup_send(s, SRV_BOOT_PROBE_BEGINS);
	return SRV_STEP_WAIT;
}

void
srv_probe_find_owners(const struct srv_ctl *s, bool owners[STOR_MAX_ENGINES])
{
	for (size_t k = 0; k < har_harness_count(s->harness); k++) {
		enum har_state state = har_instance_state(har_harness_get(s->harness, k));

		owners[k] = srv_boot_engine_owns_drives(state);
	}
}

bool
srv_probe_has_idle_drives(const struct srv_ctl *s)
{
	bool owners[STOR_MAX_ENGINES] = {false};

	srv_probe_find_owners(s, owners);
	for (unsigned k = 0; k < har_harness_count(s->harness); k++)
		if (!owners[k] && stor_uses_nvme(s->storage, k))
			return true;
	return false;
}
