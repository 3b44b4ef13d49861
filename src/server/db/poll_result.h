/* What a round of status requests has found out about the other replicas. Plain values. */
#pragma once

#include "migrate/election.h"
#include "replicas/replicas.pb-c.h"
#include "server/db/split_brain.h"
#include "server/db/history.h"
#include "system/member.h"

#define SRV_PEERS_MAX 32
#define SRV_LEADER_MS 1000 /* a replica that heard from a leader within this time has one */
#define SRV_SILENT_MS 5000

enum srv_replica_state {
	SRV_REPLICA_UNKNOWN,  /* it did not answer */
	SRV_REPLICA_STARTING, /* it cannot tell yet */
	SRV_REPLICA_BLANK,
	SRV_REPLICA_NONE, /* by its configuration, or removed by command */
	SRV_REPLICA_RUNNING,
	SRV_REPLICA_FAILED, /* a database that stopped or cannot be opened */
	SRV_REPLICA_UPSTREAM,
};

/* What a leader's group knows of the replica that asks. */
enum srv_membership {
	SRV_MEMBERSHIP_UNKNOWN,
	SRV_MEMBERSHIP_MEMBER,
	SRV_MEMBERSHIP_NONE,
	SRV_MEMBERSHIP_REMOVED,
};

/* A database of upstream's server, and its holder's part in the election of a takeover. */
struct srv_upstream {
	struct mig_position position;
	uint64_t            ballot; /* 0: no vote */
	bool                is_candidate;
};

struct srv_report {
	const char            *address;
	uint64_t               host; /* its raft id */
	enum srv_replica_state state;
	bool                   is_listed; /* among this host's replicas */
	bool                is_leader; /* it accepts changes, or collects the votes of a takeover */
	enum srv_membership membership;
	uint64_t            generation;  /* of its database, also of one that is still empty */
	uint64_t            system_id;   /* in its superblocks; 0: none */
	const struct srv_copy *copy;     /* SRV_HOLDS_DATABASE: points into the round's copies */
	struct srv_upstream    upstream; /* SRV_HOLDS_UPSTREAM */
};

struct srv_poll_result {
	const struct srv_report *reports;
	size_t                   n_reports;
	const struct srv_copy   *copies; /* this replica's comes first, if it has one */
	size_t                   n_copies;
	bool                     has_own;
	const struct srv_member_report
		*members; /* this host, the other replicas and some members */
	size_t   n_members;
	bool     is_confirmed;    /* a leader confirmed its leadership before it answered */
	bool     is_silent;       /* this replica has long heard from no leader */
	bool     awaits_majority; /* this replica has converted upstream's database */
	uint64_t random;          /* not 0 */
};

struct srv_peer {
	char                         address[SYS_ADDR_SIZE];
	Replicas__ReplicaStatusResp *status;     /* NULL: it did not answer */
	char                         error[200]; /* why not */
};

/* The replica that has asked. */
struct srv_poll_self {
	const char            *address;
	const char *const     *replicas;
	size_t                 n_replicas;
	bool                   is_routine;
	const struct srv_copy *copy;    /* NULL: its database is closed, and the rest is unset */
	const char            *removed; /* the replicas that were removed by command; may be NULL */
	uint64_t               age_ms;  /* since it heard from a leader */
};

struct srv_poll_memory {
	struct srv_poll_result result;
	struct srv_report      reports[SRV_PEERS_MAX];
	struct srv_copy        copies[SRV_PEERS_MAX + 1];
};

/* The result is in mem, and borrows from peers. The caller adds followers, awaits_majority and random. */
struct srv_poll_result *srv_poll_result_build(const struct srv_poll_self *self,
					      const struct srv_peer *peers, size_t n,
					      struct srv_poll_memory *mem);
/* ret borrows from c. */
void srv_copy_to_wire(const struct srv_copy *c, Replicas__History *ret);
void srv_generation_from_wire(const Replicas__History *h, struct sys_generation *ret);
