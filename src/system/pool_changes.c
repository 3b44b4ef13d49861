/*
 * The kinds of changes of pool records.
 */
#include <stdio.h>
#include <string.h>

#include "common/str.h"

#include "system/db_private.h"
#include "system/stale_state_private.h"

enum kind { POOL_ADD, POOL_IMPORT, POOL_UPDATE, POOL_REMOVE };

struct pool_op {
	struct sys_op          op;
	enum kind              kind;
	struct sys_pool        p;      /* to add; or uuid and what changes */
	struct sys_pool_change change; /* its pointers are those of p or NULL */
	sys_done_cb            cb;
	void                  *arg;
};

static int
check_label(const struct sys_pools *all, const struct sys_pool *p, struct fault *f)
{
	const struct sys_pool *other = sys_pools_by_label(all, p->label);

	if (other == NULL || str_eq(other->uuid.s, p->uuid.s))
		return 0;
	return fault_set(f, FAULT_SERVER_POOL_DUPLICATE_LABEL,
			 "pool label \"%s\" already exists in the system", p->label);
}

static int
change_label(struct sys_pool *p, const struct sys_pool_change *c, struct fault *f)
{
	if (c->label_change == SYS_LABEL_PENDING) {
		(void)snprintf(p->pending_label, sizeof(p->pending_label), "%s", c->label);
		return 0;
	}
	if (c->label_change == SYS_LABEL_RENAMED && !sys_pool_may_get_label(p, c->label))
		return fault_plain(f, -ESTALE, "a later request has renamed pool %s to %s",
				   p->uuid.s, p->label);
	if (c->label_change == SYS_LABEL_OWN && str_eq(p->label, c->label))
		return 0;
	p->label            = TEXT(c->label);
	p->is_renamed       = c->label_change != SYS_LABEL_OWN;
	p->pending_label[0] = '\0';
	return 0;
}

static int
update(struct sys_txn *t, const struct sys_pool *old, const struct pool_op *o, struct fault *f)
{
	const struct sys_pool_change *c = &o->change;
	struct sys_pool               p = *old; /* borrows what stays */
	struct sys_pools              all;
	bool                          same;
	int                           r;

	if (c->by_service && old->state == SYS_POOL_DESTROYING)
		return 0;
	if (c->by_service && c->service_term < old->service_term)
		return 0;
	if (c->by_service) {
		p.state        = SYS_POOL_READY;
		p.service_term = c->service_term;
	}
	if (c->set_state)
		p.state = c->state;
	if ((c->by_service || c->set_state) && p.creator == SYS_POOL_HELD)
		p.creator = 0;
	r = c->label != NULL ? change_label(&p, c, f) : 0;
	if (r < 0)
		return r;
	/* A report that has overtaken the end of the creation is the newer one. */
	if (c->replicas != NULL && !(c->set_state && old->state == SYS_POOL_READY)) {
		p.replicas   = (uint32_t *)(uintptr_t)c->replicas;
		p.n_replicas = c->n_replicas;
	}
	all = sys_state_pools(&t->scratch);
	r   = check_label(&all, &p, f);
	if (r < 0)
		return r;
	/* Every election of a service is reported, so a new term alone is not worth a commit. */
	same = p.state == old->state && p.creator == old->creator && str_eq(p.label, old->label) &&
	       p.is_renamed == old->is_renamed && str_eq(p.pending_label, old->pending_label) &&
	       p.n_replicas == old->n_replicas &&
	       memcmp(p.replicas, old->replicas, p.n_replicas * sizeof(*p.replicas)) == 0;
	return same ? 0 : sys_txn_put_pool(t, &p);
}

