/*
 * Methods of the management module that a pool's leader answers from its state: properties, ACL, handles, the map.
 */
#include <string.h>

#include "common/str.h"
#include "embedded/pool_ext.h"
#include "engine/elog.h"
#include "engine/pool_call.h"
#include "mgmt/acl.pb-c.h"
#include "mgmt/cont.pb-c.h"
#include "mgmt/pool.pb-c.h"

/* ---- properties ---- */

int
eng_prop_values(Mgmt__PoolProperty *const *from, size_t n, struct ps_prop_value *to)
{
	for (size_t i = 0; i < n; i++) {
		to[i] = (struct ps_prop_value){.number = from[i]->number};
		if (from[i]->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL)
			to[i].text = from[i]->strval;
		else if (from[i]->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL)
			to[i].value = from[i]->numval;
		else
			return -EINVAL;
	}
	return 0;
}

static int32_t
set_props(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const Mgmt__PoolSetPropReq            *m = MSG(arg, Mgmt__PoolSetPropReq);
	_cleanup_(freep) struct ps_prop_value *v = calloc(m->n_properties + 1, sizeof(*v));

	if (v == NULL)
		return -DER_NOMEM;
	return eng_prop_values(m->properties, m->n_properties, v) < 0
		   ? -DER_INVAL
		   : ps_rule_set_props(s, e, v, m->n_properties);
}

static void
props_set(struct eng_pool_call *c)
{
	const Mgmt__PoolSetPropReq *m = MSG(c, Mgmt__PoolSetPropReq);
	struct eng_replica         *r = eng_replica_leading(c->e, c->pool.s);
	uint32_t                    ranks[PS_REPLICAS_MAX];

	eng_notes_warn_props(&c->notes, m->properties, m->n_properties);
	for (size_t i = 0; r != NULL && i < m->n_properties; i++) {
		if (m->properties[i]->number != PS_PROP_SVC_RF)
			continue;
		if (ps_replicas_of_factor((uint32_t)m->properties[i]->numval) <
		    eng_replica_ranks(r, ranks))
			eng_notes_warn(&c->notes, "lowering property svc_rf has no effect on existing "
						  "replicas: the embedded engine keeps them");
		eng_replica_heal(r); /* adds replicas for a higher value */
	}
	eng_pool_reply_status(c, 0);
}

/* `[0-2]`, with brackets also around a single rank. */
static char *
replica_list(const struct eng_replica *r)
{
	struct rank_set        set = RANK_SET_INIT;
	uint32_t               ranks[PS_REPLICAS_MAX];
	size_t                 n    = eng_replica_ranks(r, ranks);
	_cleanup_(freep) char *text = NULL;
	int                    err  = 0;

	for (size_t i = 0; i < n && err == 0; i++)
		err = rank_set_add(&set, ranks[i]);
	if (err == 0)
		text = rank_set_text(&set);
	rank_set_fini(&set);
	return text != NULL ? str_format("[%s]", text) : NULL;
}

/* 0: to has the value; 1: there is no such property. */
static int32_t
get_prop(const struct ps_pool *p, char *replicas, uint32_t number, Mgmt__PoolProperty *to)
{
	mgmt__pool_property__init(to);
	to->number     = number;
	to->value_case = MGMT__POOL_PROPERTY__VALUE_STRVAL;
	switch (number) {
	case PS_PROP_LABEL:
		to->strval = (char *)p->props.label;
		return 0;
	case PS_PROP_OWNER:
		to->strval = (char *)p->access.owner;
		return 0;
	case PS_PROP_OWNER_GROUP:
		to->strval = (char *)p->access.owner_group;
		return 0;
	case PS_PROP_SVC_LIST:
		to->strval = replicas;
		return 0;
	case PS_PROP_ACL:
		return -DER_INVAL;
	default:
		to->value_case = MGMT__POOL_PROPERTY__VALUE_NUMVAL;
		to->numval     = ps_prop_is_number(number) ? p->props.number[number] : 0;
		return ps_prop_is_number(number) ? 0 : 1;
	}
}

