/*
 * What clients may do: connections by the pool's ACL, containers by their own.
 */
#include "common/str.h"
#include "poolsvc/rules.h"

/* ---- connections ---- */

/* Finer rights of a pool: r means t, w means c and d. */
static uint32_t
pool_capabilities(unsigned perms)
{
	uint32_t can = 0;

	if ((perms & (ACE_READ | ACE_GET_PROP)) != 0)
		can |= PS_CAN_READ;
	if ((perms & (ACE_WRITE | ACE_CREATE_CONT)) != 0)
		can |= PS_CAN_CREATE_CONT;
	if ((perms & (ACE_WRITE | ACE_DEL_CONT)) != 0)
		can |= PS_CAN_DEL_CONT;
	return can;
}

/* What is left of rights when something is opened with flags: all or nothing of what was asked. */
static uint32_t
granted(uint32_t can, uint32_t flags)
{
	if ((flags & PS_ACCESS_READ) != 0)
		return can & PS_CAN_READ;
	return (can & PS_CAN_READ) != 0 && (can & ~(uint32_t)PS_CAN_READ) != 0 ? can : 0;
}

static bool
flags_are_valid(uint32_t flags)
{
	uint32_t how = flags & (PS_ACCESS_READ | PS_ACCESS_READ_WRITE);

	return (flags & ~(uint32_t)(PS_ACCESS_READ | PS_ACCESS_READ_WRITE | PS_ACCESS_EXCLUSIVE)) ==
		   0 &&
	       (how == PS_ACCESS_READ || how == PS_ACCESS_READ_WRITE);
}

static int32_t
store_handle(struct ps_edit *e, const struct ps_connection *c, uint32_t capabilities)
{
	struct ps_handle h     = {.flags = c->flags, .capabilities = capabilities};
	const char      *group = c->who.group != NULL ? c->who.group : "";

	if (uuid_from_text(c->uuid, &h.uuid) < 0 || strlen(c->machine) > PS_MACHINE_MAX ||
	    strlen(c->who.user) > ACL_PRINCIPAL_MAX || strlen(group) > ACL_PRINCIPAL_MAX)
		return -DER_INVAL;
	memcpy(h.machine, c->machine, strlen(c->machine) + 1);
	memcpy(h.user, c->who.user, strlen(c->who.user) + 1);
	memcpy(h.group, group, strlen(group) + 1);
	h.groups.v = (char **)c->who.groups; /* borrowed: only to be stored */
	h.groups.n = c->who.n_groups;
	return ps_edit_put_handle(e, &h);
}

int32_t
ps_rule_connect(const struct ps_state *s, struct ps_edit *e, const struct ps_connection *c)
{
	const struct ps_handle *same = ps_state_handle(s, c->uuid);
	uint32_t                can;

	if (!flags_are_valid(c->flags))
		return -DER_INVAL;
	if (s->pool.closed)
		return -DER_BUSY;
	if (same != NULL)
		return same->flags == c->flags ? 0 : -DER_EXIST;
	can = granted(pool_capabilities(ps_access_permissions(&s->pool.access, &c->who)), c->flags);
	if ((can & PS_CAN_READ) == 0)
		return -DER_NO_PERM;
	vec_foreach (&s->handles, h) {
		if (((c->flags | h->flags) & PS_ACCESS_EXCLUSIVE) != 0)
			return -DER_BUSY;
	}
	return store_handle(e, c, can);
}

int32_t
ps_rule_disconnect(const struct ps_state *s, struct ps_edit *e, const char *handle)
{
	const struct ps_handle *h = ps_state_handle(s, handle);

	return h == NULL ? 0 : ps_edit_remove_handle(e, h->uuid.s);
}

/* ---- containers ---- */

static struct ps_identity
identity(const struct ps_handle *h)
{
	return (struct ps_identity){.user     = h->user,
				    .group    = h->group[0] != '\0' ? h->group : NULL,
				    .groups   = h->groups.v,
				    .n_groups = h->groups.n};
}

