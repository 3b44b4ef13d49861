/* Only an administrator knows which of two storages that claim one rank is the later one. */
#include "system/member_uuid.h"

#include <stdio.h>

#include "common/advice.h"
#include "common/str.h"
#include "system/changes_private.h"

struct uuid_op {
	struct sys_op op;
	uint32_t      rank;
	struct uuid   uuid;
	sys_done_cb   cb;
	void         *arg;
};

static int
refuse_running(const struct sys_member *m, struct fault *f)
{
	char rank[16];

	(void)snprintf(rank, sizeof(rank), "%u", m->rank);
	(void)fault_plain(f, -EPERM, "rank %s has joined with the UUID %s", rank, m->uuid.s);
	fault_advise(f, ADVICE(INSPECT), "check the rank: " CMD("dmg system query -v"));
	fault_advise(f, ADVICE(STOP_RANKS, .ranks = rank),
		     "only if other storage is to take its place, stop it first: " CMD_HARM(
			 STOP_RANKS, "dmg system stop --ranks " OPT_ARG),
		     rank);
	return -EPERM;
}

static int
uuid_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	const struct uuid_op    *u       = (const struct uuid_op *)op;
	struct sys_members       members = sys_state_members(&t->scratch);
	const struct sys_member *member  = sys_members_by_rank(&members, u->rank);
	const struct sys_member *owner   = sys_members_by_uuid(&members, &u->uuid);
	struct sys_member        changed;

	if (member == NULL)
		return fault_plain(
		    f, -ENOENT, "there is no rank %u; " MARK_FIX "see " CMD("dmg system query -v"),
		    u->rank);
	if (owner == member && (member->state & SYS_MEMBERS_AVAILABLE) != 0)
		return 0;
	if (owner != NULL && owner != member)
		return fault_plain(f, -EEXIST, "rank %u has the UUID %s", owner->rank, u->uuid.s);
	if ((member->state & SYS_MEMBERS_AVAILABLE) != 0)
		return refuse_running(member, f);
	changed      = *member; /* borrows the strings */
	changed.uuid = u->uuid;
	if (owner == member) /* without its last start, an older copy of the storage may join */
		changed.incarnation = 0;
	return sys_txn_put_member(t, &changed);
}

static void
uuid_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct uuid_op *u = (struct uuid_op *)op;

	u->cb(err, f, u->arg);
}

static void
uuid_release(struct sys_op *op)
{
	/* It owns no memory. */
}

int
sys_db_set_uuid(struct sys_db *db, uint32_t rank, const struct uuid *uuid, sys_done_cb cb,
		void *arg)
{
	static const struct sys_op_type type = {
	    .action   = "set uuid",
	    .evaluate = uuid_evaluate,
	    .finish   = uuid_finish,
	    .release  = uuid_release,
	};
	struct uuid_op *u = malloc(sizeof(*u));

	if (u == NULL)
		return -ENOMEM;
	*u = (struct uuid_op){.op.type = &type, .rank = rank, .uuid = *uuid, .cb = cb, .arg = arg};
	return sys_db_submit_take(db, &u->op);
}
