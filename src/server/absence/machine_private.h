/* What the files of the state machine share. Times are monotonic. */
#pragma once

#include "common/str.h"
#include "health/fault_gate.h"
#include "health/health.h"
#include "health/rank_sets.h"
#include "server/absence/machine.h"

#define AVAIL_TEXT_SIZE 700
#define AVAIL_START_MS  180000

#define AVAIL_KIND(name)  ADMIN__RESERVATION__KIND__##name
#define AVAIL_RANKS(name) _cleanup_(rank_set_fini) struct rank_set name = RANK_SET_INIT

enum avail_restart { AVAIL_RESTART_NONE, AVAIL_RESTART_STOPPING, AVAIL_RESTART_STARTING };

/* A reservation's progress in its present state. */
struct avail_progress {
	char                     *name;
	uint64_t                  begin_ms; /* with the name, it identifies the reservation */
	Admin__Reservation__State state;
	unsigned                  phase;
	bool                      drive;
	uint64_t                  since_ms, epoch; /* when this leader first saw the state */

	/* The one request of this state, and its outcome. */
	uint64_t           request; /* 0: none was sent */
	uint64_t           request_epoch, answered_ms;
	bool               answered;
	enum avail_verdict verdict;
	char              *error;
	struct rank_set    silent; /* ranks whose hosts did not answer it */
	struct rank_set    chosen; /* see avail_step_chosen() */

	uint64_t moved_ms;       /* when a rebuild was last seen */
	uint64_t running_ms;     /* when its restarted ranks last ran; 0: never */
	uint64_t excluded_ms;    /* since when all its pools lack the ranks */
	uint64_t uncommitted_ms; /* when its ranks last had uncommitted writes */
	uint64_t sampled_ms;     /* when the first poll of their writes ended */
	uint64_t map_poll;       /* the latest AVAIL_POLL_MAP that was counted */
	unsigned quiet_polls;    /* see avail_count_quiet_poll() */
	bool     awaited_pool;   /* its ranks were among avail_input.creating */
	bool     awaited_step;   /* of a removal */

	enum avail_restart restart; /* see pool_leaders.c */
	unsigned           restarts;

	/* spent_ms is the time that has passed since the reservation got this end_ms and left_ms. */
	uint64_t end_ms, left_ms, spent_ms, counted_ms;
};

struct avail_updates {
	uint32_t rank;
	uint64_t count;
};

struct avail_pool {
	struct uuid           uuid;
	struct avail_pool_map map;           /* the latest answer */
	bool                  known;         /* `map` is set */
	bool                  asked;         /* a query has ended, with or without an answer */
	bool                  stale;         /* a change was sent after that answer */
	uint64_t              epoch;         /* in which that query began */
	uint64_t              properties_ms; /* when an answer last had rd_fac and self_heal */

	/* The latest request. A pool gets one at a time. */
	bool                    in_flight;
	enum avail_request_kind request;
	uint64_t                request_epoch, ended_ms;
	uint64_t                changed_ms; /* when the latest change ended */
	unsigned                query_failures, change_failures;
	char                   *error;
	uint32_t                sent_self_heal;
	uint64_t                served_epoch;
	unsigned                served; /* a bit for each kind of request that has ended in it */

	struct rank_set
	    unused; /* absent ranks that it was seen not to use; it cannot get them back */

	bool     lacked_quorum; /* at some step since the leader began to watch it */
	bool     resumed;       /* it has accepted AVAIL_POOL_RESUME */
	bool     rebuilding;    /* it has accepted AVAIL_POOL_REBUILD */
	uint64_t drained_epoch; /* in which it accepted a drain */
	bool     had_failure;   /* since it was last whole and at rest */
	uint32_t
	    excluded_version; /* of its map after a degraded stop's exclusion, before the eviction */
	bool had_queued_death; /* those ranks were already dead when it excluded them */
	/* Returning ranks: that of the latest request, and those whose request has had its answer. */
	uint32_t           offered_rank;
	struct rank_set    accepted, declined;
	struct rank_set    withheld;     /* declined, although their drives work */
	enum avail_decline why_withheld; /* of the latest */
	uint64_t           progress_ms;  /* when its map or its rebuild last changed */

