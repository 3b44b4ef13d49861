/*
 * The lifecycle of this host's replica of the system database, as a pure state machine.
 * srv_life_step() takes one event and returns the actions to carry out. It reads no clock and no file:
 * driver.c does that for the server, and tests/sim for the simulator. README.md has the diagram.
 */
#pragma once

#include "server/db/begin.h"
#include "server/db/poll_result.h"
#include "server/db/takeover_vote.h"

enum srv_life_state {
	/* The database is closed. */
	SRV_LIFE_UNMOUNTED, /* The storage is not mounted, or waits for a format. */
	SRV_LIFE_BLANK, /* There is no database. The replica waits for a leader, or bootstraps. */
	SRV_LIFE_UNLISTED,  /* The configuration names no other member of the stored group. */
	SRV_LIFE_TAKEOVER,  /* The replicas elect one of them to convert upstream's database. */
	SRV_LIFE_RETIRED,   /* A command has removed the replica. */
	SRV_LIFE_SUSPENDED, /* A format, an erase, a reexec, an export or the shutdown runs. */
	/* Entering one of these starts its I/O, which ends with SRV_LIFE_DONE or SRV_LIFE_ERROR. */
	SRV_LIFE_EXAMINING,     /* Reads the directory. */
	SRV_LIFE_BOOTSTRAPPING, /* Creates the database of a new system. */
	SRV_LIFE_MOVING,        /* Gives the only replica this host's address. */
	SRV_LIFE_CONVERTING,    /* Converts upstream's database. */
	SRV_LIFE_SETTING_ASIDE, /* Renames the directory, and prepares a new one for `target`. */
	SRV_LIFE_ADOPTING,      /* Prepares the directory to receive `target`. */
	SRV_LIFE_AMENDING,      /* Stores `target`, which has a higher number. */
	SRV_LIFE_OPENING,
	SRV_LIFE_CLOSING, /* Closes the database or waits for other I/O, then enters `next`. */
	/* The database is open. */
	SRV_LIFE_RECEIVING, /* It is empty, and waits for the leader's log. */
	SRV_LIFE_COMPARING, /* It serves once a poll has found no reason against that. */
	SRV_LIFE_SERVING,
	SRV_LIFE_FENCED, /* It refuses requests, because of a conflict or a split brain. */
	/* The database has stopped, or could not be opened. */
	SRV_LIFE_DIVERGED, /* A leader contradicts committed entries. A poll decides who is right. */
	SRV_LIFE_FAILED,
	_SRV_LIFE_STATE_MAX
};

enum srv_life_event_type {
	SRV_LIFE_TIMER,        /* The time wake_ms has come. */
	SRV_LIFE_POLLED,       /* A poll of the other replicas has ended. */
	SRV_LIFE_ASKED,        /* Another replica has asked for this one's status. */
	SRV_LIFE_NUDGE,        /* The next poll should start early. */
	SRV_LIFE_MOUNTED,      /* The storage has been mounted. */
	SRV_LIFE_FORMATTED,    /* --auto-format has found all storage blank. */
	SRV_LIFE_DONE,         /* The I/O has succeeded. */
	SRV_LIFE_ERROR,        /* The I/O has failed, or the open database has stopped. */
	SRV_LIFE_CONTRADICTED, /* The database has stopped rather than lose committed entries. */
	SRV_LIFE_FILLED,       /* The open database has received its first entries. */
	SRV_LIFE_SUSPEND,
	SRV_LIFE_RESUME,
	SRV_LIFE_HANDED_OVER, /* This is the first event after a reexec. */
};

/* What EXAMINING has found in the directory. */
struct srv_life_directory {
	enum sys_db_found     found;
	size_t                n_voters;
	bool                  is_in_group; /* The stored group has this host's address. */
	struct sys_generation generation;  /* An empty directory has the one that it expects. */
	bool                  has_traces;  /* An earlier database was set aside here. */
	uint64_t              other_running_id; /* as stored before a restart; see split_brain.h */
	bool                  is_upstream;
	struct mig_position   position; /* of upstream's log */
	uint64_t              data_version;
};

/* What the superblocks and the configuration say. */
struct srv_life_host {
	const char *address;
	uint64_t    system_id; /* 0: they record none */
	uint64_t    admin_ns;  /* of the open database */
	bool        has_rank;
	bool replaces_rank; /* Engine 0 was formatted with --replace, and has not joined yet. */
	bool was_replaced;  /* The last format of some engine was with --replace. */
	bool is_bootstrap;  /* This is the first host of mgmt_svc_replicas. */
};

