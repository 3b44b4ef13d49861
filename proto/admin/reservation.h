/*
 * What a reservation means. Code outside server/availability asks these predicates, and does not
 * read the kind, the phase or the state. The server gets them with system/reservation.h. They are
 * here because health and the client library, which have no database, need them too.
 */
#pragma once

#include <stdbool.h>
#include <string.h>

#include "admin/maintenance.pb-c.h"

/* As `incarnation`: no rank has a higher one, so a restart does not show that a rank is back. */
#define RESERVATION_NO_INCARNATION UINT64_MAX

/* ---- what it is for ---- */

static inline bool
reservation_is_removal(const Admin__Reservation *r)
{
	return r->kind == ADMIN__RESERVATION__KIND__REMOVAL;
}

/* The leader chooses when its ranks stop. */
static inline bool
reservation_removes_in_steps(const Admin__Reservation *r)
{
	return reservation_is_removal(r) && r->drive;
}

/* Maintenance or a removal: the host's server and storage may be gone too. */
static inline bool
reservation_takes_host(const Admin__Reservation *r)
{
	return r->kind == ADMIN__RESERVATION__KIND__MAINTENANCE || reservation_is_removal(r);
}

/* The plan of a rolling restart. It protects no rank. */
static inline bool
reservation_is_plan(const Admin__Reservation *r)
{
	return r->kind == ADMIN__RESERVATION__KIND__ROLLING_RESTART;
}

/* One host in the present step of a rolling restart. Its server keeps running. */
static inline bool
reservation_is_step(const Admin__Reservation *r)
{
	return r->kind == ADMIN__RESERVATION__KIND__RESTART;
}

/* Its name is the address of a host. */
static inline bool
reservation_is_for_host(const Admin__Reservation *r)
{
	return reservation_takes_host(r) || reservation_is_step(r);
}

/* The ranks of a system that was stopped, or has lost its power. */
static inline bool
reservation_is_power_on(const Admin__Reservation *r)
{
	return r->kind == ADMIN__RESERVATION__KIND__POWER_ON;
}

/*
 * Such ranks that were known to be down, so each that is joined has returned. After a power failure
 * the records still show all ranks as joined.
 */
static inline bool
reservation_awaits_joins(const Admin__Reservation *r)
{
	return reservation_is_power_on(r) && r->incarnation != RESERVATION_NO_INCARNATION;
}

/* ---- what the pools do ---- */

/* The ranks are away with their data. It is neither a drain nor ending. */
static inline bool
reservation_keeps_data(const Admin__Reservation *r)
{
	return r->phase == ADMIN__RESERVATION__PHASE__DOWN;
}

/* The pools keep the ranks of a host, and wait for them. */
static inline bool
reservation_is_hold(const Admin__Reservation *r)
{
	return reservation_is_for_host(r) && reservation_keeps_data(r) && !r->degrade;
}

/* The pools do without the ranks, and do not rebuild. */
static inline bool
reservation_is_degraded(const Admin__Reservation *r)
{
	return reservation_keeps_data(r) && r->degrade;
}

static inline bool
reservation_is_draining(const Admin__Reservation *r)
{
	return r->phase == ADMIN__RESERVATION__PHASE__DRAINING;
}

static inline bool
reservation_is_drained(const Admin__Reservation *r)
{
	return r->phase == ADMIN__RESERVATION__PHASE__DRAINED;
}

static inline bool
reservation_is_drain(const Admin__Reservation *r)
{
	return reservation_is_draining(r) || reservation_is_drained(r);
}

/* No pool needs the storage of the ranks. */
static inline bool
reservation_has_left_pools(const Admin__Reservation *r)
{
	return r->degrade || reservation_is_drained(r);
}

/* ---- how far it is ---- */

static inline bool
reservation_is_ending(const Admin__Reservation *r)
{
	return r->phase == ADMIN__RESERVATION__PHASE__ENDING;
}

/* Its time is up, and a pool does not tolerate the missing ranks. */
static inline bool
reservation_is_overdue(const Admin__Reservation *r)
{
	return r->state == ADMIN__RESERVATION__STATE__OVERDUE;
}

/* Its ranks are absent on purpose. */
static inline bool
reservation_is_in_force(const Admin__Reservation *r)
{
	return !reservation_is_ending(r) && !reservation_is_overdue(r);
}

/* The leader is about to take its ranks out of service. */
static inline bool
reservation_is_requested(const Admin__Reservation *r)
{
	return r->drive || r->state == ADMIN__RESERVATION__STATE__CHECKING;
}

/* The leader waits until recent writes are safe. A drain does not use FLUSHING for that. */
static inline bool
reservation_awaits_writes(const Admin__Reservation *r)
{
	return r->state == ADMIN__RESERVATION__STATE__FLUSHING ||
	       (r->state == ADMIN__RESERVATION__STATE__RESERVED && r->drive &&
		reservation_is_draining(r));
}

static inline bool
reservation_is_reintegrating(const Admin__Reservation *r)
{
	return r->state == ADMIN__RESERVATION__STATE__REINTEGRATING;
}

/* The leader waits for a drain or a reintegration. A note then says that it has stalled. */
static inline bool
reservation_moves_data(const Admin__Reservation *r)
{
	return r->state == ADMIN__RESERVATION__STATE__DRAINING_POOLS ||
	       reservation_is_reintegrating(r);
}

/* The ranks of which the pool had targets out before the reservation. NULL: none. */
static inline const Admin__PoolRanks *
reservation_disabled_before(const Admin__Reservation *r, const char *pool_uuid)
{
	for (size_t i = 0; i < r->n_disabled_before; i++)
		if (strcmp(r->disabled_before[i]->uuid, pool_uuid) == 0)
			return r->disabled_before[i];
	return NULL;
}

/* The targets then in use of a rank that was partly out; empty: not known. NULL for other ranks. */
static inline const char *
reservation_targets_before(const Admin__PoolRanks *before, uint32_t rank)
{
	for (size_t i = 0; before != NULL && i < before->n_in_use; i++)
		if (before->in_use[i]->rank == rank)
			return before->in_use[i]->targets;
	return NULL;
}
