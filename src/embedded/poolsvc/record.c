/*
 * Records ↔ messages. What comes from the log or a snapshot is checked field by field before anything of it is used.
 */
#include "poolsvc/record.h"

#include <stdio.h>

#include "common/str.h"

/* ---- to messages ---- */

/* An empty text stays the message's default. */
static bool
put_text(char **field, const char *s)
{
	if (s[0] == '\0')
		return true;
	*field = strdup(s);
	return *field != NULL;
}

/* The array of a repeated field: n zeroed elements, of which none counts yet. */
static bool
put_array(void *field, size_t n, size_t size)
{
	void *v = calloc(n + 1, size);

	memcpy(field, &v, sizeof(v));
	return v != NULL;
}

static bool
put_texts(char ***field, size_t *field_n, char *const *v, size_t n)
{
	if (!put_array(field, n, sizeof(char *)))
		return false;
	for (size_t i = 0; i < n; i++) {
		(*field)[i] = strdup(v[i]);
		if ((*field)[i] == NULL)
			return false;
		*field_n = i + 1;
	}
	return true;
}

static Pooldb__Access *
access_to_pb(const struct ps_access *a)
{
	Pooldb__Access *pb = calloc(1, sizeof(*pb));
	bool            ok;

	if (pb == NULL)
		return NULL;
	pooldb__access__init(pb);
	ok = put_text(&pb->owner, a->owner) && put_text(&pb->owner_group, a->owner_group) &&
	     put_array(&pb->entries, a->entries.n, sizeof(char *));
	for (size_t i = 0; i < a->entries.n && ok; i++) {
		pb->entries[i] = ace_format(&a->entries.v[i]);
		ok             = pb->entries[i] != NULL;
		pb->n_entries += ok;
	}
	if (ok)
		return pb;
	pooldb__access__free_unpacked(pb, NULL);
	return NULL;
}

static Pooldb__Property *
property_to_pb(uint32_t number, uint64_t value, const char *text)
{
	Pooldb__Property *pb = calloc(1, sizeof(*pb));

	if (pb == NULL)
		return NULL;
	pooldb__property__init(pb);
	pb->number = number;
	pb->value  = value;
	if (text == NULL || put_text(&pb->text, text))
		return pb;
	pooldb__property__free_unpacked(pb, NULL);
	return NULL;
}

static Pooldb__Rank *
rank_to_pb(const struct ps_rank *r)
{
	Pooldb__Rank *pb = calloc(1, sizeof(*pb));
	bool          ok;

	if (pb == NULL)
		return NULL;
	pooldb__rank__init(pb);
	pb->rank   = r->rank;
	pb->domain = r->domain;
	pb->dead   = r->dead;
	ok         = put_array(&pb->targets, r->targets.n, sizeof(Pooldb__Target *));
	for (size_t i = 0; i < r->targets.n && ok; i++) {
		const struct ps_target *t  = &r->targets.v[i];
		Pooldb__Target         *to = calloc(1, sizeof(*to));

		ok = to != NULL;
		if (!ok)
			break;
		pooldb__target__init(to);
		to->state                    = t->state;
		to->fail_version             = t->fail_version;
		to->in_version               = t->in_version;
		to->out_version              = t->out_version;
		pb->targets[pb->n_targets++] = to;
	}
	if (ok)
		return pb;
	pooldb__rank__free_unpacked(pb, NULL);
	return NULL;
}

static bool
put_map(Pooldb__Pool *pb, const struct ps_map *m)
{
	if (!put_array(&pb->ranks, m->ranks.n, sizeof(Pooldb__Rank *)))
		return false;
	for (size_t i = 0; i < m->ranks.n; i++) {
		pb->ranks[i] = rank_to_pb(&m->ranks.v[i]);
		if (pb->ranks[i] == NULL)
			return false;
		pb->n_ranks++;
	}
	pb->map_version = m->version;
	return true;
}

static bool
put_pool_props(Pooldb__Pool *pb, const struct ps_props *p)
{
	if (!put_array(&pb->properties, PS_PROP_MAX, sizeof(Pooldb__Property *)))
		return false;
	for (uint32_t i = 1; i <= PS_PROP_MAX; i++) {
		Pooldb__Property *to;

		if (i != PS_PROP_LABEL && !ps_prop_is_number(i))
			continue;
		to = property_to_pb(i, p->number[i], i == PS_PROP_LABEL ? p->label : NULL);
		if (to == NULL)
			return false;
		pb->properties[pb->n_properties++] = to;
	}
	return true;
}

