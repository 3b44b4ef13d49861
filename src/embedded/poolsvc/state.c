/*
 * Tables of records, and commands that put records in or take them out.
 */
#include "poolsvc/state.h"

#include "common/str.h"
#include "poolsvc/record.h"

/* ---- records ---- */

void
ps_pool_fini(struct ps_pool *p)
{
	ps_map_fini(&p->map);
	ps_access_fini(&p->access);
}

int
ps_pool_copy(const struct ps_pool *p, struct ps_pool *ret)
{
	struct ps_pool c = *p;

	memset(&c.access, 0, sizeof(c.access));
	if (ps_map_copy(&p->map, &c.map) < 0)
		return -ENOMEM;
	if (ps_access_copy(&p->access, &c.access) < 0) {
		ps_map_fini(&c.map);
		return -ENOMEM;
	}
	*ret = c;
	return 0;
}

void
ps_handle_fini(struct ps_handle *h)
{
	vec_free_all(&h->groups);
}

void
ps_cont_fini(struct ps_cont *c)
{
	vec_foreach (&c->props, p)
		free(p->text);
	vec_fini(&c->props);
	vec_fini(&c->targets);
	vec_fini(&c->lost_ranks);
	ps_access_fini(&c->access);
}

void
ps_state_fini(struct ps_state *s)
{
	ps_pool_fini(&s->pool);
	vec_fini(&s->growing);
	vec_foreach (&s->handles, h)
		ps_handle_fini(h);
	vec_fini(&s->handles);
	vec_foreach (&s->conts, c)
		ps_cont_fini(c);
	vec_fini(&s->conts);
	vec_fini(&s->openings);
}

/* ---- looking up ---- */

struct ps_handle *
ps_state_handle(const struct ps_state *s, const char *uuid)
{
	vec_foreach (&s->handles, h)
		if (str_eq(h->uuid.s, uuid))
			return h;
	return NULL;
}

struct ps_opening *
ps_state_opening(const struct ps_state *s, const char *uuid)
{
	vec_foreach (&s->openings, o)
		if (str_eq(o->uuid.s, uuid))
			return o;
	return NULL;
}

struct ps_cont *
ps_state_cont(const struct ps_state *s, const char *id, bool destroying_too)
{
	struct uuid uuid;

	if (uuid_from_text(id, &uuid) == 0)
		id = uuid.s;
	vec_foreach (&s->conts, c) {
		if (c->destroying && !destroying_too)
			continue;
		if (id[0] != '\0' && (str_eq(c->uuid.s, id) || str_eq(c->label, id)))
			return c;
	}
	return NULL;
}

size_t
ps_state_openings_of(const struct ps_state *s, const struct ps_cont *c)
{
	size_t n = 0;

	vec_foreach (&s->openings, o)
		n += str_eq(o->cont.s, c->uuid.s);
	return n;
}

int32_t
ps_state_settle(const struct ps_state *s, const struct ps_cont *gone, struct ps_map *m)
{
	size_t n      = ps_map_n_targets(m);
	bool  *in_use = calloc(n + 1, sizeof(*in_use));

	if (in_use == NULL)
		return -DER_NOMEM;
	vec_foreach (&s->conts, c) {
		for (size_t i = 0; c != gone && i < c->targets.n; i++) {
			if (c->targets.v[i] < n)
				in_use[c->targets.v[i]] = true;
		}
	}
	ps_map_settle(m, in_use);
	free(in_use);
	return 0;
}

/* ---- applying ---- */

/* Records refer to each other by UUID, whatever a label spells. */
static struct ps_cont *
cont_by_uuid(const struct ps_state *s, const struct uuid *uuid)
{
	vec_foreach (&s->conts, c)
		if (str_eq(c->uuid.s, uuid->s))
			return c;
	return NULL;
}

/* Removes openings of a connection or of a container. */
static void
remove_openings(struct ps_state *s, const char *handle, const char *cont)
{
	size_t kept = 0;

	vec_foreach (&s->openings, o) {
		if ((handle != NULL && str_eq(o->handle.s, handle)) ||
		    (cont != NULL && str_eq(o->cont.s, cont)))
			continue;
		s->openings.v[kept++] = *o;
	}
	s->openings.n = kept;
}

static int
put_pool(struct ps_state *s, const Pooldb__Pool *pb, struct fault *f)
{
	struct ps_pool p;
	int            r = ps_pool_from_pb(pb, &p, f);

	if (r < 0)
		return r;
	ps_pool_fini(&s->pool);
	s->pool = p;
	return 0;
}