	VEC(struct avail_updates) updates; /* partial erasure-coded ones, by rank */
	uint64_t updated_ms;               /* when more were last seen */
	uint64_t risen_ms;    /* the same, without the first sight of a count; 0: never */
	uint64_t reported_ms; /* when it was last in avail_actions.at_risk */

	/* If a rank has gone since the latest answer, a query of this epoch is needed. Otherwise 0. */
	uint64_t needed_epoch, needed_ms;

	/* Each step computes these anew; see treatment.c. */
	const struct avail_stored_pool *stored;
	bool                            has_quorum;
	bool                            involved;   /* it has reserved ranks */
	bool                            endangered; /* it has redundancy, and uses an absent rank */
	bool        tolerated;    /* by its latest whole map, it can lose the absent ranks */
	bool        data_at_risk; /* excluding its absent ranks would lose data */
	bool        must_wait;    /* it must not exclude any rank */
	bool        degraded;     /* a degraded stop has taken ranks out of it */
	bool        delayed;      /* it must not rebuild those ranks */
	uint32_t    own;          /* the self_heal that the administrator has set */
	uint32_t    wanted;       /* the self_heal that it must have now */
	const char *reason;       /* for `wanted` */
};

/* The ranks whose engines are known to lack the same faults. */
struct avail_engine_kind {
	uint32_t        absent_faults;
	struct rank_set ranks;
};

/* The latest poll of the hosts. */
struct avail_hosts {
	bool                    known, in_flight;
	enum avail_request_kind request;
	uint64_t                epoch, request_epoch, ended_ms;
	struct rank_set         listed;   /* their hosts have an engine for them */
	struct rank_set         running;  /* their engines answer, and have joined */
	struct rank_set         dead;     /* at least one engine considers them dead */
	struct rank_set         unpolled; /* their servers are too old to be polled */
	VEC(struct avail_engine_kind) kinds;

	bool            has_writes; /* it was an AVAIL_POLL_WRITES, which sets the next two */
	struct rank_set measured, uncommitted;

	/* The latest AVAIL_POLL_MAP. */
	uint64_t        map_polls, map_epoch, map_ms;
	bool            map_has_spread; /* all running engines have the present group map */
	struct rank_set map_dead;       /* they run, but an engine still considers them dead */
};

struct avail_incarnation {
	uint32_t rank;
	uint64_t incarnation;
};

struct avail_absences {
	struct rank_set       ranks; /* a pool that uses them would exclude them */
	struct rank_set       back;  /* those that run again, which the pools may not know yet */
	struct avail_progress settling;
	bool                  is_settling; /* not all engines know of the returns yet */
	uint64_t              settled_ms;  /* when that last ended, or this leader began */
	bool                  has_begun;   /* this leader has followed the absences before */
	bool                  is_current;  /* a poll has followed the latest report of a death */
	uint64_t              poll_epoch;  /* of that report */
	bool has_awaited;         /* the late hosts have had their wait since the latest return */
	struct rank_set silent;   /* joined, on hosts that do not answer */
	uint64_t        doubt_ms; /* from then on, the engines would notice their deaths */
};

struct avail {
	uint64_t epoch;    /* rises when earlier observations no longer suffice for a decision */
	uint64_t requests; /* the id of the latest request for a reservation */
	VEC(struct avail_progress) progress;         /* by name */
	VEC(struct avail_pool) pools;                /* by UUID; see watched_pools.c */
	VEC(struct avail_pool) bystanders;           /* the others, likewise */
	uint64_t              timed_epoch, epoch_ms; /* that epoch had begun by this time */
	uint64_t              advanced_ms;           /* see avail_stalled_ms() */
	uint64_t              paused_ms;             /* the latest step of a pause */
	bool                  has_stepped;
	bool                  owes_resume; /* a pool may have been told that it must not exclude */
	struct avail_hosts    hosts;
	struct avail_absences absences;
	bool                  pools_may_exclude, has_refused; /* see avail_answer_pool() */
	VEC(struct avail_incarnation) before_outage;          /* see avail_suspect_outage() */
	bool outage_is_certain;
};

