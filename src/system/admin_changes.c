#include "system/admin_changes.h"

#include <string.h>

#include "common/str.h"
#include "system/reservation.h"
#include "system/state_private.h"
#include "system/system.h"

#define RUN_MODULUS 65521 /* a prime, because clocks count in powers of ten */

uint64_t
sys_stamp_next(uint64_t last_ns, uint64_t now_ns, bool is_first_of_leader)
{
	uint64_t stamp     = MAX(now_ns, last_ns + 1);
	uint64_t remainder = (is_first_of_leader ? now_ns : last_ns) % RUN_MODULUS;

	return stamp + ((remainder + RUN_MODULUS - (stamp % RUN_MODULUS)) % RUN_MODULUS);
}

bool
sys_stamp_is_in_run(uint64_t stamp_ns, uint64_t first_ns, uint64_t last_ns)
{
	if (stamp_ns < first_ns || stamp_ns > last_ns)
		return false;
	/* A leader of an earlier release continues a run without rounding. */
	return first_ns == 0 || (last_ns - first_ns) % RUN_MODULUS != 0 ||
	       (stamp_ns - first_ns) % RUN_MODULUS == 0;
}

void
sys_admin_gaps_add(struct sys_admin_gaps *g, uint64_t last_ns, uint64_t stamp_ns)
{
	if (g->n == ARRAY_SIZE(g->bounds)) {
		g->n -= 2;
		memmove(g->bounds, g->bounds + 2, g->n * sizeof(*g->bounds));
	}
	g->bounds[g->n++] = last_ns;
	g->bounds[g->n++] = stamp_ns;
}

static bool
is_admin_attr(const char *key)
{
	return str_starts(key, SYS_ATTR_USER) || str_starts(key, SYS_ATTR_PROP) ||
	       str_eq(key, SYS_ATTR_REPLICAS_ADDED) || str_eq(key, SYS_ATTR_REPLICAS_REMOVED);
}

/* What can be derived from the command alone. */
static bool
is_admin_command(const Sysdb__Command *cmd)
{
	static const char *const actions[] = {"add pool",        "remove pool", "exclude ranks",
					      "clear exclusion", "set address", "set uuid",
					      "remove host"};

	for (size_t i = 0; i < ARRAY_SIZE(actions); i++)
		if (str_eq(cmd->action, actions[i]))
			return true;
	for (size_t i = 0; i < cmd->n_ops; i++)
		if (cmd->ops[i]->op_case == SYSDB__OP__OP_SET_ATTR &&
		    is_admin_attr(cmd->ops[i]->set_attr->key))
			return true;
	return false;
}

static bool
has_label(const struct sys_state *s, const char *label)
{
	struct sys_pools pools = sys_state_pools(s);

	for (size_t i = 0; i < pools.n; i++)
		if (str_eq(pools.v[i]->label, label))
			return true;
	return false;
}

/* Servers issue such effects too, but only an administrator brings a label, a storage or a host's reservation. */
static bool
is_new(const Sysdb__Op *op, const struct sys_state *s)
{
	struct sys_members       members = sys_state_members(s);
	const struct sys_member *known;

	switch (op->op_case) {
	case SYSDB__OP__OP_PUT_POOL:
		return !has_label(s, op->put_pool->label);
	case SYSDB__OP__OP_PUT_MEMBER:
		known = sys_members_by_rank(&members, op->put_member->rank);
		return known == NULL || !str_eq(known->uuid.s, op->put_member->uuid);
	case SYSDB__OP__OP_SET_ATTR:
		return str_starts(op->set_attr->key, SYS_ATTR_RESERVATION) &&
		       !str_eq(op->set_attr->key, SYS_ATTR_RESERVATION SYS_RESERVATION_POWER_ON);
	default:
		return false;
	}
}

bool
sys_command_stamp(Sysdb__Command *cmd, const struct sys_state *s, bool is_first_of_leader)
{
	bool by_admin = is_admin_command(cmd);

	for (size_t i = 0; !by_admin && i < cmd->n_ops; i++)
		by_admin = is_new(cmd->ops[i], s);
	if (!by_admin)
		return false;
	cmd->admin_ns           = sys_stamp_next(s->admin_ns, cmd->time_ns, is_first_of_leader);
	cmd->is_first_of_leader = is_first_of_leader;
	return true;
}

uint64_t
sys_command_admin_ns(const Sysdb__Command *cmd)
{
	if (cmd->admin_ns != 0)
		return cmd->admin_ns;
	return is_admin_command(cmd) ? cmd->time_ns : 0; /* from an earlier release */
}

void
sys_state_note_command(struct sys_state *s, const Sysdb__Command *cmd)
{
	uint64_t stamp = sys_command_admin_ns(cmd);

	if (stamp <= s->admin_ns)
		return;
	if (cmd->is_first_of_leader)
		sys_admin_gaps_add(&s->admin_gaps, s->admin_ns, stamp);
	s->admin_ns = stamp;
}

bool
sys_state_lacks_change(const struct sys_state *s, uint64_t admin_ns)
{
	const struct sys_admin_gaps *g = &s->admin_gaps;

	for (size_t i = 0; i + 1 < g->n; i += 2)
		if (g->bounds[i] < admin_ns && admin_ns < g->bounds[i + 1])
			return true;
	return s->admin_ns != 0 && admin_ns > s->admin_ns;
}
