/* The simulator of the event history's replication. README.md says what is real and what is not. */
#pragma once

#include <stdio.h>

#include "server/eventlog/eventlog_private.h"

#define HOSTS      5
#define ALL_HOSTS  ((1U << HOSTS) - 1)
#define BIT(i)     (1U << (i))
#define EVENTS_MAX 1024 /* that hosts report in one run; their uids are 1 to this */

enum violation {
	NO_VIOLATION,
	CHANGED,
	VANISHED,
	STORED_TWICE,
	FALSE_CONFIRMATION,
	NO_PROGRESS,
	NO_CONVERGENCE,
	_VIOLATION_MAX
};

/* The product gets a pointer to it as its loop, its client and its database. */
struct host {
	unsigned             index;
	struct srv_host      facts;
	char                *raft_dir;
	struct srv_eventlog *log; /* NULL: the server is down */
	unsigned             reaches;

	/* What raft stores. */
	uint64_t term;
	unsigned voters;
	unsigned voters_version;

	bool    is_elected;
	bool    is_leading; /* as the server knows it, which is later */
	bool    has_news;   /* the subscriber has not been called yet */
	loop_fn subscriber;

	loop_fn work; /* NULL once it has run */
	loop_fn work_done;
	bool    is_torn;     /* it crashes within this work, */
	size_t  writes_left; /* after so many writes */
	bool    disk_fails;

	uint64_t checked_run; /* of its leader */
	uint64_t checked_leader_commit;
	uint64_t checked_commit;
};

typedef void (*task_fn)(struct host *h, void *arg);

struct task {
	uint64_t     due_ms;
	struct host *host; /* the task is dropped when it crashes; may be NULL */
	task_fn      fn;
	void        *arg;
};

struct committed_event {
	uint64_t uid;
	uint64_t term;
	uint64_t committed_in; /* the lowest term whose leader has committed it */
};

struct world {
	uint64_t random;
	uint64_t now_ms;
	VEC(struct task) tasks;
	VEC(struct host) hosts;
	uint64_t last_term;
	uint64_t last_leader_term;

	unsigned fault_percent; /* of messages that are lost; as many are doubled, and delayed */
	bool     garbles;       /* fields of messages */
	size_t   n_in_flight;
	bool     never_adopts; /* a broken rule: each new leader prefers its own history */

	bool expects_safety; /* no fault can take committed events from a majority */
	VEC(struct committed_event) committed; /* by seq, from 1 */
	uint64_t       n_events;
	bool           is_confirmed[EVENTS_MAX + 1]; /* by uid */
	enum violation violation;

	FILE    *trace; /* may be NULL */
	uint32_t trace_crc;
};

/* Counted over all runs. */
enum occasion {
	SAW_COMMIT,
	SAW_ADOPTION,
	SAW_PARTIAL_BATCH,
	SAW_TWO_LEADERS,
	SAW_NEW_VOTERS,
	SAW_TORN_WRITE,
	SAW_REPAIR,
	SAW_EXCUSE,
	_OCCASION_MAX
};

extern struct world world;
extern uint64_t     occasions[_OCCASION_MAX];

/* ---- world.c: chance, time, and the loop ---- */

uint64_t draw(uint64_t below);
bool     chance(unsigned percent);
void     note(const char *fmt, ...) _printf_(1, 2);
/* Aborts for NULL, or for a result other than 0. */
void *must_have(void *p);
void  must(int result);
void  schedule(struct host *h, uint64_t after_ms, task_fn fn, void *arg);
/* Drops the tasks with that argument. */
void unschedule(const void *arg);
void unschedule_host(const struct host *h);
void run_for(uint64_t ms);

/* ---- hosts.c: servers and their files ---- */

/* Starts all hosts, without a leader. Their files go to that directory. */
void hosts_create(const char *directory, unsigned voters);
void hosts_destroy(void);
void host_start(struct host *h);
void host_crash(struct host *h);
/* Deletes the file, cuts it short or overwrites a byte. Of a running server, only if `anyhow`. */
void host_damage(struct host *h, bool anyhow);
/* Reports events to a host that may lead. Uid 0 stands for a new event. */
void host_report(struct host *h, const uint64_t *uids, size_t n);

/* ---- network.c ---- */

/* Cuts these hosts off from the others, and ends earlier cuts. */
void network_partition(unsigned side);
bool network_links(const struct host *a, const struct host *b);

/* ---- raft.c ---- */

/* The leader of the latest term that had one, if it still leads; else NULL. */
struct host *raft_leader(void);
/* Asks these hosts for their votes. */
void raft_campaign(struct host *h, unsigned asked);
/* Each leader spreads its term and its voters, or learns of a later term. */
void raft_heartbeats(void);
/* Adds or removes a voter, if the leader can. */
void raft_toggle_voter(const struct host *h);

/* ---- check.c ---- */

void fail(enum violation v);
/* Compares what the host has newly committed with what was committed before. */
void check_host(struct host *h);
void check_confirmation(struct host *h, uint64_t uid);
/* Whether every voter's file has exactly the committed events. */
bool check_converged(void);
