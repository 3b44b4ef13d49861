/*
 * Reads what the embedded engine adds to its responses: warnings, and the state of a pool's values.
 */
#include "control/pool/pool_notes.h"

#include "control/control_private.h"
#include "embedded/pool_ext.h"

void
daosctl_pool_on_warning(struct daosctl *c, daosctl_pool_warning_fn fn, void *arg)
{
	c->pool_warning     = fn;
	c->pool_warning_arg = arg;
}

void
ctl_report_pool_warnings(const struct daosctl *c, const ProtobufCMessage *resp)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext = NULL;

	if (c->pool_warning == NULL)
		return;
	if (pool_ext_read(resp, &ext) < 0)
		c->pool_warning("the engine's warnings cannot be read", c->pool_warning_arg);
	for (size_t i = 0; ext != NULL && i < ext->n_warnings; i++)
		c->pool_warning(ext->warnings[i], c->pool_warning_arg);
}

static struct daosctl_value_set
copy_set(struct ctl_arena *a, const Embedded__ValueSet *m)
{
	if (m == NULL)
		return (struct daosctl_value_set){.ranks = ""};
	return (struct daosctl_value_set){
	    .ranks           = ctl_arena_text(a, m->ranks),
	    .containers      = ctl_arena_texts(a, m->containers, m->n_containers),
	    .n_containers    = m->n_containers,
	    .container_count = m->container_count,
	};
}

int
ctl_pool_take_values(struct ctl_arena *a, const ProtobufCMessage *resp,
		     struct ctl_pool_health *health)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext = NULL;
	int                                                r   = pool_ext_read(resp, &ext);

	if (ext == NULL || ext->values == NULL)
		return r;
	health->has_values = true;
	health->values     = (struct daosctl_pool_values){
		.copies         = ext->values->copies,
		.unavailable    = copy_set(a, ext->values->unavailable),
		.lost           = copy_set(a, ext->values->lost),
		.draining_ranks = ctl_arena_text(a, ext->values->draining_ranks),
        };
	return 0;
}

const struct daosctl_pool_values *
daosctl_pool_get_values(const struct daosctl_pool *p)
{
	const struct ctl_pool_health *health = (const struct ctl_pool_health *)p->rebuild;

	return health != NULL && health->has_values ? &health->values : NULL;
}
