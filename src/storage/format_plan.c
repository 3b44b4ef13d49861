/*
 * One pass over the control metadata, each SCM and each device: the inventory says what it holds, the
 * gate decides, and the provider of its class adds the steps. An engine with one refusal has no step.
 */
#include "format_plan.h"

#include <assert.h>
#include <string.h>

#include "claim.h"
#include "common/advice.h"
#include "common/fs.h"
#include "fitness.h"
#include "inventory.h"
#include "leftovers.h"
#include "names.h"
#include "ramdisk.h"
#include "storage/drivers.h"

struct planner {
	const struct stor_host       *h;
	const struct stor_format_req *req;
	enum stor_plan_mode           mode;
	struct stor_format_plan      *plan;
	bool                          destroys_metadata;
	bool                          needs_lost_rank[STOR_MAX_ENGINES];
};

static bool
is_preview(const struct planner *x)
{
	return x->mode == STOR_PLAN_PREVIEW || x->mode == STOR_PLAN_OFFLINE;
}

/* ---- the gate and its refusals ---- */

/* A forced format takes all engines of the host, so it is advised only where no other has data. */
static void
advise_discarding(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	for (unsigned i = 0; i < h->n_engines; i++)
		if (&h->engines[i] != e && stor_engine_has_data(h, &h->engines[i])) {
			fault_advise(f, ADVICE(DISCARD_ENGINE, .hosts = ADVICE_THIS_HOST),
				     "Or, only if its data is not needed, " ADVICE_FOLLOW_DISCARD);
			return;
		}
	fault_advise(f, ADVICE(FORCE_FORMAT_HOSTS, .hosts = ADVICE_THIS_HOST),
		     "Or destroy all pool data on this host: " CMD_HARM(
			 FORCE_FORMAT_HOSTS, "dmg storage format --force -l HOST"));
}

static void
explain(const struct planner *x, const struct stor_engine *e, struct stor_facts facts,
	const char *object, struct fault *f)
{
	const char *reason = x->req->release_reason;
	const char *joint  = str_empty(reason) ? "" : ", and ";

	reason = str_empty(reason) ? "" : reason;
	if (facts.is_undoable) {
		assert(e != NULL);
		(void)fault_plain(f, -ENOTEMPTY,
				  "engine %u was erased but may still hold pool data%s%s", e->idx,
				  joint, reason);
		fault_advise(
		    f, ADVICE(INSPECT),
		    "to keep the data, rename %s.erased to superblock and restart the server",
		    e->superblock);
	} else if (facts.content == STOR_HOLDS_POOLS) {
		assert(e != NULL);
		(void)fault_plain(f, -ENOTEMPTY,
				  "engine %u may still hold pool data, but %s is missing%s%s",
				  e->idx, e->superblock, joint, reason);
		fault_advise(f, ADVICE(INSPECT), "restore that file to keep the data");
	} else {
		(void)fault_plain(f, -ENOTEMPTY, "%s may hold pool data%s%s%s", object,
				  facts.is_unrecorded ? " of this or another host" : "", joint,
				  reason);
		fault_advise(f, ADVICE(MOUNT_STORAGE, .hosts = ADVICE_THIS_HOST),
			     "if this host had ranks, check that its storage is mounted");
	}
	if (x->req->release == STOR_RELEASE_SILENT && !str_empty(reason)) /* it was asked */
		fault_advise(
		    f, ADVICE(INSPECT),
		    "Start the replicas, and repeat the format. This shows which are down: " CMD(
			"dmg system health"));
	else if (x->req->release == STOR_RELEASE_DENIED && x->req->has_silent_pool)
		fault_advise(
		    f, ADVICE(START_RANKS),
		    "If the system is stopped, start it so that its pools can answer: " CMD(
			"dmg system start --wait") "; then repeat the format");
	else if (facts.is_undoable && x->req->release == STOR_RELEASE_NO_SYSTEM)
		fault_advise(f, ADVICE(INSPECT),
			     "For a new system, which destroys the data, format without --replace");
	else
		fault_advise(f, ADVICE(INSPECT),
			     "If the data is lost, follow \"Replace a rank\" in docs/repair.md");
	advise_discarding(x->h, e, f);
}

