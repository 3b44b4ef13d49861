/*
 * StorageFormat of a host (storage.md §8): look at every engine, refuse what cannot be done as a
 * whole, then plan and execute engine by engine, and turn each outcome into a row. The rules of
 * what to do are in the plans of the SCM and bdev providers; the order that makes a format
 * resumable is described in README.md.
 */
#include <stdio.h>
#include <string.h>

#include "common/advice.h"
#include "common/fs.h"
#include "common/str.h"
#include "format_row.h"
#include "leftovers.h"
#include "ownership.h"
#include "predict.h"
#include "ramdisk.h"
#include "storage_private.h"

struct job {
	const struct stor_engine *e;
	struct stor_scm_state     state;
	struct fault              look_fault; /* set: the SCM could not be examined */
	struct fault              refusal;    /* set: see ownership.h */
	bool                      needs;
	bool                      purge;   /* no superblock, and the old data is to be removed */
	bool                      at_risk; /* no superblock, and no consent to remove the data */
	bool                      scm_failed;
	bool                      skipped;    /* SCM stays as it is and its bdevs too */
	bool                      fresh_tree; /* a format was begun here, to be sealed at its end */
	bool                      failed;     /* an error row was added */
};

struct run {
	struct stor_exec        exec;
	struct stor_format_resp resp;
};

/* ---- rows ---- */

static int
add_scm_row(struct run *run, struct job *j, const struct fault *f, const char *info)
{
	struct stor_format_row row;
	int r = stor_format_row_make(j->e, j->e->scm_mount, STOR_STATUS_ERR_SCM, f, info, 0, &row);

	j->failed = j->failed || (f != NULL && f->set);
	if (r == 0)
		r = vec_push(&run->resp.scm, row);
	return r;
}

static int
add_bdev_row(struct run *run, struct job *j, const char *name, const struct fault *f,
	     const char *info, uint32_t role_bits)
{
	struct stor_format_row row;
	int r = stor_format_row_make(j->e, name, STOR_STATUS_ERR_NVME, f, info, role_bits, &row);

	j->failed = j->failed || (f != NULL && f->set);
	if (r == 0)
		r = vec_push(&run->resp.bdev, row);
	return r;
}

static int
add_skip_row(struct run *run, struct job *j, const char *why)
{
	_cleanup_(freep) char *info =
	    str_format("NVMe format skipped on instance %u, %s", j->e->idx, why);

	return info ? add_bdev_row(run, j, STOR_NIL_NAME, NULL, info, 0) : -ENOMEM;
}

/* ---- control metadata ---- */

static int
format_metadata(const struct stor_exec *x, bool *ret_done, struct fault *f)
{
	struct stor_plan p = {0};
	char             why[256];
	bool             needs;
	int              r = stor_meta_needs_format(x->host, &needs, why, sizeof(why), f);

	if (r < 0 || x->host->meta_path == NULL)
		return r;
	if (!needs && !x->req->reformat)
		return 0;
	r = stor_meta_plan(x->host, &p, f);
	if (r == 0)
		r = stor_exec_plan(x, &p, f);
	stor_plan_fini(&p);
	*ret_done = r == 0;
	return r;
}

/* ---- looking ---- */

/* Decides what happens to the data of an engine without a superblock. */
static int
look_for_leftovers(const struct stor_host *h, const struct stor_format_req *req, struct job *j)
{
	enum stor_leftovers left;
	int                 r;

	if (req->reformat || j->state.foreign || req->running[j->e->idx] ||
	    (h->meta_path == NULL && stor_scm_needs_format(&j->state)))
		return 0;
	r = stor_leftovers_find(h, j->e, &left, &j->look_fault);
	if (r < 0)
		return r;
	/*
	 * With control metadata, deleting the superblock and formatting with --replace is upstream's
	 * procedure for a failed system SSD. The engine's other files show that the disk is mounted,
	 * and the server has asked the leader. Elsewhere --replace is no consent.
	 */
	if (left == STOR_LEFTOVERS_AT_RISK && req->replace && h->meta_path != NULL)
		left = STOR_LEFTOVERS_ERASED;
	j->at_risk = left == STOR_LEFTOVERS_AT_RISK;
	j->purge   = left == STOR_LEFTOVERS_ERASED;
	return 0;
}