/* A reservation in the present step. */
struct avail_item {
	Admin__Reservation       *msg;
	Admin__Reservation__State state; /* as stored */
	struct avail_progress    *progress;
	struct rank_set           ranks; /* members that no administrator has excluded */
	bool                      changed, dropped, has_stalled;
	const char               *reason; /* see avail_move_because() */
};

struct avail_step {
	struct avail             *a;
	const struct avail_input *in;
	struct avail_actions     *out;
	VEC(struct avail_item) items;

	/* Ranks by their state in the database. */
	struct rank_set joined;
	struct rank_set excluded;       /* by the leader */
	struct rank_set admin_excluded; /* by an administrator */
	struct rank_set outside;        /* either way, so they are not in the group map */
	struct rank_set down;           /* not joined, or on a host that does not answer */

	/* Ranks by their reservation; see avail_classify(). */
	struct rank_set named;    /* by any reservation */
	struct rank_set reserved; /* for their host, so the wait after an outage leaves them out */
	struct rank_set protected_ranks; /* no pool may exclude them */
	struct rank_set overdue, excluding, draining, returning;

	bool pausing;       /* no pool may exclude, whatever its map is */
	bool watching;      /* a decision needs the pools' maps */
	bool lists_targets; /* a decision needs the targets of ranks that are partly out */
	bool moving;        /* a state will end soon, so steps and polls are frequent */
	int  error;         /* the first failure; nothing is stored or requested after it */
};

/* ---- machine.c ---- */

/* Records a failure, so that the rules need not test each allocation. */
void avail_check(struct avail_step *s, int r);
/* The first adds to *out those of `set` that are in `other`; the second removes them from *set. */
void avail_intersect(struct avail_step *s, const struct rank_set *set, const struct rank_set *other,
		     struct rank_set *out);
void avail_subtract(struct avail_step *s, struct rank_set *set, const struct rank_set *other);
bool avail_overlap(const struct rank_set *set, const struct rank_set *other);
/* `ranks` is copied and may be NULL. Returns whether the request was added. */
bool avail_request(struct avail_step *s, struct avail_request request,
		   const struct rank_set *ranks);
/* Has the leader store a copy as a new reservation. */
void avail_add_reservation(struct avail_step *s, const Admin__Reservation *msg);
/* Whether the latest answer is recent enough for a decision; see `epoch`. */
bool avail_hosts_are_current(const struct avail *a);
bool avail_pool_is_current(const struct avail *a, const struct avail_pool *p);

/* A time at which the present epoch had begun. */
uint64_t avail_epoch_ms(const struct avail_step *s);
/*
 * For the time limits of a state that waits for pools: the time in that state since a pool last had
 * its turn. Requests that are repeated do not count.
 */
uint64_t avail_stalled_ms(const struct avail_step *s, const struct avail_item *x);

/* ---- watched_pools.c ---- */

/* Brings both lists of pools in line with the input. Call it after the reservations were listed. */
void avail_match_pools(struct avail_step *s);
/* Nobody watches the pools now, so their answers would be outdated when they are next needed. */
void               avail_forget_pools(struct avail *a);
void               avail_free_pools(struct avail *a);
struct avail_pool *avail_find_pool(const struct avail *a, const struct uuid *uuid);

/* ---- events.c ---- */

/* The faults that any of the ranks has, by the latest poll. A rank that it missed has all. */
uint32_t avail_faults_of(const struct avail_step *s, const struct rank_set *ranks);
void     avail_forget_faults(struct avail_hosts *h);

/* ---- states.c ---- */

