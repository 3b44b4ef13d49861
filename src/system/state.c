/*
 * The replicated state: members by rank, attributes by key, the fault domain tree, counters.
 *
 * Containers are sorted, so equal histories give equal snapshots byte for byte. Commands are
 * effects: applying them takes no decision that a later release could take differently.
 */
#include <inttypes.h>
#include <string.h>

#include "common/sorted.h"
#include "common/str.h"
#include "common/version.h"

#include "system/state_private.h"

/* A stored record; forks of a state share it, since it is replaced and never changed. */
struct stored {
	struct sys_member m; /* first: what the table points to */
	unsigned          refs;
};

struct sys_member *
sys_stored_new(void)
{
	struct stored *st = calloc(1, sizeof(*st));

	if (st == NULL)
		return NULL;
	st->refs = 1;
	return &st->m;
}

void
sys_stored_unref(struct sys_member *m)
{
	struct stored *st = m != NULL ? container_of(m, struct stored, m) : NULL;

	if (st == NULL || --st->refs > 0)
		return;
	sys_member_fini(m);
	free(st);
}

static struct sys_member *
stored_ref(struct sys_member *m)
{
	container_of(m, struct stored, m)->refs++;
	return m;
}

int
sys_state_init(struct sys_state *s)
{
	*s         = (struct sys_state){.next_rank = 1};
	s->domains = sys_domain_new();
	return s->domains != NULL ? 0 : -ENOMEM;
}

void
sys_state_fini(struct sys_state *s)
{
	vec_foreach (&s->members, m)
		sys_stored_unref(*m);
	vec_foreach (&s->pools, p)
		sys_state_pool_unref(*p);
	vec_fini(&s->pools);
	vec_fini(&s->members);
	sys_uuid_index_fini(&s->by_uuid);
	sys_state_attrs_fini(s);
	s->domains = s->domains_borrowed ? NULL : sys_domain_free(s->domains);
	s->new_leaves = sys_domain_free(s->new_leaves);
}

struct sys_members
sys_state_members(const struct sys_state *s)
{
	return (struct sys_members){.v       = (const struct sys_member *const *)s->members.v,
				    .n       = s->members.n,
				    .by_uuid = &s->by_uuid};
}

/* Index of the first member whose rank is not below `rank`. */
static size_t
member_slot(const struct sys_state *s, uint32_t rank)
{
	return sorted_position(i, s->members.n, s->members.v[i]->rank < rank);
}

static struct sys_domain *
dup_domain(const struct sys_domain *d)
{
	struct sys_domain *copy = sys_domain_node_new(d->name, d->id, d->rank);

	for (size_t i = 0; copy != NULL && i < d->n_children; i++) {
		struct sys_domain *child = dup_domain(d->children[i]);

		if (child == NULL || sys_domain_attach(copy, child) < 0) {
			(void)sys_domain_free(child); /* not attached */
			copy = sys_domain_free(copy);
		}
	}
	return copy;
}

/* A fork has the tree of the state it came from until it moves or removes a leaf. */
static int
own_domains(struct sys_state *s)
{
	struct sys_domain *copy;

	if (!s->domains_borrowed)
		return 0;
	copy = dup_domain(s->domains);
	for (size_t i = 0; copy != NULL && s->new_leaves != NULL && i < s->members.n; i++)
		if (sys_domain_add_rank(copy, s->members.v[i]->fault_domain, s->members.v[i]->rank) ==
		    -ENOMEM)
			copy = sys_domain_free(copy);
	if (copy == NULL)
		return -ENOMEM;
	s->domains          = copy;
	s->domains_borrowed = false;
	s->new_leaves       = sys_domain_free(s->new_leaves);
	return 0;
}

/* A fork only has to show that the leaf can be added. That needs no copy of the whole tree. */
static int
add_leaf_aside(struct sys_state *s, const struct sys_member *m)
{
	int r = sys_domain_check_rank(s->domains, m->fault_domain, m->rank);

	if (r < 0)
		return r;
	if (s->new_leaves == NULL)
		s->new_leaves = sys_domain_new();
	if (s->new_leaves == NULL)
		return -ENOMEM;
	return sys_domain_add_rank(s->new_leaves, m->fault_domain, m->rank);
}

/* The new place is made before the old one goes, so that a failure leaves the state as it was. */
static int
move_leaf(struct sys_state *s, const struct sys_member *old, const struct sys_member *m)
{
	int r;

	if (old != NULL && strcmp(old->fault_domain, m->fault_domain) == 0)
		return 0;
	if (old == NULL && s->domains_borrowed)
		return add_leaf_aside(s, m);
	r = own_domains(s);
	if (r == 0)
		r = sys_domain_add_rank(s->domains, m->fault_domain, m->rank);
	if (r == 0 && old != NULL)
		sys_domain_remove_rank(s->domains, old->fault_domain, old->rank);
	return r;
}

