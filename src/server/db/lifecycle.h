/*
 * The life of this host's replica of the system database, as a pure state machine. srv_life_step() takes
 * one event and returns what to do. It reads no clock and no file: driver.c does that for the
 * server, and tests/sim for the simulator. README.md has the diagram.
 */
#pragma once

#include "server/db/begin.h"
#include "server/db/poll_result.h"
#include "server/db/takeover_vote.h"

enum srv_life_state {
	/* The database is closed. */
	SRV_LIFE_UNMOUNTED, /* the storage is not there, or waits for a format */
	SRV_LIFE_BLANK,     /* no database: it waits for a leader, or bootstraps */
	SRV_LIFE_UNLISTED,  /* the configuration names no other member of the stored group */
	SRV_LIFE_TAKEOVER,  /* upstream's database: the replicas elect one to convert it */
	SRV_LIFE_RETIRED,   /* removed by command */
	SRV_LIFE_SUSPENDED, /* for a format, an erase, a reexec, an export or the shutdown */
	/* Entering one of these starts its I/O, which ends with SRV_LIFE_DONE or SRV_LIFE_ERROR. */
	SRV_LIFE_EXAMINING,     /* reads the directory */
	SRV_LIFE_BOOTSTRAPPING, /* makes the database of a new system */
	SRV_LIFE_MOVING,        /* gives the only replica this host's address */
	SRV_LIFE_CONVERTING,    /* converts upstream's database */
	SRV_LIFE_SETTING_ASIDE, /* renames the directory, and adopts `target` */
	SRV_LIFE_ADOPTING,      /* prepares the directory to receive `target` */
	SRV_LIFE_AMENDING,      /* stores `target`, which has a higher number */
	SRV_LIFE_OPENING,
	SRV_LIFE_CLOSING, /* closes the database, or waits for other I/O; then goes to `next` */
	/* The database is open. */
	SRV_LIFE_RECEIVING, /* it is empty, and a leader sends it */
	SRV_LIFE_COMPARING, /* it serves after a round has shown no reason against that */
	SRV_LIFE_SERVING,
	SRV_LIFE_FENCED, /* in a conflict and not the side that goes on, or superseded */
	/* It has stopped, or could not be opened. */
	SRV_LIFE_DIVERGED, /* a leader contradicts its log; a round shows whether that one may */
	SRV_LIFE_FAILED,
	_SRV_LIFE_STATE_MAX
};

enum srv_life_event_type {
	SRV_LIFE_TIMER,     /* wake_ms has come */
	SRV_LIFE_POLLED,    /* the other replicas have answered */
	SRV_LIFE_ASKED,     /* another replica has asked for the status */
	SRV_LIFE_NUDGE,     /* something suggests an early round */
	SRV_LIFE_MOUNTED,   /* the storage is there */
	SRV_LIFE_FORMATTED, /* --auto-format has found all storage blank */
	SRV_LIFE_DONE,
	SRV_LIFE_ERROR,        /* of the I/O, or the open database has stopped */
	SRV_LIFE_CONTRADICTED, /* the open database has stopped before it lost committed entries */
	SRV_LIFE_FILLED,       /* the open database holds a log */
	SRV_LIFE_SUSPEND,
	SRV_LIFE_RESUME,
	SRV_LIFE_HANDED_OVER, /* the first event after a reexec */
};

/* What the directory holds. */
struct srv_life_directory {
	enum sys_db_found     found;
	size_t                n_voters;
	bool                  is_in_group; /* the stored group has this host's address */
	struct sys_generation generation;  /* also of an empty one that was prepared for it */
	bool                  has_traces;  /* of an earlier database */
	uint64_t other_running_id;         /* that its members followed before a restart; 0: none */
	bool     is_upstream;
	struct mig_position position; /* of upstream's log */
	uint64_t            data_version;
};

/* What the superblocks and the configuration say. */
struct srv_life_host {
	const char *address;
	uint64_t    system_id; /* 0: they record none */
	uint64_t    admin_ns;  /* of the open database */
	bool        has_rank;
	bool replaces_rank; /* engine 0 was formatted to get a rank back, and has not joined yet */
	bool is_bootstrap;
};

enum srv_life_resume {
	SRV_LIFE_RESUME_KEPT, /* the directory is still there */
	SRV_LIFE_RESUME_GONE, /* it is not, and no format has succeeded */
	SRV_LIFE_RESUME_FORMATTED,
	SRV_LIFE_RESUME_FORCED,
};

struct srv_life_asker {
	const char                  *address;
	uint64_t                     host;
	const struct sys_generation *generation; /* NULL: its database is closed */
	bool                         has_data;
	bool                         chosen;
};

/* What a reexec exports for the next program. */
struct srv_life_memory {
	bool     was_mounted;
	bool     was_serving; /* it need not be compared again */
	bool     was_retired;
	uint64_t applied_index;
	bool     is_fresh, had_database; /* see begin.h */
};

