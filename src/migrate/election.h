/*
 * Which replica converts upstream's database. Pure functions over what the replicas report.
 *
 * The replica with the newest log among a majority asks the others for their votes. A replica votes
 * for one candidate at a time, so two cannot both convert. The others get the database from the winner.
 */
#pragma once

#include "system/generation.h"

/* The end of a log. Index 0: the replica never received an entry. */
struct mig_position {
	uint64_t term;
	uint64_t index;
	uint64_t written_ns; /* time of its last command or snapshot */
};

enum mig_replica_state {
	MIG_REPLICA_UNKNOWN, /* it is down or starting, or cannot read its database */
	MIG_REPLICA_BLANK,
	MIG_REPLICA_UPSTREAM,
	MIG_REPLICA_NATIVE, /* a database in this server's format */
};

struct mig_replica {
	const char            *address;
	enum mig_replica_state state;
	uint64_t data_version; /* with MIG_REPLICA_NATIVE, and of the replica that decides */
	/* With MIG_REPLICA_UPSTREAM: */
	struct mig_position position;
	bool                votes_for_us;
	/* With MIG_REPLICA_NATIVE: */
	const struct sys_generation *generation;
	size_t                       n_voters;
	bool                         is_leader;
};

enum mig_step {
	MIG_WAIT_MAJORITY,
	MIG_WAIT_PEER, /* another replica will convert, or has converted and does not lead yet */
	MIG_CAMPAIGN,
	MIG_CONVERT,
	MIG_FOLLOW, /* the takeover is done, and a leader can send the database */
};

struct mig_decision {
	enum mig_step step;
	const char   *peer;   /* to wait for or to follow */
	size_t        n_logs; /* replicas that reported a log */
	size_t        n_unknown;
};

/* The next step of replicas[0], which has upstream's database. n counts all configured replicas. */
struct mig_decision mig_decide(const struct mig_replica *replicas, size_t n);
/* Whether a's log is newer. Of equal logs, that of the lower address counts as newer. */
bool mig_is_newer(const struct mig_replica *a, const struct mig_replica *b);