static void
get_props(struct eng_pool_call *c)
{
	const Mgmt__PoolGetPropReq           *m        = MSG(c, Mgmt__PoolGetPropReq);
	size_t                                n        = m->n_properties;
	struct eng_replica                   *r        = eng_pool_leader(c);
	Mgmt__PoolGetPropResp                 resp     = MGMT__POOL_GET_PROP_RESP__INIT;
	_cleanup_(freep) Mgmt__PoolProperty  *props    = calloc(n + 1, sizeof(*props));
	_cleanup_(freep) Mgmt__PoolProperty **list     = calloc(n + 1, sizeof(*list));
	_cleanup_(freep) char                *replicas = NULL;

	if (r == NULL)
		return;
	replicas    = replica_list(r);
	resp.status = n == 0 ? -DER_INVAL : 0;
	if (props == NULL || list == NULL || replicas == NULL)
		resp.status = -DER_NOMEM;
	for (size_t i = 0; i < n && resp.status == 0; i++) {
		int32_t got = get_prop(&ps_svc_state(r->svc)->pool, replicas,
				       m->properties[i]->number, &props[i]);

		if (got == 0)
			list[resp.n_properties++] = &props[i];
		resp.status = MIN(got, 0);
	}
	/* A stored rd_fac must not read as redundancy. */
	for (size_t i = 0; i < resp.n_properties; i++)
		if (list[i]->number == PS_PROP_RD_FAC)
			eng_notes_warn_props(&c->notes, &list[i], 1);
	resp.properties = list;
	if (resp.status < 0)
		resp.n_properties = 0;
	eng_pool_reply(c, &resp.base);
}

/* ---- ACL ---- */

static void
reply_acl(struct eng_pool_call *c)
{
	struct eng_replica     *r    = eng_pool_leader(c);
	Mgmt__AccessControlList acl  = MGMT__ACCESS_CONTROL_LIST__INIT;
	Mgmt__ACLResp           resp = MGMT__ACLRESP__INIT;
	const struct ps_access *a;
	bool                    ok = true;

	if (r == NULL)
		return;
	a               = &ps_svc_state(r->svc)->pool.access;
	acl.owner_user  = (char *)a->owner;
	acl.owner_group = (char *)a->owner_group;
	acl.entries     = calloc(a->entries.n + 1, sizeof(char *));
	for (size_t i = 0; i < a->entries.n && acl.entries != NULL && ok; i++) {
		acl.entries[i] = ace_format(&a->entries.v[i]);
		ok             = acl.entries[i] != NULL;
		acl.n_entries += ok;
	}
	resp.acl    = &acl;
	resp.status = ok && acl.entries != NULL ? 0 : -DER_NOMEM;
	eng_pool_reply(c, &resp.base);
	while (acl.n_entries > 0)
		free(acl.entries[--acl.n_entries]);
	free(acl.entries);
}

static int32_t
overwrite_acl(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const Mgmt__ModifyACLReq *m = MSG(arg, Mgmt__ModifyACLReq);

	return ps_rule_change_acl(s, e, PS_ACL_OVERWRITE, m->entries, m->n_entries);
}

static int32_t
update_acl(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const Mgmt__ModifyACLReq *m = MSG(arg, Mgmt__ModifyACLReq);

	return ps_rule_change_acl(s, e, PS_ACL_UPDATE, m->entries, m->n_entries);
}

static int32_t
delete_acl(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	return ps_rule_change_acl(s, e, PS_ACL_DELETE, &MSG(arg, Mgmt__DeleteACLReq)->principal, 1);
}

/* ---- handles ---- */

static int32_t
evict(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	struct eng_pool_call     *c = arg;
	const Mgmt__PoolEvictReq *m = MSG(c, Mgmt__PoolEvictReq);
	struct ps_eviction        v = {0};

	if (m->n_handles > 0) {
		v.handles   = m->handles;
		v.n_handles = m->n_handles;
	} else if (m->destroy) {
		v.destroy = true;
		v.force   = m->force_destroy;
	} else if (m->machine[0] != '\0') {
		v.machine = m->machine;
	}
	for (size_t i = 0; i < m->n_handles; i++) {
		struct uuid uuid;

		if (uuid_from_text(m->handles[i], &uuid) < 0)
			return -DER_INVAL;
	}
	return ps_rule_evict(s, e, &v, &c->count);
}

