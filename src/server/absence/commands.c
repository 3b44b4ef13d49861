/* The table of what each command may do in each state of a rank, and the words of its refusals. */
#include "server/absence/commands.h"

#include <assert.h>
#include <stdio.h>

#include "common/advice.h"
#include "common/error_cause.h"
#include "common/foreign_phrases.h"
#include "common/str.h"
#include "server/absence/machine.h"

#define IN(state) (1U << SYS_RANK_##state)
#define DRAIN     (IN(DRAINING) | IN(DRAINED))
#define AWAY      (IN(RESERVED) | IN(HELD) | IN(DEGRADED))

/* In every other state the command acts. */
static const struct move {
	unsigned              refused;
	unsigned              skipped;
	unsigned              spared; /* skipped, unless the command would then do nothing */
	enum sys_member_state stores;
} moves[_AVAIL_CMD_MAX] = {
    [AVAIL_CMD_STOP]             = {.refused = IN(ADMIN_EXCLUDED)},
    [AVAIL_CMD_START]            = {.refused = IN(ADMIN_EXCLUDED)},
    [AVAIL_CMD_START_SYSTEM]     = {.refused = IN(ADMIN_EXCLUDED),
				    .spared  = IN(HELD) | IN(DEGRADED) | IN(DRAINED)},
    [AVAIL_CMD_EXCLUDE]          = {.stores = SYS_MEMBER_ADMIN_EXCLUDED},
    [AVAIL_CMD_CLEAR_EXCLUDE]    = {.skipped = ~IN(ADMIN_EXCLUDED), .stores = SYS_MEMBER_EXCLUDED},
    [AVAIL_CMD_DRAIN]            = {.refused = IN(ADMIN_EXCLUDED)},
    [AVAIL_CMD_REINTEGRATE]      = {.refused = IN(ADMIN_EXCLUDED) | DRAIN},
    [AVAIL_CMD_POOL_LEAVE]       = {0}, /* it is how an administrator overrides a protection */
    [AVAIL_CMD_POOL_REINTEGRATE] = {.refused = DRAIN},
    [AVAIL_CMD_POOL_PLACE]       = {.refused = AWAY | IN(OVERDUE) | DRAIN},
    [AVAIL_CMD_SUPERSEDE]        = {.refused = AWAY},
};

/* ---- the state of a rank ---- */

static bool
is_of_host(const struct sys_reservation *r)
{
	return r->msg->kind <= ADMIN__RESERVATION__KIND__RESTART;
}

/*
 * A format can give a reserved host ranks that its reservation does not name, and a host can get
 * another address. `named` has the ranks that the reservations of hosts name.
 */
static const struct sys_reservation *
reservation_of(const struct sys_reservations *table, const struct rank_set *named,
	       const struct sys_member *m)
{
	const struct sys_reservation *own = sys_reservations_find(table, m->addr);

	if (own != NULL && !is_of_host(own))
		own = NULL;
	if (!rank_set_has(named, m->rank))
		return own != NULL && own->msg->kind != ADMIN__RESERVATION__KIND__RESTART ? own
											  : NULL;
	if (own != NULL && rank_set_has(&own->ranks, m->rank))
		return own;
	vec_foreach (&table->list, r)
		if (is_of_host(r) && rank_set_has(&r->ranks, m->rank))
			return r;
	return NULL;
}

/* A rank has not returned while its pools are degraded, or its restart is still judged. */
static enum sys_rank_state
state_of(const struct sys_member *m, const struct sys_reservation *r)
{
	struct rank_range   range = {m->rank, m->rank};
	enum sys_rank_state state;

	if (r == NULL)
		return sys_rank_state_of(m, NULL);
	state = sys_rank_state_of(m, &(struct sys_reservation){r->msg, {&range, 1, 1}});
	if (state != SYS_RANK_RETURNING)
		return state;
	if (r->msg->degrade)
		return SYS_RANK_DEGRADED;
	return r->msg->phase == ADMIN__RESERVATION__PHASE__DOWN ? SYS_RANK_RESERVED : state;
}

/* ---- refusals ---- */

static int
refuse_admin_excluded(const struct rank_set *ranks, struct fault *f)
{
	_cleanup_(strbuf_fini) struct strbuf list = STRBUF_INIT;
	bool                                 one  = rank_set_count(ranks) == 1;
	int                                  r;

	rank_set_foreach(ranks, rank)
	    strbuf_addf(&list, "%s%u", list.len > 0 ? "," : "", (uint32_t)rank);
	r = fault_set(f, FAULT_SERVER_RANK_ADMIN_EXCLUDED,
		      "rank%s [%s] %s administratively excluded and cannot be operated on by "
		      "this command",
		      one ? "" : "s", strbuf_str(&list), one ? "is" : "are");
	fault_advise(f, ADVICE(CLEAR_EXCLUDE, .ranks = strbuf_str(&list)),
		     "leave the excluded ranks out, or bring them back: " CMD(
			 "dmg system clear-exclude --ranks " OPT_ARG),
		     strbuf_str(&list));
	return r;
}

