/* The world of the simulator: hosts, their storage, the network and the ground truth. See README.md. */
#pragma once

#include <stdio.h>

#include "server/db/lifecycle.h"
#include "system/admin_changes.h"

#define HOSTS       8 /* up to five replicas, two spare hosts and a member */
#define LOG_MAX     160
#define GENERATIONS 64
#define TICK_MS     100

/* Sets of hosts are bit masks. The raft id of a host is its index plus one. */
#define BIT(i) (1U << (i))
// NOLINTNEXTLINE(bugprone-macro-parentheses): it declares the variable
#define EACH(i)    for (unsigned i = 0; (i) < HOSTS; (i)++)
#define HOST_ID(i) ((uint64_t)(i) + 1)

/* A log entry, with the state of the database after it. */
struct entry {
	uint64_t changes; /* one bit for each change by an administrator */
	uint64_t admin_ns;
	uint16_t term;
	uint16_t version;
	uint8_t  voters, added, removed, members;
	bool     is_first_of_leader; /* of the change at admin_ns */
};

struct directory {
	enum { DIR_NONE, DIR_EMPTY, DIR_OWN, DIR_UPSTREAM } kind;
	struct sys_generation generation;
	bool                  takeover_pending;
	bool                  is_corrupt; /* its content differs from what its log says */
	uint16_t              term;
	unsigned              n, commit;
	struct entry          log[LOG_MAX];
};

struct storage {
	bool                  formatted, has_traces, has_rank, has_last, replaces_rank;
	uint64_t              system; /* in the superblock */
	struct db_ref         follows;
	uint64_t              joined; /* ground truth: the generation that its engine runs in */
	struct sys_generation last;   /* the copy beside the directory */
	struct directory      dir;
	/* The record beside the directory: of that generation, or 0. */
	uint64_t                 superseded_id, other_running_id;
	struct srv_member_report answers[HOSTS];
};

/* An answer to a status request, with the memory that it points to. */
struct answer {
	Replicas__ReplicaStatusResp resp;
	Replicas__History           history;
	Replicas__Takeover          takeover;
	Replicas__Replica           group[HOSTS], *group_list[HOSTS];
	char                       *replicas[HOSTS];
	struct srv_copy             copy;
	unsigned                    list;
};

/* A poll in flight. */
struct poll {
	uint64_t                 end_ms; /* 0: none runs */
	unsigned                 hosts, unasked, answered;
	bool                     routine;
	struct answer            answers[HOSTS];
	struct srv_member_report members[HOSTS]; /* their last answers */
	unsigned                 hint;           /* the leader that the last poll named */
};

struct host {
	unsigned       index;
	unsigned       list; /* mgmt_svc_replicas; its lowest host bootstraps */
	int64_t        clock_s;
	struct storage disk, snapshot;

	/* The process. */
	bool                up, open, chosen, fresh;
	struct srv_life     life;
	unsigned            replicas;
	uint64_t            mount_ms, io_ms, chosen_ms; /* 0: nothing is due */
	enum srv_life_state io;
	struct poll         poll;
	int                 leader; /* an index; -1: none */
	uint64_t            heard_ms, election_ms;
	uint64_t            chosen_id;
	uint64_t            own_admin_ns; /* of its last change */
	uint64_t            join_ms;      /* its next join or check-in */
	uint64_t superseded_ms; /* since when it leads members that have left; 0: it does not */
	bool     in_use;        /* for the old rules */
};

/* What really happened to a generation, recorded without the code under test. */
struct truth {
	uint64_t id, system;
	uint64_t made_for; /* the generations that an administrator made it to replace */
	uint64_t seen;     /* the changes in what those commands read */
	unsigned hosts;    /* hosts that have had it */
	bool     chosen, converted, provisional;
	uint64_t admin_ns; /* for the old rules */
};

enum violation {
	NO_VIOLATION,
	LOST_TO_OTHER_SYSTEM,
	LOST_WITHOUT_COMMAND,
	CHANGE_LOST,
	FOREIGN_ORDER,
	SERVES_SUPERSEDED,
	SECOND_DATABASE,
	ALL_DISCARD,
	TWO_LEADERS,
	NO_CONVERGENCE,
	VIOLATIONS
};

/* What a run has covered. */
struct coverage {
	uint64_t steps, states[_SRV_LIFE_STATE_MAX], discards[_SRV_DISCARD_MAX], changes, conflicts;
	uint64_t superseded, refused_orders, saves;
};

