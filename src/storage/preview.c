/*
 * Readers of a format's plan that change nothing: the question for the leader, the check before
 * engines are stopped, `config check` and the dry run.
 */
#include <string.h>

#include "format_plan.h"
#include "format_row.h"
#include "leftovers.h"
#include "names.h"
#include "storage/predict.h"

void
stor_format_question(const struct stor_host *h, const struct stor_format_req *req,
		     struct stor_question *ret)
{
	_cleanup_(stor_format_plan_fini) struct stor_format_plan plan    = {0};
	struct stor_format_req                                   granted = *req;

	granted.release = STOR_RELEASE_GRANTED;
	/* The format reports a refusal. */
	(void)stor_format_plan(h, &granted, STOR_PLAN_QUESTION, &plan, NULL);
	*ret          = plan.question;
	plan.question = (struct stor_question){0};
}

int
stor_format_precheck(const struct stor_host *h, const struct stor_format_req *req, struct fault *f)
{
	_cleanup_(stor_format_plan_fini) struct stor_format_plan plan = {0};
	int r = stor_format_plan(h, req, STOR_PLAN_PREVIEW, &plan, f);

	for (unsigned i = 0; r == 0 && i < h->n_engines; i++) {
		r = plan.engines[i].err;
		if (r < 0)
			*f = plan.engines[i].refusal;
	}
	return r;
}

/* ---- config check ---- */

/* Only root can set the owner and mode of another user's directory. */
static void
check_owner(const struct stor_host *h, const struct stor_engine *e, struct fault *f)
{
	struct stat st;

	if (e->scm_class != STOR_CLASS_DIR || h->ops->is_root(h->ops) ||
	    h->ops->stat(h->ops, e->scm_mount, &st) < 0 || st.st_uid == h->uid)
		return;
	(void)fault_plain(f, -EPERM,
			  "%s belongs to uid %u, so uid %u cannot set its owner and mode",
			  e->scm_mount, (unsigned)st.st_uid, (unsigned)h->uid);
	fault_resolve(f, "give the directory to the user of daos_server");
}

void
stor_predict(const struct stor_host *h, struct stor_prediction *ret)
{
	_cleanup_(stor_format_plan_fini) struct stor_format_plan plan = {0};
	/* Without its metadata device, every engine looks unformatted. */
	struct stor_format_req req = {.no_hugepages = h->no_hugepages || h->meta_device != NULL,
				      .release      = STOR_RELEASE_GRANTED};

	*ret = (struct stor_prediction){0};
	(void)stor_format_plan(h, &req, STOR_PLAN_OFFLINE, &plan, &ret->host); /* the fault tells */
	for (unsigned i = 0; i < h->n_engines; i++) {
		const struct stor_engine_plan *p = &plan.engines[i];

		ret->engines[i] = p->refusal;
		if (p->err < 0 && str_eq(p->refusal.description, ret->host.description))
			ret->host = (struct fault)FAULT_INIT;
		if (p->err == 0 && stor_scm_needs_format(&p->state))
			check_owner(h, p->e, &ret->engines[i]);
	}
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
	return vec_push_take(&t->lines, line);
}

/* The pools come first. The names of an engine's own files mean nothing to an administrator. */
static void
add_names(struct strbuf *b, const char *dir, unsigned kinds)
{
	_cleanup_(stor_names_fini) struct stor_names pools = {0}, own = {0}, rest = {0};
	int r = stor_names_list(dir, kinds & STOR_NAME_POOL, &pools)
		    ?: stor_names_list(dir, kinds & STOR_NAME_ENGINE, &own)
		    ?: stor_names_list(dir, kinds & ~(unsigned)(STOR_NAME_POOL | STOR_NAME_ENGINE), &rest);

	if (r < 0)
		strbuf_addf(b, "%swhat is in %s", b->len > 0 ? ", " : "", dir);
	vec_foreach (&pools.list, name)
		strbuf_addf(b, "%spool %s", b->len > 0 ? ", " : "", *name);
	vec_foreach (&rest.list, name)
		strbuf_addf(b, "%s%s", b->len > 0 ? ", " : "", *name);
	if (own.list.n > 0)
		strbuf_addf(b, "%sthe engine's own files", b->len > 0 ? ", " : "");
}

/* Without root, the server has the helper format devices that it cannot read itself. */
static void
add_contents(const struct stor_host *h, const struct stor_step *s, const char *device,
	     struct strbuf *b)
{
	_cleanup_(freep) char *found = NULL;

	if (s->proof == STOR_PROOF_BLANK)
		return;
	if (stor_describe_block(h, device, &found) < 0)
		strbuf_addf(b, "any data on %s", device);
	else
		strbuf_add(b, found ?: "its contents");
}