/* The only place that changes a state. It asserts that the table has the move. */
void avail_set_state(Admin__Reservation *msg, Admin__Reservation__State to);
/* Whether the state is one of the return to service. */
bool avail_is_ending(Admin__Reservation__State state);
/* Adds the reservation's ranks to the sets of the step. */
void avail_classify(struct avail_step *s, const struct avail_item *x);
/* Whether the pools must keep the reservation's ranks in its present state. */
bool avail_protects_ranks(const struct avail_item *x);
/* Applies the rule of the reservation's state. */
void avail_advance(struct avail_step *s, struct avail_item *x);
void avail_move(struct avail_item *x, Admin__Reservation__State to);
/* The same for a move that can cost data. The leader logs `reason`, which is static. */
void avail_move_because(struct avail_item *x, Admin__Reservation__State to, const char *reason);
/* Moves to the first state of the return to service. */
void avail_begin_return(struct avail_item *x);
/* Both change a text of the reservation. */
void avail_set_ranks(struct avail_step *s, struct avail_item *x, char **field,
		     const struct rank_set *ranks);
void avail_append(struct avail_step *s, struct avail_item *x, char **field, const char *fmt, ...)
    _printf_(4, 5);
/* Adds a note when a drain or a reintegration stalls, and clears it when the pool advances. */
void avail_note_stall(struct avail_step *s, struct avail_item *x, const struct avail_pool *slowest);
/* Returns the pool that has made no progress for longer. `a` may be NULL. */
const struct avail_pool *avail_slower(const struct avail_pool *a, const struct avail_pool *b);
/* The time that this leader has seen the reservation in its present state. */
uint64_t avail_elapsed_ms(const struct avail_step *s, const struct avail_item *x);
bool     avail_all_run(const struct avail_step *s, const struct avail_item *x);
/* Whether the pool has ranks of the reservation. True also if it has not answered yet. */
bool avail_may_use(const struct avail_pool *p, const struct avail_item *x);
/*
 * Asks health whether the ranks may stop. Returns AVAIL_WAIT until it knows, and never
 * AVAIL_UNSURE. After AVAIL_REFUSE, x->progress->error has the reason.
 */
enum avail_verdict avail_may_stop(struct avail_step *s, struct avail_item *x,
				  const struct rank_set *ranks);

/* ---- expiry.c ---- */

void avail_in_reserved(struct avail_step *s, struct avail_item *x);
void avail_in_expired(struct avail_step *s, struct avail_item *x);
void avail_in_overdue(struct avail_step *s, struct avail_item *x);
void avail_examine_dead(struct avail_step *s, struct avail_item *x);

/* ---- late_hosts.c ---- */

/* The time that the return of one host leaves the others, at least. */
uint64_t avail_time_to_follow_ms(const struct avail_step *s);
/* Call it after the rules of the reservations, whose changes it may replace. */
void avail_await_late_hosts(struct avail_step *s);

/* ---- leaving.c ---- */

/* Moves to DRAINING_POOLS once the recent writes allow that, or refuses the drain. */
void avail_begin_drain(struct avail_step *s, struct avail_item *x);
void avail_in_draining(struct avail_step *s, struct avail_item *x);
void avail_in_checking(struct avail_step *s, struct avail_item *x);
void avail_in_flushing(struct avail_step *s, struct avail_item *x);
void avail_in_excluding(struct avail_step *s, struct avail_item *x);
void avail_in_stopping(struct avail_step *s, struct avail_item *x);
void avail_in_evicting(struct avail_step *s, struct avail_item *x);
void avail_in_removal(struct avail_step *s, struct avail_item *x);
/* Sends what the reservation's state needs, once. */
void avail_request_ranks(struct avail_step *s, struct avail_item *x);
bool avail_report_request(struct avail_step *s, struct avail_item *x, const char *verb);
/* Call it when the ranks are stopped. Moves to EVICTING if that is due, or else to RESERVED. */
void avail_finish_stop(struct avail_item *x);

/* ---- returning.c ---- */

void avail_in_restarting(struct avail_step *s, struct avail_item *x);
void avail_in_converging(struct avail_step *s, struct avail_item *x);
void avail_in_reintegrating(struct avail_step *s, struct avail_item *x);
void avail_in_restoring(struct avail_step *s, struct avail_item *x);
/*
 * Counts the latest AVAIL_POLL_MAP. A poll is quiet if all engines have the group map, and `dead`
 * is false: no engine considers a returned rank dead.
 */
void avail_count_quiet_poll(const struct avail_step *s, struct avail_progress *p, bool dead);
bool avail_has_converged(const struct avail_step *s, const struct avail_progress *p);