static void
reply_evicted(struct eng_pool_call *c)
{
	Mgmt__PoolEvictResp resp = MGMT__POOL_EVICT_RESP__INIT;

	resp.count = (int32_t)c->count;
	eng_pool_reply(c, &resp.base);
}

/* The pool's ranks may know openings that are gone. */
static void
evicted(struct eng_pool_call *c)
{
	if (c->count > 0)
		eng_pool_revoke(c, reply_evicted);
	else
		reply_evicted(c);
}

/* ---- the map ---- */

static int32_t
exclude(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	struct eng_pool_call       *c = arg;
	char                        holders[PS_HOLDERS_TEXT_MAX];
	const Mgmt__PoolExcludeReq *m = MSG(c, Mgmt__PoolExcludeReq);
	struct ps_selection sel = {.rank = m->rank, .targets = m->target_idx, .n = m->n_target_idx};

	if (ps_holds_values(s, &sel, holders))
		eng_notes_warn(&c->notes,
			       "values of %s on rank %u are unavailable until it is reintegrated: "
			       "the embedded engine keeps one copy of each value",
			       holders, m->rank);
	return ps_rule_exclude(s, e, &sel, c->e->env.pool_rf, m->force);
}

static int32_t
drain(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const Mgmt__PoolDrainReq *m = MSG(arg, Mgmt__PoolDrainReq);
	struct ps_selection sel = {.rank = m->rank, .targets = m->target_idx, .n = m->n_target_idx};

	return ps_rule_drain(s, e, &sel);
}

/* A drain leaves the service's replicas where they are. */
static void
drained(struct eng_pool_call *c)
{
	const struct eng_replica *r    = eng_replica_leading(c->e, c->pool.s);
	uint32_t                  rank = MSG(c, Mgmt__PoolDrainReq)->rank, ranks[PS_REPLICAS_MAX];
	size_t                    n    = r != NULL ? eng_replica_ranks(r, ranks) : 0;

	if (n > 0 && rank_is_among(rank, ranks, n))
		eng_notes_warn(&c->notes,
			       "rank %u keeps its replica of the service of pool %s; the pool "
			       "needs %zu of its %zu replicas running",
			       rank, ps_svc_state(r->svc)->pool.props.label, n / 2 + 1, n);
	eng_pool_reply_status(c, 0);
}

/* ---- containers ---- */

static int32_t
set_cont_owner(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	const Mgmt__ContSetOwnerReq *m = MSG(arg, Mgmt__ContSetOwnerReq);

	return ps_rule_cont_set_owner(s, e, m->cont_id, m->owner_user, m->owner_group);
}

static void
list_conts(struct eng_pool_call *c)
{
	struct eng_replica                         *r     = eng_pool_leader(c);
	Mgmt__ListContResp                          resp  = MGMT__LIST_CONT_RESP__INIT;
	_cleanup_(freep) Mgmt__ListContResp__Cont  *conts = NULL;
	_cleanup_(freep) Mgmt__ListContResp__Cont **list  = NULL;
	const struct ps_state                      *s;

	if (r == NULL)
		return;
	s     = ps_svc_state(r->svc);
	conts = calloc(s->conts.n + 1, sizeof(*conts));
	list  = calloc(s->conts.n + 1, sizeof(*list));
	if (conts == NULL || list == NULL)
		resp.status = -DER_NOMEM;
	for (size_t i = 0; i < s->conts.n && resp.status == 0; i++) {
		if (s->conts.v[i].destroying)
			continue;
		mgmt__list_cont_resp__cont__init(&conts[i]);
		conts[i].uuid             = s->conts.v[i].uuid.s;
		list[resp.n_containers++] = &conts[i];
	}
	resp.containers = list;
	if (s->handles.n > 0) {
		Embedded__PoolExtension ext = EMBEDDED__POOL_EXTENSION__INIT;

		ext.has_clients = true;
		if (pool_ext_add(&resp.base, &ext) < 0)
			resp.status = -DER_NOMEM;
	}
	eng_pool_reply(c, &resp.base);
}

/* ---- upgrade, rebuild, self-healing ---- */