/* Whether the engine's SCM gets a plan or a refusal, instead of staying as it is. */
static bool
has_work(const struct stor_format_req *req, const struct job *j)
{
	return j->needs || req->reformat || j->purge || j->at_risk || j->refusal.set;
}

/*
 * Whether an engine whose SCM stays as it is still gets its bdevs done. A ramdisk that is mounted and
 * empty comes from a format that was stopped early, or from an engine start with control metadata.
 */
static bool
has_bdev_work(const struct stor_format_req *req, const struct job *j, bool new_metadata)
{
	return !req->running[j->e->idx] &&
	       (new_metadata ||
		(j->e->scm_class == STOR_CLASS_RAM && j->state.mounted && j->state.empty));
}

/* Beside a superblock, daos_nvme.conf is the record of the devices that hold the engine's data. */
static bool
keeps_conf(const struct stor_engine *e, bool has_superblock)
{
	return has_superblock && fs_exists(e->nvme_conf);
}

static void
look(const struct stor_host *h, const struct stor_format_req *req, bool inside, struct job *jobs)
{
	for (unsigned i = 0; i < h->n_engines; i++) {
		struct job                     *j = &jobs[i];
		const struct stor_scm_provider *p = stor_scm_provider(h->engines[i].scm_class);
		int                             r;

		*j = (struct job){.e = &h->engines[i]};
		r  = (inside ? stor_scm_look_inside : p->look)(h, j->e, &j->state, &j->look_fault);
		if (r == 0)
			r = look_for_leftovers(h, req, j);
		if (r < 0 && !j->look_fault.set)
			(void)fault_plain(&j->look_fault, r, "cannot examine SCM at %s: %s",
					  j->e->scm_mount,
					  strerror(-r)); /* r is kept in the text */
		j->needs = r < 0 || stor_scm_needs_format(&j->state);
	}
	/* Only now is the SCM of all engines mounted. */
	for (unsigned i = 0; !req->reformat && i < h->n_engines; i++)
		if (!jobs[i].look_fault.set && !jobs[i].state.foreign && !req->running[i])
			(void)stor_ownership_check(h, jobs[i].e, &jobs[i].state,
						   &jobs[i].refusal); /* plan_scm() reports it */
}

/* What a format without force refuses for the whole host. */
static int
check_host(const struct stor_host *h, struct fault *f)
{
	return stor_refuse_absent(h, f) ?: stor_ownership_check_metadata(h, f);
}

static int
check_request(const struct stor_host *h, const struct stor_format_req *req, const struct job *jobs,
	      struct fault *f)
{
	uint64_t      ram_bytes = 0;
	unsigned      n_need    = 0;
	unsigned      n_blank   = 0; /* engines that can take over a rank */
	struct hw_mem mem;
	int           r;

	for (unsigned i = 0; i < h->n_engines; i++) {
		n_need += jobs[i].needs;
		/* With control metadata, a stopped engine may lack its ramdisk. */
		n_blank += (jobs[i].needs && h->meta_path == NULL) ||
			   (!req->running[i] && stor_lacks_rank(h, jobs[i].e));
		if (jobs[i].e->scm_class == STOR_CLASS_RAM)
			ram_bytes += jobs[i].e->scm_size_bytes;
	}
	if (req->replace && n_blank == 0) {
		r = fault_plain(
		    f, -EINVAL,
		    "format replace option only valid if at least one engine requires format "
		    "but no engines need format");
		fault_resolve(
		    f, "check the host: each of its engines has a superblock; only if the data of one is "
"not needed, " ADVICE_FOLLOW_DISCARD);
		return r;
	}
	if (n_need < h->n_engines || ram_bytes == 0)
		return 0;
	r = hw_mem_read_totals(h->hw, &mem, f);
	if (r < 0)
		return r;
	r = stor_check_ram_available(ram_bytes, mem.mem_available_kb * KIB, f);
	hw_mem_fini(&mem);
	return r;
}

/* ---- SCM ---- */