/* Otherwise the leader has a reason of its own, such as a pool that needs the host's lost rank. */
static bool
is_stranger(const struct planner *x, struct stor_facts facts)
{
	return facts.is_unrecorded && x->req->release == STOR_RELEASE_NO_SYSTEM;
}

/* Sets the proof of the steps that are added to p next, or refuses. e is NULL for control metadata. */
static int
pass_gate(struct planner *x, const struct stor_engine *e, const char *object,
	  struct stor_facts facts, const struct fault *why, struct stor_plan *p, struct fault *f)
{
	struct stor_format_req granted = *x->req;

	granted.release = STOR_RELEASE_GRANTED;
	p->proof        = stor_gate(facts, &granted);
	if (p->proof == STOR_PROOF_RELEASED) {
		x->plan->question.is_needed = true;
		if (e != NULL && !x->needs_lost_rank[e->idx] &&
		    (facts.content == STOR_HOLDS_POOLS || facts.is_unrecorded)) {
			x->needs_lost_rank[e->idx] = true;
			x->plan->question.n_engines++;
		}
		/* An erase has given up the pools that the leader does not list. */
		if (facts.content == STOR_HOLDS_POOLS && !facts.is_erased &&
		    stor_names_list(object, STOR_NAME_POOL, &x->plan->question.pools) < 0)
			return fault_plain(f, -EIO, "cannot list the pools in %s", object);
		p->proof = stor_gate(facts, x->req);
	}
	if (p->proof != STOR_PROOF_NONE)
		return 0;
	if (facts.content >= STOR_HOLDS_OWNED || is_stranger(x, facts))
		*f = *why;
	else
		explain(x, e, facts, object, f);
	fault_wrap(f, "nothing was changed");
	return facts.content == STOR_HOLDS_IN_USE ? -EBUSY : -ENOTEMPTY;
}

/* ---- one engine ---- */

/* What cannot be examined is left to the format itself. */
static int
check_writable(const struct planner *x, const char *path, struct fault *f)
{
	struct stor_fs_info info;

	if (x->h->ops->fs_info(x->h->ops, path, &info) < 0 || !info.read_only)
		return 0;
	(void)fault_plain(f, -EROFS, "nothing was changed: the file system of %s is read-only",
			  path);
	fault_advise(f, ADVICE(MOUNT_STORAGE, .hosts = ADVICE_THIS_HOST),
		     "read dmesg, and repair that file system or mount it for writing");
	return -EROFS;
}

static int
plan_scm(struct planner *x, struct stor_engine_plan *p, struct fault *f)
{
	const struct stor_engine *e     = p->e;
	struct fault              why   = FAULT_INIT;
	bool                      needs = stor_scm_needs_format(&p->state);
	/* A file system that an interrupted format has completed is used as it is. */
	bool is_remade =
	    x->req->reformat ||
	    (needs && !(p->is_unformatted && p->state.mounted && fs_exists(e->marker)));
	struct stor_facts facts;
	int               r;

	facts = stor_inventory_scm(x->h, e, &p->state, x->req->empties_engine, &why);
	if (x->req->reformat && (!needs || stor_names_exist(e->scm_mount, STOR_NAME_ANY)))
		facts.content = MAX(facts.content, STOR_HOLDS_OWNED); /* more than pools can go */
	/* The lock may be that of the engine which the format will stop. */
	if (!x->req->running[e->idx] && stor_check_unlocked(e, &why) < 0)
		facts.content = STOR_HOLDS_IN_USE;
	r = pass_gate(x, e, e->scm_mount, facts, &why, &p->scm, f);
	p->destroys =
	    x->destroys_metadata || facts.is_erased || facts.content != STOR_HOLDS_NOTHING;
	if (r == 0 && (e->scm_class == STOR_CLASS_DIR || (!is_remade && p->state.mounted)))
		r = check_writable(x, e->scm_mount, f);
	if (r == 0 && x->req->empties_engine && x->h->meta_dir != NULL)
		r = check_writable(x, x->h->meta_dir, f);
	if (r == 0 && x->req->empties_engine && fs_exists(e->superblock))
		r = stor_plan_add(&p->scm, STOR_STEP_RANK_RELEASE, e, NULL, e->superblock);
	if (r == 0 && is_remade)
		r = stor_scm_provider(e->scm_class)->plan(x->h, e, &p->state, &p->scm, f);
	if (r == 0 && !x->req->reformat && p->is_unformatted &&
	    (!is_remade || p->destroys || stor_names_exist(e->scm_mount, STOR_NAME_DATA)))
		r = stor_plan_add(&p->scm, STOR_STEP_SCM_PURGE, e, NULL, e->scm_mount);
	if (r == 0 && !is_remade && e->scm_class == STOR_CLASS_RAM)
		r = stor_ram_plan_reuse(x->h, e, &p->state, &p->scm);
	return r;
}