/* The pools have excluded a degraded rank, so it can be replaced before the maintenance ends. */
static int
refuse_new_storage(const struct sys_member *m, enum sys_rank_state state, struct fault *f)
{
	char first[SYS_ADDR_SIZE + 96] = "";

	if (state != SYS_RANK_DEGRADED)
		(void)marks_snprintf(
		    first, sizeof(first),
		    CMD_HARM(EXCLUDE_RANKS,
			     "dmg system maintenance exit --force " HOST_ARG) "; then: ",
		    m->addr);
	(void)fault_set(f, FAULT_SYSTEM_JOIN_MEMBER_EXISTS,
			"rank %u is in maintenance at this address" CAUSE_TEXT_REFORMATTED,
			m->rank);
	fault_advise(f, ADVICE(MOUNT_STORAGE, .hosts = m->addr),
		     "check that the rank's storage is mounted");
	fault_advise(f, ADVICE(REPLACE_RANKS, .hosts = m->addr),
		     "Only if it is lost for good: %s" CMD_HARM(
			 REPLACE_RANKS, "dmg storage format --replace -l " HOST_ARG),
		     first, m->addr);
	return -EPERM;
}

static int
refuse_data(const struct sys_member *m, const Admin__Reservation *msg, struct fault *f)
{
	if (msg->kind == ADMIN__RESERVATION__KIND__RESTART)
		return fault_plain(f, -EINVAL,
				   "rank %u" CAUSE_TEXT_RESERVED "being restarted; " MARK_FIX
				   "wait until the rolling restart has finished",
				   m->rank);
	return fault_plain(
	    f, -EINVAL,
	    "rank %u" CAUSE_TEXT_RESERVED "%s; " MARK_FIX
	    "first end the maintenance: " CMD("dmg system maintenance exit " HOST_ARG),
	    m->rank,
	    reservation_is_drain(msg) ? "drained for maintenance or removal" : "in maintenance",
	    msg->name);
}

/* ---- the step ---- */

struct sorted {
	struct rank_set named; /* by the reservations of hosts */
	struct rank_set admin_excluded, spared;
};

static void
sorted_fini(struct sorted *x)
{
	rank_set_fini(&x->named);
	rank_set_fini(&x->admin_excluded);
	rank_set_fini(&x->spared);
}

static int
sort_rank(struct sorted *x, const struct sys_reservations *table,
	  const struct avail_command_event *e, const struct sys_member *m, struct rank_set *acts,
	  struct fault *f)
{
	const struct move            *move  = &moves[e->command];
	const struct sys_reservation *r     = reservation_of(table, &x->named, m);
	enum sys_rank_state           state = state_of(m, r);
	unsigned                      bit   = 1U << state;

	if ((move->skipped & bit) != 0 || ((move->refused & bit) != 0 && e->lenient))
		return 0;
	if ((move->refused & bit) == 0)
		return rank_set_add((move->spared & bit) != 0 ? &x->spared : acts, m->rank);
	if (state == SYS_RANK_ADMIN_EXCLUDED)
		return rank_set_add(&x->admin_excluded, m->rank);
	assert(r != NULL); /* only a reservation gives a rank another state that is refused */
	return e->command == AVAIL_CMD_SUPERSEDE ? refuse_new_storage(m, state, f)
						 : refuse_data(m, r->msg, f);
}

int
avail_command_step(const struct sys_members *ms, const struct sys_reservations *table,
		   const struct avail_command_event *e, struct avail_command_actions *ret,
		   struct fault *f)
{
	_cleanup_(sorted_fini) struct sorted x = {0};
	const struct move                   *move;
	int                                  r = 0;

	assert((unsigned)e->command < _AVAIL_CMD_MAX);
	move = &moves[e->command];
	assert((move->refused & (move->skipped | move->spared)) == 0);
	*ret = (struct avail_command_actions){.stores = move->stores};
	vec_foreach (&table->list, reserved)
		if (r == 0 && is_of_host(reserved))
			r = rank_set_merge(&x.named, &reserved->ranks);
	for (uint64_t rank = 0; r == 0 && rank_set_next(e->ranks, &rank); rank++) {
		const struct sys_member *m = sys_members_by_rank(ms, (uint32_t)rank);

		if (m != NULL)
			r = sort_rank(&x, table, e, m, &ret->ranks, f);
	}
	if (r == 0 && !rank_set_empty(&x.admin_excluded))
		r = refuse_admin_excluded(&x.admin_excluded, f);
	if (r == 0 && rank_set_empty(&ret->ranks))
		r = rank_set_merge(&ret->ranks, &x.spared);
	if (r == 0 && rank_set_empty(&ret->ranks) && e->lenient &&
	    (move->refused & IN(ADMIN_EXCLUDED)) != 0)
		r = fault_plain(f, -ENOENT, FOREIGN_ALL_EXCLUDED);
	if (r < 0)
		rank_set_fini(&ret->ranks);
	return r;
}
