/*
 * The pool record.
 */
#include "system/pool.h"

#include <string.h>

#include "common/sorted.h"
#include "common/str.h"

const char *
sys_pool_state_name(enum sys_pool_state s)
{
	static const char *const names[] = {
	    [SYS_POOL_CREATING]   = "Creating",
	    [SYS_POOL_READY]      = "Ready",
	    [SYS_POOL_DESTROYING] = "Destroying",
	};

	return (unsigned)s < ARRAY_SIZE(names) ? names[s] : NULL;
}

bool
sys_pool_is_held(const struct sys_pool *p)
{
	return p->state != SYS_POOL_READY && p->creator == SYS_POOL_HELD;
}

bool
sys_pool_may_get_label(const struct sys_pool *p, const char *label)
{
	return !p->is_renamed || str_eq(label, p->label) || str_eq(label, p->pending_label);
}

const char *
sys_pool_name(const struct sys_pool *p)
{
	return str_empty(p->label) ? p->uuid.s : p->label;
}

void
sys_pool_fini(struct sys_pool *p)
{
	free(p->label);
	free(p->replicas);
	free(p->ranks);
	*p = (struct sys_pool)SYS_POOL_INIT;
}

int
sys_pool_dup(const struct sys_pool *p, struct sys_pool *ret)
{
	struct sys_pool c = *p;

	c.label    = strdup(p->label != NULL ? p->label : "");
	c.ranks    = strdup(p->ranks != NULL ? p->ranks : "");
	c.replicas = calloc(p->n_replicas + 1, sizeof(*c.replicas));
	if (c.label == NULL || c.ranks == NULL || c.replicas == NULL) {
		sys_pool_fini(&c);
		return -ENOMEM;
	}
	if (p->n_replicas > 0)
		memcpy(c.replicas, p->replicas, p->n_replicas * sizeof(*c.replicas));
	*ret = c;
	return 0;
}

const struct sys_pool *
sys_pools_by_uuid(const struct sys_pools *ps, const struct uuid *uuid)
{
	size_t at = sorted_position(i, ps->n, strcmp(ps->v[i]->uuid.s, uuid->s) < 0);

	return at < ps->n && strcmp(ps->v[at]->uuid.s, uuid->s) == 0 ? ps->v[at] : NULL;
}

const struct sys_pool *
sys_pools_by_label(const struct sys_pools *ps, const char *label)
{
	for (size_t i = 0; i < ps->n && !str_empty(label); i++) {
		if (str_eq(ps->v[i]->label, label))
			return ps->v[i];
	}
	return NULL;
}