/* A new drive gets its driver only in the format itself, and upstream's helper cannot see it before. */
static bool
awaits_driver(const struct planner *x, const struct stor_engine *e)
{
	for (size_t k = 0; is_preview(x) && k < e->n_bdevs; k++)
		for (size_t i = 0;
		     e->bdevs[k].class == STOR_CLASS_NVME && i < e->bdevs[k].n_devices; i++)
			if (stor_drive_is_unprepared(x->h, e->bdevs[k].devices[i]))
				return true;
	return false;
}

/* Whether it can be formatted. A running engine keeps its devices busy, and its drives out of reach. */
static int
check_device(const struct planner *x, struct stor_engine_plan *p, const struct stor_tier *t,
	     const char *device, struct fault *f)
{
	bool         is_running = x->req->running[p->e->idx];
	struct fault why        = FAULT_INIT;
	int          r          = 0;

	if (t->class != STOR_CLASS_NVME) {
		r = stor_bdev_provider(t->class)->check(x->h, t, device, &why);
	} else if (x->req->empties_engine && (is_running || awaits_driver(x, p->e))) {
		r = stor_check_drives_present(x->h, p->e->idx, &why);
	} else if (!is_running && !p->has_checked_drives &&
		   (x->mode == STOR_PLAN_FORMAT || x->mode == STOR_PLAN_PREVIEW)) {
		p->has_checked_drives = true;
		r                     = stor_nvme_check(x->h, p->e, &p->drives, &why);
	}
	if (r == 0 || (is_running && r == -EBUSY))
		return 0;
	*f = why;
	fault_wrap(f, "nothing was changed");
	return r;
}

static int
plan_bdevs(struct planner *x, struct stor_engine_plan *p, struct fault *f)
{
	const struct stor_engine *e = p->e;
	int                       r = 0;

	for (size_t k = 0; p->is_unformatted && k < e->n_bdevs; k++) {
		const struct stor_tier *t = &e->bdevs[k];

		for (size_t i = 0; r == 0 && i < t->n_devices; i++) {
			const char       *device = t->devices[i];
			struct fault      why    = FAULT_INIT;
			struct stor_facts facts =
			    stor_inventory_device(x->h, e, &p->state, t, device, &why);

			r = pass_gate(x, e, device, facts, &why, &p->bdevs, f);
			/* A refusal that force does not override is the better one. */
			if (r < 0 && facts.is_foreign)
				(void)check_device(x, p, t, device, f);
			/* Where nothing is lost by starting, the format reports each device in its row. */
			if (r == 0 && (p->destroys || is_preview(x)))
				r = check_device(x, p, t, device, f);
			if (r == 0)
				r = stor_plan_add(&p->bdevs, STOR_STEP_BDEV_FORMAT, e, t, device);
		}
	}
	/* Beside a superblock, daos_nvme.conf is the record of the devices that hold the data. */
	if (r == 0 && e->n_bdevs > 0 && (p->is_unformatted || !fs_exists(e->nvme_conf)))
		r = stor_plan_add(&p->bdevs, STOR_STEP_NVME_CONF, e, NULL, e->nvme_conf);
	return r;
}