/* Targets in use, from a random one on, so that small containers do not all begin on the first. */
static int32_t
choose_targets(const struct ps_map *m, uint32_t seed, struct ps_cont *c)
{
	size_t all = ps_map_n_targets(m), n = 0;

	for (size_t i = 0; i < all && n < PS_CONT_TARGETS_MAX; i++) {
		uint32_t                number = (uint32_t)((seed + i) % all), rank, index;
		const struct ps_target *t      = ps_map_target(m, number, &rank, &index);

		if (t == NULL || t->state != PS_TARGET_UP_IN)
			continue;
		if (vec_push(&c->targets, number) < 0)
			return -DER_NOMEM;
		n++;
	}
	return n > 0 ? 0 : -DER_NOSPACE;
}

static int32_t
check_new_cont(const struct ps_state *s, const struct ps_new_cont *n)
{
	const struct ps_handle *h = ps_state_handle(s, n->handle);

	if (h == NULL)
		return -DER_NO_HDL;
	if ((h->capabilities & PS_CAN_CREATE_CONT) == 0)
		return -DER_NO_PERM;
	if (n->label[0] != '\0' && !label_is_valid(n->label))
		return -DER_INVAL;
	if (n->n_props > PS_CONT_PROPS_MAX)
		return -DER_INVAL;
	for (size_t i = 0; i < n->n_props; i++) {
		if (n->props[i].text != NULL && strlen(n->props[i].text) > PS_CONT_TEXT_MAX)
			return -DER_INVAL;
	}
	return 0;
}

int32_t
ps_rule_cont_create(const struct ps_state *s, struct ps_edit *e, const struct ps_new_cont *n)
{
	struct ps_cont          c = {.created_ns = n->now_ns};
	const struct ps_cont   *same;
	const struct ps_handle *h;
	int32_t                 r = check_new_cont(s, n);

	if (r < 0)
		return r;
	if (uuid_from_text(n->uuid, &c.uuid) < 0)
		return -DER_INVAL;
	same = ps_state_cont(s, c.uuid.s, true);
	if (same != NULL)
		return !same->destroying && str_eq(same->label, n->label) ? 0 : -DER_EXIST;
	if (ps_state_cont(s, n->label, true) != NULL)
		return -DER_EXIST;
	memcpy(c.label, n->label, strlen(n->label) + 1);
	r = ps_access_default(true, &c.access);
	if (r < 0)
		return r;
	h = ps_state_handle(s, n->handle);
	memcpy(c.access.owner, h->user, sizeof(h->user));
	if (h->group[0] != '\0')
		memcpy(c.access.owner_group, h->group, sizeof(h->group));
	r = choose_targets(&s->pool.map, n->seed, &c);
	for (size_t i = 0; i < n->n_props && r == 0; i++)
		r = vec_push(&c.props, n->props[i]) < 0 ? -DER_NOMEM : 0; /* texts are borrowed */
	if (r == 0)
		r = ps_edit_put_cont(e, &c);
	c.props.n = 0;
	ps_cont_fini(&c);
	return r;
}

static uint32_t
cont_capabilities(const struct ps_cont *c, const struct ps_handle *h)
{
	struct ps_identity who   = identity(h);
	unsigned           perms = ps_access_permissions(&c->access, &who);
	uint32_t           can   = 0;

	if ((perms & ACE_READ) != 0)
		can |= PS_CAN_READ;
	if ((perms & ACE_WRITE) != 0)
		can |= PS_CAN_WRITE;
	if ((perms & ACE_DEL_CONT) != 0)
		can |= PS_CAN_DEL_CONT;
	return can;
}