/* What a step destroys. The devices of a tier have lines of their own. */
static void
add_losses(const struct stor_host *h, const struct stor_step *s, struct strbuf *b)
{
	const struct stor_engine *e = s->engine;
	char                      dir[PATH_MAX];

	if (e == NULL) {
		if (s->kind == STOR_STEP_META_MKFS ||
		    (s->kind == STOR_STEP_META_HELPER && h->meta_device != NULL)) {
			add_contents(h, s, h->meta_device, b);
			add_names(b, h->meta_path, STOR_NAME_ANY);
		}
		add_names(b, h->meta_dir, STOR_NAME_ANY);
	} else if (s->kind == STOR_STEP_RANK_RELEASE) {
		strbuf_add(b, "the engine's identity");
	} else if (s->kind == STOR_STEP_SCM_PURGE) {
		add_names(b, e->scm_mount, STOR_NAME_DATA);
		if (h->meta_path != NULL)
			add_names(b, stor_engine_dir(e, dir), STOR_NAME_DATA);
	} else if (s->kind == STOR_STEP_SCM_CLEAR) {
		add_names(b, e->scm_mount, STOR_NAME_DAOS);
	} else if (s->kind == STOR_STEP_BDEV_FORMAT) {
		if (s->proof != STOR_PROOF_BLANK)
			strbuf_add(b, "its contents");
	} else {
		if (e->scm_device != NULL)
			add_contents(h, s, e->scm_device, b);
		if (s->kind != STOR_STEP_SCM_UNMOUNT || e->scm_device == NULL)
			add_names(b, e->scm_mount, STOR_NAME_ANY);
		else
			strbuf_reset(b); /* its files go with the next file system */
	}
}

static int
say_plan(const struct stor_host *h, const struct stor_plan *p, struct stor_plan_text *t)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < p->steps.n; i++) {
		const struct stor_step              *s      = &p->steps.v[i];
		_cleanup_(freep) char               *text   = stor_step_text(h, s);
		_cleanup_(strbuf_fini) struct strbuf losses = STRBUF_INIT;

		if (stor_step_destroys(s->kind))
			add_losses(h, s, &losses);
		if (text == NULL || strbuf_error(&losses))
			return -ENOMEM;
		r = say(t, losses.len == 0
			       ? TAKE_PTR(text)
			       : str_format("%s; this destroys %s (%s)", text, strbuf_str(&losses),
					    stor_proof_name(s->proof)));
	}
	return r;
}

/* What an engine's format finds: the state of its SCM with the rank in it, then each device. */
static int
say_found(const struct stor_host *h, const struct stor_engine_plan *p, struct stor_plan_text *t)
{
	const struct stor_engine *e    = p->e;
	_cleanup_(freep) char    *rank = stor_found_rank(h, e);
	const char *what = p->lacks_cache ? "no ramdisk (a cache that the engine's start refills)"
			   : str_empty(p->state.what) ? p->refusal.description
						      : p->state.what;
	int r = rank ? say(t, str_format("engine %u: found at %s: %s%s", e->idx, e->scm_mount, what,
					 rank))
		     : -ENOMEM;

	for (size_t i = 0; i < e->n_bdevs; i++) {
		const struct stor_tier *tier = &e->bdevs[i];

		for (size_t d = 0; r == 0 && d < tier->n_devices; d++) {
			_cleanup_(freep) char *found = stor_found_on(h, tier, tier->devices[d]);

			r = found ? say(t, str_format("engine %u: found on %s: %s", e->idx,
						      tier->devices[d], found))
				  : -ENOMEM;
		}
	}
	return r;
}

static int
say_engine(const struct stor_host *h, const struct stor_format_req *req,
	   const struct stor_engine_plan *p, struct stor_plan_text *t)
{
	struct stor_step seal = {
	    .kind = STOR_STEP_SCM_SEAL, .engine = p->e, .object = p->e->marker};
	char text[1800];
	int  r = p->is_left_out ? 0 : say_found(h, p, t);

	if (r < 0)
		return r;
	t->has_steps |= p->err < 0 || p->scm.steps.n > 0;
	if (p->err < 0)
		return say(t, str_format("engine %u: refused: %s", p->e->idx,
					 stor_refusal_text(&p->refusal, text, sizeof(text))));
	if (p->scm.steps.n == 0)
		return say(t, str_format("engine %u: nothing to do", p->e->idx));
	if (req->empties_engine && req->running[p->e->idx])
		r = say(t, str_format("engine %u: stop it", p->e->idx));
	r = r ?: say_plan(h, &p->scm, t) ?: say_plan(h, &p->bdevs, t);
	return r < 0 ? r : say(t, stor_step_text(h, &seal));
}

int
stor_format_dry_run(const struct stor_host *h, const struct stor_format_req *req,
		    struct stor_plan_text *ret, struct fault *f)
{
	_cleanup_(stor_format_plan_fini) struct stor_format_plan plan = {0};
	struct stor_plan_text                                    t    = {0};
	int r = stor_format_plan(h, req, STOR_PLAN_PREVIEW, &plan, f);

	if (r == 0)
		r = say_plan(h, &plan.metadata, &t);
	t.has_steps = t.lines.n > 0;
	for (unsigned i = 0; r == 0 && i < h->n_engines; i++)
		r = say_engine(h, req, &plan.engines[i], &t);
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
	vec_free_all(&t->lines);
}