/* With MD-on-SSD, a formatted engine has no ramdisk while it is stopped. Its start mounts one. */
static bool
lacks_only_cache(const struct stor_host *h, const struct stor_engine_plan *p)
{
	return h->meta_path != NULL && !p->is_unformatted && p->state.exists && !p->state.mounted &&
	       p->e->nvme_conf != NULL && fs_exists(p->e->nvme_conf) &&
	       !stor_ramdisk_is_only_copy(p->e);
}

/* An engine that is formatted again, or replaced, has lived with its drives' caches. */
static int
check_fitness(const struct planner *x, const struct stor_engine_plan *p, struct fault *f)
{
	const struct stor_engine *e = p->e;
	bool is_first = !x->req->replace && !fs_exists(e->superblock) && !stor_is_erased(e);
	int  r = stor_check_aliases(x->h, e, f) ?: stor_check_ramdisk_outlives(x->h, e, &p->scm, f);

	if (r == 0 && is_first && !x->req->no_hugepages)
		r = stor_check_write_caches(x->h, e, f);
	if (r < 0 && f->set)
		fault_wrap(f, "nothing was changed");
	return r;
}

static int
plan_engine(struct planner *x, struct stor_engine_plan *p, struct fault *f)
{
	const struct stor_engine *e          = p->e;
	bool                      superblock = false;
	bool                      takes_data = x->req->reformat || x->req->empties_engine;
	int                       r          = stor_superblock_exists(x->h, e, &superblock, f);

	if (r < 0)
		return r;
	if (p->state.foreign)
		return stor_scm_refuse_foreign(e, &p->state, f);
	/* With control metadata, a stopped engine lacks its ramdisk. */
	p->is_unformatted = takes_data || !(superblock || p->state.mountable);
	if (!p->is_unformatted && !stor_scm_needs_format(&p->state))
		return 0;
	if (x->req->running[e->idx] && !(takes_data && is_preview(x)))
		return fault_plain(f, -EBUSY,
				   "instance %u: can't format storage of running instance", e->idx);
	r = plan_scm(x, p, f); /* also for a cache, because its start would fail alike */
	p->lacks_cache = r == 0 && lacks_only_cache(x->h, p);
	if (p->lacks_cache) {
		stor_plan_fini(&p->scm);
		return 0;
	}
	if (r == 0 && !x->req->no_hugepages)
		r = plan_bdevs(x, p, f);
	return r == 0 && p->is_unformatted ? check_fitness(x, p, f) : r;
}

/* ---- the host ---- */

/* Whether the format is the first to use control metadata that was there before, such as a mount. */
static bool
is_metadata_unused(const struct planner *x)
{
	for (unsigned i = 0; i < x->h->n_engines; i++)
		if (fs_exists(x->h->engines[i].superblock))
			return false;
	return !x->req->replace;
}

static int
check_metadata_persists(const struct stor_host *h, struct fault *f)
{
	int r = stor_check_metadata_persists(h, f);

	if (r < 0 && f->set)
		fault_wrap(f, "nothing was changed");
	return r;
}

static int
plan_metadata(struct planner *x, struct fault *f)
{
	const struct stor_host *h   = x->h;
	struct fault            why = FAULT_INIT;
	char                    found[256];
	bool                    is_blank;
	int                     r = stor_meta_needs_format(h, &is_blank, found, sizeof(found), f);

	if (r < 0 || h->meta_path == NULL)
		return r;
	if (!is_blank && !x->req->reformat)
		return is_metadata_unused(x) ? check_metadata_persists(h, f) : 0;
	x->destroys_metadata = !is_blank;
	r                    = pass_gate(x, NULL, h->meta_device ?: h->meta_dir,
					 stor_inventory_metadata(h, is_blank, &why), &why, &x->plan->metadata, f);
	return r ?: check_metadata_persists(h, f) ?: stor_meta_plan(h, &x->plan->metadata, f);
}

