/* Reads reservations, and answers what they mean for a rank. */
#include "system/reservation.h"

#include <stdio.h>

#include "common/crc.h"
#include "common/str.h"
#include "system/attr_message.h"
#include "system/db_private.h"
#include "system/reservation_private.h"

struct reader {
	struct sys_reservations table;
	int                     error;
};

static void
reservation_fini(struct sys_reservation *r)
{
	if (r->msg != NULL)
		admin__reservation__free_unpacked(r->msg, NULL);
	rank_set_fini(&r->ranks);
}

void
sys_reservations_digest_add(const char *key, const char *value, void *digest)
{
	*(uint32_t *)digest = crc32c(*(uint32_t *)digest, value, strlen(value) + 1);
}

static void
read_one(const char *key, const char *value, void *arg)
{
	struct reader         *reader = arg;
	struct sys_reservation r      = {.msg = (Admin__Reservation *)sys_attr_to_message(
                                        &admin__reservation__descriptor, value)};
	int err = r.msg != NULL ? rank_set_parse(&r.ranks, r.msg->ranks, NULL) : -EBADMSG;

	sys_reservations_digest_add(key, value, &reader->table.digest);
	if (err == 0)
		err = vec_push(&reader->table.list, r);
	if (err < 0)
		reservation_fini(&r);
	if (err == -ENOMEM)
		reader->error = err;
}

int
sys_reservations_read(const struct sys_db *db, struct sys_reservations *ret)
{
	struct reader reader = {0};

	sys_db_attrs(db, SYS_ATTR_RESERVATION, read_one, &reader);
	if (reader.error < 0)
		sys_reservations_fini(&reader.table);
	*ret = reader.table;
	return reader.error;
}

void
sys_reservations_fini(struct sys_reservations *table)
{
	vec_foreach (&table->list, r)
		reservation_fini(r);
	vec_fini(&table->list);
}

char *
sys_reservations_digest_text(const struct sys_reservations *table, char buf[SYS_DIGEST_SIZE])
{
	(void)snprintf(buf, SYS_DIGEST_SIZE, "%08x", table->digest);
	return buf;
}

static int
compare_name(const void *name, const void *element)
{
	return strcmp(name, ((const struct sys_reservation *)element)->msg->name);
}

const struct sys_reservation *
sys_reservations_find(const struct sys_reservations *table, const char *name)
{
	if (table->list.n == 0)
		return NULL;
	return bsearch(name, table->list.v, table->list.n, sizeof(*table->list.v), compare_name);
}

static const char *const exclusion_texts[] = {[SYS_POOL_EXCLUSION_OPEN]     = "",
					      [SYS_POOL_EXCLUSION_PAUSED]   = "paused",
					      [SYS_POOL_EXCLUSION_RESUMING] = "resuming"};

const char *
sys_pool_exclusion_text(enum sys_pool_exclusion exclusion)
{
	return exclusion_texts[exclusion];
}

enum sys_pool_exclusion
sys_db_pool_exclusion(const struct sys_db *db)
{
	const char *text = sys_db_attr(db, SYS_ATTR_POOL_EXCLUSION);

	if (text == NULL)
		return SYS_POOL_EXCLUSION_OPEN;
	return strcmp(text, exclusion_texts[SYS_POOL_EXCLUSION_RESUMING]) == 0
		   ? SYS_POOL_EXCLUSION_RESUMING
		   : SYS_POOL_EXCLUSION_PAUSED;
}

bool
sys_reservation_suspends_healing(const Admin__Reservation *msg)
{
	return msg->state == ADMIN__RESERVATION__STATE__NEW && !reservation_is_plan(msg) &&
	       (reservation_keeps_data(msg) || reservation_is_ending(msg));
}

static const struct {
	const char *name;
	bool        is_protected;
} rank_states[_SYS_RANK_STATE_MAX] = {
    [SYS_RANK_IN_SERVICE] = {"in service"},   [SYS_RANK_DOWN] = {"down"},
    [SYS_RANK_EXCLUDED] = {"excluded"},       [SYS_RANK_ADMIN_EXCLUDED] = {"admin-excluded"},
    [SYS_RANK_RETURNING] = {"returning"},     [SYS_RANK_OVERDUE] = {"overdue"},
    [SYS_RANK_DRAINING] = {"draining"},       [SYS_RANK_DRAINED] = {"drained"},
    [SYS_RANK_DEGRADED] = {"degraded"},       [SYS_RANK_AWAITED] = {"awaited", true},
    [SYS_RANK_RESERVED] = {"reserved", true}, [SYS_RANK_HELD] = {"held", true},
};

