/* The simulated system. Host i has rank i, and a set of ranks is a bit mask. Times are virtual. */
#pragma once

#include <stdio.h>
#include <stdlib.h>

#include "health/fault_gate.h"
#include "server/absence/commands.h"
#include "server/absence/failures.h"
#include "server/absence/join_rules.h"
#include "server/absence/machine.h"

#define HOSTS       6
#define REPLICAS    3 /* the first hosts */
#define POOLS       3
#define TICK_MS     200
#define SECONDS(n)  ((uint64_t)(n) * 1000)
#define POWER_ON_MS SECONDS(200)
#define NEVER       UINT64_MAX
#define STATES      (AVAIL_STATE(REMOVING) + 1)

#define BIT(i)      (1U << (i))
#define ALL         (BIT(HOSTS) - 1)
#define COUNT(mask) ((unsigned)__builtin_popcount(mask))
#define EACH(i, mask)                                                                              \
	unsigned i = next_rank(mask, 0);                                                           \
	(i) < HOSTS;                                                                               \
	(i) = next_rank(mask, (i) + 1)
#define EACH_POOL(p)                                                                               \
	struct pool *p = w->pools;                                                                 \
	(p) < w->pools + POOLS;                                                                    \
	(p)++
#define KIND(name)  ADMIN__RESERVATION__KIND__##name
#define PHASE(name) ADMIN__RESERVATION__PHASE__##name

enum violation {
	NO_VIOLATION,
	PROTECTED_RANK_LEFT,
	RETURNED_RANK_LEFT,
	LIVE_HOST_EXCLUDED,
	BEYOND_REDUNDANCY,
	DEGRADED_TOO_FAR,
	WAIT_ENDED_EARLY,
	DEAD_RANK_STAYS,
	OTHER_POOL_CHANGED,
	NOT_RESTORED,
	RUNNING_HOST_CALLED_DOWN,
	NEEDLESS_EVICTION_WAIT,
	STALL_NOT_REPORTED,
	DEAD_RANK_STAYS_MEMBER,
	RESERVED_RANK_GOT_DATA,
	LEADER_EXCLUDED_RANK,
	FAILURES_BEYOND_REDUNDANCY,
	NEEDLESS_PAUSE,
	DRAIN_LEFT_DATA,
	EXIT_LEFT_TARGET_OUT,
	EXIT_RETURNED_TOO_MUCH,
	EXIT_STOPPED_USED_RANK,
	STALE_READS,
	WRONG_PARITY,
	WRONG_BLOCKS,
	SKIPPED_OBJECTS,
	FAULTY_TARGET_RETURNED,
	NEEDLESS_PRECAUTION,
	STEP_TOO_LARGE,
	DRAINED_STEP_NOT_RETURNED,
	PLAN_STOPPED_WITHOUT_FAULT,
	PLAN_FORGOTTEN,
	PLAN_CANNOT_FINISH,
	RANK_RESTARTED_TWICE,
	VIOLATIONS
};

/* Rules of earlier releases that the leader's shell can put back. */
enum old_rule {
	TODAYS_RULES,
	OLD_NO_WAIT_AFTER_POWER_FAILURE,
	OLD_NO_START_AT_THE_LIMIT,
	OLD_RESUME_IS_NOT_STORED,
	OLD_WALL_CLOCK_ENDS_A_WAIT,
	OLD_TIMER_IGNORES_REDUNDANCY,
	OLD_FAILURES_IGNORE_REDUNDANCY,
	OLD_EVERY_POOL_MUST_ANSWER,
	OLD_DISABLED_RANK_IS_EMPTY,
	OLD_ENGINES_ARE_TRUSTED,
};

/* What a client does next for a host. */

struct host {
	uint64_t boot_ms, join_ms, heal_ms; /* when these are due */
	uint64_t changed_ms;                /* its rank went up or down */
	uint64_t reachable_ms;              /* since when its server answers */
	uint64_t swim_ms;                   /* when SWIM notices that change */
	int64_t  skew_ms;
	char     uri[32];        /* of its engine */
	bool     is_blank;       /* it boots once without its storage, and is formatted */
	bool     awaits_release; /* dmg has started its rank, and ends the maintenance next */
	uint32_t faults;         /* of its engine */
	uint64_t dead_ms;        /* for which it could have been excluded from the system */
	uint64_t evicted_ms;     /* for which its reservation has waited for nothing */
	uint64_t stalled_ms;     /* for which its drain or reintegration has stood still */
	uint64_t forced_ms;      /* of the latest exit --force */
	uint64_t unreserved_ms;  /* when it last had no reservation */
	uint64_t excluded_by;    /* the term that began a degraded stop of its dead rank */
};