/* Whether every bdev could be formatted; the first refusal is reported in f. */
static int
check_bdevs(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	for (size_t t = 0; t < e->n_bdevs; t++) {
		const struct stor_tier *tier = &e->bdevs[t];

		for (size_t i = 0; i < tier->n_devices; i++) {
			int r =
			    stor_bdev_provider(tier->class)->check(h, tier, tier->devices[i], f);

			if (r < 0)
				return r;
		}
	}
	return 0;
}

/* Control metadata holds the superblocks of all engines, so all are checked before it is removed. */
static int
check_before_metadata(const struct stor_host *h, const struct stor_format_req *req, struct fault *f)
{
	struct job jobs[STOR_MAX_ENGINES];
	char       why[256];
	bool       blank;
	int        r;

	if (h->meta_path == NULL ||
	    (stor_meta_needs_format(h, &blank, why, sizeof(why), NULL) == 0 && blank))
		return 0;
	look(h, req, false, jobs);
	r = check_request(h, req, jobs, f);
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++) {
		const struct job *j = &jobs[i];

		if (req->running[i])
			r = fault_plain(f, -EBUSY,
					"instance %u: can't format storage of running instance", i);
		else if (j->look_fault.set || j->state.foreign)
			r = fault_plain(f, -EBUSY, "cannot use %s for engine %u: %s", j->e->scm_mount,
					i, j->look_fault.set ? j->look_fault.description : j->state.what);
		else if (!req->no_hugepages)
			r = check_bdevs(h, j->e, f);
	}
	if (r < 0)
		fault_wrap(f, "nothing was changed");
	return r;
}

/* The plan for an engine's SCM, or the reason why there is none. */
static int
plan_scm(const struct stor_host *h, const struct stor_format_req *req, const struct job *j,
	 struct stor_plan *p, struct fault *f)
{
	int r;

	if (j->look_fault.set) {
		*f = j->look_fault;
		return -EINVAL;
	}
	if (req->running[j->e->idx])
		return fault_plain(
		    f, -EBUSY, "instance %u: can't format storage of running instance", j->e->idx);
	if (j->refusal.set) {
		*f = j->refusal;
		return -ENOTEMPTY;
	}
	if (j->at_risk)
		return fault_plain(f, -ENOTEMPTY,
				   "engine %u may still hold pool data, but %s is missing: restore that "
				   "file to keep the data. To discard the data, create the empty file "
				   "%s.erased and format again (--replace keeps the rank)",
				   j->e->idx, j->e->superblock, j->e->superblock);
	/* data is about to be destroyed: be sure first */
	if ((!j->needs || j->purge) && !req->no_hugepages) {
		r = check_bdevs(h, j->e, f);
		if (r < 0) {
			fault_wrap(f, "nothing was changed");
			return r;
		}
	}
	r = 0;
	if (j->needs || req->reformat)
		r = stor_scm_provider(j->e->scm_class)->plan(h, j->e, &j->state, req->reformat, p, f);
	if (r == 0 && j->purge)
		r = stor_plan_add(p, STOR_STEP_SCM_PURGE, j->e, NULL, j->e->scm_mount);
	return r;
}

static int
format_scm(struct run *run, struct job *j)
{
	const struct stor_format_req *req = run->exec.req;
	struct stor_plan              p   = {0};
	struct fault                  f   = FAULT_INIT;
	int                           r   = plan_scm(run->exec.host, req, j, &p, &f);

	if (r == 0 && !j->purge)
		stor_ramdisk_report_loss(run->exec.host, j->e, &j->state);
	if (r == 0)
		r = stor_exec_plan(&run->exec, &p, &f);
	stor_plan_fini(&p);
	if (r < 0) {
		if (!f.set)
			(void)fault_plain(&f, r, "format of %s failed: %s", j->e->scm_mount,
					  strerror(-r));
		j->scm_failed = true;
		return add_scm_row(run, j, &f, NULL);
	}
	j->fresh_tree = true;
	return 0; /* the row comes when the format is sealed */
}

/* ---- block devices ---- */

/* The callback for a device of a tier that is formatted as a whole. */
static int
announce(const struct run *run, const char *device, struct fault *f)
{
	const struct stor_format_req *req  = run->exec.req;
	const char                   *name = stor_step_name(STOR_STEP_BDEV_FORMAT);
	int r = req->on_step ? req->on_step(name, device, req->on_step_arg) : 0;

	return r < 0 ? fault_plain(f, r, "stopped before %s of %s: %s", name, device, strerror(-r))
		     : 0;
}

