/* The system database: members, reservations and saved policies. Every replica has all of it. */
#include "common/str.h"
#include "rpc/message.h"
#include "sim.h"

static const char *const names[SLOTS] = {
    "h0", "h1", "h2", "h3", "h4", "h5", SYS_RESERVATION_POWER_ON, SYS_RESERVATION_ROLLING_RESTART};

unsigned
mask_of(const struct rank_set *set)
{
	unsigned mask = 0;

	for (uint64_t rank = 0; rank_set_next(set, &rank); rank++)
		mask |= BIT(rank);
	return mask;
}

struct rank_set
set_of(unsigned mask)
{
	struct rank_set set = RANK_SET_INIT;

	for (EACH(rank, mask))
		must(rank_set_add(&set, rank) == 0);
	return set;
}

const char *
slot_name(unsigned slot)
{
	return names[slot];
}

unsigned
slot_of(const char *name)
{
	unsigned slot = 0;

	while (slot < SLOT_PLAN && !str_eq(names[slot], name))
		slot++;
	return slot;
}

void
db_create(struct world *w)
{
	for (EACH(rank, ALL)) {
		struct sys_member *m = &w->db.members[rank];

		*m = (struct sys_member){.rank         = rank,
					 .state        = SYS_MEMBER_JOINED,
					 .incarnation  = host_wall_ms(w, rank),
					 .uri          = w->db.uris[rank],
					 .fault_domain = TEXT(names[rank])};
		(void)snprintf(m->uri, sizeof(w->db.uris[rank]), "ofi+tcp://%s:1", names[rank]);
		memcpy(w->hosts[rank].uri, m->uri, sizeof(w->hosts[rank].uri));
		(void)snprintf(m->addr, sizeof(m->addr), "%s", names[rank]);
	}
}

struct sys_members
db_members(struct world *w)
{
	struct sys_members ms = {.v = w->db.list};

	for (EACH(rank, ALL & ~w->db.removed))
		w->db.list[ms.n++] = &w->db.members[rank];
	return ms;
}

unsigned
db_ranks_in(const struct world *w, unsigned states)
{
	unsigned ranks = 0;

	for (unsigned rank = 0; rank < HOSTS; rank++)
		ranks |= (w->db.members[rank].state & states) != 0 ? BIT(rank) : 0;
	return ranks & ~w->db.removed;
}

void
db_set_state(struct world *w, unsigned ranks, enum sys_member_state state)
{
	for (EACH(rank, ranks & ~w->db.removed)) {
		struct sys_member *m = &w->db.members[rank];

		if (state != SYS_MEMBER_JOINED && state != SYS_MEMBER_ADMIN_EXCLUDED &&
		    !sys_member_may_change(m->state, state))
			continue;
		m->state = state;
		note(w, "rank %u is %s", rank, sys_member_state_name(state));
		leader_wake(w);
	}
}

void
db_put(struct world *w, unsigned slot, const Admin__Reservation *msg)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	Admin__Reservation                      *copy  = NULL;

	if (msg != NULL) {
		copy = rpc_message_copy(&msg->base);
		must(copy != NULL && rank_set_parse(&ranks, msg->ranks, NULL) == 0);
		note(w, "%s is %s: kind=%d phase=%d ranks=%s left_s=%u%s%s%s %s", names[slot],
		     avail_state_name(msg->state), msg->kind, msg->phase, msg->ranks,
		     (unsigned)(msg->left_ms / 1000), msg->degrade ? " degrade" : "",
		     msg->drive ? " drive" : "", msg->stopped ? " stopped" : "", msg->error);
		check_move(w, slot, msg);
	} else {
		note(w, "%s has ended", names[slot]);
	}
	if (w->db.reservations[slot] != NULL)
		admin__reservation__free_unpacked(w->db.reservations[slot], NULL);
	w->db.reservations[slot] = copy;
	w->db.ranks[slot]        = mask_of(&ranks);
	w->db.version++;
	leader_wake(w);
}

void
db_save_policy(struct world *w, unsigned pool, const Admin__SavedPoolPolicy *saved)
{
	if (w->db.saved[pool] != NULL)
		admin__saved_pool_policy__free_unpacked(w->db.saved[pool], NULL);
	w->db.saved[pool] = saved != NULL ? rpc_message_copy(&saved->base) : NULL;
	note(w, "pool %u: its policy is %s", pool,
	     saved == NULL    ? "dropped"
	     : saved->delayed ? "saved, with a delayed rebuild"
			      : "saved");
}

void
db_await_power_on(struct world *w)
{
	struct sys_members ms = db_members(w);
	Admin__Reservation msg;
	int                r = sys_reservation_for_outage(&ms, w->db.reservations[SLOT_POWER_ON],
							  host_wall_ms(w, next_rank(w->leader.host, 0)), &msg);

	must(r >= 0);
	if (r == 0)
		return;
	db_put(w, SLOT_POWER_ON, &msg);
	free(msg.ranks);
}

unsigned
db_reserved(const struct world *w)
{
	unsigned ranks = 0;

	for (unsigned slot = 0; slot < SLOT_PLAN; slot++)
		ranks |= w->db.ranks[slot];
	return ranks;
}

enum sys_rank_state
db_rank_state(uint32_t rank, const void *world)
{
	const struct world      *w     = world;
	const struct sys_member *m     = &w->db.members[rank];
	struct rank_range        range = {rank, rank};
	enum sys_rank_state      state = sys_rank_state_of(m, NULL);

	for (unsigned slot = 0; slot < SLOTS; slot++) {
		struct sys_reservation r = {w->db.reservations[slot], {&range, 1, 1}};

		if ((w->db.ranks[slot] & BIT(rank)) != 0)
			state = MAX(state, sys_rank_state_of(m, &r));
	}
	return state;
}

bool
db_protects(const struct world *w, unsigned rank)
{
	return sys_rank_state_is_protected(db_rank_state(rank, w));
}

bool
db_has_new_reservation(const struct world *w)
{
	for (unsigned slot = 0; slot < SLOTS; slot++)
		if (w->db.reservations[slot] != NULL &&
		    sys_reservation_suspends_healing(w->db.reservations[slot]))
			return true;
	return false;
}

bool
db_is_idle(const struct world *w)
{
	for (unsigned slot = 0; slot < SLOTS; slot++)
		if (w->db.reservations[slot] != NULL)
			return false;
	for (unsigned pool = 0; pool < POOLS; pool++)
		if (w->db.saved[pool] != NULL)
			return false;
	return w->db.exclusion == SYS_POOL_EXCLUSION_OPEN;
}