static int
pool_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	const struct pool_op  *o   = (const struct pool_op *)op;
	struct sys_pools       all = sys_state_pools(&t->scratch);
	const struct sys_pool *old = sys_pools_by_uuid(&all, &o->p.uuid);
	int                    r;

	switch (o->kind) {
	case POOL_ADD:
	case POOL_IMPORT:
		/* An import completes a record that lacks the sizes. */
		if (old != NULL && (o->kind == POOL_ADD || old->n_tiers > 0))
			return fault_plain(f, -EEXIST, "pool %s already exists", old->uuid.s);
		r = check_label(&all, &o->p, f);
		if (r == 0 && o->kind == POOL_IMPORT && old == NULL)
			r = sys_stale_state_mark_pool(t, &t->scratch, &o->p);
		return r < 0 ? r : sys_txn_put_pool(t, &o->p);
	case POOL_UPDATE:
		if (old == NULL)
			return fault_plain(f, -ENOENT, "there is no pool %s", o->p.uuid.s);
		return update(t, old, o, f);
	case POOL_REMOVE:
		return old == NULL ? 0 : sys_txn_remove_pool(t, &o->p.uuid);
	}
	return -EINVAL;
}

static void
pool_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct pool_op *o = (struct pool_op *)op;

	if (o->cb != NULL)
		o->cb(err, f, o->arg);
}

static void
pool_release(struct sys_op *op)
{
	sys_pool_fini(&((struct pool_op *)op)->p);
}

static const struct sys_op_type types[] = {
    [POOL_ADD]    = {.action   = "add pool",
		     .evaluate = pool_evaluate,
		     .finish   = pool_finish,
		     .release  = pool_release},
    [POOL_IMPORT] = {.action   = "import pool",
		     .evaluate = pool_evaluate,
		     .finish   = pool_finish,
		     .release  = pool_release},
    [POOL_UPDATE] = {.action   = "update pool",
		     .evaluate = pool_evaluate,
		     .finish   = pool_finish,
		     .release  = pool_release},
    [POOL_REMOVE] = {.action   = "remove pool",
		     .evaluate = pool_evaluate,
		     .finish   = pool_finish,
		     .release  = pool_release},
};

/* p is copied. */
static int
submit(struct sys_db *db, enum kind kind, const struct sys_pool *p, const struct sys_pool_change *c,
       sys_done_cb cb, void *arg)
{
	struct pool_op *o = calloc(1, sizeof(*o));

	if (o == NULL)
		return -ENOMEM;
	if (sys_pool_dup(p, &o->p) < 0) {
		free(o);
		return -ENOMEM;
	}
	o->op.type = &types[kind];
	o->kind    = kind;
	o->cb      = cb;
	o->arg     = arg;
	if (c != NULL) {
		o->change          = *c;
		o->change.label    = c->label != NULL ? o->p.label : NULL;
		o->change.replicas = c->replicas != NULL ? o->p.replicas : NULL;
	}
	return sys_db_submit_take(db, &o->op);
}

/* What a record could not hold is refused before it is in the log. */
static int
check_sizes(const char *label, size_t n_replicas)
{
	if (label != NULL && strlen(label) > SYS_POOL_LABEL_MAX)
		return -ENAMETOOLONG;
	return n_replicas > SYS_POOL_REPLICAS_MAX ? -E2BIG : 0;
}

int
sys_db_pool_add(struct sys_db *db, const struct sys_pool *p, sys_done_cb cb, void *arg)
{
	int r = check_sizes(p->label, p->n_replicas);

	return r < 0 ? r : submit(db, POOL_ADD, p, NULL, cb, arg);
}

int
sys_db_pool_import(struct sys_db *db, const struct sys_pool *p, sys_done_cb cb, void *arg)
{
	int r = check_sizes(p->label, p->n_replicas);

	return r < 0 ? r : submit(db, POOL_IMPORT, p, NULL, cb, arg);
}

int
sys_db_pool_update(struct sys_db *db, const struct uuid *uuid, const struct sys_pool_change *c,
		   sys_done_cb cb, void *arg)
{
	struct sys_pool p = {.uuid       = *uuid,
			     .label      = (char *)(uintptr_t)c->label,
			     .replicas   = (uint32_t *)(uintptr_t)c->replicas,
			     .n_replicas = c->replicas != NULL ? c->n_replicas : 0};
	int             r = check_sizes(p.label, p.n_replicas);

	return r < 0 ? r : submit(db, POOL_UPDATE, &p, c, cb, arg);
}

int
sys_db_pool_remove(struct sys_db *db, const struct uuid *uuid, sys_done_cb cb, void *arg)
{
	struct sys_pool p = {.uuid = *uuid};

	return submit(db, POOL_REMOVE, &p, NULL, cb, arg);
}
