/*
 * The administrator's requests: each makes a changed copy of the pool's record and has it stored whole.
 */
#include "poolsvc/rules.h"

#include "common/pool_prop.h"
#include "common/str.h"

#define NO_LABEL "pool_label_not_set" /* what DAOS calls a pool without one */

/* ---- a new pool ---- */

static int32_t
set_access(struct ps_pool *p, const struct ps_new_pool *n)
{
	struct ps_prop_value v[2];
	size_t               n_given = 0;
	int32_t              r       = ps_access_default(false, &p->access);

	if (r == 0 && n->n_acl > 0)
		r = ps_access_replace(&p->access, n->acl, n->n_acl, n->why);
	if (n->owner != NULL && n->owner[0] != '\0')
		v[n_given++] = (struct ps_prop_value){.number = PS_PROP_OWNER, .text = n->owner};
	if (n->owner_group != NULL && n->owner_group[0] != '\0')
		v[n_given++] =
		    (struct ps_prop_value){.number = PS_PROP_OWNER_GROUP, .text = n->owner_group};
	return r == 0 ? ps_props_set(&p->props, &p->access, v, n_given, true, n->why) : r;
}

int32_t
ps_new_pool_check(const struct ps_new_pool *n, const struct ps_places *places, struct ps_pool *ret)
{
	struct ps_pool p = {0};
	int32_t        r;

	if (uuid_from_text(n->uuid, &p.uuid) < 0 || places->list.n == 0)
		return -DER_INVAL;
	memcpy(p.tier_bytes, n->tier_bytes, sizeof(p.tier_bytes));
	ps_props_default(&p.props);
	if (n->n_replicas > 0)
		p.props.number[PS_PROP_SVC_RF] = ps_factor_of_replicas(n->n_replicas);
	r = set_access(&p, n);
	if (r == 0)
		r = ps_props_set(&p.props, &p.access, n->props, n->n_props, true, n->why);
	if (r == 0 &&
	    pool_prop_check_rd_fac(p.props.number[PS_PROP_RD_FAC], places->n_domains, n->why) < 0)
		r = -DER_INVAL;
	if (r == 0 && str_eq(p.props.label, NO_LABEL))
		r = fault_plain(n->why, -DER_INVAL, "the label " NO_LABEL " is reserved");
	if (r < 0)
		ps_pool_fini(&p);
	else
		*ret = p;
	return r;
}

int32_t
ps_pool_add_ranks(struct ps_pool *p, const struct ps_places *places, const uint32_t *n_targets)
{
	int32_t r = 0;

	for (size_t i = 0; i < places->list.n && r == 0; i++)
		r = ps_map_add_rank(&p->map, &places->list.v[i], n_targets[i]);
	p->map.version = MAX(p->map.version, 1U);
	return r;
}

/* ---- requests ---- */

/* Stores the changed copy, and lets go of it in any case. */
static int32_t
store_pool_take(struct ps_edit *e, struct ps_pool *p, int32_t r)
{
	if (r == 0)
		r = ps_edit_put_pool(e, p);
	ps_pool_fini(p);
	return r;
}

int32_t
ps_rule_set_props(const struct ps_state *s, struct ps_edit *e, const struct ps_prop_value *v,
		  size_t n)
{
	struct ps_pool p;

	if (n == 0)
		return -DER_INVAL;
	if (ps_pool_copy(&s->pool, &p) < 0)
		return -DER_NOMEM;
	return store_pool_take(e, &p, ps_props_set(&p.props, &p.access, v, n, false, e->why));
}

static int32_t
remove_entry(struct ps_access *a, const char *principal, struct fault *why)
{
	int32_t r = ps_access_remove(a, principal);

	if (r == 0)
		return 0;
	return fault_plain(why, r, "principal \"%.*s\" %s", ACL_ENTRY_MAX, principal,
			   r == -DER_NONEXIST
			       ? "has no entry in the ACL"
			       : "must be u:NAME@, g:NAME@, OWNER@, GROUP@ or EVERYONE@");
}

int32_t
ps_rule_change_acl(const struct ps_state *s, struct ps_edit *e, enum ps_acl_change how,
		   char *const *entries, size_t n)
{
	struct ps_pool p;
	int32_t        r;

	if (ps_pool_copy(&s->pool, &p) < 0)
		return -DER_NOMEM;
	if (how == PS_ACL_OVERWRITE)
		r = ps_access_replace(&p.access, entries, n, e->why);
	else if (how == PS_ACL_UPDATE)
		r = ps_access_merge(&p.access, entries, n, e->why);
	else
		r = n == 1 ? remove_entry(&p.access, entries[0], e->why) : -DER_INVAL;
	return store_pool_take(e, &p, r);
}