const char *
sys_rank_state_name(enum sys_rank_state state)
{
	return rank_states[state].name;
}

bool
sys_rank_state_is_protected(enum sys_rank_state state)
{
	return rank_states[state].is_protected;
}

static bool
is_back(const struct sys_member *m, const Admin__Reservation *msg)
{
	return m->incarnation > msg->incarnation ||
	       (reservation_awaits_joins(msg) && (m->state & SYS_MEMBERS_AVAILABLE) != 0);
}

/* A rank stays reserved while a new URI takes it out of the group. */
static enum sys_rank_state
reserved_state(const struct sys_member *m, const Admin__Reservation *msg)
{
	if (reservation_is_draining(msg))
		return SYS_RANK_DRAINING;
	if (reservation_is_drained(msg))
		return SYS_RANK_DRAINED;
	if (!reservation_keeps_data(msg) || is_back(m, msg))
		return SYS_RANK_RETURNING;
	if (reservation_is_overdue(msg))
		return SYS_RANK_OVERDUE;
	if (reservation_is_power_on(msg))
		return SYS_RANK_AWAITED;
	if (msg->stopped && msg->degrade)
		return SYS_RANK_DEGRADED;
	return msg->stopped && msg->kind == ADMIN__RESERVATION__KIND__MAINTENANCE &&
		       msg->state != ADMIN__RESERVATION__STATE__EXPIRED
		   ? SYS_RANK_HELD
		   : SYS_RANK_RESERVED;
}

enum sys_rank_state
sys_rank_state_of(const struct sys_member *m, const struct sys_reservation *r)
{
	if (m == NULL || m->state == SYS_MEMBER_ADMIN_EXCLUDED)
		return SYS_RANK_ADMIN_EXCLUDED;
	if (r != NULL && !reservation_is_plan(r->msg) && rank_set_has(&r->ranks, m->rank))
		return reserved_state(m, r->msg);
	if (m->state == SYS_MEMBER_EXCLUDED)
		return SYS_RANK_EXCLUDED;
	return (m->state & SYS_MEMBERS_AVAILABLE) != 0 ? SYS_RANK_IN_SERVICE : SYS_RANK_DOWN;
}

void
sys_protection_fini(struct sys_protection *p)
{
	for (size_t i = 0; i < ARRAY_SIZE(p->ranks); i++)
		rank_set_fini(&p->ranks[i]);
}

/* NULL without memory. Callers ask for each of thousands of ranks, so the answer is cached. */
static const struct sys_protection *
protection_of(const struct sys_db *db)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	struct sys_protection *p = (struct sys_protection *)&db->protection;

	if (p->valid)
		return p;
	sys_protection_fini(p);
	p->suspends_healing = sys_db_pool_exclusion(db) == SYS_POOL_EXCLUSION_PAUSED;
	if (sys_reservations_read(db, &table) < 0)
		return NULL;
	vec_foreach (&table.list, r) {
		p->suspends_healing |= sys_reservation_suspends_healing(r->msg);
		for (uint64_t rank = 0; rank_set_next(&r->ranks, &rank); rank++) {
			const struct sys_member *m = sys_db_member(db, (uint32_t)rank);

			if (rank_set_add(&p->ranks[sys_rank_state_of(m, r)], (uint32_t)rank) < 0)
				return NULL;
		}
	}
	p->valid = true;
	return p;
}

bool
sys_db_healing_is_suspended(const struct sys_db *db)
{
	const struct sys_protection *p = protection_of(db);

	return p == NULL || p->suspends_healing;
}

enum sys_rank_state
sys_db_rank_state(const struct sys_db *db, uint32_t rank)
{
	const struct sys_protection *p = protection_of(db);

	if (p == NULL)
		return SYS_RANK_RESERVED;
	for (unsigned state = _SYS_RANK_STATE_MAX; state-- > 0;)
		if (rank_set_has(&p->ranks[state], rank))
			return (enum sys_rank_state)state;
	return sys_rank_state_of(sys_db_member(db, rank), NULL);
}

bool
sys_db_policy_is_overridden(const struct sys_db *db, const struct uuid *pool)
{
	char key[sizeof(SYS_ATTR_POOL_POLICY) + sizeof(pool->s)];

	(void)snprintf(key, sizeof(key), SYS_ATTR_POOL_POLICY "%s", pool->s);
	return sys_db_attr(db, key) != NULL;
}

