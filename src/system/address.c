/*
 * A clone has the same superblocks as a host that moved. Only the state of the original tells them
 * apart, so a rank moves only when its engine is known to be down at the old address.
 */
#include "system/address.h"

#include <string.h>

#include "common/advice.h"
#include "common/str.h"
#include "system/db_private.h"

static const struct sys_engine_report *
find_engine(const struct sys_host_report *host, uint32_t rank)
{
	for (size_t i = 0; i < host->n_engines; i++)
		if (host->engines[i].rank == rank)
			return &host->engines[i];
	return NULL;
}

static bool
counts_as_running(const struct sys_member *m)
{
	return (m->state & (SYS_MEMBERS_AVAILABLE | SYS_MEMBER_CHECKER_STARTED)) != 0;
}

/* A rank that lost its storage moves too. A rank of the old address's next owner stays. */
bool
sys_move_includes(const struct sys_move *move, const struct sys_member *m)
{
	return str_eq(m->addr, move->from.address) && (find_engine(&move->to, m->rank) != NULL ||
						       find_engine(&move->from, m->rank) == NULL);
}

static int
check_down(const struct sys_move *move, const struct sys_member *m, struct fault *f)
{
	const struct sys_engine_report *engine = find_engine(&move->from, m->rank);

	if (engine != NULL && engine->running) {
		(void)fault_plain(f, -EPERM, "rank %u is running at %s", m->rank, m->addr);
		fault_advise(f, ADVICE(STOP_SERVER, .hosts = m->addr),
			     "stop that server first (docs/maintenance.md)");
		fault_advise(f, ADVICE(FORCE_FORMAT_HOSTS, .hosts = move->to.address),
			     "if %s is a clone, format the clone with --force", move->to.address);
		return -EPERM;
	}
	if (!counts_as_running(m))
		return 0;
	if (m->last_update_ns > move->asked_ns)
		return fault_plain(f, -EPERM, "rank %u has just joined from %s", m->rank, m->addr);
	if (move->from.contact == SYS_CONTACT_NONE && !move->force)
		return fault_plain(
		    f, -EPERM,
		    "rank %u may still be running: it is joined, and %s does not answer; " MARK_FIX
		    "make sure that no engine runs there, then use --force",
		    m->rank, m->addr);
	return 0;
}

int
sys_move_check(const struct sys_members *ms, const struct sys_move *move, struct fault *f)
{
	size_t moving  = 0;
	size_t claimed = 0;
	size_t arrived = 0;
	int    r       = 0;

	for (size_t i = 0; i < ms->n; i++) {
		bool included = sys_move_includes(move, ms->v[i]);
		bool reported = find_engine(&move->to, ms->v[i]->rank) != NULL;

		moving += included;
		claimed += reported && included;
		arrived += reported && str_eq(ms->v[i]->addr, move->to.address);
	}
	if (moving == 0 && arrived > 0)
		return 0;
	if (moving == 0)
		return fault_plain(f, -ENOENT,
				   "no rank can move from %s; " MARK_FIX
				   "see " CMD("dmg system query -v"),
				   move->from.address);
	if (claimed == 0)
		return fault_plain(f, -ENOENT, "the server at %s has none of the ranks of %s",
				   move->to.address, move->from.address);
	for (size_t i = 0; r == 0 && i < ms->n; i++)
		if (sys_move_includes(move, ms->v[i]))
			r = check_down(move, ms->v[i], f);
	return r < 0 ? r : 1;
}

struct move_op {
	struct sys_op   op;
	struct sys_move move;
	sys_done_cb     cb;
	void           *arg;
};

static int
move_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	const struct sys_move *move = &((struct move_op *)op)->move;
	struct sys_members     ms   = sys_state_members(&op->db->state);
	int                    r    = sys_move_check(&ms, move, f);

	for (size_t i = 0; r >= 0 && i < ms.n; i++) {
		struct sys_member m      = *ms.v[i]; /* borrows the strings */
		char              info[] = "the control address was changed";

		if (!sys_move_includes(move, &m))
			continue;
		memcpy(m.addr, move->to.address, sizeof(m.addr));
		if (counts_as_running(&m) || m.state == SYS_MEMBER_ERRORED) {
			m.state = SYS_MEMBER_STOPPED;
			m.info  = info;
		}
		r = sys_txn_put_member(t, &m);
	}
	return MIN(r, 0);
}

static void
move_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct move_op *m = (struct move_op *)op;

	m->cb(err, f, m->arg);
}

static void
move_release(struct sys_op *op)
{
	/* It owns no memory. */
}

int
sys_db_move_host(struct sys_db *db, const struct sys_move *move, sys_done_cb cb, void *arg)
{
	static const struct sys_op_type type = {
	    .action   = "set address",
	    .evaluate = move_evaluate,
	    .finish   = move_finish,
	    .release  = move_release,
	};
	struct move_op *m = malloc(sizeof(*m));

	if (m == NULL)
		return -ENOMEM;
	*m = (struct move_op){.op.type = &type, .move = *move, .cb = cb, .arg = arg};
	return sys_db_submit_take(db, &m->op);
}