static void
format_devices(struct run *run, struct job *j, const struct stor_tier *t, struct fault *results,
	       size_t n)
{
	const struct stor_bdev_provider *p = stor_bdev_provider(t->class);
	struct fault                     f = FAULT_INIT;
	int                              r;

	for (size_t i = 0; i < n; i++) {
		struct stor_step s = {.kind   = STOR_STEP_BDEV_FORMAT,
				      .engine = j->e,
				      .tier   = t,
				      .object = t->devices[i]};

		r = p->check(run->exec.host, t, t->devices[i], &results[i]);
		if (r == 0)
			r = p->format_tier ? announce(run, t->devices[i], &results[i])
					   : stor_exec_step(&run->exec, &s, &results[i]);
		if (r < 0 && !results[i].set)
			(void)fault_set(&results[i], FAULT_BDEV_FORMAT_FAILURE,
					"format of %s failed: %s", t->devices[i],
					strerror(-r)); /* reported in the row */
	}
	r = p->format_tier ? p->format_tier(run->exec.host, t, results, &f) : 0;
	for (size_t i = 0; r < 0 && i < n; i++) {
		if (!f.set)
			(void)fault_plain(&f, r, "%s", strerror(-r)); /* reported in the rows */
		if (!results[i].set)
			results[i] = f;
	}
}

static int
format_tier(struct run *run, struct job *j, const struct stor_tier *t)
{
	size_t                         n       = t->n_devices;
	_cleanup_(freep) struct fault *results = calloc(MAX(n, 1), sizeof(*results));
	int                            r       = results ? 0 : -ENOMEM;

	if (r == 0)
		format_devices(run, j, t, results, n);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = add_bdev_row(run, j, t->devices[i], &results[i], NULL, t->role_bits);
	return r;
}

static int
write_conf(struct run *run, struct job *j)
{
	struct stor_step s = {
	    .kind = STOR_STEP_NVME_CONF, .engine = j->e, .object = j->e->nvme_conf};
	struct fault f = FAULT_INIT;
	int          r = stor_exec_step(&run->exec, &s, &f);

	if (r == 0)
		return 0;
	if (!f.set)
		(void)fault_plain(&f, r, "cannot write %s: %s", j->e->nvme_conf, strerror(-r));
	return add_bdev_row(run, j, STOR_NIL_NAME, &f, NULL, 0);
}

static int
format_bdevs(struct run *run, struct job *j)
{
	const struct stor_engine *e = j->e;
	struct fault              f = FAULT_INIT;
	bool                      superblock;
	int                       r;

	if (run->exec.req->no_hugepages)
		return add_skip_row(run, j, "use of hugepages disabled in config");
	if (j->scm_failed)
		return add_skip_row(run, j, "SCM format failed");
	if (j->skipped)
		return add_skip_row(run, j, "SCM was not formatted");
	if (e->n_bdevs == 0)
		return 0;
	r = stor_superblock_exists(run->exec.host, e, &superblock, &f);
	if (r < 0)
		return add_bdev_row(run, j, STOR_NIL_NAME, &f, NULL, 0);
	for (size_t t = 0; r == 0 && !superblock && t < e->n_bdevs; t++)
		r = format_tier(run, j, &e->bdevs[t]);
	if (r == 0 && !j->failed && !keeps_conf(e, superblock))
		r = write_conf(run, j);
	return r;
}

/* The last step of an engine's format, and its SCM row. */
static int
seal(struct run *run, struct job *j)
{
	struct stor_step s = {.kind = STOR_STEP_SCM_SEAL, .engine = j->e, .object = j->e->marker};
	struct fault     f = FAULT_INIT;
	int              r;

	if (!j->fresh_tree)
		return 0;
	if (!j->failed) { /* else the marker stays: the next format begins anew */
		r = stor_exec_step(&run->exec, &s, &f);
		if (r < 0 && !f.set)
			(void)fault_plain(&f, r, "cannot write %s: %s", j->e->marker, strerror(-r));
	}
	return add_scm_row(run, j, &f, NULL);
}