/* m is owned by the state afterwards, also on failure. */
static int
put_member_take(struct sys_state *s, struct sys_member *m)
{
	size_t             i = member_slot(s, m->rank);
	struct sys_member *old =
	    i < s->members.n && s->members.v[i]->rank == m->rank ? s->members.v[i] : NULL;
	int r = old == NULL ? vec_reserve(&s->members, s->members.n + 1) : 0;

	if (r == 0)
		r = sys_uuid_index_reserve(&s->by_uuid, s->members.n + 1);
	if (r == 0)
		r = move_leaf(s, old, m);
	if (r < 0) {
		sys_stored_unref(m);
		return r;
	}
	if (old == NULL) {
		memmove(&s->members.v[i + 1], &s->members.v[i],
			(s->members.n - i) * sizeof(struct sys_member *));
		s->members.n++;
	} else {
		sys_uuid_index_remove(&s->by_uuid, old);
	}
	s->members.v[i] = m;
	sys_uuid_index_add(&s->by_uuid, m);
	sys_stored_unref(old);
	return 0;
}

static int
apply_put(struct sys_state *s, const Sysdb__Member *pb, uint64_t time_ns, struct fault *f)
{
	struct sys_member *m = sys_stored_new();
	int                r;

	if (m == NULL)
		return -ENOMEM;
	r = sys_member_from_pb(pb, m, f);
	if (r < 0) {
		sys_stored_unref(m);
		return r;
	}
	m->last_update_ns = time_ns;
	r                 = put_member_take(s, m);
	if (r < 0 && r != -ENOMEM)
		return fault_plain(
		    f, -EPROTO, "the fault domain of rank %" PRIu32 " cannot be stored", pb->rank);
	return r;
}

static int
apply_remove(struct sys_state *s, uint32_t rank, struct fault *f)
{
	size_t i = member_slot(s, rank);

	if (i == s->members.n || s->members.v[i]->rank != rank)
		return fault_plain(f, -EPROTO, "rank %" PRIu32 " is removed and no member", rank);
	if (own_domains(s) < 0)
		return -ENOMEM;
	sys_domain_remove_rank(s->domains, s->members.v[i]->fault_domain, rank);
	sys_uuid_index_remove(&s->by_uuid, s->members.v[i]);
	sys_stored_unref(s->members.v[i]);
	vec_remove(&s->members, i);
	/* A number that was asked for, not given out, must not come up again either. */
	if (rank >= s->next_rank && rank + 1 < DAOS_RANK_NIL)
		s->next_rank = rank + 1;
	return 0;
}

static int
apply_op(struct sys_state *s, const Sysdb__Op *op, uint64_t time_ns, bool *members, struct fault *f)
{
	switch (op->op_case) {
	case SYSDB__OP__OP_PUT_MEMBER:
		*members = true;
		return apply_put(s, op->put_member, time_ns, f);
	case SYSDB__OP__OP_REMOVE_MEMBER:
		*members = true;
		return apply_remove(s, op->remove_member, f);
	case SYSDB__OP__OP_NEXT_RANK:
		if (op->next_rank < s->next_rank)
			return fault_plain(f, -EPROTO,
					   "the next rank falls from %" PRIu32 " to %" PRIu32,
					   s->next_rank, op->next_rank);
		s->next_rank = op->next_rank;
		return 0;
	case SYSDB__OP__OP_BUMP_MAP:
		*members = true;
		return 0;
	case SYSDB__OP__OP_PUT_POOL:
		return sys_state_put_pool(s, op->put_pool, time_ns, f);
	case SYSDB__OP__OP_REMOVE_POOL:
		return sys_state_remove_pool(s, op->remove_pool, f);
	default:
		return fault_plain(f, -EPROTO, "it has an effect this release does not know");
	}
}

/* Applies the effects at the start of ops that set attributes, and counts them in *ret_n. */
static int
apply_attrs(struct sys_state *s, Sysdb__Op *const *ops, size_t n_ops, size_t *ret_n, struct fault *f)
{
	size_t n = 0;

	for (; n < n_ops && ops[n]->op_case == SYSDB__OP__OP_SET_ATTR; n++)
		if (ops[n]->set_attr->key[0] == '\0')
			return fault_plain(f, -EPROTO, "an attribute has no name");
	*ret_n = n;
	return sys_state_set_attrs(s, ops, n);
}

int
sys_state_apply(struct sys_state *s, const Sysdb__Command *cmd, bool *changed_members,
		struct fault *f)
{
	bool members = false;

	for (size_t i = 0, n; i < cmd->n_ops; i += n) {
		int r;

		n = 1;
		if (cmd->ops[i]->op_case == SYSDB__OP__OP_SET_ATTR)
			r = apply_attrs(s, &cmd->ops[i], cmd->n_ops - i, &n, f);
		else
			r = apply_op(s, cmd->ops[i], cmd->time_ns, &members, f);
		if (r < 0)
			return r;
	}
	s->data_version++;
	if (members)
		s->map_version++;
	if (changed_members != NULL)
		*changed_members = members;
	return 0;
}

int
sys_state_fork(const struct sys_state *s, struct sys_state *ret)
{
	struct sys_state c = {.data_version     = s->data_version,
			      .map_version      = s->map_version,
			      .next_rank        = s->next_rank,
			      .domains          = s->domains,
			      .domains_borrowed = true};
	int              r = vec_reserve(&c.members, s->members.n + 1);

	if (r == 0)
		r = sys_uuid_index_copy(&s->by_uuid, &c.by_uuid);
	for (size_t i = 0; r == 0 && i < s->members.n; i++)
		c.members.v[c.members.n++] = stored_ref(s->members.v[i]);
	sys_state_attrs_share(s, &c);
	if (r == 0)
		r = sys_state_pools_share(s, &c);
	if (r < 0) {
		sys_state_fini(&c);
		return r;
	}
	*ret = c;
	return 0;
}