/* What the administrator was told about a rank. */
struct promise {
	uint64_t until_ms;     /* it stays in its pools; 0: nothing was promised */
	uint64_t protected_ms; /* when the database last protected it */
	bool     until_back;   /* the promise ends when it runs again */
	bool     was_down;
	bool     after_outage;  /* its time counts from the first join */
	bool     returned;      /* it has been up since a time at which it was protected */
	bool     start_was_due; /* the leader has tried to start it */
};

struct events {
	unsigned dead, alive;
};

struct pool {
	struct uuid uuid;
	uint32_t    rd_fac, own_self_heal, self_heal, version;
	unsigned    ranks, enabled, group, service;
	unsigned    unrebuilt, draining, returning;
	bool        delayed;
	uint64_t    work_ms;    /* that its rebuild still needs */
	uint64_t    changed_ms; /* its map */
	uint64_t    partial_updates;
	uint64_t    idle_ms; /* when it last got none */
	uint64_t    excluded_ms[HOSTS];

	/* Masks of ranks, by their second target: it is out; its data is not rebuilt. See drives.c. */
	unsigned second_out, second_down;
	uint64_t second_out_ms[HOSTS];
	unsigned taken_out; /* by the leader, for a reservation that has not ended */
	unsigned withheld;  /* those of them that it was refused as its leader */

	unsigned      leader; /* a mask; 0: the service is down */
	uint64_t      election_ms;
	struct events queued, taken;
	bool          paused;
	uint64_t      event_ms, answer_ms;
	uint64_t      locked_ms; /* until then a broadcast keeps all requests waiting */
	bool may_exclude;        /* the leader has allowed the exclusion that waits for the lock */

	/* What the leader's poller has read. */
	struct rank_set whole_map;
	uint64_t        polled_ms;

	bool     had_reserved_rank;
	uint64_t endangered_ms; /* when its absent ranks last exceeded its redundancy */
	uint64_t stuck_ms;
};

/* One slot for each host, then the wait after an outage and the plan: the order of their names. */
enum { SLOT_POWER_ON = HOSTS, SLOT_PLAN, SLOTS };

struct database {
	struct sys_member        members[HOSTS];
	char                     uris[HOSTS][32];
	const struct sys_member *list[HOSTS];
	unsigned                 removed;
	Admin__Reservation      *reservations[SLOTS];
	unsigned                 ranks[SLOTS];
	uint64_t                 version; /* of the reservations */
	Admin__SavedPoolPolicy  *saved[POOLS];
	unsigned                 service[POOLS];
	enum sys_pool_exclusion  exclusion;
};

enum fate { FATE_DELIVERED, FATE_FAILS, FATE_ANSWER_LOST };

struct request {
	bool                    only_map;
	enum avail_request_kind kind;
	uint64_t                poll; /* its number */
	bool                    for_machine;
	uint64_t                term, id, sent_ms, due_ms, deadline_ms;
	unsigned                pool, slot, ranks;
	uint32_t                self_heal;
	bool                    lists_targets, first_target_only;
	enum fate               fate;

	bool                  done; /* its answer is on the way back */
	const char           *error;
	unsigned              silent;
	enum avail_verdict    verdict;
	struct avail_pool_map map;
	struct sys_host_view  hosts[HOSTS];
};

struct leader {
	unsigned      examined; /* a mask of the pools whose ranks it knows */
	unsigned      host;     /* a mask; 0: there is none */
	uint64_t      term, election_ms, step_ms;
	struct avail *machine;
	bool          ranks_ran, inheriting;
	bool          skips_resumes; /* by an old rule */

	struct avail_failures failures;
	uint64_t              polls;
	unsigned              reports; /* of deaths, on their way to the leader */

	/* A step's changes, until they are committed. */
	struct sys_reservations table;
	struct avail_actions    actions;
	uint64_t                seen;
};

/* Bits of `states`. */
#define REACHED_DRAINED_STEP BIT(STATES)
#define REACHED_SHARED_STEP  BIT(STATES + 1)

