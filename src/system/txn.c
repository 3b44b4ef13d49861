/*
 * Puts a command together: every effect is packed into it and applied to a scratch state at once,
 * so that what comes later in the same command is judged against it.
 */
#include <string.h>

#include "system/state_private.h"
#include "system/system.h"

int
sys_txn_begin(struct sys_txn *t, const struct sys_state *s, uint64_t now_ns, const char *action)
{
	int r = sys_state_fork(s, &t->scratch);

	t->bytes = 0;

	if (r < 0)
		return r;
	t->cmd = calloc(1, sizeof(*t->cmd));
	if (t->cmd == NULL) {
		sys_state_fini(&t->scratch);
		return -ENOMEM;
	}
	sysdb__command__init(t->cmd);
	t->cmd->time_ns = now_ns;
	t->cmd->action  = strdup(action);
	if (t->cmd->action == NULL) {
		t->cmd->action = (char *)protobuf_c_empty_string;
		sys_txn_end(t);
		return -ENOMEM;
	}
	return 0;
}

static void
free_op(Sysdb__Op *op)
{
	sysdb__op__free_unpacked(op, NULL);
}

void
sys_txn_end(struct sys_txn *t)
{
	if (t->cmd == NULL)
		return;
	sysdb__command__free_unpacked(t->cmd, NULL);
	t->cmd = NULL;
	sys_state_fini(&t->scratch);
}

/* Applies n > 0 effects to the scratch state, then keeps them. They are taken; their array is not. */
static int
add_ops_take(struct sys_txn *t, Sysdb__Op **added, size_t n)
{
	Sysdb__Command part = SYSDB__COMMAND__INIT;
	Sysdb__Op    **ops  = reallocarray(t->cmd->ops, t->cmd->n_ops + n, sizeof(*ops));
	int            r    = -ENOMEM;

	if (ops != NULL) {
		t->cmd->ops  = ops;
		part.time_ns = t->cmd->time_ns;
		part.ops     = added;
		part.n_ops   = n;
		r            = sys_state_apply(&t->scratch, &part, NULL, NULL);
	}
	for (size_t i = 0; i < n; i++) {
		if (r < 0) {
			free_op(added[i]);
			continue;
		}
		t->cmd->ops[t->cmd->n_ops++] = added[i];
		t->bytes += sysdb__op__get_packed_size(added[i]);
	}
	return r;
}

static int
add_op_take(struct sys_txn *t, Sysdb__Op *op)
{
	return add_ops_take(t, &op, 1);
}

static Sysdb__Op *
new_op(Sysdb__Op__OpCase op_case)
{
	Sysdb__Op *op = calloc(1, sizeof(*op));

	if (op == NULL)
		return NULL;
	sysdb__op__init(op);
	op->op_case = op_case;
	return op;
}

int
sys_txn_put_member(struct sys_txn *t, const struct sys_member *m)
{
	Sysdb__Op *op = new_op(SYSDB__OP__OP_PUT_MEMBER);

	if (op == NULL)
		return -ENOMEM;
	if (sys_member_to_pb(m, &op->put_member) < 0) {
		free_op(op);
		return -ENOMEM;
	}
	return add_op_take(t, op);
}

int
sys_txn_remove_member(struct sys_txn *t, uint32_t rank)
{
	Sysdb__Op *op = new_op(SYSDB__OP__OP_REMOVE_MEMBER);

	if (op == NULL)
		return -ENOMEM;
	op->remove_member = rank;
	return add_op_take(t, op);
}

static Sysdb__Op *
new_attr_op(const struct sys_attr *attr)
{
	Sysdb__Op *op = new_op(SYSDB__OP__OP_SET_ATTR);

	if (op == NULL)
		return NULL;
	op->set_attr = calloc(1, sizeof(*op->set_attr));
	if (op->set_attr != NULL) {
		sysdb__attr__init(op->set_attr);
		op->set_attr->key   = strdup(attr->key);
		op->set_attr->value = strdup(attr->value);
	}
	if (op->set_attr == NULL || op->set_attr->key == NULL || op->set_attr->value == NULL) {
		free_op(op);
		return NULL;
	}
	return op;
}

int
sys_txn_set_attrs(struct sys_txn *t, const struct sys_attr *attrs, size_t n)
{
	_cleanup_(freep) Sysdb__Op **ops = calloc(n + 1, sizeof(*ops));

	if (ops == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		ops[i] = new_attr_op(&attrs[i]);
		if (ops[i] != NULL)
			continue;
		while (i-- > 0)
			free_op(ops[i]);
		return -ENOMEM;
	}
	return n > 0 ? add_ops_take(t, ops, n) : 0;
}

int
sys_txn_set_attr(struct sys_txn *t, const char *key, const char *value)
{
	return sys_txn_set_attrs(t, &(struct sys_attr){.key = key, .value = value}, 1);
}

int
sys_txn_set_next_rank(struct sys_txn *t, uint32_t next)
{
	Sysdb__Op *op = new_op(SYSDB__OP__OP_NEXT_RANK);

	if (op == NULL)
		return -ENOMEM;
	op->next_rank = next;
	return add_op_take(t, op);
}

int
sys_txn_bump_map(struct sys_txn *t)
{
	Sysdb__Op *op = new_op(SYSDB__OP__OP_BUMP_MAP);

	if (op == NULL)
		return -ENOMEM;
	op->bump_map = true;
	return add_op_take(t, op);
}

int
sys_txn_put_pool(struct sys_txn *t, const struct sys_pool *p)
{
	Sysdb__Op *op = new_op(SYSDB__OP__OP_PUT_POOL);

	if (op == NULL)
		return -ENOMEM;
	if (sys_pool_to_pb(p, &op->put_pool) < 0) {
		free_op(op);
		return -ENOMEM;
	}
	return add_op_take(t, op);
}

int
sys_txn_remove_pool(struct sys_txn *t, const struct uuid *uuid)
{
	Sysdb__Op *op = new_op(SYSDB__OP__OP_REMOVE_POOL);

	if (op == NULL)
		return -ENOMEM;
	op->remove_pool = strdup(uuid->s);
	if (op->remove_pool == NULL) {
		free_op(op);
		return -ENOMEM;
	}
	return add_op_take(t, op);
}
