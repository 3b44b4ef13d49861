/* Reads reservations, and answers what they mean for a rank. */
#include "system/reservation.h"

#include <stdio.h>

#include "common/crc.h"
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
	return msg->state == ADMIN__RESERVATION__STATE__NEW &&
	       msg->kind != ADMIN__RESERVATION__KIND__ROLLING_RESTART &&
	       (msg->phase == ADMIN__RESERVATION__PHASE__DOWN ||
		msg->phase == ADMIN__RESERVATION__PHASE__ENDING);
}

static const struct {
	const char *name;
	bool        is_protected;
} rank_states[_SYS_RANK_STATE_MAX] = {
    [SYS_RANK_IN_SERVICE] = {"in service"},   [SYS_RANK_DOWN] = {"down"},
    [SYS_RANK_EXCLUDED] = {"excluded"},       [SYS_RANK_GIVEN_UP] = {"given up"},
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
	       (msg->kind == ADMIN__RESERVATION__KIND__POWER_ON && msg->incarnation != UINT64_MAX &&
		(m->state & SYS_MEMBERS_AVAILABLE) != 0);
}

/* A rank stays reserved while a new URI takes it out of the group. */
static enum sys_rank_state
reserved_state(const struct sys_member *m, const Admin__Reservation *msg)
{
	if (msg->phase == ADMIN__RESERVATION__PHASE__DRAINING)
		return SYS_RANK_DRAINING;
	if (msg->phase == ADMIN__RESERVATION__PHASE__DRAINED)
		return SYS_RANK_DRAINED;
	if (msg->phase != ADMIN__RESERVATION__PHASE__DOWN || is_back(m, msg))
		return SYS_RANK_RETURNING;
	if (msg->state == ADMIN__RESERVATION__STATE__OVERDUE)
		return SYS_RANK_OVERDUE;
	if (msg->kind == ADMIN__RESERVATION__KIND__POWER_ON)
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
		return SYS_RANK_GIVEN_UP;
	if (r != NULL && r->msg->kind != ADMIN__RESERVATION__KIND__ROLLING_RESTART &&
	    rank_set_has(&r->ranks, m->rank))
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

int
sys_db_drained_ranks(const struct sys_db *db, bool finished_only, struct rank_set *ret)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int err = sys_reservations_read(db, &table);

	vec_foreach (&table.list, r)
		if (err == 0 &&
		    (r->msg->phase == ADMIN__RESERVATION__PHASE__DRAINED ||
		     (r->msg->phase == ADMIN__RESERVATION__PHASE__DRAINING && !finished_only)))
			err = rank_set_merge(ret, &r->ranks);
	return err;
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