static int
put_handle(struct ps_state *s, const Pooldb__Handle *pb, struct fault *f)
{
	struct ps_handle h, *old;
	int              r = ps_handle_from_pb(pb, &h, f);

	if (r < 0)
		return r;
	old = ps_state_handle(s, h.uuid.s);
	if (old != NULL) {
		ps_handle_fini(old);
		*old = h;
	} else if (vec_push(&s->handles, h) < 0) {
		ps_handle_fini(&h);
		return -ENOMEM;
	}
	return 0;
}

static int
put_cont(struct ps_state *s, const Pooldb__Container *pb, struct fault *f)
{
	struct ps_cont c, *old;
	int            r = ps_cont_from_pb(pb, &c, f);

	if (r < 0)
		return r;
	old = cont_by_uuid(s, &c.uuid);
	if (old != NULL) {
		ps_cont_fini(old);
		*old = c;
	} else if (vec_push(&s->conts, c) < 0) {
		ps_cont_fini(&c);
		return -ENOMEM;
	}
	return 0;
}

static int
put_opening(struct ps_state *s, const Pooldb__Opening *pb, struct fault *f)
{
	struct ps_opening o, *old;
	int               r = ps_opening_from_pb(pb, &o, f);

	if (r < 0)
		return r;
	if (ps_state_handle(s, o.handle.s) == NULL || cont_by_uuid(s, &o.cont) == NULL)
		return fault_plain(f, -EPROTO, "a container is open that is not there");
	old = ps_state_opening(s, o.uuid.s);
	if (old == NULL)
		return vec_push(&s->openings, o);
	*old = o;
	return 0;
}

static int
put_growth(struct ps_state *s, const Pooldb__Growth *pb)
{
	if (vec_reserve(&s->growing, pb->n_ranks) < 0)
		return -ENOMEM;
	s->growing.n = 0;
	for (size_t i = 0; i < pb->n_ranks; i++)
		s->growing.v[s->growing.n++] =
		    (struct ps_growing){.rank     = pb->ranks[i]->rank,
					.begun_ms = pb->ranks[i]->begun_ms,
					.given_up = pb->ranks[i]->given_up};
	return 0;
}

static void
remove_handle(struct ps_state *s, const char *uuid)
{
	struct ps_handle *h = ps_state_handle(s, uuid);

	if (h == NULL)
		return;
	ps_handle_fini(h);
	vec_remove(&s->handles, (size_t)(h - s->handles.v));
	remove_openings(s, uuid, NULL);
}

static void
remove_cont(struct ps_state *s, const char *uuid)
{
	struct ps_cont *c = ps_state_cont(s, uuid, true);

	if (c == NULL)
		return;
	remove_openings(s, NULL, c->uuid.s);
	ps_cont_fini(c);
	vec_remove(&s->conts, (size_t)(c - s->conts.v));
}

static void
remove_opening(struct ps_state *s, const char *uuid)
{
	struct ps_opening *o = ps_state_opening(s, uuid);

	if (o != NULL)
		vec_remove(&s->openings, (size_t)(o - s->openings.v));
}

static int
apply_op(struct ps_state *s, const Pooldb__Op *op, struct fault *f)
{
	switch (op->op_case) {
	case POOLDB__OP__OP_PUT_POOL:
		return put_pool(s, op->put_pool, f);
	case POOLDB__OP__OP_PUT_HANDLE:
		return put_handle(s, op->put_handle, f);
	case POOLDB__OP__OP_PUT_CONTAINER:
		return put_cont(s, op->put_container, f);
	case POOLDB__OP__OP_PUT_OPENING:
		return put_opening(s, op->put_opening, f);
	case POOLDB__OP__OP_PUT_GROWTH:
		return put_growth(s, op->put_growth);
	case POOLDB__OP__OP_REMOVE_HANDLE:
		remove_handle(s, op->remove_handle);
		return 0;
	case POOLDB__OP__OP_REMOVE_CONTAINER:
		remove_cont(s, op->remove_container);
		return 0;
	case POOLDB__OP__OP_REMOVE_OPENING:
		remove_opening(s, op->remove_opening);
		return 0;
	default:
		return fault_plain(f, -EPROTO,
				   "a command has an effect this release does not know");
	}
}

int
ps_state_apply(struct ps_state *s, const Pooldb__Command *cmd, struct fault *f)
{
	int r = 0;

	for (size_t i = 0; i < cmd->n_ops && r == 0; i++)
		r = apply_op(s, cmd->ops[i], f);
	return r;
}

/* ---- commands being put together ---- */