enum srv_life_resume {
	SRV_LIFE_RESUME_KEPT, /* The directory is still there. */
	SRV_LIFE_RESUME_GONE, /* The directory is gone, but no format has succeeded. */
	SRV_LIFE_RESUME_FORMATTED,
	SRV_LIFE_RESUME_FORCED,
};

/* What the request of another replica says about that replica. */
struct srv_life_asker {
	const char                  *address;
	uint64_t                     host;
	const struct sys_generation *generation; /* NULL: its database is closed */
	uint64_t                     admin_ns;   /* of its database */
	bool                         has_data;
	bool                         chosen;
};

/* What a reexec exports for the next program. */
struct srv_life_memory {
	bool     was_mounted;
	bool     was_serving; /* The copy need not be compared again. */
	bool     was_retired;
	uint64_t applied_index;
	bool     is_fresh, had_database; /* see begin.h */
};

struct srv_life_event {
	enum srv_life_event_type type;
	uint64_t                 now_ms; /* of a monotonic clock; only for waiting */
	struct srv_life_host     host;
	union {
		const struct srv_poll_result    *result;    /* POLLED */
		const struct srv_life_asker     *asker;     /* ASKED */
		const struct srv_life_directory *directory; /* DONE while EXAMINING */
		struct {                                    /* RESUME and HANDED_OVER */
			enum srv_life_resume   resume;
			struct srv_life_memory memory;
		};
	};
};

/* What a poll has found that the administrator should know. */
enum srv_life_notice {
	SRV_NOTICE_NONE,
	SRV_NOTICE_ALL_WELL,
	SRV_NOTICE_NO_LEADER,
	SRV_NOTICE_DISPUTED,     /* The checksums differ, and no copy has a majority. */
	SRV_NOTICE_WAITING,      /* The replica waits for a leader to send the database. */
	SRV_NOTICE_LOST,         /* There was a database, but no replica has it. */
	SRV_NOTICE_MEMBERS,      /* It would create one, but other replicas' hosts have a system. */
	SRV_NOTICE_OTHER_SYSTEM, /* The leader, `peer`, belongs to another system. */
	SRV_NOTICE_UNLISTED,
	SRV_NOTICE_TAKEOVER, /* see `election` */
};

struct srv_life_actions {
	bool start_io; /* Start the I/O of the new state. */
	bool start_poll;
	bool cancel_poll;
	bool restart_engines; /* They have joined a database that is being discarded. */
	bool conflicts_known; /* This poll has updated `in_conflict` and `split_brain`. */
	bool reset_replicas;  /* Return to the configured list of replicas. */
	const struct srv_report *replicas_from; /* Take the list of replicas from this leader. */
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
	enum srv_replica_state state;      /* in the last poll */
	bool                   had_data;   /* It had a database in its last definite answer. */
	bool is_caller; /* It has asked this replica, so it is polled even if no list names it. */
	bool in_conflict;
	bool is_other_group; /* It has this generation, but belongs to another raft group. */
	bool is_left_out;    /* See srv_history_leaves_out(). It must not be made a voter. */
};

/* The result of a stale poll is ignored, because a replica has changed while it ran. */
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
	bool                 is_forced; /* After a forced format, no unlisted replica is polled. */
	bool all_blank; /* Every other replica has reported that it has no database. */

	struct srv_begin_view   view;
	struct srv_vote         vote;
	struct sys_generation   generation;            /* of the directory */
	struct sys_generation   target;                /* that the directory is going to have */
	enum srv_discard_reason reason;                /* for SETTING_ASIDE */
	char                    winner[SYS_ADDR_SIZE]; /* a replica with `target`; may be empty */

	/* These describe the current copy. */
	uint64_t               catch_up_index; /* Reads wait until this index is applied. */
	unsigned               mismatches;     /* polls in a row in which checksums differed */
	bool                   has_served;
	struct srv_split_brain split_brain;
	uint32_t other_number; /* the highest number seen of another database of this system */
	uint64_t
	    paused_for; /* the asker that interrupted the service, until a poll shows its copy */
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
/* Whether a leader may make that host a voter: it waits for this database, or has it already. */
bool srv_life_may_add(const struct srv_life *l, uint64_t host);
/* Whether raft links with that host may be opened, if it has the same generation. */
bool srv_life_may_link(const struct srv_life *l, uint64_t host);