Pooldb__Pool *
ps_pool_to_pb(const struct ps_pool *p)
{
	Pooldb__Pool *pb = calloc(1, sizeof(*pb));

	if (pb == NULL)
		return NULL;
	pooldb__pool__init(pb);
	pb->closed = p->closed;
	pb->access = access_to_pb(&p->access);
	if (pb->access != NULL && put_text(&pb->uuid, p->uuid.s) && put_map(pb, &p->map) &&
	    put_pool_props(pb, &p->props) &&
	    put_array(&pb->tier_bytes, PS_TIERS, sizeof(uint64_t))) {
		memcpy(pb->tier_bytes, p->tier_bytes, sizeof(p->tier_bytes));
		pb->n_tier_bytes = PS_TIERS;
		return pb;
	}
	pooldb__pool__free_unpacked(pb, NULL);
	return NULL;
}

Pooldb__Handle *
ps_handle_to_pb(const struct ps_handle *h)
{
	Pooldb__Handle *pb = calloc(1, sizeof(*pb));

	if (pb == NULL)
		return NULL;
	pooldb__handle__init(pb);
	pb->flags        = h->flags;
	pb->capabilities = h->capabilities;
	if (put_text(&pb->uuid, h->uuid.s) && put_text(&pb->machine, h->machine) &&
	    put_text(&pb->user, h->user) && put_text(&pb->group, h->group) &&
	    put_texts(&pb->groups, &pb->n_groups, h->groups.v, h->groups.n))
		return pb;
	pooldb__handle__free_unpacked(pb, NULL);
	return NULL;
}

static bool
put_cont_props(Pooldb__Container *pb, const struct ps_cont *c)
{
	if (!put_array(&pb->properties, c->props.n, sizeof(Pooldb__Property *)))
		return false;
	vec_foreach (&c->props, p) {
		Pooldb__Property *to = property_to_pb(p->number, p->value, p->text);

		if (to == NULL)
			return false;
		pb->properties[pb->n_properties++] = to;
	}
	return true;
}

Pooldb__Container *
ps_cont_to_pb(const struct ps_cont *c)
{
	Pooldb__Container *pb = calloc(1, sizeof(*pb));

	if (pb == NULL)
		return NULL;
	pooldb__container__init(pb);
	pb->created_ns = c->created_ns;
	pb->destroying = c->destroying;
	pb->access     = access_to_pb(&c->access);
	if (pb->access != NULL && put_text(&pb->uuid, c->uuid.s) &&
	    put_text(&pb->label, c->label) && put_cont_props(pb, c) &&
	    put_array(&pb->lost_ranks, c->lost_ranks.n, sizeof(uint32_t)) &&
	    put_array(&pb->targets, c->targets.n, sizeof(uint32_t))) {
		if (c->targets.n > 0)
			memcpy(pb->targets, c->targets.v, c->targets.n * sizeof(uint32_t));
		pb->n_targets = c->targets.n;
		vec_foreach (&c->lost_ranks, rank)
			pb->lost_ranks[pb->n_lost_ranks++] = *rank;
		return pb;
	}
	pooldb__container__free_unpacked(pb, NULL);
	return NULL;
}

Pooldb__Opening *
ps_opening_to_pb(const struct ps_opening *o)
{
	Pooldb__Opening *pb = calloc(1, sizeof(*pb));

	if (pb == NULL)
		return NULL;
	pooldb__opening__init(pb);
	pb->flags        = o->flags;
	pb->capabilities = o->capabilities;
	if (put_text(&pb->uuid, o->uuid.s) && put_text(&pb->pool_handle, o->handle.s) &&
	    put_text(&pb->container, o->cont.s))
		return pb;
	pooldb__opening__free_unpacked(pb, NULL);
	return NULL;
}

