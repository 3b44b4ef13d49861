/* What one poll has found out about the other replicas, as plain values for the state machine. */
#pragma once

#include "migrate/election.h"
#include "replicas/replicas.pb-c.h"
#include "server/db/history.h"
#include "server/db/split_brain.h"
#include "system/member.h"

#define SRV_PEERS_MAX 32
#define SRV_LEADER_MS 1000 /* A replica has a leader if it has heard from one within this time. */
#define SRV_SILENT_MS 5000 /* See `is_silent`. */

enum srv_replica_state {
	SRV_REPLICA_UNKNOWN,  /* It did not answer. */
	SRV_REPLICA_STARTING, /* It does not know yet whether it has a database. */
	SRV_REPLICA_BLANK,    /* It has no database. */
	SRV_REPLICA_NONE, /* The host is not configured as a replica, or was removed by command. */
	SRV_REPLICA_RUNNING,  /* Its database is open. */
	SRV_REPLICA_FAILED,   /* Its database has stopped, or cannot be opened. */
	SRV_REPLICA_UPSTREAM, /* It has a database of upstream's server. */
};

/* Whether the replica that polls is a member of the raft group of the one that answers. */
enum srv_membership {
	SRV_MEMBERSHIP_UNKNOWN,
	SRV_MEMBERSHIP_MEMBER,
	SRV_MEMBERSHIP_NONE,
	SRV_MEMBERSHIP_REMOVED,
};

/* A replica's database of upstream's server, and its vote in the takeover. */
struct srv_upstream {
	struct mig_position position;
	uint64_t            ballot; /* 0: no vote */
	bool                is_candidate;
};

/* The answer of one other replica. */
struct srv_report {
	const char            *address;
	uint64_t               host; /* its raft id */
	enum srv_replica_state state;
	bool                   is_listed; /* It is in this host's list of replicas. */
	bool                is_leader; /* It accepts changes, or adds replicas after a takeover. */
	enum srv_membership membership;
	uint64_t            generation;  /* of its database, also of one that is still empty */
	uint64_t            system_id;   /* in its superblocks; 0: none */
	const struct srv_copy *copy;     /* with SRV_REPLICA_RUNNING; points into `copies` */
	struct srv_upstream    upstream; /* with SRV_REPLICA_UPSTREAM */
};

struct srv_poll_result {
	const struct srv_report *reports;
	size_t                   n_reports;
	const struct srv_copy   *copies;
	size_t                   n_copies;
	bool                     has_own; /* This replica has a copy, which is copies[0]. */

	/* This host, the other replicas and a sample of the members. */
	const struct srv_member_report *members;
	size_t                          n_members;

	bool is_confirmed; /* Leaders had to confirm their leadership before they answered. */
	bool is_silent;    /* This replica has heard from no leader for SRV_SILENT_MS. */
	bool
	    awaits_majority; /* It has converted upstream's database, and no majority has that yet. */
	uint64_t random;     /* for a ballot; not 0 */
};

struct srv_peer {
	char                         address[SYS_ADDR_SIZE];
	Replicas__ReplicaStatusResp *status;     /* NULL: it did not answer */
	char                         error[200]; /* why not */
};

/* The replica that polls. */
struct srv_poll_self {
	const char            *address;
	const char *const     *replicas;
	size_t                 n_replicas;
	bool                   is_routine; /* Leaders were not asked to confirm their leadership. */
	const struct srv_copy *copy;       /* NULL: its database is closed, and the rest is unset */
	const char            *removed; /* the replicas that were removed by command; may be NULL */
	uint64_t               age_ms;  /* since it heard from a leader */
};

struct srv_poll_memory {
	struct srv_poll_result result;
	struct srv_report      reports[SRV_PEERS_MAX];
	struct srv_copy        copies[SRV_PEERS_MAX + 1];
};

/* The result is in mem, and borrows from peers. The caller adds members, awaits_majority and random. */
struct srv_poll_result *srv_poll_result_build(const struct srv_poll_self *self,
					      const struct srv_peer *peers, size_t n,
					      struct srv_poll_memory *mem);
/* ret borrows from c. */
void srv_copy_to_wire(const struct srv_copy *c, Replicas__History *ret);
void srv_generation_from_wire(const Replicas__History *h, struct sys_generation *ret);