int
ps_edit_begin(struct ps_edit *e, uint64_t now_ns, const char *action)
{
	Pooldb__Command *cmd = calloc(1, sizeof(*cmd));

	if (cmd == NULL)
		return -ENOMEM;
	pooldb__command__init(cmd);
	cmd->time_ns = now_ns;
	cmd->action  = strdup(action);
	if (cmd->action == NULL) {
		free(cmd);
		return -ENOMEM;
	}
	*e = (struct ps_edit){.cmd = cmd};
	return 0;
}

void
ps_edit_end(struct ps_edit *e)
{
	if (e->cmd != NULL)
		pooldb__command__free_unpacked(e->cmd, NULL);
	e->cmd = NULL;
}

/* One more effect, empty yet. */
static Pooldb__Op *
add_op(struct ps_edit *e, Pooldb__Op__OpCase which)
{
	size_t       n  = e->cmd->n_ops;
	Pooldb__Op **v  = e->cmd->ops;
	Pooldb__Op  *op = calloc(1, sizeof(*op));

	if ((n & (n - 1)) == 0) /* full at every power of two */
		v = realloc(v, MAX(2 * n, (size_t)1) * sizeof(Pooldb__Op *));
	if (v != NULL)
		e->cmd->ops = v;
	if (v == NULL || op == NULL) {
		free(op);
		return NULL;
	}
	pooldb__op__init(op);
	op->op_case        = which;
	v[e->cmd->n_ops++] = op;
	return op;
}

/* Every member of the union is a pointer to something owned. */
static int32_t
add_take(struct ps_edit *e, Pooldb__Op__OpCase which, void *body,
	 const ProtobufCMessageDescriptor *type)
{
	Pooldb__Op *op = body != NULL ? add_op(e, which) : NULL;

	if (op != NULL) {
		op->remove_handle = body;
		return 0;
	}
	if (body != NULL && type != NULL)
		protobuf_c_message_free_unpacked(body, NULL);
	else
		free(body);
	return -DER_NOMEM;
}

int32_t
ps_edit_put_pool(struct ps_edit *e, const struct ps_pool *p)
{
	return add_take(e, POOLDB__OP__OP_PUT_POOL, ps_pool_to_pb(p), &pooldb__pool__descriptor);
}

int32_t
ps_edit_put_handle(struct ps_edit *e, const struct ps_handle *h)
{
	return add_take(e, POOLDB__OP__OP_PUT_HANDLE, ps_handle_to_pb(h),
			&pooldb__handle__descriptor);
}

int32_t
ps_edit_put_cont(struct ps_edit *e, const struct ps_cont *c)
{
	return add_take(e, POOLDB__OP__OP_PUT_CONTAINER, ps_cont_to_pb(c),
			&pooldb__container__descriptor);
}

int32_t
ps_edit_put_opening(struct ps_edit *e, const struct ps_opening *o)
{
	return add_take(e, POOLDB__OP__OP_PUT_OPENING, ps_opening_to_pb(o),
			&pooldb__opening__descriptor);
}

int32_t
ps_edit_put_growth(struct ps_edit *e, const struct ps_growing *ranks, size_t n)
{
	return add_take(e, POOLDB__OP__OP_PUT_GROWTH, ps_growth_to_pb(ranks, n),
			&pooldb__growth__descriptor);
}

int32_t
ps_edit_remove_handle(struct ps_edit *e, const char *uuid)
{
	return add_take(e, POOLDB__OP__OP_REMOVE_HANDLE, strdup(uuid), NULL);
}

int32_t
ps_edit_remove_cont(struct ps_edit *e, const char *uuid)
{
	return add_take(e, POOLDB__OP__OP_REMOVE_CONTAINER, strdup(uuid), NULL);
}

int32_t
ps_edit_remove_opening(struct ps_edit *e, const char *uuid)
{
	return add_take(e, POOLDB__OP__OP_REMOVE_OPENING, strdup(uuid), NULL);
}

int32_t
ps_edit_add_command(struct ps_edit *e, const void *data, size_t len)
{
	Pooldb__Command *cmd;
	size_t           moved = 0;
	int              r     = ps_command_unpack(data, len, &cmd, NULL);

	if (r < 0)
		return r == -ENOMEM ? -DER_NOMEM : -DER_INVAL;
	while (moved < cmd->n_ops) {
		Pooldb__Op *to = add_op(e, cmd->ops[moved]->op_case);

		if (to == NULL)
			break;
		to->remove_handle =
		    cmd->ops[moved]->remove_handle; /* of any kind, it is a pointer */
		free(cmd->ops[moved++]);
	}
	cmd->n_ops -= moved;
	memmove(cmd->ops, cmd->ops + moved, cmd->n_ops * sizeof(*cmd->ops));
	r = cmd->n_ops == 0 ? 0 : -DER_NOMEM;
	pooldb__command__free_unpacked(cmd, NULL);
	return r;
}
