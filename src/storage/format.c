/*
 * StorageFormat of a host (storage.md §8): executes the plan of format_plan.c engine by engine, and
 * turns each outcome into a row. The order that makes a format resumable is described in README.md.
 */
#include <assert.h>
#include <string.h>

#include "common/str.h"
#include "format_plan.h"
#include "format_row.h"
#include "ramdisk.h"

struct run {
	struct stor_exec               exec;
	struct stor_format_resp        resp;
	struct stor_engine_plan       *engine; /* the current one */
	bool                           failed; /* it has an error row */
	bool                     has_unfit_drive;
};

/* ---- rows ---- */

static int
add_scm_row(struct run *run, const struct fault *f, const char *info)
{
	const struct stor_engine *e = run->engine->e;
	struct stor_format_row    row;
	int r = stor_format_row_make(e, e->scm_mount, STOR_STATUS_ERR_SCM, f, info, 0, &row);

	run->failed = run->failed || f->set;
	return r < 0 ? r : vec_push(&run->resp.scm, row);
}

static int
add_bdev_row(struct run *run, const char *name, const struct fault *f, const char *info,
	     uint32_t role_bits)
{
	struct stor_format_row row;
	int r = stor_format_row_make(run->engine->e, name, STOR_STATUS_ERR_NVME, f, info, role_bits,
				     &row);

	run->failed = run->failed || (f != NULL && f->set);
	return r < 0 ? r : vec_push(&run->resp.bdev, row);
}

static int
add_skip_row(struct run *run, const char *why)
{
	_cleanup_(freep) char *info =
	    str_format("NVMe format skipped on instance %u, %s", run->engine->e->idx, why);

	return info ? add_bdev_row(run, STOR_NIL_NAME, NULL, info, 0) : -ENOMEM;
}

/* Makes sure that a failure has a text. */
static void
note_failure(int r, const char *object, struct fault *f)
{
	if (r < 0 && !f->set)
		(void)fault_plain(f, r, "format of %s failed: %s", object, strerror(-r));
}

/* ---- block devices ---- */

/*
 * The NVMe drives of an engine are checked together, unless the plan has done that. Only if that fails
 * is each checked alone, so that its row has its own result.
 */
static int
check_device(struct run *run, const struct stor_tier *t, const char *device, struct fault *f)
{
	struct stor_engine_plan *p     = run->engine;
	struct fault             joint = FAULT_INIT;

	if (t->class == STOR_CLASS_NVME && !p->has_checked_drives) {
		p->has_checked_drives = true;
		run->has_unfit_drive  = stor_nvme_check(run->exec.host, p->e, &p->drives, &joint) < 0;
	}
	if (t->class == STOR_CLASS_NVME && !run->has_unfit_drive)
		return 0;
	return stor_bdev_provider(t->class)->check(run->exec.host, t, device, f);
}

/* steps: one for each of the first n devices of a tier. */
static int
format_tier(struct run *run, const struct stor_step *steps, size_t n)
{
	const struct stor_bdev_provider *p       = stor_bdev_provider(steps->tier->class);
	_cleanup_(freep) struct fault   *results = calloc(n, sizeof(*results));
	struct stor_tier                 t       = *steps->tier;
	struct fault                     f       = FAULT_INIT;
	int                              r;

	if (results == NULL)
		return -ENOMEM;
	t.n_devices = n; /* a drive that was added meanwhile has no proof */
	for (size_t i = 0; i < n; i++) {
		assert(steps[i].object == t.devices[i]);
		r = check_device(run, &t, t.devices[i], &results[i]);
		if (r == 0)
			r = (p->format_tier ? stor_begin_step : stor_exec_step)(&run->exec, &steps[i],
										&results[i]);
		note_failure(r, t.devices[i], &results[i]);
	}
	r = p->format_tier ? p->format_tier(run->exec.host, &t, results, &f) : 0;
	note_failure(r, "the drives", &f);
	r = 0;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = add_bdev_row(run, t.devices[i], results[i].set ? &results[i] : &f, NULL,
				 t.role_bits);
	return r;
}

static int
format_bdevs(struct run *run)
{
	const struct stor_step *steps = run->engine->bdevs.steps.v;
	size_t                  n     = run->engine->bdevs.steps.n;
	size_t                  first = 0;
	struct fault            f     = FAULT_INIT;
	int                     r     = 0;

	for (size_t i = 1; r == 0 && i < n; i++)
		if (steps[i].tier != steps[first].tier) {
			r     = format_tier(run, &steps[first], i - first);
			first = i;
		}
	if (r < 0 || n == 0 || run->failed)
		return r;
	assert(steps[first].kind == STOR_STEP_NVME_CONF);
	note_failure(stor_exec_step(&run->exec, &steps[first], &f), steps[first].object, &f);
	return f.set ? add_bdev_row(run, STOR_NIL_NAME, &f, NULL, 0) : 0;
}

/* ---- engines ---- */

static int
format_engine(struct run *run, struct stor_engine_plan *p)
{
	struct stor_step seal = {.kind = STOR_STEP_SCM_SEAL, .engine = p->e, .object = p->e->marker};
	struct fault f        = p->refusal;
	bool         has_work = p->scm.steps.n > 0;
	int          r;

	run->engine      = p;
	run->failed      = false;
	run->has_unfit_drive = false;
	run->exec.drives = &p->drives;
	if (has_work && !p->is_unformatted)
		stor_ramdisk_report_loss(run->exec.host, p->e, &p->state);
	note_failure(stor_exec_plan(&run->exec, &p->scm, &f), p->e->scm_mount, &f);
	if (run->exec.req->no_hugepages)
		r = add_skip_row(run, "use of hugepages disabled in config");
	else if (f.set)
		r = add_skip_row(run, "SCM format failed");
	else if (!has_work)
		r = add_skip_row(run, "SCM was not formatted");
	else
		r = format_bdevs(run);
	/* After a failure the markers stay: the next format begins anew. */
	if (r == 0 && has_work && !f.set && !run->failed)
		note_failure(stor_exec_step(&run->exec, &seal, &f), p->e->marker, &f);
	if (r == 0)
		r = add_scm_row(run, &f, has_work ? NULL : "SCM is already formatted");
	run->resp.ready[p->e->idx] = r == 0 && !run->failed;
	return r;
}

int
stor_format(const struct stor_host *h, const struct stor_format_req *req,
	    struct stor_format_resp *ret, struct fault *f)
{
	_cleanup_(stor_format_plan_fini) struct stor_format_plan plan = {0};
	struct run run = {.exec = {.host = h, .req = req}};
	bool       is_changed = false;
	int        r   = stor_format_plan(h, req, STOR_PLAN_FORMAT, &plan, f);

	if (r < 0)
		return r;
	r = stor_exec_plan(&run.exec, &plan.metadata, f);
	if (r < 0) {
		fault_wrap(f, "formatting control metadata storage");
		return r;
	}
	run.resp.metadata_formatted = plan.metadata.steps.n > 0;
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++) {
		r          = format_engine(&run, &plan.engines[i]);
		is_changed = is_changed || plan.engines[i].scm.steps.n > 0;
		if (!run.resp.refusal.set)
			run.resp.refusal = plan.engines[i].refusal;
	}
	if (is_changed)
		run.resp.refusal = (struct fault)FAULT_INIT;
	if (r < 0) {
		stor_format_resp_fini(&run.resp);
		return r;
	}
	*ret = run.resp;
	return 0;
}
