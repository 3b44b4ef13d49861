/*
 * StorageFormat of a host (storage.md §8): executes the plan of format_plan.c, and turns each outcome
 * into a row. It begins each engine, erases the NVMe drives of all together, and then finishes each
 * engine. The order that makes a format resumable is described in README.md.
 */
#include <assert.h>
#include <string.h>

#include "common/str.h"
#include "format_plan.h"
#include "format_row.h"
#include "ramdisk.h"
#include "storage/drivers.h"

/* What has happened to one engine. */
struct outcome {
	struct fault  scm;
	struct fault *bdevs; /* one for each of the plan's steps; NULL if those are skipped */
	bool          has_unfit_drive;
};

struct run {
	struct stor_exec        exec;
	struct stor_format_resp resp;
	struct outcome          outcomes[STOR_MAX_ENGINES];
	VEC(struct stor_erasure) erasures;
	struct stor_engine_plan *engine; /* the one that is being finished */
	bool                     failed; /* it has an error row */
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

/* ---- before the drives are erased ---- */

/*
 * The NVMe drives of an engine are checked together, unless the plan has done that. Only if that fails
 * is each checked alone, so that its row has its own result.
 */
static int
check_device(struct run *run, struct stor_engine_plan *p, const struct stor_step *s,
	     struct fault *f)
{
	struct outcome         *o     = &run->outcomes[p->e->idx];
	const struct stor_tier *t     = s->tier;
	struct fault            joint = FAULT_INIT;

	if (t->class == STOR_CLASS_NVME && !p->has_checked_drives) {
		p->has_checked_drives = true;
		o->has_unfit_drive = stor_nvme_check(run->exec.host, p->e, &p->drives, &joint) < 0;
	}
	if (t->class == STOR_CLASS_NVME && !o->has_unfit_drive)
		return 0;
	return stor_bdev_provider(t->class)->check(run->exec.host, t, s->object, f);
}

/* Formats a device. An NVMe drive is only added to those that are erased together. */
static int
begin_device(struct run *run, struct stor_engine_plan *p, const struct stor_step *s,
	     struct fault *f)
{
	struct stor_erasure drive = {.step = s, .result = f};
	int                 r     = check_device(run, p, s, f);

	if (r < 0)
		return r;
	if (s->tier->class != STOR_CLASS_NVME)
		return stor_exec_step(&run->exec, s, f);
	r = stor_begin_step(&run->exec, s, f);
	return r < 0 ? r : vec_push(&run->erasures, drive);
}

static int
begin_engine(struct run *run, struct stor_engine_plan *p)
{
	struct outcome *o        = &run->outcomes[p->e->idx];
	bool            has_work = p->scm.steps.n > 0;

	o->scm = p->refusal;
	if (has_work && !p->is_unformatted)
		stor_ramdisk_report_loss(run->exec.host, p->e, &p->state);
	note_failure(stor_exec_plan(&run->exec, &p->scm, &o->scm), p->e->scm_mount, &o->scm);
	if (run->exec.req->no_hugepages || o->scm.set || !has_work)
		return 0;
	o->bdevs = calloc(MAX(p->bdevs.steps.n, 1), sizeof(*o->bdevs));
	if (o->bdevs == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < p->bdevs.steps.n; i++) {
		const struct stor_step *s = &p->bdevs.steps.v[i];

		if (s->kind == STOR_STEP_BDEV_FORMAT)
			note_failure(begin_device(run, p, s, &o->bdevs[i]), s->object,
				     &o->bdevs[i]);
	}
	return 0;
}

/* ---- afterwards ---- */

/* Adds the row of each device, and writes daos_nvme.conf if none has failed. */
static int
finish_bdevs(struct run *run, struct fault *results)
{
	const struct stor_plan *plan = &run->engine->bdevs;
	int                     r    = 0;

	for (size_t i = 0; r == 0 && i < plan->steps.n; i++) {
		const struct stor_step *s = &plan->steps.v[i];
		struct fault           *f = &results[i];

		if (s->kind == STOR_STEP_BDEV_FORMAT) {
			r = add_bdev_row(run, s->object, f, NULL, s->tier->role_bits);
		} else if (!run->failed) {
			assert(s->kind == STOR_STEP_NVME_CONF && i == plan->steps.n - 1);
			note_failure(stor_exec_step(&run->exec, s, f), s->object, f);
			r = f->set ? add_bdev_row(run, STOR_NIL_NAME, f, NULL, 0) : 0;
		}
	}
	return r;
}

static int
finish_engine(struct run *run, struct stor_engine_plan *p)
{
	struct stor_step seal = {
	    .kind = STOR_STEP_SCM_SEAL, .engine = p->e, .object = p->e->marker};
	struct outcome *o        = &run->outcomes[p->e->idx];
	struct fault   *f        = &o->scm;
	bool            has_work = p->scm.steps.n > 0;
	int             r;

	run->engine      = p;
	run->failed      = false;
	run->exec.drives = &p->drives;
	if (o->bdevs != NULL)
		r = finish_bdevs(run, o->bdevs);
	else if (run->exec.req->no_hugepages)
		r = add_skip_row(run, "use of hugepages disabled in config");
	else if (f->set)
		r = add_skip_row(run, "SCM format failed");
	else
		r = add_skip_row(run, "SCM was not formatted");
	/* After a failure the markers stay: the next format begins anew. */
	if (r == 0 && has_work && !f->set && !run->failed)
		note_failure(stor_exec_step(&run->exec, &seal, f), p->e->marker, f);
	if (r == 0)
		r = add_scm_row(run, f, has_work ? NULL : "SCM is already formatted");
	run->resp.ready[p->e->idx] = r == 0 && !run->failed;
	return r;
}

/* ---- the host ---- */

static int
format_engines(struct run *run, struct stor_format_plan *plan)
{
	const struct stor_host *h = run->exec.host;
	int                     r = 0;

	for (unsigned i = 0; r == 0 && i < h->n_engines; i++)
		r = begin_engine(run, &plan->engines[i]);
	if (r == 0)
		stor_nvme_erase(h, run->erasures.v, run->erasures.n);
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++)
		r = plan->engines[i].is_left_out ? 0 : finish_engine(run, &plan->engines[i]);
	for (unsigned i = 0; i < h->n_engines; i++)
		free(run->outcomes[i].bdevs);
	vec_fini(&run->erasures);
	return r;
}

int
stor_format(const struct stor_host *h, const struct stor_format_req *req,
	    struct stor_format_resp *ret, struct fault *f)
{
	_cleanup_(stor_format_plan_fini) struct stor_format_plan plan = {0};
	struct run run        = {.exec = {.host = h, .req = req}};
	bool       is_changed = false;
	int        r;

	/* The server has not seen a new drive at its start. The plan refuses one that stays unfit. */
	if (req->empties_engine)
		(void)stor_engine_prepare_drives(h, req->engine_idx, &(struct fault)FAULT_INIT);
	r = stor_format_plan(h, req, STOR_PLAN_FORMAT, &plan, f);
	if (r < 0)
		return r;
	r = stor_exec_plan(&run.exec, &plan.metadata, f);
	if (r < 0) {
		fault_wrap(f, "formatting control metadata storage");
		return r;
	}
	r = format_engines(&run, &plan);
	for (unsigned i = 0; i < h->n_engines; i++) {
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