struct world {
	uint64_t      random, now_ms, hash;
	FILE         *trace;
	enum old_rule old_rule;
	unsigned      failure_percent;  /* of requests */
	unsigned      election_percent; /* of commits */
	unsigned      max_failed;       /* DAOS_POOL_RF */
	unsigned      writers;          /* a mask of pools */
	bool          has_new_clients;
	bool          commits_late;
	bool          leader_admits; /* dmg sends EnterMaintenance, and not Reserve */

	struct host hosts[HOSTS];
	unsigned    powered, cut, started, joined; /* started: the engine's process exists */
	unsigned    up;                            /* joined, and not cut off */
	unsigned    group, dead;                   /* as the engines see them */
	uint64_t    group_ms;
	bool        has_drive_faults;
	unsigned    faulty; /* ranks whose data drive has failed */

	struct pool     pools[POOLS];
	struct database db;
	struct leader   leader;
	VEC(struct request) requests;

	struct promise promises[HOSTS];
	struct promise displaced[HOSTS]; /* of an outage, by a command that may still be refused */
	uint64_t       needless_pause_ms;
	enum violation violation;
	unsigned       states; /* a mask of those that were reached, and of the next two */
};

/* The simulator does not handle a lack of memory. */
static inline void
must(bool ok)
{
	if (!ok)
		abort();
}

static inline unsigned
next_rank(unsigned mask, unsigned from)
{
	return (mask >> from) != 0 ? from + (unsigned)__builtin_ctz(mask >> from) : HOSTS;
}

/* ---- main.c ---- */

unsigned draw(struct world *w, unsigned n);
/* A random one of the ranks, as a mask; 0 if there is none. */
unsigned pick(struct world *w, unsigned mask);
void     note(struct world *w, const char *fmt, ...) _printf_(2, 3);
void     run_for(struct world *w, uint64_t ms);

/* ---- hosts.c ---- */

uint64_t host_wall_ms(const struct world *w, unsigned host);
unsigned hosts_reachable(const struct world *w);
void     hosts_power_off(struct world *w, unsigned hosts, uint64_t boot_ms);
void     engines_start(struct world *w, unsigned ranks);
void     engines_kill(struct world *w, unsigned ranks);
void     hosts_tick(struct world *w);

/* ---- pools.c ---- */

void pools_create(struct world *w);
void pools_notify(struct world *w, struct events events);
void pools_tick(struct world *w);
bool pools_are_about_to_exclude(struct world *w);
void pool_query(const struct world *w, const struct pool *p, bool lists_targets,
		struct avail_pool_map *ret);
/* The engine takes the second target of the rank out. */
/* The ranks whose exclusion the engine that leads the pool skips. */
unsigned pool_stuck_ranks(const struct world *w, const struct pool *p);
void     pool_add_ranks(struct world *w, struct pool *p, unsigned ranks);
void     pool_exclude_target(struct world *w, struct pool *p, unsigned rank);
/* The server leaves out a target on a faulty drive. Returns an error, POOL_DECLINES, or NULL. */
const char       *pool_reintegrate(struct world *w, struct pool *p, unsigned ranks,
				   bool first_target_only);
extern const char POOL_DECLINES[];
/* Returns an error, or NULL. */
const char *pool_change(struct world *w, struct pool *p, enum avail_request_kind kind,
			unsigned ranks, uint32_t self_heal);

/* ---- drives.c ---- */

void     drive_fail(struct world *w, unsigned rank);
void     drive_replace(struct world *w, unsigned rank);
unsigned pool_partial_ranks(const struct pool *p);

/* ---- engine_faults.c ---- */

void engines_choose_faults(struct world *w, uint64_t seed);
/* As its host reports them. */
uint32_t engine_absent_faults(const struct world *w, unsigned rank);
bool     engine_has_uncommitted(const struct world *w, unsigned rank);
/* pool_reintegrate() for the leader's own request, which can also end with POOL_WITHHOLDS. */
const char       *server_reintegrate(struct world *w, struct pool *p, unsigned rank,
				     bool first_target_only);
extern const char POOL_WITHHOLDS[];
/* Before a reservation of the rank is stored. */
void check_writes(struct world *w, unsigned rank, const Admin__Reservation *msg);

/* ---- database.c ---- */