Pooldb__Growth *
ps_growth_to_pb(const struct ps_growing *ranks, size_t n)
{
	Pooldb__Growth *pb = calloc(1, sizeof(*pb));
	bool            ok;

	if (pb == NULL)
		return NULL;
	pooldb__growth__init(pb);
	ok = put_array(&pb->ranks, n, sizeof(Pooldb__Growth__Rank *));
	for (size_t i = 0; i < n && ok; i++) {
		Pooldb__Growth__Rank *to = calloc(1, sizeof(*to));

		ok = to != NULL;
		if (!ok)
			break;
		pooldb__growth__rank__init(to);
		to->rank                 = ranks[i].rank;
		to->begun_ms             = ranks[i].begun_ms;
		to->given_up             = ranks[i].given_up;
		pb->ranks[pb->n_ranks++] = to;
	}
	if (ok)
		return pb;
	pooldb__growth__free_unpacked(pb, NULL);
	return NULL;
}

/* ---- from messages ---- */

/* Into a field of a record; false: too long. */
static bool
get_text(const char *s, char *field, size_t size)
{
	size_t len = strlen(s);

	if (len >= size)
		return false;
	memcpy(field, s, len + 1);
	return true;
}

static int
access_from_pb(const Pooldb__Access *pb, struct ps_access *ret, struct fault *f)
{
	struct ps_access a = {0};
	int              r = 0;

	if (pb == NULL || !get_text(pb->owner, a.owner, sizeof(a.owner)) ||
	    !get_text(pb->owner_group, a.owner_group, sizeof(a.owner_group)))
		return fault_plain(f, -EPROTO, "a record has no owner");
	for (size_t i = 0; i < pb->n_entries && r == 0; i++) {
		struct ace ace;

		r = ace_parse(pb->entries[i], &ace, f) < 0 ? -EPROTO : vec_push(&a.entries, ace);
	}
	if (r < 0) {
		ps_access_fini(&a);
		return r;
	}
	*ret = a;
	return 0;
}

static int
rank_from_pb(const Pooldb__Rank *pb, struct ps_rank *ret, struct fault *f)
{
	struct ps_rank rank = {.rank = pb->rank, .domain = pb->domain, .dead = pb->dead};

	if (pb->rank > RANK_MAX || pb->n_targets == 0 || pb->n_targets > PS_TARGETS_MAX)
		return fault_plain(f, -EPROTO, "rank %u of a pool map has %zu targets", pb->rank,
				   pb->n_targets);
	if (vec_reserve(&rank.targets, pb->n_targets) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < pb->n_targets; i++) {
		const Pooldb__Target *t = pb->targets[i];

		if (t->state == PS_TARGET_UNKNOWN || t->state >= _PS_TARGET_STATE_MAX) {
			vec_fini(&rank.targets);
			return fault_plain(f, -EPROTO, "a target of rank %u is in state %u",
					   pb->rank, t->state);
		}
		rank.targets.v[rank.targets.n++] =
		    (struct ps_target){.state        = (enum ps_target_state)t->state,
				       .fail_version = t->fail_version,
				       .in_version   = t->in_version,
				       .out_version  = t->out_version};
	}
	*ret = rank;
	return 0;
}

static int
map_from_pb(const Pooldb__Pool *pb, struct ps_map *m, struct fault *f)
{
	int r = 0;

	m->version = pb->map_version;
	if (pb->n_ranks == 0 || pb->map_version == 0)
		return fault_plain(f, -EPROTO, "a pool record has no map");
	for (size_t i = 0; i < pb->n_ranks && r == 0; i++) {
		struct ps_rank rank;

		if (ps_map_rank(m, pb->ranks[i]->rank) != NULL)
			return fault_plain(f, -EPROTO, "rank %u is twice in a pool map",
					   pb->ranks[i]->rank);
		if (vec_reserve(&m->ranks, m->ranks.n + 1) < 0)
			return -ENOMEM;
		r = rank_from_pb(pb->ranks[i], &rank, f);
		if (r == 0)
			m->ranks.v[m->ranks.n++] = rank;
	}
	return r;
}