struct world {
	uint64_t     random, now_ms, trace_hash;
	unsigned     size; /* replicas of the system */
	struct host  hosts[HOSTS];
	unsigned     cut[HOSTS]; /* the hosts that each one cannot connect to */
	struct truth truth[GENERATIONS];
	unsigned     n_generations, n_changes;
	unsigned     ever_removed;
	/* Changes: acknowledged; in a copy that was set aside; in a saved copy; on storage that a fault took. */
	uint64_t acknowledged, reported, saved, destroyed;
	uint64_t
	    split_brain_ms; /* since when two leaders of one system see each other; 0: none do */

	struct directory backup;
	bool             right_clocks;
	enum violation   violation;
	FILE            *trace; /* may be NULL */
	struct coverage *coverage;
};

/* ---- world.c ---- */
extern const char *const                   addresses[HOSTS];
uint64_t                                   draw(struct world *w, uint64_t below);
__attribute__((format(printf, 2, 3))) void note(struct world *w, const char *fmt, ...);
bool                reaches(const struct world *w, const struct host *from, const struct host *to);
uint64_t            wall_ns(const struct world *w, const struct host *h);
const struct entry *last_entry(const struct directory *d);
struct truth       *truth_of(struct world *w, uint64_t generation);
/* Starts a generation with one voter in the directory of h. content NULL: an empty database. */
void seed(struct world *w, struct host *h, enum sys_origin origin, const struct entry *content,
	  struct sys_descent descent);
void run_for(struct world *w, uint64_t ms);

/* ---- host.c: the driver of the state machine ---- */
void host_start(struct world *w, struct host *h);
void host_kill(struct world *w, struct host *h);
void host_send(struct world *w, struct host *h, enum srv_life_event_type type);
void host_format(struct world *w, struct host *h, enum srv_life_resume how);
void host_reexec(struct world *w, struct host *h);
void host_tick(struct world *w, struct host *h);
void host_copy(const struct world *w, const struct host *h, struct srv_copy *ret);
/* Its answer to a status request. */
void host_answer(struct world *w, const struct host *peer, unsigned asker, struct answer *a);
bool host_has_data(const struct host *h);
/* A fault takes the directory. */
void host_lose_directory(struct world *w, struct host *h);
/* A format or an erase takes it. A later restore may use what was saved. */
void host_save_directory(struct world *w, struct host *h);
bool host_is_replica(const struct host *h);
/* Whether it leads and has stepped up. */
bool host_leads(const struct host *h);

/* ---- members.c: every host's engine, and whom it follows ---- */
void members_tick(struct world *w, struct host *h);
/* What h learns from its members in a poll. Returns how many it has written. */
size_t members_ask(struct world *w, struct host *h, struct srv_member_report *ret);
/* The hosts that would carry out an order of that leader. */
unsigned members_obeying(struct world *w, const struct host *leader);

/* ---- raft.c ---- */
void raft_tick(struct world *w, struct host *h);
bool raft_has_quorum(struct world *w, const struct host *leader);
/* Appends the last entry again, for the caller to change. NULL: the log is full. */
struct entry *raft_append(struct host *leader);

/* ---- admin.c ---- */
void admin_create_system(struct world *w, unsigned hosts);
void admin_act(struct world *w);
bool admin_change(struct world *w, struct host *h);
void admin_recover(struct world *w, struct host *h);
void admin_add_members(struct world *w, unsigned hosts, unsigned replicas);
void admin_restore(struct world *w, struct host *h);
void admin_order_stop(struct world *w, const struct host *leader);
void admin_choose(struct world *w, struct host *h);
void admin_edit_list(struct world *w, struct host *h, unsigned list);

/* ---- check.c ---- */
void fail(struct world *w, enum violation v);
void check_set_aside(struct world *w, const struct host *h);
void check_some_stay(struct world *w, const struct srv_copy *copies, size_t n);
void check_step(struct world *w);
/* Random reports that no history needs to have led to. */
void check_report_sets(struct world *w);
bool check_converged(struct world *w);
/* Ends all faults, and follows what health would advise. */
void check_convergence(struct world *w);

/* ---- old_rules.c ---- */
enum rules { RULES_TODAY, RULES_0_2, RULES_0_3 };
/* Puts the rules of that release back, for this world. */
void use_rules(struct world *w, enum rules rules);