/* A formatted engine that is not to be formatted again. */
static int
keep_scm(struct run *run, struct job *j)
{
	struct stor_plan p = {0};
	struct fault     f = FAULT_INIT;
	bool empty_ram = j->e->scm_class == STOR_CLASS_RAM && j->state.mounted && j->state.empty;
	int  r         = 0;

	j->skipped = !has_bdev_work(run->exec.req, j, run->resp.metadata_formatted);
	if (j->state.foreign)
		(void)fault_plain(&f, -EBUSY, "cannot use %s for engine %u: %s", j->e->scm_mount,
				  j->e->idx, j->state.what);
	else if (empty_ram && !j->skipped && run->exec.host->ops->is_root(run->exec.host->ops)) {
		r = stor_plan_add(&p, STOR_STEP_SCM_OWN, j->e, NULL, j->e->scm_mount);
		if (r == 0)
			r = stor_exec_plan(&run->exec, &p, &f);
	}
	stor_plan_fini(&p);
	if (r < 0 && !f.set)
		(void)fault_plain(&f, r, "cannot prepare %s: %s", j->e->scm_mount, strerror(-r));
	j->scm_failed = f.set;
	return add_scm_row(run, j, &f, f.set ? NULL : "SCM is already formatted");
}

static int
format_engine(struct run *run, struct job *j)
{
	int r = has_work(run->exec.req, j) ? format_scm(run, j) : keep_scm(run, j);

	if (r == 0)
		r = format_bdevs(run, j);
	if (r == 0)
		r = seal(run, j);
	run->resp.ready[j->e->idx] = r == 0 && !j->failed;
	return r;
}

int
stor_format(const struct stor_host *h, const struct stor_format_req *req,
	    struct stor_format_resp *ret, struct fault *f)
{
	struct run run = {.exec = {.host = h, .req = req}};
	struct job jobs[STOR_MAX_ENGINES];
	int        r = req->reformat ? stor_ownership_check_unused(h, req, f) : check_host(h, f);

	if (r == 0 && req->reformat)
		r = check_before_metadata(h, req, f);
	if (r == 0 && h->n_engines > 0) {
		r = format_metadata(&run.exec, &run.resp.metadata_formatted, f);
		if (r < 0)
			fault_wrap(f, "formatting control metadata storage");
		if (r == 0) {
			look(h, req, true, jobs);
			r = check_request(h, req, jobs, f);
		}
	}
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++)
		r = format_engine(&run, &jobs[i]);
	if (r < 0) {
		stor_format_resp_fini(&run.resp);
		return r;
	}
	*ret = run.resp;
	return 0;
}

/* ---- before engines are stopped ---- */

/* A running engine keeps its devices busy, and its NVMe drives may be out of reach. */
static int
check_bdevs_except_nvme(const struct stor_host *h, const struct stor_engine *e, bool running,
			struct fault *f)
{
	for (size_t t = 0; t < e->n_bdevs; t++) {
		const struct stor_tier *tier = &e->bdevs[t];

		for (size_t i = 0; tier->class != STOR_CLASS_NVME && i < tier->n_devices; i++) {
			struct fault why = FAULT_INIT;
			int r = stor_bdev_provider(tier->class)->check(h, tier, tier->devices[i], &why);

			if (r < 0 && !(running && r == -EBUSY)) {
				*f = why;
				return r;
			}
		}
	}
	return 0;
}

int
stor_format_precheck(const struct stor_host *h, const struct stor_format_req *req, struct fault *f)
{
	struct stor_format_req scm_only = {
	    .reformat = true, .replace = req->replace, .no_hugepages = true};
	struct stor_plan p = {0};
	struct job       jobs[STOR_MAX_ENGINES];
	int              r = stor_ownership_check_unused(h, req, f);

	if (r < 0)
		return r;
	look(h, &scm_only, false, jobs);
	r = check_request(h, &scm_only, jobs, f);
	if (r == 0 && h->meta_path != NULL)
		r = stor_meta_plan(h, &p, f);
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++) {
		r = plan_scm(h, &scm_only, &jobs[i], &p, f);
		if (r == 0 && !req->no_hugepages)
			r = req->running[i] ? check_bdevs_except_nvme(h, jobs[i].e, true, f)
					    : check_bdevs(h, jobs[i].e, f);
	}
	stor_plan_fini(&p);
	if (r < 0)
		fault_wrap(f, "nothing was changed");
	return r;
}