/* ---- pool_leaders.c ---- */

/* Whether no pool may reintegrate the reservation's ranks yet. */
bool avail_must_restart_first(struct avail_step *s, const struct avail_item *x);
/* Begins or continues that restart. Returns whether it is under way. */
bool avail_restart_pool_leaders(struct avail_step *s, struct avail_item *x);
/* Sets the error of a return that ends without a rank, because that rank leads a pool. */
void avail_report_withheld(struct avail_step *s, struct avail_item *x);

/* ---- absences.c ---- */

bool avail_absences_need_polls(const struct avail_step *s);
/* Updates the set of absent ranks. Call it only while the hosts are polled. */
void avail_follow_absences(struct avail_step *s);
void avail_watch_pools(struct avail_step *s);
/* Whether the pool has not answered since a rank went, and the other pools still wait for that. */
bool avail_pool_is_unexamined(const struct avail_step *s, const struct avail_pool *p);

/* ---- rolling.c ---- */

void avail_advance_plan(struct avail_step *s, struct avail_item *plan);
/* Whether a host of the present step is still to be drained or restarted. */
bool avail_drained_step_is_behind(const struct avail_step *s);

/* ---- reservations.c ---- */

/* For which the hosts of a failed step stay reserved. */
uint64_t avail_step_duration_ms(bool drains);

/* ---- treatment.c ---- */

/* Decides which self_heal the pool must have. */
void avail_treat(struct avail_step *s, struct avail_pool *p);
/* Whether the pause may end for this pool: it either waits already, or need not wait. */
bool avail_pool_is_secured(const struct avail_step *s, const struct avail_pool *p);
/* Whether the pool keeps its data without the ranks that are to be excluded. */
bool avail_pool_can_spare(struct avail_step *s, const struct avail_pool *p);
/* Adds the ranks of the reservation, without those that the pool had wholly excluded before it. */
void avail_own_ranks(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p,
		     struct rank_set *out);
/* The targets that the reservation takes out of one of those ranks. Empty: all. */
const char *avail_own_targets(const struct avail_item *x, const struct avail_pool *p,
			      uint32_t rank);
/* Adds the ranks of which the pool has all targets out. */
void avail_out_ranks(struct avail_step *s, const struct avail_pool *p, struct rank_set *out);
/* Adds those of the reservation's own ranks that the pool has yet to take back. */
void avail_lacking_ranks(struct avail_step *s, const struct avail_item *x,
			 const struct avail_pool *p, struct rank_set *out);

/* ---- pool_steps.c ---- */

void avail_store_policy(struct avail_step *s, struct avail_pool *p);
/* Sets s->out->exclusion. */
void avail_decide_pause(struct avail_step *s);
void avail_request_pools(struct avail_step *s);

/* ---- pool_queries.c ---- */

/* The time after which a pool with a current answer is asked again. */
struct avail_query_intervals {
	uint64_t changing_ms, resting_ms;
};

struct avail_query_intervals avail_query_intervals(const struct avail_step *s);
bool avail_needs_query(const struct avail_step *s, const struct avail_pool *p,
		       const struct avail_query_intervals *intervals);
/* Whether a request that has failed so often, last at since_ms, may be repeated now. */
bool avail_may_retry(const struct avail_step *s, uint64_t since_ms, unsigned failures);

/* ---- recent_writes.c ---- */

enum avail_writes {
	AVAIL_WRITES_WAIT,
	AVAIL_WRITES_SAFE,
	AVAIL_WRITES_FORCED,
	AVAIL_WRITES_AT_RISK
};

int avail_record_writes(struct avail *a, const struct sys_engine_view *engine, uint64_t now_ms);
/* Writes the risk to `why`. For AVAIL_WRITES_SAFE, it writes what could not be checked. */
enum avail_writes avail_judge_writes(struct avail_step *s, const struct avail_item *x,
				     struct strbuf *why);
/* Reports the pools whose data moves under harmful writes. Returns whether it needs them polled. */
bool avail_watch_writes(struct avail_step *s);
