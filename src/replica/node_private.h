/*
 * The running replica, shared by replica.c and group.c.
 */
#pragma once

#include "replica/replica_private.h"

/* One command, barrier or change of the group that libraft has. */
struct rep_request {
	union {
		struct raft_apply    apply;
		struct raft_barrier  barrier;
		struct raft_change   change;
		struct raft_transfer transfer;
	} raft;
	struct rep_node     *n;
	rep_apply_cb         cb; /* NULL: answered already */
	void                *arg;
	uint64_t             server;   /* of a change: whom to make a voter next; 0: nothing */
	uint64_t             begun_ms; /* on the node's own clock */
	struct raft_buffer   command;  /* until libraft has it; empty for a barrier */
	struct rep_request  *next_held;
	struct rep_request  *next;
	struct rep_request **link;
};

/* What another replica has said it stored, in this leader's term. */
struct rep_acked {
	uint64_t id; /* 0: unused */
	uint64_t index;
	uint64_t heard_ms; /* when it last answered, having that */
	uint64_t reserve_bytes; /* as it said then */
	unsigned behind; /* answers in a row that say it no longer has that */
	bool     told;
};

struct rep_node {
	struct loop        *l;
	char               *dir;
	char               *address;
	struct rep_fsm      user;
	struct rep_opts     opts; /* callbacks; texts in it are not used */
	int                 lock;
	struct rep_links   *links;
	struct rep_io       rio;
	struct rep_modes    modes;
	struct rep_gate    *gate; /* NULL with a host */
	struct rep_request *held; /* while the gate is closed; the oldest first */
	struct rep_divergence *divergence; /* NULL: the leader is not checked */
	uint64_t            lost_first, lost_last; /* for on_diverged; 0: it is not due */
	struct raft_fsm     fsm;
	struct raft         raft;
	uv_prepare_t        watch;
	struct rep_request *requests;
	uint64_t            leader_term;  /* announced in that term; 0: not announced */
	uint64_t            confirmed_ms; /* until then nobody else can lead */
	uint64_t            opened_ms;
	uint64_t heard_ms; /* when a leader's entries or snapshot came last; 0: never */
	struct rep_acked acked[REP_SERVERS_MAX];
	uint64_t acked_term;
	bool                electing;     /* the barrier of a new leader is under way */
	bool                changing;     /* the group is */
	bool                starting;
	bool                failed;
	bool                closing; /* by its owner */
	bool                raft_closing;
	bool                raft_closed;
	struct fault        fault;
	struct rep_info     last_info; /* from when it failed */
	loop_fn             done;
	void               *done_arg;
};

/* What a command, barrier or change of the group is followed by; NULL without memory. */
struct rep_request *rep_request_new(struct rep_node *n, rep_apply_cb cb, void *arg);
void                rep_request_free(struct rep_request *q);
/* Frees it and calls back. */
void rep_request_finish(struct rep_request *q, int err, void *result);
/* A libraft status as errno. */
int rep_errno(const struct rep_node *n, int status);
/* Monotonic and never that of an earlier round of the loop: the process may have been stopped since. */
uint64_t rep_clock_ms(void);
unsigned rep_election_ms(const struct rep_node *n);
/* NULL: not in the current group. */
const struct raft_server *rep_find_server(const struct rep_node *n, uint64_t id);
/* 0 when this replica leads and takes commands. */
int rep_may_submit(const struct rep_node *n);
/* Stops the replica at once; on_diverged follows when libraft has closed. */
void rep_node_diverge(struct rep_node *n, uint64_t first, uint64_t last);

/* ---- commands.c ---- */
/* After the commit of q: extends the time in which nobody else can lead. */
void rep_confirm(struct rep_node *n, const struct rep_request *q);
/* In a round of the loop: submits the held requests, or cancels them if the leadership has ended. */
void rep_release_held(struct rep_node *n);

/* ---- messages.c ---- */
/* Before raft_start(): messages of other replicas pass through here. */
void rep_messages_attach(struct rep_io *rio);
/* libraft lets only voters notice that their leader is silent. */
void rep_forget_silent_leader(struct raft *r);
/* In a round of the loop: tells the owner of replicas that lost their log. */
void rep_tell_lost(struct rep_node *n);
void rep_forget_acked(struct rep_node *n, uint64_t id);
/* Leader: whether another replica has answered lately and has what it had before. */
bool rep_answers(struct rep_node *n, uint64_t id);

/* ---- snapshots.c ---- */
/* Before raft_start(): snapshots for other replicas pass through here. */
void rep_snapshots_attach(struct rep_io *rio);
