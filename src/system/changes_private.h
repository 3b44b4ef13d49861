/* Helpers of the files that define kinds of changes. */
#pragma once

#include <string.h>

#include "system/db_private.h"

static inline void *
op_new(const struct sys_op_type *type, size_t size)
{
	struct sys_op *op = calloc(1, size);

	if (op != NULL)
		op->type = type;
	return op;
}

/* An operation that could not be filled. */
static inline int
no_memory(struct sys_op *op)
{
	op->type->release(op);
	free(op);
	return -ENOMEM;
}

/* Stores a member with another state and info; info NULL keeps it. */
static inline int
put_state(struct sys_txn *t, const struct sys_member *m, enum sys_member_state state,
	  const char *info)
{
	struct sys_member changed;
	int               r = sys_member_dup(m, &changed);

	if (r < 0)
		return r;
	changed.state = state;
	if (info != NULL) {
		free(changed.info);
		changed.info = strdup(info);
		r            = changed.info != NULL ? 0 : -ENOMEM;
	}
	if (r == 0)
		r = sys_txn_put_member(t, &changed);
	sys_member_fini(&changed);
	return r;
}
