/*
 * Properties of pools. Names and values are checked here, so that a misspelt one never travels; what a value means is
 * the engine's business.
 */
#include <daos_control/pool.h>

#include "common/pool_prop.h"
#include "control/control_private.h"
#include "control/pool/pool_wire.h"

void
ctl_pool_setting_fill(const struct pool_setting *s, Mgmt__PoolProperty *m)
{
	mgmt__pool_property__init(m);
	m->number = s->prop->number;
	if (s->value.state == POOL_PROP_IS_TEXT) {
		m->value_case = MGMT__POOL_PROPERTY__VALUE_STRVAL;
		m->strval     = ctl_readonly(s->value.text);
	} else {
		m->value_case = MGMT__POOL_PROPERTY__VALUE_NUMVAL;
		m->numval     = s->value.number;
	}
}

int
daosctl_pool_set_props(struct daosctl *c, const char *pool, const char *settings,
		       struct daosctl_error *e)
{
	_cleanup_(pool_settings_fini) struct pool_settings s    = {0};
	Mgmt__PoolSetPropReq                               m    = MGMT__POOL_SET_PROP_REQ__INIT;
	_cleanup_(freep) Mgmt__PoolProperty               *rows = NULL;
	_cleanup_(freep) Mgmt__PoolProperty              **list = NULL;
	struct fault                                       f    = FAULT_INIT;
	int                                                r = pool_settings_add(&s, settings, &f);

	if (r != 0) {
		ctl_error_from_fault(e, &f);
		return r;
	}
	if (s.list.n == 0) /* of "," nothing is left */
		return ctl_error_set(e, -EINVAL, "empty properties list");
	rows = calloc(s.list.n, sizeof(*rows));
	list = calloc(s.list.n, sizeof(*list));
	if (rows == NULL || list == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	for (size_t i = 0; i < s.list.n; i++) {
		ctl_pool_setting_fill(&s.list.v[i], &rows[i]);
		list[i] = &rows[i];
	}
	m.id           = ctl_readonly(pool);
	m.n_properties = s.list.n;
	m.properties   = list;
	return ctl_ms_sync(c,
			   &(struct ctl_sync_opts){.method        = "PoolSetProp",
						   .req           = &m.base,
						   .retry         = CTL_RETRY_POOL,
						   .what          = "pool set-prop",
						   .plain_contact = true},
			   e);
}

/* ---- get ---- */

/* The properties asked for, in the order they are shown. */
struct wanted {
	const struct pool_prop   **v;
	size_t                     n;
	struct daosctl_pool_props *ret;
};

static const Mgmt__PoolProperty *
find_answer(const Mgmt__PoolGetPropResp *m, uint32_t number)
{
	for (size_t i = 0; i < m->n_properties; i++)
		if (m->properties[i]->number == number)
			return m->properties[i];
	return NULL;
}

static void
take_prop(struct ctl_arena *a, const struct pool_prop *p, const Mgmt__PoolProperty *m,
	  struct daosctl_pool_prop *ret)
{
	bool                   counts = p->kind == POOL_PROP_NUMBER || p->kind == POOL_PROP_SIZE;
	struct pool_prop_value value  = {0};

	if (m->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL)
		value = (struct pool_prop_value){.state = POOL_PROP_IS_TEXT, .text = m->strval};
	else if (m->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL)
		value = (struct pool_prop_value){.state = POOL_PROP_IS_NUMBER, .number = m->numval};
	*ret = (struct daosctl_pool_prop){
	    .name        = p->name,
	    .description = p->title,
	    .text        = ctl_arena_take(a, pool_prop_text(p, &value)),
	    .number      = value.number,
	};
	if (p->kind == POOL_PROP_RANKS)
		ret->type = DAOSCTL_PROP_RANKS;
	else if (counts && value.state == POOL_PROP_IS_NUMBER)
		ret->type = DAOSCTL_PROP_NUMBER;
}

static int
take_props(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__PoolGetPropResp                 *m = (const Mgmt__PoolGetPropResp *)message;
	struct wanted                               *w = arg;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
	struct daosctl_pool_prop                    *v;
	size_t                                       n = 0;
	int                                          r = ctl_arena_new(&a);

	if (r != 0)
		return r;
	v = ctl_arena_alloc(a, w->n, sizeof(*v));
	for (size_t i = 0; v != NULL && i < w->n; i++) {
		const Mgmt__PoolProperty *answer = find_answer(m, w->v[i]->number);

		if (answer != NULL) /* an older pool lacks some */
			take_prop(a, w->v[i], answer, &v[n++]);
	}
	r = ctl_arena_error(a);
	if (r == 0)
		*w->ret = (struct daosctl_pool_props){.v = v, .n = n, .memory = TAKE_PTR(a)};
	return r;
}

void
daosctl_pool_props_fini(struct daosctl_pool_props *p)
{
	(void)ctl_arena_free(p->memory);
	*p = (struct daosctl_pool_props){0};
}

static int
choose_props(const char *names, struct wanted *w, struct daosctl_error *e)
{
	_cleanup_(keyvals_fini) struct keyvals kv  = {0};
	struct fault                           f   = FAULT_INIT;
	size_t                                 all = 0;
	bool                                   named;
	int                                    r = 0;

	while (pool_prop_at(all) != NULL)
		all++;
	if (names != NULL)
		r = pool_prop_names_parse(names, &kv, &f);
	if (r != 0) {
		ctl_error_from_fault(e, &f);
		return r;
	}
	w->v = calloc(all + 1, sizeof(*w->v));
	if (w->v == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	named = kv.list.n > 0; /* a comma alone names none */
	w->n  = named ? kv.list.n : all;
	for (size_t i = 0; i < w->n; i++)
		w->v[i] = named ? pool_prop_find(kv.list.v[i].key) : pool_prop_at(i);
	return 0;
}

int
daosctl_pool_get_props(struct daosctl *c, const char *pool, const char *names,
		       struct daosctl_pool_props *ret, struct daosctl_error *e)
{
	Mgmt__PoolGetPropReq                  m    = MGMT__POOL_GET_PROP_REQ__INIT;
	struct wanted                         w    = {0};
	_cleanup_(freep) Mgmt__PoolProperty  *rows = NULL;
	_cleanup_(freep) Mgmt__PoolProperty **list = NULL;
	struct daosctl_pool_props             resp;
	int                                   r = choose_props(names, &w, e);

	if (r != 0)
		return r;
	rows = calloc(w.n + 1, sizeof(*rows));
	list = calloc(w.n + 1, sizeof(*list));
	if (rows == NULL || list == NULL) {
		free(w.v);
		return ctl_error_set(e, -ENOMEM, "out of memory");
	}
	for (size_t i = 0; i < w.n; i++) {
		mgmt__pool_property__init(&rows[i]);
		rows[i].number = w.v[i]->number;
		list[i]        = &rows[i];
	}
	m.id           = ctl_readonly(pool);
	m.n_properties = w.n;
	m.properties   = list;
	w.ret          = &resp;
	r              = ctl_ms_sync(c,
				     &(struct ctl_sync_opts){.method        = "PoolGetProp",
							     .req           = &m.base,
							     .retry         = CTL_RETRY_POOL,
							     .plain_contact = true,
							     .take          = take_props,
							     .arg           = &w},
				     e);
	free(w.v);
	if (r == 0)
		*ret = resp;
	return r;
}
