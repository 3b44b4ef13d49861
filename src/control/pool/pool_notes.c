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
		     const struct daosctl_pool_values **ret)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext = NULL;
	struct daosctl_pool_values                        *values;
	int                                                r = pool_ext_read(resp, &ext);

	if (ext == NULL || ext->values == NULL)
		return r;
	values = ctl_arena_alloc(a, 1, sizeof(*values));
	if (values == NULL)
		return -ENOMEM;
	*values = (struct daosctl_pool_values){
	    .copies         = ext->values->copies,
	    .unavailable    = copy_set(a, ext->values->unavailable),
	    .lost           = copy_set(a, ext->values->lost),
	    .draining_ranks = ctl_arena_text(a, ext->values->draining_ranks),
	};
	*ret = values;
	return 0;
}