int32_t
ps_rule_cont_destroy_begin(const struct ps_state *s, struct ps_edit *e, const char *handle,
			   const char *cont, bool force, struct uuid *ret_cont)
{
	const struct ps_handle *h = ps_state_handle(s, handle);
	const struct ps_cont   *c = ps_state_cont(s, cont, true);
	struct ps_cont          changed;
	int32_t                 r = 0;

	if (h == NULL)
		return -DER_NO_HDL;
	if (c == NULL)
		return -DER_NONEXIST;
	if ((h->capabilities & PS_CAN_DEL_CONT) == 0 &&
	    (cont_capabilities(c, h) & PS_CAN_DEL_CONT) == 0)
		return -DER_NO_PERM;
	if (!c->destroying && !force && ps_state_openings_of(s, c) > 0)
		return -DER_BUSY;
	*ret_cont = c->uuid;
	if (c->destroying)
		return 0;
	vec_foreach (&s->openings, o) {
		if (r == 0 && str_eq(o->cont.s, c->uuid.s))
			r = ps_edit_remove_opening(e, o->uuid.s);
	}
	changed            = *c; /* shares what c owns, only to be stored */
	changed.destroying = true;
	return r == 0 ? ps_edit_put_cont(e, &changed) : r;
}

/* Targets that only waited for this container may go now. */
static int32_t
settle_without(const struct ps_state *s, const struct ps_cont *gone, struct ps_edit *e)
{
	struct ps_pool p;
	int32_t        r;

	if (ps_pool_copy(&s->pool, &p) < 0)
		return -DER_NOMEM;
	r = ps_state_settle(s, gone, &p.map);
	if (r == 0 && p.map.version != s->pool.map.version)
		r = ps_edit_put_pool(e, &p);
	ps_pool_fini(&p);
	return r;
}

int32_t
ps_rule_cont_destroy_finish(const struct ps_state *s, struct ps_edit *e, const char *cont)
{
	const struct ps_cont *c = ps_state_cont(s, cont, true);
	int32_t               r;

	if (c == NULL || !c->destroying)
		return 0;
	r = settle_without(s, c, e);
	return r == 0 ? ps_edit_remove_cont(e, c->uuid.s) : r;
}

int32_t
ps_rule_cont_open(const struct ps_state *s, struct ps_edit *e, const struct ps_cont_opening *o)
{
	const struct ps_handle  *h    = ps_state_handle(s, o->handle);
	const struct ps_cont    *c    = ps_state_cont(s, o->cont, false);
	const struct ps_opening *same = ps_state_opening(s, o->uuid);
	struct ps_opening new         = {.flags = o->flags};

	if (!flags_are_valid(o->flags) || uuid_from_text(o->uuid, &new.uuid) < 0)
		return -DER_INVAL;
	if (h == NULL)
		return -DER_NO_HDL;
	if (c == NULL)
		return -DER_NONEXIST;
	if (same != NULL)
		return same->flags == o->flags && str_eq(same->cont.s, c->uuid.s) ? 0 : -DER_EXIST;
	if ((o->flags & PS_ACCESS_READ_WRITE) != 0 && (h->flags & PS_ACCESS_READ_WRITE) == 0)
		return -DER_NO_PERM;
	new.capabilities = granted(cont_capabilities(c, h), o->flags);
	if ((new.capabilities &PS_CAN_READ) == 0)
		return -DER_NO_PERM;
	vec_foreach (&s->openings, other) {
		if (str_eq(other->cont.s, c->uuid.s) &&
		    ((o->flags | other->flags) & PS_ACCESS_EXCLUSIVE) != 0)
			return -DER_BUSY;
	}
	new.handle = h->uuid;
	new.cont   = c->uuid;
	return ps_edit_put_opening(e, &new);
}

int32_t
ps_rule_cont_close(const struct ps_state *s, struct ps_edit *e, const char *opening)
{
	const struct ps_opening *o = ps_state_opening(s, opening);

	return o == NULL ? 0 : ps_edit_remove_opening(e, o->uuid.s);
}