static int
check_request(const struct planner *x, struct fault *f)
{
	const struct stor_host *h         = x->h;
	uint64_t                ram_bytes = 0;
	unsigned                n_need    = 0;
	unsigned                n_blank   = 0; /* engines that can take over a rank */
	struct hw_mem           mem;
	int                     r;

	for (unsigned i = 0; i < h->n_engines; i++) {
		const struct stor_engine *e     = &h->engines[i];
		bool                      needs = stor_scm_needs_format(&x->plan->engines[i].state);

		n_need += needs;
		n_blank += (needs && h->meta_path == NULL) ||
			   (!x->req->running[i] && stor_lacks_rank(h, e));
		if (e->scm_class == STOR_CLASS_RAM && !x->plan->engines[i].is_left_out)
			ram_bytes += e->scm_size_bytes;
	}
	if (x->req->replace && !x->req->empties_engine && n_blank == 0) {
		r = fault_plain(f, -EINVAL,
				"format replace option only valid if at least one engine requires "
				"format but no engines need format");
		fault_advise(
		    f, ADVICE(DISCARD_ENGINE, .hosts = ADVICE_THIS_HOST),
		    "check the host: each of its engines has a superblock; only if the data "
		    "of one is not needed, " ADVICE_FOLLOW_DISCARD);
		return r;
	}
	if (n_need < h->n_engines || ram_bytes == 0 || x->mode == STOR_PLAN_OFFLINE)
		return 0;
	r = hw_mem_read_totals(h->hw, &mem, f);
	if (r < 0)
		return r;
	r = stor_check_ram_available(ram_bytes, mem.mem_available_kb * KIB, f);
	hw_mem_fini(&mem);
	return r;
}

int
stor_format_plan(const struct stor_host *h, const struct stor_format_req *req,
		 enum stor_plan_mode mode, struct stor_format_plan *ret, struct fault *f)
{
	struct planner x       = {.h = h, .req = req, .mode = mode, .plan = ret};
	struct fault   ignored = FAULT_INIT;
	int            r       = 0;

	assert(!req->empties_engine ||
	       (req->replace && !req->reformat && req->engine_idx < h->n_engines));
	*ret = (struct stor_format_plan){0};
	f    = f ?: &ignored;
	if (h->n_engines > 0 && (mode != STOR_PLAN_OFFLINE || h->meta_device == NULL))
		r = plan_metadata(&x, f);
	/* The inventory of one engine reads the SCM of the others, so all are mounted first. */
	for (unsigned i = 0; i < h->n_engines; i++) {
		struct stor_engine_plan *p = &ret->engines[i];

		p->is_left_out = req->empties_engine && i != req->engine_idx;

		p->e   = &h->engines[i];
		p->err = (!is_preview(&x) ? stor_scm_look_inside
					  : stor_scm_provider(p->e->scm_class)->look)(
		    h, p->e, &p->state, &p->refusal);
	}
	if (r == 0)
		r = check_request(&x, f);
	for (unsigned i = 0; i < h->n_engines; i++) {
		struct stor_engine_plan *p = &ret->engines[i];

		if (p->is_left_out) {
			*p = (struct stor_engine_plan){.e = p->e, .is_left_out = true};
			continue;
		}
		p->err = p->err ?: plan_engine(&x, p, &p->refusal);
		if (p->err == 0)
			continue;
		stor_plan_fini(&p->scm);
		stor_plan_fini(&p->bdevs);
		if (!p->refusal.set)
			(void)fault_plain(&p->refusal, p->err, "cannot examine %s: %s",
					  p->e->scm_mount, strerror(-p->err));
		/* The control metadata holds the superblocks of all engines. */
		if (r == 0 && ret->metadata.steps.n > 0) {
			*f = p->refusal;
			r  = p->err;
		}
	}
	return r;
}

void
stor_format_plan_fini(struct stor_format_plan *p)
{
	stor_plan_fini(&p->metadata);
	for (unsigned i = 0; i < STOR_MAX_ENGINES; i++) {
		stor_plan_fini(&p->engines[i].scm);
		stor_plan_fini(&p->engines[i].bdevs);
		pbin_fini(&PBIN_BDEV_SCAN_RESP, &p->engines[i].drives);
	}
	stor_names_fini(&p->question.pools);
}