/* Properties that only a newer release knows are dropped; missing ones have their defaults. */
static int
pool_props_from_pb(const Pooldb__Pool *pb, struct ps_pool *p, struct fault *f)
{
	ps_props_default(&p->props);
	for (size_t i = 0; i < pb->n_properties; i++) {
		const Pooldb__Property *v = pb->properties[i];

		if (v->number == PS_PROP_LABEL &&
		    !get_text(v->text, p->props.label, sizeof(p->props.label)))
			return fault_plain(f, -EPROTO, "the label of a pool is too long");
		if (ps_prop_is_number(v->number))
			p->props.number[v->number] = v->value;
	}
	return 0;
}

int
ps_pool_from_pb(const Pooldb__Pool *pb, struct ps_pool *ret, struct fault *f)
{
	struct ps_pool p = {.closed = pb->closed};
	int            r;

	if (uuid_from_text(pb->uuid, &p.uuid) < 0 || pb->n_tier_bytes != PS_TIERS)
		return fault_plain(f, -EPROTO, "a pool record has no UUID or sizes");
	memcpy(p.tier_bytes, pb->tier_bytes, sizeof(p.tier_bytes));
	r = access_from_pb(pb->access, &p.access, f);
	if (r == 0)
		r = map_from_pb(pb, &p.map, f);
	if (r == 0)
		r = pool_props_from_pb(pb, &p, f);
	if (r < 0) {
		ps_pool_fini(&p);
		return r;
	}
	*ret = p;
	return 0;
}

int
ps_handle_from_pb(const Pooldb__Handle *pb, struct ps_handle *ret, struct fault *f)
{
	struct ps_handle h = {.flags = pb->flags, .capabilities = pb->capabilities};

	if (uuid_from_text(pb->uuid, &h.uuid) < 0 ||
	    !get_text(pb->machine, h.machine, sizeof(h.machine)) ||
	    !get_text(pb->user, h.user, sizeof(h.user)) ||
	    !get_text(pb->group, h.group, sizeof(h.group)))
		return fault_plain(f, -EPROTO, "a handle's record makes no sense");
	for (size_t i = 0; i < pb->n_groups; i++) {
		char *group = strdup(pb->groups[i]);

		if (vec_push_take(&h.groups, group) < 0) {
			ps_handle_fini(&h);
			return -ENOMEM;
		}
	}
	*ret = h;
	return 0;
}

static int
cont_props_from_pb(const Pooldb__Container *pb, struct ps_cont *c)
{
	for (size_t i = 0; i < pb->n_properties; i++) {
		const Pooldb__Property *v = pb->properties[i];
		struct ps_cont_prop     p = {.number = v->number, .value = v->value};

		if (v->text[0] != '\0') {
			p.text = strdup(v->text);
			if (p.text == NULL)
				return -ENOMEM;
		}
		if (vec_push(&c->props, p) < 0) {
			free(p.text);
			return -ENOMEM;
		}
	}
	return 0;
}

int
ps_cont_from_pb(const Pooldb__Container *pb, struct ps_cont *ret, struct fault *f)
{
	struct ps_cont c = {.created_ns = pb->created_ns, .destroying = pb->destroying};
	int            r;

	if (uuid_from_text(pb->uuid, &c.uuid) < 0 ||
	    !get_text(pb->label, c.label, sizeof(c.label)) || pb->n_targets == 0)
		return fault_plain(f, -EPROTO, "a container's record makes no sense");
	r = access_from_pb(pb->access, &c.access, f);
	if (r == 0)
		r = cont_props_from_pb(pb, &c);
	for (size_t i = 0; i < pb->n_targets && r == 0; i++)
		r = vec_push(&c.targets, pb->targets[i]);
	for (size_t i = 0; i < pb->n_lost_ranks && r == 0; i++)
		r = vec_push(&c.lost_ranks, pb->lost_ranks[i]);
	if (r < 0) {
		ps_cont_fini(&c);
		return r;
	}
	*ret = c;
	return 0;
}

int
ps_opening_from_pb(const Pooldb__Opening *pb, struct ps_opening *ret, struct fault *f)
{
	struct ps_opening o = {.flags = pb->flags, .capabilities = pb->capabilities};

	if (uuid_from_text(pb->uuid, &o.uuid) < 0 ||
	    uuid_from_text(pb->pool_handle, &o.handle) < 0 ||
	    uuid_from_text(pb->container, &o.cont) < 0)
		return fault_plain(f, -EPROTO, "the record of an open container makes no sense");
	*ret = o;
	return 0;
}