/* The ranks of a hold that are down, and still in the group. */
static int
add_held_down(const struct sys_db *db, const struct sys_reservation *r, struct rank_set *ret)
{
	int err = 0;

	for (uint64_t rank = 0;
	     err == 0 && reservation_is_hold(r->msg) && rank_set_next(&r->ranks, &rank); rank++) {
		const struct sys_member *m = sys_db_member(db, (uint32_t)rank);

		if (m != NULL && (m->state & (SYS_MEMBERS_AVAILABLE | SYS_MEMBERS_EXCLUDED)) == 0)
			err = rank_set_add(ret, m->rank);
	}
	return err;
}

int
sys_db_awaited_ranks(const struct sys_db *db, struct rank_set *ret)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int err = sys_reservations_read(db, &table);

	vec_foreach (&table.list, r) {
		/* After a power failure the late ranks are still recorded as joined. */
		bool late = reservation_is_power_on(r->msg) && reservation_keeps_data(r->msg) &&
			    r->msg->end_ms != 0;

		if (err == 0)
			err = late ? rank_set_merge(ret, &r->ranks) : add_held_down(db, r, ret);
	}
	return err;
}

int
sys_reservation_stalls_pool(const struct sys_db *db, const struct sys_reservation *r,
			    const struct sys_pool *p, uint32_t *ret_rank)
{
	_cleanup_(rank_set_fini) struct rank_set down = RANK_SET_INIT, own = RANK_SET_INIT;
	int                                      err = add_held_down(db, r, &down);

	if (err < 0 || rank_set_empty(&down))
		return err;
	err = rank_set_parse(&own, p->ranks, NULL)
		  ?: rank_set_add_array(&own, p->replicas, p->n_replicas);
	/* The record lacks the ranks of extensions, but the leader overrides only the pools of reserved ranks. */
	for (uint64_t rank = 0; err == 0 && rank_set_next(&down, &rank); rank++)
		if (rank_set_has(&own, (uint32_t)rank) ||
		    sys_db_policy_is_overridden(db, &p->uuid)) {
			*ret_rank = (uint32_t)rank;
			return 1;
		}
	return err;
}

int
sys_db_drained_ranks(const struct sys_db *db, bool finished_only, struct rank_set *ret)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int err = sys_reservations_read(db, &table);

	vec_foreach (&table.list, r)
		if (err == 0 &&
		    (finished_only ? reservation_is_drained(r->msg) : reservation_is_drain(r->msg)))
			err = rank_set_merge(ret, &r->ranks);
	return err;
}

int
sys_reservation_for_outage(const struct sys_members *ms, const Admin__Reservation *old,
			   uint64_t wall_ms, Admin__Reservation *ret)
{
	_cleanup_(rank_set_fini) struct rank_set ranks   = RANK_SET_INIT;
	_cleanup_(freep) char                   *text    = NULL;
	Admin__Reservation                       msg     = ADMIN__RESERVATION__INIT;
	bool                                     planned = !sys_members_any_available(ms);
	int                                      r       = 0;

	/* A late rank may have left the group meanwhile, and its pools still wait for it. */
	if (old != NULL && !reservation_is_ending(old))
		r = rank_set_parse(&ranks, old->ranks, NULL);
	for (size_t i = 0; r == 0 && i < ms->n; i++)
		if ((ms->v[i]->state & SYS_MEMBERS_EXCLUDED) == 0)
			r = rank_set_add(&ranks, ms->v[i]->rank);
	if (r < 0 || rank_set_empty(&ranks))
		return r;
	text = rank_set_wire_text(&ranks);
	if (text == NULL)
		return -ENOMEM;
	msg.name        = TEXT(SYS_RESERVATION_POWER_ON);
	msg.kind        = ADMIN__RESERVATION__KIND__POWER_ON;
	msg.reason      = TEXT(planned ? "the system was stopped" : "no rank was running");
	msg.begin_ms    = wall_ms;
	msg.incarnation = planned ? sys_members_last_incarnation(ms) : RESERVATION_NO_INCARNATION;
	if (old != NULL && old->phase == msg.phase && old->end_ms == 0 &&
	    old->incarnation == msg.incarnation && str_eq(old->ranks, text))
		return 0;
	msg.ranks = TAKE_PTR(text);
	*ret      = msg;
	return 1;
}

uint64_t
sys_members_last_incarnation(const struct sys_members *ms)
{
	uint64_t last = 0;

	for (size_t i = 0; i < ms->n; i++)
		last = MAX(last, ms->v[i]->incarnation);
	return last;
}

bool
sys_members_any_available(const struct sys_members *ms)
{
	for (size_t i = 0; i < ms->n; i++)
		if ((ms->v[i]->state & SYS_MEMBERS_AVAILABLE) != 0)
			return true;
	return false;
}
