/* What the files of the state machine share. Times are monotonic. */
#pragma once

#include "common/str.h"
#include "health/health.h"
#include "health/rank_sets.h"
#include "server/absence/machine.h"

#define AVAIL_TEXT_SIZE 700
#define AVAIL_START_MS  180000

#define AVAIL_KIND(name)  ADMIN__RESERVATION__KIND__##name
#define AVAIL_RANKS(name) _cleanup_(rank_set_fini) struct rank_set name = RANK_SET_INIT

/* A reservation's progress in its present state. */
struct avail_progress {
	char                     *name;
	uint64_t                  begin_ms; /* with the name, it identifies the reservation */
	Admin__Reservation__State state;
	unsigned                  phase;
	bool                      drive;
	uint64_t                  since_ms, epoch;
	uint64_t                  request; /* for its ranks; 0: none was sent */
	uint64_t                  request_epoch, answered_ms;
	bool                      answered;
	enum avail_verdict        verdict;
	uint64_t                  moved_ms; /* when a rebuild was last seen */
	char                     *error;
	struct rank_set           silent;
	uint64_t                  excluded_ms;    /* since when all its pools lack the ranks */
	uint64_t                  uncommitted_ms; /* when its ranks last had uncommitted writes */
	uint64_t                  map_poll;       /* the latest that was counted */
	unsigned                  quiet_polls;

	/* The time that has passed since the reservation had this end. */
	uint64_t end_ms, left_ms, spent_ms, counted_ms;
};

struct avail_updates {
	uint32_t rank;
	uint64_t count;
};

struct avail_pool {
	struct uuid           uuid;
	struct avail_pool_map map; /* the latest answer */
	bool                  known, asked;
	bool                  stale; /* a change was sent after that answer */
	uint64_t              epoch; /* in which that query began */

	bool                    in_flight; /* for the outcome of `request` */
	enum avail_request_kind request;
	uint64_t                request_epoch, ended_ms;
	uint64_t                changed_ms; /* when the latest change ended */
	unsigned                query_failures, change_failures;
	char                   *error;

	bool     lacked_quorum;
	bool     resumed, rebuilding;
	uint64_t drained_epoch;    /* in which it accepted a drain */
	uint32_t excluded_version; /* of its map while the excluded ranks were in the group */
	bool     had_queued_death; /* they were dead when it excluded them */
	uint64_t progress_ms;      /* when its map or its rebuild last changed */

	VEC(struct avail_updates) updates; /* partial erasure-coded ones, by rank */
	uint64_t updated_ms;               /* when more were last seen */

	/* A rank has gone since the latest answer: a query of this epoch is needed. 0: none is. */
	uint64_t needed_epoch, needed_ms;

	/* Of the present step; see treatment.c. */
	const struct avail_stored_pool *stored;
	bool                            has_quorum;
	bool                            involved;   /* it has reserved ranks */
	bool                            endangered; /* it has redundancy, and uses an absent rank */
	bool     tolerated;    /* its latest whole map survives the absent ranks */
	bool     data_at_risk; /* excluding its absent ranks would lose data */
	bool     must_wait;    /* it must not exclude any rank */
	bool     degraded;     /* it does without reserved ranks */
	bool     delayed;      /* and must not rebuild */
	uint32_t own, wanted;  /* self_heal */
};

struct avail_hosts {
	bool                    known, in_flight;
	enum avail_request_kind request;
	uint64_t                epoch, request_epoch, ended_ms;
	struct rank_set         listed;   /* their hosts have an engine for them */
	struct rank_set         running;  /* it answers, and has joined */
	struct rank_set         dead;     /* according to any engine */
	struct rank_set         unpolled; /* their servers do not know the request */

	bool            has_writes;
	struct rank_set measured, uncommitted;

	/* The latest AVAIL_POLL_MAP. */
	uint64_t        map_polls, map_epoch, map_ms;
	bool            map_has_spread;
	struct rank_set map_dead; /* running, and held dead */
};