unsigned           mask_of(const struct rank_set *set);
struct rank_set    set_of(unsigned mask);
const char        *slot_name(unsigned slot);
unsigned           slot_of(const char *name);
void               db_create(struct world *w);
struct sys_members db_members(struct world *w);
unsigned           db_ranks_in(const struct world *w, unsigned states);
/* Leaves out the moves that the product's table forbids. */
void db_set_state(struct world *w, unsigned ranks, enum sys_member_state state);
/* Stores a copy. NULL deletes. */
void db_put(struct world *w, unsigned slot, const Admin__Reservation *msg);
void db_save_policy(struct world *w, unsigned pool, const Admin__SavedPoolPolicy *saved);
void db_await_power_on(struct world *w);
/* The ranks of all reservations but the plan. */
unsigned            db_reserved(const struct world *w);
enum sys_rank_state db_rank_state(uint32_t rank, const void *world);
bool                db_protects(const struct world *w, unsigned rank);
bool                db_has_new_reservation(const struct world *w);
bool                db_is_idle(const struct world *w);

/* ---- leader.c ---- */

void leader_wake(struct world *w);
void leader_step_down(struct world *w);
void leader_tick(struct world *w);
void leader_read_table(struct world *w, struct sys_reservations *ret);
/* Runs a command through its step. Returns the ranks that it acts on; none if it is refused. */
unsigned leader_command(struct world *w, enum avail_command command, unsigned ranks, bool lenient);
void     leader_polled(struct world *w, const struct request *r);
/* The answer to a pool service that is about to exclude ranks. */
bool leader_allows_exclusion(struct world *w);

/* ---- reserve.c: Reserve and Release. The results are those of the rules. ---- */

int leader_reserve(struct world *w, Admin__ReserveReq req);
int leader_release(struct world *w, unsigned slot, bool force);

/* ---- facts.c ---- */

/* The answer to AVAIL_JUDGE. */
/* For a plan with max_hosts, it reduces *ranks to the next step. */
enum avail_verdict facts_judge(struct world *w, unsigned slot, unsigned *ranks);
/* EnterMaintenance. Returns whether the host is reserved. */
bool facts_enter(struct world *w, const Admin__ReserveReq *req);

/* ---- requests.c ---- */

void request_send(struct world *w, const struct avail_request *request, bool for_machine);
void requests_tick(struct world *w);
void requests_fini(struct world *w);

/* ---- admin.c ---- */

void admin_act(struct world *w);
void admin_race_with_pause(struct world *w);
void admin_degrade_after_hold(struct world *w);
void admin_maintain_faulty_host(struct world *w);
void admin_tick(struct world *w);
/* Ends the faults, and then the reservations that do not end by themselves. */
void admin_finish(struct world *w);

/* ---- long_plans.c ---- */

#define STEP_STATE(name) BIT(AVAIL_STATE(name))
#define STEP_STATES                                                                                \
	(STEP_STATE(NEW) | STEP_STATE(RESERVED) | STEP_STATE(DRAINING_POOLS) |                     \
	 STEP_STATE(CHECKING) | STEP_STATE(FLUSHING) | STEP_STATE(EXCLUDING) |                     \
	 STEP_STATE(STOPPING) | STEP_STATE(RESTARTING) | STEP_STATE(CONVERGING) |                  \
	 STEP_STATE(REINTEGRATING) | STEP_STATE(RESTORING))

/* One rolling restart with long drains and at most one fault. Returns the state that the fault hit, as a mask. */
unsigned long_plan_run(struct world *w);

/* ---- check.c ---- */

/* Before the reservation of a host is stored, for which a command has asked with that duration. */
void promise_command(struct world *w, const Admin__Reservation *msg, uint64_t ms);
void promise_outage(struct world *w);
void promise_withdraw(struct world *w, unsigned rank);
void check_move(struct world *w, unsigned slot, const Admin__Reservation *msg);
void check_request(struct world *w, const struct request *r);
/* A command is about to give these ranks data: as new ranks of a pool, or as former ones. */
void check_filling(struct world *w, unsigned ranks, bool are_new);
/* The pool is about to exclude these ranks because of their deaths. */
void check_exclusion(struct world *w, const struct pool *p, unsigned ranks);
void check_tick(struct world *w);
bool check_is_restored(const struct world *w);
void violate(struct world *w, enum violation v);