struct srv_life_event {
	enum srv_life_event_type type;
	uint64_t                 now_ms; /* of a monotonic clock; only for waiting */
	struct srv_life_host     host;
	union {
		const struct srv_poll_result    *result;    /* ROUND */
		const struct srv_life_asker     *asker;     /* ASKED */
		const struct srv_life_directory *directory; /* DONE while EXAMINING */
		struct {                                    /* RESUME and HANDED_OVER */
			enum srv_life_resume   resume;
			struct srv_life_memory memory;
		};
	};
};

/* What a round has shown that people should know. */
enum srv_life_notice {
	SRV_NOTICE_NONE,
	SRV_NOTICE_ALL_WELL,
	SRV_NOTICE_NO_LEADER,
	SRV_NOTICE_DISPUTED,     /* checksums differ, and no copy has a majority */
	SRV_NOTICE_WAITING,      /* for a leader to send the database */
	SRV_NOTICE_LOST,         /* no replica has the database that there was */
	SRV_NOTICE_OTHER_SYSTEM, /* the leader, `peer`, is not of this host's system */
	SRV_NOTICE_UNLISTED,
	SRV_NOTICE_TAKEOVER, /* see `election` */
};

struct srv_life_actions {
	bool start_io;   /* that of the new state */
	bool start_poll; /* of the replicas, the stored group and the callers */
	bool cancel_poll;
	bool restart_engines; /* they have joined a database that no longer counts */
	bool conflicts_known; /* the round has shown which peers are in conflict */
	bool reset_replicas;  /* to the configured ones */
	const struct srv_report *replicas_from; /* a leader whose list of replicas counts */
	enum srv_life_notice     notice;
	const struct srv_report *peer;
	struct mig_decision      election;
	/* Static texts for the log. NULL means that this step has decided nothing of the kind. */
	const char *reason;      /* why the replica enters its state, or stays in it */
	const char *keep_reason; /* why it keeps its copy although another group exists */
};

/* What is remembered of another replica. */
struct srv_life_peer {
	char                   address[SYS_ADDR_SIZE];
	uint64_t               host;
	uint64_t               generation; /* the last that it reported */
	enum srv_replica_state state;      /* in the last round */
	bool                   had_data;   /* when it last could tell */
	bool is_caller; /* it is polled because it asked, also if no list names it */
	bool in_conflict;
	bool is_other_group; /* it has this generation, but is another side */
	bool is_left_out;    /* this group has no say over its copy */
};

enum srv_life_poll { SRV_POLL_IDLE, SRV_POLL_RUNNING, SRV_POLL_STALE };

/* Read it freely; only srv_life_step() changes it. */
struct srv_life {
	enum srv_life_state state;
	enum srv_life_state next;      /* after CLOSING, SETTING_ASIDE and OPENING */
	enum srv_life_state resume_to; /* UNMOUNTED or EXAMINING */
	uint64_t            wake_ms;   /* UINT64_MAX: never */

	enum srv_life_poll   poll;
	uint64_t             polled_ms;
	struct srv_life_peer peers[SRV_PEERS_MAX];
	size_t               n_peers;
	bool                 is_forced; /* since a forced format, only the configuration counts */
	bool all_blank; /* every other replica has reported that it has no database */

	struct srv_begin_view   view;
	struct srv_vote         vote;
	struct sys_generation   generation; /* of the directory */
	struct sys_generation   target;
	enum srv_discard_reason reason;                /* for SETTING_ASIDE */
	char                    winner[SYS_ADDR_SIZE]; /* who holds `target`; may be empty */

	/* Of the database since it was opened. */
	uint64_t               catch_up_index; /* reads are served from this log index on */
	unsigned               mismatches;     /* rounds in a row in which checksums differed */
	bool                   has_served;
	struct srv_split_brain split_brain;
	uint32_t               other_number; /* the highest that a copy or a host was seen with */
};

void srv_life_init(struct srv_life *l);
/* Pointers in the actions borrow from the event. */
struct srv_life_actions srv_life_step(struct srv_life *l, const struct srv_life_event *e);

const char *srv_life_state_name(enum srv_life_state state);
/* Whether I/O is under way. */
bool srv_life_is_busy(const struct srv_life *l);
/* Whether the database is open and runs. */
bool srv_life_is_open(const struct srv_life *l);
bool srv_life_has_conflict(const struct srv_life *l);
/* NULL when that host is not polled. */
const struct srv_life_peer *srv_life_find(const struct srv_life *l, uint64_t host);
/* Whether a leader may make that host a voter: it waits for this database, or holds it already. */
bool srv_life_may_add(const struct srv_life *l, uint64_t host);
/* Whether raft links with that host may be opened, if it has the same generation. */
bool srv_life_may_link(const struct srv_life *l, uint64_t host);