struct avail_incarnation {
	uint32_t rank;
	uint64_t incarnation;
};

struct avail_absences {
	struct rank_set       ranks; /* that a pool would exclude, if it used them */
	struct rank_set       back;  /* those that run again, which the pools may not know yet */
	struct avail_progress settling;
	bool                  is_settling; /* until all engines know of the returns */
	uint64_t              settled_ms;  /* when that last ended, or this leader began */
	bool                  has_begun;
	bool                  is_current; /* a poll has followed the latest report of a death */
	uint64_t              poll_epoch; /* of that report */
};

struct avail {
	uint64_t epoch; /* rises when earlier observations no longer suffice for a decision */
	uint64_t requests;
	VEC(struct avail_progress) progress; /* by name */
	VEC(struct avail_pool) pools;        /* by UUID */
	struct avail_hosts    hosts;
	struct avail_absences absences;
	bool                  pools_may_exclude, has_refused; /* see avail_answer_pool() */
	VEC(struct avail_incarnation) before_outage;
	bool outage_is_certain;
};

/* A reservation in the present step. */
struct avail_item {
	Admin__Reservation       *msg;
	Admin__Reservation__State state; /* as stored */
	struct avail_progress    *progress;
	struct rank_set           ranks; /* members that no administrator has excluded */
	bool                      changed, dropped, has_stalled;
};

struct avail_step {
	struct avail             *a;
	const struct avail_input *in;
	struct avail_actions     *out;
	VEC(struct avail_item) items;
	struct rank_set joined;         /* as the database has it */
	struct rank_set excluded;       /* from the group */
	struct rank_set admin_excluded; /* excluded by an administrator */
	struct rank_set outside;        /* both of these */
	struct rank_set down;           /* not joined, or on a host that does not answer */
	struct rank_set named;          /* by any reservation */
	struct rank_set reserved;       /* by hosts, so that no outage waits for them */
	struct rank_set protected_ranks, overdue, excluding, draining, returning;
	bool            pausing;  /* a reservation keeps all pools from excluding */
	bool            watching; /* a decision needs the pools' maps */
	bool            moving;   /* a reservation is in a state that ends soon */
	int             error;    /* the first failure; the rules do not test for it */
};

/* ---- machine.c ---- */

void avail_check(struct avail_step *s, int r);
/* The first adds to *out those of `set` that are in `other`; the second removes them from *set. */
void avail_intersect(struct avail_step *s, const struct rank_set *set, const struct rank_set *other,
		     struct rank_set *out);
void avail_subtract(struct avail_step *s, struct rank_set *set, const struct rank_set *other);
bool avail_overlap(const struct rank_set *set, const struct rank_set *other);
/* `ranks` is copied and may be NULL. Returns whether the request was added. */
bool avail_request(struct avail_step *s, struct avail_request request,
		   const struct rank_set *ranks);
bool avail_hosts_are_current(const struct avail *a);
bool avail_pool_is_current(const struct avail *a, const struct avail_pool *p);

/* ---- events.c ---- */

struct avail_pool *avail_find_pool(const struct avail *a, const struct uuid *uuid);

/* ---- states.c ---- */

/* Adds the reservation's ranks to the sets of the step. */
void avail_classify(struct avail_step *s, const struct avail_item *x);
bool avail_protects_ranks(const struct avail_item *x);
/* Applies the rule of the reservation's state. */
void avail_advance(struct avail_step *s, struct avail_item *x);
void avail_move(struct avail_item *x, Admin__Reservation__State to);
/* The first move of the way back. */
void avail_begin_return(struct avail_item *x);
/* Both change a text of the reservation. */
void avail_set_ranks(struct avail_step *s, struct avail_item *x, char **field,
		     const struct rank_set *ranks);
