/*
 * Reservations: ranks that are down on purpose. docs/maintenance.md describes their effect.
 * Each is one attribute, so replicas of earlier releases store them too. admin/reservation.h has the
 * predicates that need no database.
 */
#pragma once

#include "admin/reservation.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "system/system.h"

#define SYS_ATTR_RESERVATION    "mgmt.reservation." /* by name */
#define SYS_ATTR_POOL_POLICY    "mgmt.pool_policy." /* by UUID: a SavedPoolPolicy */
#define SYS_ATTR_POOL_EXCLUSION "mgmt.pool_exclusion"
#define SYS_ATTR_REMOVED        "mgmt.removed." /* by UUID: the rank; by rank: the UUID */

/* SYS_ENGINE_UPGRADE_STOPPED, and from the start on an admin.EngineUpgrade. */
#define SYS_ATTR_ENGINE_UPGRADE    "mgmt.engine_upgrade"
#define SYS_ENGINE_UPGRADE_STOPPED "stopped"

#define SYS_RESERVATION_POWER_ON        "power_on"
#define SYS_RESERVATION_ROLLING_RESTART "rolling_restart"

struct sys_reservation {
	Admin__Reservation *msg;
	struct rank_set     ranks;
};

struct sys_reservations {
	VEC(struct sys_reservation) list; /* by name */
	uint32_t digest;                  /* changes with any of them */
};

/* A record that cannot be decoded is left out. -ENOMEM. */
int  sys_reservations_read(const struct sys_db *db, struct sys_reservations *ret);
void sys_reservations_fini(struct sys_reservations *table);
#define SYS_DIGEST_SIZE 9
/* As clients get it and send it back. Returns buf. */
char *sys_reservations_digest_text(const struct sys_reservations *table, char buf[SYS_DIGEST_SIZE]);
/* NULL: there is none. */
const struct sys_reservation *sys_reservations_find(const struct sys_reservations *table,
						    const char                    *name);

/* Whether the engines are told that no pool may exclude a rank. */
enum sys_pool_exclusion {
	SYS_POOL_EXCLUSION_OPEN,
	SYS_POOL_EXCLUSION_PAUSED,   /* until each pool that must keep a rank waits */
	SYS_POOL_EXCLUSION_RESUMING, /* open, and each pool must still be told so */
};
enum sys_pool_exclusion sys_db_pool_exclusion(const struct sys_db *db);
/* The attribute's value. */
const char *sys_pool_exclusion_text(enum sys_pool_exclusion exclusion);

/* Whether it pauses the exclusion by itself, because no leader has looked at it yet. */
bool sys_reservation_suspends_healing(const Admin__Reservation *msg);
/* The same for all reservations. Without memory the answer is yes, which excludes nothing. */
bool sys_db_healing_is_suspended(const struct sys_db *db);

/*
 * The one state of a rank, which follows from its member record and its reservation. If two
 * reservations have the rank, the later state in this list counts.
 */
enum sys_rank_state {
	SYS_RANK_IN_SERVICE,
	SYS_RANK_DOWN,
	SYS_RANK_EXCLUDED,
	SYS_RANK_ADMIN_EXCLUDED, /* excluded by an administrator, or no member */
	SYS_RANK_RETURNING,
	SYS_RANK_OVERDUE,
	SYS_RANK_DRAINING,
	SYS_RANK_DRAINED,
	SYS_RANK_DEGRADED,
	SYS_RANK_AWAITED,  /* after an outage */
	SYS_RANK_RESERVED, /* before a stop, during a restart, or at the end of its time */
	SYS_RANK_HELD,     /* a hold has stopped it */
	_SYS_RANK_STATE_MAX
};
const char *sys_rank_state_name(enum sys_rank_state state);
/* Whether its death excludes it from neither the system nor a pool. */
bool sys_rank_state_is_protected(enum sys_rank_state state);
/* r may be NULL, or a reservation of other ranks. */
enum sys_rank_state sys_rank_state_of(const struct sys_member *m, const struct sys_reservation *r);
/* Without memory the answer is SYS_RANK_RESERVED, which excludes nothing. */
enum sys_rank_state sys_db_rank_state(const struct sys_db *db, uint32_t rank);

/* Whether the leader has changed the pool's self_heal for a reservation. */
bool sys_db_policy_is_overridden(const struct sys_db *db, const struct uuid *pool);
/* Adds the ranks that are held and down, or late. They are still in the engines' group. -ENOMEM. */
int sys_db_awaited_ranks(const struct sys_db *db, struct rank_set *ret);
/* 1, with such a rank, if r holds a rank of the pool that is down. Else 0 or -ENOMEM. */
int sys_reservation_stalls_pool(const struct sys_db *db, const struct sys_reservation *r,
				const struct sys_pool *p, uint32_t *ret_rank);
/* The ranks of hosts that are being drained, or are drained. -ENOMEM. */
int sys_db_drained_ranks(const struct sys_db *db, bool finished_only, struct rank_set *ret);

/*
 * Stores and deletes reservations in one log entry. It fails with -ESTALE if the table's digest is
 * no longer `seen`. The arguments are copied.
 */
struct sys_reservation_change {
	uint32_t                         seen;
	const Admin__Reservation *const *put;
	size_t                           n_put;
	const char *const               *drop; /* names */
	size_t                           n_drop;
	const struct sys_attr           *attrs; /* saved policies, and the pools' exclusion */
	size_t                           n_attrs;
};
int sys_db_change_reservations(struct sys_db *db, const struct sys_reservation_change *change,
			       sys_done_cb cb, void *arg);
/* If no rank runs, reserves all that are not excluded until they are back. Else changes nothing. */
int sys_db_await_power_on(struct sys_db *db, sys_done_cb cb, void *arg);
/* The same whatever the records say: after a power failure they still show the ranks as joined. */
int sys_db_presume_outage(struct sys_db *db, sys_done_cb cb, void *arg);
/*
 * The rule of those two. `old` is the stored reservation of an outage, or NULL. Returns 1 with the
 * one to store, whose `ranks` the caller frees; 0 if nothing changes; or a negative errno.
 */
int sys_reservation_for_outage(const struct sys_members *ms, const Admin__Reservation *old,
			       uint64_t wall_ms, Admin__Reservation *ret);
/*
 * Removes the members of a reservation, and the reservation. Their storage cannot join again.
 * -EBUSY: one of them runs.
 */
int sys_db_remove_reserved(struct sys_db *db, const struct sys_reservation *r, sys_done_cb cb,
			   void *arg);
/* The highest incarnation of any member. Incarnations are the times at which engines started. */
uint64_t sys_members_last_incarnation(const struct sys_members *ms);
bool     sys_members_any_available(const struct sys_members *ms);