/* Pools of this engine have its own layout version, so there is nothing to upgrade; a newer one was refused at the start. */
static void
upgrade(struct eng_pool_call *c)
{
	struct eng_replica *r = eng_pool_leader(c);

	if (r != NULL)
		eng_pool_reply_status(
		    c, ps_svc_state(r->svc)->pool.props.number[PS_PROP_GLOBAL_VERSION] ==
			       PS_LAYOUT_VERSION
			   ? 0
			   : -DER_NOTSUPPORTED);
}

/* No data are ever moved, so no rebuild waits to be started, and none runs that could be stopped. */
static void
rebuild(struct eng_pool_call *c)
{
	eng_pool_reply_status(
	    c,
	    fault_plain(
		&c->notes.why, -DER_NOTSUPPORTED,
		"the embedded engine keeps one copy of each value and has no rebuild; `" CMD_NAME(
		    "dmg pool reintegrate") "` brings back the values of an excluded rank"));
}

/* What the system wants done by itself; -DER_INVAL: a word that is none. */
static int32_t
read_policy(const char *text, bool *ret_exclude)
{
	_cleanup_(freep) char *copy = strdup(text);
	char                  *save = NULL;

	*ret_exclude = false;
	if (copy == NULL)
		return -DER_NOMEM;
	if (str_eq(text, "none"))
		return 0;
	for (char *w = strtok_r(copy, ";", &save); w != NULL; w = strtok_r(NULL, ";", &save)) {
		if (str_eq(w, "pool_exclude"))
			*ret_exclude = true;
		else if (!str_eq(w, "exclude") && !str_eq(w, "pool_rebuild"))
			return -DER_INVAL;
	}
	return 0;
}

static void
self_heal(struct eng_pool_call *c)
{
	struct eng_replica *r = eng_pool_leader(c);
	bool                exclude_dead;
	int32_t             status;

	if (r == NULL)
		return;
	status = read_policy(MSG(c, Mgmt__PoolSelfHealEvalReq)->sys_prop_val, &exclude_dead);
	if (status == 0 && exclude_dead)
		eng_replica_exclude_dead(r);
	eng_pool_reply_status(c, status);
}

const struct eng_pool_method eng_pool_admin_methods[] = {
    {DRPC_MGMT_POOL_SET_PROP, &mgmt__pool_set_prop_req__descriptor, NULL, set_props, props_set},
    {DRPC_MGMT_POOL_GET_PROP, &mgmt__pool_get_prop_req__descriptor, get_props, NULL, NULL},
    {DRPC_MGMT_POOL_GET_ACL, &mgmt__get_aclreq__descriptor, reply_acl, NULL, NULL},
    {DRPC_MGMT_POOL_OVERWRITE_ACL, &mgmt__modify_aclreq__descriptor, NULL, overwrite_acl,
     reply_acl},
    {DRPC_MGMT_POOL_UPDATE_ACL, &mgmt__modify_aclreq__descriptor, NULL, update_acl, reply_acl},
    {DRPC_MGMT_POOL_DELETE_ACL, &mgmt__delete_aclreq__descriptor, NULL, delete_acl, reply_acl},
    {DRPC_MGMT_POOL_EVICT, &mgmt__pool_evict_req__descriptor, NULL, evict, evicted},
    {DRPC_MGMT_POOL_EXCLUDE, &mgmt__pool_exclude_req__descriptor, NULL, exclude, NULL},
    {DRPC_MGMT_POOL_DRAIN, &mgmt__pool_drain_req__descriptor, NULL, drain, drained},
    {DRPC_MGMT_CONT_SET_OWNER, &mgmt__cont_set_owner_req__descriptor, NULL, set_cont_owner, NULL},
    {DRPC_MGMT_LIST_CONTAINERS, &mgmt__list_cont_req__descriptor, list_conts, NULL, NULL},
    {DRPC_MGMT_POOL_UPGRADE, &mgmt__pool_upgrade_req__descriptor, upgrade, NULL, NULL},
    {DRPC_MGMT_POOL_REBUILD_START, &mgmt__pool_rebuild_start_req__descriptor, rebuild, NULL, NULL},
    {DRPC_MGMT_POOL_REBUILD_STOP, &mgmt__pool_rebuild_stop_req__descriptor, rebuild, NULL, NULL},
    {DRPC_MGMT_POOL_SELF_HEAL_EVAL, &mgmt__pool_self_heal_eval_req__descriptor, self_heal, NULL,
     NULL},
    {0},
};