/* ---- prediction ---- */

int
stor_predict_metadata(const struct stor_host *h, struct fault *f)
{
	struct stor_plan p = {0};
	char             why[256];
	bool             needs;
	int              r;

	if (h->meta_device != NULL)
		return 0;
	r = stor_meta_needs_format(h, &needs, why, sizeof(why), f);
	if (r == 0 && needs)
		r = stor_meta_plan(h, &p, f);
	stor_plan_fini(&p);
	return r;
}

/* Only root can set the owner and mode of another user's directory. */
static int
check_owner(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	struct stat st;

	if (e->scm_class != STOR_CLASS_DIR || h->ops->is_root(h->ops) ||
	    h->ops->stat(h->ops, e->scm_mount, &st) < 0 || st.st_uid == h->uid)
		return 0;
	(void)fault_plain(f, -EPERM, "%s belongs to uid %u, so uid %u cannot set its owner and mode",
			  e->scm_mount, (unsigned)st.st_uid, (unsigned)h->uid);
	fault_resolve(f, "give the directory to the user of daos_server");
	return -EPERM;
}

int
stor_predict_engine(const struct stor_host *h, unsigned idx, struct fault *f)
{
	const struct stor_format_req req        = {.no_hugepages = true};
	const struct stor_engine    *e          = &h->engines[idx];
	struct stor_plan             p          = {0};
	bool                         superblock = false;
	struct job                   jobs[STOR_MAX_ENGINES];
	int                          r;

	look(h, &req, false, jobs);
	jobs[idx].needs = jobs[idx].needs || jobs[idx].state.foreign; /* the plan refuses it */
	if (!has_work(&req, &jobs[idx]))
		return 0;
	r = plan_scm(h, &req, &jobs[idx], &p, f);
	stor_plan_fini(&p);
	if (r == 0 && jobs[idx].needs)
		r = check_owner(h, e, f);
	/* With control metadata, a formatted engine lacks its ramdisk while it is stopped. */
	if (r < 0 || h->no_hugepages || h->meta_device != NULL)
		return r;
	r = stor_superblock_exists(h, e, &superblock, f);
	return r < 0 || superblock ? r : check_bdevs_except_nvme(h, e, false, f);
}

bool
stor_raft_dir_is_in_place(const struct stor_host *h)
{
	return h->meta_path != NULL ? h->meta_device == NULL
				    : h->n_engines > 0 && h->engines[0].scm_class == STOR_CLASS_DIR;
}

/* ---- dry run ---- */

static int
say(struct stor_plan_text *t, char *line)
{
	int r = line ? vec_push(&t->lines, line) : -ENOMEM;

	if (r < 0)
		free(line);
	return r;
}

static int
say_plan(const struct stor_host *h, const struct stor_plan *p, struct stor_plan_text *t)
{
	vec_foreach (&p->steps, s) {
		int r = say(t, stor_step_text(h, s));

		if (r < 0)
			return r;
	}
	return 0;
}

static int
plan_bdevs(const struct stor_format_req *req, const struct job *j, struct stor_plan *p)
{
	bool superblock = !req->reformat && fs_exists(j->e->superblock);
	int r = 0;

	for (size_t t = 0; !superblock && t < j->e->n_bdevs; t++) {
		const struct stor_tier *tier = &j->e->bdevs[t];

		for (size_t i = 0; r == 0 && i < tier->n_devices; i++)
			r = stor_plan_add(p, STOR_STEP_BDEV_FORMAT, j->e, tier, tier->devices[i]);
	}
	if (r == 0 && j->e->n_bdevs > 0 && !keeps_conf(j->e, superblock))
		r = stor_plan_add(p, STOR_STEP_NVME_CONF, j->e, NULL, j->e->nvme_conf);
	return r;
}