int32_t
ps_rule_change_map(const struct ps_state *s, struct ps_edit *e, enum ps_map_op op,
		   const struct ps_selection *sel, size_t max_failed, bool dead)
{
	struct ps_pool  p;
	struct ps_rank *rank;
	int32_t         r;

	if (ps_pool_copy(&s->pool, &p) < 0)
		return -DER_NOMEM;
	r = ps_map_change(&p.map, op, sel);
	if (r == 0)
		r = ps_state_settle(s, NULL, &p.map);
	if (r == 0 && op == PS_MAP_EXCLUDE && p.map.version != s->pool.map.version &&
	    ps_map_failed_domains(&p.map) > max_failed)
		r = -DER_RF;
	rank = ps_map_rank(&p.map, sel->rank);
	if (rank != NULL && dead)
		rank->dead = true;
	/* A rank that dies after it left the pool may still have a service replica to replace. */
	if (r == 0 && p.map.version == s->pool.map.version &&
	    (!dead || ps_map_rank(&s->pool.map, sel->rank)->dead)) {
		ps_pool_fini(&p);
		return 0;
	}
	return store_pool_take(e, &p, r);
}

int32_t
ps_rule_extend(const struct ps_state *s, struct ps_edit *e, const struct ps_places *places,
	       const uint32_t *n_targets)
{
	struct ps_pool p;
	int32_t        r;

	if (ps_pool_copy(&s->pool, &p) < 0)
		return -DER_NOMEM;
	r = ps_pool_add_ranks(&p, places, n_targets);
	if (r == 0 && p.map.version == s->pool.map.version) {
		ps_pool_fini(&p);
		return 0;
	}
	return store_pool_take(e, &p, r);
}

/* ---- eviction ---- */

static bool
is_evicted(const struct ps_handle *h, const struct ps_eviction *v)
{
	for (size_t i = 0; i < v->n_handles; i++) {
		if (str_eq_nocase(h->uuid.s, v->handles[i]))
			return true;
	}
	if (v->n_handles > 0)
		return false;
	return v->machine == NULL || str_eq(h->machine, v->machine);
}

static int32_t
set_closed(const struct ps_state *s, struct ps_edit *e, bool closed)
{
	struct ps_pool p;

	if (s->pool.closed == closed)
		return 0;
	if (ps_pool_copy(&s->pool, &p) < 0)
		return -DER_NOMEM;
	p.closed = closed;
	return store_pool_take(e, &p, 0);
}

int32_t
ps_rule_reopen(const struct ps_state *s, struct ps_edit *e)
{
	return set_closed(s, e, false);
}

int32_t
ps_rule_evict(const struct ps_state *s, struct ps_edit *e, const struct ps_eviction *v,
	      uint32_t *ret_count)
{
	uint32_t count = 0;
	int32_t  r     = 0;

	vec_foreach (&s->handles, h) {
		if (r < 0 || !is_evicted(h, v))
			continue;
		if (v->destroy && !v->force)
			return fault_plain(e->why, -DER_BUSY,
					   "clients are connected; --force disconnects them");
		r = ps_edit_remove_handle(e, h->uuid.s);
		count++;
	}
	if (r == 0 && v->destroy)
		r = set_closed(s, e, true);
	if (r == 0)
		*ret_count = count;
	return r;
}

/* ---- containers ---- */

int32_t
ps_rule_cont_set_owner(const struct ps_state *s, struct ps_edit *e, const char *cont,
		       const char *owner, const char *owner_group)
{
	const struct ps_cont *c = ps_state_cont(s, cont, false);
	struct ps_cont        changed;

	if (c == NULL)
		return fault_plain(e->why, -DER_NONEXIST, "the pool has no container %.*s",
				   LABEL_MAX, cont);
	if ((owner[0] == '\0' && owner_group[0] == '\0') || strlen(owner) > ACL_PRINCIPAL_MAX ||
	    strlen(owner_group) > ACL_PRINCIPAL_MAX)
		return -DER_INVAL;
	if ((owner[0] != '\0' && !acl_principal_is_valid(owner)) ||
	    (owner_group[0] != '\0' && !acl_principal_is_valid(owner_group)))
		return -DER_INVAL;
	changed = *c; /* shares what c owns, only to be stored */
	if (owner[0] != '\0')
		memcpy(changed.access.owner, owner, strlen(owner) + 1);
	if (owner_group[0] != '\0')
		memcpy(changed.access.owner_group, owner_group, strlen(owner_group) + 1);
	return ps_edit_put_cont(e, &changed);
}