void avail_append(struct avail_step *s, struct avail_item *x, char **field, const char *fmt, ...)
    _printf_(4, 5);
/* Keeps a note for as long as the pool that a drain or a reintegration waits for does not advance. */
void avail_note_stall(struct avail_step *s, struct avail_item *x, const struct avail_pool *slowest);
/* Of two pools, the one that has not advanced for longer. The first may be NULL. */
const struct avail_pool *avail_slower(const struct avail_pool *a, const struct avail_pool *b);
/* In the present state. */
uint64_t avail_elapsed_ms(const struct avail_step *s, const struct avail_item *x);
bool     avail_all_run(const struct avail_step *s, const struct avail_item *x);
/* True also if the pool has not answered yet. */
bool avail_may_use(const struct avail_pool *p, const struct avail_item *x);
/* Whether the ranks may stop. Never UNSURE. The reason for a refusal is the progress's error. */
enum avail_verdict avail_may_stop(struct avail_step *s, struct avail_item *x,
				  const struct rank_set *ranks);

/* ---- expiry.c ---- */

void avail_in_reserved(struct avail_step *s, struct avail_item *x);
void avail_in_expired(struct avail_step *s, struct avail_item *x);
void avail_in_overdue(struct avail_step *s, struct avail_item *x);
void avail_examine_dead(struct avail_step *s, struct avail_item *x);

/* ---- leaving.c ---- */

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
/* For ranks that are stopped. */
void avail_finish_stop(struct avail_item *x);

/* ---- returning.c ---- */

void avail_in_restarting(struct avail_step *s, struct avail_item *x);
void avail_in_converging(struct avail_step *s, struct avail_item *x);
void avail_in_reintegrating(struct avail_step *s, struct avail_item *x);
void avail_in_restoring(struct avail_step *s, struct avail_item *x);
/* Counts the latest poll of the group map. `dead`: it has found a rank that matters held dead. */
void avail_count_quiet_poll(const struct avail_step *s, struct avail_progress *p, bool dead);
bool avail_has_converged(const struct avail_step *s, const struct avail_progress *p);

/* ---- absences.c ---- */

bool avail_absences_need_polls(const struct avail_step *s);
/* Only while the hosts are polled. */
void avail_follow_absences(struct avail_step *s);
void avail_watch_pools(struct avail_step *s);
/* Whether the pool has not answered since a rank went, and the other pools still wait for that. */
bool avail_pool_is_unexamined(const struct avail_step *s, const struct avail_pool *p);

/* ---- rolling.c ---- */

void avail_advance_plan(struct avail_step *s, struct avail_item *plan);

/* ---- treatment.c ---- */

void avail_treat(struct avail_step *s, struct avail_pool *p);
/* Whether the pool cannot exclude a protected rank, also if the system lets it. */
bool avail_pool_is_secured(const struct avail_step *s, const struct avail_pool *p);
/* Whether the pool keeps its data without the ranks that are to be excluded. */
bool avail_pool_can_spare(struct avail_step *s, const struct avail_pool *p);
/* Adds the ranks of the reservation, without those that the pool had excluded before it. */
void avail_own_ranks(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p,
		     struct rank_set *out);

/* ---- pool_steps.c ---- */

void                    avail_store_policy(struct avail_step *s, struct avail_pool *p);
enum sys_pool_exclusion avail_next_exclusion(const struct avail_step *s);
void                    avail_request_pools(struct avail_step *s);

/* ---- recent_writes.c ---- */

enum avail_writes { AVAIL_WRITES_WAIT, AVAIL_WRITES_SAFE, AVAIL_WRITES_AT_RISK };

int avail_record_writes(struct avail *a, const struct sys_engine_view *engine, uint64_t now_ms);
/* `why` gets the risk; for SAFE, what could not be checked. */
enum avail_writes avail_judge_writes(struct avail_step *s, const struct avail_item *x,
				     struct strbuf *why);