/* What an engine's format finds: the state of its SCM with the rank in it, then each device. */
static int
say_found(const struct stor_host *h, const struct job *j, struct stor_plan_text *t)
{
	_cleanup_(freep) char *rank = stor_found_rank(h, j->e);
	const char            *what = j->look_fault.set ? j->look_fault.description : j->state.what;
	int r = rank ? say(t, str_format("engine %u: found at %s: %s%s", j->e->idx, j->e->scm_mount,
					 what, rank))
		     : -ENOMEM;

	for (size_t i = 0; i < j->e->n_bdevs; i++) {
		const struct stor_tier *tier = &j->e->bdevs[i];

		for (size_t d = 0; r == 0 && d < tier->n_devices; d++) {
			_cleanup_(freep) char *found = stor_found_on(h, tier, tier->devices[d]);

			r = found ? say(t, str_format("engine %u: found on %s: %s", j->e->idx,
						      tier->devices[d], found))
				  : -ENOMEM;
		}
	}
	return r;
}

/* The steps that format_engine() would do. busy: the engine runs, and a forced format stops it first. */
static int
plan_engine(const struct stor_host *h, const struct stor_format_req *req, const struct job *j,
	    bool new_metadata, bool busy, struct stor_plan *p, struct fault *f)
{
	struct stor_format_req scm_only = *req;
	bool                   scm      = has_work(req, j);
	int                    r;

	scm_only.no_hugepages = true;
	r                     = scm ? plan_scm(h, &scm_only, j, p, f) : 0;
	if (r == 0 && !req->no_hugepages &&
	    (scm || (!j->state.foreign && has_bdev_work(req, j, new_metadata)))) {
		r = plan_bdevs(req, j, p);
		if (r == 0 && (req->reformat || !fs_exists(j->e->superblock)))
			r = busy ? check_bdevs_except_nvme(h, j->e, true, f) : check_bdevs(h, j->e, f);
	}
	return r == 0 && scm ? stor_plan_add(p, STOR_STEP_SCM_SEAL, j->e, NULL, j->e->marker) : r;
}

static int
dry_run_engine(const struct stor_host *h, const struct stor_format_req *req, const struct job *j,
	       bool new_metadata, bool busy, struct stor_plan_text *t)
{
	struct stor_plan p = {0};
	struct fault     f = FAULT_INIT;
	char             text[1400];
	int              r = say_found(h, j, t);

	if (r == 0)
		r = plan_engine(h, req, j, new_metadata, busy, &p, &f);
	if (r < 0 && f.set)
		r = say(t, str_format("engine %u: refused: %s", j->e->idx,
				      fault_format(&f, text, sizeof(text))));
	else if (r == 0 && p.steps.n == 0)
		r = say(t, str_format("engine %u: nothing to do", j->e->idx));
	else if (r == 0)
		r = say_plan(h, &p, t);
	stor_plan_fini(&p);
	return r;
}

int
stor_format_dry_run(const struct stor_host *h, const struct stor_format_req *req,
		    struct stor_plan_text *ret, struct fault *f)
{
	struct stor_format_req stopped = *req;
	struct stor_plan_text t = {0};
	struct stor_plan      p = {0};
	struct job            jobs[STOR_MAX_ENGINES];
	char                  why[256];
	bool                  needs;
	int                   r = stor_meta_needs_format(h, &needs, why, sizeof(why), f);

	if (r == 0)
		r = req->reformat ? stor_ownership_check_unused(h, req, f) : check_host(h, f);
	if (r == 0 && h->meta_path != NULL && (needs || req->reformat)) {
		r = stor_meta_plan(h, &p, f);
		if (r == 0)
			r = say_plan(h, &p, &t);
	}
	stor_plan_fini(&p);
	if (req->reformat)
		memset(stopped.running, 0, sizeof(stopped.running));
	if (r == 0)
		look(h, &stopped, false, jobs);
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++)
		r = dry_run_engine(h, &stopped, &jobs[i], needs, req->running[i], &t);
	if (r < 0) {
		stor_plan_text_fini(&t);
		return r;
	}
	*ret = t;
	return 0;
}

void
stor_plan_text_fini(struct stor_plan_text *t)
{
	vec_foreach (&t->lines, line)
		free(*line);
	vec_fini(&t->lines);
}
