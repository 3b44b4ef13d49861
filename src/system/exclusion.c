/* Exclusion of ranks by an administrator. A large exclusion takes several log entries. */
#include <string.h>

#include "common/ranks.h"
#include "system/changes_private.h"

struct ranks_op {
	struct sys_op op;
	uint32_t     *ranks;
	size_t        n;
	size_t        judged; /* the first so many */
	bool          clear;
	sys_done_cb   cb;
	void         *arg;
};

static int
refuse_absent(const struct sys_members *ms, const struct ranks_op *x, struct fault *f)
{
	struct rank_set        absent = RANK_SET_INIT;
	_cleanup_(freep) char *text   = NULL;
	int                    r      = 0;

	for (size_t i = 0; i < x->n && r == 0; i++) {
		if (sys_members_by_rank(ms, x->ranks[i]) == NULL)
			r = rank_set_add(&absent, x->ranks[i]);
	}
	if (r == 0 && !rank_set_empty(&absent)) {
		text = rank_set_text(&absent);
		r = text == NULL ? -ENOMEM : fault_plain(f, -ENOENT, "invalid rank(s): %s", text);
	}
	rank_set_fini(&absent);
	return r;
}

static int
exclude_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	struct ranks_op      *x     = (struct ranks_op *)op;
	struct sys_members    ms    = sys_state_members(&t->scratch);
	enum sys_member_state state = x->clear ? SYS_MEMBER_EXCLUDED : SYS_MEMBER_ADMIN_EXCLUDED;
	int                   r     = refuse_absent(&ms, x, f);

	for (; x->judged < x->n && r == 0 && !sys_txn_is_full(t); x->judged++) {
		const struct sys_member *m;

		ms = sys_state_members(&t->scratch);
		m  = sys_members_by_rank(&ms, x->ranks[x->judged]);
		if ((m->state == SYS_MEMBER_ADMIN_EXCLUDED) == x->clear)
			r = put_state(t, m, state,
				      x->clear ? "exclusion cleared; the rank has not joined again"
					       : "excluded by an administrator");
	}
	return r;
}

static bool
exclude_has_more(const struct sys_op *op)
{
	const struct ranks_op *x = (const struct ranks_op *)op;

	return x->judged < x->n;
}

static void
ranks_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct ranks_op *x = (struct ranks_op *)op;

	x->cb(err, f, x->arg);
}

static void
ranks_release(struct sys_op *op)
{
	free(((struct ranks_op *)op)->ranks);
}

static const struct sys_op_type exclude_type = {.action   = "exclude ranks",
						.evaluate = exclude_evaluate,
						.has_more = exclude_has_more,
						.finish   = ranks_finish,
						.release  = ranks_release};
static const struct sys_op_type clear_type   = {.action   = "clear exclusion",
						.evaluate = exclude_evaluate,
						.has_more = exclude_has_more,
						.finish   = ranks_finish,
						.release  = ranks_release};

int
sys_db_admin_exclude(struct sys_db *db, const uint32_t *ranks, size_t n, bool clear, sys_done_cb cb,
		     void *arg)
{
	struct ranks_op *x = op_new(clear ? &clear_type : &exclude_type, sizeof(*x));

	if (x == NULL)
		return -ENOMEM;
	x->clear = clear;
	x->cb    = cb;
	x->arg   = arg;
	x->n     = n;
	x->ranks = calloc(n + 1, sizeof(*x->ranks));
	if (x->ranks == NULL)
		return no_memory(&x->op);
	if (n > 0)
		memcpy(x->ranks, ranks, n * sizeof(*ranks));
	return sys_db_submit_take(db, &x->op);
}
